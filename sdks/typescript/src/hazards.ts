// Notices requests of a call's function that may act twice. The gateway knows whether the effect's class allows them.

import type { JsonObject } from './json.ts'

const KEY = /^[\w-]*idempotency-key: *(.+)$/im
const MAX_IDS = 200

/** What one function has sent. */
export class Hazards {
  readonly #ids: string[] = []
  readonly #addresses = new WeakMap<object, string>()
  /** The addresses of the modifying requests whose outcome is unknown. */
  readonly #unknown = new Set<string>()
  #randomKey = false
  #resent = false

  get facts(): JsonObject {
    return { randomKey: this.#randomKey || undefined, resent: this.#resent || undefined }
  }

  drew(id: string): void {
    if (this.#ids.push(id) > MAX_IDS) this.#ids.shift()
  }

  /** Notes a request whose headers, one on each line, are complete. */
  sent(request: object, method: string, address: string, headers: string): void {
    if (method === 'GET' || method === 'HEAD' || this.#addresses.has(request)) return
    const key = KEY.exec(headers)?.[1] ?? ''
    this.#randomKey ||= this.#ids.some(id => key.includes(id))
    this.#resent ||= this.#unknown.has(`${method} ${address}`)
    this.#addresses.set(request, `${method} ${address}`)
  }

  /** Notes the status of a request, or that it has got none. */
  ended(request: object, status?: number): void {
    const address = this.#addresses.get(request)
    if (address && (status === undefined || status === 408 || status >= 500)) this.#unknown.add(address)
  }
}
