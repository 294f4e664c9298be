import { agent, serve } from 'coordination-agents'
import { z } from 'zod'

const Request = z.object({ order: z.string(), cents: z.int() })
const Refund = z.object({ paid: z.boolean() })

/** Stands in for a bank. Pass the key to yours, so that a repeated call pays once. */
async function pay(key: string, cents: number): Promise<void> {
  console.log(`Paid ${cents} cents under the key ${key}.`)
}

/** Pays a small amount at once, and a large one after a person has approved it. */
export const refund = agent('refund.v1', { input: Request, output: Refund }, async (request, ctx) => {
  if (request.cents > 2000 && !(await ctx.ask('approve', `Refund ${request.cents} cents?`, z.boolean()))) return { paid: false }
  await ctx.effect('pay', 'keyed', request, ({ key }) => pay(key, request.cents))
  return { paid: true }
})

if (import.meta.main) await serve([refund], { defaults: '0.7' })
