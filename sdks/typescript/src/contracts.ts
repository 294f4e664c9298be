import { readText } from './files.ts'
import type { JsonObject } from './json.ts'
import type { Schema } from './schema.ts'

/** A name such as `support.v1`, with the schemas of the input and the output. `Given` is the input as a caller passes it. */
export interface Contract<In = unknown, Out = unknown, Given = In> {
  readonly name: string
  /** Needed only if the name is not the agent type with a version. */
  readonly agentType?: string | undefined
  readonly input?: Schema<In, Given> | undefined
  readonly output?: Schema<Out> | undefined
  /** The JSON schemas of an exported contract. An agent announces them instead of its own. */
  readonly announced?: { readonly input: JsonObject; readonly output: JsonObject } | undefined
}

/** Reads a file that `coordination contracts export` has written. */
export function contract<In = unknown, Out = unknown, Given = In>(
  path: string | URL,
  schemas: { input?: Schema<In, Given>; output?: Schema<Out> } = {},
): Contract<In, Out, Given> {
  const { name, agentType, input, output } = readJson(path) ?? {}
  if (typeof name !== 'string' || input === undefined || output === undefined) {
    throw new TypeError(`${path} is not a contract. Expected a JSON object with the members name, input and output.`)
  }
  if (typeof (agentType ?? '') !== 'string') throw new TypeError(`${path} is not a contract. Its agentType must be a string.`)
  return { name, ...(agentType && { agentType }), ...schemas, announced: { input, output } }
}

function readJson(path: string | URL): ReturnType<typeof JSON.parse> {
  const text = readText(path)
  try {
    return JSON.parse(text)
  } catch (cause) {
    throw new SyntaxError(`${path} is not valid JSON. ${(cause as Error).message}`, { cause })
  }
}
