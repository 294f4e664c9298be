// Wraps a function as a tool whose calls are effects, for any agent framework.

import { functionsOf, milliseconds, supplyFacts, toolMembers } from './effects.ts'
import type { EffectCall, EffectClass, EffectOptions, Fact } from './effects.ts'
import type { JsonObject, Plain } from './json.ts'
import type { DeliveredError, StartMessage } from './protocol.ts'
import { afterEffect, isGenerator, lastValueOf, read } from './results.ts'
import { mistake, ownFlow, type Scope } from './scope.ts'
import { contextsIn, withContexts, type Contexts } from './tool-contexts.ts'

/** The compiler first checks the options without knowing the arguments. */
type PathOf<Name extends string> = [Name] extends [never] ? string : Name | `${Name}.${string}`

/** What the function of a tool gets after its arguments. */
export interface ToolCall extends EffectCall {
  /** The further arguments with which the framework has called the tool, such as its run context. They are not recorded. */
  injected: readonly unknown[]
}

export interface ToolOptions<Args> extends EffectOptions {
  /** The names of the arguments that tell one effect of a step from another. */
  scope?: readonly NoInfer<PathOf<keyof Args & string>>[]
  /** The trusted fact that a call's arguments must match. */
  requires?: Fact<NoInfer<PathOf<keyof Args & string>>>
  /** Whether a person must approve a call first. Only a predicate that returns false spares a call the question. */
  approval?: boolean | ((args: Args) => boolean)
  /** Who should answer that question. */
  assignee?: string
  /** The time after which the question gets an answer by itself, and that answer. */
  default?: { afterMs: number; answer: boolean }
}

/** What a tool's function returns. The result of a generator is its last value. */
export type ToolReturn<T> = T | PromiseLike<T> | AsyncGenerator<T> | Generator<T>

/** The end of a tool's call: the function's `value`, or a `text` for the model, with the `error` of a function that has failed. */
export interface ToolOutcome {
  value?: unknown
  text?: string
  error?: DeliveredError
  notes?: JsonObject
}

/** The names of all wrapped tools, of those that have a guard or an approval, and of those that `lacksScope` finds. */
type ToolNames = Record<'wrapped' | 'guarded' | 'unscoped', Set<string>>

const noNames = (): ToolNames => ({ wrapped: new Set(), guarded: new Set(), unscoped: new Set() })
const atModuleLevel = noNames()
const inSteps = new WeakMap<StartMessage, ToolNames>()

/** Returns the sets for the names of a step's tools, or else for those at module level. */
export function namesIn(start: StartMessage | undefined): ToolNames {
  if (!start) return atModuleLevel
  if (!inSteps.has(start)) inSteps.set(start, noNames())
  return inSteps.get(start)!
}

/** Returns the names that count for a step's model calls. Another step may have wrapped a different function under one name. */
export function toolsKnownTo(start: StartMessage | undefined): JsonObject {
  const own = namesIn(start)
  const listOf = (...names: string[]) => (names.length > 0 ? [...new Set(names)] : undefined)
  return {
    wrappedTools: listOf(...atModuleLevel.wrapped, ...own.wrapped),
    guardedTools: listOf(...atModuleLevel.guarded, ...own.guarded),
    unscopedTools: listOf(...[...atModuleLevel.unscoped].filter(name => !own.wrapped.has(name)), ...own.unscoped),
  }
}

/** Whether nothing says which of a tool's calls are the same effect. That matters only if it has parameters. */
export function lacksScope(effectClass: EffectClass, { scope, key, once, everyCall, approval }: ToolOptions<any>): boolean {
  const isDeclared = Boolean(scope?.length || key !== undefined || once || everyCall)
  return effectClass !== 'pure' && effectClass !== 'idempotent' && !isDeclared && approval !== true
}

/** Checks a tool's options, and returns those of its effect. */
export function effectOf<Args>(name: string, effectClass: EffectClass, options: ToolOptions<Args>): JsonObject {
  const own = Object.entries(options).filter(([option]) => !['approval', 'assignee', 'default'].includes(option))
  return toolMembers(name, effectClass, Object.fromEntries(own))
}

/**
 * Lists a tool for the model calls of its step, and returns the function that makes its requests.
 * @param isAlwaysAsked Whether its framework asks for an approval of each call.
 */
export function toolRequester<Args>(
  name: string,
  effectClass: EffectClass,
  given: ToolOptions<Args>,
  start: StartMessage | undefined,
  isAlwaysAsked = false,
): (scope: Scope, args: Args, contexts: Contexts, call: (effect: EffectCall) => unknown) => Promise<ToolOutcome> {
  const { approval = false, assignee, default: fallback, ...options } = given
  const tool = effectOf(name, effectClass, given)
  const names = namesIn(start)
  names.wrapped.add(name)
  if (approval !== false || options.requires || isAlwaysAsked) names.guarded.add(name)
  if (!isAlwaysAsked && lacksScope(effectClass, given as ToolOptions<any>)) names.unscoped.add(name)
  else names.unscoped.delete(name)
  const terms = { assignee, default: fallback && { ...fallback, afterMs: milliseconds(fallback.afterMs) } }
  return async (scope, args, contexts, call) => {
    scope.guards.toolCalled(name, options.scope ?? [], args)
    return withContexts(scope, name, contexts, async ({ isStateful, watch }) => {
      const needed = approval === false ? undefined : { ...terms, needed: isNeeded(name, approval, args) }
      const functions = functionsOf(effect =>
        watch(async () => {
          const result = await call(effect)
          return isGenerator(result) ? lastValueOf(result) : result
        }),
      )
      const pending = scope.open<ToolOutcome>('tool', { tool, args, approval: needed, stateful: isStateful || undefined }, { functions })
      const outcome = await pending.result
      if (typeof outcome.text === 'string') return outcome
      return { notes: outcome.notes, value: afterEffect(scope, () => supplyFacts(pending, options, read(scope, outcome.value ?? null))) }
    })
  }
}

/** Like `toolRequester`, for a function that gets its framework's further arguments. */
export function toolCaller<Args, T>(
  name: string,
  effectClass: EffectClass,
  call: (args: Args, call: ToolCall) => ToolReturn<T>,
  options: ToolOptions<Args>,
  start: StartMessage | undefined,
): (scope: Scope, args: Args, injected: unknown[]) => Promise<Plain<T> | string> {
  if (typeof call !== 'function') throw mistake(`The tool '${name}' takes a function as its third argument.`)
  const request = toolRequester(name, effectClass, options, start)
  const isAllowed = ownFlow()?.allowsUnrecorded
  return async (scope, args, injected) => {
    const roots = isAllowed || ownFlow()?.allowsUnrecorded ? [] : contextsIn(injected)
    const { text, value } = await request(scope, args, { roots }, effect => call(args, { ...effect, injected }))
    return text ?? (value as Plain<T>)
  }
}

function isNeeded<Args>(name: string, approval: true | ((args: Args) => boolean), args: Args): boolean {
  try {
    return approval === true || (approval(args) as unknown) !== false
  } catch (error) {
    console.error(`The approval predicate of ${name} has failed, so a person decides on the call.`, error)
    return true
  }
}
