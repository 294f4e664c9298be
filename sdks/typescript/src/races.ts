// Tells the gateway which child runs and questions have lost a race. The first error of `Promise.all` decides one too.

import { Watched } from './guards.ts'
import type { Pending } from './scope.ts'

interface Racer {
  readonly request: Pending
  /** How often something has begun to await it, and how many of those were races that it has lost. */
  awaits: number
  losses: number
  isReported: boolean
}

export class Races {
  readonly #racers = new WeakMap<object, Racer>()
  readonly #changed = new Set<Racer>()
  readonly #openChildren = new Set<Racer>()
  readonly #expiries = new WeakSet<object>()
  /** For each request, the one whose result has continued its code. */
  readonly #causes = new Map<number, number>()
  #lastId = 0
  #firstIdOfActivation = 1
  #opened: Pending | undefined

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
    const racer: Racer = { request, awaits: 0, losses: 0, isReported: false }
    this.#racers.set(promise, racer)
    if (request.op === 'child') this.#openChildren.add(racer)
    promise.onAwait = () => {
      racer.awaits++
      this.#changed.add(racer)
    }
    return promise
  }

  /** Notes that a promise is the expiry of a time limit. It awaits no child run, so none loses if the limit's block ends first. */
  noteExpiry(expiry: Promise<unknown>): void {
    this.#expiries.add(expiry)
  }

  /** `given` has the arguments of the method of `Promise`, and `arms` their native promises. */
  started(method: 'race' | 'any' | 'all', given: unknown[], arms: Promise<unknown>[]): void {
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
      const mayAwaitChildren = [...running].some(loser => !this.#expiries.has(loser as object))
      for (const racer of new Set([...direct, ...(mayAwaitChildren ? this.#childrenAfter(first, last) : [])])) {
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
