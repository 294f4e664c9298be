// The examples of the guides to models, backends, budgets, the live feed, MCP tools and the HTTP API.

import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { createOpenAI } from '@ai-sdk/openai'
import Anthropic from '@anthropic-ai/sdk'
import { generateText, isStepCount, tool, type ToolSet } from 'ai'
import OpenAI, { BadRequestError } from 'openai'
import { zodResponseFormat } from 'openai/helpers/zod'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { Client } from '../src/client.ts'
import { findCommand } from '../src/command.ts'
import { Context } from '../src/context.ts'
import { agent, type ToolCall } from '../src/index.ts'
import { TestHost } from '../src/testing.ts'

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 })

const cwd = mkdtempSync(join(tmpdir(), 'manual-models-'))
afterAll(() => rmSync(cwd, { recursive: true }))
const coordination = async (...args: string[]) => (await promisify(execFile)(findCommand(), args, { cwd })).stdout

const Note = z.object({ text: z.string() })
const Audit = z.object({ chapters: z.int() })
const Mark = z.object({ order: z.int(), status: z.string() })

let charges: [number, number][] = []
beforeEach(() => void (charges = []))
const marks: string[] = []
const shop = {
  find: (order: number) => `Order ${order} costs 500 cents.`,
  charge: (key: string, order: number, cents: number) => (charges.push([order, cents]), key ? 'charged' : 'no key'),
}
const mark = ({ status }: z.infer<typeof Mark>) => void marks.push(status)

const Claim = z.object({ cents: z.int().min(0) })

async function readClaim(letter: string, ctx: Context) {
  const model = new OpenAI(ctx.model('openai'))
  const answer = await model.chat.completions.parse({
    model: 'gpt-4o',
    messages: [
      { role: 'system', content: 'How much does the customer want back?' },
      { role: 'user', content: letter },
    ],
    response_format: zodResponseFormat(Claim, 'claim'),
  })
  return answer.choices[0]?.message.parsed
}

const Order = z.object({ order: z.int() })
const Charge = Order.extend({ cents: z.int() })
const find = ({ order }: z.infer<typeof Order>) => shop.find(order)
const charge = ({ order, cents }: z.infer<typeof Charge>, { key }: ToolCall) => shop.charge(key, order, cents)

async function talk(letter: string, ctx: Context) {
  const tools = {
    find: tool({ inputSchema: Order, execute: ctx.tool('find', 'pure', find) }),
    charge: tool({ inputSchema: Charge, execute: ctx.tool('charge', 'keyed', charge, { scope: ['order'] }) }),
  }
  const model = createOpenAI(ctx.model('openai')).chat('gpt-4o')
  return (await generateText({ model, tools, prompt: letter, stopWhen: isStepCount(10) })).text
}

async function offer(ctx: Context, tools: ToolSet) {
  await generateText({ model: createOpenAI(ctx.model('openai')).chat('gpt-4o'), tools, prompt: 'Go on.', stopWhen: isStepCount(10) })
}

const schemas = ['find', 'charge'].map(name => ({ type: 'function' as const, function: { name } }))
const toolsOf = (ctx: Context): Record<string, (args: any) => Promise<unknown>> => ({
  find: ctx.tool('find', 'pure', find),
  charge: ctx.tool('charge', 'keyed', charge, { scope: ['order'], approval: true }),
})

