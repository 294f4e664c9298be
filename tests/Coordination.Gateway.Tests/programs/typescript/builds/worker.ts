// Serves the build in the first argument.

import { serve } from 'coordination-agents'
import { build, echo, support } from './edited.ts'

await serve([support, echo], { defaults: build.defaults })
