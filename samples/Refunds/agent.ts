// The agent: the AI SDK's own tool loop. Its model calls and tools go through `ctx`, which makes them survive a crash.
import { createOpenAI } from '@ai-sdk/openai'
import { isStepCount, streamText, tool, type ModelMessage } from 'ai'
import { agent, forwardUIMessageStream, PermanentFailure, serve } from 'coordination-agents'
import { z } from 'zod'

const Reply = z.object({ text: z.string() })
const Photo = z.object({ mediaType: z.string(), url: z.string(), filename: z.string().nullish() })
const Message = Reply.extend({ photos: z.array(Photo).default([]) })
const Order = z.object({ order: z.int() })
const Refund = Order.extend({ cents: z.int().positive() })

async function shop(path: string, request: RequestInit) {
  const response = await fetch(`${process.env.SHOP}/${path}`, request)
  if (!response.ok) throw response
  return response.json()
}

// The lookup needs no guard, because the shop searches only this customer's orders.
const options = { input: Message, output: Reply, keepPrompts: true, contained: true, unguarded: ['findOrder'] }

const refunds = agent('refunds.v1', options, async (message, ctx) => {
  // The host has authenticated the customer. Neither the page nor the model can name another one.
  const customer = ctx.caller?.subject
  if (!customer) throw new PermanentFailure('Only a customer who has signed in can ask for a refund.')
  // Whatever the message tells the model, it can refund only one of these orders, and only up to its price.
  const orders = await ctx.read('orders', { customer }, ({ signal }) => shop(`purchases?${new URLSearchParams({ customer })}`, { signal }))
  for (const order of orders) ctx.trust('order', order)
  const covered = { kind: 'order', equal: { order: '/order' }, atMost: { cents: '/cents' }, otherwise: 'refuse' } as const

  const findOrder = ctx.tool('findOrder', 'pure', ({ order }: z.infer<typeof Order>, { signal }) =>
    shop(`orders?${new URLSearchParams({ order: `${order}`, customer })}`, { signal }),
  )
  const refund = ctx.tool(
    'refund',
    'keyed',
    (args: z.infer<typeof Refund>, { key, signal }) =>
      shop('refunds', { method: 'POST', body: JSON.stringify({ key, ...args, customer }), signal }),
    { scope: ['order'], requires: covered, oncePerMs: 365 * 86_400_000, approval: true },
  )

  const photos = message.photos.map(({ mediaType, url }) => ({ type: 'file', mediaType, data: url }))
  ctx.conversation.includeInterrupted<z.infer<typeof Reply>>(({ text }) => text)
  ctx.conversation.append({ role: 'user', content: [{ type: 'text', text: message.text }, ...photos] })
  const result = streamText({
    model: createOpenAI(ctx.model('chat')).chat(process.env.MODEL!),
    instructions:
      "You help a shop's customers with refunds. Look the order up first, and never refund it twice. Be brief, and use no Markdown.",
    messages: ctx.conversation.history<ModelMessage>(),
    tools: {
      findOrder: tool({ description: 'Looks up an order.', inputSchema: Order, execute: findOrder }),
      refund: tool({ description: 'Refunds an order, after the customer has confirmed it.', inputSchema: Refund, execute: refund }),
    },
    stopWhen: isStepCount(6),
    maxOutputTokens: 1000,
    onError() {}, // The stream has it too.
  })

  const text = await forwardUIMessageStream(ctx, result.toUIMessageStream())
  ctx.conversation.append(...(await result.responseMessages))
  return { text }
})

console.log(`Agent:    process ${process.pid}`)
await serve([refunds], { defaults: '0.7' })
