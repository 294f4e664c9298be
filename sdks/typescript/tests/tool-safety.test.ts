// What a wrapped function does to its framework's context, and the results that are no plain values.

import { setImmediate as tick } from 'node:timers/promises'
import { afterAll, beforeAll, expect, expectTypeOf, test, vi } from 'vitest'
import { agent, type Context, currentKey, PermanentFailure, tool, type ToolCall, TransientFailure } from '../src/index.ts'
import { copyOfData, Snapshot } from '../src/snapshots.ts'
import { TestHost } from '../src/testing.ts'
import { dice } from './differential/provider.ts'
import { failure, gatewayFor } from './scripted-gateway.ts'

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 })

class Cart {
  items: string[] = []
}

const contextOf = <T>({ injected }: ToolCall) => (injected[0] as { context: T }).context
const done: string[] = []
let tries = 0

async function* mail() {
  yield 'Sending.'
  done.push('mail')
  yield 'Sent.'
}

const programs: Record<string, (ctx: Context) => Promise<unknown>> = {
  async seat(ctx) {
    const context = { seat: '2A', cart: new Cart(), changedAt: new Date(0), client: { send() {} } }
    const { cart, client } = context
    const change = ctx.tool('seat', 'idempotent', ({ seat }: { seat: string }, call) => {
      Object.assign(contextOf<typeof context>(call), { seat, changedAt: new Date(5) }).cart.items.push(seat)
      return contextOf<typeof context>(call).cart.items
    })
    const result = await change({ seat: '23A' }, { context })
    await ctx.sleep(3_600_000)
    return [result, context.seat, cart.items, context.changedAt.getTime(), context.client === client]
  },
  async parallel(ctx) {
    const context = { total: 0 }
    const add = ctx.tool('add', 'pure', async ({ cents }: { cents: number }) => {
      const { total } = context
      await tick()
      return (context.total = total + cents)
    })
    await Promise.all([1, 20, 300].map(cents => add({ cents }, { context })))
    await ctx.sleep(3_600_000)
    return context.total
  },
  async retried(ctx) {
    const context = { count: 0 }
    const count = ctx.tool('count', 'idempotent', () => {
      context.count++
      if (++tries === 1) throw new TransientFailure('Busy.')
    })
    await count({}, { context })
    await ctx.sleep(3_600_000)
    return context.count
  },
  async failed(ctx) {
    const context = { failures: 0 }
    await ctx.tool('find', 'pure', () => Promise.reject(new PermanentFailure(`Failure ${++context.failures}.`)))({}, { context })
    await ctx.sleep(3_600_000)
    return context.failures
  },
  async instance(ctx) {
    const context = { cart: null as Cart | null }
    await ctx.tool('open', 'pure', () => void (context.cart = new Cart()))({}, { context })
    await ctx.sleep(3_600_000)
  },
  generator: ctx => ctx.tool('mail', 'irreversible', mail)({}),
  syncGenerator: ctx =>
    ctx.tool('count', 'pure', function* () {
      yield* [1, 2]
    })({}),
  generatorEffect: ctx => ctx.effect('mail', 'irreversible', {}, mail),
  returnedGenerator: ctx => ctx.effect('mail', 'irreversible', {}, () => mail()),
  key: ctx => ctx.effect('pay', 'keyed', {}, ({ key }) => key === currentKey()),
}
const safe = agent('safe.v1', {}, (input, ctx) => programs[(input as { name: string }).name]!(ctx))

let host: TestHost
beforeAll(async () => {
  host = await TestHost.start([safe], { suspendAtEveryCall: true })
})
afterAll(() => host.stop())

async function outputOf(name: string) {
  done.length = 0
  return host.runToEnd(await host.submit(safe, { name }))
}

test("a tool's change of its context outlasts a suspension, in the same objects", async () => {
  expect(await outputOf('seat')).toEqual([['23A'], '23A', ['23A'], 5, true])
})

test('calls that share a context run one at a time', async () => {
  expect(await outputOf('parallel')).toBe(321)
})

test('a second try does not find the changes of the first', async () => {
  expect([await outputOf('retried'), tries]).toEqual([1, 2])
})

test('the change of a function that has failed is kept', async () => {
  expect(await outputOf('failed')).toBe(1)
})

