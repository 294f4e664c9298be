/**
 * Makes an agent of the AI SDK durable. Tested with `ai` 7.1.27.
 * @module
 */

import { asSchema, generateText, streamText, ToolLoopAgent } from 'ai'
import type { LanguageModel, ModelMessage, Tool, ToolApprovalResponse, ToolSet } from 'ai'
import { durableAgent, type Adapter, type DurableAgent, type Turn } from './adapters/durable.ts'
import type { DurableOptions, Inventory } from './adapters/options.ts'
import { steps } from './adapters/step.ts'
import { watchClosure, watchParsedCopy } from './adapters/watches.ts'
import type { Context } from './context.ts'
import type { JsonObject } from './json.ts'
import { lastValueOf } from './results.ts'
import { speakers } from './scope.ts'
import { copyOfData } from './snapshots.ts'

export type { DurableAgent } from './adapters/durable.ts'
export type { DurableEffect, DurableInput, DurableOptions, DurableOutput } from './adapters/options.ts'

/** What an application passes to `generateText` or `streamText`, without its prompt. */
export interface TextSettings {
  model: LanguageModel
  tools?: ToolSet | undefined
  [setting: string]: any
}

/** A `ToolLoopAgent`, or the settings of `generateText` or `streamText`. */
export type AiAgent = { readonly version: 'agent-v1'; readonly settings: object } | TextSettings

export interface AiOptions<State = unknown> extends DurableOptions {
  context?: (ctx: Context) => State | PromiseLike<State>
  /** The further arguments of `generate` or `generateText`, such as an agent's call `options`. */
  runOptions?: Readonly<Record<string, unknown>>
  /** The agents that the function of a tool runs, if they have tools. */
  subAgents?: readonly AiAgent[]
}

type Execute = NonNullable<Tool['execute']>

const wrappers = new WeakSet<Execute>()

/**
 * Returns an agent that runs this one. Its model calls and tools are recorded, its approvals become questions, and as a conversation it
 * keeps the history and the context.
 *
 * The result of the option `context` is the `runtimeContext` and each tool's `context`. One that the settings have stays, unless the result
 * has all its members.
 *
 * @param name The contract, such as `support.v1`.
 * @param agent The agent, or a function that builds it on a conversation's context. That function runs at the start and for each turn.
 * @throws TypeError A tool is not classified, or cannot be recorded. The message lists all of them.
 */
export function durable<State>(name: string, agent: AiAgent | ((context: State) => AiAgent), options: AiOptions<State> = {}): DurableAgent {
  const { runOptions = {}, subAgents = [] } = options
  const inventory: Inventory = { tools: [], others: [], problems: [] }
  const first = typeof agent === 'function' ? builtAtStart(agent, options) : agent
  const settings: TextSettings | undefined = typeof agent === 'function' && !first ? undefined : { ...settingsOf(first!), ...runOptions }
  if (settings) addTo(inventory, settings, tool => isAlwaysAsked(settings, tool))
  else inventory.isPartial = true
  for (const one of subAgents) addTo(inventory, settingsOf(one), () => false)
  for (const option of ['prompt', 'messages'].filter(one => settings?.[one] !== undefined)) {
    inventory.problems.push(
      `The settings have ${option}. The run's input is the prompt, and the conversation keeps the history, so remove it.`,
    )
  }
  const adapter: Adapter<ModelMessage> =
    typeof agent === 'function'
      ? { inventory, run: turn => runBuilt(turn, agent as (context: unknown) => AiAgent, runOptions) }
      : { inventory, presets: presetsOf(settings!), run: turn => runTurn(turn, agent, settings!, runOptions) }
  const served = durableAgent(name, options, adapter)
  // The application's own code runs a sub-agent, so its tools are wrapped in place.
  for (const { tools = {} } of subAgents.map(settingsOf)) {
    for (const [tool, definition] of Object.entries(tools)) if (definition.execute) definition.execute = recorded(tool, definition)
  }
  return served
}

