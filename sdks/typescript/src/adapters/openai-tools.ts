// Records the calls of a function tool of OpenAI Agents.
//
// `tool()` hides its function inside `invoke`, which also parses the arguments and turns every error into a text. The journal needs both
// facts: invalid arguments must not count as an effect, and an error decides about retries and doubt. The framework has no public way to
// learn them, so `parse` and `start` rely on how `invoke` is built, and `requireKnownInvoke` tests that before any tool is called.

import { inspect } from 'node:util'
import { promiseHooks } from 'node:v8'
import { RunContext, tool, ToolTimeoutError, type FunctionTool } from '@openai/agents'
import { PermanentFailure } from '../errors.ts'
import { steps, type ToolFunction } from './step.ts'

export type AnyFunctionTool = FunctionTool<any, any, any>
type Details = Parameters<AnyFunctionTool['invoke']>[2]

const PARSED_INPUT = 'openai.agents.functionToolParsedInputCallback'
const NO_TIMER = 'functionToolTimeoutAlreadyEnforced'
const PROBE_ERROR = new Error('The probe has failed, as it should.')

let probeCalls = 0
const probe = tool({
  name: 'probe',
  description: '',
  parameters: { type: 'object', properties: {}, required: [], additionalProperties: false },
  execute: async () => (probeCalls++, Promise.reject(PROBE_ERROR)),
}) as AnyFunctionTool

let verdict: Promise<void> | undefined
const copies = new WeakMap<AnyFunctionTool, AnyFunctionTool>()

/** Fails unless the installed release of the framework builds `invoke` as this module expects. */
export function requireKnownInvoke(): Promise<void> {
  return (verdict ??= (async () => {
    const context = new RunContext()
    const parses = parse(probe, context, '{}') && !parse(probe, context, '{') && probeCalls === 0
    const { output, inner } = start(probe, context, '{}', {})
    await output.catch(() => {})
    if (!parses || (await inner?.catch((error: unknown) => error)) !== PROBE_ERROR)
      throw new PermanentFailure('This release of @openai/agents calls its tools in a way that the adapter does not know. Use 0.20.')
  })())
}

/** Returns a copy of the tool whose calls the running step records. The copy stays the same, because a resumed run compares it. */
export function recorded(original: AnyFunctionTool): AnyFunctionTool {
  if (copies.has(original)) return copies.get(original)!
  const isBuilt = String(original.invoke) === String(probe.invoke)
  const invoke: AnyFunctionTool['invoke'] = async (context, input, details) => {
    // The framework answers invalid arguments itself, without calling the function.
    if (isBuilt && !parse(original, context, input)) return original.invoke(context, input, details)
    const call: ToolFunction = async ({ signal, answer }) => {
      const own = copyWith(details ?? {}, { signal: details?.signal ? AbortSignal.any([signal, details.signal]) : signal })
      if (!isBuilt) return original.invoke(context, input, own)
      const { output, inner } = start(original, context, input, own)
      await output.then(
        text => inner!.catch(() => answer(text)),
        () => {},
      )
      return inner
    }
    return steps.getStore()!.call(original, argumentsIn(input), context.context, call)
  }
  // The runner parses the arguments for a predicate only if the tool has its original `invoke`.
  const needsApproval: AnyFunctionTool['needsApproval'] = (context, args, callId) =>
    original.needsApproval(context, (parse(original, context, JSON.stringify(args))?.value ?? args) as never, callId)
  const hasPredicate = isBuilt && !hasFixedApproval(original)
  // The engine enforces the time limit, because a real timer would also count retries and suspensions.
  const copy = copyWith(original, { invoke, timeoutMs: undefined, ...(hasPredicate && { needsApproval }) })
  copies.set(original, copy).set(copy, copy)
  return copy
}

/** Whether the tool was made with `needsApproval: true`. The framework has turned that into a function whose promise is settled at once. */
export function isAlwaysAsked(target: AnyFunctionTool): boolean {
  return hasFixedApproval(target) && /^Promise \{\s*true\b/.test(inspect(target.needsApproval(new RunContext(), {}), { colors: false }))
}

function hasFixedApproval(target: AnyFunctionTool): boolean {
  return String(target.needsApproval) === String(probe.needsApproval)
}

/** Returns a model's arguments as JSON, or as their text if they are none. */
export function argumentsIn(input: string | undefined): unknown {
  try {
    return JSON.parse(input || '{}')
  } catch {
    return input
  }
}

/** Returns the arguments as the function would get them, or undefined if they are invalid. It ends `invoke` before the function. */
function parse(target: AnyFunctionTool, context: RunContext<any>, input: string): { value: unknown } | undefined {
  let parsed: { value: unknown } | undefined
  // After a timeout, `invoke` passes an error on instead of calling the tool's `errorFunction`.
  const signal = AbortSignal.abort(new ToolTimeoutError({ toolName: target.name, timeoutMs: 1 }))
  const stop = (value: unknown) => {
    parsed = { value }
    throw signal.reason
  }
  const details = new Proxy(
    {},
    { get: (_, key) => (key === 'signal' ? signal : isSymbol(key, PARSED_INPUT) ? stop : isSymbol(key, NO_TIMER)) },
  )
  target.invoke(context, input, details).catch(() => {})
  return parsed
}

/** Invokes a tool. `inner` is the promise of its function's own result or error: the last one that `invoke` subscribes to at once. */
function start(target: AnyFunctionTool, context: RunContext<any>, input: string, details: Details) {
  let inner: Promise<unknown> | undefined
  const stop = promiseHooks.onInit((_, parent) => void (inner = parent ?? inner))
  try {
    const output: Promise<unknown> = target.invoke(context, input, details)
    return { output, inner }
  } finally {
    stop()
  }
}

function isSymbol(key: string | symbol, description: string): true | undefined {
  return (typeof key === 'symbol' && key.description === description) || undefined
}

/** The framework keeps some of its data in members that are not enumerable. */
function copyWith<T extends object>(original: T, members: Partial<T>): T {
  const descriptors = { ...Object.getOwnPropertyDescriptors(original), ...Object.getOwnPropertyDescriptors(members) }
  return Object.create(Object.getPrototypeOf(original), descriptors)
}
