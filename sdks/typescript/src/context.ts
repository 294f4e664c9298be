import type { Agent } from './agents.ts'
import type { CheckOptions } from './checks.ts'
import type { Contract } from './contracts.ts'
import { Conversation } from './conversation.ts'
import { argumentsOf, functionsOf, milliseconds, requireKnown, supplyFacts, toolMembers } from './effects.ts'
import type { EffectCall, EffectClass, EffectOptions, ProbeAnswer } from './effects.ts'
import type { Failure } from './errors.ts'
import { Watched } from './guards.ts'
import { encode, type JsonObject, type Plain } from './json.ts'
import { mcpTools, type McpResult, type McpTool, type McpToolsOptions } from './mcp.ts'
import { modelOptions, type ModelOptions } from './models.ts'
import type { StartMessage } from './protocol.ts'
import { parseRecorded } from './recorded.ts'
import { keepUnread, unreadOf, type Unread } from './records.ts'
import { afterEffect, checking, read } from './results.ts'
import { CHILD_SETTINGS, contractOf, RUN_SETTINGS, runMembers, type BallotChoice } from './runs.ts'
import { jsonSchemaOf, readingSchemas, type Schema } from './schema.ts'
import { currentFlow, currentScope, flows, mistake, type Scope } from './scope.ts'
import type { ChildSettings, RunSettings } from './settings.ts'
import { numberOf } from './thrown.ts'
import { timeout } from './timeout.ts'
import { toolCaller, type ToolCall, type ToolOptions, type ToolReturn } from './tools.ts'
import { record, restore } from './values.ts'

/** A message that was sent to the run. */
export interface Message<T> {
  id: string
  name: string
  payload: T
  sentAt: Date
}

/** What the step may still spend. Null means that there is no limit. */
export interface BudgetLeft {
  usd: number | null
  tokens: number | null
}

export interface ReadOptions<Result> extends EffectOptions {
  /** Validates the recorded result, and gives it its type. The default is the JSON of what the function returns. */
  returns?: Schema<Result>
}

export interface ActOptions<T, Result> extends ReadOptions<Result> {
  /** Asks the target whether the call with this key has happened. */
  probe?: (call: EffectCall) => ProbeAnswer<NoInfer<T>> | PromiseLike<ProbeAnswer<NoInfer<T>>>
  /** Presents the decision of the step's ballot. */
  decision?: boolean
}

export interface AskOptions<Answer> {
  /** The data to decide on, which is shown with the text. */
  subject?: unknown
  /** Who should answer. */
  assignee?: string
  /** The answer that applies when the time has passed. */
  default?: { afterMs: number; answer: Answer }
}

export interface StartOptions extends RunSettings {
  /** Whether the run goes on if this run is cancelled. It inherits this run's budgets in any case. */
  detached?: boolean
  /** An idempotency key. The same key gives the same run, also in another step. */
  key?: string
}

/** The authenticated caller of a run, or of the run at the top of its tree. */
export interface Caller {
  subject: string
  /** The values of the claims that the agent's entry lists. */
  claims: Record<string, string[]>
  /** The team whose program has asserted this identity. Undefined if the HTTP API or a program without a team has. */
  team?: string | undefined
}

export const contexts = new WeakMap<StartMessage, Context>()

/** One execution of a step. What it returns is recorded, and a replay gets the same values in the same order. */
export class Context {
  readonly runId: string
  readonly rootRunId: string
  readonly stepId: string
  readonly attempt: number
  readonly agentType: string
  readonly tenant: string
  /** Undefined for a run without a caller, such as a scheduled or detached one. */
  readonly caller: Caller | undefined
  /** The further members of a chat page's request. They are as untrusted as the user's text. */
  readonly requestBody: Record<string, unknown> | undefined
  readonly deadline: Date | undefined
  readonly fencingToken: number | undefined
  readonly traceparent: string | undefined
  /** Whether this step is a turn of a conversation. */
  readonly isInConversation: boolean
  readonly #start: StartMessage
  readonly #unread = new Map<string, Unread | undefined>()
  #conversation: Conversation | undefined

