import { Context } from './context.ts'
import type { Contract } from './contracts.ts'
import { milliseconds, requireKnown, type EffectCall, type EffectClass, type PastEffect } from './effects.ts'
import { PermanentFailure } from './errors.ts'
import { InvalidInput } from './failures.ts'
import { INEXACT, type JsonObject } from './json.ts'
import type { CallMessage, StartMessage } from './protocol.ts'
import { parseOutput, parseRecorded } from './recorded.ts'
import { jsonSchemaOf, parse, SchemaError, type Schema } from './schema.ts'
import { currentScope } from './scope.ts'
import type { Calls } from './settings.ts'
import { restore } from './values.ts'

/** The class of the call that undoes an effect, and its function. Only an idempotent one is called for an effect that is still in doubt. */
export type Undo = readonly ['idempotent' | 'keyed' | 'irreversible', (effect: PastEffect, call: EffectCall) => unknown]

/** An option without a comment means the same as the .NET option of that name. */
export interface AgentOptions<In = unknown, Out = unknown, Given = In, Returned = Out> {
  /** Validates the input, and gives it its type. */
  input?: Schema<In, Given>
  /** Validates the output, and gives it its type. */
  output?: Schema<Out, Returned>
  /**
   * How to undo the effects of each name. If the step does not complete, or is compensated, the engine undoes them in reverse order.
   * For effects with another `major` than 1, append it to the name, as in `charge@2`.
   */
  undo?: Readonly<Record<string, Undo>>
  /** Undoes a completed step: a child run that was called with `compensate`, or a plan's step that has a compensation. */
  compensate?: (input: NoInfer<In>, output: NoInfer<Out>, ctx: Context) => unknown
  /** Undoes the effects of a step that has not completed. */
  cleanUp?: (input: NoInfer<In>, effects: PastEffect[], ctx: Context) => unknown
  concurrency?: number
  definition?: string
  continuesFrom?: readonly string[]
  retryUnknown?: boolean
  keepModelAnswers?: boolean
  keepPrompts?: boolean
  waitInPlaceMs?: number
  owner?: string
  contact?: string
  purpose?: string
  tools?: Readonly<Record<string, EffectClass>>
  calls?: Calls
  /** The pinned MCP servers that the agent calls. */
  mcp?: readonly string[]
  contained?: boolean
  unguarded?: readonly string[]
}

export const SETTINGS = [
  'concurrency',
  'definition',
  'continuesFrom',
  'retryUnknown',
  'keepModelAnswers',
  'keepPrompts',
  'waitInPlaceMs',
  'owner',
  'contact',
  'purpose',
  'tools',
  'calls',
  'mcp',
  'contained',
  'unguarded',
]

/** A function that executes the steps of one contract. `agent` makes it. */
export interface Agent<In = unknown, Out = unknown, Given = In> {
  readonly contract: Contract<In, Out, Given>
  /** For the SDK: the agent's entry in `hello`. */
  readonly announcement: JsonObject
  /** For the SDK: whether `durable` has made it. */
  readonly isAdapted?: boolean
  /** For the SDK: runs the code of one scope. */
  readonly run: (start: StartMessage) => Promise<unknown>
}

export type AnyAgent = Agent<unknown, unknown, unknown>

/**
 * Declares an agent for a name such as `support.v1`, or for a contract.
 *
 * After every wait or crash the function runs again from its first line, and the context returns what it has recorded. So
 * make every call to the outside through the context.
 */
