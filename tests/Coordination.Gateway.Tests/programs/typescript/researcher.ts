// Calls a model with a growing prompt, and is suspended after each call.

import { agent, EffectFailure, serve, type Context } from 'coordination-agents'
import OpenAI from 'openai'
import { z } from 'zod'

const Task = z.object({ way: z.string(), rounds: z.number(), characters: z.number() })

async function ask(way: string, messages: OpenAI.ChatCompletionMessageParam[], ctx: Context): Promise<string> {
  const { completions } = new OpenAI(ctx.model('main')).chat
  const request = {
    model: 'first',
    messages: way === 'dated' ? [{ role: 'system' as const, content: `It is ${new Date().toISOString()}.` }, ...messages] : messages,
    ...(way === 'structured' && { response_format: { type: 'json_object' as const } }),
    ...(way === 'unwrapped' && { tools: [{ type: 'function' as const, function: { name: 'pay' } }] }),
  }
  if (way !== 'streamed') return (await completions.create(request)).choices[0]!.message.content!
  let text = ''
  for await (const chunk of await completions.create({ ...request, stream: true })) text += chunk.choices[0]?.delta.content ?? ''
  return text
}

async function research({ way, rounds, characters }: z.infer<typeof Task>, ctx: Context): Promise<string[]> {
  const messages: OpenAI.ChatCompletionMessageParam[] = []
  const answers: string[] = []
  if (way === 'unwrapped' && !ctx.isReplaying) ctx.tool('pay', 'idempotent', async () => null)
  for (let round = 0; round < rounds; round++) {
    const note = { role: 'user' as const, content: `${round} ${'späť "😀"\n'.repeat(characters / 10)}` }
    if (way === 'fallback' && round === 0) {
      const refused = new OpenAI(ctx.model('main')).chat.completions.create({ model: 'retired', messages: [note] })
      answers.push(await refused.then(String, error => (error instanceof EffectFailure ? 'refused' : Promise.reject(error))))
    }
    messages.push(note)
    answers.push(...(await Promise.all(Array.from({ length: way === 'parallel' ? 2 : 1 }, () => ask(way, messages, ctx)))))
    messages.push({ role: 'assistant', content: answers.at(-1)! })
    await ctx.sleep(3_600_000)
  }
  return answers
}

const researcher = agent('researcher.v1', { input: Task }, (task, ctx) =>
  task.way === 'nested' ? ctx.effect('research', 'idempotent', null, () => research(task, ctx)) : research(task, ctx),
)

await serve([researcher], { defaults: '0.7' })
