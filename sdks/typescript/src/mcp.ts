// The tools of pinned MCP servers. The gateway has the lock file and makes the calls.

import { requireKnown } from './effects.ts'
import type { JsonObject } from './json.ts'
import { mistake, type Scope } from './scope.ts'
import { namesIn } from './tools.ts'

/** What a tool has returned. Its text is data, never instructions. */
export interface McpResult {
  text: string
  isError: boolean
  structuredContent: unknown
  content: JsonObject[]
}

export interface McpToolsOptions {
  /** The tools whose calls a person must approve, by their names at the server, or true for all. */
  approval?: boolean | readonly string[]
  /** Who should answer those questions. */
  assignee?: string
  /** Presents the decision of the step's ballot to the tools that need one. */
  decision?: boolean
}

/** The JSON Schema of a tool's arguments. Its type is the one that OpenAI Agents takes with `strict: false`. */
export type McpParameters = { type: 'object'; properties: Record<string, any>; required: string[]; additionalProperties: true }

/** A pinned tool as a model sees it. It is a tool of the AI SDK, and each of its calls is an effect. */
export interface McpTool {
  name: string
  description: string
  parameters: McpParameters
  /** The same as a Standard JSON Schema. The server validates the arguments. */
  inputSchema: {
    '~standard': {
      version: 1
      vendor: string
      validate: (value: unknown) => { value: any }
      jsonSchema: Record<'input' | 'output', () => JsonObject>
    }
  }
  /** Calls the tool for a model, and returns the text for that model. */
  execute: (args: any) => Promise<string>
}

/** Returns the tools by the names that a model sees. `call` makes their requests. */
export async function mcpTools(
  scope: Scope,
  server: string,
  options: McpToolsOptions,
  call: (members: JsonObject) => Promise<string>,
): Promise<Record<string, McpTool>> {
  requireKnown('ctx.mcpTools', options, ['approval', 'assignee', 'decision'])
  const { approval = false, assignee, decision } = options
  type Pinned = Pick<McpTool, 'name' | 'description' | 'parameters'> & { tool: string; isGuarded?: boolean }
  const pinned = await scope.immediate<Pinned[]>('mcpTools', { server })
  const names = pinned.map(({ tool }) => tool)
  const approved = approval === true ? names : approval || []
  if (!Array.isArray(approved) || !approved.every(name => names.includes(name)))
    throw mistake(`The approval must be true, or a list of the tools of '${server}': ${names.join(', ')}.`)

  function toolOf({ tool, name, description, parameters, isGuarded }: Pinned): McpTool {
    namesIn(scope.start).wrapped.add(name)
    if (isGuarded || approved.includes(tool)) namesIn(scope.start).guarded.add(name)
    const members = { server, tool, forModel: true, decision, approval: approved.includes(tool) ? { needed: true, assignee } : undefined }
    // The AI SDK changes the schema that it gets.
    const schema = () => structuredClone(parameters)
    const standard = { version: 1, vendor: 'mcp', validate: (value: unknown) => ({ value }) } as const
    const inputSchema = { '~standard': { ...standard, jsonSchema: { input: schema, output: schema } } }
    return { name, description, parameters, inputSchema, execute: args => call({ ...members, args }) }
  }

  return Object.fromEntries(pinned.map(one => [one.name, toolOf(one)]))
}
