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

export class Races {
  readonly #racers = new WeakMap<object, Racer>()
  readonly #changed = new Set<Racer>()
  /** The child runs of the running activation. One of them may be inside an arm that is an async function. */
  #recent: Racer[] = []
  #opened: Pending | undefined

  opened(request: Pending): void {
    if (request.op === 'child' || request.op === 'ask') this.#opened = request
  }

  /** Links a call of the context to the request that it makes. */
  watch<T>(call: () => Promise<T>): Promise<T> {
    this.#opened = undefined
    const promise = call()
    const request = this.#opened as Pending | undefined
    if (!request || !(promise instanceof Watched)) return promise
    const racer: Racer = { request, awaits: 0, losses: 0, isReported: false }
    this.#racers.set(promise, racer)
    if (request.op === 'child') this.#recent.push(racer)
    promise.onAwait = () => {
      racer.awaits++
      this.#changed.add(racer)
    }
    return promise
  }

  /** `given` has the arguments of `Promise.race` or `any`, and `arms` their native promises. */
  started(method: 'race' | 'any', given: unknown[], arms: Promise<unknown>[]): void {
    const direct = given.flatMap(arm => this.#racers.get(arm as object) ?? [])
    const inside = this.#recent.filter(racer => !direct.includes(racer))
    if (direct.length + inside.length === 0) return
    const running = new Set(given.filter(arm => !(arm instanceof Watched)))
    let isDecided = false
    const ended = (arm: unknown, decides: boolean) => () => {
      running.delete(arm)
      if (isDecided || !decides) return
      isDecided = true
      for (const racer of [...direct, ...inside.filter(one => running.size > 0 && one.awaits > 0)]) {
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
    this.#recent = []
  }
}
