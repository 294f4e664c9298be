// Code as a newcomer writes it, on the real engine. It works, or its failure names the cause.

import { createOpenAI } from '@ai-sdk/openai'
import { streamText } from 'ai'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { z } from 'zod'
import { agent, type Context, PermanentFailure } from '../src/index.ts'
import { TestHost } from '../src/testing.ts'

vi.setConfig({ testTimeout: 30_000, hookTimeout: 60_000 })

let [polls, lookups] = [0, 0]
const programs: Record<string, (ctx: Context) => Promise<unknown>> = {
  async poll(ctx) {
    const seen = []
    for (let turn = 0; turn < 3; turn++) {
      seen.push(await ctx.read('status', { job: 7 }, () => ++polls))
      await ctx.sleep(3_600_000)
    }
    return seen
  },
  async lookup(ctx) {
    const stock = ctx.tool('stock', 'pure', () => ++lookups)
    return [await stock({}), await stock({})]
  },
  async escalate(ctx) {
    await Promise.race([ctx.ask('lead', 'Pay?', z.boolean()), ctx.sleep(60_000)])
    return ctx.ask('boss', 'Pay?', z.boolean())
  },
  stream: async ctx => streamText({ model: createOpenAI(ctx.model('absent')).chat('m'), prompt: 'Hello', onError() {} }).text,
  map: ctx => ctx.effect('pay', 'keyed', {}, () => new Map()),
  undeclared: ctx => ctx.effect('pay', 'keyed', {}, () => Promise.reject(new PermanentFailure('no'))).catch(() => 'caught'),
  number: ctx => ctx.child('part', 'natural.v1', 1),
}
const natural = agent('natural.v1', { input: z.object({ name: z.string() }) }, ({ name }, ctx) => programs[name]!(ctx))

let host: TestHost
beforeAll(async () => {
  host = await TestHost.start([natural])
})
afterAll(() => host[Symbol.asyncDispose]())

const outputOf = async (name: string) => host.runToEnd(await host.submit(natural, { name }))

test('each of several equal reads is made once', async () => {
  expect(await outputOf('poll')).toEqual([1, 2, 3])
  expect(await outputOf('lookup')).toEqual([1, 2])
})

test('a question replaces one that has lost a race', async () => {
  const run = await host.submit(natural, { name: 'escalate' })
  expect(await host.questions(run)).toMatchObject([{ id: 'lead' }])
  await host.advance(60_000)
  expect(await host.questions(run)).toMatchObject([{ id: 'boss' }])
  await host.answer(run, 'boss', true)

  expect(await host.runToEnd(run)).toBe(true)
})

test.each([
  ['stream', /NON_RETRYABLE: The gateway has no model backend 'absent'/],
  ['map', /of the type Map[^]*These acts stand/],
  ['number', /The input of the child run 'part' must be an object[^(]*$/m],
])('the failure of %s names its cause', async (name, cause) => {
  await expect(outputOf(name)).rejects.toThrow(cause)
})

test.each([
  ['map', /host\.advance[^]*outcome is unknown \(.*of the type Map/],
  ['undeclared', /Call ctx\.missing\(/],
])('under the defaults 0.5, the failure of %s names its cause', { timeout: 60_000 }, async (name, cause) => {
  await using older = await TestHost.start([natural], { defaults: '0.5' })

  await expect(older.runToEnd(await older.submit(natural, { name }))).rejects.toThrow(cause)
})
