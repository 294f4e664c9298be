// A chat page without its markup. It reads one command from each line, and prints what the page then shows.
import { createInterface } from 'node:readline'
import { Chat } from '@ai-sdk/react'
import { DefaultChatTransport, lastAssistantMessageIsCompleteWithToolCalls, validateUIMessages } from 'ai'

let chat, requests, resets, connection, changed
const textOf = message => message.parts.map(part => (part.type === 'text' ? part.text : '')).join('')
const describe = part =>
  part.type === 'dynamic-tool'
    ? `${part.toolName} ${JSON.stringify(part.output ?? part.errorText) ?? 'open'}`
    : `${part.type} ${part.text ?? part.filename ?? JSON.stringify(part.data)}`
const questions = () => chat.lastMessage?.parts.filter(part => part.type === 'dynamic-tool' && !part.providerExecuted) ?? []
const until = condition => new Promise(resolve => (changed = () => condition() && resolve())())

// Counts what passes, and can lose its connection as a browser does.
async function observedFetch(url, init) {
  requests++
  const response = await fetch(url, init)
  if (response.status !== 200) return response
  const observer = new TransformStream({
    start: controller => void (connection = controller),
    transform(bytes, controller) {
      resets += Buffer.from(bytes).toString().split('"reset-step"').length - 1
      controller.enqueue(bytes)
    },
  })
  return new Response(response.body.pipeThrough(observer), response)
}

// Starts a request, and waits until the page shows the text or, without a text, until the response has ended.
function act(request, shows) {
  const ended = new Promise(resolve => (chat.finished = resolve))
  chat.ended = request(ended)
  const isShown = () => chat.lastMessage?.role === 'assistant' && textOf(chat.lastMessage) === shows
  return shows ? Promise.race([chat.ended, until(isShown)]) : chat.ended
}

const commands = {
  async load({ api, id, headers, shows, resumes = true }) {
    await chat?.stop()
    ;[requests, resets] = [0, 0]
    const { messages } = await (await fetch(`${api}/${encodeURIComponent(id)}/messages`, { headers })).json()
    if (messages.length > 0) await validateUIMessages({ messages })
    const page = new Chat({
      id,
      messages,
      transport: new DefaultChatTransport({ api, headers, fetch: observedFetch }),
      sendAutomaticallyWhen: lastAssistantMessageIsCompleteWithToolCalls,
      onFinish: () => setImmediate(page.finished),
    })
    page['~registerMessagesCallback'](() => changed?.())
    chat = page
    if (resumes) await commands.resume({ shows })
  },
  send: ({ text, files, body, shows }) => act(() => chat.sendMessage({ text, files }, { body }), shows),
  untilPart: ({ type }) => until(() => chat.lastMessage.parts.some(part => part.type === type)),
  edit: ({ text }) => act(() => chat.sendMessage({ text, messageId: chat.messages[0].id })),
  repeat: () => act(() => chat.sendMessage()),
  regenerate: () => act(() => chat.regenerate()),
  resume: ({ shows }) => act(() => chat.resumeStream(), shows),
  answer: ({ output }) =>
    act(ended => chat.addToolOutput({ tool: 'question', toolCallId: questions()[0].toolCallId, output }).then(() => ended)),
  disconnect: () => (connection.error(new TypeError('network error')), chat.ended),
  end: () => chat.ended,
}

for await (const line of createInterface({ input: process.stdin })) {
  const { command, ...values } = JSON.parse(line)
  await commands[command](values)
  const messages = chat.messages.map(message => `${message.role}: ${textOf(message)}`)
  const asked = questions().map(part => part.input)
  const [parts, turn] = [chat.messages.flatMap(message => message.parts.map(describe)), chat.lastMessage?.metadata?.status]
  console.log(JSON.stringify({ status: chat.status, error: chat.error?.message, messages, questions: asked, requests, resets, parts, turn }))
}
process.exit()
