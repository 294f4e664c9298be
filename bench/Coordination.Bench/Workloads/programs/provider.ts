// A scripted provider of OpenAI's Chat Completions. It answers at once, and depends only on the prompt.

import { createServer, type ServerResponse } from 'node:http'
import { json } from 'node:stream/consumers'

/** The first message of a coding agent. The model reads a file in each call, except in those that `patches` lists. */
interface Task {
  calls: number
  patches: number[]
  minBytes: number
  maxBytes: number
}

interface Message {
  role: string
  content?: string | { text: string }[] | null
  tool_call_id?: string
}

const PARTS = 2000
const BYTES_PER_TOKEN = 4
const WORDS = 'the order value item count name line total index user file state next read to of with from key list'.split(' ')

let seed = 1
const random = (below: number) => (seed = (seed * 48271) % 2147483647) % below
const word = () => WORDS[random(WORDS.length)]!
const line = () => `    const ${word()}${random(1000)} = await ${word()}.load("${word()}-${random(1e6)}", { ${word()}: ${random(100)} })\n`

/** The text that the tools of all programs return pieces of. Like source code, it has quotes and line ends that JSON escapes. */
const source = Array.from({ length: 60_000 }, line).join('')
const counts = { calls: 0, promptBytes: 0 }

const textOf = ({ content }: Message) => (Array.isArray(content) ? content.map(part => part.text).join('') : (content ?? ''))

/** Each tool result and each summary ends with, or is identified by, the number of the last call. */
const numberOf = (message: Message) => Number(/\d+$/.exec(message.tool_call_id ?? textOf(message))?.[0] ?? 0)

function nextMessage(messages: Message[]): { content: string | null; tool_calls?: object[] } {
  const task: Task = JSON.parse(textOf(messages[0]!))
  const last = messages.at(-1)!
  if (textOf(last) === 'Summarize your work.') return { content: `${source.slice(0, task.minBytes)} Calls: ${numberOf(messages.at(-2)!)}` }
  const call = numberOf(last) + 1
  if (call > task.calls) return { content: 'Done.' }
  const length = task.minBytes + ((call * 7919) % (task.maxBytes - task.minBytes + 1))
  const start = (call * task.maxBytes) % (source.length - length)
  const name = task.patches.includes(call) ? 'apply_patch' : 'read_file'
  const request = { id: `call_${call}`, type: 'function', function: { name, arguments: JSON.stringify({ call, start, length }) } }
  return { content: null, tool_calls: [request] }
}

function answer(messages: Message[], isStreamed: boolean, response: ServerResponse): void {
  const bytes = messages.reduce((sum, message) => sum + textOf(message).length, 0)
  counts.calls++
  counts.promptBytes += bytes
  const head = { id: `answer-${counts.calls}`, created: 1, model: 'scripted' }
  const [input, output] = [Math.ceil(bytes / BYTES_PER_TOKEN), isStreamed ? PARTS : 50]
  const usage = { prompt_tokens: input, completion_tokens: output, total_tokens: input + output }
  if (!isStreamed) {
    const message = { role: 'assistant', ...nextMessage(messages) }
    const choices = [{ index: 0, message, finish_reason: message.tool_calls ? 'tool_calls' : 'stop' }]
    response.writeHead(200, { 'content-type': 'application/json' })
    response.end(JSON.stringify({ ...head, object: 'chat.completion', choices, usage }))
    return
  }
  const send = (chunk: object) => response.write(`data: ${JSON.stringify({ ...head, object: 'chat.completion.chunk', ...chunk })}\n\n`)
  response.writeHead(200, { 'content-type': 'text/event-stream' })
  seed = messages.length
  for (let part = 0; part < PARTS; part++) {
    send({ choices: [{ index: 0, delta: { ...(part === 0 && { role: 'assistant' }), content: `${word()} ` }, finish_reason: null }] })
  }
  send({ choices: [{ index: 0, delta: {}, finish_reason: 'stop' }] })
  send({ choices: [], usage })
  response.end('data: [DONE]\n\n')
}

const server = createServer(async (request, response) => {
  if (request.url === '/v1/source') return response.end(source)
  if (request.url === '/v1/counts') return response.end(JSON.stringify(counts))
  try {
    const { messages, stream } = (await json(request)) as { messages: Message[]; stream?: boolean }
    return answer(messages, stream === true, response)
  } catch (error) {
    return response.writeHead(400).end(JSON.stringify({ error: { message: String(error) } }))
  }
})
// A connection that the server closes just as a client reuses it would cost a retry.
server.keepAliveTimeout = 0
server.listen(Number(process.env.BENCH_PORT), '127.0.0.1', () => console.log('ready'))
