import { defineConfig } from 'vitest/config'
import { KNOWN_DEFAULTS } from './src/defaults.ts'

// Every test host and program has the newest defaults. A test of older behavior names its release.
const env = { Coordination__Defaults: KNOWN_DEFAULTS.at(-1) }

// These start the command many times, which takes seconds each, so they belong to the suite `wide`.
const wide = [
  'tests/{adapters,checks,child-runs,command,defaults,frameworks,guards,replay-checks,sagas,tool-safety}.test.ts',
  'tests/manual-{coordination,effects,models,start}.test.ts',
]

export default defineConfig({
  test: {
    projects: [
      { test: { name: 'regular', env, include: ['tests/*.test.ts'], exclude: wide } },
      { test: { name: 'wide', env, include: wide } },
    ],
  },
})
