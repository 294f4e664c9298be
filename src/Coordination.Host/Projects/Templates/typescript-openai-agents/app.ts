// An ordinary application of OpenAI Agents. agent.ts makes it durable.

import { Agent, tool } from '@openai/agents'
import { z } from 'zod'

const findOrder = tool({
  name: 'find_order',
  description: 'Finds an order.',
  parameters: z.object({ order: z.string() }),
  execute: ({ order }) => ({ order, cents: 4900 }),
})

const refund = tool({
  name: 'refund',
  description: 'Refunds an order.',
  parameters: z.object({ order: z.string(), cents: z.int() }),
  needsApproval: async (_, { cents }) => cents > 2000,
  execute: ({ order, cents }) => `Refunded ${cents} cents for ${order}.`,
})

export const clerk = new Agent({
  name: 'clerk',
  model: 'gpt-4o',
  instructions: 'You refund orders. Find an order before you refund it.',
  tools: [findOrder, refund],
})
