import { test } from 'vitest'
import { compareWithKills, compareWithSuspensions, TIMEOUT_MS } from './compare.ts'
import { framework } from './with-ai.ts'

test('generated agents do the same with a suspension at every call and a crash in a tool', { timeout: TIMEOUT_MS }, () =>
  compareWithSuspensions(framework),
)

test('generated agents do the same when their worker is killed', { timeout: TIMEOUT_MS }, () =>
  compareWithKills(framework, new URL('with-ai.ts', import.meta.url)),
)
