// A user's agents, written against the SDK of release 0.6. Stored histories replay against this code.

import assert from 'node:assert/strict'
import { agent, EffectFailure, model, PermanentFailure, voter } from 'coordination-agents'
import type { Context, EffectCall, Fact, PastEffect, Served, Voter } from 'coordination-agents'
import OpenAI from 'openai'
import { z } from 'zod'

export const MODEL = 'planning-1'
const DISCOUNT: OpenAI.ChatCompletionFunctionTool = {
  type: 'function',
  function: { name: 'discount', parameters: { type: 'object', properties: { cents: { type: 'integer' } }, required: ['cents'] } },
}
const COVERED: Fact<'cents'> = { kind: 'deposit', atMost: { cents: '/cents' } }
export const provider = new OpenAI(model('shop'))

/** The name also says what the step waits for. */
const Rental = z.object({ name: z.string() })
type Rental = z.infer<typeof Rental>

/** Everything that a rental's step got from its context. */
const Receipt = z.object({ declined: z.string(), refusals: z.array(z.string()), answer: z.string(), calls: z.array(z.string()) })
const Photo = z.object({ mediaType: z.string(), url: z.string(), filename: z.string().optional() })
export const Line = z.object({ text: z.string(), photos: z.array(Photo).optional() })

/** The other system has refused a call. */
class Declined extends PermanentFailure {
  readonly answer: string

  constructor(answer: string) {
    super('The call was declined.')
    this.answer = answer
  }
}

/** Calls the shop's other system. */
async function warehouse(name: string, call: string, { key, signal }: Partial<EffectCall> = {}, text = ''): Promise<string> {
  const headers: Record<string, string> = key ? { 'Idempotency-Key': key } : {}
  const response = await fetch(`${process.env.WAREHOUSE_URL}/calls/${name}/${call}`, { method: 'POST', body: text, headers, signal })
  if (response.status === 402) throw new Declined(await response.text())
  if (!response.ok) throw response
  return response.text()
}

const reversal = (name: string) => (effect: PastEffect, call: EffectCall) =>
  warehouse(Rental.parse(effect.arguments).name, name, call, z.string().parse(effect.result))

/** Reserves a bicycle, pays by invoice if the card is declined, locks it for two days, waits, and refunds the deposit. */
export const rent = agent(
  'rental.v1',
  {
    input: Rental,
    output: Receipt,
    contained: true,
    undo: { reserve: ['keyed', reversal('release')], lock: ['keyed', reversal('unlock')] },
  },
  async (rental, ctx) => {
    const { name } = rental
    const refusals: string[] = []
    const refund = async (cents: number) => {
      try {
        return [await ctx.effect('refund', 'keyed', { cents }, call => warehouse(name, 'refund', call), { requires: COVERED })]
      } catch (failure) {
        if (!(failure instanceof EffectFailure)) throw failure
        refusals.push(String(failure.code))
        return []
      }
    }

    ctx.trust('customer', rental)
    const deposit = async () => ({ deposit: { cents: 500 }, answer: await warehouse(name, 'deposit') })
    const own = { kind: 'customer', equal: { name: '/name' } }
    const calls = [(await ctx.read('deposit', rental, deposit, { requires: own, trusts: { deposit: '/deposit' } })).answer]
    calls.push(await ctx.effect('reserve', 'keyed', rental, call => warehouse(name, 'reserve', call), { once: true }))
    let declined = ''
    try {
      await ctx.effect('card', 'keyed', rental, call => warehouse(name, 'card', call))
    } catch (failure) {
      if (!(failure instanceof Declined)) throw failure
      declined = failure.answer
      calls.push(await ctx.effect('invoice', 'irreversible', rental, () => warehouse(name, 'invoice')))
    }
    calls.push(...(await refund(501)))

    const locks = await ctx.kept<string[]>('locks', [])
    while (locks.length < 2) {
      // Only a checkpoint keeps a replay from repeating this call.
      await ctx.unrecorded(() => warehouse(name, 'pass'))
      locks.push(await ctx.effect('lock', 'keyed', rental, call => warehouse(name, 'lock', call), { key: locks.length }))
      await ctx.keep('locks', locks)
    }

    ctx.show('stage', 'waiting')
    const answer = await wait(rental, ctx)
    calls.push(...locks, ...(await refund(502)), ...(await refund(500)))
    return { declined, refusals, answer, calls }
  },
)

/** Waits for a vote, for the verdict on a model's call that exceeds the deposit, or for an answer. */
async function wait(rental: Rental, ctx: Context): Promise<string> {
  if (rental.name === 'voted') {
    return (await ctx.vote('review', 'rentals', 'Rent the bicycle?', ['rent', 'deny'], { subject: rental })).choice ?? 'undecided'
  }
  if (rental.name !== 'stopped') return ctx.ask('station', 'Where is the bicycle?', z.string())

  const discount = ({ cents }: { cents: number }, call: EffectCall) => warehouse(rental.name, 'discount', call, `${cents}`)
  const tool = ctx.tool('discount', 'keyed', discount, { requires: COVERED })
  const messages: OpenAI.ChatCompletionMessageParam[] = [{ role: 'user', content: rental.name }]
  const call = (await provider.chat.completions.create({ model: MODEL, messages, tools: [DISCOUNT] })).choices[0]?.message.tool_calls?.[0]
  assert(call?.type === 'function')
  messages.push(
    { role: 'assistant', tool_calls: [call] },
    { role: 'tool', tool_call_id: call.id, content: await tool(JSON.parse(call.function.arguments)) },
  )
  return (await provider.chat.completions.create({ model: MODEL, messages })).choices[0]?.message.content ?? ''
}

/** The last voter makes a second call before it votes. */
function clerk(name: string, choice: string): Voter {
  return voter(name, { subject: Rental }, async ({ subject }, ctx) => {
    const rationale = await ctx.read('review', subject, () => warehouse(name, 'review'))
    if (name === 'west') await ctx.read('notify', subject, call => warehouse(name, 'notify', call), { timeoutMs: 3_600_000 })
    return { choice, confidence: 0.9, rationale }
  })
}

/** Shows the model all photos of the chat. The second turn asks a person first. */
export const desk = agent('desk.v1', { input: Line, output: Line }, async ({ text, photos = [] }, ctx) => {
  const { conversation } = ctx
  for (const { url } of photos) conversation.append({ role: 'user', content: [{ type: 'image_url', image_url: { url } }] })
  conversation.append({ role: 'user', content: text })
  if (conversation.turn === 2) await ctx.ask('station', 'Where is the bicycle?', z.string())
  const messages = conversation.history<OpenAI.ChatCompletionMessageParam>()
  const reply = (await provider.chat.completions.create({ model: MODEL, messages })).choices[0]?.message
  conversation.append({ role: 'assistant', content: 'Noted.' })
  return { text: [...photos.map(photo => `${photo.filename} ${photo.mediaType}`), reply?.content].join(' ') }
})

export const SERVED: Served[] = [rent, desk, clerk('north', 'rent'), clerk('south', 'deny'), clerk('west', 'rent')]
