// Runs the example of each page of docs/core, and compares the shop's log with the output that the page shows.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import OpenAI from 'openai'
import { zodResponseFormat } from 'openai/helpers/zod'
import { afterAll, beforeEach, test, vi } from 'vitest'
import { z } from 'zod'
import { agent, EffectFailure, PermanentFailure, type Context } from '../src/index.ts'
import { RunFailed, TestHost } from '../src/testing.ts'

const Item = z.object({ id: z.string(), name: z.string(), cents: z.int() })
const Order = z.object({ id: z.string(), cents: z.int(), items: z.array(Item) })
const Claim = z.object({ cents: z.int() })
const DAY_MS = 86_400_000

/** Stands in for the shop's services and its bank, and logs each call. */
class Shop {
  readonly lines: string[] = []
  declines = false
  losesResponseFor?: number
  readonly #keys = new Set<string>()

  log(line: string): void {
    this.lines.push(line)
  }

  async fee(): Promise<number> {
    this.log('shop: the return fee is 300')
    return 300
  }

  async inspect(item: z.infer<typeof Item>): Promise<boolean> {
    const intact = item.name === 'cup'
    this.log(`shop: the ${item.name} is ${intact ? 'intact' : 'used'}`)
    return intact
  }

  async refund(key: string, cents: number): Promise<void> {
    if (this.declines) {
      this.log(`bank: declines ${cents}`)
      throw new PermanentFailure('The card has expired.')
    }
    if (this.#keys.has(key)) return this.log('bank: knows this key, and does not pay again')
    await this.#once(key, `bank: refunds ${cents}`)
    if (cents !== this.losesResponseFor) return
    this.log('bank: the response is lost')
    throw new Error('The connection is lost.')
  }

  voucher = (key: string, cents: number) => this.#once(key, `shop: sends a voucher for ${cents}`)
  restock = (key: string, item: z.infer<typeof Item>) => this.#once(key, `shop: restocks the ${item.name}`)
  unstock = (key: string, item: z.infer<typeof Item>) => this.#once(key, `shop: unstocks the ${item.name}`)
  mail = (key: string) => this.#once(key, 'shop: mails the customer')

  async #once(key: string, line: string): Promise<void> {
    if (!this.#keys.has(key)) this.log(line)
    this.#keys.add(key)
  }
}

let shop = new Shop()
beforeEach(() => void (shop = new Shop()))

const returned = {
  id: 'A-1',
  cents: 2500,
  items: [
    { id: '1', name: 'cup', cents: 1900 },
    { id: '2', name: 'plate', cents: 600 },
  ],
}

type Body = (order: z.infer<typeof Order>, ctx: Context) => Promise<number>
let body: Body

const scripted = agent('refund.v1', { input: Order, output: z.int(), definition: 'refund-2' }, async (order, ctx) => body(order, ctx))

const inspector = agent('inspector.v1', { input: Item, output: z.int() }, async (item, ctx) => {
  const intact = await ctx.read('inspect', item, () => shop.inspect(item))
  return intact ? item.cents : 0
})

const refund = agent(
  'refund.v1',
  {
    input: Order,
    output: z.int(),
    undo: { restock: ['keyed', (restocked, { key }) => shop.unstock(key, Item.parse(restocked.arguments))] },
  },
  async (order, ctx) => {
    for (const item of order.items) {
      await ctx.effect('restock', 'keyed', item, ({ key }) => shop.restock(key, item), { key: item.id })
    }
    if (!(await ctx.ask('approve', 'Refund it?', z.boolean()))) {
      throw new PermanentFailure('The refund was rejected.')
    }
    await ctx.effect('refund', 'keyed', order, ({ key }) => shop.refund(key, order.cents))
    return order.cents
  },
)

function output(page: string, index = 0): string[] {
  const text = readFileSync(new URL(`../../../docs/core/${page}.md`, import.meta.url), 'utf8')
  return [...text.matchAll(/```text\n(.*?)\n```/gs)][index]![1]!.split('\n')
}

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 })
// The host's own replays would add lines to the log that a worker does not print.
const models = { openai: ['{"cents":1900}', '{"cents":2500}'] }
const shared = await TestHost.start([scripted, inspector], { defaults: '0.7', replay: false, models })
afterAll(() => shared.stop())

async function execute(script: Body): Promise<void> {
  body = script
  await shared.runToEnd(await shared.submit(scripted, returned))
}

test('an agent starts twice and makes each call once', async () => {
  const refund = agent('refund.v1', { input: Order, output: z.int() }, async (order, ctx) => {
    shop.log('agent: starts')
    const fee = await ctx.read('fee', { id: order.id }, () => shop.fee())
    await ctx.sleep(2 * DAY_MS)
    const cents = order.cents - fee
    await ctx.effect('refund', 'keyed', { cents }, ({ key }) => shop.refund(key, cents))
    return cents
  })

  await using host = await TestHost.start([refund], { defaults: '0.7', replay: false })
  assert.equal(await host.runToEnd(await host.submit(refund, returned)), 2200)
  assert.deepEqual(shop.lines, output('agents'))
})

