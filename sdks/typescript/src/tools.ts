// Wraps a function as a tool whose calls are effects, for any agent framework.

import { functionsOf, milliseconds, supplyFacts, toolMembers } from './effects.ts'
import type { EffectCall, EffectClass, EffectOptions, Fact } from './effects.ts'
import type { Plain } from './json.ts'
import type { StartMessage } from './protocol.ts'
import { afterEffect, read } from './results.ts'
import { activeScope, mistake, ownFlow, type Scope } from './scope.ts'
import { watchContexts } from './unrecorded.ts'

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

/** The names of all wrapped tools, and of those that have a guard or an approval. */
interface ToolNames {
  wrapped: Set<string>
  guarded: Set<string>
}

const atModuleLevel: ToolNames = { wrapped: new Set(), guarded: new Set() }
const inSteps = new WeakMap<StartMessage, ToolNames>()

/** Returns the sets for the names of a step's tools, or else for those at module level. */
export function namesIn(start: StartMessage | undefined): ToolNames {
  if (!start) return atModuleLevel
  if (!inSteps.has(start)) inSteps.set(start, { wrapped: new Set(), guarded: new Set() })
  return inSteps.get(start)!
}

/** Returns the names that count for a step. Another step may have wrapped a different function under one name. */
export function knownTo(start: StartMessage | undefined, kind: keyof ToolNames): string[] | undefined {
  const names = new Set([...atModuleLevel[kind], ...namesIn(start)[kind]])
  return names.size > 0 ? [...names] : undefined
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
  namesIn(start).wrapped.add(name)
  if (approval !== false || options.requires) namesIn(start).guarded.add(name)
  const terms = { assignee, default: fallback && { ...fallback, afterMs: milliseconds(fallback.afterMs) } }
  const isAllowed = ownFlow()?.allowsUnrecorded
  return async (scope, args, injected) => {
    scope.guards.toolCalled(name, options.scope ?? [], args)
    const members = { tool, args, approval: approval === false ? undefined : { ...terms, needed: isNeeded(name, approval, args) } }
    const watched = isAllowed || ownFlow()?.allowsUnrecorded ? [] : injected
    const functions = functionsOf(async effect => {
      const hasChanged = watchContexts(watched)
      try {
        return await call(args, { ...effect, injected })
      } finally {
        if (hasChanged()) activeScope()?.unrecorded.changedContext(name)
      }
    })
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
