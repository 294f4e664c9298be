// Lets a test play the gateway, message by message, on a real socket.

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, type AddressInfo, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { onTestFinished } from 'vitest'
import { z } from 'zod'
import { BEHAVIORS, KNOWN_DEFAULTS } from '../src/defaults.ts'
import { agent, type AnyAgent, type Context } from '../src/index.ts'
import { Worker } from '../src/worker.ts'

type Json = Record<string, any>

/** Every message of the SDK must fit the published schema. */
const PROTOCOL = z.fromJSONSchema(
  JSON.parse(readFileSync(new URL('../../../docs/reference/gateway-protocol.json', import.meta.url), 'utf8')),
)

const START = { type: 'start', contract: 'test.v1', method: 'execute', runId: 'r', rootRunId: 'r', stepId: 's', attempt: 1, tenant: 't' }
const NEWEST = { defaults: KNOWN_DEFAULTS.at(-1), behaviors: BEHAVIORS }

export async function gatewayFor(code: AnyAgent | ((ctx: Context) => unknown)) {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const worker = new Worker([typeof code === 'function' ? agent('test.v1', {}, (_, ctx) => code(ctx)) : code])
  onTestFinished(() => {
    worker.close()
    server.close()
  })
  const connected = worker.connect(`127.0.0.1:${(server.address() as AddressInfo).port}`, 'token')
  const [socket] = (await once(server, 'connection')) as [Socket]
  const reader = createInterface(socket.on('error', () => {})).on('error', () => {})
  const lines = reader[Symbol.asyncIterator]()
  const read = async () => PROTOCOL.parse(JSON.parse((await lines.next()).value!)) as Json
  // A test writes an integer that a number cannot hold as a text that ends with n.
  const send = (message: Json) => void socket.write(JSON.stringify(message).replaceAll(/"(\d+)n"/g, '$1') + '\n')

  /** Opens an activation, and returns its requests. */
  async function activate(message: Json): Promise<Json[]> {
    send(message)
    if (message.type === 'start' && (await read()).type !== 'started') throw new Error('Expected the acknowledgement of the start.')
    const batch = await read()
    if (!batch.ends || batch.scope !== message.scope) throw new Error(`Expected the activation's end, not ${JSON.stringify(batch)}.`)
    return batch.requests
  }

  const hello = await read()
  send({ type: 'welcome', knownDefaults: KNOWN_DEFAULTS })
  await connected
  return {
    hello,
    read,
    send,
    start: (members: Json = {}) => activate({ ...START, ...('defaults' in members ? {} : NEWEST), scope: 1, input: {}, ...members }),
    deliver: (request: number, members: Json = {}) => activate({ type: 'deliver', scope: 1, request, ...members }),
    call: (members: Json = {}) => activate({ type: 'call', scope: 2, of: 1, request: 1, function: 'call', key: 'k', ...members }),
  }
}

/** The requests of an activation in which the scope fails with this message. */
export function failure(message: unknown, kind = 'permanent') {
  return [{ op: 'return', error: { kind, message } }]
}