async function work(task: string, ctx: Context) {
  const model = new OpenAI(ctx.model('openai'))
  const tools = toolsOf(ctx)
  let messages = (await ctx.kept('messages', [{ role: 'user', content: task }])) as OpenAI.ChatCompletionMessageParam[]
  while (true) {
    const answer = await model.chat.completions.create({ model: 'gpt-4o', messages, tools: schemas })
    const { message } = answer.choices[0]!
    if (!message.tool_calls?.length) return message.content
    messages.push(message)
    for (const call of message.tool_calls.filter(one => one.type === 'function')) {
      const result = await tools[call.function.name]!(JSON.parse(call.function.arguments))
      messages.push({ role: 'tool', tool_call_id: call.id, content: String(result) })
    }
    if (messages.length > 130) {
      messages.push({ role: 'user', content: 'Summarize your work.' })
      const summary = await model.chat.completions.create({ model: 'gpt-4o', messages })
      const text = summary.choices[0]!.message.content
      messages = [{ role: 'user', content: `${task}\n\nYour work so far: ${text}` }]
      await ctx.keep('messages', messages)
    }
  }
}

const worker = agent('worker.v1', { input: Note }, (note, ctx) => work(note.text, ctx))

/** Keeps 4 MB in the forms of OpenAI and Anthropic, and asks a model with them before and after a wait. */
const hoarder = agent('hoarder.v1', {}, async (_, ctx) => {
  let context = await ctx.kept<any>('context', null)
  const [openai, anthropic] = [new OpenAI(ctx.model('openai')), new Anthropic(ctx.model('openai'))]
  const file = 'A line of a file.\n'.repeat(110_000)
  if (!context) {
    const task = { role: 'user', content: 'Read it.' } as const
    const { message } = (await openai.chat.completions.create({ model: 'gpt-4o', messages: [task] })).choices[0]!
    const { content } = await anthropic.messages.create({ model: 'claude', max_tokens: 9, messages: [task] })
    const result = { type: 'tool_result', tool_use_id: content.find(block => block.type === 'tool_use')!.id, content: file }
    context = {
      openai: [task, message, { role: 'tool', tool_call_id: message.tool_calls![0]!.id, content: file }],
      anthropic: [task, { role: 'assistant', content }, { role: 'user', content: [result] }],
    }
    await ctx.keep('context', context)
  }
  await ctx.read('found', {}, () => 1)
  await openai.chat.completions.create({ model: 'gpt-4o', messages: context.openai })
  await anthropic.messages.create({ model: 'claude', max_tokens: 9, messages: context.anthropic })
  await ctx.sleep(60_000)
  return ctx.keep('context', [file, file, file, file, file]).catch(String)
})

const reader = agent('reader.v1', { input: Note }, (note, ctx) => readClaim(note.text, ctx))
const talker = agent('talker.v1', { input: Note }, (note, ctx) => talk(note.text, ctx))

const repeater = agent('repeater.v1', {}, (_, ctx) => {
  const chargeTool = ctx.tool('charge', 'keyed', charge, { scope: ['order'] })
  const markTool = ctx.tool('mark', 'idempotent', mark, { scope: ['order', 'status'] })
  return offer(ctx, { charge: tool({ inputSchema: Charge, execute: chargeTool }), mark: tool({ inputSchema: Mark, execute: markTool }) })
})

const daily = agent('daily.v1', {}, (_, ctx) => {
  const chargeTool = ctx.tool('charge', 'keyed', charge, { scope: ['order', 'cents'], oncePerMs: 86_400_000, backend: 'bank' })
  return offer(ctx, { charge: tool({ inputSchema: Charge, execute: chargeTool }) })
})

const summary = agent('summary.v1', { input: Note }, async (note, ctx) => {
  const messages = [{ role: 'user', content: note.text } as const]
  const model = new OpenAI(ctx.model('openai'))
  const answer = await model.chat.completions.create({ model: 'gpt-4o', messages }).catch(error => {
    if (!(error instanceof BadRequestError) || error.code !== 'context_length_exceeded') throw error
    return model.chat.completions.create({ model: 'gpt-4.1', messages })
  })
  return answer.choices[0]?.message.content
})

const readChapter = (number: number, ctx: Context) => ctx.read('chapter', { number }, () => ctx.spent({ usd: 1 }))

