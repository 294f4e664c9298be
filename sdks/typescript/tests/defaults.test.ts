// The release whose defaults a program names, in code or in the environment.

import { once } from 'node:events'
import { createServer, type AddressInfo, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { agent } from '../src/index.ts'
import { TestHost } from '../src/testing.ts'
import { Worker } from '../src/worker.ts'
import { gatewayFor } from './scripted-gateway.ts'

const echo = agent('echo.v1', { input: z.strictObject({ text: z.string() }) }, note => note.text)

/** Connects a worker to a gateway that answers with this welcome. */
async function greet(defaults: string | undefined, welcome: object) {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const worker = new Worker([echo], { defaults })
  onTestFinished(() => {
    worker.close()
    server.close()
  })
  const connected = worker.connect(`127.0.0.1:${(server.address() as AddressInfo).port}`, 'token')
  const [socket] = (await once(server, 'connection')) as [Socket]
  const [line] = (await once(createInterface(socket.on('error', () => {})), 'line')) as [string]
  socket.write(JSON.stringify({ type: 'welcome', ...welcome }) + '\n')
  return { hello: JSON.parse(line), connected }
}

test.each([
  [undefined, '', undefined],
  [undefined, '0.6', '0.6'],
  ['0.5', '0.6', '0.5'],
])('the option %s and the variable "%s" name the defaults %s', async (option, variable, expected) => {
  vi.stubEnv('Coordination__Defaults', variable)
  onTestFinished(() => void vi.unstubAllEnvs())

  const { hello, connected } = await greet(option, { knownDefaults: ['0.5', '0.6'] })

  await connected
  expect([hello.defaults, hello.knownDefaults]).toEqual([expected, ['0.5', '0.6', '0.7']])
})

test('a gateway that would ignore the defaults is refused', async () => {
  const { connected } = await greet('0.6', {})

  await expect(connected).rejects.toThrow('The gateway does not know the defaults 0.6.')
})

test.each([
  [{ defaults: '0.7', behaviors: ['keepsValueTypes'] }, true],
  [{ defaults: '0.7', behaviors: ['recordsErrors'] }, false],
  [{ defaults: '0.6' }, true],
  [{ defaults: '0.5' }, false],
])("a step has the behaviors that its gateway lists, or those of a released gateway's defaults: %j", async (start, keepsTypes) => {
  const gateway = await gatewayFor(ctx => ctx.read('ids', {}, () => new Set([7])))
  await gateway.start(start)

  const [returned] = await gateway.call()

  expect('error' in returned!).toBe(!keepsTypes)
})

test('an unknown release or a number is refused', async () => {
  await expect(TestHost.start([echo], { defaults: '9.9' })).rejects.toThrow('it must be the string "0.5", "0.6" or "0.7"')
  await expect(TestHost.start([echo], { defaults: 0.6 as never })).rejects.toThrow('defaults is 0.6: it must be the string')
})

test('the test host rejects an input that cannot fit, as a host with its defaults does', { timeout: 60_000 }, async () => {
  await using host = await TestHost.start([echo], { defaults: '0.7' })

  const run = await host.submit(echo, { body: 'Hi' } as never)

  await expect(host.runToEnd(run)).rejects.toMatchObject({ status: 'rejected' })
})

test('a renamed member of an output is refused, and an added one is not', { timeout: 60_000 }, async () => {
  const Receipt = z.object({ lines: z.array(z.object({ cents: z.int().optional() })) })
  const bank = agent('bank.v1', {}, receipt => receipt)
  const shop = agent('shop.v1', {}, (receipt, ctx) => ctx.child('pay', 'bank.v1', receipt, { returns: Receipt }))
  await using host = await TestHost.start([bank, shop], { defaults: '0.7' })

  const renamed = await host.submit(shop, { lines: [{ amount: 5 }] })
  const extended = await host.submit(shop, { lines: [{ cents: 5, note: 'added' }] })

  await expect(host.runToEnd(renamed)).rejects.toThrow(/has read 'cents' as the default.*'amount'/)
  expect(await host.runToEnd(extended)).toEqual({ lines: [{ cents: 5 }] })
})

test.each(['0.5', '0.6', '0.7'])(
  'only the old defaults drop undeclared members of an input or a record: %s',
  { timeout: 60_000 },
  async defaults => {
    const Ledger = z.object({ line: z.object({ cents: z.int() }).nullable(), notes: z.record(z.string(), z.string()) })
    const seed = agent('seed.v1', { input: z.looseObject({ owner: z.string() }) }, (value, ctx) => ctx.setRecord('ledger', value))
    const books = agent('books.v1', { input: Ledger }, async (given, ctx) => {
      const stored = await ctx.record('ledger', z.unknown())
      await ctx.record('ledger', Ledger)
      ctx.setRecord('ledger', given)
      return stored
    })
    const [given, settings] = [{ line: { cents: 5 }, notes: { new: 'y' } }, { records: ['ledger'] }]
    await using host = await TestHost.start([books, seed], { defaults })
    await host.runToEnd(await host.submit(seed, { owner: 'ann', line: { cents: 1, tax: 2 }, notes: { old: 'x' } }, settings))
    await host.runToEnd(await host.submit(books, given, settings))

    const stored = await host.runToEnd(await host.submit(books, given, settings))
    const priced = await host.submit({ name: 'books.v1' }, { ...given, line: { cents: 5, currency: 'EUR' } }, settings)

    if (defaults === '0.5') {
      expect([stored, await host.runToEnd(priced)]).toEqual([given, given])
    } else {
      expect(stored).toEqual({ owner: 'ann', line: { cents: 5, tax: 2 }, notes: { new: 'y' } })
      await expect(host.runToEnd(priced)).rejects.toThrow("the member 'currency'")
    }
  },
)
