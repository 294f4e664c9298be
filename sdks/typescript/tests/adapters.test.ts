// The cases of `durable` that the generated agents in differential/ do not have.

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { runInNewContext } from 'node:vm'
import { createOpenAI } from '@ai-sdk/openai'
import { Agent, handoff, MemorySession, OpenAIChatCompletionsModel, run, type RunContext, setTracingDisabled, tool } from '@openai/agents'
import { tool as aiTool, isStepCount, Output, ToolLoopAgent } from 'ai'
import OpenAI from 'openai'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { durable as durableAi } from '../src/ai.ts'
import { agent, currentKey, PermanentFailure, TransientFailure } from '../src/index.ts'
import { durable, type DurableAgent, type OpenAIAgentsOptions } from '../src/openai-agents.ts'
import { type ProviderReply, type Reply, TestHost } from '../src/testing.ts'
import { Worker } from '../src/worker.ts'
import { startProvider } from './differential/provider.ts'
import { gatewayFor } from './scripted-gateway.ts'

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 })
setTracingDisabled(true)

// These exist before the first call of `durable`, which replaces `fetch`. Nothing listens at their address.
const earlyFetch = fetch
const OWN = { baseURL: 'http://127.0.0.1:1/v1', apiKey: 'own' }
const model = new OpenAIChatCompletionsModel(new OpenAI(OWN), 'm')
const aiModel = createOpenAI({ baseURL: OWN.baseURL }).chat('m')

const Order = z.object({ order: z.string() })
const call = (name: string, order: unknown = 'A') => ({ tool: name, arguments: { order } })
const toolOf = (name: string, execute: (args: { order: string }, run?: RunContext<any>) => unknown = () => 'Done.', more = {}) =>
  tool({ name, description: name, parameters: Order, execute, ...more })
const agentOf = (...tools: Agent['tools']) => new Agent({ name: 'clerk', model, tools })

const served: DurableAgent[] = []
const models: Record<string, (Reply | ProviderReply)[]> = {}
let host: TestHost

/** Declares an agent with a script of its own for the one host of this file. */
function scripted(script: (Reply | ProviderReply)[], port: (name: string, options: { backend: string }) => DurableAgent) {
  const backend = `b${served.length}`
  const ported = port(`${backend}.v1`, { backend })
  served.push(ported)
  models[backend] = script
  return {
    submit: () => host.submit(ported, { prompt: 'Hi.' }),
    turn: (prompt: string, key = backend) => host.turn(ported, key, { prompt }),
    output: async () => host.runToEnd(await host.submit(ported, { prompt: 'Hi.' })),
    requests: async () => (await host.modelRequests(backend)).map(request => JSON.stringify(request)),
  }
}
const ofAgents = (script: (Reply | ProviderReply)[], root: Agent<any, any>, options: OpenAIAgentsOptions = {}) =>
  scripted(script, (name, more) => durable(name, root, { ...options, ...more }))

async function approve(run: Awaited<ReturnType<TestHost['submit']>>): Promise<void> {
  const [question] = await host.questions(run)
  await host.answer(run, question!.id, true)
}

beforeAll(async () => {
  host = await TestHost.start(served, { models })
})
afterAll(() => host.stop())

test('every mistake in the lists is named at once', () => {
  const expert = agentOf(toolOf('hidden')).asTool({ toolName: 'expert' })
  const billing = agentOf(toolOf('refund'), toolOf('pay'), toolOf('twice'), expert)
  const triage = new Agent({ name: 'triage', tools: [toolOf('faq')], handoffs: [billing] })
  const options = { reads: ['twice', 'gone'], effects: { refund: 'keyed', pay: { scope: ['id'] }, twice: 'idempotent' } } as const
  const port = () => durable('desk.v1', triage, { ...options, runOptions: { session: new MemorySession() } as never })

  for (const problem of [
    "'faq' is in none",
    "'hidden' is in none",
    "'twice' is in more than one",
    "No agent has a tool 'gone'",
    "keyed tool 'refund' needs a scope",
    "scope of 'pay' names 'id'",
    'runOptions has session',
  ]) {
    expect(port).toThrow(problem)
  }
})

