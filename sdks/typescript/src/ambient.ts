// For clients, tools and a framework's agents that are defined at module level, and serve whichever step uses them.

import { contexts, type Context } from './context.ts'
import type { EffectClass } from './effects.ts'
import { CoordinationError } from './errors.ts'
import type { Plain } from './json.ts'
import { modelOptions, type ModelOptions } from './models.ts'
import { currentScope } from './scope.ts'
import { toolCaller, type ToolCall, type ToolOptions } from './tools.ts'

/** Returns the context of the step whose agent or function is running. */
export function currentContext(): Context {
  const { start } = currentScope()
  const context = start && contexts.get(start)
  if (!context) throw new CoordinationError('The context was used after its step had ended.')
  return context
}

/** Returns the options for a model's client, as `ctx.model` does. */
export function model(backend: string): ModelOptions {
  return modelOptions(undefined, backend)
}

/** Wraps a function as the `execute` of a framework's tool, as `ctx.tool` does. */
export function tool<Args extends object, T>(
  name: string,
  effectClass: EffectClass,
  call: (args: Args, call: ToolCall) => T | PromiseLike<T>,
  options: ToolOptions<Args> = {},
): (args: Args, ...injected: unknown[]) => Promise<Plain<T> | string> {
  // Reports a wrong option when the module is loaded.
  toolCaller(name, effectClass, call, options, undefined)
  return (args, ...injected) => currentContext().tool(name, effectClass, call, options)(args, ...injected)
}
