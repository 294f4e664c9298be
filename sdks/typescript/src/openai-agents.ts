/**
 * Makes an agent of OpenAI Agents durable. Tested with `@openai/agents` 0.20.0.
 * @module
 */

import * as framework from '@openai/agents'
import { Agent, assistant, getClientToolSearchExecutor, getHandoff, Handoff, OpenAIProvider, Runner } from '@openai/agents'
import type { AgentInputItem, NonStreamRunOptions, RunConfig, RunState, Tool } from '@openai/agents'
import { durableAgent, type DurableAgent, type Turn } from './adapters/durable.ts'
import { argumentsIn, isAlwaysAsked, recorded, requireKnownInvoke } from './adapters/openai-tools.ts'
import type { DurableOptions, Inventory } from './adapters/options.ts'
import { endScope, steps } from './adapters/step.ts'
import { PermanentFailure } from './errors.ts'
import { mistake, speakers } from './scope.ts'

export type { DurableAgent } from './adapters/durable.ts'
export type { DurableEffect, DurableInput, DurableOptions, DurableOutput } from './adapters/options.ts'

type AnyAgent = Agent<any, any>

export interface OpenAIAgentsOptions extends DurableOptions {
  /** The options of `run`, such as `maxTurns`, and those of `new Runner`, such as `modelProvider`. */
  runOptions?: Omit<NonStreamRunOptions<any, AnyAgent>, keyof typeof REFUSED> & Partial<RunConfig>
  /** The agents that the function of a tool or a guardrail runs, if they have tools. */
  subAgents?: readonly AnyAgent[]
}

const KEPT_BY_US = 'The conversation keeps the history, so remove it.'
const REFUSED = {
  session: `A Session outlives an execution, and would give a replay another prompt. ${KEPT_BY_US}`,
  conversationId: KEPT_BY_US,
  previousResponseId: KEPT_BY_US,
  context: 'Use the option context of durable.',
  stream: 'Use the option stream of durable.',
}

/** The agent of each tool that `asTool` has made since this module was loaded. */
const sources = new WeakMap<object, AnyAgent>()
const recordedHandoffs = new WeakSet<object>()

/**
 * Returns an agent that runs this one, with its handoffs and its agents as tools. Its model calls and tools are recorded, its approvals
 * become questions, and as a conversation it keeps the history, the context and the current agent.
 *
 * @param name The contract, such as `support.v1`.
 * @throws TypeError A tool is not classified, or cannot be recorded. The message lists all of them.
 */
export function durable(name: string, agent: AnyAgent, options: OpenAIAgentsOptions = {}): DurableAgent {
  if (!(agent instanceof Agent))
    throw new TypeError("Write durable('NAME.v1', agent, options), with an Agent of the @openai/agents that the SDK finds.")
  const { runOptions = {}, subAgents = [] } = options
  const inventory: Inventory = { tools: [], others: [], problems: [] }
  const reached = reachedFrom([agent, ...subAgents], true)
  for (const one of reached) addTo(inventory, one)
  const handoffs = reached.flatMap(one => one.handoffs).filter(one => one instanceof Handoff)
  for (const handoff of handoffs) {
    const { properties = {} } = handoff.inputJsonSchema as { properties?: object }
    inventory.tools.push({ name: handoff.toolName, parameters: Object.keys(properties), isAlwaysAsked: false })
    recordCallback(handoff, reached)
  }
  for (const [option, remedy] of Object.entries(REFUSED)) {
    if (Reflect.get(runOptions, option) !== undefined) inventory.problems.push(`runOptions has ${option}. ${remedy}`)
  }
  return durableAgent<AgentInputItem>(
    name,
    withReads(
      options,
      handoffs.map(one => one.toolName),
    ),
    {
      inventory,
      itemOf: item => (item.role === 'assistant' && typeof item.content === 'string' ? assistant(item.content) : (item as AgentInputItem)),
      run: turn => runTurn(turn, agent, runOptions).catch(explain),
    },
  )
}

