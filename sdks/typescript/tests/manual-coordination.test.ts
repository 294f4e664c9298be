// The examples of the guides to people, votes, containment, messages, locks, schedules, contracts and conversations.
// Agents run on one test host, and the client's examples call `coordination dev`.

import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest'
import { Client, type Question } from '../src/client.ts'
import { findCommand } from '../src/command.ts'
import { contract } from '../src/index.ts'
import { TestHost } from '../src/testing.ts'
import { approver, bookkeeper, books, calls, cashier, chat, ClaimResult, claims, clerk, contracts } from './manual-coordination-agents.ts'
import { DAY_MS, desk, Document, Facts, fees, listener, mover, notes, opener, payer, reader } from './manual-coordination-agents.ts'
import { report, sender, settle, viewer, voters } from './manual-coordination-agents.ts'

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 })

const CONSENSUS = {
  voters: [{ name: 'coverage' }, { name: 'fraud' }, { name: 'pricing' }],
  policies: [{ name: 'claims', voters: ['coverage', 'fraud', 'pricing'] }],
}
const TOOLS = [
  { name: 'report', agentType: 'report', callerAnswers: ['approve'], messages: ['note'] },
  { name: 'claim', agentType: 'claim' },
  { name: 'chat', agentType: 'chat', conversation: true },
  { name: 'notes', agentType: 'notes', chat: { text: '/text', reply: '/text' }, callerAnswers: ['confirm'] },
  { name: 'fees', agentType: 'fees', records: ['account/{/id}'] },
]

let folder: string, host: TestHost, dev: ChildProcess, url: string, client: Client

async function startHost() {
  const consensus = join(folder, 'consensus.json')
  await writeFile(consensus, JSON.stringify(CONSENSUS))
  const agents = [approver, clerk, desk, claims, cashier, ...voters, listener, sender, mover, bookkeeper, fees, opener]
  const models = { main: ['Hello.', 'Ann.'] }
  host = await TestHost.start([...agents, settle, reader, payer, books, chat, notes], { defaults: '0.7', consensus, models })
}

async function startDev() {
  await writeFile(join(folder, 'tools.json'), JSON.stringify({ tools: TOOLS.map(tool => ({ ...tool, description: 'A test.' })) }))
  const program = [process.execPath, join(import.meta.dirname, 'manual-coordination-agents.ts')]
  dev = spawn(findCommand(), ['dev', '--port', '0', '--tools', 'tools.json', '--', ...program], { cwd: folder })
  let log = ''
  dev.stderr!.on('data', part => (log += part))
  url = await new Promise((resolve, reject) => {
    createInterface(dev.stdout!).on('line', line => line.includes('API:') && resolve(line.trim().split(/\s+/)[1]!))
    dev.on('close', code => reject(new Error(`dev has exited with ${code}: ${log}`)))
  })
  client = new Client(url)
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'manual-'))
  await Promise.all([startHost(), startDev()])
})

afterAll(async () => {
  if (dev?.kill('SIGKILL')) await once(dev, 'exit')
  await host?.stop()
  await rm(folder, { recursive: true })
})

beforeEach(() => void (calls.length = 0))

test('a question has its subject and assignee, and a default that must precede the deadline', async () => {
  const payout = { claimId: 'c1', cents: 5 }
  const answered = await host.submit(approver, payout, { withinMs: 11 * DAY_MS })
  const ignored = await host.submit(approver, payout, { withinMs: 11 * DAY_MS })

  expect(await host.questions(answered)).toMatchObject([{ subject: payout, assignee: 'adjusters' }])
  await host.answer(answered, 'approve', true)

  expect([await host.runToEnd(answered), await host.runToEnd(ignored)]).toEqual([true, false])
  await expect(host.runToEnd(await host.submit(approver, payout))).rejects.toThrow('CONTRACT_INVALID')
})

test('only a large refund needs an approval', async () => {
  const submit = (cents: number) => host.submit(clerk, { customer: 'ann', order: 'A', cents })
  const [small, approved, ignored] = [await submit(500), await submit(501), await submit(502)]

  const [asked] = await host.questions(approved)
  await host.answer(approved, asked!.id, true)

  expect(asked).toMatchObject({ id: expect.stringMatching(/^approval:/), assignee: 'finance' })
  expect([await host.runToEnd(small), await host.runToEnd(approved)]).toEqual(['refunded', 'refunded'])
  expect(await host.runToEnd(ignored)).not.toBe('refunded')
  expect(calls.map(call => call[2])).toEqual([500, 501])
})

