// An agent that does what its input names.
import { execFile } from 'node:child_process'
import { appendFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { agent, serve } from 'coordination-agents'
import { z } from 'zod'

const TEXT = 'said “no” to Müller: 49 € → płatność\n•'
const Errand = z.object({ action: z.string(), port: z.int() })

const errand = agent('errand.v1', { input: Errand }, async ({ action, port }, ctx) => {
  if (action === 'arguments') return process.argv.slice(2)
  if (action === 'pay') {
    await ctx.effect('pay', 'irreversible', null, () => promisify(execFile)('python', ['peer.py', `${port}`]))
    return 'done'
  }
  const text = await ctx.read('quote', { about: TEXT }, () => appendFile('calls.txt', 'called\n').then(() => TEXT))
  await ctx.ask('approve', text, z.boolean())
  return text
})

await serve([errand], { defaults: '0.6' })
