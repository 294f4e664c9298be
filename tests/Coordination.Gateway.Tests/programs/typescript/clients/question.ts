import { z } from 'zod'

export const Question = z.object({
  format: z.enum(['chat', 'responses', 'messages']),
  streams: z.boolean(),
  backend: z.string().default('main'),
  /** The `stream` helpers of `openai` start after a real timer, so they must not race. */
  usesHelper: z.boolean().default(true),
  catches: z.boolean().default(false),
  seconds: z.number().default(1),
})
export type Question = z.infer<typeof Question>

export interface Message {
  role: 'user' | 'assistant'
  content: string
}
