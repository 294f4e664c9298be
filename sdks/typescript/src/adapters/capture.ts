// Sends the requests of the application's own model clients to the gateway, while an adapter's step runs.

import { subscribe } from 'node:diagnostics_channel'
import type { ClientRequest } from 'node:http'
import type { Socket } from 'node:net'
import type { JsonObject } from '../json.ts'
import { fetchThroughGateway, requestOf, splitPath } from '../models.ts'
import { activeScope, mistake, type Scope } from '../scope.ts'
import { endScope, steps } from './step.ts'

const BACKENDS: Record<string, string> = { 'api.openai.com': 'openai', 'api.anthropic.com': 'anthropic' }
const KEY_HEADERS = ['authorization', 'x-api-key', 'api-key', 'x-goog-api-key']
/** Those of Google, Bedrock and Vercel's AI Gateway. */
const UNSERVED = /:(stream)?generateContent$|\/model\/.+\/(converse|invoke)[\w-]*$|\/ai\/language-model$/i
const OF_MODEL_CLIENTS = /x-stainless-lang|anthropic-version|ai-sdk/i

const wrappers = new WeakSet<object>()
let isWatching = false

/** Replaces the global `fetch`. Outside an adapter's step, it passes every request on. */
export function captureModels(): void {
  if (!isWatching) stopEscapes()
  isWatching = true
  const original = globalThis.fetch
  if (wrappers.has(original)) return
  const capturing: typeof fetch = (input, init) => capture(input, init) ?? original(input, init)
  wrappers.add(capturing)
  globalThis.fetch = capturing
  // The clients of OpenAI and Anthropic keep the function that they have found at their construction, and invoke it with `call`.
  const call = (_: unknown, ...args: Parameters<typeof fetch>) => capturing(...args)
  Reflect.defineProperty(original, 'call', { value: call, configurable: true, writable: true })
}

function capture(input: string | URL | Request, init: RequestInit = {}): Promise<Response> | undefined {
  const [step, scope] = [steps.getStore(), activeScope()]
  const url = step && scope && init?.method?.toUpperCase() === 'POST' && URL.parse(input instanceof Request ? input.url : String(input))
  if (!url) return undefined
  if (scope.isStep && UNSERVED.test(url.pathname)) {
    const advice = "Use a client for OpenAI's or Anthropic's API, which most providers offer too."
    return endScope(mistake(`The gateway does not serve the API of the model at ${url.origin}. ${advice}`))
  }
  const path = splitPath(url.pathname)
  if (!path || !isForModel(path.api, init.body)) return undefined
  const headers = new Headers(init.headers)
  for (const name of KEY_HEADERS) headers.delete(name)
  const backend = step.options.backend ?? BACKENDS[url.host]
  const target = backend ? { backend } : { address: url.origin + path.base }
  const describe = () => ({ ...target, ...requestOf(`http://gateway.invalid${path.api}${url.search}`, { ...init, headers }) })
  return fetchThroughGateway(scope.start, describe, init, endScope)
}

/** Other services have paths such as `/messages` too. */
function isForModel(api: string, body: unknown): boolean {
  try {
    const { model, prompt, messages, input } = JSON.parse(body as string) as JsonObject
    if (api === '/chat/completions') return Array.isArray(messages)
    return api.includes('/messages') ? Boolean(model) && Array.isArray(messages) : Boolean(model ?? prompt) && input !== undefined
  } catch {
    return false
  }
}

/** Breaks the connection of a model's request that has not come through `fetch`, before the request is written. */
function stopEscapes(): void {
  type Request = { method: string; path: string; origin?: unknown; host?: unknown; headers?: unknown }
  const escaped = new WeakMap<object, Error>()
  function judge(request: Request, headers: unknown, scope: Scope | undefined): Error | undefined {
    const api = scope && steps.getStore() && request.method === 'POST' && splitPath(request.path.replace(/\?.*/, ''))?.api
    if (!api || !(api === '/chat/completions' || OF_MODEL_CLIENTS.test(JSON.stringify(headers)))) return undefined
    const error = mistake(
      `A model's client was about to call ${String(request.origin ?? request.host)} past the gateway, which must record and limit that call. ` +
        "Remove its option fetch, or give it the options of model('BACKEND').",
    )
    scope.endWith(error)
    return error
  }
  subscribe('undici:request:create', message => {
    const { request } = message as { request: Request }
    const error = judge(request, request.headers, activeScope())
    if (error) escaped.set(request, error)
  })
  subscribe('undici:client:sendHeaders', message => {
    const { request, socket } = message as { request: Request; socket: Socket }
    if (escaped.has(request)) socket.destroy(escaped.get(request))
  })
  subscribe('http.client.request.created', message => {
    const { request } = message as { request: ClientRequest }
    const error = judge(request, request.getHeaders(), activeScope())
    if (error) request.destroy(error)
  })
}