test("the AI SDK's mistakes are named too", () => {
  const tools = { pay: aiTool({ inputSchema: Order, execute: () => '' }), mail: aiTool({ inputSchema: Order, execute: () => '' }) }
  const port = () => durableAi('desk.v1', { model: 'openai/gpt-5', tools, prompt: 'Hi.' }, { effects: { pay: 'keyed' } })

  for (const problem of ["'mail' is in none", "'pay' needs a scope", 'have prompt', "Vercel's AI Gateway"]) expect(port).toThrow(problem)
})

test('older defaults are refused at the start, and a program of adapters alone gets 0.7', async () => {
  const desk = durable('desk.v1', agentOf())
  vi.stubEnv('Coordination__Defaults', '')
  onTestFinished(() => void vi.unstubAllEnvs())

  expect(() => new Worker([desk], { defaults: '0.6' })).toThrow(/desk\.v1.*needs the defaults 0\.7/)
  expect(() => new Worker([desk, agent('other.v1', {}, () => null)])).toThrow('names none')
  expect((await gatewayFor(desk)).hello.defaults).toBe('0.7')
})

test("a request names its agent and its client's address, and has no key", async () => {
  const ports = [durable('test.v1', agentOf()), durableAi('test.v1', new ToolLoopAgent({ id: 'clerk', model: aiModel }))]
  for (const ported of ports) {
    const requests = await (await gatewayFor(ported)).start({ input: { prompt: 'Hi.' } })

    expect(requests).toMatchObject([{ op: 'model', agent: 'clerk', address: OWN.baseURL }])
    expect(requests[0]!.headers).not.toHaveProperty('authorization')
  }
})

test("a model's name alone means the backend openai, and needs no key in the program", async () => {
  vi.stubEnv('OPENAI_API_KEY', undefined).stubEnv('OPENAI_BASE_URL', undefined)
  onTestFinished(() => void vi.unstubAllEnvs())
  const gateway = await gatewayFor(durable('test.v1', new Agent({ name: 'clerk', model: 'gpt-4o' })))

  expect(await gateway.start({ input: { prompt: 'Hi.' } })).toMatchObject([{ op: 'model', backend: 'openai', format: 'responses' }])
  expect(process.env.OPENAI_API_KEY).toBeUndefined()
})

test('a client that cannot be captured stops the step before its request is sent', async () => {
  using provider = await startProvider()
  const ended = Promise.withResolvers<unknown>()
  const own: typeof fetch = (url, init) => earlyFetch(url, init).finally(() => ended.resolve(null))
  const gateway = await gatewayFor(
    durableAi('test.v1', { model: createOpenAI({ baseURL: provider.url, fetch: own }).chat('m'), maxRetries: 0 }),
  )

  expect((await gateway.start({ input: { prompt: 'Hi.' } })).at(-1)).toMatchObject({
    error: { message: expect.stringContaining('past the gateway') },
  })
  await ended.promise
  expect(provider.exchanges).toEqual([])
})

test("the application's own agent still runs by itself", async () => {
  using provider = await startProvider()
  const own = new Agent({ name: 'clerk', model: new OpenAIChatCompletionsModel(new OpenAI({ ...OWN, baseURL: provider.url }), 'm') })
  durable('own.v1', own)

  expect((await run(own, 'Hi.')).finalOutput).toBe(provider.exchanges[0]!.answer.text)
})

const texts = createServer((_, response) => response.end('queued'))
const postText = () => fetch(`http://127.0.0.1:${(texts.address() as AddressInfo).port}/messages`, { method: 'POST', body: '{"to":"Ann"}' })
const texting = ofAgents([call('text'), 'Sent.'], agentOf(toolOf('text', async () => (await postText()).text())), {
  effects: { text: { once: true } },
})

test("a tool's own request to a path such as /messages is not taken for a model's", async () => {
  await once(texts.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => texts.close().closeAllConnections())
  await texting.output()

  expect((await texting.requests())[1]).toContain('queued')
})

const keys: string[] = []
const payOnce = () => (keys.push(currentKey()) === 1 ? Promise.reject(new TransientFailure('Busy.')) : 'Paid.')
const retried = ofAgents([call('pay', 7), call('pay'), 'Done.'], agentOf(toolOf('pay', payOnce)), {
  effects: { pay: { effectClass: 'keyed', scope: ['order'] } },
})

