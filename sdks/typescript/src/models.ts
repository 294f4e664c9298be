// Lets a provider's own client send its requests to the gateway, which journals and forwards them.

import { AsyncResource } from 'node:async_hooks'
import { InvalidRequest } from './errors.ts'
import type { JsonObject } from './json.ts'
import type { StartMessage } from './protocol.ts'
import { currentScope, type Pending, type Scope } from './scope.ts'
import { wrappedTools } from './tools.ts'

/** The options of `new OpenAI`, `new Anthropic`, and the AI SDK's `createOpenAI` and `createAnthropic`. */
export interface ModelOptions {
  apiKey: string
  baseURL: string
  fetch: (input: string | URL | Request, init?: RequestInit) => Promise<Response>
  maxRetries: number
  timeout: number
}

const FORMATS: Record<string, string> = {
  '/chat/completions': 'chat',
  '/responses': 'responses',
  '/messages': 'messages',
  '/v1/messages': 'messages',
}
const HEADERS = ['anthropic-beta', 'anthropic-version', 'openai-beta']

/** The clients cannot turn their timer off, and Node.js has no longer one. */
const NEVER_MS = 2 ** 31 - 1

/** The gateway has the key, and it retries and limits each call. */
export function modelOptions(start: StartMessage | undefined, backend: string): ModelOptions {
  return {
    apiKey: 'unused',
    baseURL: 'http://gateway.invalid',
    maxRetries: 0,
    timeout: NEVER_MS,
    async fetch(input, init = {}) {
      try {
        init.signal?.throwIfAborted()
        const request = requestOf(input, init)
        const wrapped = wrappedTools.size > 0 ? { wrappedTools: [...wrappedTools] } : {}
        const call = new Call(currentScope(start), { backend, ...request, ...wrapped }, init.signal)
        return await ((JSON.parse(request.body) as JsonObject).stream ? call.streamed() : call.whole())
      } catch (error) {
        if (init.signal?.aborted) throw error
        return failed(error)
      }
    },
  }
}

function requestOf(input: string | URL | Request, { method = 'GET', body, headers }: RequestInit) {
  const path = new URL(input instanceof Request ? input.url : input).pathname
  const format = FORMATS[path]
  if (format === undefined || method.toUpperCase() !== 'POST' || typeof body !== 'string') {
    throw new InvalidRequest(
      `The gateway does not serve ${method} ${path}. Make that call in ctx.read, with a client and a key of your own.`,
    )
  }
  const forwarded = [...new Headers(headers)].filter(([name]) => HEADERS.includes(name))
  return { format, body, headers: Object.fromEntries(forwarded) }
}

/** Throws the error when the client checks the status. It would report a rejected `fetch` as a broken connection. */
function failed(error: unknown): Response {
  return Object.defineProperty(new Response(null, { status: 400 }), 'ok', {
    get() {
      throw error
    },
  })
}

/** One request to the gateway, with the parts of its answer that the client has not read. */
class Call {
  readonly #parts: string[] = []
  readonly #pending: Pending<{ body: string }>
  readonly #signal: AbortSignal | null | undefined
  #wake: (() => void) | undefined

  constructor(scope: Scope, request: JsonObject, signal: AbortSignal | null | undefined) {
    this.#signal = signal
    this.#pending = scope.open('model', request, {
      onPart: text => {
        this.#pending.hasParts = true
        this.#parts.push(text)
        this.#changed()
      },
    })
    // A client also aborts when the agent leaves its loop early. Such an agent acts on the first events, so the call goes
    // on, and a replay finds the same ones.
    const abort = () => {
      if (!this.#pending.hasParts) this.#pending.cancel(signal?.reason)
      this.#changed()
    }
    const end = () => {
      signal?.removeEventListener('abort', abort)
      this.#changed()
    }
    signal?.addEventListener('abort', abort)
    this.#pending.result.then(end, end)
  }

  async whole(): Promise<Response> {
    await this.#arrival()
    return new Response((await this.#pending.result).body, { headers: { 'content-type': 'application/json' } })
  }

  async streamed(): Promise<Response> {
    await this.#arrival()
    const pull = async (stream: ReadableStreamDefaultController<Uint8Array>) => {
      await this.#arrival()
      const part = this.#parts.shift()
      stream.enqueue(Buffer.from(part ?? (await this.#pending.result).body))
      if (part === undefined) stream.close()
    }
    // A framework runs tools in the async context of the stream, which must not depend on the number of parts.
    const body = new ReadableStream(
      { pull: AsyncResource.bind(pull), cancel: () => this.#pending.result.then(ignore, ignore) },
      { highWaterMark: 0 },
    )
    return new Response(body, { headers: { 'content-type': 'text/event-stream' } })
  }

  /** Waits for a part or for the end. A call that has failed throws its failure after its last part. */
  async #arrival(): Promise<void> {
    this.#signal?.throwIfAborted()
    if (this.#parts.length === 0 && !this.#pending.settled) await new Promise<void>(resolve => (this.#wake = resolve))
    this.#signal?.throwIfAborted()
    if (this.#parts.length === 0) await this.#pending.result
  }

  #changed(): void {
    this.#wake?.()
    this.#wake = undefined
  }
}

function ignore(): void {}
