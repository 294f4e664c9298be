// The check of a model's answer, and the examples of its guide.

import { createAnthropic } from '@ai-sdk/anthropic'
import { Agent, OpenAIChatCompletionsModel, setTracingDisabled, tool } from '@openai/agents'
import { Output, ToolLoopAgent } from 'ai'
import OpenAI from 'openai'
import { zodResponseFormat } from 'openai/helpers/zod'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { z } from 'zod'
import { durable as durableAi } from '../src/ai.ts'
import { agent, model as modelOptions, type Context, type ModelAnswer } from '../src/index.ts'
import { durable } from '../src/openai-agents.ts'
import { TestHost } from '../src/testing.ts'
import { failure, gatewayFor } from './scripted-gateway.ts'

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 })
setTracingDisabled(true)

const Claim = z.object({ cents: z.int() })

async function readClaim(letter: string, paid: number, ctx: Context) {
  const check = ({ text }: ModelAnswer) => (Claim.parse(JSON.parse(text)).cents > paid ? 'It is more than was paid.' : null)
  const model = new OpenAI(ctx.model('openai', { check }))
  const answer = await model.chat.completions.parse({
    model: 'gpt-4o',
    messages: [{ role: 'user', content: letter }],
    response_format: zodResponseFormat(Claim, 'claim'),
  })
  return answer.choices[0]?.message.parsed
}

const reader = agent('reader.v1', {}, (_, ctx) => readClaim('Pay me.', 500, ctx))
const sloppy = agent('sloppy.v1', { input: z.object({ result: z.unknown() }) }, async ({ result }, ctx) => {
  await new OpenAI(ctx.model('sloppy', { check: () => result as string })).responses.create({ model: 'm', input: 'Hi' })
})

const find = tool({ name: 'find', description: 'Finds the order.', parameters: z.object({}), execute: () => 'Found.' })
const clerk = new Agent({ name: 'clerk', tools: [find], model: new OpenAIChatCompletionsModel(new OpenAI(modelOptions('desk')), 'm') })
const check = (answer: ModelAnswer) => (answer.agent === 'clerk' && answer.text.includes('refund') ? 'Promise no refund.' : null)
const desk = durable('desk.v1', clerk, { reads: ['find'], check })

// The AI SDK asks this model for structured output with its tool `json`.
const extractor = durableAi(
  'extractor.v1',
  new ToolLoopAgent({
    model: createAnthropic(modelOptions('claude'))('claude-3-haiku-20240307'),
    output: Output.object({ schema: Claim }),
  }),
  { check: async ({ text }) => (text.includes('900') ? 'It is too much.' : undefined) },
)

let host: TestHost
beforeAll(async () => {
  const models = {
    openai: ['{"cents": 900}', '{"cents": 500}'],
    sloppy: Array<string>(4).fill('Hello.'),
    desk: [{ tool: 'find', arguments: {} }, 'You get a refund.', 'We will see.'],
    claude: [900, 500].map(cents => ({ tool: 'json', arguments: { cents } })),
  }
  host = await TestHost.start([reader, sloppy, desk, extractor], { models })
})
afterAll(() => host.stop())

const lastRequest = async (backend: string) => JSON.stringify((await host.modelRequests(backend)).at(-1))

test('the model is told why its answer was rejected', async () => {
  expect(await host.runToEnd(await host.submit(reader, {}))).toEqual({ cents: 500 })
  expect(await lastRequest('openai')).toContain('It is more than was paid.')
})

test("an adapter's check judges the answer after the tool calls", async () => {
  expect((await host.runToEnd(await host.submit(desk, { prompt: 'Pay me.' }))).text).toBe('We will see.')
  expect(await lastRequest('desk')).toContain('Promise no refund.')
})

test("an adapter's check judges structured output that is a tool call", async () => {
  expect((await host.runToEnd(await host.submit(extractor, { prompt: 'Pay me.' }))).output).toEqual({ cents: 500 })
  expect(await lastRequest('claude')).toContain('It is too much.')
})

test.each([false, true, '', { problem: 'No.' }])('the result %j is no verdict, and fails the step', async result => {
  await expect(host.runToEnd(await host.submit(sloppy, { result }))).rejects.toThrow('Return the problem as a text')
})

test('a gateway that would ignore the check gets no request', async () => {
  const gateway = await gatewayFor(ctx => readClaim('Pay me.', 500, ctx).catch(() => 'caught'))

  expect(await gateway.start()).toMatchObject(failure(expect.stringContaining('Upgrade the coordination command')))
})

test('a check that would be ignored is refused', () => {
  expect(() => modelOptions('openai', check as never)).toThrow('{ check: answer => ... }')
  expect(() => modelOptions('openai', { check: 'strict' as never })).toThrow('{ check: answer => ... }')
  expect(() => modelOptions('openai', { checks: check } as never)).toThrow("no option 'checks'")
  expect(() => durable('desk.v1', clerk, { reads: ['find'], check: 'strict' as never })).toThrow('check must be a function')
})
