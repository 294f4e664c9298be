import type { BallotSummary, EffectView, RunDetail, RunEvent, TimelineBar } from '../api/types'
import { duration, plural } from '../ui/format'
import { plain, runMarks, stepMark, suspensionMark, words } from '../ui/marks'

/** The ballot that kept the failed step from being carried out; null where its agent failed it. */
export const votedDown = ({ run, steps, ballots }: Pick<RunDetail, 'run' | 'steps' | 'ballots'>): BallotSummary | null => {
  const step = steps.find(item => item.stepId === run.failedStep)
  // A step that was tried had its ballot's leave.
  if (!step || step.ballotId === null || step.attempt > 0) return null
  return ballots.find(item => item.ballotId === step.ballotId && item.status === 'decided') ?? null
}

/** What took place and what would be done again, in sentences. */
export const effectsSummary = (rows: readonly Pick<EffectView, 'status' | 'compensating'>[], over: boolean): string => {
  const of = (...states: string[]) => rows.filter(row => states.includes(plain(row.status))).length
  const [took, doubt, open, not, givenUp] = [
    of('succeeded'),
    of('indoubt', 'in-doubt'),
    of('open', 'accepted', 'unknown', 'retryable'),
    of('failed', 'notdone', 'not-done'),
    of('givenup', 'given-up'),
  ]
  const undo = rows.filter(row => row.compensating && plain(row.status) === 'succeeded').length
  const one = (count: number, singular: string, many: string) => (count === 1 ? singular : many)
  return [
    `${took} of ${plural(rows.length, 'effect')} succeeded${undo > 0 ? `, ${undo} of them as compensation` : ''}.`,
    took > 0 && !over && 'A retried step reuses the recorded results instead of repeating these effects.',
    doubt > 0 && `${doubt} ${one(doubt, 'is', 'are')} in doubt: a person must confirm whether ${one(doubt, 'it', 'they')} happened.`,
    open > 0 && `${open} ${one(open, 'is', 'are')} in progress.`,
    not > 0 &&
      `${not} did not happen${over ? '.' : `, and ${one(not, 'is', 'are')} executed only if ${one(not, 'its step is', 'their steps are')} retried.`}`,
    givenUp > 0 && `${givenUp} ${one(givenUp, 'was', 'were')} abandoned with an unknown outcome.`,
  ]
    .filter(Boolean)
    .join(' ')
}

/** What a run waits for; ids and questions stand elsewhere on its page. */
export const waitsFor = (run: Pick<RunDetail['run'], 'waitKind' | 'waitsFor'>): string | null =>
  run.waitKind === 'person' ? 'a person’s answer' : run.waitKind === 'ballot' ? 'the ballot' : run.waitsFor

const fields: Record<string, string> = {
  status: 'State',
  reason: 'Reason',
  attempt: 'Attempt',
  undoAttempts: 'Compensation attempts',
  waitingOn: 'Waiting for',
}
/** `steps.pay.waitingOn` → what and which step, for a person. */
export const fieldName = (path: string): { step: string | null; field: string } => {
  const match = /^steps\.(.+)\.([a-zA-Z]+)$/.exec(path)
  const field = match?.[2] ?? path
  return {
    step: match?.[1] ?? null,
    field: path === 'status' ? 'State of the run' : Object.hasOwn(fields, field) ? (fields[field] ?? field) : words(field),
  }
}
/** States by the words they have everywhere else; all other values as they are. */
export const fieldValue = (path: string, value: string | null): string | null =>
  value === null || !path.endsWith('status')
    ? value
    : path === 'status'
      ? (runMarks[value as keyof typeof runMarks]?.word ?? words(value))
      : stepMark(value as Parameters<typeof stepMark>[0]).word

