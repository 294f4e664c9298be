// Passes the AI SDK's UI message stream on to a chat page.

import type { Context } from './context.ts'

/** The members that matter of the AI SDK's `UIMessageChunk`. */
type Chunk = { type: string; delta?: unknown; data?: unknown; transient?: boolean | undefined; errorText?: unknown }

/**
 * Publishes the text of a UI message stream, shows each `data-NAME` part as the value NAME, and returns the whole text. The page gets
 * tool calls and reasoning from the journal, as far as the agent's entry shows them.
 */
export async function forwardUIMessageStream(ctx: Context, stream: AsyncIterable<Chunk>): Promise<string> {
  let text = ''
  let separator = ''
  for await (const chunk of stream) {
    if (chunk.type === 'error') throw new Error(`The UI message stream has failed: ${String(chunk.errorText)}`)
    if (chunk.type === 'abort') throw new Error('The UI message stream was aborted.')
    if (chunk.type.startsWith('data-') && !chunk.transient) ctx.show(chunk.type.slice('data-'.length), chunk.data)
    if (chunk.type === 'text-start' && text) separator = '\n\n'
    if (chunk.type !== 'text-delta' || !chunk.delta) continue
    const added = separator + String(chunk.delta)
    ctx.publish(added)
    text += added
    separator = ''
  }
  return text
}
