// A framework's agent, with its model and its tools, is defined at module level, and runs on the real engine.

import { once } from 'node:events'
import { createOpenAI } from '@ai-sdk/openai'
import { Agent, tool as agentsTool, OpenAIChatCompletionsModel, type RunContext, Runner } from '@openai/agents'
import { tool as frameworkTool, generateText, ToolLoopAgent } from 'ai'
import OpenAI from 'openai'
import { expect, test, vi } from 'vitest'
import { z } from 'zod'
import { agent, type AgentOptions, currentContext, model, Suspended, tool } from '../src/index.ts'
import { TestHost } from '../src/testing.ts'
import { gatewayFor } from './scripted-gateway.ts'

vi.setConfig({ testTimeout: 60_000 })

const runner = new Runner({ tracingDisabled: true })
const mails: string[] = []

function lookUp({ order }: { order: string }) {
  if (order !== order.toUpperCase()) throw new Error('Order ids are upper case.')
  return { run: currentContext().runId }
}

const chat = createOpenAI(model('local')).chat('m')
const finder = new ToolLoopAgent({
  model: chat,
  tools: { lookUp: frameworkTool({ inputSchema: z.object({ order: z.string() }), execute: tool('lookUp', 'pure', lookUp) }) },
})
const mailer = new ToolLoopAgent({
  model: chat,
  tools: {
    sendMail: frameworkTool({ inputSchema: z.object({ text: z.string() }), execute: async ({ text }) => (mails.push(text), 'sent') }),
  },
})

const clerk = (loop: typeof finder | typeof mailer = finder, options: Pick<AgentOptions, 'tools'> = {}) =>
  agent('clerk.v1', options, async (_, ctx) => {
    const { text } = await loop.generate({ prompt: 'Help me.' })
    await ctx.sleep(3_600_000)
    return text
  })

const mailing = [{ tool: 'sendMail', arguments: { text: 'Hi' } }, 'Sent.']

test("it serves every run, and the model reads the text of a tool's error", async () => {
  const served = clerk()
  const script = [...[{ order: 'a1' }, {}, { order: 'A1' }].map(given => ({ tool: 'lookUp', arguments: given })), 'Found.']
  await using host = await TestHost.start([served], { defaults: '0.7', models: { local: [...script, ...script] } })

  for (let runs = 0; runs < 2; runs++) {
    const run = await host.submit(served, {})

    expect(await host.runToEnd(run)).toBe('Found.')
    expect(JSON.stringify((await host.modelRequests('local')).at(-1))).toMatch(new RegExp(`Order ids are upper case.*${run.id}`))
  }
})

test.each(['auto', { type: 'tool', toolName: 'sendMail' }] as const)(
  'a tool that is not wrapped stops the step before the model is called',
  async toolChoice => {
    const served = agent(
      'clerk.v1',
      {},
      async () => (await generateText({ model: chat, prompt: 'Hi.', tools: mailer.tools, toolChoice })).text,
    )
    await using host = await TestHost.start([served], { defaults: '0.7', models: { local: mailing } })

    await expect(host.runToEnd(await host.submit(served, {}))).rejects.toThrow("'sendMail' would run outside the journal")
    expect(await host.modelRequests('local')).toEqual([])
  },
)

test('a handoff needs no declaration', async () => {
  const served = agent('desk.v1', {}, async (_, ctx) => {
    const shared = new OpenAIChatCompletionsModel(new OpenAI(ctx.model('local')), 'm')
    const reception = new Agent({ name: 'reception', model: shared, handoffs: [new Agent({ name: 'teller', model: shared })] })
    return (await runner.run(reception, 'Hi.')).finalOutput
  })
  const local = [{ tool: 'transfer_to_teller', arguments: {} }, 'Done.']
  await using host = await TestHost.start([served], { defaults: '0.7', models: { local } })

  expect(await host.runToEnd(await host.submit(served, {}))).toBe('Done.')
})

