import { isDeepStrictEqual } from 'node:util'
import { encode, type JsonObject } from './json.ts'
import type { StartMessage } from './protocol.ts'
import { parseRecorded } from './recorded.ts'
import type { Schema } from './schema.ts'
import { currentScope } from './scope.ts'

interface Stored {
  key: string
  turn: number
  storedBytes?: number
  limitBytes?: number
  history: unknown[]
  interrupted: { index: number; input: unknown }[]
}

const LIMIT_OF_OLDER_GATEWAYS = 8 * 1024 * 1024

/** What the earlier turns have left. This turn's changes are stored only if it completes. */
export class Conversation {
  readonly key: string
  readonly turn: number
  /** The size of the history that the earlier turns have left. This turn's changes do not count. */
  readonly storedBytes: number
  /** The size above which the history is full. A turn that adds to it then fails before it calls a model. */
  readonly limitBytes: number
  readonly #start: StartMessage
  #items: unknown[]
  #interrupted: Stored['interrupted']

  constructor(start: StartMessage) {
    const stored = start.conversation as Stored
    this.key = stored.key
    this.turn = stored.turn
    // An older gateway reports no size, and stores each text twice.
    this.storedBytes = stored.storedBytes ?? 2 * Buffer.byteLength(encode(stored.history))
    this.limitBytes = stored.limitBytes ?? LIMIT_OF_OLDER_GATEWAYS
    this.#start = start
    this.#items = stored.history
    this.#interrupted = stored.interrupted
  }

  /**
   * Returns a copy of the items, in the JSON of your client or framework. A turn that has failed after an act, or was
   * interrupted, appears as items with `role` and `content`.
   */
  history<Item = JsonObject>(): Item[] {
    return cloneOf(this.#items) as Item[]
  }

  /** Adds items to the history. Call it in the agent's own code, not in a tool or an effect. */
  append(...items: object[]): void {
    this.#change(this.#items.length, copyOf(items))
  }

  /** Replaces the history, for example with the list that a framework returns, or with a summary. */
  replace(items: readonly object[]): void {
    const copy = copyOf(items)
    const differing = copy.findIndex((item, index) => !isDeepStrictEqual(item, this.#items[index]))
    const keep = differing < 0 ? copy.length : differing
    this.#change(keep, copy.slice(keep))
  }

  /**
   * Replaces the placeholders of interrupted turns. Call it before you use the history.
   * @param textOf Gets a turn's input as JSON, and returns the user's message as a model may see it.
   */
  includeInterrupted<Input>(textOf: (input: Input) => string): void {
    if (this.#interrupted.length === 0) return
    const texts = new Map(this.#interrupted.map(({ index, input }) => [index, textOf(input as Input)]))
    currentScope(this.#start).notify('interrupted', { texts: [...texts.values()] })
    for (const [index, content] of texts) this.#items[index] = { ...(this.#items[index] as object), content }
    this.#interrupted = []
  }

  /** Returns the conversation's state, or null: one value of up to 32 KB as JSON. Tools may read and set it too. */
  async state<T>(schema: Schema<T, unknown>): Promise<T | null> {
    const value = await currentScope(this.#start).immediate('state')
    return value === null ? null : parseRecorded(schema, value, "The conversation's state")
  }

  /** Changes the state. Null clears it. */
  setState(value: unknown): void {
    currentScope(this.#start).notify('setState', { value: value ?? null })
  }

  #change(keep: number, items: unknown[]): void {
    currentScope(this.#start).notify('history', { keep: keep < this.#items.length ? keep : undefined, items })
    this.#items = [...this.#items.slice(0, keep), ...items]
    this.#interrupted = this.#interrupted.filter(({ index }) => index < keep)
  }
}

/** Unlike `structuredClone`, it shares the strings, which are most of a history. */
function cloneOf(json: unknown): unknown {
  if (typeof json !== 'object' || json === null) return json
  return Array.isArray(json) ? json.map(cloneOf) : Object.fromEntries(Object.entries(json).map(([name, value]) => [name, cloneOf(value)]))
}

/** This turn sees the items as later turns will. */
function copyOf(items: readonly object[]): unknown[] {
  if (items.some(item => Array.isArray(item))) {
    throw new TypeError('An item of the history is an array. Spread it: append(...items).')
  }
  return JSON.parse(encode(items)) as unknown[]
}
