// Finds the mistakes that would otherwise give a wrong result without an error.

import { PermanentFailure } from './errors.ts'
import type { JsonObject } from './json.ts'
import { logError } from './log.ts'

export const AWAIT_ALL =
  'Await every async function: write `await Promise.all(items.map(...))` instead of forEach. To leave one behind, pass it to Promise.race.'

/** What one scope's code has left open. */
export class Guards {
  /** The calls of the context that nothing awaits yet, with the names of their methods. */
  readonly unawaited = new Map<object, string>()
  /** The rejected promises that nothing handles yet, with their reasons. */
  readonly unhandled = new Map<object, unknown>()
  /** For each member of a tool's scope: the fault, or null once a call has had that argument. */
  readonly #scopeFaults = new Map<string, string | null>()
  readonly #races = new Set<{ isDecided: boolean }>()
  #acts = false

  /** Whether a `Promise.race`, `any` or `all` has settled before one of its arms, which is still running. */
  get hasLosers(): boolean {
    return [...this.#races].some(race => race.isDecided)
  }

  raceStarted(method: 'race' | 'any' | 'all', arms: Promise<unknown>[]): void {
    const race = { isDecided: false }
    let running = arms.length
    const ended = (decides: boolean) => () => {
      race.isDecided ||= decides
      if (--running === 0) this.#races.delete(race)
    }
    if (running > 0) this.#races.add(race)
    for (const arm of arms) void arm.then(ended(method !== 'all'), ended(method !== 'any'))
  }

  /** A model may omit an argument and then correct its call, so only the step's end shows that a scope is wrong. */
  toolCalled(tool: string, scope: readonly string[], args: unknown): void {
    for (const path of scope) {
      const id = `${tool} ${path}`
      const isPresent =
        path.split('.').reduce((at, name) => (at === null ? null : (at as JsonObject | undefined)?.[name]), args) !== undefined
      const fault = `The scope of the tool '${tool}' names '${path}', which none of its calls had, so the tool never ran. Name a required argument.`
      if (this.#scopeFaults.get(id) !== null) this.#scopeFaults.set(id, isPresent ? null : fault)
    }
  }

  requested(op: string): void {
    if (['effect', 'tool', 'mcp', 'child', 'start', 'send'].includes(op)) this.#acts = true
  }

  /** Returns the reason for which the activation's requests must not be sent. */
  endActivation(refusesRejections: boolean): string | undefined {
    const rejections = this.#acts && refusesRejections ? [...this.unhandled.values()] : []
    const skipped = this.#acts && [...this.unawaited.values()].find(name => name === 'ask' || name === 'sleep' || name === 'vote')
    this.#acts = false
    if (rejections.length > 0) return `The agent was about to act after an unhandled rejection: ${String(rejections[0])} ${AWAIT_ALL}`
    if (skipped) return `${notAwaited(skipped)} To act meanwhile, pass both to Promise.all.`
    return undefined
  }

  /** Throws if a step must not complete. A call's function may have acted, so its result counts. */
  endScope(isStep: boolean, openOp: string | undefined): void {
    for (const reason of this.unhandled.values()) {
      if (isStep) throw reason
      logError('The function of an effect has left a rejection unhandled.', reason)
    }
    const [name] = this.unawaited.values()
    const abandoned = openOp && !this.hasLosers && `The agent returned while ctx.${openOp} was still open. ${AWAIT_ALL}`
    const fault = (name && notAwaited(name)) || abandoned || [...this.#scopeFaults.values()].find(Boolean)
    if (fault && isStep) throw new PermanentFailure(fault)
  }
}

/** A promise that its scope lists until something awaits it. */
export class Watched<T> extends Promise<T> {
  static override get [Symbol.species]() {
    return Promise
  }

  #guards: Guards | undefined
  /** Is called whenever something begins to await it. */
  onAwait: (() => void) | undefined

  static of<T>(name: string, guards: Guards, result: Promise<T>): Promise<T> {
    const watched = new Watched<T>((resolve, reject) => void result.then(resolve, reject))
    watched.catch(() => {})
    watched.#guards = guards
    guards.unawaited.set(watched, name)
    return watched
  }

  // oxlint-disable-next-line unicorn/no-thenable
  override then<A = T, B = never>(
    onValue?: ((value: T) => A | PromiseLike<A>) | null,
    onError?: ((reason: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.#guards?.unawaited.delete(this)
    this.onAwait?.()
    return super.then(onValue, onError)
  }

  [Symbol.toPrimitive](): never {
    throw new TypeError(notAwaited(this.#guards?.unawaited.get(this) ?? 'METHOD'))
  }
}

function notAwaited(name: string): string {
  return `A call of the context was not awaited. Write \`await ctx.${name}(...)\`.`
}