test('a change that cannot be recorded stops the step, and names its place', async () => {
  await expect(outputOf('instance')).rejects.toThrow(/'open' has changed its framework's context.*context\/cart is a new Cart/)
})

test("a tool's generator runs to its last value", async () => {
  expect([await outputOf('generator'), done]).toEqual(['Sent.', ['mail']])
  expect(await outputOf('syncGenerator')).toBe(2)
})

test("a wrapper's type has the last value of a generator, and an array as it is", () => {
  expectTypeOf(
    tool('count', 'pure', async function* () {
      yield 1
    }),
  ).returns.resolves.toEqualTypeOf<number | string>()
  expectTypeOf(tool('list', 'pure', () => [1])).returns.resolves.toEqualTypeOf<number[] | string>()
})

test("an effect's generator is refused before the call, and one that a function returns runs before it counts as done", async () => {
  await expect(outputOf('generatorEffect')).rejects.toThrow('The function of an effect or a read is a generator')
  expect(done).toEqual([])
  await expect(outputOf('returnedGenerator')).rejects.toThrow(/was done.*it is a generator/)
  expect(done).toEqual(['mail'])
})

test('currentKey is the key of the running effect', async () => {
  expect(await outputOf('key')).toBe(true)
})

test('currentKey fails in the code of a step', async () => {
  const gateway = await gatewayFor(() => currentKey())

  expect(await gateway.start()).toMatchObject(failure(expect.stringContaining('outside the function of an effect')))
})

test("a result that is too large for the connection is not the function's error", async () => {
  const gateway = await gatewayFor(ctx => ctx.effect('export', 'keyed', {}, () => 'x'.repeat(70_000_000)))
  await gateway.start()

  expect(await gateway.call()).toMatchObject([
    { op: 'return', value: null, unrecordable: expect.stringContaining('its result was not kept') },
  ])
})

test('a model call names the tools that have no scope', async () => {
  const gateway = await gatewayFor(ctx => {
    const terms = {
      open: {},
      scoped: { scope: ['id'] },
      keyed: { key: 1 },
      single: { once: true },
      asked: { approval: true },
      some: { approval: () => true },
    }
    for (const [name, options] of Object.entries(terms)) ctx.tool(name, 'irreversible', (_: Record<string, unknown>) => {}, options)
    ctx.tool('set', 'idempotent', () => {})
    return ctx.model('local').fetch('http://gateway.invalid/responses', { method: 'POST', body: '{}' })
  })

  expect(await gateway.start()).toMatchObject([{ op: 'model', unscopedTools: ['open', 'some'] }])
})

test('generated changes of data are put back, and are made again from their JSON', () => {
  /** Shows the order of members, and which objects are the same. */
  function shapeOf(value: unknown, seen: unknown[] = []): unknown {
    if (typeof value !== 'object' || value === null || value instanceof Date) return value
    if (seen.includes(value)) return `object ${seen.indexOf(value)}`
    seen.push(value)
    const entries = value instanceof Map || value instanceof Set ? [...value.entries()] : Object.entries(value)
    return [value.constructor.name, entries.map(entry => entry.map(part => shapeOf(part, seen)))]
  }
  function edit(root: object, seed: string): void {
    const roll = dice(seed)
    for (let edits = 0; edits < 12; edits++) {
      const objects = new Snapshot([root]).objects
      const [target, key] = [objects[roll(objects.length)]!, ['a', 'b/c', '~', '$js', 'at'][roll(5)]!]
      const value = [1, 'x', null, undefined, NaN, 2n, {}, [], new Map(), new Set(), new Date(7), objects[roll(objects.length)]][roll(12)]
      if (target instanceof Date) target.setTime(roll(100))
      else if (target instanceof Map) void (roll(3) ? target.set(key, value) : target.delete(key))
      else if (target instanceof Set) void (roll(3) ? target.add(value) : target.clear())
      else if (Array.isArray(target)) target.splice(roll(3), roll(2), ...(roll(3) ? [value] : []))
      else void (roll(3) ? Reflect.set(target, key, value) : Reflect.deleteProperty(target, key))
    }
  }
  for (let seed = 0; seed < 500; seed++) {
    const [root, whole] = [{}, seed % 2 === 0]
    edit(root, `first ${seed}`)
    const [copy, original, before] = [copyOfData(root), shapeOf(copyOfData(root)), new Snapshot([root])]
    edit(root, `second ${seed}`)

    new Snapshot([copy]).apply(JSON.parse(JSON.stringify(before.changes(whole))))
    expect(shapeOf(copy), `seed ${seed}`).toEqual(shapeOf(root))
    before.putBack()
    expect(shapeOf(root), `seed ${seed}`).toEqual(original)
  }
})
