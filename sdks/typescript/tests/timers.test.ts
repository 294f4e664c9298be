// A real timer fails a step only if it limits a durable wait. No test here waits for a timer.

import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { z } from 'zod'
import type { Context } from '../src/index.ts'
import { failure, gatewayFor } from './scripted-gateway.ts'

type Program = (ctx: Context) => unknown

const ask = (ctx: Context) => ctx.ask('q', 'Pay?', z.boolean())
const askInHelper = async (ctx: Context) => (await ask(ctx)) && 'yes'
const sleep = (ms: number) => new Promise(resolve => setTimeout(resolve, ms))
const log = () => void setTimeout(() => console.debug('Still waiting.'), 60_000)

async function failAfter(ms: number): Promise<never> {
  await sleep(ms)
  throw new Error('Too late.')
}

const LIMITED: Record<string, Program> = {
  'a race': ctx => Promise.race([ask(ctx), sleep(60_000)]),
  'a race whose timer is first': ctx => Promise.any([sleep(60_000).then(() => false), askInHelper(ctx)]),
  'an async function in a race': ctx => Promise.race([askInHelper(ctx), failAfter(60_000)]),
  'timers/promises': ctx => Promise.race([ctx.child('c', 'c.v1', {}), delay(60_000, false)]),
  'AbortSignal.timeout': ctx => {
    const signal = AbortSignal.timeout(60_000)
    return Promise.race([ctx.sleep(1e6), once(signal, 'abort')])
  },
  'an AbortController': ctx => {
    const controller = new AbortController()
    setTimeout(() => controller.abort(), 60_000)
    return Promise.race([ask(ctx), once(controller.signal, 'abort')])
  },
  'Promise.withResolvers': ctx => {
    const { promise, reject } = Promise.withResolvers()
    setTimeout(() => reject(new Error('Too late.')), 60_000)
    return Promise.race([promise, ask(ctx)])
  },
  'a race by hand': ctx =>
    new Promise((resolve, reject) => {
      setTimeout(reject, 60_000)
      ask(ctx).then(resolve, reject)
    }),
  'a wrapper such as p-timeout': ctx => {
    const answer = askInHelper(ctx)
    return new Promise((resolve, reject) => {
      answer.then(resolve, reject)
      setTimeout(reject, 60_000)
    })
  },
}

const UNLIMITED: Record<string, Program> = {
  'a timer that logs': ctx => (log(), ask(ctx)),
  'a timer that logs beside a durable race': ctx => Promise.race([(log(), askInHelper(ctx)), (log(), ctx.sleep(1e6))]),
  'a timer that logs beside a race with an event': ctx => Promise.race([(async () => once(ctx.signal, 'abort'))(), (log(), ask(ctx))]),
  'a background task that sleeps': ctx => (void sleep(60_000).then(log), ask(ctx)),
  'a pause in Promise.all': ctx => Promise.all([sleep(60_000), ask(ctx)]),
  "a library's own race": ctx => (void Promise.race([once(ctx.signal, 'abort'), sleep(60_000)]), ask(ctx)),
  'a background task inside ctx.timeout': ctx => ctx.timeout('t', 1e6, () => (void sleep(60_000), ask(ctx))),
  'a question after a race with a timer': async ctx => (await Promise.race([(async () => 1)(), sleep(60_000)]), ask(ctx)),
}

test.each(Object.keys(LIMITED))('a wait that %s limits fails the step, live and in a replay, and names the line', async name => {
  const gateway = await gatewayFor(LIMITED[name]!)
  const refusal = failure(expect.stringMatching(/started at \S+timers\.test\.ts:\d+ limits ctx\.\w+.*ctx\.timeout/))

  expect(await gateway.start()).toMatchObject(refusal)
  expect(await gateway.start({ scope: 2, isReplay: true })).toMatchObject(refusal)
})

test.each(Object.keys(UNLIMITED))('%s does not fail the step', async name => {
  const gateway = await gatewayFor(UNLIMITED[name]!)

  for (const members of [{}, { scope: 2, defaults: '0.6' }]) expect((await gateway.start(members)).map(({ op }) => op)).toContain('ask')
})

const LATER: Record<string, Program> = {
  'was started before an earlier call': async ctx => {
    const deadline = sleep(60_000)
    await ctx.uuid()
    return Promise.race([ask(ctx), deadline])
  },
  'limits a function that asks later': ctx => Promise.race([(async () => (await ctx.uuid(), ask(ctx)))(), sleep(60_000)]),
}

test.each(Object.keys(LATER))('a timer that %s fails the step from the defaults 0.7 on', async name => {
  const gateway = await gatewayFor(LATER[name]!)
  await gateway.start()
  await gateway.start({ scope: 2, defaults: '0.6' })

  expect(await gateway.deliver(1, { value: 'id' })).toMatchObject(failure(expect.stringContaining('limits ctx.ask')))
  expect(await gateway.deliver(1, { scope: 2, value: 'id' })).toMatchObject([{ op: 'ask' }])
})

test('a question may follow a read that a real timer has limited', async () => {
  const gateway = await gatewayFor(async ctx => (await Promise.race([ctx.read('r', {}, () => 1), sleep(60_000)]), ask(ctx)))
  await gateway.start()

  expect(await gateway.deliver(1, { value: 1 })).toMatchObject([{ op: 'ask' }])
})
