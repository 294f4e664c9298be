// Lets a provider's client throw its own error for a recorded response, and makes that error match EffectFailure too.

import { EffectFailure } from './errors.ts'
import type { JsonObject } from './json.ts'
import { adopt, impersonate, recognize } from './thrown.ts'

/** What the gateway has recorded of a failed model call. */
export interface ProviderRecord {
  /** The call's key, which is the same in every replay. */
  key: string
  provider: { fault?: 'timeout' | 'connection'; status?: number; body?: string; requestId?: string | null }
}

/** Clients keep the headers in their errors, and nothing else of a response that could identify it. */
const CALL_HEADER = 'x-coordination-call'

export const providerRecords = new WeakMap<object, ProviderRecord>()
const failures = new Map<string, EffectFailure>()
const causes = new WeakMap<object, EffectFailure>()

export function idHeaders(requestId: string | null | undefined): Record<string, string> {
  return requestId ? { 'x-request-id': requestId, 'request-id': requestId } : {}
}

/** Answers the client as the provider has. The signal ends the time in which the client's error is recognized. */
export function responseFor(error: unknown, request: Headers, ended: AbortSignal | undefined): Response {
  const record = error instanceof EffectFailure && providerRecords.get(error)
  if (!record) return throwing(error)
  recognize(adoptClientError)
  const { fault, status, body = '', requestId } = record.provider
  // Anthropic's client would drop the cause of a timeout.
  if (fault === 'timeout' && request.has('x-stainless-lang')) {
    const classes = ['APIConnectionTimeoutError', 'APIConnectionError', 'APIError', 'OpenAIError', 'AnthropicError']
    return throwing(impersonate(error, { classes, text: 'Request timed out.' }))
  }
  if (fault) {
    const cause = new Error(error.message)
    const rejection = new TypeError('fetch failed', { cause })
    causes.set(cause, error).set(rejection, error)
    throw rejection
  }
  failures.set(record.key, error)
  ended?.addEventListener('abort', () => failures.get(record.key) === error && failures.delete(record.key))
  // The gateway has made the retries. A client that retries anyway gets the recorded response, so it need not wait.
  const headers = { ...idHeaders(requestId), [CALL_HEADER]: record.key, 'x-should-retry': 'false', 'retry-after-ms': '0' }
  return status === 200
    ? new Response(ReadableStream.from(eventBefore(error, body)), { headers: { ...headers, 'content-type': 'text/event-stream' } })
    : new Response(body, { status, headers: { ...headers, 'content-type': 'application/json' } })
}

/** A client passes some errors on as ordinary events, and its stream must not end as if it were complete. */
async function* eventBefore(failure: EffectFailure, event: string): AsyncGenerator<Uint8Array> {
  yield Buffer.from(event)
  throw failure
}

/** Throws the error when the client checks the status. It would report a rejected `fetch` as a broken connection. */
function throwing(error: unknown): Response {
  return Object.defineProperty(new Response(null, { status: 400 }), 'ok', {
    get() {
      throw error
    },
  })
}

function adoptClientError(error: object): void {
  // The AI SDK wraps the last error of its own retries.
  const { headers, responseHeaders, cause } = ((error as JsonObject).lastError ?? error) as JsonObject
  const key = headers instanceof Headers ? headers.get(CALL_HEADER) : (responseHeaders as JsonObject | undefined)?.[CALL_HEADER]
  const failure = failures.get(key as string) ?? causes.get(cause as object)
  if (!failure) return
  adopt(error, failure)
  providerRecords.set(error, providerRecords.get(failure)!)
}
