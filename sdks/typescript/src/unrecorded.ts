// Notices work of an agent that a replay would repeat. The gateway decides whether the step goes on.

const MAX_IDS = 200
const SHORT_TEXT = 4096

const PLACES: Record<string, string> = {
  effect: "an effect's arguments",
  read: "a read's arguments",
  child: "a child run's input",
  start: "a run's input",
  vote: 'a vote',
  mcp: "a tool's arguments",
  send: 'a message',
  ask: 'a question',
  return: 'the output',
}

/** What one scope has found, and has not yet reported to the gateway. */
export class UnrecordedWork {
  readonly unreported: string[] = []
  /** The change that a tool's function reports with its end. */
  changed: string | undefined
  readonly #known = new Set<string>()
  readonly #ids: string[] = []

  note(problem: string): void {
    if (!this.#known.has(problem)) this.unreported.push(problem)
    this.#known.add(problem)
  }

  changedContext(tool: string): void {
    this.changed =
      `The tool '${tool}' has changed its framework's context, and a replay does not call its function. ` +
      'Return the value, and assign it outside the wrapped function. If that is harmless, wrap the tool in ctx.unrecorded(() => ...).'
  }

  drew(id: string): void {
    if (this.#ids.push(id) > MAX_IDS) this.#ids.shift()
  }

  /** An id matters only where something depends on it, so one that is merely logged is not reported. */
  checkIds(op: string, text: () => string): void {
    const request = this.#ids.length > 0 && op in PLACES ? text() : ''
    const isUsed = (id: string) => request.includes(id.slice(-12)) || (request.length <= SHORT_TEXT && request.includes(id.slice(0, 8)))
    if (request && this.#ids.some(isUsed)) {
      this.note(`A random id of the agent's own code is in ${PLACES[op]}, and a replay draws another. Use ctx.uuid.`)
    }
  }
}

/** Returns a function that says whether the user's context in a framework's arguments has changed since now. */
export function watchContexts(injected: readonly unknown[]): () => boolean {
  type Holder = { context?: unknown; experimental_context?: unknown } | null | undefined
  const contents = () => contentsOf((injected as Holder[]).flatMap(argument => [argument?.context, argument?.experimental_context]))
  const before = contents()
  return () => {
    const after = contents()
    return after.length !== before.length || after.some((value, index) => !Object.is(value, before[index]))
  }
}

/** Lists the data below some objects. An instance of a class below them, such as a client, counts only by its identity. */
function contentsOf(roots: unknown[]): unknown[] {
  const [found, seen] = [[...roots], new Set<object>()]
  for (const [index, value] of found.entries()) {
    if (typeof value !== 'object' || value === null || seen.has(value)) continue
    seen.add(value)
    const isData = index < roots.length || Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype
    const entries = value instanceof Map || value instanceof Set ? [...value.entries()] : isData ? ownValues(value) : []
    found.push(entries.length)
    for (const [key, member] of entries) found.push(key, member)
  }
  return found
}

/** A getter may return a new object each time, so it is not called. */
function ownValues(value: object): [string, unknown][] {
  return Object.entries(Object.getOwnPropertyDescriptors(value)).map(([key, member]) => [key, member.value])
}
