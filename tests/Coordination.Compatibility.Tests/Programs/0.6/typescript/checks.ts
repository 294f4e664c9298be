// A user's tests of the agents, on the SDK's test host.

import assert from 'node:assert/strict'
import { fileURLToPath } from 'node:url'
import { agent, currentContext, tool } from 'coordination-agents'
import { RunFailed, TestHost, type ProviderReply, type Reply } from 'coordination-agents/testing'
import OpenAI from 'openai'
import { z } from 'zod'
import { Line, MODEL, provider, rent, SERVED } from './agents.ts'

const greeting = tool('greet', 'pure', ({ name }: { name: string }) => `${currentContext().agentType} greets ${name}`)

/** Uses the provider's other routes, and two runs with settings. */
const tour = agent('tour.v1', { input: Line, output: Line, calls: { depth: 3, runs: 10 } }, async ({ text }, ctx) => {
  assert(ctx.caller && ctx.requestBody)
  const results = [await greeting({ name: ctx.caller.subject }), ctx.requestBody.page]
  results.push((await provider.embeddings.create({ model: MODEL, input: text })).data[0]?.embedding.length)
  results.push((await provider.responses.inputTokens.count({ model: MODEL, input: text })).input_tokens)
  try {
    await provider.chat.completions.create({ model: MODEL, messages: [{ role: 'user', content: text }] })
  } catch (error) {
    if (!(error instanceof OpenAI.BadRequestError)) throw error
    results.push(error.code)
  }
  const settings = { compensate: true, locks: ['bicycle/1'], retry: { maxAttempts: 2 }, budget: { usd: 1 } }
  const receipt = await ctx.child('bicycle', rent, { name: 'voted' }, settings)
  await ctx.start(rent, { name: 'started' }, { detached: true, key: 'next', deadlineMs: 3_600_000 })
  return { text: [...results, receipt.answer].join(' ') }
})

const SCRIPT: (Reply | ProviderReply)[] = [
  { tool: 'discount', arguments: { cents: 900 } },
  'No discount.',
  { embeddings: [[0.5, 0.25]] },
  { tokens: 7 },
  { status: 400, code: 'too_long' },
]
const consensus = fileURLToPath(new URL('../consensus.json', import.meta.url))

const host = await TestHost.start([...SERVED, tour], { defaults: '0.6', models: { shop: SCRIPT }, consensus, timeoutMs: 60_000 })
try {
  await host.crashAt('reserve')
  const stopped = await host.submit(rent, { name: 'stopped' })
  const [question] = await host.questions(stopped)
  assert(question)
  console.log('guard:', question.id.split(':')[0], await host.shown(stopped, 'stage', z.string()))
  await host.answer(stopped, question.id, false)
  const receipt = await host.runToEnd(stopped)
  console.log('receipt:', receipt.answer, ...receipt.refusals, `${receipt.calls.length}`)

  const cancelled = await host.submit(rent, { name: 'cancelled' }, { timeoutMs: 600_000 })
  await host.cancel(cancelled)
  const status = await host.runToEnd(cancelled).catch(failure => failure instanceof RunFailed && failure.status)
  console.log('undo:', status, `${(await host.warnings(cancelled)).length}`)

  const turn = await host.turn(tour, 'ada', { text: 'hi' }, { caller: { subject: 'ada' }, requestBody: { page: 'map' } })
  console.log('tour:', (await host.runToEnd(turn)).text)
} finally {
  await host.stop()
}