const thrifty = agent('thrifty.v1', { input: Audit }, async (audit, ctx) => {
  let done = 0
  while (done < audit.chapters) {
    const left = await ctx.budgetLeft()
    if (left.usd !== null && left.usd < 1) break
    await readChapter(++done, ctx)
  }
  return done
})

const runCodingAgent = async (task: z.infer<typeof Note>) => ({ diff: task.text, usd: 0.5, tokens: 31_000 })

const fixer = agent('fixer.v1', { input: Note }, async (task, ctx) => {
  async function code() {
    const patch = await runCodingAgent(task)
    ctx.spent({ usd: patch.usd, tokens: patch.tokens })
    return patch
  }

  const patch = await ctx.effect('coder', 'idempotent', task, code, { mostCostUsd: 2 })
  return { diff: patch.diff, left: await ctx.budgetLeft() }
})

const assistant = agent('assistant.v1', { input: Note, mcp: ['mail'] }, async (note, ctx) => {
  const tools = await ctx.mcpTools('mail')
  const model = createOpenAI(ctx.model('openai')).chat('gpt-4o')
  const { text } = await generateText({ model, tools, prompt: note.text, stopWhen: isStepCount(10) })
  return { text }
})

const mailer = agent('mailer.v1', { mcp: ['mail'] }, async (_, ctx) => (await ctx.mcp('mail', 'send', { to: 'ann' })).text)

const MAIL_SERVER = `
import { createInterface } from 'node:readline'

for await (const line of createInterface(process.stdin)) {
  const { id, method, params } = JSON.parse(line)
  const result = {
    initialize: { protocolVersion: '2025-06-18', capabilities: { tools: {} }, serverInfo: { name: 'mail', version: '1' } },
    'tools/list': { tools: [{ name: 'send', inputSchema: { type: 'object', properties: { to: {} } } }] },
    'tools/call': { content: [{ type: 'text', text: 'sent to ' + params?.arguments?.to }] },
  }[method]
  const answer = result ? { result } : { error: { code: -32601, message: 'Unknown.' } }
  if (id !== undefined) console.log(JSON.stringify({ jsonrpc: '2.0', id, ...answer }))
}`

const charging = (order: number, cents: number) => ({ tool: 'charge', arguments: { order, cents } })
const finding = (order: number) => ({ tool: 'find', arguments: { order } })
const marking = (status: string) => ({ tool: 'mark', arguments: { order: 7, status } })

