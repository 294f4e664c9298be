// Finds a real timer that would end a durable wait. It judges how the code has connected the two, never which of them is first.

import { executionAsyncResource } from 'node:async_hooks'
import type { JsonObject } from './json.ts'

/** A shorter timer fires before its step is suspended, or soon enough after that for the gateway to notice. */
const LONG_TIMER_MS = 1000
/** A timer near the longest one that Node.js has stands for no limit, as in a model's client with the options of `ctx.model`. */
const ENDLESS_TIMER_MS = 2 ** 31 - 3_600_000
const STACK_FRAMES = 24
/** A stack names a module by its URL, or by its path after a source map. They differ on Windows, and in a folder with a space. */
const OWN_FOLDERS = [import.meta.dirname?.replaceAll('\\', '/'), import.meta.url?.replace(/^file:\/\/|[^/]*$/g, '')]
const PROMISED = 'node:timers/promises'
const EXECUTOR = /new Promise \(<anonymous>\)\n(.*)/

/** Node.js has no public way to read these members. Without them, no timer is reported. */
export interface Timer {
  hasRef(): boolean
  _idleTimeout?: number
  _repeat?: number | null
  _destroyed?: boolean
  _onTimeout?: unknown
}

/** The making of a promise, a request or a timer. */
interface Event {
  /** Counts the events of a scope. */
  readonly order: number
  /** The making of the promise whose continuation was running. All events of one synchronous run have the same. */
  readonly run: Event | undefined
}

/** The events of one run from `order` on, and before `end`. */
interface Span extends Event {
  readonly end?: number
}

interface Made extends Event {
  /** What has made the first promise of its chain of `then`. */
  origin: Span
  readonly owner: Timers
}

