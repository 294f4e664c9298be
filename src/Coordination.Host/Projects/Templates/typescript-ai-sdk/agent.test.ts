// Runs the agent on the real engine with a scripted model, and checks its replay.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestHost } from 'coordination-agents/testing'
import { desk } from './agent.ts'

await test('a large refund is paid after its approval', async t => {
  const openai = [
    { tool: 'find_order', arguments: { order: 'A-1' } },
    { tool: 'refund', arguments: { order: 'A-1', cents: 4900 } },
    'Done.',
  ]
  const host = await TestHost.start([desk], { defaults: '0.7', models: { openai }, suspendAtEveryCall: true })
  t.after(() => host.stop())
  const run = await host.submit(desk, { prompt: 'Please refund order A-1.' })

  const [approval] = await host.questions(run)
  await host.answer(run, approval!.id, true)

  assert.deepEqual(await host.runToEnd(run), { text: 'Done.' })
  assert.match(JSON.stringify(await host.modelRequests('openai')), /Refunded 4900 cents for A-1/)
})