/** Returns undefined if only a step can make the context. The tools are then checked before a model is offered them. */
function builtAtStart<State>(build: (context: State) => AiAgent, { context }: AiOptions<State>): AiAgent | undefined {
  if (typeof context !== 'function') throw new TypeError('A function that builds the agent needs the option context, whose result it gets.')
  const made = context.length === 0 ? (context as () => State)() : undefined
  if (!(made instanceof Promise)) return made === undefined ? undefined : build(made)
  made.catch(() => {})
  return undefined
}

function runBuilt(turn: Turn<ModelMessage>, build: (context: unknown) => AiAgent, runOptions: object) {
  const { step, context } = turn
  const [agent, other] = [build(context), settingsOf(build(copyOfData(context)))]
  const settings: TextSettings = { ...settingsOf(agent), ...runOptions }
  step.builtOn = context
  step.watches.push(watchClosure(tool => [settings.tools?.[tool]?.execute, other.tools?.[tool]?.execute], context))
  return runTurn({ ...turn, presets: presetsOf(settings) }, agent, settings, runOptions)
}

function presetsOf({ runtimeContext, toolsContext }: TextSettings): object {
  return { runtimeContext, toolsContext }
}

async function runTurn({ step, items, context, presets }: Turn<ModelMessage>, agent: AiAgent, given: TextSettings, runOptions: object) {
  // The gateway has the keys, but a provider sends nothing without one.
  process.env.OPENAI_API_KEY ??= 'unused'
  if (!process.env.ANTHROPIC_AUTH_TOKEN) process.env.ANTHROPIC_API_KEY ??= 'unused'
  const own = { ...contextsOf(given, presets as JsonObject, context), ...(given.tools && { tools: copiesOf(given.tools) }) }
  const settings: TextSettings = { ...given, ...own }
  const watchCopy = watchParsedCopy(context, step.shared)
  step.watches.push((tool, parsed) => (context && settings.toolsContext?.[tool] === context ? watchCopy(tool, parsed) : () => undefined))
  const { prepareCall } = given
  if (prepareCall) {
    settings.prepareCall = async (call: unknown) => {
      const prepared = (await prepareCall(call)) as TextSettings | undefined
      return prepared?.tools ? { ...prepared, tools: copiesOf(prepared.tools) } : prepared
    }
  }
  const loop: ToolLoopAgent | undefined =
    agent instanceof ToolLoopAgent
      ? Object.create(agent, { settings: { value: { ...agent.settings, ...own, prepareCall: settings.prepareCall } } })
      : undefined
  const extras = Object.fromEntries(Object.entries(runOptions).filter(([option]) => !(option in own)))

  async function generate(messages: ModelMessage[]) {
    if (!step.options.stream) return loop ? loop.generate({ ...extras, messages }) : generateText({ ...settings, messages })
    const result = loop ? await loop.stream({ ...extras, messages }) : streamText({ ...settings, messages })
    for await (const part of result.fullStream) {
      if (part.type === 'error') throw part.error
      if (part.type === 'abort') throw new Error('The stream was aborted.')
      if (part.type === 'text-delta') step.publish(part.text)
      if (part.type === 'text-end') step.endParagraph()
    }
    return result
  }

  for (const messages = [...items]; ;) {
    const result = await generate([...messages])
    messages.push(...(await result.responseMessages))
    const { content } = (await result.steps).at(-1)!
    const requests = content.flatMap(part => (part.type === 'tool-approval-request' && !part.isAutomatic ? [part] : []))
    if (requests.length === 0) {
      const output: unknown = given.output && given.output.name !== 'text' ? await result.output : undefined
      return { text: await result.text, output, items: messages }
    }
    const answers = requests.map(async ({ approvalId, toolCall }): Promise<ToolApprovalResponse> => {
      const approved = await step.approve(toolCall.toolName, toolCall.input, toolCall.toolCallId)
      return { type: 'tool-approval-response', approvalId, approved, ...(toolCall.providerExecuted && { providerExecuted: true }) }
    })
    messages.push({ role: 'tool', content: await Promise.all(answers) })
  }
}