describe('on the test host', () => {
  let host: TestHost
  const lastPrompt = async (backend: string) => JSON.stringify((await host.modelRequests(backend)).at(-1)?.messages)

  beforeAll(async () => {
    writeFileSync(join(cwd, 'mail.mjs'), MAIL_SERVER)
    await coordination('mcp', 'pin', 'mail', '--owner', 'messaging', '--', process.execPath, 'mail.mjs')
    // The tests share a host, so each agent gets a backend of its own in place of `openai`.
    const model = Context.prototype.model
    vi.spyOn(Context.prototype, 'model').mockImplementation(function (this: Context) {
      return model.call(this, this.agentType)
    })
    const repeated = [charging(7, 500), charging(7, 500), charging(8, 500), charging(7, 700), ...['open', 'closed', 'open'].map(marking)]
    host = await TestHost.start([reader, talker, repeater, daily, summary, thrifty, fixer, assistant, mailer, worker, hoarder], {
      defaults: '0.7',
      mcp: join(cwd, 'mcp.lock.json'),
      models: {
        reader: ['{"cents": "many"}', '{"cents": 900}', 'Sure!', 'Sure!'],
        talker: [{ tool: 'find', arguments: { order: 7 } }, charging(7, 500), 'Charged.'],
        repeater: [...repeated, 'Done.'],
        daily: [charging(9, 100), 'Done.', charging(9, 100), 'Done.'],
        summary: [{ status: 400, code: 'context_length_exceeded', message: 'Too long.' }, 'In short.'],
        worker: [charging(1, 500), ...Array.from({ length: 64 }, (_, order) => finding(order)), 'One is paid.', charging(2, 500), 'Done.'],
        hoarder: [finding(1), finding(2), 'Read.', 'Read.'],
        assistant: [{ tool: 'mail_send', arguments: { to: 'bob' } }, 'Sent.'],
      },
    })
    return () => host.stop()
  })

  test('an answer that does not fit is repaired once', async () => {
    expect(await host.runToEnd(await host.submit(reader, { text: 'Refund 900 cents.' }))).toEqual({ cents: 900 })
    await expect(host.runToEnd(await host.submit(reader, { text: 'Hello.' }))).rejects.toThrow('QUALITY_REJECTED')

    expect(await host.modelRequests('reader')).toHaveLength(4)
  })

  test('a framework calls wrapped tools', async () => {
    expect(await host.runToEnd(await host.submit(talker, { text: 'Charge order 7.' }))).toBe('Charged.')

    expect(charges).toEqual([[7, 500]])
    expect(await lastPrompt('talker')).toMatch(/Order 7 costs 500 cents.*charged/)
  })

  test('a long loop continues at its summary after an approval', async () => {
    const run = await host.submit(worker, { text: 'Collect the debts.' })

    for (let approvals = 0; approvals < 2; approvals++) await host.answer(run, (await host.questions(run))[0]!.id, true)

    expect(await host.runToEnd(run)).toBe('Done.')
    expect(charges.map(String)).toEqual(['1,500', '2,500'])
    expect(await host.modelRequests('worker')).toHaveLength(68)
    expect(await lastPrompt('worker')).toMatch(/^.{0,60}Your work so far: One is paid/)
  })

  test("a checkpoint holds megabytes of a provider's messages, and refuses more than eight", async () => {
    expect(await host.runToEnd(await host.submit(hoarder, {}))).toContain('Summarize or drop older messages')

    expect(await host.modelRequests('hoarder')).toHaveLength(4)
  })

  test('a scope decides which calls of a model are equal', async () => {
    await host.runToEnd(await host.submit(repeater, {}))

    expect(charges.map(String)).toEqual(['7,500', '8,500'])
    expect(marks).toEqual(['open', 'closed', 'open'])
    expect(await lastPrompt('repeater')).toContain('IDEMPOTENCY_CONFLICT')
  })

  test('a second run cannot repeat a charge within a day', async () => {
    for (let runs = 0; runs < 2; runs++) await host.runToEnd(await host.submit(daily, {}))

    expect(charges).toEqual([[9, 100]])
    expect(await lastPrompt('daily')).toContain('IDEMPOTENCY_CONFLICT')
  })

  test("an agent catches the client's own error, and asks another model", async () => {
    expect(await host.runToEnd(await host.submit(summary, { text: 'A long text.' }))).toBe('In short.')
    expect((await host.modelRequests('summary')).map(request => request.model)).toEqual(['gpt-4o', 'gpt-4.1'])
  })

  test('an agent that reads what is left ends early', async () => {
    expect(await host.runToEnd(await host.submit(thrifty, { chapters: 3 }, { budget: { usd: 2.5 } }))).toBe(2)
    expect(await host.runToEnd(await host.submit(thrifty, { chapters: 3 }))).toBe(3)
  })

  test('a paid effect needs its maximum, and costs what it reports', async () => {
    const run = await host.submit(fixer, { text: 'Fix' }, { budget: { usd: 3, tokens: 100_000 } })
    expect(await host.runToEnd(run)).toEqual({ diff: 'Fix', left: { usd: 2.5, tokens: 69_000 } })

    const held = await host.submit(fixer, { text: 'Fix' }, { budget: { usd: 1 } })
    await expect(host.runToEnd(held)).rejects.toThrow('budget')
    await host.cancel(held)
  })

  test('a pinned tool is called with a model and without one', async () => {
    expect(await host.runToEnd(await host.submit(assistant, { text: 'Write to Bob.' }))).toEqual({ text: 'Sent.' })
    expect(await lastPrompt('assistant')).toContain('sent to bob')
    expect(await host.runToEnd(await host.submit(mailer, {}))).toBe('sent to ann')
  })
})

