// Translates failures in both directions. It reports facts; the gateway decides about retries.

import { inspect } from 'node:util'
import { ChildRunFailure, EffectFailure, Failure, InvalidRequest, PermanentFailure, Suspended, TransientFailure } from './errors.ts'
import { JsonError, type JsonObject } from './json.ts'
import { providerRecords, type ProviderRecord } from './model-errors.ts'
import type { DeliveredError } from './protocol.ts'
import { SchemaError } from './schema.ts'
import { describe, impersonate, numberOf, type Thrown } from './thrown.ts'

const MAX_CHARACTERS = 32_000

const FAILURES: Record<string, typeof Failure> = {
  effect: EffectFailure,
  run: ChildRunFailure,
  invalid: InvalidRequest,
  permanent: PermanentFailure,
  transient: TransientFailure,
}

/** By the `code`, `name` or class of the errors of Node.js, `fetch` and the providers' clients. */
const NETWORK_FAULTS = {
  connect: ['ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN', 'UND_ERR_CONNECT_TIMEOUT'],
  timeout: ['TimeoutError', 'ETIMEDOUT', 'UND_ERR_HEADERS_TIMEOUT', 'UND_ERR_BODY_TIMEOUT', 'APIConnectionTimeoutError'],
  broken: ['ECONNRESET', 'ECONNABORTED', 'EPIPE', 'UND_ERR_SOCKET'],
}

/** The step's input does not fit the agent's schema. */
export class InvalidInput extends Error {}

/** A call's function was not started. */
export class NotStarted extends Error {}

/** A function has returned a result that cannot be recorded. Its call has succeeded. */
export class Unrecordable extends Error {}

/** The gateway has cancelled a call, or has ended the execution of a step. */
export class Aborted extends Error {
  override name = 'AbortError'
}

/** Makes the error for a delivered failure. */
export function fromWire(wire: DeliveredError): Error {
  if (wire.kind === 'cancelled') return new Aborted('The request was cancelled.')
  const options = Object.fromEntries(Object.entries(wire).filter(([, value]) => value !== null))
  const failure = new (FAILURES[wire.kind] ?? Failure)(wire.message ?? '', options)
  failure.ref = wire.ref ?? undefined
  if (isObject(wire.thrown) && wire.thrown.provider) providerRecords.set(failure, wire.thrown as unknown as ProviderRecord)
  else if (wire.thrown) impersonate(failure, wire.thrown as Thrown)
  return failure
}

/** Returns what else the gateway must know of a failed function: its other requests, and its error. */
export function callFacts(error: unknown, kind: unknown, sent: string[], recordsErrors: boolean): JsonObject {
  // A request that has found no connection is not listed. Without any request, the client is one that the SDK cannot see.
  const others = kind === 'connect' ? sent : kind === 'status' && sent.length > 0 ? sent.slice(0, -1) : undefined
  const isOwn = isObject(error) && (!(error instanceof Failure && numberOf(error)) || providerRecords.has(error))
  return { otherRequests: others && [...new Set(others)], thrown: recordsErrors && isOwn ? describe(error) : undefined }
}

export function isConnectFault(error: unknown): boolean {
  return networkFacts(error)?.kind === 'connect'
}

export const MAX_REQUEST_BYTES = 48 * 1024 * 1024

/** The connection does not carry a request of this size. */
export class TooLarge extends RangeError {
  readonly bytes: number

  constructor(bytes: number, remedy: string) {
    super(`A request has ${bytes} bytes of JSON. The limit is ${MAX_REQUEST_BYTES}. ${remedy}`)
    this.bytes = bytes
  }
}

/** Describes what has ended a scope's code. */
export function toWire(error: unknown, signal: AbortSignal): JsonObject {
  const isError = error instanceof Error
  // Clients replace the reason of an aborted signal with errors of their own.
  const isAborted = signal.aborted && isError && /Abort|Cancel/.test(error.name + error.constructor.name)
  return {
    kind: isAborted ? 'cancelled' : 'unknown',
    type: isError ? error.constructor.name : typeof error,
    message: writable(isError ? error.message : error instanceof Response ? `HTTP ${error.status}` : inspect(error, { depth: 0 })),
    // Only stacks, because the other members of a client's error may hold its credentials.
    traceback: writable(
      causes(error)
        .flatMap(cause => cause.stack ?? [])
        .join('\nCaused by '),
    ),
    ...(ownFacts(error) ?? networkFacts(error)),
  }
}

/** Frameworks keep the original in `cause`, `errors` or `error`. */
function ownFacts(error: unknown, seen = new Set<unknown>()): JsonObject | undefined {
  if (!isObject(error) || seen.has(error)) return undefined
  seen.add(error)
  if (error instanceof Aborted || error instanceof Suspended) return { kind: 'cancelled' }
  if (error instanceof Failure && numberOf(error) !== undefined) return { ref: numberOf(error) }
  if (error instanceof NotStarted) return { kind: 'notStarted' }
  if (error instanceof InvalidInput) return { kind: 'input' }
  if (error instanceof SchemaError || error instanceof JsonError || error instanceof TooLarge)
    return { kind: 'value', message: writable(error.message) }
  if (error instanceof Failure) {
    const facts = { message: writable(error.message), code: typeof error.code === 'string' ? error.code : undefined }
    if (error instanceof PermanentFailure) return { kind: 'permanent', ...facts }
    if (error instanceof TransientFailure) return { kind: 'transient', ...facts, retryAfterMs: wholeWait(error.retryAfterMs) }
  }
  const inner = [error.cause, error.lastError, error.error, error.errors].flat()
  return inner.map(one => ownFacts(one, seen)).find(Boolean)
}

/** Aggregates are not searched, because one refused connection does not prove that the others sent nothing. */
function networkFacts(error: unknown): JsonObject | undefined {
  for (const cause of causes(error)) {
    const facts = statusFacts(cause.response) ?? statusFacts(cause)
    if (facts) return facts
    const names = [cause.code, cause.name, cause.constructor?.name]
    const fault = Object.entries(NETWORK_FAULTS).find(([, known]) => known.some(name => names.includes(name)))
    if (fault) return { kind: fault[0] }
  }
  return undefined
}

function statusFacts(source: unknown): JsonObject | undefined {
  if (!isObject(source)) return undefined
  const status = source.status ?? source.statusCode
  const headers = source.headers ?? source.responseHeaders
  if (typeof status !== 'number' || status < 300 || status > 599 || !isObject(headers)) return undefined
  const header = String(typeof headers.get === 'function' ? headers.get('retry-after') : headers['retry-after'])
  return { kind: 'status', status, retryAfterMs: wholeWait(/^\d+$/.test(header) ? 1000 * Number(header) : Date.parse(header) - Date.now()) }
}

function wholeWait(ms: number | undefined): number | undefined {
  return ms !== undefined && Number.isSafeInteger(Math.round(ms)) ? Math.max(Math.round(ms), 0) : undefined
}

function causes(error: unknown): JsonObject[] {
  const found: JsonObject[] = []
  for (let cause = error; isObject(cause) && !found.includes(cause); cause = cause.cause) found.push(cause)
  return found
}

function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null
}

function writable(text: string): string {
  return String(text).slice(0, MAX_CHARACTERS).toWellFormed()
}