function settingsOf(agent: AiAgent): TextSettings {
  if (!(agent instanceof ToolLoopAgent || (agent as TextSettings | undefined)?.model))
    throw new TypeError("Write durable('NAME.v1', agent, options), with a ToolLoopAgent or with the settings of generateText.")
  return (agent instanceof ToolLoopAgent ? agent.settings : agent) as TextSettings
}

function contextsOf({ tools = {} }: TextSettings, { runtimeContext, toolsContext = {} }: JsonObject, context: unknown): JsonObject {
  if (context === undefined) return { runtimeContext, toolsContext }
  const choose = (preset: unknown) => (Object.keys(preset ?? {}).every(member => member in Object(context)) ? context : preset)
  const chosen = Object.keys(tools).map(tool => [tool, choose((toolsContext as JsonObject)[tool])])
  return { runtimeContext: choose(runtimeContext), toolsContext: { ...(toolsContext as JsonObject), ...Object.fromEntries(chosen) } }
}

function addTo(inventory: Inventory, { model, tools = {}, prepareCall }: TextSettings, asksAlways: (tool: string) => boolean): void {
  if (typeof model === 'string' ? !globalThis.AI_SDK_DEFAULT_PROVIDER : model.provider === 'gateway') {
    const id = typeof model === 'string' ? model : model.modelId
    inventory.problems.push(
      `The model '${id}' uses the API of Vercel's AI Gateway, which is not served. Use a provider such as @ai-sdk/openai.`,
    )
  }
  inventory.isPartial ||= prepareCall !== undefined
  for (const [name, tool] of Object.entries(tools)) {
    if (!tool.execute) inventory.others.push(name)
    else {
      const { properties } = asSchema(tool.inputSchema).jsonSchema as { properties?: object }
      inventory.tools.push({ name, parameters: properties && Object.keys(properties), isAlwaysAsked: asksAlways(name) })
    }
  }
}

function isAlwaysAsked({ tools, toolApproval, prepareCall }: TextSettings, tool: string): boolean {
  if (prepareCall || typeof toolApproval === 'function') return false
  const status = toolApproval?.[tool]
  return status ? (status.type ?? status) === 'user-approval' : tools![tool]!.needsApproval === true
}

function copiesOf(tools: ToolSet): ToolSet {
  steps.getStore()!.allow(Object.keys(tools).filter(name => !tools[name]!.execute))
  return Object.fromEntries(
    Object.entries(tools).map(([name, tool]) => [name, tool.execute ? { ...tool, execute: recorded(name, tool) } : tool]),
  )
}

/** Returns a function that an adapter's step records, and that anywhere else is the tool's own. */
function recorded(name: string, tool: Tool): Execute {
  const execute = tool.execute!
  if (wrappers.has(execute)) return execute
  const wrapper: Execute = (input, options) => {
    const step = steps.getStore()
    if (!step) return execute.call(tool, input, options)
    // A model that the function calls is shown under the tool's name, unless its agent has an id.
    const run = (given: typeof options) => speakers.run({ name }, () => execute.call(tool, input, given))
    if (!step.isRecorded(name)) return run(options)
    return step.call({ name }, input, options.context, ({ signal }) => {
      const result = run({ ...options, abortSignal: options.abortSignal ? AbortSignal.any([signal, options.abortSignal]) : signal })
      return Symbol.asyncIterator in Object(result) ? speakers.run({ name }, () => lastValueOf(result)) : result
    })
  }
  wrappers.add(wrapper)
  return wrapper
}

/** Lets each agent with an id name its requests. Outside an adapter's step, the methods do what they did. */
function joinFramework(): void {
  for (const method of ['generate', 'stream'] as const) {
    const original = ToolLoopAgent.prototype[method] as (this: ToolLoopAgent, options: unknown) => never
    ToolLoopAgent.prototype[method] = function (this: ToolLoopAgent, options: unknown) {
      return steps.getStore() && this.id
        ? speakers.run({ name: this.id }, () => original.call(this, options))
        : original.call(this, options)
    }
  }
}

joinFramework()
