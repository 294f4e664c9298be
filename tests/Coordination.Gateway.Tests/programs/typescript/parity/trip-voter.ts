// A voter for the payments of samples/Trip.

import { serve, voter } from 'coordination-agents'
import { z } from 'zod'

const Trip = z.object({ account: z.string(), city: z.string(), cents: z.int() })

const fraud = voter('fraud', { subject: Trip }, ({ subject }) => ({ choice: subject.cents <= 500_000 ? 'pay' : 'deny', confidence: 0.9 }))

await serve([fraud], { defaults: '0.7' })