/** Gives a promise a private member. A WeakMap of all promises would make every `await` ten times slower. */
class Stamp extends (function (target: object) {
  return target
} as unknown as new (target: object) => object) {
  #made: Made | undefined

  static put(promise: object, made: Made): void {
    if (!(#made in promise)) new Stamp(promise).#made = made
  }

  static of(value: unknown): Made | undefined {
    return typeof value === 'object' && value !== null && #made in value ? value.#made : undefined
  }
}

interface Started extends Event {
  timer: Timer
  /** Whether it aborts a signal, instead of settling a promise. */
  aborts: boolean
  /** The order of the promise that it settles, if that is known. */
  settles: number | undefined
  stack: string
  activation: number
}

/** The timers, requests and races of one scope. The code that has made a race's arm is what ran between that arm and the next one. */
export class Timers {
  #timers: Started[] = []
  readonly #requests: (Event & { wait: string | undefined })[] = []
  /** The code that a timer limits. What follows `race` is not part of it. */
  #limits: { timer: Started; spans: Span[]; race: Event; checked: number; cleared?: Event }[] = []
  #races: { race: Event; arms: Span[] }[] = []
  #order = 0
  #activation = 0
  #last: Made | undefined
  /** A timer in the executor of a promise, which may go on to wait for something else. */
  #inExecutor: Started | undefined
  /** The origin of a promise of `timers/promises`, which that module may still wrap in another. */
  #inSleep: Span | undefined

  promised(promise: object, parent: object | undefined): void {
    const event = this.#next()
    if (this.#inSleep && !stackHere().includes(PROMISED)) this.#inSleep = undefined
    const origin = this.#inSleep ?? (parent && this.#madeOf(parent)?.origin)
    this.#last = { order: event.order, run: event.run, origin: origin ?? event, owner: this }
    Stamp.put(promise, this.#last)
    const timer = this.#inExecutor
    if (!timer) return
    const isInside = timer.run === event.run && stackHere().includes(EXECUTOR.exec(timer.stack)![0])
    if (!isInside) this.#inExecutor = undefined
    else if (origin) this.#raceByHand(timer, this.#last)
  }

  /** Notes that a promise stands for all that `make` does. */
  enclose<T extends object>(make: () => T): T {
    const start = this.#next()
    const promise = make()
    const made = this.#madeOf(promise)
    if (made) made.origin = { ...start, end: this.#order }
    return promise
  }

  started(timer: Timer): void {
    const { _idleTimeout: ms = 0, _repeat: repeats, _onTimeout: callback } = timer
    if (ms < LONG_TIMER_MS || ms > ENDLESS_TIMER_MS || repeats) return
    const [stack, source] = [stackHere(), String(callback)]
    const aborts = /\babort\w*\(/i.test(source) || stack.includes('node:internal/abort_controller')
    const isPromised = stack.includes(PROMISED)
    const isInExecutor = EXECUTOR.test(stack) && !isPromised
    // The functions that settle a promise are native.
    if (!aborts && !isInExecutor && !isPromised && !/\[native code]|\b(resolve|reject)\w*\(/.test(source)) return
    const last = this.#last
    const settles = isInExecutor || isPromised ? last?.order : undefined
    const started = { ...this.#next(), timer, aborts, settles, stack, activation: this.#activation }
    this.#timers.push(started)
    if (isPromised) this.#inSleep = last?.origin
    if (!isInExecutor) return
    // The executor's own promise has no parent, so a later one with a parent is something that the executor waits for.
    if (last && last.run === started.run && last.origin.order !== last.order) this.#raceByHand(started, last)
    else this.#inExecutor = started
  }

  requested(op: string, members: JsonObject): void {
    const isWait = ['ask', 'sleep', 'child', 'vote'].includes(op) || (op === 'receive' && members.timeoutMs)
    this.#requests.push({ ...this.#next(), wait: isWait ? op : undefined })
  }

  raced(promises: readonly unknown[]): void {
    if (this.#timers.length === 0) return
    const race = this.#next()
    const origins = promises.flatMap(promise => this.#madeOf(promise)?.origin ?? [])
    const endOf = ({ order, run }: Span) =>
      origins.reduce((end, other) => (other.run === run && other.order > order ? Math.min(end, other.order) : end), race.order)
    this.#races.push({ race, arms: origins.map(origin => ({ ...origin, end: origin.end ?? endOf(origin) })) })
  }

  /**
   * Returns the reason for which the activation's requests must not be sent.
   * @param tracesTimers Without it, only a running timer of this activation counts.
   */
  endActivation(tracesTimers: boolean): string | undefined {
    for (const { race, arms } of this.#races) {
      for (const arm of arms) {
        const near = this.#timers.filter(one => one.run === arm.run && one.order < arm.end!)
        if (near.length === 0) continue
        // An arm that makes a request is no timer, although its client may have one, unless the timer settles the arm's own promise.
        const later = this.#requests.slice(this.#requests.findLastIndex(request => request.order < arm.order) + 1)
        const isForeign = !later.some(request => isIn(arm, request, race))
        const timer = near.find(one => (isForeign ? one.aborts || one.order > arm.order : one.settles === arm.order))
        if (timer) this.#limits.push({ timer, spans: arms.filter(other => other !== arm), race, checked: 0 })
      }
    }
    this.#races = []
    const activation = this.#activation++
    for (const limit of this.#limits) {
      const { timer, spans, race } = limit
      const waits = this.#requests.slice(limit.checked).filter(one => one.wait)
      const wait = waits.find(one => spans.some(span => isIn(span, one, race, limit.cleared)))?.wait
      if (!wait) limit.cleared = waits.at(-1)?.run ?? limit.cleared
      limit.checked = this.#requests.length
      if (wait && (tracesTimers || (timer.activation === activation && isRunning(timer.timer)))) {
        return (
          `The real timer that was started at ${placeIn(timer.stack)} limits ctx.${wait}. ` +
          'That call can suspend the step, which loses the timer. Use ctx.timeout or ctx.sleep.'
        )
      }
    }
    // A client has a timer for each request, and a long step must not look at all of them again.
    this.#timers = this.#timers.filter(one => !wasCleared(one.timer))
    this.#limits = this.#limits.filter(limit => !wasCleared(limit.timer.timer))
    return undefined
  }

  #raceByHand(timer: Started, waiter: Made): void {
    this.#limits.push({ timer, spans: [{ ...waiter.origin, end: waiter.origin.end ?? waiter.order }], race: waiter, checked: 0 })
  }

  #madeOf(promise: unknown): Made | undefined {
    const made = Stamp.of(promise)
    return made?.owner === this ? made : undefined
  }

  #next(): Event {
    return { order: this.#order++, run: this.#madeOf(executionAsyncResource()) }
  }
}

/**
 * Whether an event is in a span, or in a continuation of its code. The code that has led to the race is part of no arm.
 * @param cleared An event that is known not to be, which spares a long step the whole way back.
 */
function isIn(span: Span, event: Event, race: Event, cleared?: Event): boolean {
  let ancestor = race.run
  for (let at: Event | undefined = event; at && at.order >= span.order; at = at.run) {
    while (ancestor && ancestor.order > at.order) ancestor = ancestor.run
    if (at === ancestor || at === cleared) return false
    if (at.run === span.run && at.order < span.end!) return true
  }
  return false
}

function isRunning(timer: Timer): boolean {
  const { _destroyed: hasEnded } = timer
  return !hasEnded && timer.hasRef()
}

/** Whether the code has cleared the timer before it fired, so that it limits no later wait. */
function wasCleared({ _idleTimeout: ms }: Timer): boolean {
  return ms === -1
}

function stackHere(): string {
  const limit = Error.stackTraceLimit
  Error.stackTraceLimit = STACK_FRAMES
  const { stack = '' } = new Error()
  Error.stackTraceLimit = limit
  return stack
}

/** Returns the first frame of the application, or else of a library. */
function placeIn(stack: string): string {
  const places = stack.split('\n').flatMap(frame => /(?:\(|at )(?:file:\/\/)?([^()]+:\d+):\d+\)?$/.exec(frame)?.[1] ?? [])
  const foreign = places.filter(
    place => !place.includes('node:') && !OWN_FOLDERS.some(folder => place.replaceAll('\\', '/').includes(folder)),
  )
  return foreign.find(place => !place.includes('node_modules')) ?? foreign[0] ?? 'an unknown place'
}
