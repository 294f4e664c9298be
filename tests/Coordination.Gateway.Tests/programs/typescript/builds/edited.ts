// Executes the code in `build`, which a test edits between deployments. EditedAgent.cs is the same agent in C#.

import { readFileSync } from 'node:fs'
import { request } from 'node:http'
import { agent, PermanentFailure, type Context, type ModelAnswer } from 'coordination-agents'
import { z } from 'zod'
import * as outside from '../outside.ts'

const HOUR = 3_600_000

type Line = { op: string; name: string; n: number; body: Line[] }
type Build = { code: Record<string, Line[]>; defaults: string; definition: string | null; banned: string | null }

export const build = JSON.parse(readFileSync(process.argv[2]!, 'utf8')) as Build
const { default: OpenAI } = /"(think|fallback|picky)"/.test(JSON.stringify(build)) ? await import('openai') : {}

const Job = z.object({ id: z.string().refine(id => id !== build.banned, 'The id is banned.'), port: z.int() })
type Job = z.infer<typeof Job>

export const support = agent(
  'support.v1',
  { input: Job, output: z.string(), concurrency: 64, keepPrompts: true, ...(build.definition && { definition: build.definition }) },
  (job, ctx) => run(build.code[job.id]!, '', job, ctx),
)

export const echo = agent('echo.v1', { input: z.object({ text: z.string() }), output: z.string() }, note => note.text)

async function run(lines: Line[], value: string, job: Job, ctx: Context): Promise<string> {
  for (const line of lines) value = (await execute(line, value, job, ctx)) || value
  return value
}

async function execute({ op, name, n, body }: Line, value: string, job: Job, ctx: Context): Promise<string | null | void> {
  const call = () => outside.call(job.port, job.id, op, name)
  switch (op) {
    case 'pay':
      return void (await ctx.effect('pay', 'keyed', { cents: n }, call, { key: name }))
    case 'tell':
      return void (await ctx.effect('tell', 'irreversible', { text: value }, call, { key: name }))
    case 'look':
      return ctx.read('look', { name, n }, call)
    case 'receipt': {
      const returns = n === 0 ? z.object({ cents: z.int() }) : z.object({ amount: z.int().default(0) })
      return JSON.stringify(await ctx.read('receipt', null, () => ({ cents: 500 }), { returns: returns as z.ZodType }))
    }
    case 'think':
    case 'picky':
    case 'fallback': {
      const check = ({ model }: ModelAnswer) => (model === 'second' ? undefined : 'It is of the first model.')
      const { chat } = new OpenAI!(ctx.model(op === 'think' ? 'main' : 'chain', op === 'picky' ? { check } : {}))
      const answer = await chat.completions.create({ model: op, messages: [{ role: 'user', content: `${job.id} ${name} ${n}` }] })
      return answer.choices[0]!.message.content
    }
    case 'id':
      return ctx.uuid()
    case 'child':
      return ctx.child(name, echo, { text: `${n}` }, { compensate: false })
    case 'start':
      return void (await ctx.start(echo, { text: `${n}` }, { detached: true }))
    case 'both':
      return (await Promise.all(body.map(one => run([one], value, job, ctx)))).join('')
    case 'loop':
      for (let turn = await ctx.kept(name, 0); turn < n; turn++) {
        await execute({ op: 'pay', name: `${name}${turn}`, n: turn, body: [] }, value, job, ctx)
        await ctx.keep(name, turn + 1)
      }
      return
    case 'ask':
      return void (await ctx.ask(name, `Go on with ${n}?`, z.boolean()))
    case 'sleep':
      return ctx.sleep(HOUR)
    case 'receive':
      return void (await ctx.receive(name, z.string(), { timeoutMs: HOUR }))
    case 'fail':
      throw new PermanentFailure('Sold out.')
    case 'bug':
      throw new RangeError(name)
    case 'log':
      return console.warn(`Logged ${name}`)
    case 'post':
      return post(`http://127.0.0.1:${n}/refunds`, name)
    case 'block':
      return void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, n * 1000)
    case 'crash':
      process.exit(3)
  }
}

async function post(url: string, client: string): Promise<void> {
  if (client === 'fetch') await fetch(url, { method: 'POST', body: '{}' })
  else await new Promise((resolve, reject) => request(url, { method: 'POST' }, resolve).on('error', reject).end('{}'))
}
