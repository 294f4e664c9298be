import { Context } from './context.ts'
import type { Contract } from './contracts.ts'
import { milliseconds, requireKnown, type EffectClass, type PastEffect } from './effects.ts'
import { PermanentFailure } from './errors.ts'
import { InvalidInput } from './failures.ts'
import { INEXACT, type JsonObject } from './json.ts'
import type { StartMessage } from './protocol.ts'
import { parseOutput, parseRecorded } from './recorded.ts'
import { jsonSchemaOf, parse, SchemaError, type Schema } from './schema.ts'
import { restore } from './values.ts'

/** An option without a comment means the same as the .NET option of that name. */
export interface AgentOptions<In = unknown, Out = unknown, Given = In, Returned = Out> {
  /** Validates the input, and gives it its type. */
  input?: Schema<In, Given>
  /** Validates the output, and gives it its type. */
  output?: Schema<Out, Returned>
  /** Undoes a completed step when its run fails. It runs only for a plan's step that has a compensation, never for `ctx.child`. */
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
}

const SETTINGS = [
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
]

/** A function that executes the steps of one contract. `agent` makes it. */
export interface Agent<In = unknown, Out = unknown, Given = In> {
  readonly contract: Contract<In, Out, Given>
  /** For the SDK: the agent's entry in `hello`. */
  readonly announcement: JsonObject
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
  const given = typeof contract === 'string' ? { name: contract } : contract
  if (!given?.name || typeof execute !== 'function')
    throw new TypeError("Write agent('NAME.v1', { input, output }, async (input, ctx) => ...).")
  const { name } = given
  requireKnown(`The agent ${name}`, options, ['input', 'output', 'compensate', 'cleanUp', ...SETTINGS])
  const { input = given.input, output = given.output, compensate, cleanUp, ...settings } = options

  async function run(start: StartMessage): Promise<unknown> {
    if (start.inexact) throw new InvalidInput(`The input has ${INEXACT}`)
    const value = checked(
      () => parseRecorded(input, start.input ?? null, 'The input'),
      message => new InvalidInput(message),
    )
    const ctx = new Context(start)
    if (start.method === 'execute') {
      const invalid = (message: string) => new PermanentFailure(message, { code: 'CONTRACT_INVALID' })
      const returned = await execute(value, ctx)
      return checked(() => parseOutput(output, returned, `The output of ${name}`), invalid)
    }
    if (start.method === 'compensate' && compensate) await compensate(value, parse(output, start.output ?? null, 'The output'), ctx)
    else if (start.method === 'cleanUp' && cleanUp) await cleanUp(value, (start.effects ?? []).map(pastEffect), ctx)
    else throw new PermanentFailure(`The agent ${name} has no function for ${start.method}.`)
    return null
  }

  const announcement = {
    ...settings,
    contract: name,
    inputSchema: given.announced?.input ?? jsonSchemaOf(input, 'input', `The input of ${name}`),
    outputSchema: given.announced?.output ?? jsonSchemaOf(output, 'output', `The output of ${name}`),
    compensates: compensate !== undefined,
    cleansUp: cleanUp !== undefined,
    waitInPlaceMs: milliseconds(settings.waitInPlaceMs),
  }
  return { contract: { ...given, input, output }, announcement, run }
}

function checked<T>(validate: () => T, failure: (message: string) => Error): T {
  try {
    return validate()
  } catch (error) {
    throw error instanceof SchemaError ? failure(error.message) : error
  }
}

function pastEffect(wire: unknown): PastEffect {
  const effect = { major: 1, inDoubt: false, ...(wire as Pick<PastEffect, 'tool' | 'key' | 'result'>) }
  return 'result' in effect ? { ...effect, result: restore(effect.result) } : effect
}
