// Makes an agent of a framework's agent: its input and output, its context, and what a conversation keeps between turns.

import { isDeepStrictEqual } from 'node:util'
import { agent, SETTINGS, type Agent } from '../agents.ts'
import type { Context } from '../context.ts'
import type { JsonObject } from '../json.ts'
import type { Schema } from '../schema.ts'
import { currentScope, speakers } from '../scope.ts'
import { copyOfData, Snapshot, type Change } from '../snapshots.ts'
import { withCause } from '../tool-contexts.ts'
import { captureModels } from './capture.ts'
import { declarationsOf, type DurableInput, type DurableOptions, type DurableOutput, type Inventory } from './options.ts'
import { AdaptedStep, steps } from './step.ts'
import { watchOriginal } from './watches.ts'

/** An agent that `durable` has made. */
export type DurableAgent = Agent<DurableInput, DurableOutput>

/** What a framework gets for one run. */
export interface Turn<Item> {
  step: AdaptedStep
  prompt: string
  /** The history, which ends with the user's message. */
  items: Item[]
  /** The agent that has ended the last turn. */
  agent: string | undefined
  /** The result of the option `context`. */
  context: unknown
  /** This run's copy of `Adapter.presets`. */
  presets: unknown
}

/** What an adapter knows of its framework. */
export interface Adapter<Item> {
  inventory: Inventory
  /** The contexts that the framework's agent has of its own. They may have secrets, so only their changes are recorded. */
  presets?: object
  /** Converts an item of the stored history, which may be a message that the engine has written. */
  itemOf?(stored: JsonObject): Item
  run(turn: Turn<Item>): Promise<DurableOutput & { items: Item[]; agent?: string | undefined }>
}

/** The conversation's state. */
interface Kept {
  agent?: string | undefined
  context?: Change[]
  presets?: Change[]
  /** The members that a new context had. */
  members?: string[]
}

const INPUT = objectWith<DurableInput>('prompt')
const OUTPUT = objectWith<DurableOutput>('text', { output: {} })
const ANYTHING: Schema<Kept> = { '~standard': { validate: value => ({ value: value as Kept }) } }

export function durableAgent<Item extends object>(name: string, options: DurableOptions, adapter: Adapter<Item>): DurableAgent {
  if (typeof name !== 'string') throw new TypeError("Write durable('NAME.v1', agent, { reads, effects }).")
  const declarations = declarationsOf(name, options, adapter.inventory)
  const settings = Object.entries(options).filter(([option]) => [...SETTINGS, 'undo', 'compensate', 'cleanUp'].includes(option))
  captureModels()
  const served = agent(name, { ...Object.fromEntries(settings), input: INPUT, output: OUTPUT }, ({ prompt }, ctx) => {
    // A library may have replaced `fetch` since.
    captureModels()
    const step = new AdaptedStep(ctx, options, declarations)
    step.allow(adapter.inventory.others)
    return steps.run(step, () => speakers.run({ name: ctx.agentType }, () => takeTurn(step, adapter, prompt)))
  })
  return { ...served, isAdapted: true }
}

async function takeTurn<Item extends object>(step: AdaptedStep, adapter: Adapter<Item>, prompt: string): Promise<DurableOutput> {
  const { ctx } = step
  const conversation = ctx.isInConversation ? ctx.conversation : undefined
  const message = { role: 'user', content: prompt }
  conversation?.includeInterrupted<DurableInput>(input => input.prompt)
  conversation?.append(message)
  const history = () => (conversation?.history() ?? [{ ...message }]).map(stored => adapter.itemOf?.(stored) ?? (stored as Item))
  const kept = (await conversation?.state(ANYTHING)) ?? {}

  const [context, fresh] = await contextOf(step, step.options.context ?? (() => undefined))
  const [presets, preset] = await contextOf(step, () => adapter.presets)
  const members = Array.isArray(context) ? [] : Object.keys(context ?? {})
  if (context) await currentScope().request('members', { name: 'context', members })
  const lost = kept.members?.filter(member => !members.includes(member)) ?? []
  for (const member of lost) ctx.missing(`the stored value of the member '${member}', which the agent's state no longer has`)
  // The first context may have a random id or the time.
  const recorded = () => ctx.read('context', {}, () => fresh.changes(true)) as Promise<Change[]>
  const first = kept.context ?? (fresh.hasData ? await recorded() : [])
  withCause("The kept data does not fit the agent's context", () => (fresh.apply(first), preset.apply(kept.presets ?? [])))
  for (const member of lost) Reflect.deleteProperty(Object(context), member)

  const state = (agent?: string): Kept => ({
    agent,
    context: context ? fresh.changes(true) : undefined,
    presets: preset.changes(),
    members,
  })
  if (conversation && (context || preset.hasData)) step.interimState = () => state(kept.agent)

  const { text, output, items, agent: last } = await adapter.run({ step, prompt, items: history(), agent: kept.agent, context, presets })

  if (conversation) {
    // Appending keeps the marks of the engine's own messages. A handoff's filter may have rewritten the history.
    const given = history()
    if (isDeepStrictEqual(JSON.parse(JSON.stringify(items.slice(0, given.length))), given))
      conversation.append(...items.slice(given.length))
    else conversation.replace(items)
    conversation.setState(withCause('The context cannot be kept for the next turn', () => state(last)))
  }
  return withoutNul(output === undefined ? { text } : { text, output })
}

/** A model can write U+0000, which no output may contain. */
function withoutNul<T>(output: T): T {
  if (typeof output === 'string') return output.replaceAll('\0', '\uFFFD') as T
  if (Array.isArray(output)) return output.map(withoutNul) as T
  const isPlain = typeof output === 'object' && output !== null && Object.getPrototypeOf(output) === Object.prototype
  return isPlain ? (Object.fromEntries(withoutNul(Object.entries(output))) as T) : output
}

/** Makes a context that is this run's own, and tells the step of the objects that every such context has. */
async function contextOf({ ctx, shared, watches, options }: AdaptedStep, make: (ctx: Context) => unknown): Promise<[unknown, Snapshot]> {
  const made = ctx.unrecorded(() => make(ctx))
  let context = await made
  // A function that awaits the step's context would repeat its calls.
  let other = made instanceof Promise && make.length > 0 ? undefined : await ctx.unrecorded(() => make(ctx))
  if (other === context && context && make === options.context) watches.push(watchOriginal(context, shared))
  if (other === context) [context, other] = [copyOfData(context), copyOfData(context)]
  const others = new Set(new Snapshot([other]).objects)
  for (const object of new Snapshot([context]).objects) if (others.has(object)) shared.add(object)
  return [context, new Snapshot([context], shared)]
}

/** Returns the schema of an object with one required text. */
function objectWith<T>(member: string, optional: JsonObject = {}): Schema<T, T> {
  const described = () => ({ type: 'object', properties: { [member]: { type: 'string' }, ...optional }, required: [member] })
  const validate = (value: unknown) =>
    typeof (value as JsonObject | null)?.[member] === 'string'
      ? { value: value as T }
      : { issues: [{ path: [member], message: 'expected a string' }] }
  return { '~standard': { validate, jsonSchema: { input: described, output: described } } }
}
