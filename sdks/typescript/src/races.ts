// Tells the gateway which child runs and questions have lost a race.

import { Watched } from './guards.ts'
import type { Pending } from './scope.ts'

interface Racer {
  readonly request: Pending
  /** How often something has begun to await it, and how many of those were races that it has lost. */
  awaits: number
  losses: number
  isReported: boolean
}

/** The requests and the child runs that may belong to those arms of an undecided race that are async functions. */
interface Inside {
  readonly requests: Map<number, Pending>
  readonly racers: Racer[]
}

export class Races {
  readonly #racers = new WeakMap<object, Racer>()
  readonly #changed = new Set<Racer>()
  readonly #undecided = new Set<Inside>()
  /** What the running activation has requested. */
  #recent: Inside = { requests: new Map(), racers: [] }
  #opened: Pending | undefined

  /** A request that follows the result of one inside an arm is inside that arm too. */
  opened(request: Pending, after: number): void {
    if (request.op === 'child' || request.op === 'ask') this.#opened = request
    this.#recent.requests.set(request.id, request)
    for (const { requests } of this.#undecided) if (requests.get(after)?.settled) requests.set(request.id, request)
  }

  /** Links a call of the context to the request that it makes. */
  watch<T>(call: () => Promise<T>): Promise<T> {
    this.#opened = undefined
    const promise = call()
    const request = this.#opened as Pending | undefined
    if (!request || !(promise instanceof Watched)) return promise
    const racer: Racer = { request, awaits: 0, losses: 0, isReported: false }
    this.#racers.set(promise, racer)
    for (const inside of request.op === 'child' ? [this.#recent, ...this.#undecided] : [])
      if (inside.requests.has(request.id)) inside.racers.push(racer)
    promise.onAwait = () => {
      racer.awaits++
      this.#changed.add(racer)
    }
    return promise
  }

  /** `given` has the arguments of `Promise.race` or `any`, and `arms` their native promises. */
  started(method: 'race' | 'any', given: unknown[], arms: Promise<unknown>[]): void {
    const direct = given.flatMap(arm => this.#racers.get(arm as object) ?? [])
    const running = new Set(given.filter(arm => !(arm instanceof Watched)))
    if (direct.length + running.size === 0) return
    const inside = { requests: new Map(this.#recent.requests), racers: this.#recent.racers.filter(racer => !direct.includes(racer)) }
    if (running.size > 0) this.#undecided.add(inside)
    let isDecided = false
    const ended = (arm: unknown, decides: boolean) => () => {
      running.delete(arm)
      if (isDecided || !decides) return
      isDecided = true
      this.#undecided.delete(inside)
      for (const racer of [...direct, ...inside.racers.filter(one => running.size > 0 && one.awaits > 0)]) {
        racer.losses++
        this.#changed.add(racer)
      }
    }
    arms.forEach((arm, index) => void arm.then(ended(given[index], true), ended(given[index], method === 'race')))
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
    this.#recent = { requests: new Map(), racers: [] }
  }
}
