import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { expect, expectTypeOf, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { agent, EffectFailure, PermanentFailure, TransientFailure, type EffectCall } from '../src/index.ts'
import { gatewayFor } from './scripted-gateway.ts'

async function effectWith(call: (call: EffectCall) => unknown) {
  const gateway = await gatewayFor(ctx => ctx.effect('pay', 'keyed', 5, call))
  await gateway.start()
  return gateway
}

test('a function gets its key, unless the time for its start has passed', async () => {
  const gateway = await effectWith(({ key }) => key)

  expect(await gateway.call()).toMatchObject([{ op: 'return', value: 'k' }])
  expect(await gateway.call({ scope: 3, notAfter: Date.now() - 1 })).toMatchObject([{ error: { kind: 'notStarted' } }])
})

test('an abort reaches the function through its signal', async () => {
  const gateway = await effectWith(({ signal }) => delay(60_000, null, { signal }))
  await gateway.call()
  gateway.send({ type: 'abort', scope: 2 })

  expect((await gateway.read()).requests).toMatchObject([{ error: { kind: 'cancelled' } }])
})

test.each([
  [new Error('Wrapped.', { cause: new PermanentFailure('No.') }), { kind: 'permanent', message: 'No.' }],
  [new TransientFailure('Busy.', { retryAfterMs: 1.6 }), { kind: 'transient', retryAfterMs: 2 }],
  [new Response('', { status: 429, headers: { 'Retry-After': '3' } }), { kind: 'status', status: 429, retryAfterMs: 3000 }],
  [new TypeError('fetch failed', { cause: { code: 'ECONNREFUSED' } }), { kind: 'connect' }],
  [new AggregateError([{ code: 'ECONNREFUSED' }, new Error('Sent.')]), { kind: 'unknown' }],
  [new DOMException('Late.', 'TimeoutError'), { kind: 'timeout' }],
  [undefined, { kind: 'unknown' }],
])('a function that throws %s reports the facts', async (error, facts) => {
  const gateway = await effectWith(() => Promise.reject(error))

  expect(await gateway.call()).toMatchObject([{ error: facts }])
})

test('a connection that breaks under fetch is reported as broken', async () => {
  const server = createServer(request => request.socket.destroy()).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const gateway = await effectWith(() => fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`))
  await gateway.call()

  expect((await gateway.read()).requests).toMatchObject([{ error: { kind: 'broken' } }])
})

test('a delivered failure returns its ref, also from inside another error', async () => {
  const gateway = await gatewayFor(ctx =>
    ctx
      .read('lookup', null, () => 1)
      .catch(cause => Promise.reject(new Error(cause instanceof EffectFailure ? cause.tool : '', { cause }))),
  )
  await gateway.start()

  expect(await gateway.deliver(1, { error: { kind: 'effect', tool: 'lookup', ref: 7 } })).toMatchObject([
    { error: { message: 'lookup', ref: 7 } },
  ])
})

test('an agent announces its schemas, infers its types, and checks its input and output', async () => {
  const schemas = { input: z.object({ cents: z.int().default(1) }), output: z.object({ cents: z.int().positive() }) }
  const gateway = await gatewayFor(
    agent('test.v1', schemas, async (input, ctx) => {
      expectTypeOf(input).toEqualTypeOf<{ cents: number }>()
      expectTypeOf(() => ctx.read('r', null, async () => ({ at: new Date() }))).returns.resolves.toEqualTypeOf<{ at: string }>()
      expectTypeOf(() => ctx.read('r', null, () => 1 as unknown, { returns: z.string() })).returns.resolves.toEqualTypeOf<string>()
      return input
    }),
  )
  // @ts-expect-error The result does not fit the output's schema.
  agent('other.v1', schemas, async () => ({ cents: '1' }))

  expect(gateway.hello.agents).toMatchObject([{ contract: 'test.v1', inputSchema: { properties: { cents: { type: 'integer' } } } }])
  expect(await gateway.start()).toMatchObject([{ value: { cents: 1 } }])
  expect(await gateway.start({ scope: 2, input: { cents: 'x' } })).toMatchObject([{ error: { kind: 'input' } }])
  expect(await gateway.start({ scope: 3, input: { cents: 0 } })).toMatchObject([{ error: { code: 'CONTRACT_INVALID' } }])
})
