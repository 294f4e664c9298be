// Starts and follows runs through the HTTP API. It imports nothing of Node.js, so it runs wherever `fetch` does.

import type { Agent } from './agents.ts'
import { Api, known, query, segment, withDates, type Abortable } from './client/api.ts'
import { RunHandle, type WaitOptions } from './client/run.ts'
import type { RunPage, RunSummary, Schedule, ScheduledRun, Turn } from './client/types.ts'
import type { Contract } from './contracts.ts'
import type { JsonObject } from './json.ts'
import { parse, type Schema } from './schema.ts'
import type { Budget, Calls, Retry } from './settings.ts'

export type { Abortable, RunHandle, WaitOptions }
export * from './client/types.ts'

export interface ClientOptions {
  /** The bearer token. `coordination dev` needs none. */
  token?: string
  /** For how long a request is repeated while the host is unavailable. The default is 30 seconds. */
  patienceMs?: number
  /** Replaces the global `fetch`, for example to add a header or to present a client certificate. */
  fetch?: (url: string, init: RequestInit) => Promise<Response>
}

/** Each may only lower the limit of the agent's entry. */
export interface Limits {
  budget?: Budget
  deadlineMs?: number
  calls?: Calls
  retry?: Retry
}

const LIMITS = ['budget', 'deadlineMs', 'calls', 'retry'] as const

export interface StartOptions extends Abortable, Limits {
  /** A second call with the same key returns the same run. */
  key?: string
  labels?: Readonly<Record<string, string>>
  startAt?: Date
}

export interface ScheduleOptions extends Abortable, Limits {
  /** Five fields as in Unix cron, or a macro such as `@daily`. */
  cron: string
  /** An IANA time zone. The default is UTC. */
  zone?: string
  /** What happens to an occurrence while an earlier run has not ended. The default is `skip`. */
  overlap?: 'skip' | 'allow'
  /** How late an occurrence may still start after an outage. The default is an hour. */
  catchUpMs?: number
}

export interface ListOptions extends Abortable {
  agent?: Entry<unknown, any>
  status?: string
  /** Lists the runs of the agent's schedule with this key instead of the caller's. */
  schedule?: string
  /** 1 to 100. The default is 50. */
  limit?: number
  /** The `next` of the previous page. */
  cursor?: string
}

export interface HistoryOptions extends Abortable {
  /** Returns only turns with a lower number. */
  before?: number
  /** 1 to 100. The default is 50. */
  limit?: number
}

/** An agent or a contract stands for the API's entry with its agent type: `support` for `support.v1`. */
export type Entry<Out, Given> = Agent<any, Out, Given> | Contract<unknown, Out, Given> | string

/** A caller of the HTTP API. Do not use it inside an agent, which has `ctx.child`. */
export class Client {
  readonly #api: Api

  /** @param url The host's address, with or without `/api/v1`. */
  constructor(url: string | URL, options: ClientOptions = {}) {
    this.#api = new Api(String(url), known(options, 'token', 'patienceMs', 'fetch'))
  }

  /** Starts a run. */
  async start<Out, Given>(agent: Entry<Out, Given>, input: NoInfer<Given>, options: StartOptions = {}): Promise<RunHandle<Out>> {
    const { key = crypto.randomUUID(), signal, ...settings } = known(options, 'key', 'labels', 'startAt', ...LIMITS, 'signal')
    const { path, output } = entryOf(agent)
    const request = { body: { input, ...settings }, headers: { 'Idempotency-Key': key }, signal }
    return this.run(JSON.parse(await this.#api.text(`${path}/runs?wait=0`, request)).id, output)
  }

  /** Sends a message to a conversation, and returns its turn's run. With an id, the call is safe to repeat. */
  async turn<Out, Given>(
    agent: Entry<Out, Given>,
    conversation: string,
    input: NoInfer<Given>,
    options: Abortable & { id?: string; labels?: Readonly<Record<string, string>> } = {},
  ): Promise<RunHandle<Out>> {
    const { id = crypto.randomUUID(), labels, signal } = known(options, 'id', 'labels', 'signal')
    const { path, output } = entryOf(agent)
    const turn = await this.#api.text(`${path}/conversations/${segment(conversation)}/turns?wait=0`, {
      body: { id, input, labels },
      signal,
    })
    return this.run(JSON.parse(turn).runId, output)
  }