test('a loop pays each item once', async () => {
  shop.losesResponseFor = 600
  await execute(async (order, ctx) => {
    for (const item of order.items) {
      await ctx.effect('refund', 'keyed', item, ({ key }) => shop.refund(key, item.cents), { key: item.id })
    }
    return order.cents
  })
  assert.deepEqual(shop.lines, output('effects'))
})

test('a declined refund becomes a voucher', async () => {
  shop.declines = true
  await execute(async (order, ctx) => {
    try {
      await ctx.effect('refund', 'keyed', order, ({ key }) => shop.refund(key, order.cents))
    } catch (error) {
      if (!(error instanceof EffectFailure)) throw error
      await ctx.effect('voucher', 'keyed', order, ({ key }) => shop.voucher(key, order.cents))
    }
    return order.cents
  })
  assert.deepEqual(shop.lines, output('effects', 1))
})

test('a model is asked once', async () => {
  const letter = 'The cup arrived broken.'
  await execute(async (order, ctx) => {
    const model = new OpenAI(ctx.model('openai'))
    const answer = await model.chat.completions.parse({
      model: 'gpt-4o',
      messages: [
        { role: 'system', content: 'How many cents does the customer want back?' },
        { role: 'user', content: letter },
      ],
      response_format: zodResponseFormat(Claim, 'claim'),
    })
    const claim = answer.choices[0]?.message.parsed ?? { cents: 0 }
    shop.log(`agent: the model says ${claim.cents}`)
    await ctx.sleep(2 * DAY_MS)
    const cents = Math.max(0, Math.min(claim.cents, order.cents))
    await ctx.effect('refund', 'keyed', { cents }, ({ key }) => shop.refund(key, cents))
    return cents
  })
  assert.deepEqual(shop.lines, output('models'))
  assert.equal((await shared.modelRequests('openai')).length, 1)
})

test('a person approves a refund', async () => {
  body = async (order, ctx) => {
    const approved = await ctx.ask('approve', `Refund ${order.cents} cents?`, z.boolean(), {
      subject: order,
      default: { afterMs: 3 * DAY_MS, answer: false },
    })
    if (!approved) return 0
    await ctx.effect('refund', 'keyed', order, ({ key }) => shop.refund(key, order.cents))
    return order.cents
  }
  const run = await shared.submit(scripted, returned)
  shop.log(`question: ${(await shared.questions(run))[0]?.text}`)
  shop.log('answer: true')
  await shared.answer(run, 'approve', true)
  await shared.runToEnd(run)

  assert.equal(await shared.runToEnd(await shared.submit(scripted, returned)), 0)
  assert.deepEqual(shop.lines, output('people'))
})

test('child runs inspect the items', async () => {
  await execute(async (order, ctx) => {
    const calls = order.items.map(item => ctx.child(item.id, inspector, item))
    const cents = (await Promise.all(calls)).reduce((sum, amount) => sum + amount, 0)
    await ctx.effect('refund', 'keyed', { cents }, ({ key }) => shop.refund(key, cents))
    return cents
  })
  assert.deepEqual(shop.lines.toSorted(), output('child-runs').toSorted())
})

test('a failed run is undone in reverse order', async () => {
  shop.declines = true
  await using host = await TestHost.start([refund], { defaults: '0.7' })
  const run = await host.submit(refund, returned)
  await host.answer(run, 'approve', true)

  await assert.rejects(host.runToEnd(run), RunFailed)
  assert.deepEqual(shop.lines, output('undo'))
})

test('a waiting run goes on with a build that appends a call', async () => {
  body = async (order, ctx) => {
    await ctx.effect('voucher', 'keyed', { cents: 500 }, ({ key }) => shop.voucher(key, 500))
    return (await ctx.ask('approve', 'Refund it?', z.boolean())) ? order.cents : 0
  }
  const run = await shared.submit(scripted, returned)
  await shared.advance(DAY_MS)

  shop.log('(the new build is deployed, and a person approves)')
  body = async (order, ctx) => {
    await ctx.effect('voucher', 'keyed', { cents: 500 }, ({ key }) => shop.voucher(key, 500))
    if (!(await ctx.ask('approve', 'Refund it?', z.boolean()))) return 0
    await ctx.effect('refund', 'keyed', order, ({ key }) => shop.refund(key, order.cents))
    // The new build adds this call.
    await ctx.effect('mail', 'keyed', order, ({ key }) => shop.mail(key))
    return order.cents
  }
  await shared.answer(run, 'approve', true)
  await shared.runToEnd(run)

  assert.deepEqual(shop.lines, output('deploying'))
})

test('a declined refund leaves the stock as it was', async () => {
  shop.declines = true
  const options = { defaults: '0.7', suspendAtEveryCall: true } as const
  await using host = await TestHost.start([refund], options)
  const cup = { id: '1', name: 'cup', cents: 1900 }
  const run = await host.submit(refund, { id: 'A-1', cents: 1900, items: [cup] })

  await host.advance(2 * DAY_MS)
  assert.deepEqual(shop.lines, ['shop: restocks the cup'])
  await host.answer(run, 'approve', true)

  await assert.rejects(host.runToEnd(run), RunFailed)
  assert.equal(shop.lines.at(-1), 'shop: unstocks the cup')
})