  constructor(start: StartMessage) {
    this.#start = start
    this.runId = start.runId
    this.rootRunId = start.rootRunId
    this.stepId = start.stepId
    this.attempt = start.attempt
    this.agentType = start.agentType ?? start.contract.replace(/\.v\d+$/, '')
    this.tenant = start.tenant
    const { caller } = start
    this.caller = caller ? { subject: caller.subject, claims: caller.claims ?? {}, team: caller.team ?? undefined } : undefined
    this.requestBody = start.requestBody ?? undefined
    this.deadline = start.deadline ? new Date(start.deadline) : undefined
    this.fencingToken = start.fencingToken ?? undefined
    this.traceparent = start.traceparent ?? undefined
    this.isInConversation = Boolean(start.conversation)
    contexts.set(start, this)
  }

  /** When the step began. It is the same in every replay, so a prompt can take today's date from it. */
  get startedAt(): Date {
    const { startedAt } = this.#start
    if (!startedAt) throw new Error("The gateway does not send the step's start time. Upgrade the coordination command.")
    return new Date(startedAt)
  }

  /** Whether an earlier execution has run this code already. Use it for logs and metrics, never to choose a call. */
  get isReplaying(): boolean {
    return this.#scope.isReplaying
  }

  /** Aborted when this execution, the enclosing effect or the enclosing `timeout` is ended. */
  get signal(): AbortSignal {
    return currentFlow(this.#start).signal
  }

  /** The history and the state of the conversation whose turn this step is. */
  get conversation(): Conversation {
    if (!this.isInConversation) {
      throw mistake(
        `Agent type '${this.agentType}' uses ctx.conversation, but this step is no turn of a conversation. ` +
          'Send its input as a turn, or check ctx.isInConversation.',
      )
    }
    return (this.#conversation ??= new Conversation(this.#start))
  }

  get #scope(): Scope {
    return currentScope(this.#start)
  }

  /**
   * Changes something outside, and records the result. A replay returns it without calling the function.
   *
   * @param effectClass Says whether the gateway may repeat a call whose outcome is unknown.
   * @param args Everything that the call depends on. A replay with other arguments is held.
   * @throws EffectFailure The call has failed. An error other than `PermanentFailure`, `TransientFailure` or an HTTP
   * response leaves its outcome unknown, and a person resolves that unless the class can.
   */
  effect<T, Result = Plain<T>>(
    name: string,
    effectClass: EffectClass,
    args: unknown,
    call: (call: EffectCall) => T | PromiseLike<T>,
    { returns, probe, decision, ...options }: ActOptions<T, Result> = {},
  ): Promise<NoInfer<Result>> {
    return this.#awaited('effect', async scope => {
      const members = { tool: toolMembers(name, effectClass, options), args: argumentsOf(args), probe: probe && true, decision }
      const pending = scope.open('effect', members, { functions: functionsOf(call, probe) })
      const recorded = await pending.result
      return afterEffect(scope, () =>
        parseRecorded(returns, supplyFacts(pending, options, read(scope, recorded)), `The result of '${name}'`),
      )
    })
  }

