// The process of `coordination gateway --test`, and the connection on which it runs a test's agents.

import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import inspector from 'node:inspector'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import timers from 'node:timers'
import { findCommand, HOW_TO_GET_THE_COMMAND } from './command.ts'
import { GatewayError } from './errors.ts'
import type { JsonObject } from './json.ts'
import { Worker, type Served } from './worker.ts'

// A test may replace the timers later.
const { clearTimeout, setTimeout } = timers

const LISTENING = 'Listening on '
const EXIT_MS = 10_000

/** The gateway's answer to an operation of a test. */
export interface Tested {
  value?: unknown
  error?: { kind: 'host'; message: string } | { kind: 'run'; message: string; status: string; reason?: string | null }
}

/** Serves the agents to a gateway in test mode, and exchanges the test's messages with it. */
export class TestGateway {
  /** The last error that an agent has thrown. */
  thrown: { error: unknown } | undefined
  readonly #token = randomBytes(32).toString('hex')
  readonly #answers = new Map<unknown, (answer: Tested) => void>()
  readonly #timeoutMs: number
  readonly #worker: Worker
  readonly #process: ChildProcessByStdio<null, Readable, null>
  readonly #exited: Promise<unknown>
  #isConnected = false

  constructor(agents: readonly Served[], defaults: string | undefined, timeoutMs: number, mcp?: string) {
    this.#timeoutMs = timeoutMs
    this.#worker = new Worker(agents, {
      defaults,
      onMessage: message => this.#answers.get(message.id)?.(message),
      onError: error => (this.thrown = { error }),
    })
    this.#process = spawn(findCommand(), ['gateway', '--test', '--listen', '127.0.0.1:0', ...(mcp ? ['--mcp', mcp] : [])], {
      env: { ...process.env, COORDINATION_GATEWAY_TOKEN: this.#token },
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    this.#exited = new Promise(resolve => this.#process.on('exit', resolve).on('error', resolve))
  }

  async connect(): Promise<void> {
    await this.#worker.connect(await this.#inTime(this.#address()), this.#token)
    this.#isConnected = true
  }

  /** Sends one operation, and returns the gateway's answer. */
  ask(op: string, members: JsonObject): Promise<Tested> {
    const id = this.#answers.size + 1
    return this.#inTime(
      new Promise((resolve, reject) => {
        this.#answers.set(id, resolve)
        this.#worker.send({ type: 'test', id, op, ...members })
        const fail = () => reject(new GatewayError("The test's gateway has ended. Its standard error has the cause."))
        this.#worker.ended.then(fail, reject)
      }),
    )
  }

  /** Waits for the gateway's exit. If it has not been stopped, it still deletes its database. */
  async close(hasStopped: boolean): Promise<void> {
    // On Windows, every signal kills. A gateway also ends with its connection, before which it has no database.
    if (!hasStopped && process.platform === 'win32' && this.#isConnected) this.#worker.close()
    else if (!hasStopped) this.#process.kill()
    const timer = setTimeout(() => this.#process.kill('SIGKILL'), EXIT_MS)
    await this.#exited
    clearTimeout(timer)
    this.#worker.close()
  }

  async #address(): Promise<string> {
    for await (const line of createInterface(this.#process.stdout))
      if (line.startsWith(LISTENING)) return line.slice(LISTENING.length).trim()
    throw new GatewayError(`\`coordination gateway --test\` has not started. ${HOW_TO_GET_THE_COMMAND}`)
  }

  /** There is no limit under a debugger. */
  #inTime<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => inspector.url() ?? reject(new GatewayError("The test's gateway does not answer.")), this.#timeoutMs)
      void work.then(resolve, reject).finally(() => clearTimeout(timer))
    })
  }
}
