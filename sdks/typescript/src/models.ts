// Lets a provider's own client send its requests to the gateway, which journals and forwards them.

import { AsyncResource } from 'node:async_hooks'
import { judging, type AnswerCheck, type CheckOptions } from './checks.ts'
import { requireKnown } from './effects.ts'
import { InvalidRequest, PermanentFailure, Suspended } from './errors.ts'
import { Aborted } from './failures.ts'
import type { JsonObject } from './json.ts'
import { idHeaders, providerRecords, responseFor } from './model-errors.ts'
import type { StartMessage } from './protocol.ts'
import { activeScope, currentScope, mistake, type Pending, type Scope } from './scope.ts'
import { toolsKnownTo } from './tools.ts'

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
  '/embeddings': 'embeddings',
  '/responses/input_tokens': 'responsesTokens',
  '/v1/messages/count_tokens': 'messagesTokens',
}
/** Azure's client begins each path with it. */
const DEPLOYMENT = /^\/deployments\/([^/]+)/

/** The clients cannot turn their timer off, and Node.js has no longer one. */
const NEVER_MS = 2 ** 31 - 1

/** The option `check` of the adapter that executes a step. It does not cover the calls inside a recorded tool. */
export const adapterChecks = new WeakMap<Scope, AnswerCheck | undefined>()

/** The gateway has the key, and it retries and limits each call. */
export function modelOptions(start: StartMessage | undefined, backend: string, options: CheckOptions): ModelOptions {
  // A check that is ignored would let every answer pass.
  if (typeof options !== 'object' || !['function', 'undefined'].includes(typeof options.check))
    throw mistake("Pass the check of a model's answer as { check: answer => ... }.")
  requireKnown('A model', options, ['check'])
  const { check } = options
  return {
    apiKey: 'unused',
    baseURL: 'http://gateway.invalid',
    maxRetries: 0,
    timeout: NEVER_MS,
    fetch: (input, init = {}) => fetchThroughGateway(start, () => ({ backend, check, ...requestOf(input, init) }), init),
  }
}

/**
 * Makes a client's request as a journaled call, and answers as the provider has.
 * @param onRefusal Learns of a failure that the client could not have met without the gateway.
 */
export async function fetchThroughGateway(
  start: StartMessage | undefined,
  describe: () => ReturnType<typeof requestOf> & { backend?: string; address?: string } & CheckOptions,
  init: RequestInit,
  onRefusal?: (error: unknown) => Promise<void>,
): Promise<Response> {
  try {
    init.signal?.throwIfAborted()
    const { body, check, ...request } = describe()
    const scope = currentScope(start)
    const call = new Call(scope, { ...request, ...toolsKnownTo(scope.start) }, body, init.signal, checksOf(scope, check))
    return await call.response('x-stainless-lang' in request.headers)
  } catch (error) {
    if (init.signal?.aborted) throw error
    if (onRefusal && !providerRecords.has(error as object)) await onRefusal(error)
    return responseFor(error, new Headers(init.headers), activeScope()?.signal)
  }
}

function checksOf(scope: Scope, own: AnswerCheck | undefined): AnswerCheck[] {
  const checks = [own, adapterChecks.get(scope)].filter(check => check !== undefined)
  if (checks.length === 0 || scope.start?.checksAnswers) return checks
  const refusal = new PermanentFailure("This gateway cannot check a model's answer. Upgrade the coordination command.")
  scope.endWith(refusal)
  throw refusal
}

/** Splits a URL's path into the base that a client takes, and the part that names a model's API. */
export function splitPath(path: string): { base: string; api: string } | undefined {
  const api = Object.keys(FORMATS)
    .filter(ending => path.endsWith(ending))
    .reduce((longest, ending) => (ending.length > longest.length ? ending : longest), '')
  return api ? { base: path.slice(0, -api.length), api } : undefined
}

/** Reports the whole request. The gateway decides which options may reach the provider. */
export function requestOf(input: string | URL | Request, { method = 'GET', body, headers }: RequestInit) {
  const { host, pathname, search } = new URL(input instanceof Request ? input.url : input)
  const format = FORMATS[pathname.replace(DEPLOYMENT, '')]
  if (format === undefined || method.toUpperCase() !== 'POST' || typeof body !== 'string') {
    const advice = /^\/models\/.+:/.test(pathname)
      ? "Reach Gemini with OpenAI's client, at its compatible address."
      : 'Keep the baseURL of ctx.model, or make that call in ctx.read, with a client and a key of your own.'
    throw new InvalidRequest(`The gateway does not serve ${method} ${pathname}. ${advice}`)
  }
  const options = { headers: { host, ...Object.fromEntries(new Headers(headers)) }, query: search || undefined }
  return { format, body, ...options, deployment: DEPLOYMENT.exec(pathname)?.[1] }
}

