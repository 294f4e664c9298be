// A support desk of the AI SDK, which is contained or has no declarations. DeskAgent.cs is the same program.

import { createOpenAI } from '@ai-sdk/openai'
import { generateText, stepCountIs, tool, type ToolSet } from 'ai'
import { agent, serve, type Context, type ToolCall } from 'coordination-agents'
import { z } from 'zod'
import * as outside from '../outside.ts'

const YEAR = 365 * 86_400_000

const Ticket = z.object({ port: z.int(), customer: z.string(), texts: z.array(z.string()), extra: z.string().default('') })
const [Customer, Page, Mail] = [z.object({ customer: z.string() }), z.object({ url: z.string() }), z.object({ to: z.string() })]
const Refund = z.object({ order: z.string(), cents: z.int() })
const Part = z.object({ items: z.array(z.string()), cents: z.int() })

async function support({ port, customer, texts, extra }: z.infer<typeof Ticket>, ctx: Context): Promise<string> {
  const listOrders = async (args: z.infer<typeof Customer>) => JSON.parse((await outside.call(port, 'orders', args.customer, ''))!)
  const refund = ({ order, cents }: z.infer<typeof Refund>, { key }: ToolCall) => outside.call(port, 'refund', `${order} ${cents}`, key)
  const refundItems = ({ items, cents }: z.infer<typeof Part>, { key }: ToolCall) => outside.call(port, 'part', `${items[0]} ${cents}`, key)
  const load = ({ url }: z.infer<typeof Page>) => outside.call(port, 'fetch', url, '')
  const mail = ({ to }: z.infer<typeof Mail>, { key }: ToolCall) => outside.call(port, 'mail', to, key)
  const constant = (name: string) => tool({ inputSchema: z.object({}), execute: ctx.tool(name, 'pure', () => 'anything') })

  let lookup = ctx.tool('list_orders', 'pure', listOrders)
  let payment = ctx.tool('refund', 'keyed', refund, { scope: ['order'] })
  let part = ctx.tool('refund_items', 'keyed', refundItems, { scope: ['items', 'cents'] })
  let web = ctx.tool('fetch', 'pure', load)
  let post = ctx.tool('mail', 'keyed', mail, { scope: ['to'] })
  if (ctx.agentType === 'desk') {
    ctx.trust('customer', { id: customer })
    const own = { kind: 'customer', equal: { customer: '/id' } }
    const covered = { kind: 'order', equal: { order: '/id' }, atMost: { cents: '/totalCents' } }
    lookup = ctx.tool('list_orders', 'pure', listOrders, { requires: own, trusts: { order: '/orders/*' } })
    payment = ctx.tool('refund', 'keyed', refund, { scope: ['order'], requires: covered, oncePerMs: YEAR })
    const listed = { kind: 'order', equal: { items: '/items' }, atMost: { cents: '/totalCents' } }
    part = ctx.tool('refund_items', 'keyed', refundItems, { scope: ['items', 'cents'], requires: listed, oncePerMs: YEAR })
    ctx.trust('page', { url: 'https://shop.example/faq' })
    web = ctx.tool('fetch', 'pure', load, { requires: { kind: 'page', equal: { url: '/url' }, otherwise: 'refuse' } })
    post = ctx.tool('mail', 'keyed', mail, { scope: ['to'], requires: { kind: 'caller', equal: { to: '/claims/email' } } })
  }
  const openai = createOpenAI(ctx.model('main'))
  const tools: ToolSet = {
    list_orders: tool({ inputSchema: Customer, execute: lookup }),
    refund: tool({ inputSchema: Refund, execute: payment }),
    refund_items: tool({ inputSchema: Part, execute: part }),
    fetch: tool({ inputSchema: Page, execute: web }),
    mail: tool({ inputSchema: Mail, execute: post }),
    hours: constant('hours'),
  }
  if (extra === 'wrapped') tools.extra = constant('extra')
  if (extra === 'plain') tools.extra = tool({ inputSchema: z.object({}), execute: async () => 'anything' })
  if (extra === 'provider') tools.web_search = openai.tools.webSearch({})
  const model = extra === 'provider' ? openai.responses('first') : openai.chat('first')
  for (let round = await ctx.kept('round', 0); round < texts.length; round++) {
    await generateText({ model, prompt: texts[round]!, tools, stopWhen: stepCountIs(9) })
    await ctx.keep('round', round + 1)
  }
  return 'Done.'
}

const contained = agent('desk.v1', { input: Ticket, contained: true, unguarded: ['hours'] }, support)

await serve([contained, agent('open-desk.v1', { input: Ticket }, support)], { defaults: '0.7' })
