// Notices that a tool has changed state next to its conversation's context, where a replay or the next turn would not find it.

import { Session, type Runtime } from 'node:inspector'
import { Snapshot } from '../snapshots.ts'
import type { Watch } from './step.ts'

type Variables = Record<string, unknown>

const SLOT = Symbol.for('coordination.closure')

/** Watches the one object that the option `context` always returns. Each conversation has a copy, which a closure does not reach. */
export function watchOriginal(original: unknown, shared: ReadonlySet<unknown>): Watch {
  const place =
    'the one object that all conversations share, because the option context returns it. Make a new one there, and let the tool ' +
    'take it from its framework. With the AI SDK, pass durable a function that builds the agent on it.'
  return () => changeOf(new Snapshot([original], shared), place)
}

/** Watches the context that the AI SDK has parsed for a tool. */
export function watchParsedCopy(context: unknown, shared: ReadonlySet<unknown>): Watch {
  const place =
    'the copy that its contextSchema has parsed, and not the context. Use z.custom as its schema, or build the agent on the context.'
  return (_, given) => changeOf(new Snapshot([given], new Set([...shared, ...new Snapshot([context]).objects])), place)
}

/**
 * Watches the variables that a builder has made for one tool's function.
 * @param functionsOf Returns that function, and the one of a second build. What both have belongs to the application.
 */
export function watchClosure(functionsOf: (tool: string) => readonly [own?: object, other?: object], context: unknown): Watch {
  return tool => {
    const [own, other] = functionsOf(tool)
    if (!own || !other) return () => undefined
    const [before, others] = [variablesOf(own), variablesOf(other)]
    const names = Object.keys(before).filter(name => !Object.is(before[name], others[name]))
    const outside = new Set(new Snapshot([context, names.map(name => others[name])]).objects)
    const contents = new Map(names.map(name => [name, new Snapshot([[before[name]]], outside)]))
    return () => {
      const [now, othersNow] = [variablesOf(own), variablesOf(other)]
      const isAssigned = (name: string) => !Object.is(now[name], before[name]) && !Object.is(now[name], othersNow[name])
      const changed = Object.keys(now).find(name => isAssigned(name) || contents.get(name)?.hasChanged)
      return changed && `the variable '${changed}', which each turn builds anew. Keep it in the context, or make it outside the builder.`
    }
  }
}

function changeOf(before: Snapshot, place: string): () => string | undefined {
  return () => (before.hasChanged ? place : undefined)
}

/** Returns the variables of the functions and blocks around a function. Only the inspector shows them, and it answers at once. */
function variablesOf(code: object): Variables {
  const session = new Session()
  const ask = <T>(method: string, params: object) => {
    let answer: unknown
    session.post(method, params, (_, result) => (answer = result))
    return answer as T | undefined
  }
  Reflect.set(globalThis, SLOT, code)
  try {
    session.connect()
    const slot = `globalThis[Symbol.for('${SLOT.description}')]`
    const objectId = ask<Runtime.EvaluateReturnType>('Runtime.evaluate', { expression: slot })?.result.objectId
    const members = ask<Runtime.GetPropertiesReturnType>('Runtime.getProperties', { objectId, ownProperties: true })?.internalProperties
    const scopes = members?.find(member => member.name === '[[Scopes]]')?.value?.objectId
    ask('Runtime.callFunctionOn', { objectId: scopes, functionDeclaration: `function () { ${slot} = this }` })
    const found = Array.from(Reflect.get(globalThis, SLOT) as ArrayLike<{ description: string; object: Variables }>)
    const local = found.filter(scope => /^(Closure|Block)/.test(scope.description))
    return Object.assign({}, ...local.toReversed().map(scope => scope.object))
  } catch {
    // Node's permission model denies the inspector, and that is no failure of the tool.
    return {}
  } finally {
    Reflect.deleteProperty(globalThis, SLOT)
    session.disconnect()
  }
}
