// The test host finds what a replay loses, and a date in a prompt costs nothing.

import OpenAI from 'openai'
import { expect, test, vi } from 'vitest'
import { z } from 'zod'
import { agent } from '../src/index.ts'
import { TestHost } from '../src/testing.ts'

vi.setConfig({ testTimeout: 60_000 })

const Job = z.object({})

test('a variable that a function has assigned is reported with both values', async () => {
  const payer = agent('payer.v1', { input: Job }, async (_, ctx) => {
    let fee = 0
    await ctx.effect('reserve', 'keyed', null, () => (fee = 30))
    await ctx.ask('approve', 'Pay?', z.boolean())
    return await ctx.effect('pay', 'keyed', { cents: 100 - fee }, () => 'paid')
  })
  await using host = await TestHost.start([payer], { defaults: '0.7' })

  const answering = host.answer(await host.submit(payer, {}), 'approve', true)

  await expect(answering).rejects.toThrow(/without the interruption: 70\n {2}after the replay: +100\n.* function of reserve@1/)
})

test.each([
  [false, 900],
  [true, 0],
])('with suspendAtEveryCall %s, a later function sees a total of %i', async (suspendAtEveryCall, charged) => {
  const shop = agent('shop.v1', { input: Job, output: z.int() }, async (_, ctx) => {
    let total = 0
    await ctx.effect('add', 'keyed', null, () => (total += 900))
    return await ctx.effect('checkout', 'keyed', null, () => total)
  })
  await using host = await TestHost.start([shop], { defaults: '0.7', suspendAtEveryCall })

  expect(await host.runToEnd(await host.submit(shop, {}))).toBe(charged)
})

test('the clock in a prompt keeps its answer, and the start time stays the same', async () => {
  const researcher = agent('researcher.v1', { input: Job, output: z.array(z.string()) }, async (_, ctx) => {
    const messages = [{ role: 'system' as const, content: `Today is ${new Date().toISOString()}.` }]
    const answer = await new OpenAI(ctx.model('openai')).chat.completions.create({ model: 'm', messages })
    await ctx.sleep(2 * 86_400_000)
    return [answer.choices[0]!.message.content!, ctx.startedAt.toISOString()]
  })
  await using host = await TestHost.start([researcher], { defaults: '0.7', models: { openai: ['report'] } })

  const [report, startedAt] = await host.runToEnd(await host.submit(researcher, {}))

  expect(report).toBe('report')
  expect(Math.abs(Date.parse(startedAt!) - Date.now())).toBeLessThan(300_000)
  expect(await host.modelRequests('openai')).toHaveLength(1)
})