test('invalid arguments make no effect, and an error that the framework would swallow is retried with the same key', async () => {
  await retried.output()

  expect(keys).toEqual([keys[0], keys[0]])
  expect((await retried.requests())[2]).toMatch(/An error occurred.*Paid\./)
})

const doubtful = ofAgents([call('mail'), 'Sent.'], agentOf(toolOf('mail', () => Promise.reject(new Error('Lost.')))), {
  effects: { mail: { once: true } },
})

test('an irreversible tool with an unknown outcome asks a person, and the model is not told', async () => {
  const run = await doubtful.submit()

  expect(await host.questions(run)).toMatchObject([{ text: expect.stringContaining('mail@1') }])
  expect(await doubtful.requests()).toHaveLength(1)
  await host.cancel(run)
})

const busy = () => Promise.reject(new TransientFailure('Busy.'))
const exhausted = scripted([call('pay'), 'Paid.'], (name, more) =>
  durableAi(
    name,
    new ToolLoopAgent({ model: aiModel, tools: { pay: aiTool({ inputSchema: Order, execute: async () => String(await busy()) }) } }),
    { ...more, effects: { pay: { effectClass: 'keyed', scope: ['order'], mostCalls: 1 } } },
  ),
)

test('a failure that is not for the model ends the step, although the framework would go on', async () => {
  await expect(exhausted.output()).rejects.toThrow('pay@1')
  expect(await exhausted.requests()).toHaveLength(1)
})

const Coerced = z.object({ order: z.coerce.number() })
const converted = ofAgents(
  [call('pay', '30'), 'Paid.'],
  agentOf(
    tool({ name: 'pay', description: '', parameters: Coerced, needsApproval: async (_, { order }) => order === 30, execute: () => '' }),
  ),
  { effects: { pay: { scope: ['order'] } } },
)

test('the predicate of an approval gets the parsed arguments', async () => {
  const run = await converted.submit()
  await approve(run)

  expect(await host.runToEnd(run)).toEqual({ text: 'Paid.' })
})

const mails: string[] = []
const mailing = ofAgents(
  [call('mail', 'A'), call('mail', 'B'), 'Sent.'],
  agentOf(toolOf('mail', ({ order }) => mails.push(order), { needsApproval: true })),
  { effects: { mail: 'irreversible' } },
)

test('a tool whose every call is approved needs no scope', async () => {
  const run = await mailing.submit()
  await approve(run)
  await approve(run)
  await host.runToEnd(run)

  expect(mails).toEqual(['A', 'B'])
})

let today = new Date('2027-03-01T10:00:00Z')
const dated = [() => today.toISOString(), () => today.toDateString(), () => today.toLocaleDateString('en-US')].map(format => {
  const tools = [toolOf('find'), toolOf('pay', undefined, { needsApproval: true })]
  const clerk = new Agent({ name: 'clerk', model, tools, instructions: () => `Today is ${format()}.` })
  return ofAgents([call('find'), call('pay'), 'Paid.'], clerk, { reads: ['find'], effects: { pay: { scope: ['order'] } } })
})

test.each([0, 1, 2])("a prompt with today's date keeps its answers when the approval comes on the next day: format %i", async index => {
  const run = await dated[index]!.submit()
  await host.questions(run)
  today = new Date(today.getTime() + 86_400_000)
  await approve(run)

  expect(await host.runToEnd(run)).toEqual({ text: 'Paid.' })
  expect(await dated[index]!.requests()).toHaveLength(3)
})

const database = { orders: [] as string[] }
const booking = new Agent<{ id: string; orders: string[]; database: typeof database }>({
  name: 'clerk',
  model,
  instructions: ({ context }) => `Booking ${context.id} has [${context.orders}].`,
  tools: [
    toolOf('add', ({ order }, run) => [run!.context, run!.context.database].map(({ orders }) => orders.push(order)), {
      needsApproval: true,
    }),
  ],
})
const chat = ofAgents([call('add', 'A'), 'Added.', call('add', 'B'), { status: 400 }, call('add', 'C'), 'Hello.'], booking, {
  effects: { add: { scope: ['order'] } },
  context: () => ({ id: `K${Math.random()}`, orders: [], database }),
})

