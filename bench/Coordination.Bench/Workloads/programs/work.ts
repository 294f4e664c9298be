// The coding agent and the chat, which are the same code without Coordination, with it, and on DBOS.

import { createInterface } from 'node:readline'
import OpenAI from 'openai'
import { z } from 'zod'

export const Coding = z.object({
  task: z.string(),
  summarizeAt: z.int(),
  approves: z.boolean(),
  keepsSummaries: z.boolean(),
  keepsEvery: z.int(),
})
export const Line = z.object({ conversation: z.string(), text: z.string() })
export type Coding = z.infer<typeof Coding>
export type Line = z.infer<typeof Line>
export type Message = OpenAI.ChatCompletionMessageParam

export interface Piece {
  call: number
  start: number
  length: number
}

export interface State {
  messages: Message[]
  calls: number
}

/** What each contender does in its own way. */
export interface Means {
  ask: (request: OpenAI.ChatCompletionCreateParamsNonStreaming) => Promise<OpenAI.ChatCompletion>
  tools: Record<string, (piece: Piece) => Promise<string>>
  kept?: (first: State) => Promise<State>
  keep?: (state: State) => Promise<void>
}

const integer = { type: 'integer' }
const parameters = { type: 'object', properties: { call: integer, start: integer, length: integer } }
const schemas = ['read_file', 'apply_patch'].map(name => ({ type: 'function' as const, function: { name, parameters } }))
const source = await (await fetch(`${process.env.BENCH_MODEL}/source`)).text()

export const direct = new OpenAI({ baseURL: process.env.BENCH_MODEL, apiKey: 'none' })

/** The body of both tools. */
export const cut = async ({ start, length }: Piece): Promise<string> => source.slice(start, start + length)

export async function code(job: Coding, { ask, tools, kept, keep }: Means): Promise<void> {
  const first: State = { messages: [{ role: 'user', content: job.task }], calls: 0 }
  let { messages, calls } = (await kept?.(first)) ?? first
  while (true) {
    const answer = await ask({ model: 'scripted', messages, tools: schemas })
    const { message } = answer.choices[0]!
    if (!message.tool_calls?.length) return
    messages.push(message)
    for (const call of message.tool_calls.filter(one => one.type === 'function')) {
      const content = await tools[call.function.name]!(JSON.parse(call.function.arguments))
      messages.push({ role: 'tool', tool_call_id: call.id, content })
    }
    calls++
    const isFull = answer.usage!.prompt_tokens > job.summarizeAt
    if (isFull) {
      const summary = await ask({ model: 'scripted', messages: [...messages, { role: 'user', content: 'Summarize your work.' }] })
      messages = [messages[0]!, { role: 'user', content: summary.choices[0]!.message.content ?? '' }]
    }
    if (isFull || (job.keepsEvery > 0 && (calls + 1) % job.keepsEvery === 0)) await keep?.({ messages, calls })
  }
}

export async function reply(model: OpenAI, messages: Message[], publish?: (text: string) => void): Promise<Message> {
  let content = ''
  for await (const part of await model.chat.completions.create({ model: 'scripted', messages, stream: true })) {
    const text = part.choices[0]?.delta.content
    if (!text) continue
    publish?.(text)
    content += text
  }
  return { role: 'assistant', content }
}

/** Takes a job from each line of standard input, and prints `done` with the number of times that its function has started. */
export async function takeJobs(coder: (job: Coding) => Promise<void>, chat: (line: Line) => Promise<void>): Promise<void> {
  console.log('ready')
  for await (const line of createInterface({ input: process.stdin })) {
    const job = JSON.parse(line)
    await ('task' in job ? coder(job) : chat(job))
    console.log('done 1')
  }
}