test('a guard stops a refund above the total, and a permitted one is made once', async () => {
  const submit = (cents: number) => host.submit(desk, { customer: 'ann', order: 'ann-1', cents })
  const stopped = await submit(901)
  const [asked] = await host.questions(stopped)
  await host.answer(stopped, asked!.id, false)
  await host.runToEnd(stopped)

  await host.runToEnd(await submit(900))
  await host.runToEnd(await submit(900))

  expect(asked?.id).toMatch(/^unmatched-call:/)
  expect(calls).toEqual([['refund', 'ann-1', 900]])
})

test('the voters decide, and the payer needs their decision', async () => {
  expect(await host.runToEnd(await host.submit(claims, { cents: 4_900 }))).toBe('paid')
  expect(await host.runToEnd(await host.submit(claims, { cents: 90_000 }))).toBe('denied')
  await expect(host.runToEnd(await host.submit(cashier, { cents: 1 }))).rejects.toThrow('ADMISSION_DENIED')

  expect(calls).toEqual([['pay', 4_900]])
})

test('a run receives messages in order, and skips one of another type', async () => {
  const run = await host.submit(listener, {})
  await host.send(run, 'note', 'Use euros')
  await host.send(run, 'note', 17)
  await host.runToEnd(await host.submit(sender, { text: run.id }))

  expect(await host.runToEnd(run)).toEqual(['Use euros', 'From an agent'])
})

test('transfers with a common ledger take turns, and have rising tokens', async () => {
  const first = await host.submit(mover, { from: 17, to: 42, cents: 500 })
  expect(await host.questions(first)).toHaveLength(1)
  const second = await host.submit(mover, { from: 42, to: 99, cents: 500 })
  expect(await host.questions(second)).toEqual([])

  for (const run of [first, second]) {
    await host.answer(run, 'done', true)
    await host.runToEnd(run)
  }

  expect(calls[0]?.[1]).toBeLessThan(calls[1]?.[1] as number)
})

test('fees add up in a record that keeps the members of other agents', async () => {
  const [fee, records] = [{ id: 17, cents: 500 }, ['account/{/id}']]
  await host.runToEnd(await host.submit(opener, fee, { records }))
  await host.runToEnd(await host.submit(fees, fee, { records }))

  expect(await host.runToEnd(await host.submit(fees, fee, { records }))).toEqual({ fees: 1_000, owner: 'ann' })
})

test('the payout is reversed if the booking fails', async () => {
  const run = await host.submit(contracts.claim, { id: 'closed', invoice: { text: '1250' } })

  await expect(host.runToEnd(run)).rejects.toThrow('The books are closed')
  expect(calls).toEqual([['pay', 1_250], ['reverse']])
})

test('an exported file takes schemas of your own', async () => {
  const file = join(folder, 'reader.v1.json')
  await writeFile(file, '{"name": "reader.v1", "input": {}, "output": {}}')

  expect(await host.runToEnd(await host.submit(contract(file, { input: Document, output: Facts }), { text: '7' }))).toEqual({ cents: 7 })
})

test('an agent refuses an input member that it does not know', async () => {
  const run = await host.submit({ name: 'reader.v1' }, { text: '7', currency: 'EUR' })

  await expect(host.runToEnd(run)).rejects.toThrow("the member 'currency'")
})

test('the model of a second turn gets the first', async () => {
  await host.runToEnd(await host.turn(chat, 'ann', { text: 'I am Ann.' }))

  expect(await host.runToEnd(await host.turn(chat, 'ann', { text: 'Who am I?' }))).toEqual({ text: 'Ann.' })
  expect((await host.modelRequests('main'))[1]?.messages).toMatchObject(['I am Ann.', 'Hello.', 'Who am I?'].map(content => ({ content })))
})