/** `onHandoff` may change the context, also by chance, so a handoff is a read unless it is listed otherwise. */
function withReads(options: OpenAIAgentsOptions, handoffs: string[]): OpenAIAgentsOptions {
  const { reads = [], effects = {}, unrecorded = [] } = options
  const unlisted = handoffs.filter(name => !(name in effects) && !unrecorded.includes(name))
  return Array.isArray(reads) ? { ...options, reads: [...reads, ...unlisted] } : options
}

function recordCallback(handoff: Handoff<any, any>, agents: readonly AnyAgent[]): void {
  if (recordedHandoffs.has(handoff)) return
  recordedHandoffs.add(handoff)
  const invoke = handoff.onInvokeHandoff.bind(handoff)
  handoff.onInvokeHandoff = async (context, input) => {
    const step = steps.getStore()
    if (!step?.isRecorded(handoff.toolName)) return invoke(context, input)
    const call = async () => (await invoke(context, input)).name
    const name = await step.call({ name: handoff.toolName }, argumentsIn(input), context.context, call)
    return [handoff.agent, ...agents].find(one => one.name === name) ?? handoff.agent
  }
}

async function runTurn(
  { step, prompt, items, agent, context }: Turn<AgentInputItem>,
  first: AnyAgent,
  given: OpenAIAgentsOptions['runOptions'],
) {
  await requireKnownInvoke()
  const agents = byIdentity(reachedFrom([first], false))
  const [runner, current, options] = [new Runner(given), agents.get(agent!) ?? first, { ...given, context }]
  if (agent && !agents.has(agent)) step.ctx.missing(`the conversation's agent '${agent}', which no longer exists`)
  async function streamed(input: Parameters<Runner['run']>[1]) {
    const result = await runner.run(current, input, { ...options, stream: true })
    for await (const event of result) {
      if (event.type !== 'raw_model_stream_event') continue
      if (event.data.type === 'output_text_delta') step.publish(event.data.delta)
      if (event.data.type === 'response_done') step.endParagraph()
    }
    await result.completed
    return result
  }

  let input: string | AgentInputItem[] | RunState<any, AnyAgent> = items.length > 1 ? items : prompt
  for (;;) {
    const result = step.options.stream ? await streamed(input) : await runner.run(current, input, { ...options, stream: false })
    const { interruptions, state } = result as framework.RunResult<any, AnyAgent>
    if (interruptions.length === 0) {
      const output: unknown = result.finalOutput
      const last = [...agents].find(([, one]) => one === result.lastAgent)?.[0]
      const reply = typeof output === 'string' ? { text: output } : { text: JSON.stringify(output) ?? '', output }
      return { ...reply, items: result.history, agent: last }
    }
    const callIdOf = (raw: object) => (Reflect.get(raw, 'callId') ?? Reflect.get(raw, 'id')) as string | undefined
    const answers = await Promise.all(
      interruptions.map(one => step.approve(one.name ?? 'tool', argumentsIn(one.arguments), callIdOf(one.rawItem))),
    )
    for (const [index, one] of interruptions.entries()) state[answers[index] ? 'approve' : 'reject'](one)
    input = state
  }
}

/** The run shows only the message of a declared failure. That of a guardrail has its findings, which may be a user's data. */
function explain(error: unknown): never {
  const isTripwire =
    error instanceof framework.InputGuardrailTripwireTriggered || error instanceof framework.OutputGuardrailTripwireTriggered
  if (isTripwire) throw new PermanentFailure(`The guardrail '${error.result.guardrail.name}' has stopped the run.`, { cause: error })
  if (error instanceof framework.MaxTurnsExceededError)
    throw new PermanentFailure(`${error.message}. Raise maxTurns in runOptions.`, { cause: error })
  throw error
}

function reachedFrom(roots: readonly AnyAgent[], throughTools: boolean): AnyAgent[] {
  const found = new Set(roots)
  for (const agent of found) {
    for (const handoff of agent.handoffs) found.add(getHandoff(handoff).agent)
    for (const tool of throughTools ? agent.tools : []) if (sources.has(invokeOf(tool)!)) found.add(sources.get(invokeOf(tool)!)!)
  }
  return [...found]
}

