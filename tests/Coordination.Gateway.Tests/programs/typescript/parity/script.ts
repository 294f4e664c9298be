// Executes the scripts of the conformance suite. ScriptAgents.cs is the same program in C#.

import { agent, ChildRunFailure, PermanentFailure, serve, TimeoutError, TransientFailure, voter } from 'coordination-agents'
import type { Agent, ChildSettings, Context, Vote, VoteQuestion } from 'coordination-agents'
import { z } from 'zod'
import * as outside from '../outside.ts'
import { askCheckedModel } from './checked-model.ts'

const HOUR = 3_600_000
const SETTINGS: Record<string, ChildSettings> = {
  '': {},
  compensate: { compensate: true },
  keep: { compensate: false },
  pivot: { pivot: true },
  deadline: { deadlineMs: HOUR, compensate: false },
  budget: { budget: { usd: 2 }, compensate: false },
  retry: { retry: { maxAttempts: 5 }, timeoutMs: 60_000, compensate: false },
}

type Step = { op: string; name: string; body: Step[] }
type Script = { port: number; steps: Step[] }

const Item = z.object({ port: z.int(), name: z.string() })
const Receipt = z.object({ text: z.string() })
const Payout = Item.extend({ cents: z.int().default(100) })
const Wire = Item.extend({ account: z.string().toLowerCase(), amount: z.number(), notes: z.array(z.string()).default(() => []) })

async function post(port: number, ...request: string[]) {
  const text = (await outside.call(port, ...request)) ?? ''
  if (text === 'refused') throw new PermanentFailure('Refused.')
  if (text === 'lost') throw new Error('The reply was lost.')
  return { text }
}

const script: Agent<Script, string[]> = agent<Script, string[]>(
  'script.v1',
  {
    mcp: ['mail'],
    calls: { runs: 60 },
    undo: {
      book: [
        'idempotent',
        (booking, { key }) => {
          const item = Item.parse(booking.arguments)
          return post(item.port, 'cancel', item.name, key)
        },
      ],
      charge: ['keyed', (charge, { key }) => post(Item.parse(charge.arguments).port, 'refund', Receipt.parse(charge.result).text, key)],
    },
  },
  async ({ port, steps }, ctx) => {
    const results = []
    for (const step of steps) results.push(await execute(step, port, ctx))
    return results.filter((result): result is string => Boolean(result))
  },
)

async function execute({ op, name, body }: Step, port: number, ctx: Context): Promise<string | void> {
  const inner = { port, steps: body }
  switch (op) {
    case 'book':
    case 'charge':
      await ctx.effect(op, op === 'book' ? 'keyed' : 'irreversible', { port, name }, ({ key }) => post(port, op, name, key), { key: name })
      return
    case 'fail':
      throw new PermanentFailure('Sold out.')
    case 'flaky':
      if (ctx.attempt < 5) throw new TransientFailure('Busy.')
      return
    case 'ask':
      await ctx.ask('go', 'Go on?', z.boolean())
      return
    case 'sleep':
      return ctx.sleep(HOUR * Number(name))
    case 'child':
      return caught(ctx.child(`c-${body[0]!.name}`, script, inner, SETTINGS[name]))
    case 'start':
      return ctx.start(script, inner, { detached: name === 'detached' })
    case 'increment': {
      const increment = (_: unknown, i: number) => ctx.child(`i${i}`, counter, {}, { records: ['count/{/id}'], holdMs: HOUR })
      return `${Math.max(...(await Promise.all(Array.from({ length: Number(name) }, increment))))}`
    }
    case 'vote': {
      const vote = await ctx.vote(name, 'trio', 'Pay?', ['Pay', 'Deny'], { subject: { port, name } })
      return `${vote.choice} ${vote.outcome}`
    }
    case 'decide': {
      const decision = { policy: 'trio', question: 'Pay?', allow: 'Pay', others: ['Deny'] }
      return caught(ctx.child(name, payer, { port, name }, { decision, locks: ['account/{/cents}'] }))
    }
    case 'show':
      return ctx.show('stage', { text: name })
    case 'loop':
      for (let turn = await ctx.kept('turn', 0); turn < Number(name); turn++) {
        await ctx.sleep(HOUR)
        await execute({ op: 'book', name: `${turn}`, body: [] }, port, ctx)
        await ctx.keep('turn', turn + 1)
      }
      return
    case 'mcp':
      return (await ctx.mcp('mail', 'send', { port, to: name })).text
    case 'mcpTool': {
      const tool = (await ctx.mcpTools('mail', { approval: ['send'] })).mail_send!
      return `${tool.name}(${Object.keys(tool.parameters.properties).join(', ')}) ${await tool.execute({ port, to: name })}`
    }
    case 'caller':
      return `${ctx.caller?.subject ?? 'nobody'} ${ctx.caller?.claims.email?.[0] ?? '-'} ${String(ctx.requestBody?.page ?? '-')}`
    case 'left':
      return `${(await ctx.budgetLeft()).usd}`
    case 'values':
      return recordValues(port, ctx)
    case 'receive':
      return receive(ctx)
    case 'model':
      return askCheckedModel(name, port, ctx)
    case 'report':
      ctx.publish(name)
      ctx.progress(50, name)
      ctx.emit('Parity:Reported', { text: name })
      return ctx.missing(name)
    default:
      throw new PermanentFailure(`The script has no ${op}.`)
  }
}