const PROGRAM = `
import OpenAI from '${import.meta.resolve('openai')}'
import { z } from '${import.meta.resolve('zod')}'
import { agent, serve } from '${new URL('../src/index.ts', import.meta.url)}'

const bank = { refund() {} }
const allAgents = [
  agent('support.v1', {}, async (complaint, ctx) => {
    ctx.show('cart', { text: complaint.order })
    return [ctx.caller.subject, await ctx.ask('confirm', 'Refund?', z.boolean())].join(' ')
  }),
  agent('auditor.v1', {}, async (_, ctx) => (await ctx.budgetLeft()).usd),
  agent('import.v1', {}, (file, ctx) => ctx.sleep(file.ms)),
  agent('order-check.v1', {}, ({ order }) => ({ account: 'of ' + order })),
  agent('refund.v1', {}, async (order, ctx) => {
    const model = new OpenAI(ctx.model('openai'))

    await ctx.effect('refund', 'keyed', order, ({ key }) => bank.refund(key), { backend: 'bank' })
    return order
  }),
  agent('writer.v1', {}, async (note, ctx) => {
    const [model, messages] = [new OpenAI(ctx.model('openai')), [{ role: 'user', content: note.text }]]
    for await (const part of await model.chat.completions.create({ model: 'gpt-4o', messages, stream: true }))
      ctx.publish(part.choices[0]?.delta.content ?? '')
  }),
]

const backends = [{ name: 'openai', tokensPerMinute: 800_000 }, { name: 'bank', maxConcurrency: 2 }]
await serve(allAgents, { defaults: '0.7', backends })`

const support = { name: 'support.v1', input: z.object({ order: z.string(), text: z.string() }), output: z.string() }
const auditor = { name: 'auditor.v1', input: Audit, output: z.number() }

const chunk = (content: string, reason: string | null) =>
  `data: ${JSON.stringify({ choices: [{ index: 0, delta: { content }, finish_reason: reason }] })}\n\n`

