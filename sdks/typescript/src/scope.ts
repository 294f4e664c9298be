// The code of one step or one call, and its requests to the gateway.

import { AsyncLocalStorage } from 'node:async_hooks'
import { setMaxListeners } from 'node:events'
import timers from 'node:timers'
import { behaviorsOf, type Behavior } from './defaults.ts'
import { BodyDigests } from './digests.ts'
import { CoordinationError, PermanentFailure, Suspended } from './errors.ts'
import { Aborted, callFacts, fromWire, MAX_REQUEST_BYTES, TooLarge, toWire, Unrecordable } from './failures.ts'
import { AWAIT_ALL, Guards } from './guards.ts'
import { Hazards } from './hazards.ts'
import { encode, INEXACT, type JsonObject } from './json.ts'
import { logError } from './log.ts'
import type { CallMessage, DeliverMessage, StartMessage } from './protocol.ts'
import { Races } from './races.ts'
import { Timers } from './timers.ts'
import { UnrecordedWork } from './unrecorded.ts'

// A test may replace the timers later.
const { setImmediate, setTimeout } = timers

const MAX_REFUSALS = 100
/** How long a function may go on after one of its callbacks has thrown. It may be waiting for that very callback. */
const CALLBACK_GRACE_MS = 5000

/** Where the running code is. */
export interface Flow {
  readonly scope: Scope
  /** The id of the flow's previous request. Stored histories depend on it. */
  readonly after: number
  /** That of the scope, or of the enclosing `ctx.timeout`. */
  readonly signal: AbortSignal
  /** Whether the code is inside `ctx.unrecorded`. */
  readonly allowsUnrecorded?: boolean
  /** Set if `after` is the read of a checkpoint: that request, and the `after` before it. */
  readonly read?: { request: Pending; before: number } | undefined
}

export interface RequestOptions {
  /** Each runs in the scope of a `call` message. */
  functions?: Partial<Record<CallMessage['function'], (message: CallMessage, signal: AbortSignal) => unknown>>
  onPart?: (text: string, requestId?: string | null) => void
  /** The HTTP body of a model call. */
  body?: string
  /** Cancels the request, as the flow's own signal does. */
  signal?: AbortSignal
  /** The gateway answers at once, and the flow stays where it is. */
  immediate?: boolean
}

/** Sends a line, and the bytes that it announces. */
type Write = (line: string, bytes?: Uint8Array) => void

export const flows = new AsyncLocalStorage<Flow>()

/** The framework's agent that is running. An adapter changes the name at a handoff. */
export const speakers = new AsyncLocalStorage<{ name: string }>()

export function activeScope(): Scope | undefined {
  return flows.getStore()?.scope
}

/**
 * Returns the flow of the running code. A sibling that starts after an async function inherits that function's first request as its
 * `after`. If that reads a checkpoint, a replay would skip the sibling too. Code that runs before the read's result is not the reader.
 */
export function ownFlow(): Flow | undefined {
  const flow = flows.getStore()
  if (flow?.read && !flow.read.request.settled) flows.enterWith({ ...flow, after: flow.read.before, read: undefined })
  return flows.getStore()
}

/** With `start`, the flow must belong to that step. */
export function currentFlow(start?: StartMessage): Flow {
  const flow = ownFlow()
  if (flow && (!start || flow.scope.start === start)) return flow
  throw new CoordinationError(
    'The context was used outside its step. A callback that a shared queue or an event emitter calls needs AsyncLocalStorage.bind(callback).',
  )
}

export function currentScope(start?: StartMessage): Scope {
  return currentFlow(start).scope
}

/** Returns the error for a misuse. An effect's function may have acted, so its failure is not certain. */
export function mistake(message: string, scope = activeScope()): Error {
  return !scope || scope.isStep ? new PermanentFailure(message) : new CoordinationError(message)
}

/** A request whose result has not been delivered. */
export class Pending<T = unknown> {
  readonly scope: Scope
  readonly id: number
  readonly op: string
  readonly options: RequestOptions
  readonly result: Promise<T>
  /** Runs a function with the caller's stores of `AsyncLocalStorage`. */
  readonly asCaller: (<R>(code: () => R) => R) | undefined
  settled = false
  hasParts = false
  readonly #outcome = Promise.withResolvers<unknown>()
  readonly #signals: AbortSignal[]
  readonly #onAbort = (event: Event) => this.cancel((event.target as AbortSignal).reason)

