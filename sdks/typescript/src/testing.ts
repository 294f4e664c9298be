// Tests agents on the real engine, with a temporary database, scripted models and a clock that skips.

import type { Contract } from './contracts.ts'
import { milliseconds, requireKnown } from './effects.ts'
import { CoordinationError } from './errors.ts'
import type { JsonObject } from './json.ts'
import { contractOf, RUN_SETTINGS, runMembers } from './runs.ts'
import { parse, type Schema } from './schema.ts'
import type { RunSettings } from './settings.ts'
import { TestGateway } from './test-gateway.ts'
import type { Served } from './worker.ts'

export { replay, ReplayDiverged, ReplayError, ReplaySuspended, type Replayed, type ReplayOptions } from './replay.ts'

// What the gateway may need beyond the test's own limit, to start or to describe what is still busy.
const MARGIN_MS = 30_000

/** A scripted model's call of a tool. */
export interface ToolCall {
  tool: string
  arguments?: JsonObject
}

/** One reply of a scripted model. */
export type Reply = string | ToolCall | readonly (string | ToolCall)[]

/** A scripted provider's vectors, its count of tokens, or its HTTP error. The retry of an error takes the next reply. */
export type ProviderReply = { embeddings: number[][] } | { tokens: number } | { status: number; code?: string; message?: string }

export interface TestHostOptions {
  /** The release whose defaults the host has. Give it what you give `serve`. */
  defaults?: string | undefined
  /** The replies of each backend, in their order. No provider is called. */
  models?: Record<string, readonly (Reply | ProviderReply)[]>
  /** Whether each step is replayed when it completes or is suspended. A difference fails the test. Default: true. */
  replay?: boolean
  /** Whether each step is suspended before each call that follows a result, as a crash could. Default: false. */
  suspendAtEveryCall?: boolean
  /** Limits the real time of each call. Default: 30 seconds. */
  timeoutMs?: number
  /** The path of the file of voters and policies. */
  consensus?: string
  /** The path of the lock file of MCP servers, which are really called. */
  mcp?: string
}

/** What the agent finds as `ctx.caller` and `ctx.requestBody`. */
export interface Sender {
  caller?: { subject: string; claims?: Record<string, string[]> }
  requestBody?: Record<string, unknown>
}

/** A run of a test host. */
export interface Run<Out = unknown> {
  readonly id: string
  readonly contract: Contract<unknown, Out, unknown>
}

/** An open question of a run, or of one of its child runs. */
export interface Question {
  id: string
  text: string
  subject: unknown
  assignee: string | null
}

/** A replay differs, a run waits for something that the test has not given it, or an operation is invalid. */
export class TestHostError extends CoordinationError {}

/** The run has ended without completing. The message has the stack traces of its agents. */
export class RunFailed extends CoordinationError {
  readonly status: string
  readonly reason: string | undefined

  constructor(message: string, status: string, reason?: string) {
    super(message)
    this.status = status
    this.reason = reason
  }
}

type Callee<In, Out, Given> = Contract<In, Out, Given> | { readonly contract: Contract<In, Out, Given> }

/** Runs agents in this process, so that mocks work. Declare it with `await using`, or call `stop`. */
export class TestHost implements AsyncDisposable {
  #gateway: TestGateway | undefined

  private constructor(gateway: TestGateway) {
    this.#gateway = gateway
  }

  /** Starts a host. The command `coordination` must be on the PATH, or its path in COORDINATION_BIN. */
  static async start(agents: readonly Served[], options: TestHostOptions = {}): Promise<TestHost> {
    requireKnown('The test host', options, ['defaults', 'models', 'replay', 'suspendAtEveryCall', 'timeoutMs', 'consensus', 'mcp'])
    const { replay = true, suspendAtEveryCall, timeoutMs = 30_000, consensus } = options
    const models = Object.fromEntries(Object.entries(options.models ?? {}).map(([name, all]) => [name, script(all)]))
    const gateway = new TestGateway(agents, options.defaults, timeoutMs + MARGIN_MS, options.mcp)
    const host = new TestHost(gateway)
    try {
      await gateway.connect()
      await host.#ask('start', { models, replay, suspendAtEveryCall, timeoutMs, consensus })
      return host
    } catch (error) {
      await gateway.close(false)
      throw error
    }
  }

  /** Starts a run. `withinMs` replaces its deadline of seven days. */
  submit<In, Out, Given>(
    agent: Callee<In, Out, Given>,
    input: NoInfer<Given>,
    options: RunSettings & Pick<Sender, 'caller'> & { withinMs?: number } = {},
  ): Promise<Run<Out>> {
    const { withinMs, caller, ...settings } = options
    return this.#submit(agent, input, settings, { withinMs: milliseconds(withinMs), caller })
  }

  /** Sends a turn to the conversation with this key. */
  turn<In, Out, Given>(agent: Callee<In, Out, Given>, key: string, input: NoInfer<Given>, options: Sender = {}): Promise<Run<Out>> {
    requireKnown('A turn', options, ['caller', 'requestBody'])
    return this.#submit(agent, input, {}, { conversation: key, ...options })
  }

  /** Skips time, and waits until the engine is idle. */
  async advance(ms: number): Promise<void> {
    await this.#ask('advance', { ms: milliseconds(ms) })
  }

