// A ported application's own tests and command line run without a worker.

import { createAnthropic } from '@ai-sdk/anthropic'
import Anthropic from '@anthropic-ai/sdk'
import { generateText } from 'ai'
import OpenAI from 'openai'
import { afterEach, expect, test, vi } from 'vitest'
import { currentKey, model, tool } from '../src/index.ts'
import { startProvider } from './differential/provider.ts'
import { gatewayFor } from './scripted-gateway.ts'

const pay = tool('pay', 'keyed', (_: { id: string }, { key, injected }) => ({ key, current: currentKey(), injected }), { scope: ['id'] })
const client = new OpenAI(model('local'))
const ask = (openai = client) => openai.chat.completions.create({ model: 'm', messages: [{ role: 'user', content: 'Hi.' }] })

afterEach(() => void vi.unstubAllEnvs().unstubAllGlobals())

/** Returns the request that a call would have sent. */
async function requestOf(call: () => Promise<unknown>): Promise<Request> {
  const sent = Promise.withResolvers<Request>()
  vi.stubGlobal('fetch', async (url: URL, init: RequestInit) => (sent.resolve(new Request(url, init)), new Response('{}', { status: 400 })))
  await call().catch(() => {})
  return sent.promise
}

test('a tool calls its function, with a fresh key each time', async () => {
  const [first, second] = [await pay({ id: 'a' }, 'run'), await pay({ id: 'a' })] as { key: string }[]

  expect(first).toEqual({ key: first!.key, current: first!.key, injected: ['run'] })
  expect(second!.key).not.toBe(first!.key)
  expect(currentKey()).not.toBe(currentKey())
})

test.each([
  { approval: true },
  { approval: () => false },
  { tier: 'high' },
  { policy: 'two' },
  { requires: { kind: 'order' } },
  { oncePerMs: 1 },
])('a tool with %o refuses, and says why', async options => {
  const refund = vi.fn()

  await expect(tool('refund', 'irreversible', refund, options)({})).rejects.toThrow(`has the option ${Object.keys(options)}`)
  expect(refund).not.toHaveBeenCalled()
})

test("a model's client calls the backend's provider", async () => {
  using provider = await startProvider()
  vi.stubEnv('COORDINATION_MODEL_LOCAL_URL', provider.url)

  expect((await ask()).choices[0]!.message.content).toBe(provider.exchanges[0]!.answer.text)
})

test("a client gets the backend's settings, or else the provider's usual key", async () => {
  vi.stubEnv('OPENAI_BASE_URL', 'http://openai.test/v1').stubEnv('OPENAI_API_KEY', 'usual')
  vi.stubEnv('ANTHROPIC_BASE_URL', 'http://anthropic.test').stubEnv('ANTHROPIC_API_KEY', 'claude')
  vi.stubEnv('COORDINATION_MODEL_LOCAL_URL', 'http://local.test/v1/').stubEnv('COORDINATION_MODEL_LOCAL_QUERY', 'version=1')
  const calls = [
    () => ask(),
    () => ask(new OpenAI(model('openai'))),
    () => new Anthropic(model('anthropic')).messages.create({ model: 'm', max_tokens: 1, messages: [] }),
    () => generateText({ model: createAnthropic(model('anthropic'))('m'), maxOutputTokens: 1, prompt: 'Hi.' }),
  ]
  const sent = []
  for (const call of calls) sent.push(await requestOf(call))

  expect(sent.map(({ url, headers }) => [url, headers.get('authorization') ?? headers.get('x-api-key')])).toEqual([
    ['http://local.test/v1/chat/completions?version=1', null],
    ['http://openai.test/v1/chat/completions', 'Bearer usual'],
    ['http://anthropic.test/v1/messages', 'claude'],
    ['http://anthropic.test/v1/messages', 'claude'],
  ])
})

test('a backend without an address names its variable', async () => {
  vi.stubEnv('OPENAI_BASE_URL', undefined)

  await expect(ask()).rejects.toMatchObject({ cause: { message: expect.stringContaining('COORDINATION_MODEL_LOCAL_URL') } })
})

test.each(['COORDINATION_GATEWAY', 'COORDINATION_WORKER'])('with %s, a call without a step stays an error', async variable => {
  vi.stubEnv(variable, '1')

  expect(() => pay({ id: 'a' })).toThrow('outside its step')
  await expect(ask()).rejects.toThrow('outside its step')
})

test('a live worker marks its process and its children', async ({ onTestFinished }) => {
  // These hooks run in reverse order, so this one follows the worker's end.
  onTestFinished(() => expect(process.env.COORDINATION_WORKER).toBeUndefined())
  await gatewayFor(() => {})

  expect(process.env.COORDINATION_WORKER).toBe('1')
  expect(() => pay({ id: 'a' })).toThrow('outside its step')
})

test('a model with a check is not called', async () => {
  await expect(model('local', { check: () => null }).fetch('http://gateway.invalid/responses')).rejects.toThrow('only a worker can enforce')
})
