// The HTTP client: against `coordination dev`, and against scripted responses for what a healthy host never does.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { expect, expectTypeOf, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { Client, RunFailed } from '../src/client.ts'
import { findCommand } from '../src/command.ts'
import { agent } from '../src/index.ts'

const NOW = '2027-01-01T12:00:00.1234567+00:00'
const Order = z.object({ order: z.int() })
const shop = { name: 'shop.v1', input: Order, output: Order }

const SHOP_ENTRY = { name: 'shop', description: 'Sells.', agentType: 'shop', locks: ['order/{/order}'], messages: ['note'], states: ['*'] }

const PROGRAM = `
import { z } from '${import.meta.resolve('zod')}'
import { agent, serve } from '${new URL('../src/index.ts', import.meta.url)}'

await serve([
  agent('echo.v1', {}, input => input),
  agent('shop.v1', {}, async (input, ctx) => {
    ctx.show('a/b', input)
    await ctx.ask('pay', 'Pay?', z.boolean(), { subject: input })
    const note = await ctx.receive('note', z.int(), { timeoutMs: 60_000 })
    ctx.publish('Paid')
    return { order: input.order + note.payload }
  }),
])`

async function startDev(): Promise<string> {
  const cwd = mkdtempSync(join(tmpdir(), 'client-'))
  writeFileSync(join(cwd, 'agent.mjs'), PROGRAM)
  writeFileSync(join(cwd, 'tools.json'), JSON.stringify({ tools: [SHOP_ENTRY] }))
  const dev = spawn(findCommand(), ['dev', '--port', '0', '--tools', 'tools.json', '--', process.execPath, 'agent.mjs'], {
    cwd,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const closed = once(dev, 'close')
  onTestFinished(async () => {
    dev.kill()
    await closed
    rmSync(cwd, { recursive: true })
  })
  return new Promise((resolve, reject) => {
    createInterface(dev.stdout).on('line', line => line.includes('API:') && resolve(line.replace('API:', '').trim()))
    closed.then(() => reject(new Error('The command has ended without an address.')), reject)
  })
}

function scripted(...answers: (Response | Error)[]) {
  const requests: Request[] = []
  const fetch = async (url: string, init: RequestInit) => {
    const answer = answers[requests.push(new Request(url, init)) - 1]
    if (answer instanceof Response) return answer
    throw answer
  }
  return { client: new Client('http://127.0.0.1:1', { token: 'secret', patienceMs: 1500, fetch }), requests }
}

const state = (status: string, more = {}) => Response.json({ id: 'r', status, acceptedAt: NOW, questions: [], ...more })
const refusal = (status: number, code: string, seconds: number) =>
  Response.json({ code, detail: 'Not now.' }, { status, headers: { 'Retry-After': `${seconds}` } })

test('a contract with its own name is sent to its agent type', async () => {
  const { client, requests } = scripted(state('running'))

  await client.start({ ...shop, name: 'sales.order.v2', agentType: 'shop' }, { order: 7 })

  expect(new URL(requests[0]!.url).pathname).toBe('/api/v1/agents/shop/runs')
})

test('a caller starts, answers, follows, cancels, lists and schedules runs, and holds a conversation', { timeout: 60_000 }, async () => {
  const client = new Client(await startDev())
  const run = await client.start(shop, { order: 7 }, { key: 'k', labels: { shop: 'north' } })
  expect((await client.start(shop, { order: 7 }, { key: 'k', labels: { shop: 'north' } })).id).toBe(run.id)

  const { questions, acceptedAt } = await run.wait()
  expect([questions, acceptedAt]).toMatchObject([[{ text: 'Pay?', subject: { order: 7 } }], expect.any(Date)])
  await expect(run.result({ signal: AbortSignal.timeout(100) })).rejects.toMatchObject({ name: 'TimeoutError' })
  await expect(run.result({ timeoutMs: 0 })).rejects.toThrow("It waits for a person's answer.")
  expect(await run.shown('a/b', Order)).toEqual({ order: 7 })
  await expect(run.shown('a/b', z.string())).rejects.toThrow('does not fit its schema')
  expect(await run.shown('cart', Order)).toBeUndefined()
  await run.answer(questions[0]!, true)
  await run.send('note', 1)
  const events = []
  for await (const event of run.events()) events.push(event)
  expect(events.map(event => event.text)).toContain('Paid')
  expect(await run.events({ after: events.at(-1)?.cursor }).next()).toEqual({ done: true, value: undefined })
  expect(await run.result()).toEqual({ order: 8 })

  expect(await (await client.turn('echo', 'ann b?', { text: 'Hi' })).result()).toEqual({ text: 'Hi' })
  await expect(client.start('nobody', {})).rejects.toMatchObject({ name: 'ApiError', status: 404 })

  const later = await client.start(shop, { order: 9 }, { startAt: new Date(Date.now() + 3_600_000) })
  const follow = async () => {
    for await (const event of later.events({ signal: AbortSignal.timeout(300) })) expect(event.kind).not.toBe('question')
  }
  await expect(follow()).rejects.toMatchObject({ name: 'TimeoutError' })
  await later.cancel()
  await expect(later.result()).rejects.toThrow(RunFailed)

  const page = await client.runs({ agent: shop, limit: 1 })
  expect(page.runs).toMatchObject([{ id: later.id, status: 'cancelled', endedAt: expect.any(Date) }])
  expect(await client.runs({ agent: shop, cursor: page.next })).toEqual({ runs: [expect.objectContaining({ id: run.id })] })
  expect(await client.history('echo', 'ann b?')).toMatchObject([{ input: { text: 'Hi' }, reply: { text: 'Hi' }, sentAt: expect.any(Date) }])

  const limits = { budget: { usd: 1 }, deadlineMs: 60_000, calls: { depth: 3 }, retry: { maxAttempts: 1 } }
  expect(await (await client.start('echo', { text: 'Low' }, limits)).result()).toEqual({ text: 'Low' })
  await expect(client.start('echo', {}, { retry: { maxAttempts: 9 } })).rejects.toMatchObject({ code: 'LIMIT_REFUSED' })

  const schedule = await client.schedule(shop, 'leap', { order: 1 }, { cron: '0 0 29 2 *', zone: 'Europe/Berlin', ...limits })
  expect(schedule.nextTimes[0]?.toISOString()).toMatch(/-02-28T23:00/)
  expect(await client.getSchedule(shop, 'leap')).toEqual(schedule)
  expect(await client.runs({ agent: shop, schedule: 'leap' })).toEqual({ runs: [] })
  await client.deleteSchedule(shop, 'leap')
  await expect(client.getSchedule(shop, 'leap')).rejects.toMatchObject({ code: 'NOT_FOUND' })
})

test('a lost or undecided submission is repeated with its key', async () => {
  const completed = state('completed', { endedAt: NOW, output: { order: 8 } })
  const { client, requests } = scripted(new TypeError('fetch failed'), refusal(503, 'UNDECIDED', 0), state('running'), completed)

  const output = await (await client.start(shop, { order: 7 })).result()

  expectTypeOf(output).toEqualTypeOf<{ order: number }>()
  expect(output).toEqual({ order: 8 })
  const [key, ...repeated] = requests.slice(0, 3).map(request => request.headers.get('Idempotency-Key'))
  expect([key, ...repeated]).toEqual([expect.any(String), key, key])
  expect(requests[2]?.headers.get('Authorization')).toBe('Bearer secret')
  expect(await requests[2]?.json()).toEqual({ input: { order: 7 } })
})

test.each([
  [429, 'BACKLOG', 1],
  [503, 'UNDECIDED', 2],
])('%d %s is thrown without a repeat after %d s, and a key stays one segment', async (status, code, seconds) => {
  const { client, requests } = scripted(refusal(status, code, seconds))

  await expect(client.turn('shop', 'a/../b?', {})).rejects.toMatchObject({ status, code, retryAfterMs: seconds * 1000 })

  expect(requests.map(request => request.url)).toEqual(['http://127.0.0.1:1/api/v1/agents/shop/conversations/a%2F..%2Fb%3F/turns?wait=0'])
})

test('a result is never a failure, a rounded integer or a value of another schema', async () => {
  const { client } = scripted(
    state('failed', { endedAt: NOW, failure: { message: 'No stock.' } }),
    state('completed', { endedAt: NOW, output: { order: 2 ** 60 } }),
    state('completed', { endedAt: NOW, output: { order: 'seven' } }),
  )

  await expect(client.run('r').result()).rejects.toThrow('No stock.')
  await expect(client.run('r').result()).rejects.toThrow('beyond 2^53')
  await expect(client.run('r', Order).result()).rejects.toThrow('/order')
})

test('a held run is logged once for each reason, and a timeout names it', async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  const waits = [
    { reason: 'budget', text: 'a budget', held: true },
    { reason: 'sleep', text: 'the morning', held: false },
  ]
  const run = new Client('http://127.0.0.1:1', { fetch: async () => state('running', { waits }) }).run('r')

  const timeout = { name: 'TimeoutError', message: 'Run r has not ended. It waits for a budget.' }
  await expect(run.result({ timeoutMs: 20 })).rejects.toMatchObject(timeout)
  await expect(run.wait({ timeoutMs: 20 })).rejects.toMatchObject(timeout)

  expect(warn.mock.calls).toEqual([['Run r waits for a budget.']])
})

test('a cut feed continues after its last whole event', async () => {
  const event = (cursor: string, kind: string) => `id: ${cursor}\ndata: ${JSON.stringify({ cursor, kind, at: NOW, text: '\u2028' })}\n\n`
  const { client, requests } = scripted(new Response(event('1', 'text') + event('2', 'end').slice(0, 30)), new Response(event('2', 'end')))

  const kinds = []
  for await (const { kind } of client.run('r').events()) kinds.push(kind)

  expect(kinds).toEqual(['text', 'end'])
  expect(requests[1]?.headers.get('Last-Event-ID')).toBe('1')
})

test('a request without a response is given up after a minute', async () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const fetch = async (_: string, { signal }: RequestInit) => once(signal!, 'abort').then(() => Promise.reject(signal?.reason))

  const read = new Client('http://127.0.0.1:1', { patienceMs: 0, fetch }).run('r').state()

  await Promise.all([expect(read).rejects.toThrow('has not answered'), vi.advanceTimersByTimeAsync(60_000)])
})