  /** Reads something outside, and records it. The arguments mean the same as those of `effect`. */
  read<T, Result = Plain<T>>(
    name: string,
    args: unknown,
    call: (call: { signal: AbortSignal }) => T | PromiseLike<T>,
    { returns, ...options }: ReadOptions<Result> = {},
  ): Promise<NoInfer<Result>> {
    return this.#awaited('read', async scope => {
      const members = { tool: toolMembers(name, 'pure', options), args: argumentsOf(args) }
      const pending = scope.open('read', members, { functions: functionsOf(call) })
      return parseRecorded(returns, supplyFacts(pending, options, read(scope, await pending.result)), `The result of '${name}'`)
    })
  }

  /** Declares a fact that this step's guarded calls may rely on. No model and no stranger may have chosen it. */
  trust(kind: string, value: unknown): void {
    this.#scope.notify('trust', { kind, value: value ?? null })
  }

  /**
   * Returns the options for a model's client, as in `new OpenAI(ctx.model('openai'))`. The gateway journals, retries, limits
   * and charges the client's calls. One that fails throws `EffectFailure`, which a `stream` helper wraps as its error's `cause`.
   *
   * @param backend The NAME in the gateway's variables `COORDINATION_MODEL_NAME_URL` and `_KEY`, in lower case.
   */
  model(backend: string, options: CheckOptions = {}): ModelOptions {
    return modelOptions(this.#start, backend, options)
  }

  /**
   * Wraps a function as the `execute` of a framework's tool, so that a model's calls of it are effects. The wrapper returns the
   * result as JSON, or a text for the model: about a rejection, a repeated call, or a failure that the model can remedy.
   *
   * @param name The name that the model sees.
   * @param effectClass Use `pure` for a lookup. A keyed, probed or irreversible tool with parameters needs the option `scope`, `key`, `once` or
   *   `everyCall`.
   * @param call A generator runs to its end, and its last value is the result.
   */
  tool<Args extends object, T>(
    name: string,
    effectClass: EffectClass,
    call: (args: Args, call: ToolCall) => ToolReturn<T>,
    options: ToolOptions<Args> = {},
  ): (args: Args, ...injected: unknown[]) => Promise<Plain<T> | string> {
    const request = toolCaller(name, effectClass, call, options, this.#start)
    return (args, ...injected) => this.#awaited('tool', scope => request(scope, args, injected))
  }

  /** Returns an idempotency key that is the same in every attempt of this step. */
  effectKey(tool: string, ...parts: string[]): Promise<string> {
    return this.#awaited('effectKey', scope => scope.immediate('key', { tool, scope: parts }))
  }

  /** Returns the time, and records it. */
  now(): Promise<Date> {
    return this.#awaited('now', async scope => new Date(await scope.immediate<string>('now')))
  }

  /** Returns a new id that is the same in every replay. */
  uuid(): Promise<string> {
    return this.#awaited('uuid', scope => scope.immediate('uuid'))
  }

  /** Returns a number from 0 up to 1 that is the same in every replay. Do not use it for secrets. */
  random(): Promise<number> {
    return this.#awaited('random', scope => scope.immediate('random'))
  }

  /** Sleeps durably, for up to 366 days. The step releases its slot, and survives restarts. */
  sleep(ms: number): Promise<void> {
    return this.#awaited('sleep', async scope => {
      await scope.request('sleep', { ms: milliseconds(ms) })
    })
  }

  /**
   * Limits a block durably. An effect that the block was waiting for goes on. Under the defaults 0.7, a child run is cancelled and awaited.
   *
   * @throws TimeoutError The limit has passed. The block's signal is aborted, and its calls of the context are rejected.
   */
  timeout<T>(name: string, ms: number, block: (signal: AbortSignal) => T | PromiseLike<T>): Promise<T> {
    return this.#awaited('timeout', () => timeout(currentFlow(), name, ms, block))
  }

  /** Names the calls of a block, so that a replay tells them from equal calls that run in parallel. */
  branch<T>(name: string, block: () => T): T {
    const flow = currentFlow(this.#start)
    return flows.run({ ...flow, after: flow.scope.notify('branch', { name }) }, block)
  }

  /** Declares that a replay may repeat the HTTP requests of a block, and draw other ids in it. */
  unrecorded<T>(block: () => T): T {
    return flows.run({ ...currentFlow(this.#start), allowsUnrecorded: true }, block)
  }

  /** Asks a person, and waits durably for the answer. `name` is the question's id. */
  ask<T, Given>(name: string, text: string, answer: Schema<T, Given>, options: AskOptions<NoInfer<Given>> = {}): Promise<T> {
    return this.#awaited('ask', async scope => {
      requireKnown('ctx.ask', options, ['subject', 'assignee', 'default'])
      if (!answer?.['~standard']) throw mistake(`The question '${name}' needs a Standard Schema, such as z.boolean().`)
      // Without a JSON Schema the person gets no form, and only the program checks the answer.
      const schema = jsonSchemaOf(answer, 'input', `The question '${name}'`) ?? {}
      const fallback = options.default && { ...options.default, afterMs: milliseconds(options.default.afterMs) }
      return parseRecorded(
        answer,
        await scope.request('ask', { name, text, schema, ...options, default: fallback, check: true }, checking(answer)),
        `The answer to '${name}'`,
      )
    })
  }

  /**
   * Starts a child run once per name, and waits durably for its output. The agent may be in any language. A deployment may
   * change the settings, and a child run that has started keeps its own.
   *
   * @throws ChildRunFailure The run has not completed, or its decision was not to allow it.
   */
  child<In, Out, Given>(
    name: string,
    agent: Agent<In, Out, Given> | Contract<In, Out, Given>,
    input: NoInfer<Given>,
    options?: ChildSettings,
  ): Promise<Out>
  child<Out = unknown>(name: string, contract: string, input: unknown, options?: ChildSettings & { returns?: Schema<Out> }): Promise<Out>
  child(
    name: string,
    agent: Agent | Contract | string,
    input: unknown,
    options: ChildSettings & { returns?: Schema } = {},
  ): Promise<unknown> {
    return this.#awaited('child', async scope => {
      const { returns, ...settings } = options
      const contract = typeof agent === 'string' ? { name: agent, output: returns } : contractOf(agent)
      const members = runMembers('ctx.child', contract, input, settings, ['returns', ...CHILD_SETTINGS])
      const output = await scope.request('child', { name, ...members, outputSchemas: readingSchemas(contract.output) })
      return parseRecorded(contract.output, output, `The output of '${name}'`)
    })
  }

  /**
   * Lets the step act, whatever the child run of this name has left or still does. This undoes nothing. Under the defaults 0.7, a step
   * otherwise fails before its next act if a child run has failed or passed a time limit with an act that stands or is in doubt, or if
   * it has lost a race and still runs.
   */
  acceptStandingActs(name: string): void {
    this.#scope.notify('accept', { name })
  }

  /** Starts a run once, and returns its id without waiting for it. */
  start<In, Out, Given>(
    agent: Agent<In, Out, Given> | Contract<In, Out, Given> | string,
    input: NoInfer<Given>,
    options: StartOptions = {},
  ): Promise<string> {
    return this.#awaited('start', async scope => {
      const { detached, key, ...settings } = options
      const contract = typeof agent === 'string' ? { name: agent } : contractOf(agent)
      const members = runMembers('ctx.start', contract, input, settings, ['detached', 'key', ...RUN_SETTINGS])
      return scope.request<string>('start', { ...members, detached, key })
    })
  }

  /**
   * Asks the voters of a policy, and waits durably for the ballot. The result authorizes no effect: for that, call a child run
   * with a `decision`.
   *
   * @throws ChildRunFailure The host has refused the ballot, for example because it does not know the policy.
   */
  vote<const Option extends string>(
    name: string,
    policy: string,
    question: string,
    options: readonly Option[],
    more: { subject?: unknown } = {},
  ): Promise<BallotChoice<Option>> {
    return this.#awaited('vote', async scope => {
      requireKnown('ctx.vote', more, ['subject'])
      type Result = Omit<BallotChoice, 'choice'> & { option: Option | null }
      const { option, ...result } = await scope.request<Result>('vote', { name, policy, question, options, ...more })
      return { ...result, choice: option }
    })
  }

  /** Calls a pinned MCP tool as an effect. Equal writes of a step each need their own `repetition`. */
  mcp(server: string, tool: string, args: JsonObject = {}, options: { repetition?: number; decision?: boolean } = {}): Promise<McpResult> {
    return this.#awaited('mcp', async scope => {
      requireKnown('ctx.mcp', options, ['repetition', 'decision'])
      return scope.request<McpResult>('mcp', { server, tool, args, ...options })
    })
  }

  /** Returns a pinned MCP server's tools for a framework, by the names that a model sees. */
  mcpTools(server: string, options: McpToolsOptions = {}): Promise<Record<string, McpTool>> {
    const call = (members: JsonObject) => this.#awaited('mcp', async scope => scope.request<string>('mcp', members))
    return this.#awaited('mcpTools', scope => mcpTools(scope, server, options, call))
  }

  /** Returns the step's last checkpoint of this name, or `otherwise`. A replay skips the calls before that checkpoint. */
  kept<T>(name: string, otherwise: T): Promise<Plain<T>> {
    return this.#awaited('kept', async scope => {
      const found = await scope.request<{ value: unknown } | null>('kept', { name })
      return restore(found ? found.value : JSON.parse(encode(record(otherwise)))) as Plain<T>
    })
  }

  /** Saves a checkpoint of up to 8 MB. It must have everything that the code after it needs of the earlier calls. */
  keep(name: string, value: unknown): Promise<void> {
    return this.#awaited('keep', async scope => {
      await scope.request('keep', { name, value: record(value) ?? null })
    })
  }

  /** Publishes a value of up to 64 KB, which callers and the monitor read while the run goes on or waits. */
  show(name: string, value: unknown): void {
    this.#scope.notify('show', { name, value: value ?? null })
  }

  /** Sends a message to a run, once. */
  send(runId: string, name: string, payload: unknown = null, options: { messageId?: string } = {}): Promise<void> {
    return this.#awaited('send', async scope => {
      requireKnown('ctx.send', options, ['messageId'])
      await scope.request('send', { runId, name, payload, ...options })
    })
  }

  /** Takes the run's next message with this name, or returns null. It waits durably only if it has a timeout. A message that does not fit is skipped. */
  receive<T>(name: string, payload: Schema<T>, options: { timeoutMs?: number; key?: string } = {}): Promise<Message<T> | null> {
    return this.#awaited('receive', async scope => {
      requireKnown('ctx.receive', options, ['timeoutMs', 'key'])
      const members = { name, key: options.key, timeoutMs: milliseconds(options.timeoutMs), check: true }
      const found = await scope.request<{ id: string; name: string; payload?: unknown; sentAt: string } | null>(
        'receive',
        members,
        checking(payload),
      )
      return (
        found && {
          ...found,
          payload: parseRecorded(payload, found.payload ?? null, `The message '${name}'`),
          sentAt: new Date(found.sentAt),
        }
      )
    })
  }

  /** Returns the value of a shared record that the step's plan declares. */
  record<T>(name: string, schema: Schema<T>): Promise<T | null> {
    return this.#awaited('record', async scope => {
      const stored = await scope.immediate('record', { name })
      const value = stored === null ? null : parseRecorded(schema, stored, `The record '${name}'`)
      if (scope.has('keepsUndeclaredMembers')) this.#unread.set(name, unreadOf(stored, value))
      return value
    })
  }

  /**
   * Changes a shared record. The change is stored with the step's result. Under the defaults 0.6, the record keeps the members that the
   * schema of the last `record` call does not declare.
   */
  setRecord(name: string, value: unknown): void {
    this.#scope.notify('set', { name, value: keepUnread(value ?? null, this.#unread.get(name)) })
  }

  /** Returns what the step's budgets have left, and records it. */
  budgetLeft(): Promise<BudgetLeft> {
    return this.#awaited('budgetLeft', async scope => ({
      usd: null,
      tokens: null,
      ...(await scope.request<Partial<BudgetLeft>>('budget')),
    }))
  }

  /** Reports what a call has cost. Use it in the function of an effect or a read. */
  spent(cost: { usd?: number; tokens?: number }): void {
    requireKnown('ctx.spent', cost, ['usd', 'tokens'])
    this.#scope.notify('spent', cost)
  }

  /** Appends text to the run's live feed. */
  publish(text: string, name = 'text'): void {
    this.#scope.notify('publish', { text, name })
  }

  /** Reports how far the step is. */
  progress(percent?: number, note?: string): void {
    this.#scope.notify('progress', { percent: percent && Math.round(percent), note })
  }

  /** Emits a domain event, which is published with the step's result. Its name has the form `Namespace:Type`. */
  emit(event: string, message: unknown): void {
    this.#scope.notify('emit', { event, message })
  }

  /** Declares that the output lacks something, for example because the agent has caught this failure. */
  missing(what: string, failure?: Failure): void {
    this.#scope.notify('missing', { what, ref: failure && numberOf(failure) })
  }

  #awaited<T>(method: string, request: (scope: Scope) => Promise<T>): Promise<T> {
    const scope = this.#scope
    return scope.timers.enclose(() => scope.races.watch(() => Watched.of(method, scope.guards, request(scope))))
  }
}
