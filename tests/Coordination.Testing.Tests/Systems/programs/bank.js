// An MCP server whose tool waits for a subprocess. It does not exit when its input closes, and neither does that subprocess.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'

const methods = {
  initialize: ({ protocolVersion }) => ({ protocolVersion, capabilities: { tools: {} }, serverInfo: { name: 'bank', version: '1' } }),
  'tools/list': () => ({ tools: [{ name: 'pay', inputSchema: { type: 'object', properties: { port: { type: 'integer' } } } }] }),
  'tools/call': async ({ arguments: { port } }) => {
    const peer = spawn('python', ['peer.py', `${port}`], { stdio: 'ignore', detached: process.platform === 'win32' })
    const [code] = await once(peer, 'exit')
    return { content: [{ type: 'text', text: `${code}` }] }
  },
}

setInterval(() => {}, 60_000)
for await (const line of createInterface({ input: process.stdin })) {
  const { id, method, params } = JSON.parse(line)
  if (id === undefined) continue
  const answer = method in methods ? { result: await methods[method](params) } : { error: { code: -32601, message: 'No such method.' } }
  console.log(JSON.stringify({ jsonrpc: '2.0', id, ...answer }))
}
