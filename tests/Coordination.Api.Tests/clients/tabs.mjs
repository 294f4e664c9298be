// Two tabs with the AI SDK's `Chat` do random things to one conversation. Its arguments are the chat route, a token, the first seed and a count.
// With "stop" instead of the last two, one tab stops its requests around a question.
import assert from 'node:assert/strict'
import { setTimeout } from 'node:timers/promises'
import { Chat } from '@ai-sdk/react'
import { DefaultChatTransport, lastAssistantMessageIsCompleteWithToolCalls } from 'ai'
import { chatFetch, followChat } from '../../../sdks/typescript/src/chat.ts'

const [api, token, firstSeed, count] = process.argv.slice(2)
const headers = { authorization: `Bearer ${token}` }
const prompts = ['a slow b slow c', 'a ?confirm b', '?confirm slow ?confirm-2', 'draft slow a', 'a slow fail', 'cart !find a', 'pay slow', '!cancel']
const cuts = new Map()

// A cut connection ends without an error, as it does behind nginx.
const realFetch = globalThis.fetch
globalThis.fetch = async (url, { tab, ...init } = {}) => {
  if (tab?.isOffline) throw new TypeError('fetch failed')
  if (tab?.stopsNextRequest) {
    tab.stopsNextRequest = false
    void tab.chat.stop()
  }
  const response = await realFetch(url, init)
  if (!tab || response.status !== 200) return response
  return new Response(response.body.pipeThrough(new TransformStream({ start: stream => void cuts.set(tab, stream) })), response)
}

const partOf = part => [part.toolName ?? part.type, part.state, part.text ?? part.data ?? part.output ?? part.errorText]
const view = messages => JSON.parse(JSON.stringify(messages.map(({ id, parts, metadata }) => [id, metadata?.status, parts.map(partOf)])))
const isIdle = ({ chat }) => chat.status === 'ready' || chat.status === 'error'
const openQuestion = chat => chat.lastMessage?.parts.find(part => part.toolName === 'question' && part.state === 'input-available')
const get = async path => (await fetch(new URL(path, `${api}/`), { headers })).json()

function open(id, finished) {
  const tab = { isOffline: false }
  tab.chat = new Chat({
    id,
    transport: new DefaultChatTransport({ api, headers, fetch: (url, init) => chatFetch(url, { ...init, tab }) }),
    sendAutomaticallyWhen: lastAssistantMessageIsCompleteWithToolCalls,
    onFinish: ({ message }) => message.metadata?.status === 'completed' && finished.push(structuredClone(message)),
  })
  const stop = followChat(tab.chat, { api, headers, intervalMs: 100 })
  return Object.assign(tab, { close: () => (stop(), tab.chat.stop()) })
}

/** The stored messages, with the question that the run itself reports. Undefined while a turn is at work. */
async function stored(id) {
  const { messages, running } = await get(`${id}/messages`)
  const run = running && (await get(`../../../runs/${running}`))
  return running && (messages.at(-1).id !== running || !run.questions?.length) ? undefined : { messages, question: run?.questions[0].key }
}

function compare(tab, { messages, question }) {
  assert.ok(isIdle(tab), 'The tab is busy.')
  const end = question ? -1 : undefined
  assert.deepEqual(view(tab.chat.messages).slice(0, end), view(messages).slice(0, end))
  assert.equal(openQuestion(tab.chat)?.toolCallId, question)
}

async function agree(id, tabs) {
  for (const deadline = Date.now() + 30_000; ; await setTimeout(100)) {
    try {
      const state = await stored(id)
      assert.ok(state, 'A turn is still at work.')
      for (const tab of tabs) compare(tab, state)
      return state.messages
    } catch (error) {
      if (Date.now() > deadline) throw error
    }
  }
}

