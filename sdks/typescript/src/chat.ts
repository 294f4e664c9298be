// Keeps a page's `Chat` of the AI SDK equal to the stored conversation. It runs in a browser, and imports nothing.

/** What `followChat` needs of the AI SDK's `Chat`. */
export interface FollowedChat {
  readonly id: string
  readonly status: string
  readonly error: Error | undefined
  messages: { id: string; role: string }[]
  sendMessage(): Promise<void>
  resumeStream(): Promise<void>
  clearError(): void
}

export interface FollowOptions {
  /** The chat route, such as `/api/v1/agents/support/chat`. */
  api: string
  headers?: Record<string, string> | (() => Record<string, string> | Promise<Record<string, string>>)
  /** How often an idle page asks for changes. Default: 2,000. */
  intervalMs?: number
  fetch?: typeof fetch
  /** Gets each failure to load the messages, such as an expired token. The page keeps trying. */
  onError?: (error: unknown) => void
}

type Page = { messages: FollowedChat['messages']; version: string; running: string | null; asking?: boolean }
type Message = FollowedChat['messages'][number] & { parts?: { toolName?: string; state?: string }[] }

const LAST_EVENT = /^data: (\[DONE\]|\{"type":"error")/m
const TAIL_LENGTH = 100

/** Whether the request or its stream has broken. The turn is then not known to have failed. */
export function isConnectionError(error: Error | undefined): boolean {
  return error instanceof TypeError || error?.message.endsWith('so resume the stream.') === true
}

/**
 * The `fetch` for a chat's transport. It reports a stream that a proxy has cut, and a proxy's own errors, as a lost connection. A refusal
 * becomes an error whose message is the reason, and whose `cause` is the whole problem with its `code`.
 */
export async function chatFetch(...request: Parameters<typeof fetch>): Promise<Response> {
  const response = await fetch(...request)
  if ([502, 503, 504].includes(response.status)) {
    await response.body?.cancel()
    throw new TypeError(`The network request got HTTP ${response.status}.`)
  }
  if (response.headers.get('Content-Type')?.startsWith('application/problem+json')) {
    const problem = (await response.json()) as { detail?: string }
    throw new Error(problem.detail ?? `The request got HTTP ${response.status}.`, { cause: problem })
  }
  if (!response.body || !response.headers.get('Content-Type')?.startsWith('text/event-stream')) return response
  const decoder = new TextDecoder()
  let [tail, hasEnded] = ['', false]
  const watch = new TransformStream<Uint8Array, Uint8Array>({
    transform(bytes, controller) {
      const text = tail + decoder.decode(bytes, { stream: true })
      hasEnded ||= LAST_EVENT.test(text)
      tail = text.slice(text.lastIndexOf('\n') + 1).slice(0, TAIL_LENGTH)
      controller.enqueue(bytes)
    },
    flush() {
      if (!hasEnded) throw new TypeError('The network connection has ended before the reply.')
    },
  })
  return new Response(response.body.pipeThrough(watch), response)
}

function showsOpenQuestion(message: Message | undefined): boolean {
  return message?.parts?.some(part => part.toolName === 'question' && part.state === 'input-available') === true
}

/**
 * Loads the chat's messages, and keeps them current: it resumes a running turn, sends a lost message again, and shows what other tabs have
 * done. Returns the function that stops it.
 */
export function followChat(chat: FollowedChat, options: FollowOptions): () => void {
  const { api, headers, intervalMs = 2_000, fetch: request = fetch, onError } = options
  const stopping = new AbortController()
  const isBusy = () => chat.status === 'submitted' || chat.status === 'streaming'
  const ids = () => chat.messages.map(message => message.id).join()
  /** An edit replaces this message under its id. */
  const prompt = () => chat.messages.filter(message => message.role === 'user').at(-1)
  /** What the page had when it last agreed with the server. */
  let agreed: { version: string; ids: string; prompt: unknown; error: Error | undefined; needsQuestion: boolean } | undefined
  /** `chat.stop()` ends a request without an error, even before a question has reached the page or its answer the server. */
  const lacksQuestion = () => agreed?.needsQuestion === true && !showsOpenQuestion(chat.messages.at(-1))

  async function load(): Promise<Page | undefined> {
    const version =
      agreed?.ids === ids() && agreed.prompt === prompt() && agreed.error === chat.error && !lacksQuestion() ? agreed.version : ''
    const response = await request(`${api}/${encodeURIComponent(chat.id)}/messages?version=${version}`, {
      headers: (typeof headers === 'function' ? await headers() : headers) ?? {},
      signal: AbortSignal.any([stopping.signal, AbortSignal.timeout(60_000)]),
    })
    if (!response.ok) throw new Error(`The chat's messages cannot be loaded: HTTP ${response.status} ${await response.text()}`)
    return response.status === 204 ? undefined : ((await response.json()) as Page)
  }

  async function update(): Promise<void> {
    const shown = chat.messages
    const page = isBusy() ? undefined : await load()
    if (!page || isBusy() || chat.messages !== shown || stopping.signal.aborted) return
    agreed = undefined
    const last = shown.at(-1)
    if (isConnectionError(chat.error)) {
      // The message's id makes this safe to repeat.
      if (last?.role === 'user' && !page.messages.some(message => message.id === last.id)) return chat.sendMessage()
      chat.clearError()
    }
    // A stream continues only the last message, so queued turns appear after the running one has ended.
    const running = page.messages.findIndex(message => message.id === page.running)
    const continued = last?.id === page.running ? last : page.messages[running]
    chat.messages = continued ? [...page.messages.slice(0, running), continued] : page.messages
    const loaded = { version: page.version, ids: ids(), prompt: prompt(), error: continued ? undefined : chat.error }
    if (continued) await chat.resumeStream()
    // A page that sends its answers itself may keep one for a while, so its question only has to arrive.
    const sendsAtOnce = 'sendAutomaticallyWhen' in chat && Boolean(chat.sendAutomaticallyWhen)
    agreed = { ...loaded, needsQuestion: page.asking === true && (sendsAtOnce || !showsOpenQuestion(chat.messages.at(-1))) }
  }

  async function follow(): Promise<void> {
    while (!stopping.signal.aborted) {
      await update().catch(error => stopping.signal.aborted || onError?.(error))
      await new Promise(resolve => setTimeout(resolve, intervalMs))
    }
  }

  void follow()
  return () => stopping.abort()
}
