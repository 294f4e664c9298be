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
  readonly unreported: { problem: string }[] = []
  /** The change that a tool's function reports with its end. */
  changed: string | undefined
  readonly #known = new Set<string>()
  readonly #ids: string[] = []

  note(problem: string, kind?: { isRefused: true } | { isSkipped: true }): void {
    if (!this.#known.has(problem)) this.unreported.push({ problem, ...kind })
    this.#known.add(problem)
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
