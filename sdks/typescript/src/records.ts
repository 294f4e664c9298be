// Lets agents share a record without sharing a schema.

import type { JsonObject } from './json.ts'

/** The members of a stored object that its reader's schema has dropped, and those of the objects inside it. */
export interface Unread {
  members: [string, unknown][]
  inner: Map<string, Unread | undefined>
}

export function unreadOf(stored: unknown, read: unknown): Unread | undefined {
  if (!isPlain(stored) || !isPlain(read)) return undefined
  return {
    members: Object.entries(stored).filter(([name]) => !Object.hasOwn(read, name)),
    inner: new Map(Object.entries(read).map(([name, member]) => [name, unreadOf(stored[name], member)])),
  }
}

/** Returns the new value with the unread members. */
export function keepUnread(value: unknown, unread: Unread | undefined): unknown {
  if (!unread || !isPlain(value)) return value
  const given = Object.entries(value).map(([name, member]) => [name, keepUnread(member, unread.inner.get(name))])
  return Object.fromEntries([...unread.members, ...given])
}

function isPlain(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype
}
