// The options that every adapter has, and the check of an agent's tools against them.

import { SETTINGS, type AgentOptions } from '../agents.ts'
import type { AnswerCheck } from '../checks.ts'
import type { Context } from '../context.ts'
import { requireKnown, type EffectClass } from '../effects.ts'
import { effectOf, lacksScope, namesIn, type ToolOptions } from '../tools.ts'

/** The input of a durable agent. */
export interface DurableInput {
  prompt: string
}

/** The output of a durable agent. */
export interface DurableOutput {
  text: string
  /** The framework's final output, if it is structured. */
  output?: unknown
}

/** The options of `ctx.tool`, and the tool's class. */
export interface DurableEffect extends ToolOptions<Record<string, any>> {
  /** Default: `irreversible`. */
  effectClass?: EffectClass
}

/** Each tool with a function must be in `reads`, `effects` or `unrecorded`. */
export interface DurableOptions extends Omit<AgentOptions<DurableInput, DurableOutput>, 'input' | 'output'> {
  /** The tools that change nothing outside. */
  reads?: readonly string[]
  /** The tools that act. A keyed or irreversible one needs `scope`, `everyCall` or `once`, unless each call is approved. */
  effects?: Readonly<Record<string, EffectClass | DurableEffect>>
  /** The tools that run again in every replay, because they only call the context or a model, or change memory. */
  unrecorded?: readonly string[]
  /**
   * Makes the framework's context. Its data is recorded, and kept between turns. The function may be called twice, and an object that
   * both results have, such as a database, belongs to the application and is not recorded.
   */
  context?: (ctx: Context) => unknown
  /** The gateway's backend for all model calls. Default: the one with the client's address. */
  backend?: string
  /** Judges the final answers of all agents, as in `ctx.model`, except those inside a read or an effect. */
  check?: AnswerCheck
  /** Whether the model is asked for a stream, whose text goes to the live feed. */
  stream?: boolean
}

/** A tool that has a function in the program. */
export interface FoundTool {
  name: string
  /** The names of its parameters, or undefined if its schema does not list them. */
  parameters: readonly string[] | undefined
  /** Whether the framework asks for an approval of each call, which then is an effect of its own. */
  isAlwaysAsked: boolean
}

/** What an adapter has found in an agent and in those that it reaches. */
export interface Inventory {
  tools: FoundTool[]
  /** The names that a model sees, and that need no entry: handoffs, sub-agents, and tools without a function. */
  others: string[]
  /** What cannot be made durable. */
  problems: string[]
  /** Set if a sub-agent shows its tools only when it runs. */
  isPartial?: boolean
}

/** How the calls of a tool are recorded. */
export interface Declaration {
  effectClass: EffectClass
  terms: ToolOptions<Record<string, any>>
  isAlwaysAsked?: boolean
}

export type Declarations = Map<string, Declaration>

const OWN = ['reads', 'effects', 'unrecorded', 'context', 'backend', 'check', 'stream', 'runOptions', 'subAgents']

/** Returns the declarations, or throws with every problem at once. */
export function declarationsOf(name: string, options: DurableOptions, inventory: Inventory): Declarations {
  requireKnown(`The agent ${name}`, options, [...OWN, 'undo', 'compensate', 'cleanUp', ...SETTINGS])
  const { reads = [], effects = {}, unrecorded = [], context, check } = options
  if (!Array.isArray(reads) || !Array.isArray(unrecorded) || Array.isArray(effects) || typeof effects !== 'object')
    throw new TypeError(`Write the tools of ${name} as { reads: ['NAME'], effects: { NAME: 'idempotent' }, unrecorded: ['NAME'] }.`)
  const problems = [...inventory.problems]
  if (context !== undefined && typeof context !== 'function') problems.push('The option context must be a function that makes the context.')
  if (check !== undefined && typeof check !== 'function') problems.push("The option check must be a function that gets a model's answer.")

  const declarations: Declarations = new Map(reads.map(tool => [tool, { effectClass: 'pure', terms: {} }]))
  for (const [tool, effect] of Object.entries(effects)) {
    const { effectClass = 'irreversible', ...terms }: DurableEffect = typeof effect === 'string' ? { effectClass: effect } : { ...effect }
    const named = inventory.tools.filter(found => found.name === tool)
    declarations.set(tool, { effectClass, terms, isAlwaysAsked: named.length > 0 && named.every(found => found.isAlwaysAsked) })
  }
  const listed = [...new Set(reads), ...Object.keys(effects), ...new Set(unrecorded)]
  for (const [index, tool] of listed.entries()) {
    if (listed.indexOf(tool) < index) problems.push(`'${tool}' is in more than one of reads, effects and unrecorded.`)
    if (inventory.tools.some(found => found.name === tool)) continue
    if (inventory.others.includes(tool))
      problems.push(`'${tool}' is a handoff, a sub-agent or a tool without a function, so remove its entry.`)
    else if (!inventory.isPartial)
      problems.push(`No agent has a tool '${tool}'. If a tool's function runs that agent, list it in subAgents.`)
  }
  for (const tool of inventory.tools) {
    const declaration = declarations.get(tool.name)
    if (declaration) problems.push(...problemsOf(tool, declaration))
    else if (!listed.includes(tool.name) && !namesIn(undefined).wrapped.has(tool.name))
      problems.push(`The tool '${tool.name}' is in none of reads, effects and unrecorded.`)
  }
  if (problems.length > 0) throw new TypeError([`${name} cannot be made durable:`, ...new Set(problems)].join('\n- '))
  return declarations
}

function problemsOf({ name, parameters }: FoundTool, { effectClass, terms, isAlwaysAsked }: Declaration): string[] {
  try {
    effectOf(name, effectClass, terms)
  } catch (error) {
    return [(error as Error).message]
  }
  if (!parameters) return []
  const choice = parameters.length > 0 ? `It has ${parameters.join(', ')}.` : 'It has none.'
  if (!isAlwaysAsked && lacksScope(effectClass, terms)) {
    const entry = (option: string) => `${name}: { ${effectClass === 'irreversible' ? '' : `effectClass: '${effectClass}', `}${option} }`
    const others = `${entry('everyCall: true')} if each call is an effect of its own, or once: true for one effect in each run or turn.`
    return [
      parameters.length === 0
        ? `The ${effectClass} tool '${name}' needs ${others}`
        : `The ${effectClass} tool '${name}' needs a scope: the parameters that tell one of its effects from another. ${choice} ` +
          `Write ${entry('scope: [...]')}, or ${others}`,
    ]
  }
  const unknown = (terms.scope ?? []).filter(path => !parameters.includes(path.split('.')[0]!))
  return unknown.map(path => `The scope of '${name}' names '${path}', which is not its parameter. ${choice}`)
}
