// An agent of the OpenAI Agents SDK.

import { Agent, OpenAIResponsesModel, run, setTracingDisabled, tool } from '@openai/agents'
import { agent, serve } from 'coordination-agents'
import OpenAI from 'openai'
import { Job, toolsOf } from './shop.ts'

setTracingDisabled(true)

const clerk = agent('clerk.v1', { input: Job, keepPrompts: true }, async ({ streams }, ctx) => {
  const { lookUp, refund } = toolsOf(ctx)
  const inner = new Agent({
    name: 'clerk',
    instructions: 'Be fair.',
    model: new OpenAIResponsesModel(new OpenAI(ctx.model('main')), 'first'),
    tools: [
      tool({ name: 'look_up', description: lookUp.description, parameters: lookUp.schema, execute: lookUp.execute }),
      tool({ name: 'refund', description: refund.description, parameters: refund.schema, execute: refund.execute }),
    ],
  })
  if (!streams) return (await run(inner, 'Refund me.')).finalOutput
  const result = await run(inner, 'Refund me.', { stream: true })
  await result.completed
  return result.finalOutput
})

const mailer = agent('mailer.v1', { mcp: ['mail'] }, async (_, ctx) => {
  const pinned = await ctx.mcpTools('mail', { approval: ['send'] })
  const tools = Object.values(pinned).map(one => tool({ ...one, strict: false }))
  const model = new OpenAIResponsesModel(new OpenAI(ctx.model('main')), 'first')
  return (await run(new Agent({ name: 'mailer', model, tools }), 'Write.')).finalOutput
})

await serve([clerk, mailer])
