// The agents of manual-coordination.test.ts. As a program, it serves those that the client's examples call.

import OpenAI from 'openai'
import { z } from 'zod'
import { agent, PermanentFailure, serve, voter, type ToolCall, type Undo } from '../src/index.ts'

export const DAY_MS = 86_400_000
export const calls: unknown[][] = []

const Payout = z.object({ claimId: z.string(), cents: z.int() })
const Receipt = z.object({ id: z.string() })
export const Document = z.object({ text: z.string() })
export const Facts = z.object({ cents: z.int() })
const Claim = z.object({ id: z.string().default('c1'), cents: z.int().default(0), invoice: Document.default({ text: '0' }) })
export const ClaimResult = z.object({ outcome: z.string(), cents: z.int() })
const Booking = Payout.extend({ receiptId: z.string() })
const Line = z.object({ text: z.string() })
const Ticket = z.object({ customer: z.string(), order: z.string(), cents: z.int() })
const Transfer = z.object({ from: z.int(), to: z.int(), cents: z.int() })
const Fee = z.object({ id: z.int(), cents: z.int() })
const Account = z.object({ fees: z.int().default(0) })
const Notes = Line.extend({ count: z.int(), history: z.array(z.object({ content: z.string() })) })

export const contracts = {
  claim: { name: 'claim.v1', input: Claim, output: ClaimResult },
  reader: { name: 'reader.v1', input: Document, output: Facts },
  payer: { name: 'payer.v1', input: Payout, output: Receipt },
  ledger: { name: 'ledger.v1', input: Booking, output: z.string() },
}

const bank = {
  pay(_key: string, cents: number) {
    calls.push(['pay', cents])
    return 'r1'
  },
  reverse: (_key: string, _payment: string) => void calls.push(['reverse']),
}
const ledger = { move: (_key: string, _transfer: unknown, token: number | undefined) => void calls.push(['move', token]) }
const listOrders = ({ customer }: { customer: string }) => ({ orders: [{ id: `${customer}-1`, totalCents: 900 }] })
const redact = (text: string) => text.replace('4711', '***')

function refund({ order, cents }: { order: string; cents: number }, _: ToolCall) {
  calls.push(['refund', order, cents])
  return 'refunded'
}

export const approver = agent('approver.v1', { input: Payout }, async (payout, ctx) => {
  const approved = await ctx.ask('approve', 'Pay this claim?', z.boolean(), {
    subject: payout,
    assignee: 'adjusters',
    default: { afterMs: 10 * DAY_MS, answer: false },
  })
  return approved
})

export const clerk = agent('clerk.v1', { input: Ticket }, async (ticket, ctx) => {
  const payment = ctx.tool('refund', 'keyed', refund, {
    scope: ['order'],
    approval: ({ cents }) => cents > 500,
    assignee: 'finance',
    default: { afterMs: 2 * DAY_MS, answer: false },
  })
  return payment({ order: ticket.order, cents: ticket.cents })
})

export const desk = agent('desk.v1', { input: Ticket, contained: true, unguarded: ['hours'] }, async (ticket, ctx) => {
  ctx.trust('customer', { id: ticket.customer })
  const own = { kind: 'customer', equal: { customer: '/id' } }
  const covered = { kind: 'order', equal: { order: '/id' }, atMost: { cents: '/totalCents' } }
  const lookup = ctx.tool('list_orders', 'pure', listOrders, { requires: own, trusts: { order: '/orders/*' } })
  const payment = ctx.tool('refund', 'keyed', refund, { scope: ['order'], requires: covered, oncePerMs: 365 * DAY_MS })
  await lookup({ customer: ticket.customer })
  return payment({ order: ticket.order, cents: ticket.cents })
})

export const voters = ['coverage', 'fraud', 'pricing'].map(name =>
  voter(name, { subject: Claim }, ({ subject }) => ({ choice: subject.cents < 50_000 ? 'pay' : 'deny' })),
)

export const cashier = agent('cashier.v1', { input: Claim }, async (claim, ctx) => {
  await ctx.effect('pay', 'keyed', claim, ({ key }) => bank.pay(key, claim.cents), { tier: 'T1', decision: true })
})

export const claims = agent('claims.v1', { input: Claim }, async (claim, ctx) => {
  const payer = cashier
  const vote = await ctx.vote('review', 'claims', 'Pay this claim?', ['pay', 'deny'], { subject: claim })
  if (vote.choice !== 'pay') return 'denied'
  await ctx.child('pay', payer, claim, { decision: { policy: 'claims', question: 'Pay?', allow: 'pay', others: ['deny'] } })
  return 'paid'
})

export const listener = agent('listener.v1', {}, async (_, ctx) => {
  const heard: string[] = []
  for (;;) {
    const message = await ctx.receive('note', z.string(), { timeoutMs: 3_600_000 })
    if (!message) break
    heard.push(message.payload)
  }
  return heard
})

export const sender = agent('sender.v1', { input: Line }, (line, ctx) => ctx.send(line.text, 'note', 'From an agent'))

