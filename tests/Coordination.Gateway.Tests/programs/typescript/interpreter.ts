// Executes the random programs of Trial.cs as an agent would. Reference.cs defines what each verb must do.

import { createHash } from 'node:crypto'
import { setImmediate, setTimeout } from 'node:timers/promises'
import { agent, type Context, EffectFailure, PermanentFailure, serve, TimeoutError, TransientFailure } from 'coordination-agents'
import { z } from 'zod'
import * as outside from './outside.ts'

const HOUR = 3_600_000
const scope = ['path', 'value']

const Node = z.object({
  op: z.string(),
  n: z.int(),
  get parts() {
    return z.array(Node)
  },
})
const Job = z.object({ program: Node, namesBranches: z.boolean(), port: z.int(), epoch: z.string() })

type Node = z.infer<typeof Node>
type Job = z.infer<typeof Job>
type Outcome = { value: string; seen: Record<string, string> }

function mix(...values: string[]): string {
  return createHash('sha256').update(values.join('|')).digest('hex').slice(0, 10).toUpperCase()
}

/** Executes the code of one step or call. The losers of a race go on, and are awaited at its end. */
class Interpreter {
  readonly job: Job
  readonly ctx: Context
  readonly seen: Record<string, string> = {}
  readonly losers: Promise<string>[] = []

  constructor(job: Job, ctx: Context) {
    this.job = job
    this.ctx = ctx
  }

  async join(code: Promise<string>): Promise<Outcome> {
    const value = await code
    while (this.losers.length > 0) await this.losers.shift()
    return { value, seen: this.seen }
  }

  saw(path: string, result: string): string {
    this.seen[path] = result
    return result
  }

  async run(node: Node, path: string, value: string): Promise<string> {
    switch (node.op) {
      case 'Act':
        return this.act(path, value)
      case 'Backoff':
        return this.act(path, value, 'actAtSecondCall')
      case 'Fallback':
      case 'Refusal':
        return this.fallBack(path, value, node.op === 'Refusal')
      case 'Read':
      case 'Now':
      case 'Timeout':
      case 'Record':
      case 'Child':
      case 'Submit':
      case 'Ask':
        return mix(value, this.saw(path, await this.observe(node, path, value)))
      case 'NewId':
      case 'Random':
      case 'Budget':
      case 'Receive':
      case 'Check':
      case 'Delay':
        return this.act(path + 'a', mix(value, this.saw(path, await this.observe(node, path, value))))
      case 'Publish':
        this.ctx.publish(`${path}${value};`)
        this.ctx.show('last', path + value)
        this.ctx.emit('Tests:Note', { text: path + value })
        return value
      case 'Sleep':
        await this.ctx.sleep(node.n === 0 ? HOUR : 5)
        return value
      case 'Yield':
        return setImmediate(value)
      case 'Pause':
        return setTimeout(5 * Math.floor(Math.random() * 4), value)
      default:
        return this.compose(node, path, value)
    }
  }

  async observe(node: Node, path: string, value: string): Promise<string> {
    const { ctx } = this
    const name = `n${node.n}`
    switch (node.op) {
      case 'Read': {
        const result = await ctx.read(name, { value }, () => outside.call(this.job.port, 'read'))
        // A turn lasts for any number of microtasks and ticks.
        for (let tick = 0; tick < node.n * 20; tick++) await new Promise(resolve => process.nextTick(resolve))
        return String(result)
      }
      case 'NewId':
        return ctx.uuid()
      case 'Delay':
        await setTimeout(Math.random() * 40)
        return ctx.uuid()
      case 'Now':
        return `${(await ctx.now()).toISOString()}/${ctx.startedAt.toISOString()}`
      case 'Random':
        return String(await ctx.random())
      case 'Budget':
        return String((await ctx.budgetLeft()).usd)
      case 'Receive':
      case 'Check':
        return (await ctx.receive(name, z.string(), node.op === 'Receive' ? { timeoutMs: HOUR } : {}))?.id ?? ''
      case 'Submit':
        return ctx.start('child.v1', { act: `${path} ${value}` }, { detached: true })
      case 'Child': {
        // A program goes on beside a child run that has lost a race.
        if (path.length % 2) ctx.acceptStandingActs(`${path}:${value}`)
        if (path.length % 2)
          return ctx.child(`${path}:${value}`, 'child.v1', { act: `${path} ${value}` }, { returns: z.string(), compensate: true })
        const vote = await ctx.vote(`${path}=${value}`, 'days', 'When?', ['Monday', 'Friday'], { subject: path })
        return `${vote.choice} ${vote.ballotId}`
      }
      case 'Ask':
        return ctx.ask(name, `${path} ${value}`, z.string())
      case 'Record': {
        const count = ((await ctx.record('count', z.int())) ?? 0) + 1
        ctx.setRecord('count', count)
        return `${path} counts ${count}`
      }
      default:
        return this.withinAnHour(name)
    }
  }

