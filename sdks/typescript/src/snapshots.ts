// Finds what code has changed in some objects, writes that as JSON, and makes the same changes in a later execution.

import { EventEmitter } from 'node:events'
import { types } from 'node:util'
import { record, restore } from './values.ts'

/** What has changed in the object at one path: the members of an object, or the items of an array, a map, a set or a date. */
export interface Change {
  at: string
  set?: [string, unknown][]
  removed?: string[]
  keep?: number
  items?: unknown[]
  /** The values are whole copies, which replace the contents of the objects that are there. */
  whole?: true
}

/** A change cannot be written or made again. The message names its place, but no value. */
export class ChangeError extends Error {}

/** The items of a list, or the members of an object. */
type Content = unknown[] | Map<string, unknown>

const MAKERS = { object: () => ({}), array: () => [], map: () => new Map(), set: () => new Set(), date: () => new Date(0) }
type Kind = keyof typeof MAKERS
const KINDS = new Map<unknown, Kind>([
  [null, 'object'],
  ...Object.entries(MAKERS).map(([kind, make]) => [Object.getPrototypeOf(make()), kind as Kind] as const),
])

/** The data below some roots at one moment. Anything else there, such as a client, counts only by its identity. */
export class Snapshot {
  readonly #roots: readonly unknown[]
  readonly #shared: ReadonlySet<unknown>
  readonly #paths = new Map<object, string>()
  readonly #contents = new Map<object, Content>()
  /** The instances of classes below the roots, and the data inside them. */
  readonly #encapsulated = new Set<object>()

