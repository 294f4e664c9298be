// Sends requests, and repeats them while the host cannot be reached.

import type { ClientOptions } from '../client.ts'
import { decode, encode, INEXACT, type JsonObject } from '../json.ts'
import { ApiError } from './types.ts'

export const PAUSE_MS = 1000
const SILENCE_MS = 60_000

export interface Abortable {
  /** Ends the call with the signal's reason. The run goes on. */
  signal?: AbortSignal
}

interface Call extends Abortable {
  /** By default, a request with a body is a POST, and any other a GET. */
  method?: 'PUT' | 'DELETE'
  body?: JsonObject
  headers?: Record<string, string>
}

/** Every request that the client makes has a key or an id, so it is safe to repeat. */
export class Api {
  readonly #base: string
  readonly #options: ClientOptions

  constructor(url: string, options: ClientOptions) {
    if (!/^https?:\/\//i.test(url)) throw new TypeError("The host's address must begin with http:// or https://.")
    this.#base = new URL(`${url.replace(/(\/api\/v1)?\/*$/, '')}/api/v1/`).href
    this.#options = options
  }

  text(path: string, call: Call): Promise<string> {
    return this.#send(path, call, response => response.text())
  }

  /** Returns undefined if the API has no content. `what` begins the message for an integer that JavaScript would round. */
  async json(path: string, call: Call, what: string): Promise<JsonObject | undefined> {
    const text = await this.text(path, call)
    const wire = text ? decode(text) : undefined
    if (wire?.inexact) throw new TypeError(`${what} has ${INEXACT}`)
    return wire
  }

  /** Returns null if the API has no content. */
  stream(path: string, call: Call): Promise<ReadableStream<Uint8Array> | null> {
    return this.#send(path, call, async response => (response.status === 204 ? null : response.body))
  }

  async #send<T>(path: string, { body, signal, ...call }: Call, read: (response: Response) => Promise<T>): Promise<T> {
    const { token, patienceMs = 30_000, fetch = globalThis.fetch } = this.#options
    const headers = new Headers(call.headers)
    if (token) headers.set('Authorization', `Bearer ${token}`)
    if (body) headers.set('Content-Type', 'application/json')
    // A redirect would turn a POST into a GET.
    const init = { method: call.method ?? (body ? 'POST' : 'GET'), body: body && encode(body), headers, redirect: 'manual' } as const
    let giveUpAt: number | undefined
    for (;;) {
      const silence = new AbortController()
      const timer = setTimeout(() => silence.abort(new DOMException('The host has not answered.', 'TimeoutError')), SILENCE_MS)
      let error: unknown
      try {
        const response = await fetch(this.#base + path, { ...init, signal: AbortSignal.any([silence.signal, ...(signal ? [signal] : [])]) })
        if (response.ok) return await read(response)
        error = await refusalOf(response)
      } catch (lost) {
        error = lost
      } finally {
        clearTimeout(timer)
      }
      signal?.throwIfAborted()
      const refusal = error instanceof ApiError ? error : undefined
      if (refusal && ![502, 503, 504].includes(refusal.status)) throw error
      const ms = refusal?.retryAfterMs ?? PAUSE_MS
      giveUpAt ??= performance.now() + patienceMs
      if (performance.now() + ms > giveUpAt) throw error
      await pause(ms, signal)
    }
  }
}

/** Yields the data of each server-sent event, until the stream ends, breaks or falls silent. A cut event is dropped. */
export async function* eventsOf(stream: ReadableStream<Uint8Array>): AsyncGenerator<string> {
  const reader = stream.getReader()
  const decoder = new TextDecoder()
  const close = () => reader.cancel().catch(() => {})
  let rest = ''
  try {
    for (;;) {
      const timer = setTimeout(close, SILENCE_MS)
      const chunk = await reader.read().catch(() => undefined)
      clearTimeout(timer)
      if (!chunk?.value) return
      const events = (rest + decoder.decode(chunk.value, { stream: true })).split(/\r?\n\r?\n/)
      rest = events.pop() ?? ''
      yield* events.flatMap(event => /(?:^|\n)data:([^\n]+)/.exec(event)?.[1] ?? [])
    }
  } finally {
    await close()
  }
}

export async function pause(ms: number, signal: AbortSignal | undefined): Promise<void> {
  signal?.throwIfAborted()
  await new Promise<void>(resolve => {
    const timer = setTimeout(end, ms)
    signal?.addEventListener('abort', end)
    function end() {
      clearTimeout(timer)
      signal?.removeEventListener('abort', end)
      resolve()
    }
  })
  signal?.throwIfAborted()
}

/** Writes text as one segment of a path. */
export function segment(text: string): string {
  if (!text || text === '.' || text === '..') throw new TypeError(`'${text}' cannot be part of an address.`)
  return encodeURIComponent(text)
}

/** Writes the members that are defined as a query. */
export function query(members: Record<string, string | number | undefined>): URLSearchParams {
  const given = Object.entries(members).filter(([, value]) => value !== undefined)
  return new URLSearchParams(given.map(([name, value]): [string, string] => [name, String(value)]))
}

export function withDates<T>(wire: object, ...names: (keyof T & string)[]): T {
  const members = Object.entries(wire).map(([name, value]) => [name, names.some(date => date === name) ? new Date(value) : value])
  return Object.fromEntries(members)
}

/** Node.js runs TypeScript without checking it, and a misspelt `key` would start a second run. */
export function known<Options extends object>(options: Options, ...names: (keyof Options & string)[]): Options {
  if (typeof options !== 'object' || options instanceof AbortSignal) throw new TypeError(`Pass the options as { ${names.join(', ')} }.`)
  const unknown = Object.keys(options).find(option => !names.some(name => name === option))
  if (unknown) throw new TypeError(`There is no option '${unknown}'. The options are ${names.join(', ')}.`)
  return options
}

async function refusalOf(response: Response): Promise<ApiError> {
  const header = response.headers.get('Retry-After') ?? ''
  const problem = (await response.json().catch(() => null)) as { code?: string; detail?: string } | null
  const retryAfterMs = /^\d+$/.test(header) ? Number(header) * 1000 : undefined
  return new ApiError(response.status, problem?.code, problem?.detail ?? response.statusText, retryAfterMs)
}
