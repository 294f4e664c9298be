// Writes the requests that start other runs.

import type { Contract } from './contracts.ts'
import { milliseconds, requireKnown } from './effects.ts'
import type { JsonObject } from './json.ts'
import { parse } from './schema.ts'
import type { ChildSettings } from './settings.ts'

export const RUN_SETTINGS = ['locks', 'records', 'holdMs', 'budget', 'deadlineMs', 'timeoutMs', 'retry', 'decision']
export const CHILD_SETTINGS = [...RUN_SETTINGS, 'compensate', 'pivot', 'once']

/** The result of `ctx.vote`. It authorizes no effect. */
export interface BallotChoice<Option extends string = string> {
  /** Null if the ballot has ended without a decision. */
  choice: Option | null
  /** How the voting has ended, such as DECIDED or SPLIT. People may settle a split, so act on `choice`. */
  outcome: string
  ballotId: string
}

export function contractOf<Named extends Contract>(agent: Named | { readonly contract: Named }): Named {
  return 'contract' in agent ? agent.contract : agent
}

/** Returns the members that name a run's contract, its input and its settings. */
export function runMembers(owner: string, contract: Contract, input: unknown, settings: ChildSettings, known: string[]): JsonObject {
  requireKnown(owner, settings, known)
  const durations = (['holdMs', 'deadlineMs', 'timeoutMs'] as const).map(name => [name, milliseconds(settings[name])])
  // A lock's name and a decision need the members that the agent's schema would supply.
  const needsDefaults = contract.input && (settings.decision ?? settings.locks ?? settings.records)
  return {
    contract: contract.name,
    agentType: contract.agentType,
    input: input ?? null,
    wholeInput: needsDefaults ? withDefaults(input, parse(contract.input, input, `The input of ${contract.name}`)) : undefined,
    settings: Object.keys(settings).length > 0 ? { ...settings, ...Object.fromEntries(durations) } : undefined,
  }
}

/** Adds what a schema has supplied, but none of its conversions, which the agent applies again. */
function withDefaults(given: unknown, parsed: unknown): unknown {
  if (given === undefined) return parsed
  if (Array.isArray(given)) return Array.isArray(parsed) ? given.map((item, index) => withDefaults(item, parsed[index])) : given
  if (!isPlain(given) || !isPlain(parsed)) return given
  const names = Object.keys({ ...given, ...parsed })
  return Object.fromEntries(names.map(name => [name, withDefaults(given[name], parsed[name])]))
}

function isPlain(value: unknown): value is JsonObject {
  return Object.prototype.toString.call(value) === '[object Object]'
}