async function trial(seed) {
  let state = (seed + 1) * 2654435761
  const below = limit => (state = (state * 48271) % 2147483647) % limit
  const [id, finished, log] = [`seed-${seed}`, [], []]
  const tabs = [open(id, finished), open(id, finished)]
  const actions = {
    send: tab => isIdle(tab) && tab.chat.sendMessage({ text: prompts[below(prompts.length)] }),
    answer: ({ chat }) => openQuestion(chat) && chat.addToolOutput({ tool: 'question', toolCallId: openQuestion(chat).toolCallId, output: below(2) === 0 }),
    reload: tab => (tab.close(), tabs.splice(tabs.indexOf(tab), 1, open(id, finished))),
    stop: tab => tab.chat.stop(),
    cancel: ({ chat }) => fetch(new URL(`../../../runs/${chat.lastMessage?.id}/cancel`, `${api}/`), { method: 'POST', headers }),
    cut: tab => cuts.get(tab)?.terminate(),
    offline: tab => ((tab.isOffline = true), setTimeout(300).then(() => (tab.isOffline = false))),
    regenerate: tab => isIdle(tab) && tab.chat.lastMessage && tab.chat.regenerate(),
    edit: tab => isIdle(tab) && tab.chat.lastMessage && tab.chat.sendMessage({ text: 'edited', messageId: tab.chat.messages.findLast(one => one.role === 'user').id }),
  }
  const names = [...Object.keys(actions), 'send', 'send', 'send', 'answer', 'answer', 'answer']
  state %= 2147483647
  try {
    for (let round = 0; round < 3; round++) {
      for (let step = 0; step < 6; step++) {
        const [name, index] = [names[below(names.length)], below(2)]
        log.push(`${name}${index}`)
        void actions[name](tabs[index])
        await setTimeout([0, 50, 200, 500][below(4)])
      }
      const messages = await agree(id, tabs)
      // Whatever a stream has called complete is what a reload shows, and each shown answer is the one that the agent has got.
      for (const streamed of finished) {
        const kept = messages.find(message => message.id === streamed.id)
        if (kept) assert.deepEqual(joined(streamed), joined(kept))
      }
      for (const { parts } of messages.filter(message => message.metadata?.status === 'completed')) {
        const said = parts.flatMap(part => (part.type === 'text' ? (part.text.match(/yes|no/g) ?? []) : []))
        const shown = parts.filter(part => part.input?.questionId?.startsWith('confirm')).map(part => (part.output ? 'yes' : 'no'))
        assert.deepEqual(shown, said)
      }
    }
    return finished.length
  } catch (error) {
    throw new Error(`Seed ${seed} fails after ${log.join(' ')}: ${error.message}`)
  } finally {
    for (const tab of tabs) tab.close()
  }
}

/** A stream that continues a cut text starts a second part. */
function joined({ parts }) {
  const [[, , others]] = view([{ parts: parts.filter(part => part.type !== 'text') }])
  return [others, parts.map(part => (part.type === 'text' ? part.text : '')).join('')]
}

/** Stops the stream that would bring a question after a reload, and then the request that would send its answer. */
async function stopAroundQuestion() {
  const id = 'stopped'
  const first = open(id, [])
  await first.chat.sendMessage({ text: 'a ?confirm b' })
  first.close()
  const tab = Object.assign(open(id, []), { stopsNextRequest: true })
  await agree(id, [tab])
  tab.stopsNextRequest = true
  await tab.chat.addToolOutput({ tool: 'question', toolCallId: openQuestion(tab.chat).toolCallId, output: true })
  await agree(id, [tab])
  assert.ok(openQuestion(tab.chat) && !tab.stopsNextRequest, 'The answer has reached the server.')
}

if (firstSeed === 'stop') {
  await stopAroundQuestion()
  process.exit()
}
const replies = await Promise.all(Array.from({ length: Number(count) }, (_, index) => trial(Number(firstSeed) + index)))
console.log(`replies ${replies.reduce((sum, one) => sum + one)}`)
process.exit()
