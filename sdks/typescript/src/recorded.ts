// A schema runs again in each replay and in each reader of an output. These checks stop one that would change the value then.

import { inspect, isDeepStrictEqual } from 'node:util'
import { encode, type JsonObject } from './json.ts'
import { parse, SchemaError, type Schema } from './schema.ts'
import { activeScope, mistake } from './scope.ts'

const NEVER_NOTIFIED = new Int32Array(new SharedArrayBuffer(4))
const WHOLE = { depth: null, maxArrayLength: null, maxStringLength: null }

/** Validates a value that each replay validates again. */
export function parseRecorded<Out>(schema: Schema<Out> | undefined, value: unknown, what: string): Out {
  const first = parse(schema, value, what)
  if (isDeepStrictEqual(first, value)) return first
  reportRenaming(value, first)
  // A default that reads the clock differs only after a millisecond.
  Atomics.wait(NEVER_NOTIFIED, 0, 0, 1)
  const place = difference(first, parse(schema, value, what))
  if (place === undefined) return first
  throw mistake(
    `${what} gets another value at ${place} each time its schema runs, so a replay would differ. ` +
      'Make the member optional, and take its default from ctx.uuid, ctx.now or ctx.random.',
  )
}

/** Validates an output, which its readers validate again with the same schema. */
export function parseOutput<Out>(schema: Schema<Out> | undefined, value: unknown, what: string): Out {
  const output = parse(schema, value, what)
  if (!schema) return output
  const remedy = 'Convert the value in the agent instead of the schema, and use z.coerce.date() for a date.'
  const written = encode(output)
  let read: Out
  try {
    read = parse(schema, JSON.parse(written), `${what}, as its readers get it in JSON,`)
  } catch (error) {
    throw error instanceof SchemaError ? new SchemaError(`${error.message}. ${remedy}`) : error
  }
  const place = difference(JSON.parse(written), JSON.parse(encode(read)))
  if (place === undefined) return output
  throw new SchemaError(`${what} changes at ${place} when its readers apply the schema again. ${remedy}`)
}

/** Returns the first place at which two values differ. Functions with equal names count as equal. */
function difference(one: unknown, other: unknown, path = ''): string | undefined {
  if (isDeepStrictEqual(one, other) || inspect(one, WHOLE) === inspect(other, WHOLE)) return undefined
  if (one && other && typeof one === 'object' && typeof other === 'object') {
    for (const name of Object.keys(one)) {
      const place = difference((one as JsonObject)[name], (other as JsonObject)[name], `${path}/${name}`)
      if (place) return place
    }
  }
  return path || '/'
}

/** Tells a deployment check of a schema that takes a default in place of a recorded value. */
function reportRenaming(recorded: unknown, read: unknown): void {
  const scope = activeScope()
  const place = scope?.start?.isOffline && skipped(recorded, read, '')
  if (!place) return
  const problem = `A recorded result has a value at ${place}, which its schema does not read, so the agent goes on without it.`
  scope.unrecorded.note(problem, { isSkipped: true })
}

/** A schema may skip members on purpose, so only one that also adds a member counts. */
function skipped(recorded: unknown, read: unknown, path: string): string | undefined {
  if (!recorded || !read || typeof recorded !== 'object' || typeof read !== 'object') return undefined
  const addsMember = Object.keys(read).some(name => !(name in recorded))
  for (const [name, member] of Object.entries(recorded)) {
    if (member !== null && addsMember && !(name in read)) return `${path}/${name}`
    const place = skipped(member, (read as JsonObject)[name], `${path}/${name}`)
    if (place) return place
  }
  return undefined
}
