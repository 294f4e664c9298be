// The options of a guard reach the engine. Gateway.Tests has the hijacked model.

import { expect, test, vi } from 'vitest'
import { z } from 'zod'
import { agent, EffectFailure } from '../src/index.ts'
import { TestHost } from '../src/testing.ts'

vi.setConfig({ testTimeout: 60_000 })

const refunds = agent('refunds.v1', { input: z.object({ perCall: z.boolean() }) }, async ({ perCall }, ctx) => {
  ctx.trust('order', { total: 100 })
  const requires = { kind: 'order', atMost: { cents: '/total' }, perCall }
  let paid = 0
  for (const cents of [60, 70, 40, 101]) {
    try {
      paid += await ctx.effect('refund', 'keyed', { cents }, () => cents, { scope: ['cents'], requires })
    } catch (error) {
      if (!(error instanceof EffectFailure)) throw error
    }
  }
  return paid
})

test('a limit applies to the sum unless it is for each call', async () => {
  await using host = await TestHost.start([refunds], { defaults: '0.7' })

  expect(await host.runToEnd(await host.submit(refunds, { perCall: false }))).toBe(100)
  expect(await host.runToEnd(await host.submit(refunds, { perCall: true }))).toBe(170)
})
