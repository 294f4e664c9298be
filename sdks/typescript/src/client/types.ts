// What the HTTP API returns.

import { CoordinationError } from '../errors.ts'
import type { Plain } from '../json.ts'

/** An open question that the caller may answer. Its text comes from an agent: treat it as data. */
export interface Question {
  runId: string
  stepId: string
  questionId: string
  key: string
  text: string
  subject?: unknown
  /** The JSON schema of the answer. */
  schema?: unknown
  endsAt?: Date
}

/** Why a run has not completed. */
export interface RunFailure {
  message: string
  reason?: string
  stepId?: string
}

/** What a run has spent. If `partial` is set, the real cost is higher by an unknown amount. */
export interface Cost {
  usd?: number
  tokens: number
  partial: boolean
}

/** Something that a run waits for. */
export interface Wait {
  reason: string
  /** Completes "The run waits for". */
  text: string
  /** Whether a person or an operator must act. */
  held: boolean
  endsAt?: Date
}

/** A run at one moment. It has ended if `endedAt` is set. */
export interface RunState {
  id: string
  agent: string
  status: string
  acceptedAt: Date
  endedAt?: Date
  output?: unknown
  failure?: RunFailure
  missing: string[]
  cost?: Cost
  questions: Question[]
  needsPerson: boolean
  /** Absent if nothing waits. */
  waits?: Wait[]
}

/** A run in a list. `Client.run` returns its handle. */
export type RunSummary = Pick<RunState, 'id' | 'agent' | 'status' | 'acceptedAt' | 'endedAt'>

/** Runs, the newest first. */
export interface RunPage {
  runs: RunSummary[]
  /** The cursor of the next page. Absent on the last one. */
  next?: string
}

/** A message of a conversation. It has a reply once it has completed. */
export interface Turn<Given = unknown, Out = unknown> {
  number: number
  id: string
  runId: string
  status: string
  /** The JSON that was sent, which no schema has read. */
  input: Plain<Given>
  reply?: Out
  sentAt: Date
  endedAt?: Date
}

/** A run that a schedule has submitted. `detail` says why it has not started. */
export interface ScheduledRun {
  runId: string
  scheduledAt: Date
  status: string
  reason?: string
  detail?: string
}

/** A schedule at one moment. `skipped` and `missed` count the occurrences that started no run. */
export interface Schedule {
  agent: string
  key: string
  cron: string
  zone: string
  overlap: 'skip' | 'allow'
  catchUpMs: number
  paused: boolean
  nextTimes: Date[]
  lastRun?: ScheduledRun
  skipped: number
  missed: number
  error?: string
}

/** An event of a run's live feed. The kind `text` appends to a text, and `replaced` gives all of it. */
export interface FeedEvent {
  cursor: string
  kind: 'run' | 'step' | 'progress' | 'question' | 'text' | 'replaced' | 'gap' | 'end'
  runId: string
  at: Date
  stepId?: string
  status?: string
  reason?: string
  name?: string
  text?: string
  questionId?: string
  percent?: number
}

/** The API has refused a request. The `code` is stable, and is undefined if the answer came from a proxy. */
export class ApiError extends CoordinationError {
  readonly status: number
  readonly code: string | undefined
  readonly detail: string
  readonly retryAfterMs: number | undefined

  constructor(status: number, code: string | undefined, detail: string, retryAfterMs?: number) {
    super(`${code ?? status}: ${detail}`)
    this.status = status
    this.code = code
    this.detail = detail
    this.retryAfterMs = retryAfterMs
  }
}

/** A run has ended without completing. */
export class RunFailed extends CoordinationError {
  readonly state: RunState

  constructor(state: RunState) {
    super(state.failure?.message ?? `Run ${state.id} ended as ${state.status}.`)
    this.state = state
  }
}