describe("under `coordination serve`, with a token and the manual's tools file", () => {
  let url: string
  let token: string

  beforeAll(async () => {
    const pages = ['tools-file', 'customers'].map(name => readFileSync(new URL(`../../../docs/guides/${name}.md`, import.meta.url), 'utf8'))
    const tools = pages.flatMap(page => JSON.parse(/```json([^`]*)```/.exec(page)![1]!).tools)
    tools.push(...['auditor', 'writer'].map(name => ({ name, description: name, agentType: name })))
    tools.push({ ...tools.find(entry => entry.name === 'import'), name: 'import-chat', conversation: true })
    writeFileSync(join(cwd, 'tools.json'), JSON.stringify({ tools }))
    writeFileSync(join(cwd, 'agent.mjs'), PROGRAM)
    token = JSON.parse(await coordination('tokens', 'add', 'shop', '--role', 'operator', '--json')).token
    const provider = createServer((_, response) =>
      response.setHeader('Content-Type', 'text/event-stream').end(`${chunk('Three ', null)}${chunk('sources', 'stop')}data: [DONE]\n\n`),
    )
    await once(provider.listen(0, '127.0.0.1'), 'listening')
    const env = {
      ...process.env,
      Coordination__Api__TokensFile: 'tokens.json',
      Coordination__Api__ToolsFile: 'tools.json',
      COORDINATION_MODEL_OPENAI_URL: `http://127.0.0.1:${(provider.address() as AddressInfo).port}/v1`,
    }
    const args = ['serve', '--database', 'shop.db', '--urls', 'http://127.0.0.1:0', '--', process.execPath, 'agent.mjs']
    const server = spawn(findCommand(), args, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] })
    const closed = once(server, 'close')
    url = await new Promise((resolve, reject) => {
      const lines: string[] = []
      for (const output of [server.stdout, server.stderr]) {
        createInterface(output).on('line', line => {
          lines.push(line)
          const address = /HTTP API: (\S+?)\/api\/v1/.exec(line)?.[1]
          if (address) resolve(address)
        })
      }
      closed.then(() => reject(new Error(lines.join('\n'))), reject)
    })
    return async () => {
      server.kill('SIGKILL')
      await closed
      provider.close()
    }
  })

  test('a client starts a run, answers it, and gets its output', async () => {
    const complaint = { order: 'A-17', text: 'The cup arrived broken.' }
    const log = vi.spyOn(console, 'log').mockImplementation(() => {})
    onTestFinished(() => log.mockRestore())

    const client = new Client(url, { token })
    const run = await client.start(support, complaint, { key: 'ticket-1' })
    for (const question of (await run.wait({ timeoutMs: 60_000 })).questions) await run.answer(question, true)
    console.log(await run.result({ timeoutMs: 60_000 }))

    expect(log).toHaveBeenCalledWith('shop true')
    expect((await client.start(support, complaint, { key: 'ticket-1' })).id).toBe(run.id)
    expect(await run.shown('cart', Note)).toEqual({ text: 'A-17' })
    const refusal = { name: 'ApiError', status: 422, code: 'LIMIT_REFUSED' }
    await expect(client.start(support, complaint, { budget: { usd: 5 } })).rejects.toMatchObject(refusal)
  })

  test('a client gives a run its budget', async () => {
    const client = new Client(url, { token })
    const run = await client.start(auditor, { chapters: 7 }, { budget: { usd: 5 } })

    expect(await run.result()).toBe(5)
  })

  test('an entry runs a plan, whose effect has the limit of its backend', async () => {
    const run = await new Client(url, { token }).start('refund_order', { order: 'A-17', cents: 900 })

    expect(await run.result()).toEqual({ account: 'of A-17', cents: 900 })
    // The worker reports a backend after its first call.
    const listed = () => coordination('backends', 'list', '--database', 'shop.db', '--json')
    await expect.poll(listed, { timeout: 30_000 }).toContain('"concurrency": 2')
  })

  test("a customer's runs queue by its label, and do not delay another customer", async () => {
    await coordination('admission', 'set', 'key', 'import/*', '--at-once', '1', '--database', 'shop.db')
    const [client, importer, file] = [new Client(url, { token }), 'import', { ms: 3_600_000 }]

    const run = await client.start(importer, file, { labels: { customer: 'acme' } })
    const queued = await client.start(importer, { ms: 0 }, { labels: { customer: 'acme' } })
    const other = await client.start(importer, { ms: 0 }, { labels: { customer: 'globex' } })

    await other.result()
    expect((await queued.state()).waits).toMatchObject([{ reason: 'concurrency-limit' }])
    await run.cancel()
    await queued.result()
    await (await client.turn('import-chat', 'k', { ms: 0 }, { labels: { customer: 'acme' } })).result()
    await expect(client.start(importer, file)).rejects.toMatchObject({ status: 422, code: 'INVALID_INPUT' })
  })

  test('a reader has what an agent streams', async () => {
    const run = await new Client(url, { token }).start('writer', { text: 'Why?' })
    const texts = new Map<string, string>()
    let cursor: string | undefined

    for await (const event of run.events({ after: cursor })) {
      const key = JSON.stringify([event.runId, event.stepId, event.name])
      if (event.kind === 'text') texts.set(key, (texts.get(key) ?? '') + event.text)
      if (event.kind === 'replaced') texts.set(key, event.text ?? '')
      cursor = event.cursor
    }

    expect([...texts.values()]).toEqual(['Three sources'])
    expect((await run.events({ after: cursor }).next()).done).toBe(true)
  })
})