test('a mistake stops the call before any request', async () => {
  const { client, requests } = scripted()
  const counter = agent('counter.v1', { input: Order }, ({ order }) => order)

  expectTypeOf(() => client.start(counter, { order: 7 }).then(run => run.result())).returns.resolves.toEqualTypeOf<number>()
  // @ts-expect-error The input has another type.
  await expect(client.start(counter, { order: 7n })).rejects.toThrow('bigint')
  // @ts-expect-error The option is named `key`.
  await expect(client.start(shop, { order: 7 }, { idempotencyKey: 'k' })).rejects.toThrow("no option 'idempotencyKey'")
  await expect(client.turn('shop', '..', {})).rejects.toThrow('cannot be part of an address')
  expect(() => new Client('localhost:5080')).toThrow('http://')
  expect(requests).toEqual([])
})

test('the client imports nothing of Node.js', () => {
  const importsOf = (file: URL): string[] =>
    [...readFileSync(file, 'utf8').matchAll(/^(?:import|export) (?!type )[^']*? from '(.+)'/gm)].flatMap(([, name = '']) =>
      name.startsWith('.') ? importsOf(new URL(name, file)) : [name],
    )

  expect(importsOf(new URL('../src/command.ts', import.meta.url))).toContain('node:fs')
  expect(importsOf(new URL('../src/client.ts', import.meta.url))).toEqual([])
})
