// Functions that judge a model's answer before its client gets it.

import { PermanentFailure } from './errors.ts'
import type { CallMessage } from './protocol.ts'

/** A model's final answer, as a check gets it. */
export interface ModelAnswer {
  /** For structured output, this is the JSON. */
  text: string
  /** The model that has answered, as its provider names it. */
  model?: string | undefined
  /** `stop`, `length`, `content_filter`, or `tool_calls` for structured output as a tool. */
  finishReason: string
  /** The name of the framework's agent that has asked, under an adapter. */
  agent?: string | undefined
}

/** Returns what is wrong with the answer, for the model to read, or nothing to accept it. The signal fires when the check is too late. */
export type AnswerCheck = (answer: ModelAnswer, call: { signal: AbortSignal }) => Verdict | PromiseLike<Verdict>

type Verdict = string | null | undefined | void

/** The options of `ctx.model`. */
export interface CheckOptions {
  /** Judges each final answer. After a rejected one, the model is told why and asked once more, and then its fallback. */
  check?: AnswerCheck | undefined
}

/** Returns the function that the gateway calls with each answer. The first problem counts. */
export function judging(checks: readonly AnswerCheck[]) {
  return async ({ value }: CallMessage, signal: AbortSignal): Promise<{ fault?: string }> => {
    for (const check of checks) {
      const result: unknown = await check(value as ModelAnswer, { signal })
      if (typeof result === 'string' && result.trim()) return { fault: result }
      if (result === undefined || result === null) continue
      const shown = typeof result === 'boolean' || typeof result === 'string' ? JSON.stringify(result) : `a value of type ${typeof result}`
      throw new PermanentFailure(`The check of a model's answer has returned ${shown}. Return the problem as a text, or nothing.`)
    }
    return {}
  }
}
