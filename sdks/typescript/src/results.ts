// The way of a function's result from its call to the agent.

import { types } from 'node:util'
import { Unrecordable } from './failures.ts'
import { encode, JsonError } from './json.ts'
import { parse, SchemaError, type Schema } from './schema.ts'
import { currentScope, type RequestOptions, type Scope } from './scope.ts'
import { record, restore } from './values.ts'

/** Writes what a function has returned. */
export function written(result: unknown): unknown {
  if (!currentScope().has('keepsValueTypes')) return result
  try {
    const recorded = record(result)
    encode(recorded)
    return recorded
  } catch (error) {
    const cause = error instanceof JsonError ? error.message.replace(/\.$/, '') : `writing it has thrown ${(error as Error).name}`
    throw new Unrecordable(`its result was not kept: ${cause}`)
  }
}

export function isGenerator(value: unknown): value is AsyncIterable<unknown> | Iterable<unknown> {
  return types.isGeneratorObject(value)
}

/** Runs a generator to its end. As in the AI SDK, the result is the last value that it has yielded. */
export async function lastValueOf(values: AsyncIterable<unknown> | Iterable<unknown>): Promise<unknown> {
  let last: unknown
  for await (const value of values) last = value
  return last
}

export function read(scope: Scope, recorded: unknown): unknown {
  return scope.has('keepsValueTypes') ? restore(recorded) : recorded
}

/** Ends the step at an error, because the effect has happened, and the agent would take the error for its failure. */
export function afterEffect<T>(scope: Scope, convert: () => T): T {
  try {
    return convert()
  } catch (error) {
    if (scope.has('keepsValueTypes')) scope.fail(error)
    throw error
  }
}

/** Returns the function with which the gateway validates an answer or a payload before it records it. */
export function checking(schema: Schema | undefined): RequestOptions {
  function check({ value, inexact }: { value?: unknown; inexact?: boolean }): { fault?: string } {
    try {
      parse(schema, value ?? null, 'It')
      return inexact ? { fault: 'It has an integer beyond 2^53.' } : {}
    } catch (error) {
      // An asynchronous schema is the agent's mistake, and must not use up messages.
      if (error instanceof TypeError && error.message.includes('asynchronous schema')) return {}
      return { fault: error instanceof SchemaError ? error.message : `Its schema has thrown ${(error as Error).name}.` }
    }
  }
  return { functions: { check } }
}