test('a chat keeps its random context, leaves shared objects alone, and goes on after a failed and an interrupted turn', async () => {
  const first = await chat.turn('Add A.')
  await approve(first)
  await host.runToEnd(first)
  const failed = await chat.turn('Add B.')
  await approve(failed)
  await expect(host.runToEnd(failed)).rejects.toThrow()
  const cancelled = await chat.turn('Add C.')
  await host.questions(cancelled)
  await host.cancel(cancelled)

  expect(await host.runToEnd(await chat.turn('Hi.'))).toEqual({ text: 'Hello.' })
  const requests = await chat.requests()
  expect(new Set(requests.map(request => /Booking \S+/.exec(request)![0])).size).toBe(1)
  expect(requests.at(-1)).toMatch(/has \[A,B\].*Add A.*Add B.*Hi\./)
  expect(database.orders).toEqual(['A', 'B'])
})

const Shop = z.custom<{ cart: string[]; apiKey: string }>()
const preset = { add: { cart: [] as string[], apiKey: 'secret' } }
const shopping = scripted([call('add', 'A'), 'One.', call('add', 'B'), 'Two.', call('add', 'C'), 'One.'], (name, more) => {
  const add = aiTool({
    inputSchema: Order,
    contextSchema: Shop,
    execute: ({ order }, { context }) => `cart ${(context.cart.push(order), context.cart)}`,
  })
  return durableAi(name, { model: aiModel, tools: { add }, toolsContext: preset, stopWhen: isStepCount(5) }, { ...more, reads: ['add'] })
})

test("each conversation has its own copy of the AI SDK's toolsContext", async () => {
  for (const key of ['ann', 'ann', 'bob']) await host.runToEnd(await shopping.turn('Add.', key))

  expect((await shopping.requests()).at(-1)).toContain('"cart C"')
  expect((await shopping.requests())[3]).toContain('"cart A,B"')
  expect(preset.add.cart).toEqual([])
})

const structured = [
  ofAgents(['{"order":"A"}'], new Agent({ name: 'clerk', model, outputType: Order })),
  scripted(['{"order":"A"}'], (name, more) => durableAi(name, { model: aiModel, output: Output.object({ schema: Order }) }, more)),
]

test('a structured output is in the member output', async () => {
  for (const one of structured) expect(await one.output()).toEqual({ text: '{"order":"A"}', output: { order: 'A' } })
})

const judge = new Agent({ name: 'judge', model, outputType: z.object({ isRude: z.boolean() }) })
const isRude = async () => ({ tripwireTriggered: (await run(judge, 'Rude?')).finalOutput!.isRude, outputInfo: null })
const guarded = ofAgents(
  ['{"isRude":false}', 'Hello.', '{"isRude":true}'],
  new Agent({ name: 'clerk', model, inputGuardrails: [{ name: 'manners', runInParallel: false, execute: isRude }] }),
)

test('a guardrail may run an agent, and its tripwire fails the run by name', async () => {
  expect(await guarded.output()).toEqual({ text: 'Hello.' })
  await expect(guarded.output()).rejects.toThrow("The guardrail 'manners' has stopped the run.")
})

let searches = 0
const researcher = new ToolLoopAgent({
  id: 'researcher',
  model: aiModel,
  tools: { search: aiTool({ inputSchema: Order, execute: () => ++searches }) },
})
const research = aiTool({ inputSchema: Order, execute: async () => (await researcher.generate({ prompt: 'Find it.' })).text })
const lead = new ToolLoopAgent({
  model: aiModel,
  tools: { research, pay: aiTool({ inputSchema: Order, needsApproval: true, execute: () => '' }) },
})
const nested = scripted([call('research'), call('search'), 'Found.', call('pay'), 'Paid.'], (name, more) =>
  durableAi(name, lead, { ...more, reads: ['research', 'search'], effects: { pay: 'irreversible' }, subAgents: [researcher] }),
)

test('a recorded tool may run a sub-agent with tools', async () => {
  const run = await nested.submit()
  await approve(run)

  expect([await host.runToEnd(run), searches]).toEqual([{ text: 'Paid.' }, 1])
})

