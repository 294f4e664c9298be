// Records a function's result so that it comes back as its type `Plain` says. What JSON lacks gets a tag.

import type { JsonObject } from './json.ts'

const TAG = '$js'

/** Returns JSON for a value. It leaves anything that it cannot record to `encode`, which names the cause. */
export function record(value: unknown): unknown {
  if (typeof value === 'bigint') return { [TAG]: 'bigint', value: String(value) }
  if (typeof value === 'number') return Math.abs(value) <= Number.MAX_SAFE_INTEGER ? value : { [TAG]: 'number', value: String(value) }
  if (Buffer.isBuffer(value)) return { [TAG]: 'buffer', value: value.toString('base64') }
  if (typeof value !== 'object' || value === null || typeof (value as JsonObject).toJSON === 'function') return value
  if (Array.isArray(value)) return recordArray(value)
  if (value instanceof Uint8Array) return { [TAG]: 'bytes', value: Buffer.from(value).toString('base64') }
  if (value instanceof Map) return { [TAG]: 'map', value: record([...value]) }
  if (value instanceof Set) return { [TAG]: 'set', value: record([...value]) }
  if (Object.prototype.toString.call(value) !== '[object Object]') return value
  const members = membersOf(value).map(name => [name, (value as JsonObject)[name]] as const)
  return TAG in value ? { [TAG]: 'object', value: record(members) } : Object.fromEntries(members.map(([name, one]) => [name, record(one)]))
}

/** Tags the dates that `record` has left for JSON to write as strings. Returns undefined if there are none. */
export function withDates(recorded: unknown): unknown {
  let hasDate = false
  const text = JSON.stringify(recorded, function (this: JsonObject, name, value: unknown) {
    const own = this[name]
    hasDate ||= own instanceof Date
    return own instanceof Date ? { [TAG]: 'date', value: own.getTime() } : value
  })
  return hasDate ? JSON.parse(text) : undefined
}

/** Reads what `record` has written. */
export function restore(written: unknown): unknown {
  if (typeof written !== 'object' || written === null) return written
  if (Array.isArray(written)) return written.map(restore)
  const { [TAG]: tag, value } = written as JsonObject
  switch (tag) {
    case 'bigint':
      return BigInt(value as string)
    case 'number':
      return Number(value)
    case 'date':
      return new Date(value as number)
    case 'undefined':
      return undefined
    case 'bytes':
      return new Uint8Array(Buffer.from(value as string, 'base64'))
    case 'buffer':
      return bufferOf(value as string)
    case 'array':
      return Object.assign([], restore(value))
    case 'map':
      return new Map(restore(value) as [unknown, unknown][])
    case 'set':
      return new Set(restore(value) as unknown[])
    case 'object':
      return Object.fromEntries(restore(value) as [string, unknown][])
    default:
      return Object.fromEntries(Object.entries(written).map(([name, one]) => [name, restore(one)]))
  }
}

/** An array may have members besides its items, as the match of a regular expression does. */
function recordArray(items: unknown[]): unknown {
  if (Object.keys(items).length > items.length) return { [TAG]: 'array', value: record({ ...items }) }
  return Array.from(items, item => (item === undefined ? { [TAG]: 'undefined' } : record(item)))
}

/** It also has the members of its JSON, which its type `Plain` promises. */
function bufferOf(base64: string): Buffer {
  const buffer = Buffer.from(base64, 'base64')
  return Object.defineProperties(buffer, { type: { value: 'Buffer' }, data: { get: () => [...buffer] } })
}

/** Returns the names of an object's fields, and of its classes' getters. */
export function membersOf(value: object): string[] {
  const names = Object.keys(value)
  for (let owner = Object.getPrototypeOf(value); owner && Object.getPrototypeOf(owner); owner = Object.getPrototypeOf(owner)) {
    names.push(...Object.getOwnPropertyNames(owner).filter(name => Object.getOwnPropertyDescriptor(owner, name)?.get))
  }
  return [...new Set(names)]
}
