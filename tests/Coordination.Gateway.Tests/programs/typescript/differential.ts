// Runs generated source text, either on the engine or with a context that only calls its functions.

import { AsyncLocalStorage } from 'node:async_hooks'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect, type AddressInfo } from 'node:net'
import { setTimeout } from 'node:timers/promises'
import { inspect } from 'node:util'
import { agent, EffectFailure, PermanentFailure, serve } from 'coordination-agents'
import { z } from 'zod'

const tenants = new AsyncLocalStorage<string>()

class Declined extends PermanentFailure {
  readonly reason: number

  constructor(reason: number) {
    super(`The card was declined for reason ${reason}.`)
    this.reason = reason
    Object.assign(this, { code: reason })
  }
}

class SoldOut extends Error {
  override name = 'SoldOut'
  readonly #seats: bigint

  constructor(seats: bigint) {
    super(`Only ${seats} seats are left.`)
    this.#seats = seats
  }

  get reason(): bigint {
    return this.#seats
  }
}

class Money {
  readonly #cents = 4900

  get cents(): number {
    return this.#cents
  }
}

const VALUES: unknown[] = [
  null,
  new Money(),
  { plain: [1, 2.5, true, 'ü\0'] },
  { id: 17n },
  [new Uint8Array([0, 255]), Buffer.from('pdf'), /(?<id>\d)/.exec('a1')?.groups?.id],
  new Map<unknown, unknown>([[1, new Set(['a'])]]),
  [Number.NaN, -Infinity, 2 ** 60, undefined],
  { $js: 'bigint', value: '1' },
  '',
]

/** Shows what the result's type promises: the data of an instance, without its class. */
function show(value: any): string {
  if (value instanceof Error) return `${value.name}: ${value.message} ${(value as { reason?: unknown }).reason}`
  const money = Array.isArray(value) && value.length === 2 ? value[1] : value
  return money?.cents ? `${value[0]} ${money.cents} cents` : inspect(value, { depth: null })
}

async function retry(call: (attempt: number) => Promise<unknown>): Promise<unknown> {
  try {
    return await call(0)
  } catch (error) {
    if (!(error instanceof Declined)) throw error
    return await call(1)
  }
}

const settled = (branch: Promise<unknown>) => branch.then(show, show)

const server = createServer((request, response) =>
  response.writeHead(request.url === '/missing' ? 404 : request.url === '/busy' ? 503 : 200).end(),
).listen(0, '127.0.0.1')
server.headersTimeout = server.requestTimeout = 0
await once(server, 'listening')
const { port } = server.address() as AddressInfo
// The local port of a client's connection belongs to this program, and nothing listens on it.
const client = connect(port, '127.0.0.1')
await once(client, 'connect')
const [url, deafUrl] = [port, client.localPort].map(one => `http://127.0.0.1:${one}`) as [string, string]

async function post(address: string): Promise<void> {
  const response = await fetch(address, { method: 'POST' })
  if (!response.ok) throw Object.assign(new Error(`The service has answered ${response.status}.`), { response })
}

/** The outside world of one run. It acts once for each idempotency key. */
class Target {
  readonly calls: string[] = []
  readonly #keys = new Set<string>()

  act(key: string, name: string, n: number): unknown {
    if (!this.#keys.has(key)) this.calls.push(`${name}@${tenants.getStore()}`)
    this.#keys.add(key)
    return VALUES[n % VALUES.length]
  }

  look(n: number): unknown {
    return [tenants.getStore() ?? 'nobody', VALUES[n % VALUES.length]]
  }

  decline(n: number): never {
    throw new Declined(n)
  }

  async sellOut(n: number): Promise<never> {
    throw new SoldOut(BigInt(n))
  }

  async sendThenLog(name: string, n: number): Promise<void> {
    await post(`${url}/sms`)
    this.calls.push(name)
    await post(n % 2 ? `${url}/missing` : deafUrl)
  }

  async afterTimer(n: number): Promise<unknown> {
    await Promise.race([setTimeout(1), setTimeout(20_000, undefined, { ref: false })])
    return this.look(n)
  }
}

let keys = 0

/** A context that only calls its functions. */
const direct = (children = new Set<string>()) => ({
  effect: async (_name: string, _class: string, _args: unknown, call: (call: object) => unknown) => call({ key: `${keys++}` }),
  read: async (_name: string, _args: unknown, call: () => unknown) => call(),
  sleep: async () => {},
  // A second run has another output, which shows a repeat that the engine has dropped.
  child: async (name: string) => (children.size === children.add(name).size ? 'again' : 'done'),
  vote: async (_name: string, _policy: string, _question: string, options: string[]) => ({ choice: options[0] }),
  start: async () => 'id',
  kept: async (_name: string, otherwise: unknown) => otherwise,
  keep: async () => {},
  show: () => {},
})

const targets = new Map<string, Target>()
const names = { Declined, deafUrl, EffectFailure, post, retry, settled, show, SoldOut, tenants, url, z }
const AsyncFunction = retry.constructor as new (...parts: string[]) => (...args: unknown[]) => Promise<void>
const Trial = z.object({ source: z.string(), ledger: z.string(), mode: z.string() })

const differential = agent('differential.v1', { input: Trial }, async ({ source, ledger, mode }, ctx) => {
  const target = (mode !== 'direct' && targets.get(ledger)) || new Target()
  if (mode === 'calls') return { calls: target.calls }
  const run = new AsyncFunction('ctx', 'target', 'out', ...Object.keys(names), source)
  const out: string[] = []
  if (mode === 'durable') {
    targets.set(ledger, target)
    await run(ctx, target, out, ...Object.values(names))
    return { results: out, calls: [] }
  }
  try {
    await run(direct(), target, out, ...Object.values(names))
    return { results: out, calls: target.calls }
  } catch (error) {
    return { calls: target.calls, error: (error as Error).message }
  }
})

const everyOption = {
  concurrency: 3,
  definition: 'second',
  continuesFrom: ['first'],
  retryUnknown: true,
  keepModelAnswers: true,
  keepPrompts: true,
  waitInPlaceMs: 4000,
  owner: 'billing',
  contact: 'billing@example.com',
  purpose: 'Pays.',
  tools: { pay: 'keyed' },
  contained: true,
  unguarded: ['search'],
} as const

await serve([differential, agent('configured.v1', everyOption, () => null)])