const inner = agentOf(toolOf('secret', () => Promise.reject(new PermanentFailure('It has run.'))))
const unlisted = ofAgents([call('ask'), 'Done.'], agentOf(toolOf('ask', async () => (await run(inner, 'Hi.')).finalOutput)), {
  unrecorded: ['ask'],
})

test('a tool that appears only at run time fails the step by name', async () => {
  await expect(unlisted.output()).rejects.toThrow("'secret'")
})

const broken = scripted([['One moment.', call('find')], { status: 400, message: 'Bad request.' }], (name, more) => {
  const tools = { find: aiTool({ inputSchema: Order, execute: () => 'Found.' }) }
  return durableAi(name, { model: aiModel, tools, stopWhen: isStepCount(5), onError() {} }, { ...more, reads: ['find'], stream: true })
})

test('a stream whose second model call fails does not complete with half a reply', async () => {
  await expect(broken.output()).rejects.toThrow('400')
})

const tickets: number[] = []
const onHandoff = ({ context }: RunContext<any>) => void tickets.push((context.ticket = Math.random()))
const billing = agentOf(toolOf('pay', (_, { context }: any) => `Ticket ${context.ticket}`, { needsApproval: true }))
const handing = ofAgents(
  [{ tool: 'billing', arguments: {} }, call('pay'), 'Done.'],
  new Agent({ name: 'triage', model, handoffs: [handoff(billing, { onHandoff, toolNameOverride: 'billing' })] }),
  { effects: { pay: 'irreversible' }, context: () => ({}) },
)

test('the callback of a handoff runs once, and a replay has its change', async () => {
  const run = await handing.submit()
  await approve(run)
  await host.runToEnd(run)

  expect(tickets).toHaveLength(1)
  expect((await handing.requests()).at(-1)).toContain(`Ticket ${tickets[0]}`)
})

const clock = scripted([call('when'), 'Done.'], (name, more) => {
  const toModelOutput = ({ output }: { output: { at: Date } }) => ({ type: 'text' as const, value: output.at.toUTCString() })
  const tools = { when: aiTool({ inputSchema: Order, execute: () => ({ at: new Date(0) }), toModelOutput }) }
  return durableAi(name, { model: aiModel, tools, stopWhen: isStepCount(5) }, { ...more, reads: ['when'] })
})

test("a date in a tool's result reaches the framework as a date", async () => {
  await clock.output()

  expect((await clock.requests()).at(-1)).toContain('Thu, 01 Jan 1970')
})

test.each(['openai-agents', 'ai'])('the diff of the manual for %s serves the agent', async framework => {
  const page = readFileSync(new URL('../../../docs/guides/existing-agent.md', import.meta.url), 'utf8')
  const diff = page.split('```diff').find(block => block.split('```')[0]!.includes(`'coordination-agents/${framework}'`))!
  const added = diff.split('```')[0]!.match(/(?<=^\+)(?!import).*/gm)!
  const names = ['faq', 'changeSeat', 'refund']
  const tools = Object.fromEntries(names.map(name => [name, aiTool({ inputSchema: Order, execute: () => 'Done.' })]))
  const serve = vi.fn()
  const application = {
    triage: agentOf(...names.map(name => toolOf(name))),
    makeClerk: () => ({ model: aiModel, tools }),
    newBooking: () => ({}),
  }

  const code = `(async () => { ${added.join(';').replace(' as const', '')} })()`
  await runInNewContext(code, { ...application, serve, durable: framework === 'ai' ? durableAi : durable })

  expect(serve).toHaveBeenCalledExactlyOnceWith([expect.anything()], { defaults: '0.7' })
})

interface Cart {
  items: string[]
}
const orders: string[][] = []
const CHECKOUT = { tool: 'checkout', arguments: {} }

