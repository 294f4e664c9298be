// A local provider whose answer depends only on the request. It serves Chat Completions and Responses, whole or streamed.

import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'

export type Json = Record<string, any>

export interface Answer {
  text: string | undefined
  calls: { id: string; tool: string; arguments: Json }[]
}

/** Returns a function that draws whole numbers below a limit. */
export function dice(seed: unknown): (limit: number) => number {
  let draws = 0
  return limit => createHash('sha256').update(`${draws++} ${seed}`).digest().readUInt32LE() % limit
}

export async function startProvider() {
  const exchanges: { request: Json; answer: Answer }[] = []
  const server = createServer(async (incoming, outgoing) => {
    const request = (await json(incoming)) as Json
    const answer = answerTo(request)
    exchanges.push({ request, answer })
    const { whole, events } = incoming.url!.endsWith('/responses') ? asResponse(answer) : asCompletion(answer)
    outgoing.setHeader('content-type', request.stream ? 'text/event-stream' : 'application/json')
    outgoing.end(request.stream ? events.join('') : JSON.stringify(whole))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/v1`
  return { url, exchanges, [Symbol.dispose]: () => server.close().closeAllConnections() }
}

function answerTo(request: Json): Answer {
  const items: Json[] = request.messages ?? request.input
  const roll = dice(JSON.stringify([request.model, request.instructions, items]))
  const offered: string[] = (request.tools ?? []).map((tool: Json) => tool.name ?? tool.function.name)
  const sinceUser = items.length - items.findLastIndex(item => item.role === 'user')
  if (offered.length === 0 || sinceUser > 2 + roll(12)) return { text: `Answer ${roll(1000)}.`, calls: [] }
  const chosen = Array.from({ length: 1 + roll(3) }, () => offered[roll(offered.length)]!)
  // The requests of parallel agents would arrive in any order.
  const alone = chosen.find(tool => tool === 'expert' || tool.startsWith('transfer'))
  const calls = (alone ? [alone] : chosen).map(tool => {
    const id = `n${roll(1e9)}`
    const args = tool === 'expert' ? { input: id } : alone ? {} : { id, amount: roll(12) === 0 ? 'much' : roll(100) }
    return { id: `call_${id}`, tool, arguments: args }
  })
  return { text: roll(4) === 0 ? 'One moment.' : undefined, calls }
}

function asCompletion({ text, calls }: Answer) {
  const toolCalls = calls.map(call => ({
    id: call.id,
    type: 'function',
    function: { name: call.tool, arguments: JSON.stringify(call.arguments) },
  }))
  const finish_reason = calls.length > 0 ? 'tool_calls' : 'stop'
  const head = { id: 'c', created: 1, model: 'm', usage: { prompt_tokens: 1, completion_tokens: 1, total_tokens: 2 } }
  const message = { role: 'assistant', content: text ?? null, tool_calls: calls.length > 0 ? toolCalls : undefined }
  const deltas = [
    ...(text?.split(/(?= )/) ?? []).map(content => ({ content })),
    ...toolCalls.map((call, index) => ({ tool_calls: [{ index, ...call }] })),
  ]
  const choices = [...deltas.map(delta => ({ index: 0, delta: { role: 'assistant', ...delta } })), { index: 0, delta: {}, finish_reason }]
  return {
    whole: { ...head, object: 'chat.completion', choices: [{ index: 0, message, finish_reason }] },
    events: [
      ...choices.map(choice => `data: ${JSON.stringify({ ...head, object: 'chat.completion.chunk', choices: [choice] })}\n\n`),
      'data: [DONE]\n\n',
    ],
  }
}

function asResponse({ text, calls }: Answer) {
  const content = [{ type: 'output_text', text, annotations: [] }]
  const output: Json[] = [
    ...(text
      ? [{ type: 'message', id: `msg_${calls[0]?.id ?? text.replaceAll(/\D/g, '')}`, role: 'assistant', status: 'completed', content }]
      : []),
    ...calls.map(({ id, tool, arguments: args }) => ({
      type: 'function_call',
      id: `fc_${id}`,
      call_id: id,
      name: tool,
      arguments: JSON.stringify(args),
      status: 'completed',
    })),
  ]
  const usage = { input_tokens: 1, output_tokens: 1, total_tokens: 2 }
  const whole = { id: 'resp_1', object: 'response', created_at: 1, model: 'm', status: 'completed', output, usage }
  const events = [
    { type: 'response.created', response: { ...whole, status: 'in_progress', output: [] } },
    ...output.flatMap((item, output_index) => [
      { type: 'response.output_item.added', output_index, item },
      ...(item.content ? [{ type: 'response.output_text.delta', output_index, content_index: 0, item_id: item.id, delta: text }] : []),
      { type: 'response.output_item.done', output_index, item },
    ]),
    { type: 'response.completed', response: whole },
  ]
  return { whole, events: events.map(event => `event: ${event.type}\ndata: ${JSON.stringify(event)}\n\n`) }
}
