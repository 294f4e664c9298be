// For clients, tools and a framework's agents that are defined at module level, and serve whichever step uses them.

import type { CheckOptions } from './checks.ts'
import { contexts, type Context } from './context.ts'
import type { EffectClass } from './effects.ts'
import { CoordinationError } from './errors.ts'
import type { Plain } from './json.ts'
import { modelOptions, type ModelOptions } from './models.ts'
import { callDirectly, directKey, fetchDirectly, isOutside } from './outside.ts'
import { currentScope, mistake } from './scope.ts'
import { toolCaller, type ToolCall, type ToolOptions, type ToolReturn } from './tools.ts'

/** Returns the context of the step whose agent or function is running. */
export function currentContext(): Context {
  const { start } = currentScope()
  const context = start && contexts.get(start)
  if (!context) throw new CoordinationError('The context was used after its step had ended.')
  return context
}

/** Returns the idempotency key of the tool or the effect whose function is running. Outside a worker, it is a fresh key. */
export function currentKey(): string {
  if (isOutside()) return directKey()
  const { key } = currentScope()
  if (!key)
    throw mistake('currentKey() was called outside the function of an effect. List the tool in effects, not in reads or unrecorded.')
  return key
}

/** Returns the options for a model's client, as `ctx.model` does. Outside a worker, the client calls the provider directly. */
export function model(backend: string, options: CheckOptions = {}): ModelOptions {
  const inside = modelOptions(undefined, backend, options)
  const outside: ModelOptions['fetch'] = async (input, init) => {
    if (!options.check) return fetchDirectly(backend, input, init)
    throw new CoordinationError(
      'The model has a check, which only a worker can enforce, so it was not called. Call it in a step, for example under a TestHost.',
    )
  }
  return { ...inside, fetch: (input, init) => (isOutside() ? outside : inside.fetch)(input, init) }
}

/** Wraps a function as the `execute` of a framework's tool, as `ctx.tool` does. Outside a worker, the wrapper just calls it. */
export function tool<Args extends object, T>(
  name: string,
  effectClass: EffectClass,
  call: (args: Args, call: ToolCall) => ToolReturn<T>,
  options: ToolOptions<Args> = {},
): (args: Args, ...injected: unknown[]) => Promise<Plain<T> | string> {
  // Reports a wrong option when the module is loaded.
  toolCaller(name, effectClass, call, options, undefined)
  return (args, ...injected) =>
    isOutside()
      ? (callDirectly(name, options, given => call(args, { ...given, injected })) as Promise<Plain<T> | string>)
      : currentContext().tool(name, effectClass, call, options)(args, ...injected)
}