  async compose(node: Node, path: string, value: string): Promise<string> {
    const indexes = [...node.parts.keys()]
    const branch = (index: number, by: Interpreter = this) => {
      const run = () => by.run(node.parts[index]!, path + index, value)
      return this.job.namesBranches ? this.ctx.branch(path + index, run) : run()
    }
    const tool = (index: number) => this.inside(`t${path}${index}`, value, inner => branch(index, inner))

    switch (node.op) {
      case 'Seq':
        return this.sequence(node, path, value)
      case 'If':
        return this.run(node.parts[mix(value).charCodeAt(0) % 2]!, path + 'i', value)
      case 'Inside':
        return this.inside(path, value, inner => inner.sequence(node, path, value))
      case 'Loop':
        for (let turn = 0; turn < 3; turn++) value = await this.sequence(node, `${path}t${turn}`, value)
        return value
      case 'KeptLoop':
        return this.keptLoop(node, path, value)
      case 'All': {
        const arms = indexes.map(index => branch(index))
        if (node.n === 1) await Promise.allSettled(arms)
        return mix(...(await Promise.all(arms)))
      }
      case 'Any': {
        const arms = indexes.map(index => branch(index))
        this.losers.push(...arms)
        const winner = await Promise.race(arms.map(async (arm, index) => ({ index, result: await arm })))
        return this.act(path + 'a', mix(this.saw(path, `${winner.index}`), winner.result))
      }
      case 'Tools': {
        const results = []
        for (const index of indexes) results.push(await tool(index))
        return mix(...results)
      }
      case 'ParallelTools':
        return mix(...(await Promise.all(indexes.map(tool))))
      default:
        throw new PermanentFailure(`The interpreter does not know ${node.op}.`)
    }
  }

  /** A replay skips the turns before a checkpoint, so the checkpoint carries what they saw. */
  async keptLoop(node: Node, path: string, value: string): Promise<string> {
    let state = await this.ctx.kept(path, { turn: 0, value, seen: {} })
    while (state.turn < 3) {
      const inner = new Interpreter(this.job, this.ctx)
      const outcome = await inner.join(inner.sequence(node, `${path}t${state.turn}`, state.value))
      state = { turn: state.turn + 1, value: outcome.value, seen: { ...state.seen, ...outcome.seen } }
      await this.ctx.keep(path, state)
    }
    Object.assign(this.seen, state.seen)
    return state.value
  }

  async sequence(node: Node, path: string, value: string): Promise<string> {
    for (const [index, part] of node.parts.entries()) value = await this.run(part, path + index, value)
    return value
  }

  /** A replay skips a recorded call, so its result carries what it saw. */
  async inside(path: string, value: string, code: (inner: Interpreter) => Promise<string>): Promise<string> {
    const call = () => {
      const inner = new Interpreter(this.job, this.ctx)
      return inner.join(code(inner))
    }
    const outcome = await this.ctx.effect('wrap', 'idempotent', { path, value }, call, { scope })
    Object.assign(this.seen, outcome.seen)
    return outcome.value
  }

  async act(path: string, value: string, how = 'act'): Promise<string> {
    const pay = async ({ key }: { key: string }) => {
      const receipt = await outside.call(this.job.port, how, key, `${path} ${value}`)
      if (receipt) return receipt
      throw new TransientFailure('Busy.', { retryAfterMs: 600_000 })
    }
    const guard = path === 'end' ? { requires: { kind: 'path', equal: { path: '' } } } : {}
    return mix(value, this.saw(path, await this.ctx.effect('pay', 'keyed', { path, value }, pay, { scope, ...guard })))
  }

  async fallBack(path: string, value: string, isFinal: boolean): Promise<string> {
    const pay = async ({ key }: { key: string }) => {
      const acts = [`${path} ${value}`, `${path}f ${value}`]
      const receipt = await outside.call(this.job.port, 'actAfterFallback', key, ...acts, this.job.epoch)
      if (receipt) return receipt
      throw isFinal ? new PermanentFailure('No.') : new TransientFailure('Down.')
    }
    try {
      return await this.ctx.effect('pay', 'pure', { path, value }, pay, { scope, mostCalls: 1 })
    } catch (failure) {
      if (!(failure instanceof EffectFailure)) throw failure
      this.ctx.missing(path, failure)
      return this.act(path + 'f', value)
    }
  }

  async withinAnHour(name: string): Promise<string> {
    const { ctx } = this
    try {
      const message = await ctx.timeout(name, HOUR, () => ctx.receive(name, z.string(), { timeoutMs: 2 * HOUR }))
      if (!message) throw new Error('The later timeout has won.')
      return message.id
    } catch (error) {
      if (error instanceof TimeoutError) return ''
      throw error
    }
  }
}

const interpreter = agent('interpreter.v1', { input: Job }, async (job, ctx) => {
  ctx.trust('path', 'end')
  const step = new Interpreter(job, ctx)
  const outcome = await step.join(step.run(job.program, 'p', ''))
  // Every program replays at least once as a whole.
  await ctx.sleep(HOUR)
  return step.join(step.act('end', outcome.value))
})

await serve([interpreter])
