// The test host, as a user's tests use it. Each host is a process, so one test covers several operations.

import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import OpenAI from 'openai'
import { expect, expectTypeOf, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { agent, GatewayError } from '../src/index.ts'
import { TestGateway } from '../src/test-gateway.ts'
import { type Reply, TestHost, TestHostError } from '../src/testing.ts'

vi.setConfig({ testTimeout: 60_000 })

const DAY_MS = 86_400_000
const Ticket = z.object({ order: z.int() })
const bank = { refund: (key: string): Promise<string> => Promise.reject(new Error(`No mock has answered ${key}.`)) }

const support = agent('support.v1', { input: Ticket, output: z.string() }, async (ticket, ctx) => {
  const began = await ctx.now()
  await ctx.sleep(2 * DAY_MS)
  if (!(await ctx.ask('pay', 'Refund?', z.boolean(), { subject: ticket }))) throw new Error('no refund')
  const receipt = await ctx.effect('refund', 'keyed', ticket, ({ key }) => bank.refund(key))
  const note = await ctx.receive('note', z.string(), { timeoutMs: DAY_MS })
  ctx.emit('Shop:Refunded', ticket)
  const days = Math.floor(((await ctx.now()).getTime() - began.getTime()) / DAY_MS)
  return `${receipt} after ${days} days: ${note?.payload}`
})

test('time skips, and the test answers, sends and mocks, also under fake timers', async () => {
  const refund = vi.spyOn(bank, 'refund').mockResolvedValue('R1')
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  await using host = await TestHost.start([support])

  const run = await host.submit(support, { order: 7 })
  expect(await host.questions(run)).toEqual([])
  await host.advance(2 * DAY_MS)
  expect(await host.questions(run)).toMatchObject([{ id: 'pay', subject: { order: 7 } }])
  await expect(host.runToEnd(run)).rejects.toThrow(TestHostError)
  await host.answer(run, 'pay', true)
  await host.send(run, 'note', 'thanks')
  const output = await host.runToEnd(run)

  expectTypeOf(output).toEqualTypeOf<string>()
  expect(output).toBe('R1 after 2 days: thanks')
  expect(await host.emitted('Shop:Refunded', Ticket)).toEqual([{ order: 7 }])
  expect(refund).toHaveBeenCalledOnce()
})

test('a step takes more than fifty approvals', async () => {
  const coder = agent('coder.v1', { input: Ticket, output: z.int() }, async (ticket, ctx) => {
    let approved = 0
    while (approved < ticket.order && (await ctx.ask(`patch-${approved}`, 'Apply it?', z.boolean()))) approved++
    return approved
  })
  await using host = await TestHost.start([coder], { replay: false })

  const run = await host.submit(coder, { order: 51 })
  for (let number = 0; number < 51; number++) await host.answer(run, `patch-${number}`, true)

  expect(await host.runToEnd(run)).toBe(51)
})

test('a run that does not complete says why', async () => {
  await using host = await TestHost.start([support])
  const refused = await host.submit(support, { order: 1 })
  const cancelled = await host.submit(support, { order: 2 })
  const late = await host.submit(support, { order: 3 }, { withinMs: DAY_MS })
  await host.cancel(cancelled)
  await host.advance(2 * DAY_MS)
  await host.answer(refused, 'pay', false)

  await expect(host.runToEnd(refused)).rejects.toThrow(/no refund.*testing\.test\.ts/s)
  await expect(host.runToEnd(cancelled)).rejects.toMatchObject({ name: 'RunFailed', status: 'cancelled' })
  await expect(host.runToEnd(late)).rejects.toMatchObject({ name: 'RunFailed', status: 'expired' })
})

test('code that replays differently fails the test', async () => {
  let executions = 0
  const counter = agent('counter.v1', { input: Ticket }, async (_, ctx) =>
    ctx.effect('pay', 'keyed', { n: executions++ }, async () => 'paid'),
  )

  await expect(async () => {
    await using host = await TestHost.start([counter])
    await host.runToEnd(await host.submit(counter, { order: 1 }))
  }).rejects.toThrow('differs from its first execution')
})

test('a scripted model replies in order to the turns of conversations', async () => {
  const asker = agent('asker.v1', { input: z.object({ text: z.string() }) }, async ({ text }, ctx) => {
    const { choices } = await new OpenAI(ctx.model('local')).chat.completions.create({
      model: 'm',
      messages: [{ role: 'user', content: text }],
    })
    return { turn: ctx.conversation.turn, ...choices[0]?.message }
  })
  const local: Reply[] = ['Hello', ['One moment', { tool: 'refund', arguments: { order: 'A' } }]]
  await using host = await TestHost.start([asker], { models: { local } })
  const say = async (text: string) => host.runToEnd(await host.turn(asker, 'key', { text }))

  expect(await say('Hi')).toMatchObject({ turn: 1, content: 'Hello' })
  expect(await say('Refund A')).toMatchObject({
    turn: 2,
    content: 'One moment',
    tool_calls: [{ function: { name: 'refund', arguments: '{"order":"A"}' } }],
  })
  expect(await host.modelRequests('local')).toMatchObject([{ model: 'm' }, { messages: [{ content: 'Refund A' }] }])
  await expect(say('Bye')).rejects.toThrow('no reply left')
})

test.each(['/missing/coordination', 'false'])('%s as the command stops the start', async command => {
  vi.stubEnv('COORDINATION_BIN', command)
  onTestFinished(() => void vi.unstubAllEnvs())

  await expect(TestHost.start([support])).rejects.toThrow(GatewayError)
})

test('a script has embeddings, counts and errors', async () => {
  const searcher = agent('searcher.v1', { input: z.object({}) }, async (_, ctx) => {
    const { embeddings, responses } = new OpenAI(ctx.model('main'))
    const request = { model: 'm', input: 'a' }
    const { data } = await embeddings.create(request)
    const count = await responses.inputTokens.count(request)
    const code = await responses.create(request).catch(error => error instanceof OpenAI.BadRequestError && error.code)
    return [data[0]!.embedding, count.input_tokens, code]
  })
  const main = [{ embeddings: [[0.5, 2]] }, { tokens: 12 }, { status: 503 }, { status: 400, code: 'too_long' }]
  await using host = await TestHost.start([searcher], { defaults: '0.7', models: { main } })

  expect(await host.runToEnd(await host.submit(searcher, {}))).toEqual([[0.5, 2], 12, 'too_long'])
})

test('a gateway that was not stopped leaves no database', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'host-'))
  vi.stubEnv(process.platform === 'win32' ? 'TMP' : 'TMPDIR', folder)
  onTestFinished(() => (vi.unstubAllEnvs(), rmSync(folder, { recursive: true })))
  const databases = () => readdirSync(folder).filter(name => name.startsWith('coordination-'))
  const gateway = new TestGateway([support], undefined, 60_000)
  await gateway.connect()
  await gateway.ask('start', { timeoutMs: 60_000 })
  const before = databases()

  await gateway.close(false)

  expect([before.length, databases()]).toEqual([1, []])
})
