// Shows each scope what its code sends, which ids it draws, and what it logs. Code outside a scope notices nothing.

import crypto from 'node:crypto'
import { subscribe } from 'node:diagnostics_channel'
import { syncBuiltinESMExports } from 'node:module'
import { Socket } from 'node:net'
import { isConnectFault } from './failures.ts'
import { activeScope, flows, type Scope } from './scope.ts'

const REQUEST_LINE = /^[A-Z]{3,7} \S+ HTTP\/1\.[01]/
const TELEMETRY_PATH =
  /\/(v1\/(traces|logs|metrics)|traces\/ingest|envelope|runs\/(batch|multipart)|public\/ingestion|api\/v2\/(logs|spans))\/?$/

const REMEDY = 'Use ctx.effect, ctx.read or ctx.model. If that is harmless, send it in ctx.unrecorded(() => ...).'

interface Request {
  method: string
  path: string
  /** Where `fetch` sends it. */
  origin?: string | URL
  /** Where `node:http` sends it. */
  host?: string
  /** Only `node:http` has it. */
  getHeaders?(): object
  /** Only `node:http` has it. */
  destroy?(error: Error): void
}

/** The connections whose writes are no requests of their own: those of HTTP, and the one to the gateway. */
export const knownSockets = new WeakSet<Socket>()

export function installObservers(): void {
  watchRequests()
  watchSockets()
  watchIds()
  omitRepeatedLogs()
}

function watchRequests(): void {
  const senders = new WeakMap<Request, Scope>()
  const refusals = new WeakMap<Request, Error>()
  function created(message: unknown): void {
    const [{ request }, flow] = [message as { request: Request }, flows.getStore()]
    if (!flow || senders.has(request) || request.method === 'CONNECT' || TELEMETRY_PATH.test(request.path.replace(/\?.*/, ''))) return
    senders.set(request, flow.scope)
    const what = `an HTTP ${request.method} to ${request.origin ?? request.host} outside the context`
    if (flow.scope.start?.isOffline && !flow.allowsUnrecorded) {
      const refusal = new Error(`The agent sends ${what}, and the replay has refused it. ${REMEDY}`)
      flow.scope.unrecorded.note(refusal.message, { isRefused: true })
      refusals.set(request, refusal)
      request.destroy?.(refusal)
    } else if (!flow.scope.isStep) flow.scope.sent.set(request, request.method)
    else if (!flow.allowsUnrecorded) flow.scope.unrecorded.note(`The agent has sent ${what}, so a replay sends it again. ${REMEDY}`)
  }
  function failed(message: unknown): void {
    const { request, error } = message as { request: Request; error: unknown }
    if (isConnectFault(error)) senders.get(request)?.sent.delete(request)
    else senders.get(request)?.hazards.ended(request)
  }
  function started(message: unknown): void {
    const { request, headers, socket } = message as { request: Request; headers?: string; socket?: Socket }
    // A request of `fetch` cannot be ended earlier. It has written nothing yet.
    if (refusals.has(request)) return void socket?.destroy(refusals.get(request))
    const lines =
      headers ??
      Object.entries(request.getHeaders?.() ?? {})
        .map(header => header.join(': '))
        .join('\n')
    const scope = senders.get(request)
    if (!scope?.isStep) scope?.hazards.sent(request, request.method, `${request.origin ?? request.host}${request.path}`, lines)
  }
  function answered(message: unknown): void {
    const { request, response } = message as { request: Request; response: { statusCode: number } }
    senders.get(request)?.hazards.ended(request, response.statusCode)
  }
  for (const channel of ['undici:request:create', 'http.client.request.created', 'http.client.request.start']) subscribe(channel, created)
  for (const channel of ['undici:request:error', 'http.client.request.error']) subscribe(channel, failed)
  for (const channel of ['undici:client:sendHeaders', 'http.client.request.start']) subscribe(channel, started)
  for (const channel of ['undici:request:headers', 'http.client.response.finish']) subscribe(channel, answered)
}

/** A mail, a query or a cache's command is a request too. */
function watchSockets(): void {
  const write = Socket.prototype.write as (this: Socket, ...args: unknown[]) => boolean
  Socket.prototype.write = function (this: Socket, ...args: unknown[]): boolean {
    const [[data], scope] = [args, activeScope()]
    if (scope && !scope.isStep && (this.connecting || this.remotePort) && !knownSockets.has(this)) {
      if (typeof data === 'string' && REQUEST_LINE.test(data)) knownSockets.add(this)
      else scope.sent.set(this, 'OTHER')
    }
    return write.apply(this, args)
  }
}

function watchIds(): void {
  for (const owner of [crypto, globalThis.crypto] as { randomUUID: (...args: never[]) => string }[]) {
    const draw = owner.randomUUID.bind(owner)
    owner.randomUUID = (...args) => {
      const [id, flow] = [draw(...args), flows.getStore()]
      if (!flow?.scope.isStep) flow?.scope.hazards.drew(id)
      else if (!flow.allowsUnrecorded) flow.scope.unrecorded.drew(id)
      return id
    }
  }
  syncBuiltinESMExports()
}

function omitRepeatedLogs(): void {
  for (const level of ['debug', 'log', 'info', 'warn', 'error'] as const) {
    const print = console[level]
    console[level] = (...args: unknown[]) => {
      const scope = activeScope()
      if (!(scope?.has('omitsReplayedLogs') && (scope.isReplaying || scope.isSuspended))) print.apply(console, args)
    }
  }
}