  /** Waits until the engine is idle, and returns the open questions. */
  async questions(run: Run): Promise<Question[]> {
    return (await this.#ask('questions', { runId: idOf(run) })) as Question[]
  }

  /** Answers an open question by its id, or a ballot that awaits people by its vote's name. This skips no time. */
  async answer(run: Run, question: string, answer: unknown): Promise<void> {
    await this.#ask('answer', { runId: idOf(run), question, answer })
  }

  /** Sends the run a message. */
  async send(run: Run, name: string, payload: unknown = null): Promise<void> {
    await this.#ask('send', { runId: idOf(run), name, payload })
  }

  /** Requests the run's cancellation. */
  async cancel(run: Run): Promise<void> {
    await this.#ask('cancel', { runId: idOf(run) })
  }

  /**
   * Lets the worker crash at the next call of this effect, read or tool: before its function, or after it. The step resumes
   * as it does in production. An undo has the name `undo-NAME`. The test fails if no call gets there.
   */
  async crashAt(name: string, when: 'before' | 'after' = 'after'): Promise<void> {
    await this.#ask('crash', { name, when })
  }

  /** Waits until the engine is idle, and returns the value that the run shows under this name. */
  async shown<Value = unknown>(run: Run, name: string, schema?: Schema<Value, unknown>): Promise<Value | undefined> {
    const value = await this.#ask('shown', { runId: idOf(run), name })
    return value === null ? undefined : parse(schema, value, `The value '${name}'`)
  }

  /** Waits until the engine is idle, and returns the warnings of the run's own steps, and what its result lacks. */
  async warnings(run: Run): Promise<string[]> {
    return (await this.#ask('warnings', { runId: idOf(run) })) as string[]
  }

  /** Skips time until the run has ended, and returns its output. Throws RunFailed unless it has completed. */
  async runToEnd<Out>(run: Run<Out>): Promise<Out> {
    return parse(run.contract.output, await this.#ask('runToEnd', { runId: idOf(run) }), "The run's output")
  }

  /** Returns the events of this name that completed steps have emitted, in their order. */
  async emitted<Event = unknown>(event: string, schema?: Schema<Event, unknown>): Promise<Event[]> {
    const messages = (await this.#ask('emitted', { event })) as unknown[]
    return messages.map(message => parse(schema, message, `The event ${event}`))
  }

  /** Returns the JSON bodies that have reached a scripted model. A replayed call does not reach it. */
  async modelRequests(backend: string): Promise<JsonObject[]> {
    return (await this.#ask('modelRequests', { backend })) as JsonObject[]
  }

  /** Makes the last replay checks, and ends the gateway. */
  async stop(): Promise<void> {
    const gateway = this.#gateway
    if (!gateway) return
    const stopping = this.#ask('stop', {})
    this.#gateway = undefined
    let hasStopped = false
    try {
      await stopping
      hasStopped = true
    } catch (error) {
      // A gateway that has answered exits by itself, and a signal would race that.
      hasStopped = error instanceof TestHostError
      throw error
    } finally {
      await gateway.close(hasStopped)
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  #submit<In, Out, Given>(agent: Callee<In, Out, Given>, input: Given, settings: RunSettings, more: JsonObject): Promise<Run<Out>> {
    const contract = contractOf(agent)
    const members = runMembers('A run', contract, input, settings, ['withinMs', 'caller', ...RUN_SETTINGS])
    return this.#ask('submit', { ...members, ...more }).then(id => ({ id: id as string, contract }))
  }

  async #ask(op: string, members: JsonObject): Promise<unknown> {
    if (!this.#gateway) throw new TestHostError('The test host has stopped. Await each of its calls.')
    const { value, error } = await this.#gateway.ask(op, members)
    if (error?.kind === 'run') throw new RunFailed(error.message, error.status, error.reason ?? undefined)
    if (error) throw new TestHostError(error.message)
    return value ?? null
  }
}

function idOf(run: Run): string {
  if (typeof run?.id !== 'string') throw new TypeError('Expected a run: the awaited result of `submit` or `turn`.')
  return run.id
}

function script(replies: readonly (Reply | ProviderReply)[]): JsonObject[] {
  if (typeof replies === 'string') throw new TypeError("A model's script is an array of replies, not a string.")
  return replies.map(reply => {
    if (isOfProvider(reply)) return reply
    const parts = [reply].flat()
    const texts = parts.filter(part => typeof part === 'string')
    const toolCalls = parts.filter(part => typeof part !== 'string').map(toolCall)
    return { text: texts.length > 0 ? texts.join('') : null, toolCalls }
  })
}

function isOfProvider(reply: Reply | ProviderReply): reply is ProviderReply {
  const { embeddings, tokens, status } = Object(reply) as JsonObject
  return Array.isArray(embeddings) || typeof (tokens ?? status) === 'number'
}

function toolCall(call: ToolCall): JsonObject {
  if (typeof call?.tool !== 'string')
    throw new TypeError('A scripted reply is a string or { tool, arguments }. Use JSON.stringify for a reply in JSON.')
  requireKnown('A scripted tool call', call, ['tool', 'arguments'])
  return { name: call.tool, arguments: call.arguments ?? {} }
}
