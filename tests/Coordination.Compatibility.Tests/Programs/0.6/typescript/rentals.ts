// Serves the agents. The optional argument names other defaults than 0.6.

import { serve } from 'coordination-agents'
import { SERVED } from './agents.ts'

await serve(SERVED, { defaults: process.argv[2] ?? '0.6' })
