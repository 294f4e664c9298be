// Records the error of a function, and makes it again for the agent, also in a replay.

import { EffectFailure, type Failure } from './errors.ts'
import { encode, type JsonObject } from './json.ts'
import { membersOf, record, restore } from './values.ts'

const MAX_DEPTH = 3
const MAX_TEXT = 2000
const MAX_VALUE_BYTES = 4000
const MAX_BYTES = 24_000

/** The members in which clients keep their requests, with the credentials. */
const OF_CLIENTS = /^_|^(config|request|response|options|cause|stack|message)$|header|cookie|auth|token|secret|password/i

export interface Thrown {
  classes?: string[]
  text: string
  responseStatus?: number | undefined
  members?: JsonObject
  cause?: Thrown | undefined
  errors?: Thrown[] | undefined
}

const restored = new WeakMap<object, { classes: string[]; isFailure: boolean; ref: number | undefined }>()
let recognizer: ((error: object) => void) | undefined

/** Shows an unknown error to the function before `instanceof` rejects it, so that the function can `adopt` it. */
export function recognize(inspect: (error: object) => void): void {
  recognizer = inspect
  matchByName()
}

/** Lets a client's error pass for the failure that has caused it. The error's own members stay. */
export function adopt(error: object, failure: EffectFailure): void {
  restored.set(error, { classes: [], isFailure: true, ref: failure.ref })
  for (const [member, value] of Object.entries(failure)) {
    if (!(member in error)) Object.defineProperty(error, member, { value, writable: true, configurable: true })
  }
}

export function describe(error: object, depth = 0): Thrown {
  const classes = [...(restored.get(error)?.classes ?? [])]
  for (let owner = Object.getPrototypeOf(error); owner; owner = Object.getPrototypeOf(owner)) classes.push(owner.constructor.name)
  const { message = '', response, cause, errors } = error as JsonObject
  const status = (response as JsonObject | undefined)?.status
  const text = String(message).slice(0, MAX_TEXT).toWellFormed()
  const described = { classes, text, responseStatus: typeof status === 'number' ? status : undefined }
  const isNested = (one: unknown): one is Error => depth < MAX_DEPTH && one instanceof Error
  const names = new Set(['name', ...membersOf(error), ...Object.getOwnPropertyNames(error)])
  const details = {
    members: Object.fromEntries([...names].flatMap(name => smallMember(error as JsonObject, name))),
    cause: isNested(cause) ? describe(cause, depth + 1) : undefined,
    errors: Array.isArray(errors) && errors.every(isNested) ? errors.map(one => describe(one, depth + 1)) : undefined,
  }
  return Buffer.byteLength(encode(details)) <= MAX_BYTES ? { ...described, ...details } : described
}

/** Gives an error the text and the data of the original, and lets it pass for an instance of the original's classes. */
export function impersonate<T extends Error>(error: T, { classes, text, responseStatus, members = {}, cause, errors }: Thrown): T {
  if (!classes) return error
  matchByName()
  restored.set(error, { classes, isFailure: error instanceof EffectFailure, ref: (error as Partial<Failure>).ref })
  const values = {
    ...(restore(members) as JsonObject),
    ...(responseStatus && { response: { status: responseStatus } }),
    ...(cause && { cause: impersonate(new Error(), cause) }),
    ...(errors && { errors: errors.map(one => impersonate(new Error(), one)) }),
  }
  for (const [member, value] of Object.entries(values)) {
    Object.defineProperty(error, member, { value, enumerable: true, writable: true, configurable: true })
  }
  error.message = text || error.message
  return error
}

/** Returns the number of a delivered failure. The member `ref` of a restored error may be its own. */
export function numberOf(failure: Failure): number | undefined {
  if (!restored.has(failure)) recognizer?.(failure)
  return restored.has(failure) ? restored.get(failure)?.ref : failure.ref
}

function smallMember(error: JsonObject, name: string): [string, unknown][] {
  try {
    // Zod's classes know their instances by this set.
    const given = name === '_zod' ? { traits: (error[name] as JsonObject).traits } : OF_CLIENTS.test(name) ? undefined : error[name]
    const value = record(given)
    return value !== undefined && encode(value).length <= MAX_VALUE_BYTES ? [[name, value]] : []
  } catch {
    return []
  }
}

/** A replay in a new process cannot find a class by its name, but it sees the class when the agent asks `instanceof`. */
function matchByName(): void {
  if (Object.hasOwn(Error, Symbol.hasInstance)) return
  const isInstance = Function.prototype[Symbol.hasInstance]
  function matches(this: { name: string; prototype: object }, value: object): boolean {
    if (isInstance.call(this, value)) return true
    if (!restored.has(value) && isInstance.call(Error, value)) recognizer?.(value)
    const known = restored.get(value)
    if (!known?.classes.includes(this.name)) {
      return known?.isFailure === true && (this === EffectFailure || isInstance.call(this, EffectFailure.prototype))
    }
    Object.setPrototypeOf(value, this.prototype)
    return true
  }
  for (const base of [Error, DOMException]) {
    Object.defineProperty(base, Symbol.hasInstance, { value: matches, configurable: true, writable: true })
  }
}