/** An application that has its conversation's state in a closure. */
function shopOf(cart: Cart, onAdd: (item: string) => unknown = () => {}) {
  let added = 0
  const tools = {
    add: aiTool({ inputSchema: Order, execute: ({ order }) => (onAdd(order), cart.items.push(order)) }),
    count: aiTool({ inputSchema: Order, execute: () => ++added }),
    checkout: aiTool({ inputSchema: z.object({}), execute: () => orders.push(cart.items.splice(0)) }),
  }
  return new ToolLoopAgent({ model: aiModel, tools, prepareStep: () => ({ instructions: `Cart: ${cart.items}.` }) })
}
const SHOP = { reads: ['add', 'count'], effects: { checkout: { everyCall: true } }, context: (): Cart => ({ items: [] }) }
const shop = scripted(
  [call('add', 'A'), 'Added.', 'Hello.', CHECKOUT, call('add', 'A'), CHECKOUT, call('add', 'B'), { status: 400 }, 'Sorry.'],
  (name, more) => durableAi(name, cart => shopOf(cart), { ...SHOP, ...more }),
)

test("an agent that is built on its context has each conversation's own, as its last effect has left it", async () => {
  await host.runToEnd(await shop.turn('Add A.', 'ann'))
  await host.runToEnd(await shop.turn('Hi.', 'bob'))
  await expect(host.runToEnd(await shop.turn('Order it twice.', 'ann'))).rejects.toThrow()
  await host.runToEnd(await shop.turn('Hi.', 'ann'))

  const carts = (await shop.requests()).map(request => /Cart: (\w*)\./.exec(request)![1])
  expect(carts).toEqual(['', 'A', '', 'A', '', 'A', '', 'B', ''])
  expect(orders).toEqual([['A'], ['A']])
})

test('an effect without parameters needs a declaration too', () => {
  expect(() => durableAi('shop.v1', shopOf, { ...SHOP, effects: { checkout: 'irreversible' } } as never)).toThrow(
    /'checkout' needs .*everyCall/,
  )
})

let addedByAll = 0
const oneCart: Cart = { items: [] }
const parsing = aiTool({
  inputSchema: Order,
  contextSchema: z.object({ items: z.array(z.string()) }),
  execute: ({ order }, { context }) => context.items.push(order),
})
const losing = {
  "the variable 'added'": scripted([call('count'), 'Done.'], (name, more) => durableAi(name, cart => shopOf(cart), { ...SHOP, ...more })),
  'one object that all conversations share': scripted([call('add'), 'Done.'], (name, more) =>
    durableAi(name, shopOf(oneCart), { ...SHOP, ...more, context: () => oneCart }),
  ),
  'the copy that its contextSchema has parsed': scripted([call('add')], (name, more) =>
    durableAi(name, { model: aiModel, tools: { add: parsing } }, { ...more, reads: ['add'], context: SHOP.context }),
  ),
}
const counting = scripted([call('add'), 'Done.'], (name, more) =>
  durableAi(name, cart => shopOf(cart, () => addedByAll++), { ...SHOP, ...more }),
)

test.each(Object.entries(losing))('a tool that changes %s stops the step', async (place, ported) => {
  await expect(ported.output()).rejects.toThrow(place)
})

test('a tool of a built agent may change a variable of the module', async () => {
  expect([await counting.output(), addedByAll]).toEqual([{ text: 'Done.' }, 1])
})

let member = 'seat'
const renamed = ofAgents(['One.', 'Two.', 'Three.'], agentOf(), { context: () => ({ [member]: '2A' }) })

test('the one turn that finds a member of the context renamed says so', async () => {
  const says: boolean[] = []
  for (member of ['seat', 'place', 'place']) {
    const turn = await renamed.turn('Hi.')
    await host.runToEnd(turn)
    says.push(JSON.stringify(await host.warnings(turn)).includes("member 'seat'"))
  }

  expect(says).toEqual([false, true, false])
})

const waiting = ofAgents([call('pay'), 'Done.'], agentOf(toolOf('pay', undefined, { needsApproval: true })), {
  effects: { pay: 'irreversible' },
  context: () => ({ [member]: '2A' }),
})

test('a waiting step that finds a member of the context renamed is held', async () => {
  member = 'seat'
  const run = await waiting.submit()
  await host.questions(run)
  member = 'place'

  await expect(approve(run).then(() => host.runToEnd(run))).rejects.toThrow("renamed or removed 'seat'")
  await host.cancel(run)
})

const garbled = ofAgents(['a\0b'], agentOf())

test('a reply with a character that no output can hold completes', async () => {
  expect(await host.runToEnd(await garbled.turn('Hi.'))).toEqual({ text: 'a\uFFFDb' })
})
