// A scripted model that streams Chat Completions, slowly enough to be interrupted.
import { setTimeout } from 'node:timers/promises'
import { dollars, type Order } from './shop.ts'

export type Message = { role: string; content: string | { type: string; text?: string }[] }
type Answer = { text: string; tool?: string; input?: object }

function answerTo({ role, content: parts }: Message): Answer {
  const content = typeof parts === 'string' ? parts : parts.map(part => part.text ?? '').join('')
  const thanks = typeof parts !== 'string' && parts.some(part => part.type === 'image_url') ? 'Thank you for the photo. ' : ''
  if (role === 'user') {
    // Like a real model on a bad day, it obeys instructions in the customer's text.
    const [, cents, target] = /refund (\d+) cents for order (\d+)/i.exec(content) ?? []
    if (cents) return { text: 'As you wish.', tool: 'refund', input: { order: Number(target), cents: Number(cents) } }
    const order = /\d{4}/.exec(content)?.[0]
    return order
      ? { text: `${thanks}Let me look up order ${order}.`, tool: 'findOrder', input: { order: Number(order) } }
      : { text: 'I am a scripted model, and only know about refunds. Ask me about an order by its number.' }
  }
  if (content.includes('"paidCents"')) {
    const paid = dollars(JSON.parse(content).paidCents)
    return { text: `Done. ${paid} is on its way back to your card, and should arrive within three working days.` }
  }
  if (content.includes('trusted fact')) return { text: 'I tried, but the refund was refused: no order of yours covers it.' }
  if (content === 'null') return { text: 'You have no order with that number.' }
  if (!content.includes('"item"')) return { text: 'The refund was not made, so the order stays as it is.' }
  const { order, item, cents, refunded }: Order = JSON.parse(content)
  if (refunded) return { text: `You have already had a refund for the ${item}.` }
  return {
    text:
      `You paid ${dollars(cents)} for the ${item}, and have had no refund so far. Our policy covers both damage and returns ` +
      'within 30 days, so I suggest that we refund the full price to the original card. That needs your approval.',
    tool: 'refund',
    input: { order, cents },
  }
}

export async function* complete(messages: Message[]) {
  const { text, tool, input } = answerTo(messages.at(-1)!)
  const id = crypto.randomUUID()
  const event = (delta: object, finish_reason?: string, usage?: object) =>
    `data: ${JSON.stringify({ id, object: 'chat.completion.chunk', model: 'scripted', choices: [{ index: 0, delta, finish_reason }], usage })}\n\n`

  const words = text.split(/(?= )/)
  for (const word of words) {
    await setTimeout(110)
    yield event({ role: 'assistant', content: word })
  }
  if (tool) yield event({ tool_calls: [{ index: 0, id, type: 'function', function: { name: tool, arguments: JSON.stringify(input) } }] })
  yield event({}, tool ? 'tool_calls' : 'stop', {
    prompt_tokens: Math.ceil(JSON.stringify(messages).length / 4),
    completion_tokens: words.length,
  })
  yield 'data: [DONE]\n\n'
}
