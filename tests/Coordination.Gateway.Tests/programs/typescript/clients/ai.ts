import { createAnthropic } from '@ai-sdk/anthropic'
import { createOpenAI } from '@ai-sdk/openai'
import { generateText, streamText } from 'ai'
import type { Context } from 'coordination-agents'
import type { Message, Question } from './question.ts'

export function modelOf(format: Question['format'], ctx: Context, backend = 'main') {
  const options = ctx.model(backend)
  if (format === 'messages') return createAnthropic(options)('first')
  const openai = createOpenAI(options)
  return format === 'chat' ? openai.chat('first') : openai.responses('first')
}

/** Yields the answer of the AI SDK. */
export async function* words({ format, streams, backend }: Question, ctx: Context, messages: Message[]) {
  const request = { model: modelOf(format, ctx, backend), messages, maxOutputTokens: 50 }
  if (!streams) {
    yield (await generateText(request)).text
    return
  }
  for await (const part of streamText({ ...request, onError() {} }).fullStream) {
    if (part.type === 'error') throw part.error
    if (part.type === 'text-delta') yield part.text
  }
}
