// The function of an effect, a read or a tool runs as if the agent had called it in place.

import { AsyncLocalStorage } from 'node:async_hooks'
import { expect, test } from 'vitest'
import type { Context } from '../src/index.ts'
import { gatewayFor } from './scripted-gateway.ts'

const tenants = new AsyncLocalStorage<string>()
const tenant = () => tenants.getStore() ?? 'nobody'

test.each<[string, (ctx: Context) => Promise<unknown>]>([
  ['an effect', ctx => ctx.effect('write', 'keyed', {}, tenant)],
  ['a read', ctx => ctx.read('lookup', {}, tenant)],
  ['a tool', ctx => ctx.tool('lookup', 'pure', tenant)({})],
])('%s sees the stores that its caller had', async (_, call) => {
  const gateway = await gatewayFor(ctx => Promise.all(['acme', 'globex'].map(name => tenants.run(name, () => call(ctx)))))
  await gateway.start()

  expect(await gateway.call({ request: 2 })).toMatchObject([{ value: 'globex' }])
  expect(await gateway.call({ request: 1, scope: 3 })).toMatchObject([{ value: 'acme' }])
})

test('its own requests do not follow those of its caller', async () => {
  const gateway = await gatewayFor(async ctx => {
    await ctx.read('first', {}, tenant)
    await ctx.read('outer', {}, () => ctx.read('inner', {}, tenant))
  })
  await gateway.start()

  expect(await gateway.deliver(1)).toMatchObject([{ after: 1 }])
  expect(await gateway.call({ request: 2 })).toMatchObject([{ op: 'read', after: 0 }])
})

test('a tool gets the further arguments of its framework, which are not recorded', async () => {
  const gateway = await gatewayFor(ctx => {
    const execute = ctx.tool('lookup', 'pure', (_: { order: number }, { injected }) => (injected[0] as Map<string, string>).get('id'))
    return execute({ order: 7 }, new Map([['id', 'call-1']]))
  })

  expect((await gateway.start())[0]?.args).toEqual({ order: 7 })
  expect(await gateway.call()).toMatchObject([{ value: 'call-1' }])
})

test('it is not requested after a rejection that nothing handles, under the new defaults', async () => {
  const gateway = await gatewayFor(async ctx => {
    void Promise.reject(new Error('The check has failed.'))
    await ctx.effect('pay', 'irreversible', {}, tenant)
  })

  expect(await gateway.start()).toMatchObject([{ error: { message: expect.stringContaining('The check has failed.') } }])
})

test('its result counts if it returns after one of its timers has thrown', async () => {
  const gateway = await gatewayFor(ctx =>
    ctx.effect('pay', 'keyed', {}, async ({ signal }) => {
      setTimeout(() => JSON.parse('{'))
      await new Promise(resolve => signal.addEventListener('abort', resolve))
      return 'paid'
    }),
  )
  await gateway.start()

  const requests = await gateway.call()

  expect(requests.length > 0 ? requests : (await gateway.read()).requests).toMatchObject([{ value: 'paid' }])
})
