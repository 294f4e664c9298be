// An ordinary application of the AI SDK. agent.ts makes it durable.

import { openai } from '@ai-sdk/openai'
import { tool, ToolLoopAgent } from 'ai'
import { z } from 'zod'

const findOrder = tool({
  description: 'Finds an order.',
  inputSchema: z.object({ order: z.string() }),
  execute: ({ order }) => ({ order, cents: 4900 }),
})

const refund = tool({
  description: 'Refunds an order.',
  inputSchema: z.object({ order: z.string(), cents: z.int() }),
  execute: ({ order, cents }) => `Refunded ${cents} cents for ${order}.`,
})

export const clerk = new ToolLoopAgent({
  id: 'clerk',
  model: openai('gpt-4o'),
  instructions: 'You refund orders. Find an order before you refund it.',
  tools: { find_order: findOrder, refund },
  toolApproval: { refund: ({ cents }) => (cents > 2000 ? 'user-approval' : 'not-applicable') },
})
