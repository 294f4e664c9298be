// Runs the agent on the real engine, which also checks its replay.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestHost } from 'coordination-agents/testing'
import { refund } from './agent.ts'

await test('a large refund is paid after its approval', async t => {
  const host = await TestHost.start([refund], { defaults: '0.7', suspendAtEveryCall: true })
  t.after(() => host.stop())
  const run = await host.submit(refund, { order: 'A-1', cents: 4900 })

  await host.answer(run, 'approve', true)

  assert.deepEqual(await host.runToEnd(run), { paid: true })
})
