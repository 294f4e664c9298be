// Sagas, votes and the settings of runs on the test host. The conformance suite in Gateway.Tests has the other cases.

import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { beforeEach, expect, expectTypeOf, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { agent, PermanentFailure, type Undo, voter } from '../src/index.ts'
import { TestHost } from '../src/testing.ts'

vi.setConfig({ testTimeout: 60_000 })

const DAY_MS = 86_400_000
const Trip = z.object({ account: z.string().default('ann'), city: z.string() })
const Claim = z.object({ cents: z.int(), currency: z.string().default('EUR') })

let calls: [string, string][] = []
beforeEach(() => void (calls = []))
const called = (name: string) => (key: string) => void calls.push([name, key])
const hotel = { book: called('book'), cancel: called('cancel') }

const flights = agent(
  'flights.v1',
  { input: Trip, undo: { seat: ['keyed', (_, { key }) => called('release')(key)] } },
  async (order, ctx) => {
    await ctx.effect('seat', 'keyed', order, ({ key }) => called('seat')(key))
  },
)

const bank = agent('bank.v1', { input: Trip }, order => {
  if (order.city === 'Atlantis') throw new PermanentFailure('Declined.')
})

const trip = agent('trip.v1', { input: Trip, undo: { room: ['idempotent', booked => hotel.cancel(booked.key)] } }, async (order, ctx) => {
  await ctx.child('flight', flights, order, { compensate: true })
  await ctx.effect('room', 'keyed', order, ({ key }) => hotel.book(key))
  await ctx.child('pay', bank, order, { pivot: true })
})

const fraud = voter('fraud', { subject: Claim }, ({ subject }) => ({ choice: subject.cents < 50_000 ? 'pay' : 'deny' }))

const payer = agent({ name: 'claims.payout.v2', agentType: 'payer', input: Claim, output: z.int() }, {}, async (claim, ctx) => {
  await ctx.effect('pay', 'keyed', claim, ({ key }) => called('pay')(key), { tier: 'T1', decision: true })
  return claim.cents
})

const claims = agent('claims.v1', { input: Claim }, async (claim, ctx) => {
  const vote = await ctx.vote('review', 'claims', 'Pay this claim?', ['pay', 'deny'], { subject: claim })
  if (vote.choice !== 'pay') return 0
  expectTypeOf(vote).toHaveProperty('choice').toEqualTypeOf<'pay' | 'deny' | null>()
  return ctx.child('pay', payer, claim, { decision: { policy: 'claims', question: 'Pay?', allow: 'pay', others: ['deny'] } })
})

test('a crash at a chosen call repeats that call with its key', async () => {
  await using host = await TestHost.start([trip, flights, bank], { defaults: '0.7' })
  await host.crashAt('room', 'before')
  await host.crashAt('undo-seat')

  await expect(host.runToEnd(await host.submit(trip, { city: 'Atlantis' }))).rejects.toThrow('Declined')

  expect(calls.map(([name]) => name)).toEqual(['seat', 'book', 'cancel', 'release', 'release'])
  expect([calls[1]?.[1], calls[3]?.[1]]).toEqual([calls[2]?.[1], calls[4]?.[1]])
})

test('a quorum approves a payment to a contract with a name of its own', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'consensus-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const [consensus, names] = [join(folder, 'consensus.json'), ['fraud', 'second', 'third']]
  await writeFile(consensus, JSON.stringify({ voters: names.map(name => ({ name })), policies: [{ name: 'claims', voters: names }] }))
  const others = [voter('second', {}, () => ({ choice: 'pay' })), voter('third', {}, () => ({ choice: 'deny' }))]
  await using host = await TestHost.start([claims, payer, fraud, ...others], { defaults: '0.7', consensus })
  const decision = { policy: 'claims', question: 'Pay?', allow: 'pay', others: ['deny'] }

  expect(await host.runToEnd(await host.submit(claims, { cents: 4_900 }))).toBe(4_900)
  expect(await host.runToEnd(await host.submit(claims, { cents: 90_000 }))).toBe(0)
  expect(await host.runToEnd(await host.submit(payer, { cents: 2 }, { decision }))).toBe(2)
  await expect(host.runToEnd(await host.submit(payer, { cents: 1 }))).rejects.toThrow('ADMISSION_DENIED')

  expect(calls.map(([name]) => name)).toEqual(['pay', 'pay'])
})

