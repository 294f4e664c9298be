import { DefaultChatTransport } from 'ai'
import { afterEach, expect, test, vi } from 'vitest'
import { chatFetch, isConnectionError } from '../src/chat.ts'

afterEach(() => vi.unstubAllGlobals())

test('a page gets the reason of a refused request as text, and its code as the cause', async () => {
  const problem = { status: 409, code: 'TURN_KEPT', detail: 'Turn 2 has acted.' }
  const headers = { 'Content-Type': 'application/problem+json' }
  vi.stubGlobal('fetch', async () => new Response(JSON.stringify(problem), { status: 409, headers }))
  const transport = new DefaultChatTransport({ api: '/chat', fetch: chatFetch })

  const error = await transport
    .sendMessages({ chatId: 'c', messages: [], trigger: 'regenerate-message', messageId: undefined, abortSignal: undefined })
    .catch(refusal => refusal)

  expect(error).toMatchObject({ message: 'Turn 2 has acted.', cause: problem })
  expect(isConnectionError(error)).toBe(false)
})