async function caught(child: Promise<string[]>): Promise<string> {
  try {
    return (await child).join(' ')
  } catch (error) {
    if (error instanceof ChildRunFailure) return `${error.status} ${error.code}`
    throw error
  }
}

async function recordValues(port: number, ctx: Context): Promise<void> {
  function look() {
    ctx.spent({ usd: 1 })
    return post(port, 'look', 'once', 'read')
  }
  const values = await ctx.branch('values', async () => [
    await ctx.now(),
    await ctx.uuid(),
    await ctx.random(),
    await ctx.effectKey('own'),
    await ctx.read('look', null, look),
  ])
  await ctx.effect('note', 'keyed', { values }, ({ key }) => post(port, 'note', 'values', key))
}

async function receive(ctx: Context): Promise<string> {
  const early = await ctx.receive('note', z.string())
  try {
    const message = await ctx.timeout('patience', HOUR, () => ctx.receive('note', z.string(), { timeoutMs: 2 * HOUR }))
    return `${early?.payload ?? 'none'} ${message?.payload}`
  } catch (error) {
    if (error instanceof TimeoutError) return 'timed out'
    throw error
  }
}

const counter = agent('counter.v1', { input: z.object({ id: z.string().default('main') }), output: z.int() }, async ({ id }, ctx) => {
  const count = ((await ctx.record(`count/${id}`, z.int())) ?? 0) + 1
  ctx.setRecord(`count/${id}`, count)
  return count
})

const payer = agent('payer.v1', { input: Payout, output: z.array(z.string()) }, async (payout, ctx) => {
  const paid = payout.name === 'changed' ? { ...payout, cents: 999 } : payout
  await ctx.effect('pay', 'keyed', paid, ({ key }) => post(paid.port, 'pay', `${paid.cents}`, key), { tier: 'T1', decision: true })
  return ['paid']
})

const wire = agent('wire.v1', { input: Wire, output: z.string() }, async (order, ctx) => {
  await ctx.effect('wire', 'keyed', order, ({ key }) => post(order.port, 'pay', order.account, key), { tier: 'T1', decision: true })
  return 'paid'
})

function judge({ subject, options, text }: VoteQuestion<z.infer<typeof Payout>>, ctx: Context): Vote {
  if (subject.name === 'broken' && ctx.agentType === 'first') throw new Error('I would vote Deny.')
  return { choice: options[subject.name === 'thief' ? 1 : 0]!, confidence: 0.9, rationale: text }
}

const voters = ['first', 'second', 'third'].map(name => voter(name, { subject: Payout }, judge))

await serve([script, counter, payer, wire, ...voters], { defaults: '0.7' })
