// Lets the tools and the models of a ported application work in a process that is no worker, such as its own tests.

import { AsyncLocalStorage } from 'node:async_hooks'
import { randomUUID } from 'node:crypto'
import type { EffectCall } from './effects.ts'
import { CoordinationError } from './errors.ts'
import { readText } from './files.ts'
import { isGenerator, lastValueOf } from './results.ts'
import { activeScope } from './scope.ts'
import type { ToolOptions } from './tools.ts'

const PROVIDERS = {
  openai: { url: 'https://api.openai.com/v1', prefix: 'OPENAI' },
  anthropic: { url: 'https://api.anthropic.com', prefix: 'ANTHROPIC' },
}

const workers = new Set<object>()
let hasSetVariable = false
const keys = new AsyncLocalStorage<string>()

/** Sets COORDINATION_WORKER while any worker is live, so that child processes and threads do not call straight through either. */
export function markWorker(worker: object, isLive: boolean): void {
  if (isLive) workers.add(worker)
  else workers.delete(worker)
  if (workers.size > 0 && !process.env.COORDINATION_WORKER) [process.env.COORDINATION_WORKER, hasSetVariable] = ['1', true]
  if (workers.size > 0 || !hasSetVariable) return
  delete process.env.COORDINATION_WORKER
  hasSetVariable = false
}

/** Whether the code belongs to no step, and its process is neither a worker nor a child of one. */
export function isOutside(): boolean {
  return !activeScope() && workers.size === 0 && !process.env.COORDINATION_GATEWAY && !process.env.COORDINATION_WORKER
}

export function directKey(): string {
  return keys.getStore() ?? randomUUID()
}

/** Calls a tool's function, unless an option asks for a check that only the engine can make. */
export async function callDirectly(name: string, options: ToolOptions<any>, call: (call: EffectCall) => unknown): Promise<unknown> {
  const checks = (['approval', 'tier', 'policy', 'requires', 'oncePerMs'] as const).filter(option => (options[option] ?? false) !== false)
  if (checks.length > 0) {
    throw new CoordinationError(
      `The tool '${name}' has the option ${checks.join(' and ')}, which only a worker can enforce, so it was not called. ` +
        'Run the agent with `coordination dev` or on a TestHost.',
    )
  }
  const key = randomUUID()
  return keys.run(key, async () => {
    const result = await call({ key, signal: new AbortController().signal })
    return isGenerator(result) ? lastValueOf(result) : result
  })
}

/** Sends a client's request to the provider that the gateway's variables name, or else the provider's own variables. */
export async function fetchDirectly(backend: string, input: string | URL | Request, init: RequestInit = {}): Promise<Response> {
  const { pathname, search } = new URL(input instanceof Request ? input.url : input)
  const headers = new Headers(init.headers)
  const api = headers.has('anthropic-version') ? 'anthropic' : 'openai'
  const variable = (setting: string) => `COORDINATION_MODEL_${backend.toUpperCase()}_${setting}`
  const setting = (name: string) => process.env[variable(name)]?.trim() || undefined
  const secret = (name: string) => setting(name) ?? (setting(`${name}_FILE`) && readText(setting(`${name}_FILE`)!).trim())
  const usual = (name: string) => process.env[`${PROVIDERS[api].prefix}_${name}`]?.trim() || undefined

  // A backend of another name may be a private server, so neither its prompts nor a provider's key go astray.
  const base = setting('URL') ?? usual('BASE_URL') ?? (backend === api ? PROVIDERS[api].url : undefined)
  if (!base) throw new CoordinationError(`Outside a worker, the backend '${backend}' needs ${variable('URL')}.`)
  const key = secret('KEY') ?? (backend === api || !setting('URL') ? usual('API_KEY') : undefined)

  const url = new URL(base)
  const path = pathname.replace(/^\/deployments\/[^/]+/, '')
  const prefix = url.pathname.replace(/\/+$/, '')
  url.pathname = api === 'anthropic' ? `${prefix.replace(/\/v1$/, '')}/v1${path.replace(/^\/v1\//, '/')}` : prefix + path
  for (const query of [search, setting('QUERY')]) for (const [name, value] of new URLSearchParams(query)) url.searchParams.set(name, value)
  for (const name of ['authorization', 'x-api-key', 'api-key']) headers.delete(name)
  for (const [name, value] of Object.entries<string>(JSON.parse(secret('HEADERS') || '{}'))) headers.set(name, value)
  const keyHeader = setting('KEY_HEADER')?.toLowerCase() ?? (api === 'anthropic' ? 'x-api-key' : 'authorization')
  if (key) headers.set(keyHeader, keyHeader === 'authorization' ? `Bearer ${key}` : key)
  return fetch(url, { ...init, headers })
}
