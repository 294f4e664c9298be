import { serve } from 'coordination-agents'
import { durable } from 'coordination-agents/openai-agents'
import { clerk } from './app.ts'

/** A run makes one refund for each order. If your bank takes an idempotency key, pass it `currentKey()`, and add `effectClass: 'keyed'`. */
export const desk = durable('desk.v1', clerk, { reads: ['find_order'], effects: { refund: { scope: ['order'] } } })

if (import.meta.main) await serve([desk], { defaults: '0.7' })
