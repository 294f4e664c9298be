// Wraps a function as a tool whose calls are effects, for any agent framework.

import { functionsOf, milliseconds, supplyFacts, toolMembers } from './effects.ts'
import type { EffectCall, EffectClass, EffectOptions, Fact } from './effects.ts'
import type { Plain } from './json.ts'
import type { StartMessage } from './protocol.ts'
import { afterEffect, read } from './results.ts'
import { mistake, type Scope } from './scope.ts'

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

/** The names of the program's wrapped tools. A framework that answers a call of one has not run its function. */
export const wrappedTools = new Set<string>()

const guardedInProgram = new Set<string>()
const guardedInSteps = new WeakMap<StartMessage, Set<string>>()

/** Returns the set for the names of a step's tools that have a guard or an approval, or else that of the tools at module level. */
export function guardedIn(start: StartMessage | undefined): Set<string> {
  if (!start) return guardedInProgram
  if (!guardedInSteps.has(start)) guardedInSteps.set(start, new Set())
  return guardedInSteps.get(start)!
}

/** Checks the tool's options, and returns the function that makes its requests. */
export function toolCaller<Args, T>(
  name: string,
  effectClass: EffectClass,
  call: (args: Args, call: ToolCall) => T | PromiseLike<T>,
  { approval = false, assignee, default: fallback, ...options }: ToolOptions<Args>,
  start: StartMessage | undefined,
): (scope: Scope, args: Args, injected: unknown[]) => Promise<Plain<T> | string> {
  if (typeof call !== 'function') throw mistake(`The tool '${name}' takes a function as its third argument.`)
  const tool = toolMembers(name, effectClass, options)
  wrappedTools.add(name)
  if (approval !== false || options.requires) guardedIn(start).add(name)
  const terms = { assignee, default: fallback && { ...fallback, afterMs: milliseconds(fallback.afterMs) } }
  return async (scope, args, injected) => {
    scope.guards.toolCalled(name, options.scope ?? [], args)
    const members = { tool, args, approval: approval === false ? undefined : { ...terms, needed: isNeeded(name, approval, args) } }
    const functions = functionsOf(effect => call(args, { ...effect, injected }))
    const pending = scope.open<{ text?: string; value?: unknown }>('tool', members, { functions })
    const result = await pending.result
    return result.text ?? afterEffect(scope, () => supplyFacts(pending, options, read(scope, result.value ?? null) as Plain<T>))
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
