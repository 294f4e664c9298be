// Executes the programs of Any_program_with_state, as StatefulAgent.cs does.

import { agent, EffectFailure, PermanentFailure, serve, TransientFailure } from 'coordination-agents'
import { z } from 'zod'

interface Instruction {
  op: string
  name: string
  body: Instruction[]
}

const Amount = z.object({ value: z.int() })
const Program = z.object({ ledger: z.string(), body: z.array(z.any()), returnsState: z.boolean() })
const made: string[] = []

const successor = agent('successor.v1', { input: Amount, output: z.int() }, ({ value }) => value + 1)
const calls = agent('calls.v1', { input: Amount }, () => made)

const stateful = agent('stateful.v1', { input: Program }, async (program, ctx) => {
  async function run(body: Instruction[], state: { total: number }, sum: number, round: string): Promise<number> {
    for (const one of body) sum += await execute(one, state, sum, round)
    return sum
  }

  async function execute(one: Instruction, state: { total: number }, sum: number, round: string): Promise<number> {
    const name = one.name + round
    const amount = { value: one.op.startsWith('use') ? state.total : sum }
    const call = (): number => {
      const text = `${program.ledger} ${one.op} ${name} ${amount.value}`
      const isFirst = one.op === 'backoff' && !made.includes(text)
      made.push(text)
      if (one.op.startsWith('change')) state.total++
      if (isFirst) throw new TransientFailure('Busy.', { retryAfterMs: 40_000 })
      if (one.op === 'declined') throw new PermanentFailure('Declined.')
      return 1
    }
    switch (one.op.replace(/^(use|change)-/, '')) {
      case 'effect':
      case 'backoff':
      case 'declined':
        try {
          return await ctx.effect(name, 'keyed', amount, call)
        } catch (error) {
          if (!(error instanceof EffectFailure)) throw error
          return 2
        }
      case 'read':
        return await ctx.read(name, amount, call)
      case 'ask':
        return await ctx.ask(name, `Go on with ${amount.value}?`, z.int())
      case 'child':
        return await ctx.child(name, successor, amount)
      case 'sleep':
        await ctx.sleep(300_000)
        return 0
      case 'receive':
        return (await ctx.receive('note', z.int(), { timeoutMs: 300_000 }))?.payload ?? 3
      case 'limit':
        return await ctx.timeout(name, 5 * 86_400_000, () => run(one.body, state, sum, round))
      case 'parallel':
        return (await Promise.all(one.body.map(part => run(part.body, { total: 0 }, sum, round)))).reduce((a, b) => a + b)
      default: {
        let saved = await ctx.kept(name, { next: 0, sum })
        while (saved.next < 2) {
          saved = { next: saved.next + 1, sum: await run(one.body, state, saved.sum, `-${saved.next}`) }
          await ctx.keep(name, saved)
        }
        return saved.sum
      }
    }
  }

  const state = { total: 0 }
  const sum = await run(program.body as Instruction[], state, 0, '')
  return [sum, program.returnsState ? state.total : 0]
})

await serve([stateful, successor, calls], { defaults: '0.7' })
