// Tells the gateway which child runs and questions have lost a race. The first error of `Promise.all` decides one too.

import { Watched } from './guards.ts'
import type { Pending } from './scope.ts'

interface Racer {
  readonly request: Pending
  /** How often something has begun to await it, and how many of those were races that it has lost. */
  awaits: number
  losses: number
  /** The signals of the flows that await it, and that no time limit has ended yet. */
  signals: AbortSignal[]
  isReported: boolean
}

export class Races {
  readonly #currentSignal: () => AbortSignal | undefined
  readonly #racers = new WeakMap<object, Racer>()
  readonly #changed = new Set<Racer>()
  readonly #openChildren = new Set<Racer>()
  readonly #expiries = new WeakSet<object>()
  /** For each request, the one whose result has continued its code. */
  readonly #causes = new Map<number, number>()
  #lastId = 0
  #firstIdOfActivation = 1
  #opened: Pending | undefined

  /** @param currentSignal Returns the signal of the flow whose code is running. */
  constructor(currentSignal: () => AbortSignal | undefined) {
    this.#currentSignal = currentSignal
  }

  opened(request: Pending, cause: number): void {
    if (request.op === 'child' || request.op === 'ask') this.#opened = request
    this.#causes.set(request.id, cause)
    this.#lastId = request.id
  }

  /** Links a call of the context to the request that it makes. */
  watch<T>(call: () => Promise<T>): Promise<T> {
    this.#opened = undefined
    const promise = call()
    const request = this.#opened as Pending | undefined
    if (!request || !(promise instanceof Watched)) return promise
    const racer: Racer = { request, awaits: 0, losses: 0, signals: [], isReported: false }
    this.#racers.set(promise, racer)
    if (request.op === 'child') this.#openChildren.add(racer)
    promise.onAwait = () => {
      racer.awaits++
      const signal = this.#currentSignal()
      if (signal) racer.signals.push(signal)
      this.#changed.add(racer)
    }
    return promise
  }

  /** Exempts the race between a time limit and its block, because `limitPassed` knows exactly which child runs that block awaits. */
  exempt(expiry: Promise<unknown>): void {
    this.#expiries.add(expiry)
  }

  /** Notes that the flows of a time limit's block, whose signals have just been aborted, no longer await their child runs. */
  limitPassed(): void {
    for (const racer of this.#openChildren) {
      const awaiting = racer.signals.filter(signal => !signal.aborted)
      racer.losses += racer.signals.length - awaiting.length
      racer.signals = awaiting
      this.#changed.add(racer)
    }
  }

  /** `given` has the arguments of the method of `Promise`, and `arms` their native promises. */
  started(method: 'race' | 'any' | 'all', given: unknown[], arms: Promise<unknown>[]): void {
    if (given.some(arm => this.#expiries.has(arm as object))) return
    const direct = given.flatMap(arm => this.#racers.get(arm as object) ?? [])
    const running = new Set(given.filter(arm => !(arm instanceof Watched)))
    if (direct.length + running.size === 0) return
    // An arm that is an async function has made its first request in this activation.
    const [first, last] = [this.#firstIdOfActivation, this.#lastId]
    let isDecided = false
    const ended = (arm: unknown, decides: boolean) => () => {
      running.delete(arm)
      if (isDecided || !decides) return
      isDecided = true
      for (const racer of new Set([...direct, ...(running.size > 0 ? this.#childrenAfter(first, last) : [])])) {
        racer.losses++
        this.#changed.add(racer)
      }
    }
    arms.forEach((arm, index) => void arm.then(ended(given[index], method !== 'all'), ended(given[index], method !== 'any')))
  }

  /** Returns what the gateway does not know yet. A call that anything else awaits has not lost. */
  takeChanges(): { target: number; isLost: boolean }[] {
    const changes = []
    for (const racer of this.#changed) {
      const isLost = racer.losses > 0 && racer.awaits <= racer.losses
      if (isLost !== racer.isReported && !racer.request.settled) changes.push({ target: racer.request.id, isLost })
      racer.isReported = isLost
    }
    this.#changed.clear()
    return changes
  }

  endActivation(): void {
    this.#firstIdOfActivation = this.#lastId + 1
  }

  /** Returns the awaited child runs that are among these requests, or that follow the result of one. */
  #childrenAfter(first: number, last: number): Racer[] {
    for (const racer of this.#openChildren) if (racer.request.settled) this.#openChildren.delete(racer)
    return [...this.#openChildren].filter(racer => {
      let id = racer.request.id
      while (id > last) id = this.#causes.get(id) ?? 0
      return id >= first && racer.awaits > 0
    })
  }
}