export function agent<In = unknown, Returned = unknown, Out = Returned, Given = In>(
  contract: string | Contract<In, Out, Given>,
  options: AgentOptions<In, Out, Given, Returned>,
  execute: (input: In, ctx: Context) => Returned | Promise<Returned>,
): Agent<In, Out, Given> {
  const given: Contract<In, Out, Given> = typeof contract === 'string' ? { name: contract } : contract
  if (!given?.name || typeof execute !== 'function')
    throw new TypeError("Write agent('NAME.v1', { input, output }, async (input, ctx) => ...).")
  const { name } = given
  requireKnown(`The agent ${name}`, options, ['input', 'output', 'undo', 'compensate', 'cleanUp', ...SETTINGS])
  const { input = given.input, output = given.output, undo, compensate, cleanUp, ...settings } = options
  if (undo && (compensate || cleanUp)) throw new TypeError(`The undo of ${name} is its compensation and its clean-up. Remove those two.`)
  if (Object.values(undo ?? {}).some(entry => typeof entry?.[1] !== 'function'))
    throw new TypeError(`Write the undo of ${name} as { NAME: ['idempotent', (effect, { key }) => ...] }.`)

  async function undoOne({ value, key, inexact }: CallMessage, signal: AbortSignal): Promise<void> {
    if (inexact) throw new PermanentFailure(`The effect to undo has ${INEXACT}`)
    const effect = pastEffect(value)
    const entry = undo![`${effect.tool}@${effect.major}`] ?? undo![effect.tool]!
    await entry[1](effect, { key: key!, signal })
  }

  async function run(start: StartMessage): Promise<unknown> {
    const ctx = new Context(start)
    if (start.method === 'undo') return currentScope().request('undo', {}, { functions: { call: undoOne } })
    if (start.inexact) throw new InvalidInput(`The input has ${INEXACT}`)
    const value = checked(
      () => parseRecorded(input, start.input ?? null, 'The input'),
      message => new InvalidInput(message),
    )
    if (start.reportsInput) await currentScope().request('input', { value: asJson(value) })
    if (start.method === 'execute') {
      const invalid = (message: string) => new PermanentFailure(message, { code: 'CONTRACT_INVALID' })
      const returned = await execute(value, ctx)
      return checked(() => parseOutput(output, returned, `The output of ${name}`), invalid)
    }
    if (start.method === 'read') {
      const read = () => 'output' in start && parse(output, start.output ?? null, 'The output')
      checked(read, message => new InvalidInput(message))
    } else if (start.method === 'compensate' && compensate) await compensate(value, parse(output, start.output ?? null, 'The output'), ctx)
    else if (start.method === 'cleanUp' && cleanUp) await cleanUp(value, (start.effects ?? []).map(pastEffect), ctx)
    else throw new PermanentFailure(`The agent ${name} has no function for ${start.method}.`)
    return null
  }

  const announcement = {
    ...settings,
    contract: name,
    agentType: given.agentType,
    undo: undo && Object.fromEntries(Object.entries(undo).map(([effect, [effectClass]]) => [effect, effectClass])),
    inputSchema: given.announced?.input ?? jsonSchemaOf(input, 'input', `The input of ${name}`),
    outputSchema: given.announced?.output ?? jsonSchemaOf(output, 'output', `The output of ${name}`),
    compensates: compensate !== undefined,
    cleansUp: cleanUp !== undefined,
    waitInPlaceMs: milliseconds(settings.waitInPlaceMs),
  }
  return { contract: { ...given, input, output }, announcement, run }
}

export function checked<T>(validate: () => T, failure: (message: string) => Error): T {
  try {
    return validate()
  } catch (error) {
    throw error instanceof SchemaError ? failure(error.message) : error
  }
}

/** A schema may convert a member to a value that no effect can take, which must not keep the gateway from checking the others. */
function asJson(input: unknown): unknown {
  return JSON.parse(JSON.stringify(input, (_, member: unknown) => (typeof member === 'bigint' ? `${member}` : member)) ?? 'null')
}

function pastEffect(wire: unknown): PastEffect {
  const effect = { major: 1, inDoubt: false, ...(wire as Pick<PastEffect, 'tool' | 'key' | 'result'>) }
  return 'result' in effect ? { ...effect, result: restore(effect.result) } : effect
}