  constructor(scope: Scope, id: number, op: string, options: RequestOptions, signals: AbortSignal[]) {
    this.scope = scope
    this.id = id
    this.op = op
    this.options = options
    this.asCaller = options.functions && AsyncLocalStorage.snapshot()
    this.result = this.#outcome.promise as Promise<T>
    this.result.catch(() => {})
    this.#signals = signals
    for (const signal of signals) signal.addEventListener('abort', this.#onAbort)
  }

  /** Stops waiting. The functions stay, because an effect goes on. */
  cancel(reason: unknown = new Aborted('The request was cancelled.')): void {
    if (this.settled) return
    this.settle('reject', reason)
    if (!this.options.immediate && this.scope.pending.has(this.id)) this.scope.notify('cancel', { target: this.id })
  }

  settle(how: 'resolve' | 'reject', value: unknown): void {
    this.settled = true
    for (const signal of this.#signals) signal.removeEventListener('abort', this.#onAbort)
    this.#outcome[how](value)
  }
}

const refusals = new WeakMap<AbortSignal, number>()

/** Collects the requests that its code makes, and sends them in one batch when none of that code is ready. */
export class Scope {
  readonly number: number
  /** The message that has started the step. A call lacks it if its step has ended. */
  readonly start: StartMessage | undefined
  readonly pending = new Map<number, Pending>()
  readonly guards = new Guards()
  readonly races = new Races()
  readonly timers = new Timers()
  readonly unrecorded = new UnrecordedWork()
  /** The method of each HTTP request that a call's function has sent, and OTHER for each other connection. */
  readonly sent = new Map<object, string>()
  readonly hazards = new Hazards()
  /** What a tool's function reports with its end, and gets back with its result. */
  readonly notes: JsonObject = {}
  /** The idempotency key of a call. */
  key: string | undefined
  isReplaying: boolean
  /** What the message of the latest activation has said. */
  bodies: DeliverMessage['bodies']
  isSuspended = false
  readonly #controller = new AbortController()
  readonly signal: AbortSignal = this.#controller.signal
  readonly #write: Write
  readonly #digests = new BodyDigests()
  #batch: string[] = []
  #lastId = 0
  #modelFailure: Error | undefined
  #inActivation = false
  #flushing = false
  #silent = false
  #hasReturned = false
  #callbackError: Error | undefined
  #expectsNoCall = false
  #outcome: { value: unknown } | { error: unknown } | undefined

  constructor(number: number, start: StartMessage | undefined, write: Write) {
    this.number = number
    this.start = start
    this.#write = write
    this.isReplaying = this.isStep && start?.isReplay === true
    setMaxListeners(0, this.signal)
  }

  /** Whether the defaults under which the step began turn this behavior on. */
  has(behavior: Behavior): boolean {
    return behaviorsOf(this.start).includes(behavior)
  }

  get isStep(): boolean {
    return this.start?.scope === this.number
  }

  /** Starts the scope's code, as its first activation. */
  run(code: () => unknown): void {
    this.#openActivation()
    void this.#inside(async () => {
      try {
        const value = (await code()) ?? null
        this.#outcome ??= { value }
      } catch (error) {
        this.#outcome ??= { error: this.#callbackError ?? error }
      }
      this.#flushSoon()
    })
  }

  /** Makes a one-way request, and returns its id. */
  notify(op: string, members: JsonObject = {}): number {
    this.#reportRaces()
    if (!members.error) this.unrecorded.checkIds(op, () => encode(members))
    for (const found of this.unrecorded.unreported.splice(0)) this.#append('unrecorded', found)
    if (op !== 'return') return this.#append(op, members)
    const notes = Object.keys(this.notes).length > 0 ? this.notes : undefined
    return this.#append(op, { ...members, ...this.hazards.facts, changed: this.unrecorded.changed, notes })
  }

