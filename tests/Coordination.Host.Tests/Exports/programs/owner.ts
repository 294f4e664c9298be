// The TypeScript contracts from which the tests generate modules.

import { agent, serve } from 'coordination-agents'
import { z } from 'zod'

const HOSTILE = 'a """ \' */ </summary> \\ $' + '{x} {y} \n\r\u2028\u0085\u202e é😀 \\'

const Tree = z.object({
  name: z.string(),
  get children() {
    return z.array(Tree)
  },
})

const Nested: z.ZodType = z.array(z.lazy(() => Nested))

const Address = z.object({ city: z.string(), zip: z.string().default('0') }).meta({ id: 'Address', description: HOSTILE })

const Order = z.object({
  id: z.uuid(),
  email: z.email(),
  at: z.iso.datetime(),
  tree: Tree,
  home: Address,
  pay: z.discriminatedUnion('by', [z.object({ by: z.literal('card'), last: z.int() }), z.object({ by: z.literal('cash') })]),
  overlap: z.union([z.strictObject({ a: z.string() }), z.strictObject({ a: z.string(), b: z.number() })]),
  json: z.json(),
  flags: z.record(z.string(), z.boolean()),
  size: z.enum(['s', 'S', 'x-large']),
  point: z.tuple([z.number(), z.number()]),
  office: Address.default({ city: HOSTILE, zip: '1' }),
  nested: Nested.optional(),
  optional: z.string().min(1).optional(),
  nullish: z.string().nullish(),
  fooBar: z.int().optional(),
  foo_bar: z.int().optional(),
  größe: z.int().optional(),
  '': z.int().optional(),
  model_config: z.boolean().optional(),
})

await serve([
  agent('shop.v1', { input: Order, output: Address }, order => order.home),
  agent('import.v1', { input: z.object({}), output: z.string().nullable() }, () => null),
])
