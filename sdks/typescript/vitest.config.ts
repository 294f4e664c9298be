import { defineConfig } from 'vitest/config'
import { KNOWN_DEFAULTS } from './src/defaults.ts'

// Every test host and program has the newest defaults. A test of older behavior names its release.
export default defineConfig({ test: { env: { Coordination__Defaults: KNOWN_DEFAULTS.at(-1) } } })