  /** Ends the scope with this error, whatever its code does next. */
  fail(error: unknown): void {
    const wire = toWire(error, this.signal)
    const facts = this.isStep ? {} : callFacts(error, wire.kind, [...this.sent.values()], this.has('recordsErrors'))
    this.notify('return', { error: { ...wire, ...facts } })
  }

  /** Ends the scope with an error that one of its timers or callbacks has thrown, instead of ending the process. */
  failInCallback(error: unknown): void {
    const hasEnded = this.#silent || this.#hasReturned || this.#outcome !== undefined
    if (this.isStep && !hasEnded) return this.endWith(error)
    logError(`A callback of run ${this.start?.runId} has thrown.`, error)
    if (hasEnded || this.#callbackError) return
    // A function may be acting, so no error of its callback is a certain failure, and its own result still counts.
    this.#callbackError = new Error(`A callback has thrown ${String(error)}`)
    this.abort('A callback of the function has thrown.')
    setTimeout(() => this.endWith(this.#callbackError), CALLBACK_GRACE_MS).unref()
  }

  /** Ends the scope with this error after the running activation, although its code is still waiting. */
  endWith(error: unknown): void {
    this.#outcome ??= { error }
    this.#flushSoon()
  }

  #reportRaces(): void {
    for (const change of this.races.takeChanges()) this.#append('lost', change)
  }

  #append(op: string, members: JsonObject): number {
    const flow = ownFlow()
    // Encoding now throws in the caller, and keeps later changes of the arguments out of the request.
    const line = encode({ op, ...members, id: this.#lastId + 1, after: flow?.scope === this ? flow.after : 0 })
    const bytes = Buffer.byteLength(line)
    if (bytes > MAX_REQUEST_BYTES) throw new TooLarge(bytes, 'Store large values elsewhere, and pass a reference.')
    if (!this.#silent) {
      this.#batch.push(line)
      this.guards.requested(op)
      this.#flushSoon()
    }
    return ++this.#lastId
  }

  request<T>(op: string, members: JsonObject = {}, options: RequestOptions = {}): Promise<T> {
    return this.open<T>(op, members, options).result
  }

  immediate<T>(op: string, members: JsonObject = {}): Promise<T> {
    return this.request(op, members, { immediate: true })
  }

  /** Makes a request, which becomes the `after` of the caller's next one. */
  open<T>(op: string, members: JsonObject, options: RequestOptions = {}): Pending<T> {
    const flow = currentFlow(this.start)
    if (this.#expectsNoCall) {
      this.#expectsNoCall = false
      console.error(`Run ${this.start?.runId} called ctx.${op} after its step had returned, so the call is lost. ${AWAIT_ALL}`)
    }
    const signals = options.signal ? [flow.signal, options.signal] : [flow.signal]
    const aborted = signals.find(signal => signal.aborted)
    if (aborted) return this.#refuse(op, aborted)
    const id = this.notify(op, { ...this.#describe(options.body), ...members, agent: speakers.getStore()?.name })
    const pending = new Pending<T>(this, id, op, options, signals)
    this.timers.requested(op, members)
    this.pending.set(pending.id, pending)
    if (options.body !== undefined && this.bodies === 'atOnce' && !this.#silent) this.sendBody(id)
    if (this.has('watchesRaces')) this.races.opened(pending, this.pending.get(flow.after)?.settled === false ? 0 : flow.after)
    const read = op === 'kept' ? { request: pending, before: flow.after } : undefined
    if (!options.immediate) flows.enterWith({ ...flow, after: pending.id, read })
    return pending
  }

  /** Sends the body of a request as bytes, so that neither side escapes it. */
  sendBody(request: number): void {
    const bytes = Buffer.from(this.pending.get(request)?.options.body ?? '')
    this.#write(encode({ type: 'body', scope: this.number, request, bytes: bytes.length }), bytes)
  }

  /** Returns the members that stand for a body in its request. `encode` refuses a body that UTF-8 would change. */
  #describe(body: string | undefined): JsonObject {
    if (body === undefined || !this.bodies || !body.isWellFormed()) return { body }
    // UTF-8 has at most three bytes for each unit of a string.
    if (body.length > MAX_REQUEST_BYTES / 3 && Buffer.byteLength(body) > MAX_REQUEST_BYTES)
      throw new TooLarge(Buffer.byteLength(body), "Shorten the prompt, or pass large files by their URL or the provider's id.")
    return { digest: this.#digests.of(body) }
  }

  /** Opens an activation with the result of one request. */
  deliver({ request, value, error, inexact, isReplay, bodies }: DeliverMessage): void {
    this.bodies = bodies
    this.isReplaying = isReplay === true
    this.#openActivation()
    const pending = this.pending.get(request)
    this.pending.delete(request)
    const failure = error ? fromWire(error) : undefined
    if (pending?.op === 'model') this.#modelFailure = failure
    if (failure) pending?.settle('reject', failure)
    else if (inexact) pending?.settle('reject', mistake(`The result of ctx.${pending.op} has ${INEXACT}`, this))
    else pending?.settle('resolve', value ?? null)
  }

  abort(message: string): void {
    this.#inside(() => this.#controller.abort(new Aborted(message)))
  }

  /** Rejects what the scope's code waits for, and sends nothing more. */
  close(): void {
    this.#silent = true
    const message = 'This execution of the step has ended.'
    this.#inside(() => this.#controller.abort(this.isSuspended ? new Suspended(message) : new Aborted(message)))
    this.pending.clear()
  }

  /** A loop that catches every error would block the process, so in the end its request stays open. */
  #refuse<T>(op: string, signal: AbortSignal): Pending<T> {
    const pending = new Pending<T>(this, 0, op, {}, [])
    const count = (refusals.get(signal) ?? 0) + 1
    refusals.set(signal, count)
    if (count <= MAX_REFUSALS) pending.cancel(signal.reason)
    return pending
  }

  #inside<T>(code: () => T): T {
    return flows.run({ scope: this, after: 0, signal: this.signal }, code)
  }

  #openActivation(): void {
    this.#inActivation = true
    this.#flushSoon()
  }

  /** `setImmediate` fires after all promise jobs and `nextTick` callbacks, so no timer decides what an activation contains. */
  #flushSoon(): void {
    if (this.#flushing) return
    this.#flushing = true
    setImmediate(() => {
      if (!this.#silent) this.#inside(() => this.#flush())
      this.#batch = []
      this.#flushing = this.#inActivation = false
    })
  }

  #flush(): void {
    this.#reportRaces()
    this.races.endActivation()
    const fault =
      this.guards.endActivation(this.isStep && this.has('failsAtUnhandledErrors')) ?? this.timers.endActivation(this.has('tracesTimers'))
    if (fault) {
      this.#batch = []
      this.#outcome = { error: mistake(fault, this) }
    }
    if (this.#outcome && !this.#hasReturned) this.#return(this.#outcome)
    this.#outcome = undefined
    this.#silent = fault !== undefined
    this.#write(`{"type":"batch","scope":${this.number},"requests":[${this.#batch.join(',')}]${this.#inActivation ? ',"ends":true' : ''}}`)
  }

  #return(outcome: { value: unknown } | { error: unknown }): void {
    this.#hasReturned = true
    try {
      if ('error' in outcome) throw outcome.error
      // An agent may stop reading a stream.
      const open = [...this.pending.values()].find(({ settled, hasParts }) => !settled && !hasParts)
      this.guards.endScope(this.isStep, open?.op)
      this.notify('return', outcome)
      this.#expectsNoCall = this.isStep && !this.guards.hasLosers
    } catch (error) {
      // The AI SDK's error for a failed stream lacks its cause.
      if (error instanceof Error && error.name === 'AI_NoOutputGeneratedError') error.cause ??= this.#modelFailure
      const isTooLarge = error instanceof TooLarge && 'value' in outcome
      if (this.isStep || !(isTooLarge || error instanceof Unrecordable)) return this.fail(error)
      const limit =
        isTooLarge && `its result was not kept: it has about ${error.bytes} bytes of JSON, and the limit is ${MAX_REQUEST_BYTES}`
      this.notify('return', { value: null, unrecordable: limit || error.message })
    }
  }
}
