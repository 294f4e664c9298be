// Records what a tool's function changes in its framework's context, and makes those changes when its result arrives.

import { EffectFailure } from './errors.ts'
import { encode, type JsonObject } from './json.ts'
import { afterEffect, written } from './results.ts'
import { currentScope, mistake, type Scope } from './scope.ts'
import { ChangeError, Snapshot, type Change } from './snapshots.ts'
import { restore } from './values.ts'

const MAX_CHANGE_BYTES = 4 * 1024 * 1024

/** The objects that a framework gives to a tool's function. */
export interface Contexts {
  roots: readonly unknown[]
  /** The objects below them that belong to the whole application. */
  shared?: ReadonlySet<unknown>
  /** Whether the application has made them, so that they are state even while they are empty. */
  isDeclared?: boolean
}

/** What a tool's request needs for its contexts. `watch` runs one try of its function. */
export interface ContextCall {
  isStateful: boolean
  watch(code: () => Promise<unknown>): Promise<unknown>
}

/** A call between its request and its result. */
interface Holder {
  objects: Set<object>
  /** Set if the call has locked its objects. */
  ended: Promise<void> | undefined
  isAlone: boolean
}

const holders = new WeakMap<Scope, Set<Holder>>()

/** Finds the user's context in the further arguments of OpenAI Agents and the AI SDK. */
export function contextsIn(injected: readonly unknown[]): unknown[] {
  type Argument = { context?: unknown; experimental_context?: unknown } | null | undefined
  return (injected as Argument[]).flatMap(argument => [argument?.context, argument?.experimental_context]).filter(Boolean)
}

/** Makes a tool's request. The step's code sees a function's changes from its result on, live as in a replay. */
export async function withContexts<Outcome extends { notes?: JsonObject | undefined }>(
  scope: Scope,
  tool: string,
  { roots, shared, isDeclared }: Contexts,
  request: (call: ContextCall) => Promise<Outcome>,
): Promise<Outcome> {
  const snapshot = () => new Snapshot(roots, shared)
  if (!scope.has('restoresToolContexts')) return request({ isStateful: false, watch: code => reportChanges(tool, snapshot(), code) })

  const [first, ended] = [snapshot(), Promise.withResolvers<void>()]
  const isStateful = first.hasData || (isDeclared === true && first.objects.length > 0)
  const holder: Holder = { objects: new Set(first.objects), ended: isStateful ? ended.promise : undefined, isAlone: true }
  const open = holders.get(scope) ?? holders.set(scope, new Set()).get(scope)!
  const earlier = [...open].filter(other => first.objects.some(object => other.objects.has(object)))
  for (const other of earlier) if (!other.ended || !isStateful) other.isAlone = holder.isAlone = false
  open.add(holder)

  let hasChanges = false
  async function watch(code: () => Promise<unknown>): Promise<unknown> {
    const [before, call] = [snapshot(), currentScope()]
    try {
      // The result may be a part of the context, which is put back.
      const result = await code()
      return before.hasChanged ? restore(JSON.parse(encode([written(result)]))[0]) : result
    } finally {
      hasChanges = before.hasChanged && noteChanges(call, tool, before, holder.isAlone)
      if (hasChanges) before.putBack()
    }
  }
  function requireDelivered(outcome?: Outcome): void {
    if (hasChanges && !outcome?.notes?.changes) scope.unrecorded.note(lostChange(tool, 'its call has ended without that change'))
  }

  try {
    if (isStateful) for (const other of earlier) await other.ended
    const outcome = await request({ isStateful, watch }).catch((error: unknown) => {
      if (error instanceof EffectFailure) requireDelivered()
      throw error
    })
    requireDelivered(outcome)
    const changes = outcome.notes?.changes as Change[] | undefined
    if (changes)
      afterEffect(scope, () => withCause(`The changes of the tool '${tool}' do not fit its context`, () => snapshot().apply(changes)))
    return outcome
  } finally {
    open.delete(holder)
    ended.resolve()
  }
}

/** Turns a `ChangeError` into the step's failure. */
export function withCause<T>(problem: string, code: () => T): T {
  try {
    return code()
  } catch (error) {
    throw error instanceof ChangeError ? mistake(`${problem}: ${error.message}.`) : error
  }
}

/** Returns whether the changes can be recorded. */
function noteChanges(call: Scope, tool: string, before: Snapshot, isAlone: boolean): boolean {
  try {
    if (!isAlone)
      throw new ChangeError('it ran beside another call, because the context had no data yet. Give the context its members at the start')
    const changes = before.changes()
    if (Buffer.byteLength(JSON.stringify(changes)) > MAX_CHANGE_BYTES)
      throw new ChangeError(`the change has over ${MAX_CHANGE_BYTES} bytes`)
    call.notes.changes = changes
    return true
  } catch (error) {
    if (!(error instanceof ChangeError)) throw error
    call.unrecorded.changed = lostChange(tool, error.message)
    return false
  }
}

async function reportChanges(tool: string, before: Snapshot, code: () => Promise<unknown>): Promise<unknown> {
  const call = currentScope()
  try {
    return await code()
  } finally {
    if (before.hasChanged) call.unrecorded.changed = lostChange(tool, 'only the defaults 0.7 record such a change')
  }
}

function lostChange(tool: string, cause: string): string {
  return (
    `The tool '${tool}' has changed its framework's context, and a replay cannot restore that: ${cause}. ` +
    'Keep only plain data there, or assign the value outside the wrapped function. If the loss is harmless, wrap the tool in ctx.unrecorded(() => ...).'
  )
}
