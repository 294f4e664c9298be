// What the generated applications of both frameworks have in common: their state, their tools, and the user's turns.

import { z } from 'zod'
import type { DurableAgent, DurableOptions } from '../../src/ai.ts'
import { dice } from './provider.ts'

/** An application that knows nothing of the SDK, and its port. */
export interface Application {
  /** Holds the whole conversation without the SDK, and returns the replies. */
  direct(): Promise<string[]>
  port(options?: DurableOptions): DurableAgent
}

/** What an application finds around it. */
export interface Surroundings {
  url: string
  /** Learns of each call of a recorded tool. */
  log(call: string): void
  beforePrompt?(): void
}

export type Framework = (seed: number, surroundings: Surroundings) => Application

class Ledger {
  entries: { id: string; amount: number }[] = []

  get total(): number {
    return this.entries.reduce((sum, entry) => sum + entry.amount, 0)
  }
}

export const Args = z.object({ id: z.string(), amount: z.number() })
export type State = ReturnType<typeof newState>

export function newState() {
  const last = undefined as Ledger['entries'][number] | undefined
  return {
    seat: '2A',
    failures: 0,
    notes: 0,
    seen: new Set<number>(),
    mailed: new Map<string, Date>(),
    ledger: new Ledger(),
    last,
    format: String,
  }
}

export function describeState({ seen, mailed, ledger, ...rest }: State): string {
  return JSON.stringify([rest, [...seen], [...mailed], ledger.total])
}

export function isApproved(args: unknown): boolean {
  return Number(/"amount":(\d+)/.exec(JSON.stringify(args))?.[1]) % 3 !== 0
}

const BODIES = {
  look(state: State, { amount }: z.infer<typeof Args>) {
    if (amount < 15) throw new RangeError(`Failure ${++state.failures}.`)
    state.seen.add(amount % 5)
    // Without a copy, a direct run would show the model what a parallel call has changed since.
    return [undefined, null, state.seat, structuredClone(state.ledger.entries), { seat: state.seat }][amount % 5]
  },
  seat(state: State, { amount }: z.infer<typeof Args>) {
    if (state.last) state.last.amount++
    return (state.seat = `${amount}A`)
  },
  pay(state: State, args: z.infer<typeof Args>) {
    state.ledger.entries.unshift((state.last = { ...args }))
    return { total: state.ledger.total }
  },
  mail: (state: State, { id, amount }: z.infer<typeof Args>) => void state.mailed.set(id, new Date(amount)),
  note: (state: State) => (state.notes++, 'Noted.'),
}

const EFFECTS: DurableOptions['effects'] = { seat: 'idempotent', pay: { effectClass: 'keyed', scope: ['id'] }, mail: { scope: ['id'] } }

export type ToolName = keyof typeof BODIES

export function planOf(seed: number, { log }: Pick<Surroundings, 'log'>) {
  const roll = dice(seed)
  const used = new Set<string>()
  const stream = roll(2) === 0
  return {
    name: `app${seed}.v1`,
    model: `m${seed}`,
    roll,
    stream,
    isChat: roll(2) === 0,
    prompts: Array.from({ length: 1 + roll(3) }, (_, turn) => `Message ${turn}.`),
    /** Draws the tools of one agent. */
    tools(): ToolName[] {
      const names = (Object.keys(BODIES) as ToolName[]).filter(() => roll(3) > 0)
      for (const name of names) used.add(name)
      return names
    },
    execute(tool: ToolName, state: State, args: z.infer<typeof Args>): unknown {
      const result = BODIES[tool](state, args)
      if (tool !== 'note') log(`${seed} ${tool} ${args.id}`)
      return result
    },
    options: (): DurableOptions => ({
      reads: ['look'].filter(name => used.has(name)),
      effects: Object.fromEntries(Object.entries(EFFECTS!).filter(([name]) => used.has(name))),
      unrecorded: ['note'].filter(name => used.has(name)),
      context: newState,
      stream,
    }),
  }
}
