// The connection to the gateway.

import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import timers from 'node:timers'
import type { AnyAgent } from './agents.ts'
import { HOW_TO_GET_THE_COMMAND } from './command.ts'
import { defaultsFor, KNOWN_DEFAULTS, ORIGINAL_DEFAULTS } from './defaults.ts'
import { requireKnown } from './effects.ts'
import { GatewayError } from './errors.ts'
import { NotStarted } from './failures.ts'
import { installHooks } from './hooks.ts'
import { decode, encode, type JsonObject } from './json.ts'
import { knownSockets } from './observers.ts'
import { markWorker } from './outside.ts'
import { PROTOCOL, type CallMessage, type GatewayMessage, type Greeting, type StartMessage } from './protocol.ts'
import { Scope } from './scope.ts'
import { VERSION } from './version.ts'
import type { Voter } from './voting.ts'

// A test may replace the timers and the clock later.
const { setImmediate, setTimeout } = timers
const { now } = Date

const CONNECT_MS = 30_000
const LATE_CALL_MS = 5000

/** A model provider or another service, with the limits that the gateway enforces for its calls. */
export interface Backend {
  name: string
  maxConcurrency?: number
  callsPerMinute?: number
  tokensPerMinute?: number
}

/** An agent or a voter. */
export type Served = AnyAgent | Voter

export interface WorkerOptions {
  backends?: readonly Backend[]
  defaults?: string | undefined
  /** Names the program's code. */
  build?: string | undefined
  /** Gets the messages that belong to no scope, such as `tested`. */
  onMessage?: (message: JsonObject) => void
  /** Gets what an agent has thrown before the end of its execution. */
  onError?: (error: unknown) => void
  /** Runs when the connection is lost, before any more of the agents' code. */
  onLost?: () => void
}

/** Runs the scopes that the gateway opens. */
export class Worker {
  readonly #agents = new Map<string, Served>()
  readonly #options: WorkerOptions
  readonly #defaults: string | undefined
  readonly #scopes = new Map<number, Scope>()
  readonly #greeting = Promise.withResolvers<Greeting>()
  readonly #ended = Promise.withResolvers<boolean>()
  #socket: Socket | undefined
  #isServing = false
  #backlog: GatewayMessage[] = []

  /** Settles when the connection ends, and says whether the gateway has ended it in order. */
  readonly ended = this.#ended.promise

  /** For how long the event loop may be blocked before the program must end itself. */
  exitAfterMs: number | undefined