export const bookkeeper = agent('bookkeeper.v1', { input: Transfer }, async (transfer, ctx) => {
  await ctx.effect('transfer', 'keyed', transfer, ({ key }) => ledger.move(key, transfer, ctx.fencingToken))
  await ctx.ask('done', 'Is it done?', z.boolean())
})

export const mover = agent('mover.v1', { input: Transfer }, async (transfer, ctx) => {
  await ctx.child('move', bookkeeper, transfer, { locks: ['ledger/{/from}', 'ledger/{/to}'] })
})

export const fees = agent('fees.v1', { input: Fee }, async (fee, ctx) => {
  const account = await ctx.record(`account/${fee.id}`, Account)
  ctx.setRecord(`account/${fee.id}`, { fees: (account?.fees ?? 0) + fee.cents })
  return ctx.record(`account/${fee.id}`, z.unknown())
})

export const opener = agent('opener.v1', { input: Fee }, (fee, ctx) => ctx.setRecord(`account/${fee.id}`, { owner: 'ann' }))

export const reader = agent(contracts.reader, {}, document => ({ cents: Number(document.text) }))

const reverse: Undo = ['keyed', (paid, { key }) => bank.reverse(key, paid.key)]

export const payer = agent(contracts.payer, { undo: { pay: reverse } }, async (payout, ctx) => ({
  id: await ctx.effect('pay', 'keyed', payout, ({ key }) => bank.pay(key, payout.cents)),
}))

export const books = agent(contracts.ledger, {}, booking => {
  if (booking.claimId === 'closed') throw new PermanentFailure('The books are closed.')
  return booking.receiptId
})

export const settle = agent(contracts.claim, {}, async (claim, ctx) => {
  const { cents } = await ctx.child('invoice', contracts.reader, claim.invoice)
  const receipt = await ctx.child('pay', contracts.payer, { claimId: claim.id, cents }, { compensate: true })
  await ctx.child('book', contracts.ledger, { claimId: claim.id, cents, receiptId: receipt.id })
  return { outcome: 'paid', cents }
})

export const chat = agent('chat.v1', { input: Line, output: Line }, async (line, ctx) => {
  ctx.conversation.append({ role: 'user', content: line.text })
  const messages = ctx.conversation.history<OpenAI.ChatCompletionMessageParam>()
  const answer = await new OpenAI(ctx.model('main')).chat.completions.create({ model: 'small', messages })
  const { message } = answer.choices[0]!
  ctx.conversation.append(message)
  return { text: message.content ?? '' }
})

const dataUrlOf = (owner: string | undefined, id: string) => `data:image/jpeg;base64,${(owner ?? id).padEnd(7_000_000, 'A')}`

export const viewer = agent('viewer.v1', { input: Line.extend({ photoId: z.string() }) }, async (line, ctx) => {
  const url = await ctx.read('photo', line.photoId, () => dataUrlOf(ctx.caller?.subject, line.photoId))
  ctx.conversation.append({ role: 'user', content: line.text })
  const messages = ctx.conversation.history<OpenAI.ChatCompletionMessageParam>()
  messages.push({ role: 'user', content: [{ type: 'image_url', image_url: { url } }] })
  const answer = await new OpenAI(ctx.model('main')).chat.completions.create({ model: 'small', messages })
  ctx.conversation.append(answer.choices[0]!.message)
  return [ctx.conversation.storedBytes, ctx.conversation.limitBytes]
})

export const notes = agent('notes.v1', { input: Line, output: Notes }, async (line, ctx) => {
  ctx.conversation.includeInterrupted<{ text: string }>(request => redact(request.text))
  const count = (await ctx.conversation.state(z.int())) ?? 0
  ctx.conversation.setState(count + 1)
  if (line.text.startsWith('Ask')) await ctx.ask('confirm', 'Are you sure?', z.boolean())
  ctx.conversation.append(...line.text.split(' ').map(content => ({ role: 'user', content })))
  if (line.text === 'Inside') await ctx.read('note', {}, () => ctx.conversation.append({ role: 'assistant', content: 'Noted.' }))
  if (line.text === 'Fail') {
    await ctx.effect('pay', 'keyed', { cents: 5 }, ({ key }) => bank.pay(key, 5))
    throw new PermanentFailure('It has failed.')
  }
  ctx.conversation.replace(ctx.conversation.history().slice(-20))
  return { text: 'Noted.', count, history: ctx.conversation.history<{ content: string }>() }
})

export const report = agent('report.v1', { input: Line }, async (query, ctx) => {
  if (query.text === 'Ask') return [await ctx.ask('approve-1', 'Go on?', z.boolean()), await ctx.ask('approve-2', 'Go on?', z.boolean())]
  return (await ctx.receive('note', z.string(), { timeoutMs: 60_000 }))?.payload
})

const echo = agent(chat.contract, {}, line => line)

if (import.meta.main) await serve([report, settle, reader, payer, books, echo, notes, fees], { defaults: '0.7' })
