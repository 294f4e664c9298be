// What the OpenAPI document cannot express. Run `npm run types` after you add or remove a member of `Refined`.
import type { NavCounts, RunSummary } from './types'

export type Guid = string
/** ISO 8601. */
export type Time = string

export type Role = 'viewer' | 'operator' | 'approver' | 'admin' | 'payload-reader'
export type AttentionKind =
  | 'ballot'
  | 'question'
  | 'effect'
  | 'stuck'
  | 'dead-letters'
  | 'agent'
  | 'outbox'
  | 'failed-runs'
  | 'host'
  | 'notice'
  | 'budget'
  | 'spend'
  | 'breaker'
  | 'lock'
  | 'admission'
  | 'outdated'
export type RunStatus = 'running' | 'cancelling' | 'compensating' | 'completed' | 'partial' | 'failed' | 'cancelled' | 'expired'
export type StepStatus =
  | 'pending'
  | 'dispatched'
  | 'retry-wait'
  | 'input-wait'
  | 'ballot-wait'
  | 'done'
  | 'failed'
  | 'skipped'
  | 'cancelled'
  | 'compensating'
  | 'compensation-wait'
  | 'compensated'
  | 'compensation-failed'
export type WaitKind = 'worker' | 'person' | 'ballot' | 'retry' | 'undo' | 'earlier-steps' | SuspensionReason
/** A suspended step keeps the status `dispatched` or `compensating`. A newer server may send other reasons. */
export type SuspensionReason =
  | 'backoff'
  | 'child-runs'
  | 'paused'
  | 'no-compatible-worker'
  | 'sleep'
  | 'budget'
  | 'backend'
  | 'lock'
  | 'message'
  | 'start-time'
  | 'concurrency-limit'
export type OperationKind =
  | 'run.cancel'
  | 'run.undo'
  | 'run.again'
  | 'run.continue'
  | 'run.answer'
  | 'run.erase'
  | 'record.erase'
  | 'effect.resolve'
  | 'effect.release'
  | 'ballot.answer'
  | 'ballot.report'
  | 'ballot.cancel'
  | 'timer.move'
  | 'timer.cancel'
  | 'dead-letter.retry'
  | 'dead-letter.edit'
  | 'dead-letter.discard'
  | 'budget.raise'
export type BackendState =
  'open' | 'half-open' | 'key-refused' | 'quota-exhausted' | 'paused' | 'degraded' | 'slow-start' | 'limited' | 'ok' | 'idle'

/** Narrows members that the document calls a string or leaves untyped. The document still decides whether one is nullable or an array. */
export interface Refined {
  'AgentProblem.kind': 'failing' | 'held' | 'in-doubt'
  'ActionOffer.kind': OperationKind
  'Attention.kind': AttentionKind
  'Attention.severity': 'bad' | 'warn' | 'vote'
  'AuditRow.outcome': 'started' | 'done' | 'refused' | 'forbidden' | 'failed'
  'AuditRow.via': 'ui' | 'api' | 'cli'
  'AccountFaultView.cause': 'key-refused' | 'quota-exhausted'
  'BackendView.state': BackendState
  'BallotSummary.status': 'voting' | 'people' | 'decided' | 'refused'
  'BudgetView.mode': 'hold' | 'fail' | 'warn'
  'CausalEdge.kind': 'caused' | 'did' | 'asked' | 'voted' | 'decided' | 'depends' | 'undoes' | 'parked' | 'holds' | 'read' | 'wrote'
  'CausalNode.kind':
    'message' | 'event' | 'step' | 'effect' | 'model-call' | 'value' | 'ballot' | 'vote' | 'decision' | 'dead-letter' | 'timer' | 'lock'
  'ChildView.status': RunStatus
  'ContractView.state': 'active' | 'deprecated' | 'retired'
  'DiffLine.kind': 'same' | 'removed' | 'added'
  'HostFlow.state': 'ok' | 'late' | 'running' | 'stopped' | 'unknown' | 'down'
  'LetterGroup.direction': 'in' | 'out'
  'LetterRow.direction': 'in' | 'out'
  'LetterRow.state': 'open' | 'retried' | 'discarded' | 'superseded'
  'LockRequest.state': 'waiting' | 'held' | 'inherited' | 'closed'
  'Me.roles': Role
  'MessageArrow.kind': 'work' | 'retry' | 'answer' | 'failure' | 'vote' | 'decision' | 'question' | 'undo' | 'control' | 'dead'
  'NoticeView.kind': AttentionKind
  'NoticeView.status': 'waiting' | 'delivered' | 'undelivered' | 'needless'
  'OpenBreaker.signal': 'errors' | 'slowness' | 'quality'
  'OpenDecision.kind': 'question' | 'effect' | 'ballot' | 'budget'
  'Operation.kind': OperationKind
  'Operation.status': 'preview' | 'running' | 'suspended' | 'done' | 'failed' | 'cancelled'
  'Operation.via': 'ui' | 'api' | 'cli'
  'OperationItem.status': 'waiting' | 'done' | 'failed' | 'skipped'
  'OperationParameters.option': string | null
  'OperationParameters.verdict': 'happened' | 'did-not-happen' | 'compensate' | 'repeat'
  'OperationRequest.kind': OperationKind
  'ParentView.status': RunStatus
  'Payload.kind': 'input' | 'output' | 'answer' | 'undo-input' | 'shown'
  'Problem.missingRole': Role
  'QueryClause.operator': ':' | '>' | '<' | '>=' | '<='
  'RunSummary.status': RunStatus
  'RunSummary.waitKind': WaitKind
  'RunWait.kind': WaitKind
  'StateView.status': RunStatus
  'StepStateView.status': StepStatus
  'StepTranscript.status': StepStatus
  'StepView.status': StepStatus
  'StepView.waitKind': WaitKind
  'StopRequest.what': 'everything' | 'tenant' | 'owner' | 'agent' | 'tool' | 'model' | 'run' | 'tree'
  'TimelineBar.kind': 'queue' | 'work' | 'suspended' | 'retry-wait' | 'question' | 'ballot' | 'undo'
  'TimelineBar.outcome': 'open' | 'done' | 'failed' | 'retried' | 'stopped'
  'TimelineBar.reason': SuspensionReason
  'TimelineLane.status': StepStatus
  'TranscriptPart.kind': 'text' | 'reasoning' | 'tool' | 'other'
  'WaitRow.kind': WaitKind
}

/** The server-sent event of the topic `runs`. */
export interface RunPatch {
  rows: RunSummary[]
  /** The number of changed runs that are not in `rows`. */
  more: number
}
/** The server-sent event of the topic `pulse`, every 2 s: the age of the data, and the counts in the navigation. */
export interface Pulse {
  at: Time
  lagMs: number
  nav: NavCounts
}
/** The server-sent event of every other topic. The page reads the topic's data again. */
export interface Changed {
  at: Time
}
