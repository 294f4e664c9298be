// Follows one run.

import { parse, type Schema } from '../schema.ts'
import { eventsOf, known, pause, PAUSE_MS, segment, withDates, type Abortable, type Api } from './api.ts'
import { RunFailed, type FeedEvent, type Question, type RunState, type Wait } from './types.ts'

const WAIT_SECONDS = 25
const LAST_READ_MS = 2000

export interface WaitOptions extends Abortable {
  /** Ends the wait with a `TimeoutError` whose message says what the run waits for. The run goes on. */
  timeoutMs?: number
}

/** A run of the caller. Limit any wait with `timeoutMs` or a signal, neither of which cancels the run. */
export class RunHandle<Out = unknown> {
  readonly id: string
  readonly #api: Api
  readonly #output: Schema<Out> | undefined
  readonly #path: string
  readonly #logged = new Set<string>()

  constructor(api: Api, id: string, output: Schema<Out> | undefined) {
    this.id = id
    this.#api = api
    this.#output = output
    this.#path = `runs/${segment(id)}`
  }

  /** Returns the run as it is now. */
  state(options: Abortable = {}): Promise<RunState> {
    return this.#read(0, options)
  }

  /** Waits until the run has ended, or has a question that the caller may answer. It logs why a run is held. */
  wait(options: WaitOptions = {}): Promise<RunState> {
    return this.#until(state => state.endedAt !== undefined || state.questions.length > 0, options)
  }

  /**
   * Waits until the run has ended, also while it has questions, and returns its output. It logs why a run is held.
   *
   * @throws RunFailed The run has not completed.
   */
  async result(options: WaitOptions = {}): Promise<Out> {
    const state = await this.#until(state => state.endedAt !== undefined, options)
    if (state.status !== 'completed') throw new RunFailed(state)
    return parse(this.#output, state.output ?? null, `The output of run ${this.id}`)
  }

  /** Returns the last value that the agent has shown under a name, or undefined. Its entry must list the name. */
  async shown<Value = unknown>(name: string, schema?: Schema<Value>, options: Abortable = {}): Promise<Value | undefined> {
    const what = `The state '${name}' of run ${this.id}`
    const shown = await this.#api.json(`${this.#path}/state/${segment(name)}`, known(options, 'signal'), what)
    return shown && parse(schema, shown.value, what)
  }

  /** Answers a question of the run or of a child run. */
  async answer({ runId, stepId, questionId, key }: Question, answer: unknown, options: Abortable = {}): Promise<void> {
    await this.#api.text(`${this.#path}/answers`, { body: { runId, stepId, questionId, key, answer }, ...known(options, 'signal') })
  }

  /** Sends a message to the run. With an id, the call is safe to repeat. */
  async send(name: string, payload: unknown = null, options: Abortable & { id?: string } = {}): Promise<void> {
    const { id = crypto.randomUUID(), signal } = known(options, 'id', 'signal')
    await this.#api.text(`${this.#path}/messages`, { body: { name, id, payload }, signal })
  }

  /** Asks the run to end. It first compensates its completed steps. */
  async cancel(options: Abortable = {}): Promise<void> {
    await this.#api.text(`${this.#path}/cancel`, { body: {}, ...known(options, 'signal') })
  }

  /** Yields the run's feed until its end, optionally after a cursor. A broken stream continues where it was. */
  async *events(options: Abortable & { after?: string } = {}): AsyncGenerator<FeedEvent, void> {
    let { after, signal } = known(options, 'after', 'signal')
    for (;;) {
      const stream = await this.#api.stream(`${this.#path}/events`, { headers: after ? { 'Last-Event-ID': after } : {}, signal })
      if (!stream) return
      for await (const data of eventsOf(stream)) {
        signal?.throwIfAborted()
        const event = withDates<FeedEvent>(JSON.parse(data), 'at')
        after = event.cursor
        yield event
        if (event.kind === 'end') return
      }
      await pause(PAUSE_MS, signal)
    }
  }

  async #until(isReached: (state: RunState) => boolean, options: WaitOptions): Promise<RunState> {
    const { timeoutMs, signal: own } = known(options, 'timeoutMs', 'signal')
    const timeout = timeoutMs === undefined ? undefined : timeoutSignal(timeoutMs)
    const signal = AbortSignal.any([own, timeout].filter(one => one !== undefined))
    let state: RunState | undefined
    try {
      // The API does not return when a run becomes held, so the first requests are short.
      for (let wait = 1; ; wait = Math.min(2 * wait, WAIT_SECONDS)) {
        const againAt = performance.now() + PAUSE_MS
        state = await this.#read(wait, { signal })
        if (isReached(state)) return state
        this.#logHolds(state)
        // The API does not wait if the run has a question, or if too many requests are waiting.
        await pause(Math.max(0, againAt - performance.now()), signal)
      }
    } catch (error) {
      if (!timeout?.aborted || error !== timeout.reason) throw error
    }
    state = await this.#read(0, { signal: AbortSignal.timeout(LAST_READ_MS) }).catch(() => state)
    if (state && isReached(state)) return state
    const reason = state?.waits?.[0] ? ` It waits for ${state.waits[0].text}.` : ''
    throw new DOMException(`Run ${this.id} has not ended.${reason}`, 'TimeoutError')
  }

  #logHolds({ waits = [] }: RunState): void {
    for (const { reason, text, held } of waits) {
      if (!held || this.#logged.has(reason)) continue
      this.#logged.add(reason)
      console.warn(`Run ${this.id} waits for ${text}.`)
    }
  }

  async #read(wait: number, options: Abortable): Promise<RunState> {
    const wire = await this.#api.json(`${this.#path}?wait=${wait}`, known(options, 'signal'), `Run ${this.id}`)
    const state = withDates<RunState>(wire ?? {}, 'acceptedAt', 'endedAt')
    if (state.waits) state.waits = state.waits.map(one => withDates<Wait>(one, 'endsAt'))
    return { ...state, questions: state.questions.map(question => withDates<Question>(question, 'endsAt')) }
  }
}

/** A longer timer would fire at once. */
function timeoutSignal(ms: number): AbortSignal {
  if (!(ms >= 0 && ms < 2 ** 31)) throw new RangeError('timeoutMs must be from 0 to 24 days. Omit it to wait until the run ends.')
  return AbortSignal.timeout(Math.ceil(ms))
}
