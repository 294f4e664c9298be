// Makes one call with a provider's own client or with the AI SDK, either directly or through the gateway.

import { createAnthropic } from '@ai-sdk/anthropic'
import { createOpenAI } from '@ai-sdk/openai'
import Anthropic from '@anthropic-ai/sdk'
import { zodOutputFormat } from '@anthropic-ai/sdk/helpers/zod'
import { APICallError, embedMany, generateText, Output, streamText } from 'ai'
import { agent, EffectFailure, serve, type Context, type ModelAnswer } from 'coordination-agents'
import OpenAI, { AzureOpenAI } from 'openai'
import { zodResponseFormat, zodTextFormat } from 'openai/helpers/zod'
import { z } from 'zod'

const Call = z.object({
  route: z.string(),
  streams: z.boolean(),
  usesAiSdk: z.boolean(),
  backend: z.string(),
  model: z.string(),
  url: z.string().nullable(),
  headers: z.record(z.string(), z.string()),
  query: z.record(z.string(), z.string()),
  body: z.record(z.string(), z.unknown()),
  project: z.string().nullable(),
  timeoutMs: z.number().nullable(),
  stopsAt: z.string().nullable(),
  retries: z.number(),
  parses: z.boolean(),
  checks: z.boolean(),
  catches: z.boolean(),
  isNested: z.boolean(),
})
type Call = z.infer<typeof Call>

const Verdict = z.object({ cents: z.number().nullable() })
const messages = [{ role: 'user' as const, content: 'Why?' }]

const check = ({ text, model }: ModelAnswer) => (text.includes('wrong') ? `${model} said <${text}>.` : null)

function optionsOf({ url, retries, backend, checks }: Call, ctx: Context) {
  return url ? { baseURL: url, apiKey: 'direct-key', maxRetries: retries } : ctx.model(backend, checks ? { check } : {})
}

function send(call: Call, ctx: Context): Promise<object> {
  const options = { ...optionsOf(call, ctx), defaultHeaders: call.headers, defaultQuery: call.query }
  const claude = new Anthropic(options)
  const { chat, responses, embeddings } = new OpenAI({ ...options, project: call.project })
  const limit = call.timeoutMs ? { timeout: call.timeoutMs } : {}
  const more: { model: string } = { model: call.model, ...(call.streams && { stream: true }), ...call.body }
  const request = { messages, max_tokens: 50, ...more }
  const input = { input: 'Why?', max_output_tokens: 50, ...more }
  switch (call.parses ? `parsed ${call.route}` : call.route) {
    case 'messages':
      return claude.messages.create(request, limit)
    case 'parsed messages':
      return claude.messages.parse({ ...request, output_config: { format: zodOutputFormat(Verdict) } })
    case 'count_tokens':
      return claude.beta.messages.countTokens({ messages, ...more }, limit)
    case 'responses':
      return responses.create(input, limit)
    case 'parsed responses':
      return responses.parse({ ...input, text: { format: zodTextFormat(Verdict, 'verdict') } })
    case 'input_tokens':
      return responses.inputTokens.count({ input: 'Why?', ...more }, limit)
    case 'embeddings':
      return embeddings.create({ input: ['one', 'three'], ...more }, limit)
    case 'azure':
      return new AzureOpenAI({ ...options, apiVersion: '2024-10-21' }).chat.completions.create(request)
    case 'parsed chat':
      return chat.completions.parse({ ...request, response_format: zodResponseFormat(Verdict, 'verdict') })
    default:
      return chat.completions.create(request, limit)
  }
}

async function answerOfClient(call: Call, ctx: Context): Promise<string> {
  const answer = await send(call, ctx)
  if (!call.streams) return `${Reflect.get(answer, '_request_id')} ${JSON.stringify(answer)}`
  let seen = ''
  for await (const event of answer as AsyncIterable<object>) {
    seen += JSON.stringify(event)
    if (call.stopsAt && seen.includes(call.stopsAt)) break
  }
  return seen
}

async function answerOfAiSdk(call: Call, ctx: Context): Promise<string> {
  const options = { ...optionsOf(call, ctx), headers: call.headers }
  const openai = createOpenAI({ ...options, project: call.project ?? undefined })
  const claude = createAnthropic({ ...options, ...(call.url && { baseURL: `${call.url}v1` }) })
  const maxRetries = call.retries
  if (call.route === 'embeddings') {
    return JSON.stringify((await embedMany({ model: openai.embedding(call.model), values: ['one', 'three'], maxRetries })).embeddings)
  }
  const model =
    call.route === 'messages' ? claude(call.model) : call.route === 'chat' ? openai.chat(call.model) : openai.responses(call.model)
  const request = { model, messages, maxRetries, maxOutputTokens: 50, ...(call.parses && { output: Output.object({ schema: Verdict }) }) }
  if (!call.streams) return JSON.stringify((await generateText(request)).output)
  const stop = new AbortController()
  let seen = ''
  for await (const part of streamText({ ...request, abortSignal: stop.signal, onError() {} }).fullStream) {
    if (part.type === 'error') throw part.error
    if (part.type === 'text-delta') seen += part.text
    if (call.stopsAt && seen.includes(call.stopsAt)) break
  }
  stop.abort()
  return seen
}

async function outcomeOf(call: Call, ctx: Context): Promise<object> {
  const answer = () => (call.usesAiSdk ? answerOfAiSdk : answerOfClient)(call, ctx)
  try {
    return { answer: await (call.isNested ? ctx.read('nested', null, answer) : answer()) }
  } catch (error) {
    const facts = call.catches && factsOf(error)
    if (facts) return { error: JSON.stringify(facts), isFailure: error instanceof EffectFailure }
    // Calls between an error and the step's failure must not keep the next attempt from sending the request.
    for (const name of ['clean', 'report']) await ctx.read(name, null, async () => null)
    throw error
  }
}

function factsOf(error: unknown): unknown[] | undefined {
  if (APICallError.isInstance(error)) return [error.name, error.message, error.statusCode, error.data]
  const classes = [OpenAI, Anthropic].flatMap(sdk => [
    sdk.BadRequestError,
    sdk.NotFoundError,
    sdk.RateLimitError,
    sdk.APIConnectionTimeoutError,
    sdk.APIConnectionError,
    sdk.APIError,
  ])
  const known = classes.find(one => error instanceof one)
  const { message, status, error: body, requestID } = error as InstanceType<typeof OpenAI.APIError>
  return known && [known.name, message, status, body, requestID]
}

/** Acts on the outcome and sleeps, so that a replay must have the same one. */
const caller = agent('call.v1', { input: Call, keepPrompts: true }, async (call, ctx) => {
  if (call.url) return ctx.read('direct', null, () => outcomeOf(call, ctx))
  const outcome = await outcomeOf(call, ctx)
  await ctx.effect('echo', 'keyed', outcome, async () => null)
  await ctx.sleep(3_600_000)
  return outcome
})

/** Returns at the first event, and leaves the stream open. */
const leaver = agent('leaver.v1', { input: Call }, async (call, ctx) => {
  await ((await send(call, ctx)) as AsyncIterable<object>)[Symbol.asyncIterator]().next()
  return 'left'
})

/** Has no catch, because the AI SDK's stream of text ends in silence at an error. */
const reader = agent('reader.v1', { input: Call }, async (call, ctx) => {
  const model = createOpenAI(optionsOf(call, ctx)).chat(call.model)
  let text = ''
  for await (const part of streamText({ model, messages, onError() {} }).textStream) text += part
  return text
})

await serve([caller, leaver, reader, agent('turn.v1', { input: Call }, outcomeOf)], { defaults: process.argv[2] })
