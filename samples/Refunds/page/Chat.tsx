import { Chat as ChatState, useChat } from '@ai-sdk/react'
import { DefaultChatTransport, lastAssistantMessageIsCompleteWithToolCalls, type DynamicToolUIPart, type UIMessage } from 'ai'
import { chatFetch, followChat, isConnectionError } from 'coordination-agents/chat'
import { useEffect, useRef, useState } from 'react'
import { dollars } from '../demo/shop.ts'

const api = '/api/v1/agents/refunds/chat'
const examples = ['The grinder of order 1042 arrived broken. Can I get a refund?', 'I have returned the frother of order 2001.']

function openChat(id: string, headers: Record<string, string>) {
  const transport = new DefaultChatTransport({
    api,
    headers,
    fetch: chatFetch,
    // The server has the history, and earlier photos would exceed the limit of a request.
    prepareSendMessagesRequest: ({ messages, trigger, messageId }) => ({ body: { id, messages: messages.slice(-1), trigger, messageId } }),
  })
  return { headers, chat: new ChatState({ id, transport, sendAutomaticallyWhen: lastAssistantMessageIsCompleteWithToolCalls }) }
}

export function Chat({ id, token }: { id: string; token: string }) {
  const [{ chat, headers }] = useState(() => openChat(id, { Authorization: `Bearer ${token}` }))
  const { messages, status, error, sendMessage, addToolOutput } = useChat({ chat })
  const photo = useRef<HTMLInputElement>(null)
  const isDown = isConnectionError(error)
  const isBusy = status === 'submitted' || status === 'streaming' || isDown

  // Loads the messages, resumes a broken stream, and shows what another tab has done.
  useEffect(() => followChat(chat, { api, headers, intervalMs: 500 }), [chat, headers])

  function show(part: UIMessage['parts'][number], key: number) {
    if (part.type === 'text') return <p key={key}>{part.text.trim()}</p>
    if (part.type === 'file') return <img key={key} src={part.url} alt={part.filename ?? 'Your photo'} />
    if (part.type !== 'dynamic-tool') return null
    if (part.toolName !== 'question') return <ToolCall key={key} part={part} />
    return <Approval key={key} part={part} answer={output => addToolOutput({ tool: 'question', toolCallId: part.toolCallId, output })} />
  }

  return (
    <>
      <div className="scroll" role="log" aria-label="Chat" tabIndex={0}>
        <div className="messages">
          {messages.length === 0 && (
            <div className="examples">
              <h2>Which order needs a refund?</h2>
              {examples.map(text => (
                <button key={text} onClick={() => sendMessage({ text })}>
                  {text}
                </button>
              ))}
            </div>
          )}
          {messages.map(message => (
            <div key={message.id} className={message.role}>
              {message.parts.map(show)}
            </div>
          ))}
          {isBusy && <p className="note">{isDown ? 'The agent is down. This answer continues when it is back.' : 'Working…'}</p>}
          {error && !isDown && <p role="alert">{error.cause ? error.message : 'Sorry, that did not work. Please try again.'}</p>}
        </div>
      </div>
      <form action={form => sendWithPhoto(String(form.get('text')))}>
        <input name="text" aria-label="Message" placeholder="Ask about an order" autoComplete="off" required />
        <input ref={photo} type="file" aria-label="Photo" accept="image/png,image/jpeg,image/webp" />
        <button className="primary" disabled={isBusy}>
          Send
        </button>
      </form>
    </>
  )

  function sendWithPhoto(text: string) {
    // The form's reset empties the input's own list.
    const chosen = new DataTransfer()
    for (const file of photo.current?.files ?? []) chosen.items.add(file)
    void sendMessage({ text, files: chosen.files })
  }
}

function ToolCall({ part }: { part: DynamicToolUIPart }) {
  const result = part.state === 'output-available' ? JSON.stringify(part.output) : (part.errorText ?? '…')
  return (
    <code className="tool">
      {part.toolName}({JSON.stringify(part.input)}) → {result}
    </code>
  )
}

function Approval({ part, answer }: { part: DynamicToolUIPart; answer: (isApproved: boolean) => void }) {
  const { order, cents } = (part.input as { subject: { arguments: { order: number; cents: number } } }).subject.arguments
  return (
    <div className="approval">
      <div>
        <small>Refund for order {order}</small>
        <strong>{dollars(cents)}</strong>
      </div>
      {part.state === 'input-available' ? (
        <>
          <button onClick={() => answer(false)}>Reject</button>
          <button className="primary" onClick={() => answer(true)}>
            Approve
          </button>
        </>
      ) : (
        <b>{part.state !== 'output-available' ? 'Closed' : part.output ? '✓ Approved' : 'Rejected'}</b>
      )}
    </div>
  )
}