test('a history has a text once, and none of a picture that a read has fetched', async ({ onTestFinished }) => {
  const own = await TestHost.start([viewer], { defaults: '0.7', models: { main: ['A cup.', 'A pot.'] } })
  onTestFinished(() => own.stop())
  await own.runToEnd(await own.turn(viewer, 'ann', { text: 'x'.repeat(100_000), photoId: 'p1' }))

  const [stored, limit] = await own.runToEnd(await own.turn(viewer, 'ann', { text: 'And this?', photoId: 'p2' }))

  expect([Math.floor(stored! / 1000), limit]).toEqual([100, 8 * 1024 * 1024])
  expect(JSON.stringify((await own.modelRequests('main'))[1]).length).toBeGreaterThan(7_100_000)
})

test('a failed turn leaves its acts but not its state, and a turn trims the history', async () => {
  await host.runToEnd(await host.turn(notes, 'ann', { text: 'word '.repeat(25).trim() }))
  await expect(host.runToEnd(await host.turn(notes, 'ann', { text: 'Fail' }))).rejects.toThrow('It has failed')

  const { count, history } = await host.runToEnd(await host.turn(notes, 'ann', { text: 'Again' }))

  expect([count, history.length]).toEqual([1, 20])
  expect(history).toContainEqual({ content: expect.stringContaining('[Called pay with') })
})

test('a turn fails if a function that a replay skips changes the history', async () => {
  const turn = await host.turn(notes, 'bob', { text: 'Inside' })

  await expect(host.runToEnd(turn)).rejects.toThrow('history cannot be changed inside a tool, an effect or a read')
})

const decide = (question: Question) => question.questionId === 'approve-1'

test('a client answers questions until the run ends', async () => {
  const run = await client.start(report, { text: 'Ask' })

  for (;;) {
    const [asked] = (await run.wait({ timeoutMs: 300_000 })).questions
    if (!asked) break
    await run.answer(asked, decide(asked))
  }

  expect(await run.result()).toEqual([true, false])
})

test('a client sends only the messages that the entry lists', async () => {
  const runId = (await client.start(report, { text: 'Listen' })).id
  await expect(client.run(runId).send('other')).rejects.toHaveProperty('code')

  await client.run(runId).send('note', 'Use euros', { id: 'currency' })

  expect(await client.run(runId).result()).toBe('Use euros')
})

test('a client stores a schedule, and delays a run', async () => {
  const [query, dueDate] = [{ text: '{scheduledAt}' }, new Date(Date.now() + DAY_MS)]

  await client.schedule(report, 'nightly', query, { cron: '30 2 * * *', zone: 'Europe/Berlin' })
  const run = await client.start(report, query, { startAt: dueDate })

  expect((await client.getSchedule(report, 'nightly')).zone).toBe('Europe/Berlin')
  expect((await client.runs({ agent: report, schedule: 'nightly' })).runs).toEqual([])
  await client.deleteSchedule(report, 'nightly')
  expect((await run.state()).status).toBe('running')
})

test('a client submits by a contract, and an entry names a record', async () => {
  const claim = { id: 'c1', invoice: { text: '1250' } }

  const run = await client.start(contracts.claim, claim, { key: claim.id, budget: { usd: 5 } })
  const result = await run.result({ timeoutMs: 60_000 })

  expect(result).toEqual({ outcome: 'paid', cents: 1_250 })
  expect(await client.run(run.id, ClaimResult).result()).toEqual(result)
  expect(await (await client.start(fees, { id: 1, cents: 5 })).result()).toEqual({ fees: 5 })
})

test('a client sends a turn once for each id', async () => {
  const [customer, line, messageId] = ['ann', { text: 'Hi' }, 'm1']

  const turn = await client.turn(chat, customer, line, { id: messageId })
  const reply = await turn.result()

  expect((await client.turn(chat, customer, line, { id: messageId })).id).toBe(turn.id)
  expect(await client.history(chat, customer)).toMatchObject([{ input: line, reply }])
  await expect(client.turn(chat, customer, { text: 'Other' }, { id: messageId })).rejects.toThrow('KEY_CONFLICT')
})

test('a later turn gives an interrupted message its text', async () => {
  for (const text of ['Ask about 4711', 'Stop']) {
    const body = JSON.stringify({ id: 'ann', messages: [{ id: text, role: 'user', parts: [{ type: 'text', text }] }] })
    await (await fetch(`${url}/agents/notes/chat`, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body })).text()
  }

  const [interrupted, last] = await client.history(notes, 'ann')

  expect([interrupted?.status, last?.reply?.history[0]?.content]).toEqual(['cancelled', 'Ask about ***'])
})
