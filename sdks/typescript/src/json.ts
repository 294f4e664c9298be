// Converts between values and the JSON that crosses the connection. It refuses what JSON would silently change.

export type JsonObject = Record<string, unknown>

/** What is left of a value after it has been recorded. Without the defaults 0.6, a bigint, bytes, a map and a set are refused. */
export type Plain<T> = unknown extends T
  ? T
  : T extends { toJSON(): infer Written }
    ? Written
    : T extends string | number | bigint | boolean | null | Uint8Array
      ? T
      : T extends void
        ? null
        : T extends ReadonlyMap<infer Key, infer Value>
          ? Map<Plain<Key>, Plain<Value>>
          : T extends ReadonlySet<infer Item>
            ? Set<Plain<Item>>
            : { [Name in keyof T]: undefined extends T[Name] ? Plain<Exclude<T[Name], undefined>> | undefined : Plain<T[Name]> }

export const INEXACT = 'an integer beyond 2^53, which JavaScript would round. Send it as a string.'

/** JSON would change a value. The message does not quote it. */
export class JsonError extends TypeError {}

/** Writes one line of JSON, or throws a `TypeError`. */
export function encode(value: unknown): string {
  return JSON.stringify(value ?? null, function (this: JsonObject, name, member: unknown) {
    const fault = member === null && this[name] instanceof Date ? 'an invalid date.' : faultOf(member)
    if (fault) throw new JsonError(`${name ? `The member '${name}'` : 'A value'} cannot be recorded as JSON: it is ${fault}`)
    return member
  })
}

/** Reads one of the gateway's messages, and marks it as `inexact` if an integer has lost digits. */
export function decode(line: string): JsonObject {
  if (!/\d{16}/.test(line)) return JSON.parse(line)
  let inexact = false
  const message: JsonObject = JSON.parse(line, (_, value: unknown, context?: { source?: string }) => {
    inexact ||= typeof value === 'number' && !Number.isSafeInteger(value) && /^-?\d+$/.test(context?.source ?? '')
    return value
  })
  return inexact ? { ...message, inexact } : message
}

function faultOf(value: unknown): string | undefined {
  switch (typeof value) {
    case 'number':
      if (!Number.isFinite(value)) return `${value}.`
      // From 1e21, JSON has an exponent, and no reader takes the number for exact.
      return Math.abs(value) > Number.MAX_SAFE_INTEGER && Math.abs(value) < 1e21 ? INEXACT : undefined
    case 'bigint':
      return 'a bigint. Send it as a string.'
    case 'string':
      return value.isWellFormed() ? undefined : 'a text with half of a surrogate pair. Use toWellFormed() after cutting a text.'
    case 'function':
      return 'a function.'
    case 'object': {
      const kind = Object.prototype.toString.call(value).slice('[object '.length, -1)
      if (kind === 'Promise') return 'a promise. Await it.'
      return ['Object', 'Array', 'Null'].includes(kind) ? undefined : `of the type ${kind}. Use plain objects and arrays.`
    }
    default:
      return undefined
  }
}
