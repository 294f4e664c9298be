// Notifies a scope's guards of the timers, the races and the unhandled errors of its code.

import { createHook } from 'node:async_hooks'
import { promiseHooks } from 'node:v8'
import type { Guards } from './guards.ts'
import { installObservers } from './observers.ts'
import { activeScope, ownFlow } from './scope.ts'
import type { Timer } from './timers.ts'

let installed = false

export function installHooks(): void {
  if (installed) return
  installed = true
  createHook({
    init(_id, type, _trigger, resource) {
      if (type === 'Timeout') activeScope()?.timers.started(resource as Timer)
    },
  }).enable()
  promiseHooks.onInit((promise, parent) => activeScope()?.timers.promised(promise, parent))
  divertErrors()
  watchRaces()
  installObservers()
}

/** Nothing else tells the loser of a race, which a step may leave behind, from a function that nothing awaits. */
function watchRaces(): void {
  for (const method of ['race', 'any', 'all'] as const) {
    const original = Promise[method] as (this: unknown, values: Iterable<unknown>) => Promise<unknown>
    function watched(this: unknown, values: Iterable<unknown>): Promise<unknown> {
      const scope = activeScope()
      if (!scope || this !== Promise || !values?.[Symbol.iterator]) return original.call(this, values)
      const given = [...values]
      if (method !== 'all') scope.timers.raced(given)
      const arms = given.map(value => Promise.resolve(value))
      if (!scope.isStep) return original.call(this, arms)
      scope.guards.raceStarted(method, arms)
      scope.races.started(method, given, arms)
      // The caller can go on beside an arm that reads a checkpoint.
      if (method !== 'all') ownFlow()
      return original.call(this, arms)
    }
    Object.defineProperty(Promise, method, { value: watched })
  }
}

/**
 * One step's error must not end the process with all other steps, and the end of an execution rejects promises that
 * its code has not awaited yet. A listener would not do: it cannot keep the event from others, such as a test runner's.
 */
function divertErrors(): void {
  const owners = new WeakMap<object, Guards>()
  const emit = process.emit.bind(process) as (event: string, ...args: unknown[]) => boolean
  process.emit = ((event: string, ...args: unknown[]) => {
    if (event === 'rejectionHandled' && owners.get(args[0] as object)?.unhandled.delete(args[0] as object)) return true
    const thrower = event === 'uncaughtException' && activeScope()
    // Under the defaults 0.5, a program's own listener still decides.
    if (thrower && (thrower.has('failsAtUnhandledErrors') || process.listenerCount(event) === 0)) {
      thrower.failInCallback(args[0])
      return true
    }
    const guards = event === 'unhandledRejection' && activeScope()?.guards
    if (!guards) return emit(event, ...args)
    const [reason, promise] = args as [unknown, object]
    owners.set(promise, guards)
    guards.unhandled.set(promise, reason)
    return true
  }) as typeof process.emit
}