  /** @param shared The objects that belong to the whole application, and so are no data of these roots. */
  constructor(roots: readonly unknown[], shared: ReadonlySet<unknown> = new Set()) {
    this.#roots = roots
    this.#shared = shared
    const find = (value: unknown, path: string, isEncapsulated: boolean) => {
      if (!isReference(value) || this.#paths.has(value)) return
      this.#paths.set(value, path)
      if (isEncapsulated) this.#encapsulated.add(value)
    }
    for (const [index, root] of roots.entries()) find(root, String(index), false)
    for (const [value, path] of this.#paths) {
      if (shared.has(value) || !(kindOf(value) || (roots.includes(value) ? typeof value === 'object' : holdsOnlyData(value)))) continue
      const content = contentOf(value)
      this.#contents.set(value, content)
      for (const [key, member] of content.entries()) {
        find(member, below(path, key), this.#encapsulated.has(value) || (isReference(member) && !kindOf(member)))
      }
    }
  }

  /** The objects whose contents the snapshot has. */
  get objects(): object[] {
    return [...this.#contents.keys()]
  }

  /** Whether a root has a member that is data. */
  get hasData(): boolean {
    const members = this.#roots.flatMap(root => [...(this.#contents.get(root as object)?.values() ?? [])])
    return members.some(member => !isReference(member) || this.#contents.has(member))
  }

  /**
   * Returns the changes since the snapshot.
   * @param whole Also includes the plain data that has not changed.
   */
  changes(whole = false): Change[] {
    const isCopied = (value: object) => whole && this.#contents.has(value) && !this.#encapsulated.has(value) && !this.#roots.includes(value)
    const copies = new Map<object, number>()
    const write = (value: unknown, path: string): unknown => {
      if (!isReference(value)) return writeScalar(value, path)
      if (this.#paths.has(value) && !isCopied(value)) return { at: this.#paths.get(value) }
      if (copies.has(value)) return { same: copies.get(value) }
      if (value instanceof Uint8Array) return writeScalar(value, path)
      const kind = kindOf(value)
      if (!kind) throw new ChangeError(`${placeOf(path)} is a new ${value.constructor?.name ?? 'object'}, which is no plain data`)
      copies.set(value, copies.size)
      const content = contentOf(value)
      const members = [...content.entries()].map(([key, member]) => [key, write(member, below(path, key))] as const)
      // Pairs keep their order in any store, and the numbers of `same` depend on it.
      return { [kind]: Array.isArray(content) ? members.map(([, item]) => item) : members }
    }
    const changes: Change[] = []
    for (const [value, before] of this.#contents) {
      if (isCopied(value)) continue
      const [at, now] = [this.#paths.get(value)!, contentOf(value)]
      const isWhole = whole && this.#roots.includes(value)
      const change = (members: Omit<Change, 'at'>) => changes.push({ at, ...members, whole: isWhole || undefined })
      if (Array.isArray(now)) {
        const keep = isWhole ? 0 : commonLength(before as unknown[], now)
        const items = now.slice(keep).map((item, index) => write(item, below(at, keep + index)))
        if (items.length > 0 || keep < (before as unknown[]).length) change({ keep, items })
      } else {
        const old = before as Map<string, unknown>
        const isData = (member: unknown) => !isReference(member) || isCopied(member)
        // A member that was deleted and set again has moved to the end, so it and all after it are written anew.
        const kept = [...old.keys()].filter(key => now.has(key))
        const unmoved = new Set(kept.slice(0, commonLength(kept, [...now.keys()])))
        const set = [...now]
          .filter(([key, member]) => !unmoved.has(key) || !Object.is(old.get(key), member) || (isWhole && isData(member)))
          .map(([key, member]): [string, unknown] => [key, write(member, below(at, key))])
        const removed = [...old.keys()].filter(key => !unmoved.has(key))
        if (set.length + removed.length > 0) change({ set, removed: removed.length > 0 ? removed : undefined })
      }
    }
    return changes
  }

  get hasChanged(): boolean {
    return this.#changed().length > 0
  }

  /** Undoes the changes since the snapshot, in place. */
  putBack(): void {
    for (const [value, before] of this.#changed()) fill(value, before)
  }

  #changed(): [object, Content][] {
    const listOf = (content: Content) => (Array.isArray(content) ? content : [...content].flat())
    return [...this.#contents].filter(([value, before]) => {
      const [old, now] = [listOf(before), listOf(contentOf(value))]
      return old.length !== now.length || commonLength(old, now) < now.length
    })
  }

  /** Makes changes in place. The roots must be as they were at the snapshot. */
  apply(changes: readonly Change[]): void {
    const byPath = new Map([...this.#paths].map(([value, path]) => [path, value]))
    const find = (path: string) => {
      if (!byPath.has(path)) throw new ChangeError(`${placeOf(path)} is missing`)
      return byPath.get(path)!
    }
    const copies: object[] = []
    const reusable = new Set(this.objects.filter(value => !this.#encapsulated.has(value) && !this.#roots.includes(value)))
    const read = (written: unknown, present: unknown): unknown => {
      if (!isReference(written)) return written
      const [[form, inner]] = Object.entries(written) as [[string, never]]
      if (form === 'at') return find(inner)
      if (form === 'same') return copies[inner]
      if (form === 'scalar') return (restore(inner) as unknown[])[0]
      const isReused = isReference(present) && kindOf(present) === form && reusable.delete(present)
      const value = isReused ? present : MAKERS[form as Kind]()
      const old = new Map<unknown, unknown>(contentOf(value).entries())
      copies.push(value)
      if (form !== 'object')
        fill(
          value,
          Array.from(inner, (item, index) => read(item, old.get(index))),
        )
      else fill(value, new Map(Array.from<[string, unknown]>(inner).map(([key, member]) => [key, read(member, old.get(key))])))
      return value
    }
    for (const { at, set = [], removed = [], keep, items = [], whole } of changes) {
      const value = find(at)
      const content = contentOf(value)
      if (this.#shared.has(value) || Array.isArray(content) !== (keep !== undefined))
        throw new ChangeError(`${placeOf(at)} has another type`)
      if (Array.isArray(content)) {
        fill(value, [...content.slice(0, keep), ...items.map((item, index) => read(item, whole && content[index]))])
        continue
      }
      for (const key of removed) content.delete(key)
      for (const [key, member] of set) content.set(key, read(member, whole && content.get(key)))
      fill(value, content)
    }
  }
}

/** Copies plain data, and keeps anything else in it. */
export function copyOfData<T>(value: T, copies = new Map<unknown, object>()): T {
  const kind = isReference(value) && kindOf(value)
  if (!kind || copies.has(value)) return (copies.get(value) as T | undefined) ?? value
  const [copy, content] = [MAKERS[kind](), contentOf(value)]
  copies.set(value, copy)
  if (Array.isArray(content))
    fill(
      copy,
      content.map(item => copyOfData(item, copies)),
    )
  else {
    Object.defineProperties(copy, Object.fromEntries(descriptorsOf(value).filter(([key]) => !content.has(key))))
    fill(copy, new Map([...content].map(([key, member]) => [key, copyOfData(member, copies)])))
  }
  return copy as T
}

function isReference(value: unknown): value is object {
  return typeof value === 'function' || (typeof value === 'object' && value !== null)
}

function kindOf(value: object): Kind | undefined {
  return types.isProxy(value) ? undefined : KINDS.get(Object.getPrototypeOf(value))
}

/** Tells an instance such as a cart from a client, which has a function or a connection somewhere inside it. */
function holdsOnlyData(instance: object): boolean {
  const found = new Set([instance])
  for (const value of found) {
    if (types.isProxy(value) || value instanceof EventEmitter) return false
    if (!kindOf(value) && Object.prototype.toString.call(value) !== '[object Object]') return false
    for (const member of contentOf(value).values()) if (isReference(member)) found.add(member)
  }
  return true
}

function descriptorsOf(value: object): [string, PropertyDescriptor][] {
  return Object.entries(Object.getOwnPropertyDescriptors(value))
}

/** A getter may return a new object each time, so it is not called. */
function contentOf(value: object): Content {
  if (value instanceof Date) return [value.getTime()]
  if (value instanceof Map) return [...value].flat()
  if (value instanceof Set || Array.isArray(value)) return [...value]
  return new Map(descriptorsOf(value).flatMap(([key, member]) => ('value' in member ? [[key, member.value]] : [])))
}

function fill(value: object, content: Content): void {
  if (!Array.isArray(content)) {
    const now = contentOf(value) as Map<string, unknown>
    const keys = [...content.keys()]
    // The order of the members shows in a prompt that has the object's JSON.
    for (const key of [...now.keys()].slice(commonLength([...now.keys()], keys))) Reflect.deleteProperty(value, key)
    for (const [key, member] of content) {
      const flags = Object.hasOwn(value, key) ? {} : { writable: true, enumerable: true, configurable: true }
      Object.defineProperty(value, key, { ...flags, value: member })
    }
  } else if (value instanceof Date) value.setTime(content[0] as number)
  else if (value instanceof Map) {
    value.clear()
    for (let index = 0; index < content.length; index += 2) value.set(content[index], content[index + 1])
  } else if (value instanceof Set) {
    value.clear()
    for (const item of content) value.add(item)
  } else Object.assign(value, content, { length: content.length })
}

function commonLength(one: readonly unknown[], other: readonly unknown[]): number {
  const differing = one.findIndex((item, index) => index >= other.length || !Object.is(item, other[index]))
  return differing < 0 ? one.length : differing
}

function writeScalar(value: unknown, path: string): unknown {
  if (typeof value === 'symbol' || (typeof value === 'string' && !value.isWellFormed())) {
    throw new ChangeError(`${placeOf(path)} is ${typeof value === 'symbol' ? 'a symbol' : 'a text with half of a surrogate pair'}`)
  }
  const recorded = record([value]) as [unknown]
  return isReference(recorded[0]) ? { scalar: recorded } : value
}

function below(path: string, key: string | number): string {
  return `${path}/${String(key).replaceAll('~', '~0').replaceAll('/', '~1')}`
}

function placeOf(path: string): string {
  return path.replace(/^\d+/, 'context')
}
