// An agent does not act on a guess about its child, and does not repeat one in silence.

import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { z } from 'zod'
import { agent, ChildRunFailure, type Context, PermanentFailure, TimeoutError } from '../src/index.ts'
import { TestHost } from '../src/testing.ts'

vi.setConfig({ testTimeout: 30_000, hookTimeout: 60_000 })

type Code = (ctx: Context) => Promise<unknown>
const HOUR = 3_600_000
const codes: Code[] = []
let calls: string[] = []

const act = (ctx: Context, name: string) => ctx.effect(name, 'irreversible', null, () => void calls.push(name))

const card = agent('card.v1', { input: z.object({ does: z.string() }), output: z.string() }, async ({ does }, ctx) => {
  for (const word of does.split(' ')) {
    if (word === 'fail') throw new PermanentFailure('Refused.')
    await (word === 'pay' ? act(ctx, 'card') : ctx.sleep(3 * HOUR))
  }
  return 'paid'
})

/** Pays from the wallet after the test's code, and then outlives its child. */
const shop = agent('shop.v1', { input: z.object({ index: z.int() }), output: z.string() }, async ({ index }, ctx) => {
  const result = await codes[index]!(ctx)
  await act(ctx, 'wallet')
  await ctx.sleep(3 * HOUR)
  return String(result)
})

let host: TestHost
beforeAll(async () => void (host = await TestHost.start([card, shop], { defaults: '0.7' })))
afterAll(() => host.stop())

function submit(code: Code) {
  calls = []
  return host.submit(shop, { index: codes.push(code) - 1 })
}
const output = async (code: Code) => host.runToEnd(await submit(code))
const pay = (ctx: Context, does: string, once = false) => ctx.child('card', card, { does }, { once })

test('a repeated child run stops the step, unless one run is enough', async () => {
  await expect(output(async ctx => [await pay(ctx, 'pay'), await pay(ctx, 'pay')])).rejects.toThrow(/its own name.*once: true/)
  expect(calls).toEqual(['card'])

  expect(await output(async ctx => [await pay(ctx, 'pay', true), await pay(ctx, 'pay', true)])).toBe('paid,paid')
  expect(calls).toEqual(['card', 'wallet'])
})

const fallback =
  (accepts: boolean): Code =>
  ctx =>
    pay(ctx, 'pay fail').catch((error: unknown) => {
      if (accepts) ctx.acceptStandingActs('card')
      return error instanceof ChildRunFailure && error.standingActs
    })

test('a standing act stops a fallback, unless the agent accepts it', async () => {
  await expect(output(fallback(false))).rejects.toThrow(/card@1.*acceptStandingActs/)
  expect(calls).toEqual(['card'])

  expect(await output(fallback(true))).toContain('card@1 (done)')
  expect(calls).toEqual(['card', 'wallet'])
})

const limited =
  (does: string): Code =>
  ctx =>
    ctx.timeout('wait', HOUR, () => pay(ctx, does)).catch((error: unknown) => error instanceof TimeoutError)

test('a time limit cancels its child, and what that has paid stops the fallback', async () => {
  expect(await output(limited('sleep pay'))).toBe('true')
  expect(calls).toEqual(['wallet'])

  await expect(output(limited('pay sleep'))).rejects.toThrow('card@1')
  expect(calls).toEqual(['card'])
})

test.each<[string, Code]>([
  ['itself', ctx => pay(ctx, 'sleep pay')],
  ['inside a function', async ctx => `${await pay(ctx, 'sleep pay')}!`],
  ['after a read in a function', async ctx => `${await ctx.read('limit', {}, () => 1)} ${await pay(ctx, 'sleep pay')}`],
])('a child that has lost a race %s stops the next act', async (_, arm) => {
  await expect(output(ctx => Promise.race([arm(ctx), ctx.sleep(HOUR)]))).rejects.toThrow("'card' still runs")
  expect(calls).toEqual([])
})

test('a loser that has completed unseen stops the next act', async () => {
  const code: Code = ctx => Promise.race([pay(ctx, 'sleep pay'), ctx.sleep(HOUR)]).then(() => ctx.sleep(4 * HOUR))

  await expect(output(code)).rejects.toThrow("'card' has lost a race")
  expect(calls).toEqual(['card'])
})

test('a child that has completed within a limit that passes stops the fallback', async () => {
  const code: Code = ctx => ctx.timeout('wait', HOUR, async () => [await pay(ctx, 'pay'), await ctx.sleep(2 * HOUR)]).catch(() => 'late')

  await expect(output(code)).rejects.toThrow('card@1')
  expect(calls).toEqual(['card'])
})

test('a child that a failed Promise.all has abandoned stops the next act', async () => {
  const code: Code = ctx => Promise.all([pay(ctx, 'sleep pay'), ctx.child('other', card, { does: 'fail' })]).catch(() => 'failed')

  await expect(output(code)).rejects.toThrow("'card' still runs")
  expect(calls).toEqual([])
})

test('a child beside another branch stops nothing', async () => {
  await output(ctx => Promise.all([pay(ctx, 'sleep pay'), ctx.sleep(HOUR).then(() => act(ctx, 'mail'))]))

  expect(calls).toEqual(['mail', 'card', 'wallet'])
})

test('a child beside a race in another branch stops nothing', async () => {
  const slow = async (ctx: Context) => await ctx.sleep(2 * HOUR)
  await output(ctx => Promise.all([Promise.race([slow(ctx), ctx.sleep(HOUR)]).then(() => act(ctx, 'mail')), pay(ctx, 'sleep pay')]))

  expect(calls).toEqual(['mail', 'card', 'wallet'])
})

test('a child beside a time limit whose block ends in time stops nothing', async () => {
  const waiting = (ctx: Context) => ctx.timeout('wait', 4 * HOUR, () => ctx.sleep(2 * HOUR))
  await output(ctx => Promise.all([pay(ctx, 'sleep pay'), waiting(ctx).then(() => act(ctx, 'mail'))]))

  expect(calls).toEqual(['mail', 'card', 'wallet'])
})

test.each<[string, Code]>([
  ['itself', ctx => pay(ctx, 'sleep pay')],
  ['through a function', async ctx => `${await pay(ctx, 'sleep pay')}!`],
])('a child that a passed time limit has awaited %s stops the next act', async (_, start) => {
  const code: Code = ctx => {
    const paid = start(ctx)
    return ctx.timeout('wait', HOUR, async () => await paid).catch(() => 'late')
  }

  await expect(output(code)).rejects.toThrow("'card' still runs")
  expect(calls).toEqual([])
})

test('a question that has lost a race is closed until it is awaited again', async () => {
  const run = await submit(async ctx => {
    const answer = ctx.ask('first', 'Pay?', z.boolean())
    await Promise.race([answer, ctx.sleep(HOUR)])
    await ctx.sleep(2 * HOUR)
    return await answer
  })
  const shown = []
  for (const hours of [0, 2, 2]) {
    await host.advance(hours * HOUR)
    shown.push((await host.questions(run)).length)
  }
  await host.answer(run, 'first', true)

  expect([shown, await host.runToEnd(run)]).toEqual([[1, 0, 1], 'true'])
})
