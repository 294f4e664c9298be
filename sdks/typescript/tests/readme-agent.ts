import { agent, serve } from '../src/index.ts'
import { z } from 'zod'

const Order = z.object({ cents: z.int() })

export const shop = agent('shop.v1', { input: Order, output: z.boolean() }, async (order, ctx) => {
  const approved = await ctx.ask('refund', `Refund ${order.cents} cents?`, z.boolean())
  if (approved) await ctx.effect('pay', 'keyed', order, ({ key }) => console.log(`Paying ${order.cents} cents with the key ${key}`))
  return approved
})

if (import.meta.main) await serve([shop], { defaults: '0.7' })
