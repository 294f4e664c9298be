import { expect, test, vi } from 'vitest'
import { followChat, type FollowedChat } from '../src/chat.ts'

test('a page shows the stored message again after an edit that has not reached the server', async () => {
  const stored = { id: 'm-1', role: 'user', text: 'stored' }
  const chat: FollowedChat = {
    id: 'chat',
    status: 'ready',
    error: undefined,
    messages: [],
    sendMessage: () => Promise.resolve(),
    resumeStream: () => Promise.resolve(),
    clearError: () => {},
  }
  const server = vi.fn<typeof fetch>(url =>
    Promise.resolve(
      (url as string).endsWith('version=1')
        ? new Response(null, { status: 204 })
        : Response.json({ messages: [stored], version: '1', running: null }),
    ),
  )
  const stop = followChat(chat, { api: '/chat', intervalMs: 1, fetch: server })
  try {
    await vi.waitFor(() => expect(server).toHaveBeenLastCalledWith('/chat/chat/messages?version=1', expect.anything()))
    const edited = { ...stored, text: 'edited' }

    chat.messages = [edited]

    await vi.waitFor(() => expect(chat.messages).toEqual([stored]))
  } finally {
    stop()
  }
})

test('a page without sendAutomaticallyWhen keeps an answer that it has not sent yet', async () => {
  const turn = (state: string) => ({ id: 'run', role: 'assistant', parts: [{ toolName: 'question', state }] })
  const chat: FollowedChat = {
    id: 'chat',
    status: 'ready',
    error: undefined,
    messages: [],
    sendMessage: () => Promise.resolve(),
    resumeStream: () => Promise.resolve(void (chat.messages = [turn('input-available')])),
    clearError: () => {},
  }
  const server = vi.fn<typeof fetch>(url =>
    Promise.resolve(
      (url as string).endsWith('version=1')
        ? new Response(null, { status: 204 })
        : Response.json({ messages: [{ id: 'run', role: 'assistant' }], version: '1', running: 'run', asking: true }),
    ),
  )
  const stop = followChat(chat, { api: '/chat', intervalMs: 1, fetch: server })
  try {
    await vi.waitFor(() => expect(server).toHaveBeenLastCalledWith('/chat/chat/messages?version=1', expect.anything()))

    chat.messages = [turn('output-available')]

    server.mockClear()
    await vi.waitFor(() => expect(server.mock.calls.length).toBeGreaterThan(2))
    expect(chat.messages).toEqual([turn('output-available')])
  } finally {
    stop()
  }
})
