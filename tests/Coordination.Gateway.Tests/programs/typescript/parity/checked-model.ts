// Asks a model whose check the test controls. CheckedModel.cs is the same program in C#.

import { TransientFailure, type Context, type ModelAnswer, type ModelOptions } from 'coordination-agents'
import OpenAI from 'openai'
import * as outside from '../outside.ts'

const request = { model: 'first', messages: [{ role: 'user' as const, content: 'Why?' }] }

export async function askCheckedModel(call: string, port: number, ctx: Context): Promise<string> {
  const [backend, way] = call.split(' ') as [string, string]
  async function check(answer: ModelAnswer) {
    const verdict = (await outside.call(port, 'check', textOf(way, answer.text), ''))!
    if (verdict === 'throw') throw new Error('The check is broken.')
    if (verdict === 'busy') throw new TransientFailure('The check is busy.')
    if (verdict === 'context') return void (await ctx.uuid())
    if (verdict === 'hang') await new Promise(() => {})
    return verdict.startsWith('receipt') ? undefined : verdict
  }
  const hasCheck = (await ctx.unrecorded(() => outside.call(port, 'deployed', 'check', ''))) !== 'removed'
  try {
    return await answerOf(way, ctx.model(backend, hasCheck ? { check } : {}))
  } catch (error) {
    if (way !== 'caught') throw error
    return 'caught'
  }
}

function textOf(way: string, answer: string): string {
  return way === 'typed' ? (JSON.parse(answer) as { text: string }).text : answer
}

async function answerOf(way: string, options: ModelOptions): Promise<string> {
  const { completions } = new OpenAI(options).chat
  if (way !== 'streamed') {
    const answer = await completions.create({ ...request, ...(way === 'typed' && { response_format: { type: 'json_object' } }) })
    return textOf(way, answer.choices[0]!.message.content!)
  }
  let text = ''
  for await (const chunk of await completions.create({ ...request, stream: true })) text += chunk.choices[0]!.delta.content ?? ''
  return text
}