/** What the lines of the journal are, without the names of the protocol. */
export const journalLabels: Record<string, string> = {
  intent: 'Call started',
  outcome: 'Call ended',
  decision: 'Value recorded',
  signal: 'Manual resolution',
  'model-call': 'Model call',
}
/** What a class of effects promises. */
export const classLabels: Record<string, string> = {
  keyed: 'The target deduplicates calls by their idempotency key',
  idempotent: 'Repeating the call has no further effect',
  irreversible: 'Repeating the call duplicates the effect, and it cannot be reversed',
  probed: 'The target can be queried for the outcome of a call',
}
const names: Record<string, string> = {
  'step-dispatched': 'Step dispatched',
  'step-suspended': 'Step suspended',
  'step-resumed': 'Step resumed',
  'step-completed': 'Step completed',
  'step-reused': 'Step reused from an earlier run',
  'step-failed': 'Step failed',
  'step-retry': 'Step failed, retry scheduled',
  'step-skipped': 'Step skipped',
  'step-stopped': 'Step stopped',
  'step-compensating': 'Compensation started',
  'step-compensated': 'Step compensated',
  'step-reversed': 'Reversal recorded',
  'reversal-refused': 'No reversal recorded',
  'compensation-retry': 'Compensation failed, retry scheduled',
  'compensation-failed': 'Compensation failed',
  'clean-up-started': 'Clean-up started',
  'clean-up-completed': 'Clean-up completed',
  'clean-up-retry': 'Clean-up failed, retry scheduled',
  'clean-up-failed': 'Clean-up failed',
  'clean-up-requested': 'Clean-up requested',
  'undo-requested': 'Compensation requested',
  'undo-refused': 'Nothing to compensate',
  'undo-ended': 'Compensation ended',
  'called-undoing': 'Compensation of a child run started',
  'called-undone': 'Child run compensated',
  'called-nothing-to-undo': 'Child run had nothing to compensate',
  'called-not-undone': 'Child run not compensated',
  'called-past-pivot': 'A child run has passed its pivot',
  'answer-refused': 'Answer refused, the question stays open',
  'doubt-settled': 'Effect resolved manually',
  'lock-granted': 'Locks granted',
  'lock-released': 'Locks released',
  'lock-revoked': 'Locks revoked',
  'record-written': 'Shared record written',
  stale: 'Stale message ignored',
}
export const eventLabel = (event: string): string => (Object.hasOwn(names, event) ? (names[event] ?? event) : words(event))
const facts = new Map([
  ['for', 'Waiting for'],
  ['remainingMs', 'Ends after'],
  ['waitedMs', 'Queue time'],
  ['workedMs', 'Run time'],
  ['suspendedMs', 'Suspended time'],
  ['lockWaitMs', 'Wait time'],
  ['heldMs', 'Hold time'],
])
/** The label and text of one detail of an event. */
export const eventFact = (name: string, value: string): readonly [label: string, text: string] => [
  facts.get(name) ?? words(name),
  facts.has(name) && name.endsWith('Ms') && /^\d+$/.test(value) ? duration(Number(value)) : value,
]
/** What follows the step's name in the line of an event. It may contain a worker's text. */
export const eventNote = ({ event, detail }: Pick<RunEvent, 'event' | 'detail'>): string | null => {
  if (event === 'step-suspended' && detail.for) return `waits for ${detail.for}`
  if (event === 'step-resumed' && detail.suspendedMs) return `after ${duration(Number(detail.suspendedMs))}`
  if (event === 'lock-granted' || event === 'lock-released') return detail.locks ?? null
  if (event === 'lock-revoked') return detail.detail ?? null
  if (event === 'record-written' && detail.record) return `${detail.record}, version ${detail.version}`
  return null
}
export const isCompensationEvent = (event: string): boolean => /compensat|clean-up/.test(event)

const compared: Record<string, readonly [name: string, show?: (value: string) => string]> = {
  ownCost: ['Own cost'],
  totalCost: ['Total cost'],
  durationMs: ['Duration', value => duration(Number(value))],
  agentType: ['Agent'],
  dependsOn: ['Depends on'],
  pivot: ['Pivot'],
  undoneBy: ['Compensated by'],
}
/** A field of a comparison by the name and in the form it has on a run's page. */
export const comparedField = (field: string): string => compared[field]?.[0] ?? words(field)
export const comparedValue = (field: string, value: string | null, ofStep: boolean): string | null =>
  value === null
    ? null
    : field === 'status'
      ? fieldValue(ofStep ? 'steps.x.status' : 'status', value)
      : (compared[field]?.[1]?.(value) ?? value)

const barLabels: Record<Exclude<TimelineBar['kind'], 'suspended'>, string> = {
  queue: 'Queued',
  work: 'Execution',
  'retry-wait': 'Retry backoff',
  question: 'Awaiting input',
  ballot: 'Voting',
  undo: 'Compensation',
}
const outcomeLabels: Record<TimelineBar['outcome'], string> = {
  open: 'in progress',
  done: 'done',
  failed: 'failed',
  retried: 'failed, retried',
  stopped: 'stopped',
}
/** What a bar of the timeline is. */
export const barPhase = (bar: TimelineBar): string => (bar.kind === 'suspended' ? suspensionMark(bar.reason).word : barLabels[bar.kind])
/** A suspension is neither in progress nor done: it lasts, or it has ended. */
export const barOutcome = (bar: TimelineBar): string =>
  bar.kind === 'suspended' ? (bar.to === null ? 'ongoing' : 'ended') : outcomeLabels[bar.outcome]
export const barDetail = (bar: TimelineBar): string | null =>
  bar.kind === 'suspended' && bar.detail ? `${bar.to === null ? 'waits' : 'waited'} for ${bar.detail}` : bar.detail
