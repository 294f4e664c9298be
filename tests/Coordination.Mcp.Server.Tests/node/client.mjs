// Drives the server with the official TypeScript client: node client.mjs URL TOKEN start | fetch TASK | legacy
import assert from 'node:assert/strict'
import { setTimeout } from 'node:timers/promises'
import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client'
import { TasksClientExtension } from '@modelcontextprotocol/client/ext/tasks'

const [url, token, command, taskId] = process.argv.slice(2)
const tasks = new TasksClientExtension()
const modern = { versionNegotiation: { mode: { pin: '2026-07-28' } }, capabilities: { elicitation: {} }, extensions: [tasks] }
const client = new Client({ name: 'test', version: '1' }, command === 'legacy' ? { versionNegotiation: { mode: 'legacy' } } : modern)
await client.connect(new StreamableHTTPClientTransport(new URL(url), { requestInit: { headers: { Authorization: `Bearer ${token}` } } }))
// After this the client validates results against the output schemas.
await client.listTools()

// The run cannot end before it is answered, so it is certain to be open during the restart.
async function start() {
  const outcome = await tasks.callTool({ name: 'ask', arguments: { id: 'pay', requestKey: 'order-1' } })
  assert.equal(outcome.kind, 'task')
  return outcome.task.taskId
}

async function questionOf(id) {
  for (const deadline = Date.now() + 60_000; Date.now() < deadline; await setTimeout(100)) {
    const task = await tasks.get(id)
    if (task.status === 'input_required') return Object.keys(task.inputRequests)[0]
  }
  throw new Error('The task asked no question.')
}

if (command === 'start') {
  console.log(await start())
} else if (command === 'fetch') {
  await tasks.update(taskId, { [await questionOf(taskId)]: { action: 'accept', content: { answer: true } } })
  const task = await tasks.waitFor(taskId, { signal: AbortSignal.timeout(60_000) })
  console.log(JSON.stringify({ repeated: await start(), result: task.result.structuredContent }))
} else {
  const tree = await client.callTool({ name: 'tree', arguments: { name: 'a', left: { name: 'b', left: { name: 'c' } }, others: [{ name: 'd' }] } })
  const handle = await client.callTool({ name: 'sleep', arguments: { seconds: 600 } })
  console.log(tree.structuredContent.status, handle.structuredContent.status)
}
await client.close()
