// The examples of docs/guides/testing.md and of the SDK's README.

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import OpenAI from 'openai'
import { afterAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { agent, PermanentFailure, voter } from '../src/index.ts'
import { RunFailed, TestHost } from '../src/testing.ts'
import { shop } from './readme-agent.ts'

const Order = z.object({ cents: z.int() })

const mail = { sent: [] as string[] }
const bank = {
  keys: [] as string[],
  declines: false,
  pay(key: string) {
    if (this.declines) throw new PermanentFailure('The account is closed.')
    this.keys.push(key)
  },
}
beforeEach(() => void Object.assign(bank, { keys: [], declines: false }))

const refund = agent('refund.v1', { input: Order, output: z.int() }, async (order, ctx) => {
  if (order.cents > 2_000 && !(await ctx.ask('approve', 'Refund it?', z.boolean()))) return 0
  await ctx.effect('pay', 'keyed', order, ({ key }) => bank.pay(key))
  return order.cents
})

const DAY_MS = 86_400_000

const claims = agent('claims.v1', { input: z.object({ id: z.string() }) }, async (claim, ctx) => {
  const remind = async () => {
    await ctx.sleep(3 * DAY_MS)
    await ctx.effect('remind', 'keyed', claim, () => void mail.sent.push(`Claim ${claim.id} is waiting.`))
  }
  const asking = ctx.ask('approve', 'Pay?', z.boolean(), { default: { afterMs: 10 * DAY_MS, answer: false } })
  const [approved] = await Promise.all([asking, remind()])
  const outcome = approved ? 'paid' : 'denied'
  ctx.emit('Claims:ClaimFinished', { id: claim.id, outcome })
  return outcome
})

const reply = agent('reply.v1', { input: z.object({ text: z.string() }) }, async ({ text }, ctx) => {
  const answer = await new OpenAI(ctx.model('local')).chat.completions.create({
    model: 'local',
    messages: [{ role: 'user', content: text }],
  })
  return answer.choices[0]?.message.content
})

const review = agent('review.v1', { input: Order }, async (order, ctx) => {
  const vote = await ctx.vote('review', 'travel', 'Pay this order?', ['pay', 'deny'], { subject: order })
  return vote.choice === 'pay'
})

const agents = [refund, claims, shop]

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 })
const host = await TestHost.start(agents, { defaults: '0.7' })
afterAll(() => host.stop())

test('a small refund is paid at once', async () => {
  const run = await host.submit(refund, { cents: 900 })
  expect(await host.runToEnd(run)).toBe(900)
  expect(bank.keys).toHaveLength(1)
})

test('a declined payment fails the run', async () => {
  bank.declines = true
  const run = await host.submit(refund, { cents: 900 })
  const failure = await host.runToEnd(run).catch(error => error)
  expect(failure).toBeInstanceOf(RunFailed)
  expect(failure).toMatchObject({ status: 'failed', message: expect.stringContaining('The account is closed') })
})

test('a large refund is paid after its approval', async () => {
  const run = await host.submit(refund, { cents: 4_900 })
  await host.answer(run, 'approve', true)
  expect(await host.runToEnd(run)).toBe(4_900)
})

test('a crash repeats the payment with its key', async () => {
  await host.crashAt('pay')
  await host.runToEnd(await host.submit(refund, { cents: 900 }))
  expect(bank.keys).toEqual([bank.keys[0], bank.keys[0]])
})

test('a claim that nobody approves gets a reminder and is denied after ten days', async () => {
  const run = await host.submit(claims, { id: 'C-1' }, { withinMs: 30 * DAY_MS })

  await host.advance(2 * DAY_MS)
  expect(mail.sent).toEqual([])
  await host.advance(DAY_MS)
  expect(mail.sent).toEqual(['Claim C-1 is waiting.'])

  expect(await host.runToEnd(run)).toBe('denied')
  expect(await host.emitted('Claims:ClaimFinished')).toEqual([{ id: 'C-1', outcome: 'denied' }])
})

test('a scripted model replies and keeps its requests', async () => {
  await using host = await TestHost.start([reply], { defaults: '0.7', models: { local: ['We are sorry.'] } })
  expect(await host.runToEnd(await host.submit(reply, { text: 'It broke.' }))).toBe('We are sorry.')
  expect(await host.modelRequests('local')).toMatchObject([{ messages: [{ role: 'user', content: 'It broke.' }] }])
})

test('fake voters decide a vote', async () => {
  const policies = join(import.meta.dirname, '../../../samples/Trip/consensus.json')

  const voters = ['budget', 'fraud', 'safety'].map(name => voter(name, {}, () => ({ choice: 'pay' })))
  await using host = await TestHost.start([review, ...voters], { defaults: '0.7', consensus: policies })
  expect(await host.runToEnd(await host.submit(review, { cents: 900 }))).toBe(true)
})

test('the agent of the README pays after its approval', async () => {
  const log = vi.spyOn(console, 'log').mockImplementation(() => {})
  onTestFinished(() => log.mockRestore())
  const run = await host.submit(shop, { cents: 4_900 })
  await host.answer(run, 'refund', true)

  expect(await host.runToEnd(run)).toBe(true)
  expect(log.mock.calls).toEqual([[expect.stringContaining('Paying 4900 cents with the key ')]])
  const read = (file: string) => readFile(join(import.meta.dirname, file), 'utf8')
  expect(await read('../README.md')).toContain((await read('readme-agent.ts')).replace('../src/index.ts', 'coordination-agents'))
})