  /** Returns a conversation's latest turns, the oldest first. */
  async history<Out, Given>(agent: Entry<Out, Given>, conversation: string, options: HistoryOptions = {}): Promise<Turn<Given, Out>[]> {
    const { signal, ...page } = known(options, 'before', 'limit', 'signal')
    const { path, output } = entryOf(agent)
    const wire = await this.#api.json(`${path}/conversations/${segment(conversation)}/turns?${query(page)}`, { signal }, 'A turn')
    return (wire as { turns: JsonObject[] }).turns.map(one => {
      const turn = withDates<Turn<Given, Out>>(one, 'sentAt', 'endedAt')
      return turn.reply === undefined ? turn : { ...turn, reply: parse(output, turn.reply, `The reply of turn ${turn.number}`) }
    })
  }

  /** Returns a page of the caller's runs, the newest first. */
  async runs(options: ListOptions = {}): Promise<RunPage> {
    const { agent, signal, ...filter } = known(options, 'agent', 'status', 'schedule', 'limit', 'cursor', 'signal')
    const page: RunPage = JSON.parse(await this.#api.text(`runs?${query({ agent: agent && entryOf(agent).name, ...filter })}`, { signal }))
    return { ...page, runs: page.runs.map(run => withDates<RunSummary>(run, 'acceptedAt', 'endedAt')) }
  }

  /** Starts a run at each time of a cron expression, or replaces the schedule with this key. It needs the role `operator`. */
  async schedule<Given>(agent: Entry<unknown, Given>, key: string, input: NoInfer<Given>, options: ScheduleOptions): Promise<Schedule> {
    const { signal, ...settings } = known(options, 'cron', 'zone', 'overlap', 'catchUpMs', ...LIMITS, 'signal')
    return scheduleOf(await this.#api.text(schedulePath(agent, key), { method: 'PUT', body: { input, ...settings }, signal }))
  }

  /** Returns a schedule with its next times and its last run. If there is none, the code is `NOT_FOUND`. */
  async getSchedule(agent: Entry<unknown, any>, key: string, options: Abortable = {}): Promise<Schedule> {
    return scheduleOf(await this.#api.text(schedulePath(agent, key), known(options, 'signal')))
  }

  /** Deletes a schedule. Its runs continue. If there is none, the code is `NOT_FOUND`. */
  async deleteSchedule(agent: Entry<unknown, any>, key: string, options: Abortable = {}): Promise<void> {
    await this.#api.text(schedulePath(agent, key), { method: 'DELETE', ...known(options, 'signal') })
  }

  /** Returns the handle of a run that the caller has started before. */
  run<Out = unknown>(id: string, output?: Schema<Out>): RunHandle<Out> {
    return new RunHandle(this.#api, id, output)
  }
}

function entryOf<Out, Given>(agent: Entry<Out, Given>): { name: string; path: string; output?: Schema<Out> } {
  if (typeof agent === 'string') return { name: agent, path: `agents/${segment(agent)}` }
  const contract = 'contract' in agent ? agent.contract : agent
  return { ...entryOf(contract.agentType ?? contract.name.replace(/\.v\d+$/, '')), output: contract.output }
}

function schedulePath<Given>(agent: Entry<unknown, Given>, key: string): string {
  return `${entryOf(agent).path}/schedules/${segment(key)}`
}

function scheduleOf(text: string): Schedule {
  const schedule: Schedule = JSON.parse(text)
  if (schedule.lastRun) schedule.lastRun = withDates<ScheduledRun>(schedule.lastRun, 'scheduledAt')
  return { ...schedule, nextTimes: schedule.nextTimes.map(time => new Date(time)) }
}