  constructor(agents: readonly Served[], options: WorkerOptions = {}) {
    for (const agent of agents) {
      if (!agent?.announcement) throw new TypeError("Expected an agent. Declare it with agent('NAME.v1', ...).")
      if (this.#agents.has(keyOf(agent.announcement))) throw new TypeError(`Two agents have the contract ${agent.announcement.contract}.`)
      this.#agents.set(keyOf(agent.announcement), agent)
    }
    for (const backend of options.backends ?? []) {
      requireKnown('A backend', backend, ['name', 'maxConcurrency', 'callsPerMinute', 'tokensPerMinute'])
    }
    this.#options = options
    const adapted = agents.flatMap(one => ('isAdapted' in one && one.isAdapted ? [one.contract.name] : []))
    this.#defaults = defaultsFor(options.defaults, adapted, adapted.length < agents.length)
  }

  /** Announces the agents, and waits until the gateway has accepted them. */
  async connect(address: string, token: string): Promise<void> {
    installHooks()
    const socket = (this.#socket = await open(address))
    markWorker(this, true)
    knownSockets.add(socket)
    readLines(socket, line => this.#receive(decode(line) as GatewayMessage))
    socket.on('error', () => {})
    socket.on('close', () => {
      if (this.#isServing) this.#options.onLost?.()
      this.close()
    })
    const served = [...this.#agents.values()]
    // A schema may name limits beyond 2^53, which `encode` refuses.
    this.#write(
      JSON.stringify({
        type: 'hello',
        protocol: PROTOCOL,
        token,
        sdk: `typescript ${VERSION}`,
        build: this.#options.build,
        defaults: this.#defaults,
        knownDefaults: KNOWN_DEFAULTS,
        agents: served.filter(one => 'contract' in one).map(agent => agent.announcement),
        voters: served.filter(one => !('contract' in one)).map(voter => voter.announcement),
        backends: this.#options.backends ?? [],
      }),
    )
    const reply = await this.#greeting.promise
    this.exitAfterMs = reply.exitAfterMs
    // A gateway of release 0.5 ignores the defaults in a hello, and lists none.
    const known = [undefined, ORIGINAL_DEFAULTS, ...(reply.knownDefaults ?? [])]
    if (reply.type === 'welcome' && known.includes(this.#defaults)) return
    this.close()
    if (reply.type === 'welcome')
      throw new GatewayError(`The gateway does not know the defaults ${this.#defaults}. ${HOW_TO_GET_THE_COMMAND}`)
    const message = reply.message ?? `The gateway at ${address} has closed the connection.`
    throw new GatewayError(message.includes('gateway protocol') ? `${message} ${HOW_TO_GET_THE_COMMAND}` : message)
  }

  send(message: JsonObject): void {
    this.#write(encode(message))
  }

  close(): void {
    this.#isServing = false
    markWorker(this, false)
    this.#socket?.destroy()
    this.#greeting.resolve({ type: 'refused' })
    this.#ended.resolve(false)
    for (const scope of this.#scopes.values()) this.#closeScope(scope)
  }

  #write(line: string, bytes?: Uint8Array): void {
    if (!this.#socket?.writable) return
    this.#socket.write(line + '\n')
    if (bytes) this.#socket.write(bytes)
  }

  #receive(message: GatewayMessage): void {
    if (this.#backlog.push(message) === 1) this.#handleBacklog(0)
  }

  /** A model's client must have read a part before the next message, which may end its stream. */
  #handleBacklog(index: number): void {
    for (let message; (message = this.#backlog[index++]);) {
      this.#handle(message)
      if (message.type === 'part') return void setImmediate(() => this.#handleBacklog(index))
    }
    this.#backlog = []
  }

  #handle(message: GatewayMessage): void {
    const scope = 'scope' in message ? this.#scopes.get(message.scope) : undefined
    switch (message.type) {
      case 'welcome':
      case 'refused':
        this.#isServing = message.type === 'welcome'
        return this.#greeting.resolve(message)
      case 'ping':
        return this.send({ type: 'pong' })
      case 'start':
        // If the agent blocks the loop, the gateway must know that this step is not one of those that wait behind it.
        this.send({ type: 'started', scope: message.scope })
        return this.#newScope(message, message).run(() => this.#start(message))
      case 'call':
        return this.#call(message)
      case 'deliver':
        return scope?.deliver(message)
      case 'part':
        return scope?.pending.get(message.request)?.options.onPart?.(message.text, message.requestId)
      case 'needsBody':
        return scope?.sendBody(message.request)
      case 'abort':
        return scope?.abort('The gateway has cancelled the call.')
      case 'end':
        // A suspension is not thrown, because `Promise.all` would end at it. Until the promises are rejected, the gateway
        // learns of every request that still follows work which it cannot see.
        if (!scope) return
        scope.isSuspended = scope.isStep && message.reason === 'suspended'
        if (scope.isSuspended) setTimeout(() => this.#closeScope(scope), LATE_CALL_MS).unref()
        else this.#closeScope(scope)
        return
      case 'bye':
        this.#ended.resolve(true)
        return this.close()
      default:
        return this.#options.onMessage?.(message)
    }
  }

  /** Returns the agent's own promise, because another link in its chain would change the order of promise jobs. */
  #start(message: StartMessage): Promise<unknown> {
    const [running, { onError }] = [this.#agents.get(keyOf(message))!.run(message), this.#options]
    if (onError) running.catch((error: unknown) => this.#scopes.has(message.scope) && onError(error))
    return running
  }

  #call(message: CallMessage): void {
    const parent = this.#scopes.get(message.of)
    const pending = parent?.pending.get(message.request)
    const call = pending?.options.functions?.[message.function]
    const scope = this.#newScope(message, parent?.start)
    scope.key = message.key
    const run = () =>
      scope.run(() => {
        // A program that was frozen may have lost its claim, and another worker may have made the call.
        if (!call || now() > (message.notAfter ?? Infinity)) throw new NotStarted()
        return call(message, scope.signal)
      })
    if (pending?.asCaller) pending.asCaller(run)
    else run()
  }

  #newScope({ scope: number, bodies }: StartMessage | CallMessage, start: StartMessage | undefined): Scope {
    const scope = new Scope(number, start, (line, bytes) => this.#write(line, bytes))
    scope.bodies = bodies
    this.#scopes.set(number, scope)
    return scope
  }

  #closeScope(scope: Scope): void {
    this.#scopes.delete(scope.number)
    scope.close()
  }
}

/** Several agent types may serve a contract that has a name of its own. */
function keyOf({ contract, agentType }: { contract?: unknown; agentType?: unknown }): string {
  return `${contract} ${agentType ?? ''}`
}

async function open(address: string): Promise<Socket> {
  const [, host, port] = /^\[?(.+?)\]?:(\d{1,5})$/.exec(address) ?? []
  if (!host || Number(port) > 65535)
    throw new GatewayError(`The gateway's address is '${address}'. Expected HOST:PORT, such as 127.0.0.1:7070.`)
  const deadline = now() + CONNECT_MS
  for (;;) {
    try {
      const socket = connect({ host, port: Number(port), noDelay: true })
      await once(socket, 'connect')
      return socket
    } catch (cause) {
      // A sidecar may start after its program.
      const { code } = cause as NodeJS.ErrnoException
      if (code !== 'ECONNREFUSED' || now() > deadline) throw new GatewayError(`No gateway answers at ${address}: ${code}`, { cause })
    }
    await new Promise(resolve => setTimeout(resolve, 100))
  }
}

/** `readline` would also split at U+2028, and would pass on the half line of a gateway that has died. */
function readLines(socket: Socket, onLine: (line: string) => void): void {
  let rest = ''
  socket.setEncoding('utf8').on('data', (chunk: string) => {
    const lines = chunk.split('\n')
    lines[0] = rest + lines[0]
    rest = lines.pop() ?? ''
    for (const line of lines) onLine(line)
  })
}