test('a test answers a ballot that awaits people', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'consensus-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const [consensus, names] = [join(folder, 'consensus.json'), ['first', 'second', 'third']]
  await writeFile(consensus, JSON.stringify({ voters: names.map(name => ({ name })), policies: [{ name: 'claims', voters: names }] }))
  const voters = names.map(name => voter(name, {}, () => ({ choice: 'Pay' })))
  await using host = await TestHost.start([claims, payer, ...voters], { defaults: '0.7', consensus })
  const run = await host.submit(claims, { cents: 4_900 })

  await host.answer(run, 'review', 'pay')
  await host.answer(run, 'pay', 'pay')

  expect(await host.runToEnd(run)).toBe(4_900)
})

test('a test sets limits, and reads shown values and warnings', async () => {
  const sleeper = agent('sleeper.v1', { input: Trip }, async (order, ctx) => {
    ctx.show('left', (await ctx.budgetLeft()).usd)
    await ctx.child('flight', flights, order, { locks: ['account/{/account}'], budget: { usd: 1 } })
    await ctx.sleep(2 * DAY_MS)
  })
  await using host = await TestHost.start([sleeper, flights], { defaults: '0.7' })

  const run = await host.submit(sleeper, { city: 'Oslo' }, { budget: { usd: 3 }, deadlineMs: DAY_MS })

  expect([await host.shown(run, 'left', z.number()), await host.shown(run, 'other')]).toEqual([3, undefined])
  expect(await host.warnings(run)).toEqual([
    expect.stringContaining('compensate: true'),
    expect.stringContaining("after the run's deadline"),
  ])
})

test('a charge that passes on its signal finishes and is refunded when a sibling child fails', async () => {
  const [reading, charging, readIsAborted] = [signalled(), signalled(), signalled()]
  const till = agent('till.v1', { input: Trip, undo: { charge: ['keyed', (_, { key }) => called('refund')(key)] } }, async (order, ctx) => {
    const balance = ctx.read('balance', order, async ({ signal }) => {
      reading.resolve()
      await once(signal, 'abort')
      readIsAborted.resolve()
      signal.throwIfAborted()
    })
    const charge = ctx.effect('charge', 'keyed', order, async ({ key, signal }) => {
      charging.resolve()
      await readIsAborted.promise
      // An abort of this call would follow that of the read at once.
      await setTimeout(300, undefined, { signal })
      called('charge')(key)
    })
    await Promise.all([balance, charge])
  })
  const stock = agent('stock.v1', { input: Trip }, async () => {
    await Promise.all([reading.promise, charging.promise])
    throw new PermanentFailure('Out of stock.')
  })
  const shop = agent('shop.v1', { input: Trip }, async (order, ctx) => {
    await Promise.all([ctx.child('pay', till, order, { compensate: true }), ctx.child('reserve', stock, order)])
  })
  await using host = await TestHost.start([shop, till, stock], { defaults: '0.7' })

  await expect(host.runToEnd(await host.submit(shop, { city: 'Oslo' }))).rejects.toThrow()

  expect(calls.map(([name]) => name)).toEqual(['charge', 'refund'])
})

test('each major version of an effect gets its own undo', async () => {
  const refund = (unit: string): Undo => ['keyed', ({ major }, { key }) => called(`${unit} ${major}`)(key)]
  const till = agent('till.v1', { input: Trip, undo: { charge: refund('euros'), 'charge@2': refund('cents') } }, async (order, ctx) => {
    await ctx.effect('charge', 'keyed', order, () => {})
    await ctx.effect('charge', 'keyed', order, () => {}, { major: 2 })
    throw new PermanentFailure('Out of stock.')
  })
  await using host = await TestHost.start([till], { defaults: '0.7' })

  await expect(host.runToEnd(await host.submit(till, { city: 'Oslo' }))).rejects.toThrow('Out of stock')

  expect(calls.map(([name]) => name)).toEqual(['cents 2', 'euros 1'])
})

function signalled(): { promise: Promise<void>; resolve: () => void } {
  let resolve!: () => void
  const promise = new Promise<void>(done => (resolve = done))
  return { promise, resolve }
}
