// An agent of the AI SDK. Its argument is the wire format.

import { generateText, stepCountIs, streamText, tool } from 'ai'
import { agent, serve } from 'coordination-agents'
import { modelOf } from '../clients/ai.ts'
import { Question } from '../clients/question.ts'
import { Job, toolsOf } from './shop.ts'

const format = Question.shape.format.parse(process.argv[2])

const clerk = agent('clerk.v1', { input: Job, keepPrompts: true }, async ({ streams }, ctx) => {
  const { lookUp, refund } = toolsOf(ctx)
  const request = {
    model: modelOf(format, ctx),
    system: 'Be fair.',
    prompt: 'Refund me.',
    maxOutputTokens: 50,
    stopWhen: stepCountIs(9),
    tools: {
      look_up: tool({ description: lookUp.description, inputSchema: lookUp.schema, execute: lookUp.execute }),
      refund: tool({ description: refund.description, inputSchema: refund.schema, execute: refund.execute }),
    },
  }
  return streams ? await streamText(request).text : (await generateText(request)).text
})

const mailer = agent('mailer.v1', { mcp: ['mail'] }, async (_, ctx) => {
  const tools = await ctx.mcpTools('mail', { approval: ['send'] })
  return (await generateText({ model: modelOf(format, ctx), prompt: 'Write.', maxOutputTokens: 50, stopWhen: stepCountIs(9), tools })).text
})

await serve([clerk, mailer])
