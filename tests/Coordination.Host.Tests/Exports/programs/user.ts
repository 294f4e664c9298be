// Uses the generated modules. It prints what each module makes of its samples, or serves the .NET contracts.

import { readFileSync } from 'node:fs'
import { agent, serve, type Contract } from 'coordination-agents'
import * as csharp from './from_csharp/index.ts'
import * as python from './from_python/index.ts'
import * as typescript from './from_typescript/index.ts'

const shop = agent(csharp.shop, {}, async (order, ctx) => {
  const pets: (csharp.Cat | csharp.Dog)[] = await ctx.child('pets', csharp.awkwardV2, order.parts[0]!)
  // @ts-expect-error A part has more members.
  await ctx.child('wrong', csharp.awkwardV2, { name: pets[0]!.name })
  return { part: order.parts[0]!, state: order.state }
})

async function roundTrip(contract: Contract<unknown, unknown, unknown>, sample: unknown): Promise<unknown> {
  const result = await contract.input!['~standard'].validate(sample)
  return result.issues ? 'refused' : result.value
}

if (process.argv[2] === 'serve') {
  await serve([shop])
} else {
  const samples = JSON.parse(readFileSync(process.argv[2]!, 'utf8'))
  const at = new Date(Date.UTC(2027, 0, 2, 3, 4, 5, 120)).toISOString()
  const built = csharp.Order.parse({ ...samples.csharp[0], at, visits: [new Date(0).toISOString()] })
  const results: Record<string, unknown> = { built, agentType: csharp.shop.agentType }
  for (const [owner, module] of Object.entries({ csharp, python, typescript })) {
    results[owner] = await Promise.all(samples[owner].map((sample: unknown) => roundTrip(module.shop, sample)))
  }
  console.log(JSON.stringify(results))
}
