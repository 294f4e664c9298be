// The examples of debugging.md.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { replay } from 'coordination-agents/testing'
import { build, support } from './edited.ts'

await test('ticket 4711', async () => {
  const { output, recordedOutput } = await replay(support, 'incidents/ticket-4711.json')

  assert.deepEqual(output, recordedOutput)
})

build.code.ticket![0]!.n = 4990

await test('the fix changes the amount', async () => {
  await assert.rejects(replay(support, 'incidents/ticket-4711.json'), { name: 'ReplayDiverged', path: 'cents', actual: '4990' })
})
