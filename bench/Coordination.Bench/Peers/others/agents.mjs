// Our agents in the TypeScript SDK, for `coordination gateway`.
import { agent, serve } from 'coordination-agents'
import OpenAI from 'openai'
import { z } from 'zod'
import { insert } from './rows.mjs'

const Work = z.object({ key: z.string(), text: z.string() })

const rows = agent('rows.v1', { input: Work, output: z.object({ key: z.string() }) }, async ({ key, text }, ctx) => {
  for (let step = 1; step <= 5; step++) await ctx.effect('insert', 'keyed', { step, text }, () => insert(key, step, text), { key: step })
  return { key }
})

const direct = new OpenAI({ baseURL: process.env.PEER_MODEL, apiKey: 'none' })

/** Streams an answer to a prompt of 100 kB, and returns the milliseconds until its first part. */
async function firstPart(client, key) {
  const messages = [{ role: 'user', content: key + 'some text '.repeat(10_000) }]
  const started = performance.now()
  let first
  for await (const part of await client.chat.completions.create({ model: 'scripted', messages, stream: true })) {
    if (part.choices.length > 0) first ??= performance.now()
  }
  return first - started
}

const stream = agent('stream.v1', { input: Work, output: z.object({ direct: z.number(), gateway: z.number() }) }, async ({ key }, ctx) => ({
  direct: await ctx.effect('direct', 'idempotent', {}, () => firstPart(direct, key)),
  gateway: await firstPart(new OpenAI(ctx.model('scripted')), key),
}))

await serve([rows, stream], { defaults: '0.7' })