/** Gives each agent a name that stays the same in the next turn. */
function byIdentity(agents: readonly AnyAgent[]): Map<string, AnyAgent> {
  const named = new Map<string, AnyAgent>()
  for (const agent of agents) named.set(named.has(agent.name) ? `${agent.name}#${named.size}` : agent.name, agent)
  return named
}

function addTo(inventory: Inventory, agent: AnyAgent): void {
  const refuse = (what: string, remedy: string) =>
    inventory.problems.push(`The agent '${agent.name}' has ${what}, which cannot be recorded. ${remedy}`)
  inventory.others.push(...agent.handoffs.map(handoff => getHandoff(handoff).toolName))
  for (const server of agent.mcpServers)
    refuse(`the MCP server '${server.name}'`, 'Pin the server, and call ctx.mcp in an unrecorded tool.')
  if ('capabilities' in agent) refuse('a sandbox', 'Use function tools.')
  for (const tool of agent.tools) {
    if (isAgentTool(tool)) {
      inventory.others.push(tool.name)
      inventory.isPartial ||= !sources.has(invokeOf(tool)!)
    } else if (tool.type === 'function') {
      const { properties } = tool.parameters as { properties?: object }
      inventory.tools.push({ name: tool.name, parameters: properties && Object.keys(properties), isAlwaysAsked: isAlwaysAsked(tool) })
    } else if (runsLocally(tool)) refuse(`the local tool '${tool.name}'`, 'Write it as a function tool.')
    else inventory.others.push(tool.name)
  }
}

function invokeOf(tool: Tool<any>): object | undefined {
  return tool.type === 'function' ? tool.invoke : undefined
}

function isAgentTool(tool: Tool<any>): boolean {
  return tool.type === 'function' && 'on' in tool
}

function runsLocally(tool: Tool<any>): boolean {
  if (tool.type === 'hosted_tool') return getClientToolSearchExecutor(tool) !== undefined
  return tool.type !== 'shell' || tool.shell !== undefined
}

/** Wraps public methods of the framework. Outside an adapter's step they do what they did, and the application's objects stay the same. */
function joinFramework(): void {
  const { asTool, getAllTools } = Agent.prototype as AnyAgent
  Agent.prototype.asTool = function (this: AnyAgent, options: never) {
    const tool = asTool.call(this, options)
    sources.set(tool.invoke, this)
    return tool
  } as typeof asTool

  // The runner asks for the tools before each model call, also those of an agent that a tool or a guardrail runs.
  Agent.prototype.getAllTools = async function (this: AnyAgent, ...args) {
    const step = steps.getStore()
    if (!step) return getAllTools.apply(this, args)
    speakers.getStore()!.name = this.name
    const found: Inventory = { tools: [], others: [], problems: [] }
    addTo(found, this)
    if (found.problems.length > 0) return endScope(mistake(found.problems.join(' ')))
    step.allow(found.others)
    const tools = await getAllTools.apply(this, args)
    return tools.map(tool => (tool.type === 'function' && !isAgentTool(tool) && step.isRecorded(tool.name) ? recorded(tool) : tool))
  }

  const run = Runner.prototype.run as (this: Runner, agent: AnyAgent, ...args: unknown[]) => unknown
  Runner.prototype.run = function (this: Runner, agent: AnyAgent, ...args: unknown[]) {
    return steps.getStore() ? speakers.run({ name: agent.name }, () => run.call(this, agent, ...args)) : run.call(this, agent, ...args)
  } as Runner['run']

  // The gateway has the key, but the default client is not made without one. A lasting variable would also start the export of traces.
  const { getModel } = OpenAIProvider.prototype
  OpenAIProvider.prototype.getModel = function (this: OpenAIProvider, ...args) {
    if (!steps.getStore() || process.env.OPENAI_API_KEY) return getModel.apply(this, args)
    process.env.OPENAI_API_KEY = 'unused'
    try {
      return getModel.apply(this, args)
    } finally {
      delete process.env.OPENAI_API_KEY
    }
  }
}

joinFramework()
