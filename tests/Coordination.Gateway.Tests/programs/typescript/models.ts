// The agents that call models through the providers' own clients, or with the argument `ai` through the AI SDK.

import { agent, EffectFailure, serve, TimeoutError, type Context } from 'coordination-agents'
import { z } from 'zod'
import { Question, type Message } from './clients/question.ts'

const { words } = await (process.argv[2] === 'ai' ? import('./clients/ai.ts') : import('./clients/providers.ts'))
const WHY: Message[] = [{ role: 'user', content: 'Why?' }]
const HOUR = 3_600_000

async function answerOf(question: Question, ctx: Context, messages: Message[]): Promise<string> {
  let answer = ''
  for await (const word of words(question, ctx, messages)) answer += word
  return answer
}

/** Publishes the answer as it arrives, and sleeps, so that the step replays. */
const asker = agent('asker.v1', { input: Question, keepPrompts: true }, async (question, ctx) => {
  let answer = ''
  try {
    for await (const word of words(question, ctx, WHY)) {
      answer += word
      ctx.publish(word)
    }
  } catch (error) {
    // The clients' `stream` helpers wrap every error.
    const failure = error instanceof EffectFailure ? error : (error as Error).cause
    if (!question.catches || !(failure instanceof EffectFailure)) throw error
    ctx.missing('the answer', failure)
    answer = String(failure.providerCode)
  }
  await ctx.sleep(HOUR)
  return answer
})

/** Cancels the stream at a durable time limit, and acts on what it has seen. */
const impatient = agent('impatient.v1', { input: Question }, async (question, ctx) => {
  let answer = ''
  try {
    await ctx.timeout('answer', question.seconds * 1000, async () => {
      for await (const word of words({ ...question, usesHelper: false }, ctx, WHY)) answer += word
    })
  } catch (error) {
    if (!(error instanceof TimeoutError)) throw error
    await ctx.effect('echo', 'keyed', answer, async () => answer)
  }
  await ctx.sleep(HOUR)
  return answer
})

/** Leaves the stream after its first word, and acts on that word. */
const hasty = agent('hasty.v1', { input: Question }, async (question, ctx) => {
  let first = ''
  for await (first of words(question, ctx, WHY)) if (first) break
  await ctx.effect('echo', 'keyed', first, async () => first)
  await ctx.sleep(HOUR)
  return first.trim()
})

/** Asks four equal questions at once, one of them inside an effect, and acts on the order of their answers. */
const racer = agent('racer.v1', { input: Question }, async (question, ctx) => {
  const answers: string[] = []
  const ask = () => answerOf(question, ctx, WHY)
  await Promise.all(
    [0, 1, 2, 3].map(async number => {
      const answer = await (number ? ask() : ctx.effect('ask', 'irreversible', null, ask))
      answers.push(`${number} ${answer}`)
    }),
  )
  await ctx.effect('echo', 'keyed', answers, async () => answers)
  await ctx.sleep(HOUR)
  return answers
})

const Line = z.object({ text: z.string() })

/** Keeps a history, and counts its turns in the state. It waits, forgets or fails after an act if told to. */
const talker = agent('talker.v1', { input: Line }, async ({ text }, ctx) => {
  const { conversation } = ctx
  conversation.includeInterrupted<z.infer<typeof Line>>(line => line.text)
  if (text === 'Wait.') await ctx.sleep(600_000)
  if (text === 'Forget.') conversation.replace(conversation.history().slice(0, 2))
  conversation.append({ role: 'user', content: [{ type: 'text', text }] })
  if (text === 'Fail.') {
    await ctx.effect('note', 'keyed', { page: 7 }, async () => 'noted')
    throw new Error(text)
  }
  const count = ((await conversation.state(z.number())) ?? 0) + 1
  conversation.setState(count)
  const answer = await answerOf(Question.parse({ format: 'messages', streams: false }), ctx, conversation.history())
  conversation.append({ role: 'assistant', content: answer })
  return `${conversation.key} ${conversation.turn} ${count} ${answer}`
})

/** Checks the order by each vector's first number, and sleeps, so that the step replays. */
const embedder = agent('embedder.v1', { input: z.object({ inputs: z.int(), encoding: z.string() }) }, async (batch, ctx) => {
  const { default: OpenAI } = await import('openai')
  const input = Array.from({ length: batch.inputs }, (_, number) => String(number))
  const format = batch.encoding === 'float' ? { encoding_format: 'float' as const } : {}
  const { data, usage } = await new OpenAI(ctx.model('main')).embeddings.create({ model: 'first', input, ...format })
  await ctx.sleep(HOUR)
  const inOrder = data.filter(({ index, embedding }, number) => index === number && embedding[0] === number)
  return `${inOrder.length} in order, ${data.at(-1)!.embedding.length} dimensions, ${usage.total_tokens} tokens`
})

await serve([asker, embedder, hasty, impatient, racer, talker], { backends: [{ name: 'narrow', maxConcurrency: 1 }] })