/** One request to the gateway, with the parts of its answer that the client has not read. */
class Call {
  readonly #parts: string[] = []
  /** The parts of a large batch of embeddings, which are no stream. */
  readonly #head: string[] = []
  readonly #pending: Pending<{ body: string; requestId?: string | null; isStream?: boolean }>
  readonly #signal: AbortSignal | null | undefined
  #requestId: string | null | undefined
  #isClosed = false
  #wake: (() => void) | undefined

  constructor(scope: Scope, request: JsonObject, body: string, signal: AbortSignal | null | undefined, checks: AnswerCheck[]) {
    this.#signal = signal
    const isChecked = checks.length > 0
    this.#pending = scope.open('model', isChecked ? { ...request, check: true } : request, {
      body,
      ...(isChecked && { functions: { check: judging(checks) } }),
      onPart: (text, requestId) => {
        if (request.format === 'embeddings') return void this.#head.push(text)
        this.#pending.hasParts = true
        this.#requestId = requestId
        this.#parts.push(text)
        this.#changed()
      },
    })
    // A client also aborts when the agent leaves its loop early.
    const abort = () => {
      if (this.#pending.hasParts) void this.#close()
      else this.#pending.cancel(signal?.reason)
      this.#changed()
    }
    const end = () => {
      signal?.removeEventListener('abort', abort)
      this.#changed()
    }
    signal?.addEventListener('abort', abort)
    this.#pending.result.then(end, end)
  }

  async response(isProviderClient: boolean): Promise<Response> {
    await this.#arrival()
    if (this.#parts.length > 0) return this.#streamed(isProviderClient)
    // An older gateway does not say what the request has asked for.
    const { body, isStream = (JSON.parse(this.#pending.options.body!) as JsonObject).stream } = await this.#pending.result
    if (isStream) return this.#streamed(isProviderClient)
    return new Response(this.#head.splice(0).join('') + body, { headers: this.#headers('application/json') })
  }

  #streamed(isProviderClient: boolean): Response {
    let unread = ''
    let isLast = false
    const pull = async (stream: ReadableStreamDefaultController<Uint8Array>) => {
      this.#signal?.throwIfAborted()
      if (unread === '') {
        await this.#arrival()
        isLast = this.#parts.length === 0
        unread = this.#parts.shift() ?? (await this.#pending.result).body
      }
      // A client looks at its signal only between chunks. With one event in each, an abort ends a replay at the same event.
      const end = this.#pending.scope.has('honorsClientOptions') ? unread.indexOf('\n\n') : -1
      const chunk = end < 0 ? unread : unread.slice(0, end + 2)
      unread = unread.slice(chunk.length)
      stream.enqueue(Buffer.from(chunk))
      if (isLast && unread === '') stream.close()
    }
    // The providers' clients take any AbortError for their caller's own, and would end half a stream as if it were complete.
    const pullOrFail = (stream: ReadableStreamDefaultController<Uint8Array>) =>
      pull(stream).catch((error: unknown) => {
        throw isProviderClient && !this.#signal?.aborted ? renamedAbort(error) : error
      })
    // A framework runs tools in the async context of the stream, which must not depend on the number of parts.
    const body = new ReadableStream({ pull: AsyncResource.bind(pullOrFail), cancel: () => this.#close() }, { highWaterMark: 0 })
    return new Response(body, { headers: this.#headers('text/event-stream') })
  }

  /** An agent that leaves a stream early acts on a part of the answer, so a replay must find that part. */
  #close(): Promise<void> {
    if (!this.#isClosed && !this.#pending.settled) this.#pending.scope.notify('close', { target: this.#pending.id })
    this.#isClosed = true
    return this.#pending.result.then(ignore, ignore)
  }

  #headers(mediaType: string): Record<string, string> {
    return { ...idHeaders(this.#requestId), 'content-type': mediaType }
  }

  /** Waits for a part or for the end. A call that has failed throws its failure after its last part. */
  async #arrival(): Promise<void> {
    this.#signal?.throwIfAborted()
    if (this.#parts.length === 0 && !this.#pending.settled) await new Promise<void>(resolve => (this.#wake = resolve))
    this.#signal?.throwIfAborted()
    if (this.#parts.length === 0) this.#requestId = (await this.#pending.result).requestId
  }

  #changed(): void {
    this.#wake?.()
    this.#wake = undefined
  }
}

function renamedAbort(error: unknown): unknown {
  if (error instanceof Suspended) return Object.assign(new Suspended(error.message), { name: 'Suspended' })
  return error instanceof Aborted ? Object.assign(new Aborted(error.message), { name: 'Aborted' }) : error
}

function ignore(): void {}