test.each([
  ['0.7', ['tea'], 'Added. [tea]'],
  ['0.7', [() => 'tea'], "'add' has changed its framework's context"],
  ['0.7', [], 'Added. []'],
  ['0.6', ['tea'], 'Added.'],
] as const)("a tool's change of the context of its run is restored, or stops the step: %s, %j", async (defaults, items, expected) => {
  const served = agent('shop.v1', {}, async (_, ctx) => {
    const execute = ctx.tool('add', 'pure', (_args: object, { injected }) =>
      (injected[0] as RunContext<{ cart: unknown[] }>).context.cart.push(...items),
    )
    const tools = [agentsTool({ name: 'add', description: 'Adds.', parameters: z.object({}), execute })]
    const shop = new Agent({ name: 'shop', model: new OpenAIChatCompletionsModel(new OpenAI(ctx.model('local')), 'm'), tools })
    const context = { cart: [] }
    const { finalOutput } = await runner.run(shop, 'Hi.', { context })
    await ctx.sleep(3_600_000)
    return defaults === '0.7' ? `${finalOutput} [${context.cart}]` : finalOutput
  })
  await using host = await TestHost.start([served], { defaults, models: { local: [{ tool: 'add', arguments: {} }, 'Added.'] } })

  expect(await host.runToEnd(await host.submit(served, {})).catch(String)).toContain(expected)
})

test('under older defaults, a tool that is not wrapped stops the step before a replay runs it again', async () => {
  const served = clerk(mailer)
  await using host = await TestHost.start([served], { defaults: '0.6', models: { local: mailing }, replay: false })

  await expect(host.runToEnd(await host.submit(served, {}))).rejects.toThrow("'sendMail' has run outside the journal")
  expect(mails).toEqual(['Hi'])
})

test('a tool can be declared harmless', async () => {
  const served = clerk(mailer, { tools: { sendMail: 'pure' } })
  await using host = await TestHost.start([served], { defaults: '0.7', models: { local: mailing } })

  expect(await host.runToEnd(await host.submit(served, {}))).toBe('Sent.')
})

test('a run that has returned does not wait for a read that has lost a race', async () => {
  const racer = agent('racer.v1', {}, (_, ctx) => {
    const slow = ctx.read('slow', {}, ({ signal }) => once(signal, 'abort').then(() => signal.throwIfAborted()))
    return Promise.race([slow, ctx.read('quick', {}, () => 'quick')])
  })
  await using host = await TestHost.start([racer], { defaults: '0.7' })

  expect(await host.runToEnd(await host.submit(racer, {}))).toBe('quick')
})

test('a suspension can be told from an error', async () => {
  const caught = Promise.withResolvers<unknown>()
  const gateway = await gatewayFor(ctx => ctx.sleep(1).catch(caught.resolve))
  await gateway.start()

  gateway.send({ type: 'end', scope: 1, reason: 'suspended' })

  expect(await caught.promise).toBeInstanceOf(Suspended)
})

test.for(['suspended', 'cancelled'])('half a stream of a %s step does not end as if it were complete', async reason => {
  const [requested, ended] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()]
  const gateway = await gatewayFor(async ctx => {
    const stream = await new OpenAI(ctx.model('local')).chat.completions.create({ model: 'm', messages: [], stream: true })
    try {
      for await (const part of stream) if (part.choices.length > 0) requested.resolve()
      ended.resolve('complete')
    } catch (error) {
      ended.resolve(error instanceof Suspended ? 'suspended' : 'cancelled')
    }
  })
  await gateway.start()
  gateway.send({ type: 'part', scope: 1, request: 1, text: 'data: {"choices":[{"delta":{"content":"Half"}}]}\n\n' })
  await requested.promise
  gateway.send({ type: 'end', scope: 1, reason })

  expect(await ended.promise).toBe(reason)
})
