// The workloads as agents of the TypeScript SDK. The coding agent returns how often it has started, which shows its suspensions.

import { agent, serve } from 'coordination-agents'
import OpenAI from 'openai'
import { z } from 'zod'
import { code, Coding, cut, Line, reply, type Message, type State } from './work.ts'

const output = z.object({ starts: z.int() })
let starts = 0

const coder = agent('coder.v1', { input: Coding, output }, async (job, ctx) => {
  starts++
  const model = new OpenAI(ctx.model('scripted'))
  await code(job, {
    ask: request => model.chat.completions.create(request),
    tools: {
      read_file: ctx.tool('read_file', 'pure', cut),
      apply_patch: ctx.tool('apply_patch', 'keyed', cut, { scope: ['call'], approval: job.approves }),
    },
    ...(job.keepsSummaries && { kept: first => ctx.kept('state', first) as Promise<State>, keep: state => ctx.keep('state', state) }),
  })
  const result = { starts }
  starts = 0
  return result
})

const chat = agent('chat.v1', { input: Line, output }, async ({ text }, ctx) => {
  ctx.conversation.append({ role: 'user', content: text })
  const model = new OpenAI(ctx.model('scripted'))
  ctx.conversation.append(await reply(model, ctx.conversation.history<Message>(), part => ctx.publish(part)))
  return { starts: 1 }
})

await serve([coder, chat], { defaults: '0.7' })
