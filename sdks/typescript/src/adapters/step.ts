// One execution of an adapter's step, as the framework's tools and clients reach it.

import { AsyncLocalStorage } from 'node:async_hooks'
import type { Context } from '../context.ts'
import { argumentsOf } from '../effects.ts'
import { fromWire } from '../failures.ts'
import { adapterChecks } from '../models.ts'
import { currentFlow, currentScope } from '../scope.ts'
import { ChangeError } from '../snapshots.ts'
import { namesIn, toolRequester } from '../tools.ts'
import { record, restore, withDates } from '../values.ts'
import type { Declarations, DurableOptions } from './options.ts'

/** The function of a framework's tool. `answer` names what the framework gets instead of an error that the function then throws. */
export type ToolFunction = (call: { signal: AbortSignal; answer(output: unknown): void }) => unknown

/** Begins to watch a call of a tool. The result is called after the function, and names a place that it must not have changed. */
export type Watch = (tool: string, context: unknown) => () => string | undefined

export const steps = new AsyncLocalStorage<AdaptedStep>()

export class AdaptedStep {
  readonly ctx: Context
  readonly options: DurableOptions
  /** The objects in the framework's context that belong to the whole application. */
  readonly shared = new Set<unknown>()
  /** The context that the agent was built on, which any of its tools may change. */
  builtOn: unknown
  /** Returns what the conversation would keep if the turn ended now. It is not set for a run or an agent without state. */
  interimState: (() => object) | undefined
  /** The places whose changes neither a replay nor the next turn would have. */
  readonly watches: Watch[] = []
  readonly #start = currentScope().start
  readonly #declarations: Declarations
  #separator = ''
  #hasPublished = false

  constructor(ctx: Context, options: DurableOptions, declarations: Declarations) {
    this.ctx = ctx
    this.options = options
    this.#declarations = declarations
    adapterChecks.set(currentScope(), options.check)
    for (const name of declarations.keys()) this.#requester(name)
    this.allow(options.unrecorded ?? [])
  }

  /** Lets a model be offered these names, although their calls are not recorded. */
  allow(names: Iterable<string>): void {
    for (const name of names) namesIn(this.#start).wrapped.add(name)
  }

  isRecorded(tool: string): boolean {
    return this.#declarations.has(tool)
  }

  /** Makes a model's call of a recorded tool. It returns or throws what the framework would have got from the function. */
  async call(
    { name, timeoutMs }: { name: string; timeoutMs?: number | undefined },
    args: unknown,
    context: unknown,
    code: ToolFunction,
  ): Promise<unknown> {
    const contexts = { roots: [context, this.builtOn], shared: this.shared, isDeclared: this.options.context !== undefined }
    const request = this.#requester(name, timeoutMs)
    const { value, text, error, notes } = await request(
      currentScope(this.#start),
      argumentsOf(args) ?? {},
      contexts,
      async ({ signal }) => {
        const { notes } = currentScope()
        const answer = (output: unknown) => void (notes.output = record([output]))
        const result = await this.#watched(name, context, () => code({ signal, answer }))
        // A recorded result cannot be undefined, which a framework writes differently from null.
        if (result === undefined) answer(result)
        const dated = datedOutput(result)
        if (dated) notes.output = dated
        return result
      },
    ).catch(endScope)
    if (notes?.output) return (restore(notes.output) as unknown[])[0]
    if (error) throw fromWire(error)
    return text ?? value
  }

  /** Asks a person about a call for which the framework has interrupted its run. */
  approve(name: string, args: unknown, callId: string | undefined): Promise<boolean> {
    return currentScope(this.#start).request('approve', { name, args: argumentsOf(args) ?? {}, callId })
  }

  /** Publishes a part of the model's text. */
  publish(text: string): void {
    if (!text) return
    this.ctx.publish(this.#separator + text)
    this.#separator = ''
    this.#hasPublished = true
  }

  /** Sets the next text apart from what has been published. */
  endParagraph(): void {
    if (this.#hasPublished) this.#separator = '\n\n'
  }

  async #watched(name: string, context: unknown, code: () => unknown): Promise<unknown> {
    const [{ notes, unrecorded }, checks] = [currentScope(), this.watches.map(watch => watch(name, context))]
    try {
      return await code()
    } finally {
      const place = checks.map(check => check()).find(Boolean)
      if (place) unrecorded.changed = `The tool '${name}' has changed ${place}`
      const state = this.#declarations.get(name)!.effectClass === 'pure' ? undefined : this.#interimState()
      if (state) notes.conversationState = state
    }
  }

  /** The conversation keeps this state if an effect stands and its turn does not complete. The turn's end reports one that cannot be kept. */
  #interimState(): object | undefined {
    try {
      return this.interimState?.()
    } catch (error) {
      if (error instanceof ChangeError) return undefined
      throw error
    }
  }

  /** Also lists the tool for the step's model calls. */
  #requester(name: string, timeoutMs?: number) {
    const { effectClass, terms, isAlwaysAsked } = this.#declarations.get(name)!
    return toolRequester<any>(name, effectClass, { timeoutMs, ...terms }, this.#start, isAlwaysAsked)
  }
}

/** A framework gets a function's dates as dates. A result that cannot be written is reported when it is recorded. */
function datedOutput(result: unknown): unknown {
  try {
    return withDates(record([result]))
  } catch {
    return undefined
  }
}

/** Ends the step, or the enclosing function, with an error. The framework never learns of it, because it would go on. */
export function endScope(error: unknown): Promise<never> {
  const { scope, signal } = currentFlow()
  if (signal.aborted) return Promise.reject(error)
  scope.endWith(error)
  return new Promise(() => {})
}
