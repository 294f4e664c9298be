// Generated from docs/reference/monitor-openapi.json by `npm run types`. Do not edit.
import type { Guid, Refined, Time } from './refinements'
export type * from './refinements'

export interface AccountFaultView {
  cause: Refined['AccountFaultView.cause']
  since: Time
  seenAt: Time
  description: string
}

/** Something a viewer may do now, or why not. */
export interface ActionOffer {
  kind: Refined['ActionOffer.kind']
  enabled: boolean
  why: string | null
}

export interface AdmissionCaller {
  limit: string
  covered: string
  tenant: string
  requester: string
  runs: number | null
  usdToday: number | null
  isFull: boolean
}

/** Sets or removes an admission limit. */
export interface AdmissionLimitRequest {
  /** `agent`, `caller`, `team`, `key`, `tenant` or `workflow`. */
  scope: string
  /** The name in that scope, for a key `WORKFLOW/TENANT/KEY`. A final `*` covers each name with that prefix separately. */
  name: string
  /** For `set`: the maximum of unfinished runs, 0 to 100,000. */
  runs?: number | null
  /** For `set` of a key, a tenant or a workflow: the maximum of runs at once, 1 to 100,000. Further runs are queued. */
  atOnce?: number | null
  /** For `set` of a caller: the maximum spending in one UTC day. */
  usdPerDay?: number | null
  /** For the audit log: up to 500 characters. */
  reason: string
}

/** A limit that was set. The warning says if its agent type or team is unknown, or if its queue can grow too long. */
export interface AdmissionLimitSet {
  limit: AdmissionLimitView
  warning: string | null
}

export interface AdmissionLimitView {
  id: string
  runs: number | null
  usdPerDay: number | null
  atOnce: number | null
}

export interface AdmissionList {
  limits: AdmissionRow[]
  callers: AdmissionCaller[]
  queues: QueueView[]
}

export interface AdmissionRow {
  id: string
  runs: number | null
  usdPerDay: number | null
  refusals: number
  atOnce: number | null
}

export interface AgentCalls {
  name: string | null
  calls: CallTime[]
}

export interface AgentFigureList {
  since: Time | null
  rows: AgentFigures[]
}

export interface AgentFigures {
  agentType: string
  total: FigurePoint
  trend: number[]
}

/** A process that has announced an agent type. */
export interface AgentInstance {
  instance: string
  build: string
  contracts: string[]
  compensates: boolean
  lastSeenAt: Time
  alive: boolean
  working: number
}

/** Agent types. */
export interface AgentList {
  rows: AgentTypeView[]
}

export interface AgentProblem {
  kind: Refined['AgentProblem.kind']
  count: number
  description: string
}

/** An agent type with the processes it runs in and the work it has. */
export interface AgentTypeView {
  /** Its name. */
  agentType: string
  /** Instances heard of within three announcements. */
  alive: number
  /** Those heard of within a day. */
  instances: AgentInstance[]
  /** Of those alive, or of all where none is. */
  builds: string[]
  /** Those alive run different builds or know different contracts. */
  skew: boolean
  /** All that instances know. */
  contracts: string[]
  /** It can undo. */
  compensates: boolean
  /** Attempts nobody carries out: on their way, in the broker's queue where that is known, or taken by nobody. */
  waiting: number
  /** Attempts somebody carries out. */
  working: number
  /** Since when the first of those waits, as far as it has left no queue unseen. */
  oldestWaitAt: Time | null
  /** When an instance was last heard of; null: never, or longer ago than a day. */
  lastSeenAt: Time | null
  /** Who takes messages from its queue at the broker; null where that is not known. */
  takers: number | null
  /** Attempts that wait for something other than a worker. */
  suspended: number
  /** Who answers for it; null: nobody has said so. */
  owner: string | null
  /** Where the owner is reached. */
  contact: string | null
  /** What it is for. */
  purpose: string | null
  /** What it may do outside, with the classes of these effects; null: it has not said. */
  tools: Record<string, string> | null
  team: string | null
  problems: AgentProblem[]
}

/** What a person answered. */
export interface AnswerView {
  /** Who. */
  person: string
  /** Null: nothing may be done. */
  option: string | null
  /** In the person's words. */
  note: string | null
  /** When. */
  at: Time
  /** Why it does not count. */
  refusal: string | null
}

export interface AnsweringVersion {
  model: string
  version: string
  since: Time
  previous: string | null
}

/** Something that needs a person. */
export interface Attention {
  /** One of AttentionKind. */
  kind: Refined['Attention.kind']
  /** `bad`, `warn` or `vote`. */
  severity: Refined['Attention.severity']
  /** What. */
  title: string
  /** More of it. */
  detail: string | null
  /** Since when. */
  since: Time
  /** When it ends without a person. */
  until: Time | null
  /** Where to act, below the monitor's prefix. */
  href: string
  /** How many. */
  count: number
}

/** Every kind of audit entry, in alphabetical order. */
export interface AuditKindList {
  kinds: string[]
}

/** A page of the audit, the newest first. */
export interface AuditPage {
  rows: AuditRow[]
  next: string | null
}

/** A line of the audit. */
export interface AuditRow {
  id: number
  at: Time
  actor: string
  via: Refined['AuditRow.via']
  kind: string
  target: string
  runId: Guid | null
  reason: string | null
  outcome: Refined['AuditRow.outcome']
  detail: string | null
  before: unknown
  after: unknown
  operationId: Guid | null
  from: string | null
}

export interface BackendLimits {
  concurrency: number | null
  callsPerMinute: number | null
  tokensPerMinute: number | null
  slowAfterMs: number | null
  weights: Record<string, number>
}

export interface BackendList {
  rows: BackendView[]
}

/** The backend that was reset. */
export interface BackendReset {
  name: string
}

/** A request to close a backend's breakers and forget its learned limit and pause, for all teams. */
export interface BackendResetRequest {
  name: string
  /** Why, for the audit log. */
  reason: string
}

export interface BackendView {
  name: string
  team: string | null
  state: Refined['BackendView.state']
  limits: BackendLimits | null
  setBy: string | null
  learnedLimit: number | null
  pausedUntil: Time | null
  processes: number
  inFlight: number
  waiting: number
  recentCalls: number
  errorRate: number | null
  refusalRate: number | null
  rejectionRate: number | null
  fault: AccountFaultView | null
  openBreakers: OpenBreaker[]
  versions: AnsweringVersion[]
}

/** Everything that may be shown of a ballot. While it is sealed there is nothing of its votes, not even how many there are. */
export interface BallotDetail {
  /** As it stands. */
  ballot: BallotSummary
  /** The voters are still being asked. */
  sealed: boolean
  /** Why it was not opened. */
  refusal: BodyProblem[] | null
  /** What each would do. */
  options: OptionView[]
  /** What becomes of the run when none of them is chosen; null where it is not known, or nobody is asked. */
  noneFollows: string | null
  /** In words. */
  rule: string
  /** Risks raised beforehand. */
  flags: string[]
  /** What the requester refers to. */
  evidence: string[]
  /** The field it belongs to. */
  domain: string | null
  /** What it is about; null without the right to see it. */
  subject: unknown
  /** There is one, and the viewer may not see it. */
  subjectHidden: boolean
  /** How each phase of voting ended. */
  rounds: RoundView[]
  /** All of them, in the order they came. */
  votes: VoteView[]
  /** Voters who were asked and not heard of. */
  silent: string[]
  /** What people said. */
  answers: AnswerView[]
  /** Which single other vote would have changed the outcome. */
  flips: string[]
  /** Voters against what the votes led to; when people or the safe option decided otherwise, it stays as it was. */
  dissent: string[]
  /** How it was decided, once it is. */
  decision: DecisionView | null
  /** The record and whether it holds. */
  record: RecordView
  /** The option that turned out to be right. */
  reported: string | null
  /** What the viewer may do. */
  actions: ActionOffer[]
  /** When the ballot's content was erased, or null. */
  erasedAt: Time | null
  /** One sentence for each model that has answered for several declared families. */
  warnings: string[]
}

/** A page of ballots. */
export interface BallotPage {
  rows: BallotSummary[]
  next: string | null
}

/** A ballot as it stands, without a vote. */
export interface BallotSummary {
  /** Its id. */
  ballotId: Guid
  /** Its tenant. */
  tenant: string
  /** The run whose step waits for it. */
  runId: Guid | null
  /** Name and version. */
  policy: string
  /** T1 to T3. */
  tier: string
  /** Who asked. */
  requester: string
  /** In the requester's words. */
  question: string
  /** Their names. */
  options: string[]
  /** How many may vote. */
  voters: number
  /** From 1. */
  round: number
  /** `voting`, `people`, `decided` or `refused`. */
  status: Refined['BallotSummary.status']
  /** How the voting ended; why it was refused. */
  outcome: string | null
  /** The decision; null: nothing may be done, or not decided yet. */
  option: string | null
  /** `votes`, `arbiter`, `safe-option`, `people` or `nobody`. */
  decidedBy: string | null
  /** People who have to agree, once they are asked. */
  people: number | null
  /** When it was opened. */
  openedAt: Time | null
  /** When the phase it is in ends by itself. */
  endsAt: Time | null
  /** When it was decided. */
  decidedAt: Time | null
}

/** One thing that is wrong with a body or a query. */
export interface BodyProblem {
  /** A reason code. */
  code: string
  /** Where, for example `steps[2].id`. */
  path: string
  /** For a person. */
  message: string
}

export interface BudgetHold {
  budgetId: string
  message: string
  heldSteps: number
  covers: string | null
}

export interface BudgetList {
  rows: BudgetView[]
}

export interface BudgetView {
  id: string
  mode: Refined['BudgetView.mode']
  runId: Guid | null
  limitMicroUsd: number | null
  limitTokens: number | null
  spentMicroUsd: number
  spentTokens: number
  unknownCalls: number
  periodEndsAt: Time | null
  heldSteps: number
  strict: boolean
  covers: string | null
  isRule: boolean
  rule: string | null
}

export interface CallContents {
  seq: number
  asked: unknown
  answered: unknown
  bytes: number
}

export interface CallTime {
  at: Time
  durationMs: number
  failed: boolean
}

/** A call that had been admitted when a stop came into force and has not ended: it may still reach its target. */
export interface CallUnderWay {
  /** Its run. */
  runId: Guid
  /** Its step. */
  stepId: string
  /** What is called; `model@1` for a model. */
  tool: string
  /** The key its target gets. */
  key: string
  /** When it was admitted. */
  since: Time
  /** Who makes it. */
  worker: string
}

/** From the cause to what it caused. */
export interface CausalEdge {
  from: string
  to: string
  kind: Refined['CausalEdge.kind']
}

/** Everything that caused and was caused in a run. More: not all nodes are in it. */
export interface CausalGraph {
  runId: Guid
  transactionId: Guid
  nodes: CausalNode[]
  edges: CausalEdge[]
  more: boolean
}

export interface CausalNode {
  id: string
  kind: Refined['CausalNode.kind']
  at: Time | null
  label: string
  detail: string | null
  status: string | null
  stepId: string | null
  seq: number | null
}

/** A run that a step has asked for. Call: the name the step gave it; null: the step does not wait for it. */
export interface ChildView {
  runId: Guid
  stepId: string
  call: string | null
  name: string
  status: Refined['ChildView.status']
  acceptedAt: Time
  endedAt: Time | null
  /** How far the run was undone after its end, in words; null: what it has done stands. */
  undone: string | null
}

/** Runs that steps of a run have asked for, in the order of their acceptance: the first hundred. Total: how many there are. */
export interface ChildrenView {
  rows: ChildView[]
  total: number
}

/** A worker's claim on an attempt. */
export interface ClaimRow {
  stepId: string
  attempt: number
  agentType: string
  owner: string | null
  epoch: number
  crashes: number
  claimedAt: Time
  expiresAt: Time
  expired: boolean
}

export interface ConfidenceInterval {
  value: number
  low: number
  high: number
}

export interface ContractList {
  rows: ContractView[]
}

/** Changes the state of a contract. */
export interface ContractRequest {
  /** Needed only if several agent types have the contract. */
  agentType?: string | null
  contract: string
  /** For `deprecate`: the day from whose start, in UTC, hosts reject plans that need the contract, such as `2027-03-01`. */
  retiresOn?: string | null
  /** For `deprecate` and `retire`: the contract to use instead. */
  successor?: string | null
  /** For `accept`: the hash of the changed schema. */
  hash?: string | null
  /** For the audit log: up to 500 characters. */
  reason: string
}

export interface ContractView {
  agentType: string
  contract: string
  state: Refined['ContractView.state']
  owner: string | null
  deprecatedFrom: Time | null
  retiredFrom: Time | null
  successor: string | null
  changes: SchemaChange[]
}

export interface DecisionLock {
  tenant: string
  name: string
  waitingRuns: number
}

/** How a ballot was decided. */
export interface DecisionView {
  /** `votes`, `arbiter`, `safe-option`, `people` or `nobody`. */
  by: string
  /** Null: nothing may be done. */
  option: string | null
  /** Who decided, where people did. */
  people: string[]
  /** Why, in the words of who decided last, or who ended it. */
  note: string | null
  /** When. */
  at: Time
}

export interface Descendant {
  parentRunId: Guid
  run: ChildView
  children: number
  cost: Spend | null
}

export interface Descendants {
  rows: Descendant[]
}

/** A line of a difference: `same`, `removed` or `added`. */
export interface DiffLine {
  kind: Refined['DiffLine.kind']
  text: string
}

/** A page of effects. */
export interface EffectPage {
  rows: EffectView[]
  next: string | null
}

/** An effect as it stands. */
export interface EffectView {
  /** Whose. */
  runId: Guid
  /** Its name. */
  runName: string
  /** The step. */
  stepId: string
  /** As the target got it. */
  key: string
  /** Made to undo the step. */
  compensating: boolean
  /** For example `refund@1`. */
  tool: string
  /** How far it can be trusted to happen once. */
  class: string
  /** Which one, for a person. */
  scope: string
  /** For example `indoubt`. */
  status: string
  /** Calls that may have reached the target. */
  calls: number
  /** When it was first meant. */
  createdAt: Time
  /** When it changed last. */
  changedAt: Time
  /** Set while a person is asked about it. */
  questionId: string | null
  /** Set while a person is asked about it: a value of the kind the call returns, as JSON; null when it returns nothing. */
  resultExample: string | null
  /** What its journal says last, unless it succeeded. */
  lastDetail: string | null
  /** Set with string? EffectView.ResultExample: JSON Schema of what the call returns. */
  resultSchema: unknown
  /** Whether its question takes the verdict `repeat`, because the target recognizes another call with the same key. */
  mayRepeat: boolean
  /** Whether it takes a verdict although its run has ended. No verdict then causes a call. */
  runHasEnded: boolean
  runTitle: string | null
}

/** Messages to an endpoint, of the 10,000 rows that are due first. */
export interface EndpointFlow {
  /** A queue or an event's exchange. */
  endpoint: string
  /** Messages that have not left. */
  waiting: number
  /** Those that should have left a minute ago. */
  late: number
  /** When the first was due. */
  oldestAt: Time | null
  /** Open ones. */
  deadLetters: number
  /** Why the last one was refused. */
  lastError: string | null
}

export interface ErrorCorrelation {
  first: string
  second: string
  ballots: number
  correlation: ConfidenceInterval | null
}

/** A page of the history. Next: the entry it ended with, null at the end. */
export interface EventPage {
  rows: RunEvent[]
  next: number | null
  total: number
}

/** A run as a file. Payloads: null for whoever may not read them. */
export interface ExportedRun {
  run: RunDetail
  events: RunEvent[]
  journal: JournalRow[]
  effects: EffectView[]
  ballots: BallotDetail[]
  payloads: Payload[] | null
}

export interface FacetValue {
  value: string
  count: number
}

/** A stored failed attempt. It is for operators only and is never sent with a message. */
export interface FailedAttempt {
  /** The attempt's number across all deliveries of the message to its endpoint, from 1. */
  number: number
  /** The time of the failure on the database's clock. */
  at: Time
  /** One of the contracts' reason codes. */
  code: string
  /** Type of the exception. */
  error: string | null
  /** A readable description of at most 500 characters. */
  text: string | null
}

export interface FailureCause {
  reason: string
  count: number
}

export interface FieldChange {
  path: string
  before: string | null
  after: string | null
}

export interface FieldDifference {
  field: string
  a: string | null
  b: string | null
}

export interface FigurePoint {
  at: Time
  started: number
  done: number
  failed: number
  waitedP50Ms: number | null
  waitedP95Ms: number | null
  workedP50Ms: number | null
  workedP95Ms: number | null
  queue: number | null
  tokens: number
  costMicroUsd: number
  unknownCalls: number
}

export interface FigureSeries {
  pointMs: number
  since: Time | null
  total: FigurePoint
  failures: FailureCause[]
  points: FigurePoint[]
}

/** Where the two first went different ways. */
export interface FirstDifference {
  seqA: number | null
  seqB: number | null
  stepId: string | null
  what: string
}

/** A stop: while it is in force no effect and no model call that it covers begins, and the clocks of the runs that it covers stand still. */
export interface FleetStop {
  id: Guid
  /** `everything`, `tenant:NAME`, `owner:NAME`, `agent:TYPE`, `tool:NAME`, `model:NAME`, `run:ID` or `tree:ID`, where the id is that of the tree's transaction. */
  covers: string
  /** The run that was named, where a run or its tree is stopped. */
  runId: Guid | null
  setBy: string
  note: string | null
  /** By the database clock, as all its times. */
  setAt: Time
  /** When it ends by itself; null: when somebody ends it. */
  endsAt: Time | null
  endedAt: Time | null
  endedBy: string | null
}

/** How messages move. */
export interface FlowView {
  /** When it was read. */
  at: Time
  /** What is stored and not delivered. */
  outbox: OutboxFlow
  /** Where to. */
  endpoints: EndpointFlow[]
  /** What waits in the broker; null: it is not asked, or does not answer. */
  queues: QueueFlow[] | null
  /** Which of the two. */
  brokerNote: string | null
  /** What moves them. */
  hosts: HostFlow[]
}

/** Something that moves messages. */
export interface HostFlow {
  /** What. */
  name: string
  /** Of delivery: `ok` or `late`. Of hosts: `running`, `stopped`, `unknown`, or `down` if none runs. */
  state: Refined['HostFlow.state']
  /** Why. */
  detail: string | null
}

export interface IndependenceReport {
  days: number
  isCutOff: boolean
  policies: PolicyIndependence[]
}

/** A page of the journal. */
export interface JournalPage {
  rows: JournalRow[]
  next: number | null
}

/** A line of the journal, without arguments and results. */
export interface JournalRow {
  seq: number
  at: Time
  kind: string
  stepId: string
  compensating: boolean
  attempt: number
  worker: string
  tool: string | null
  class: string | null
  key: string | null
  status: string | null
  code: string | null
  detail: string | null
  model: string | null
  inputTokens: number | null
  outputTokens: number | null
  costMicroUsd: number | null
  durationMs: number | null
  traceId: string | null
}

export interface LaneCalls {
  stepId: string
  undo: boolean
  failed: number
  agents: AgentCalls[]
}

export interface LastEffectCall {
  calledAt: Time
  arguments: string | null
}

export interface LeftDefinition {
  definition: string
  steps: number
}

export interface LeftStep {
  runId: Guid
  stepId: string
  definition: string
  since: Time
}

export interface LeftSteps {
  definitions: LeftDefinition[]
  rows: LeftStep[]
}

/** Everything that may be shown of a parked message. */
export interface LetterDetail {
  /** Its row. */
  letter: LetterRow
  /** The first ten failed attempts and the last ten. */
  failures: FailedAttempt[]
  /** Without secrets. */
  headers: Record<string, string>
  /** The text, or `base64:` and what is no text; null without the right to see it. */
  body: string | null
  /** The viewer may not see it. */
  bodyHidden: boolean
  /** Its size. */
  bytes: number
  /** The contract its body is checked against when it is edited; null: none that is known. */
  contract: string | null
  /** The trace it belongs to. */
  traceId: string | null
  /** It and all it replaces or that replaced it, the oldest first. */
  history: LetterRow[]
  /** What the viewer may do. */
  actions: ActionOffer[]
}

/** Open letters that failed alike. */
export interface LetterGroup {
  /** Names the group. */
  fingerprint: string
  /** For a person. */
  title: string
  /** A reason code. */
  reason: string
  /** Type of the exception; null when no handler failed. */
  error: string | null
  /** A contract, or what a stranger called it. */
  messageType: string
  /** Where. */
  endpoint: string
  /** `in`: arrived and not handled; `out`: stored and not delivered. */
  direction: Refined['LetterGroup.direction']
  /** How many are open. */
  count: number
  /** When the first of them was parked. */
  firstAt: Time
  /** When the last of them was parked. */
  lastAt: Time
  /** Counts of the last 24 hours, oldest first. */
  spark: number[]
  /** More in the last hour than before. */
  growing: boolean
  /** Retried before, or edited, and here again. */
  repeats: number
}

/** Open letters, what failed alike in one row. */
export interface LetterGroups {
  rows: LetterGroup[]
  open: number
}

/** A page of letters. */
export interface LetterPage {
  rows: LetterRow[]
  next: string | null
}

/** A parked message, without what it says. */
export interface LetterRow {
  /** Its number. */
  id: number
  /** `in` or `out`. */
  direction: Refined['LetterRow.direction']
  /** Where. */
  endpoint: string
  /** A reason code. */
  reason: string
  /** What was wrong. */
  detail: string
  /** Type of the exception. */
  error: string | null
  /** When. */
  parkedAt: Time
  /** That failed. */
  attempts: number
  /** A contract, or what a stranger called it. */
  messageType: string
  /** Of the message. */
  messageId: Guid
  /** Of a run's message. */
  runId: Guid | null
  /** `open`, `retried`, `discarded` or `superseded`. */
  state: Refined['LetterRow.state']
  /** Of its group. */
  fingerprint: string
  /** The letter it is a version of, or a retry of which failed again. */
  replaces: number | null
  /** The letter that came of it. */
  replacedBy: number | null
  /** When a person decided. */
  settledAt: Time | null
  /** Who. */
  settledBy: string | null
  /** Why. */
  settledBecause: string | null
}

export interface LockDetail {
  lock: LockView
  rows: LockRequest[]
  next: string | null
}

export interface LockPage {
  rows: LockView[]
  next: string | null
}

export interface LockReleased {
  runs: Guid[]
}

export interface LockRequest {
  runId: Guid
  stepId: string | null
  compensating: boolean
  agentType: string | null
  state: Refined['LockRequest.state']
  nested: boolean
  since: Time
  closedUntil: Time | null
  releasedBy: string | null
}

export interface LockView {
  tenant: string
  name: string
  holders: LockRequest[]
  waiting: number
  waitingSince: Time | null
}

export interface LockWait {
  tenant: string
  name: string
  stepId: string | null
  since: Time
  holder: LockRequest | null
  ahead: number
}

export interface LockWaitList {
  rows: LockWait[]
}

/** Who asks, and what the monitor lets them do. */
export interface Me {
  user: string
  roles: Refined['Me.roles'][]
  environment: string
  version: string
  now: Time
  signOut: string | null
  confirmAbove: number
  hasBroker: boolean
  /** Whose work the user sees; null: everybody's. */
  tenants: string[] | null
  /** What agents may do in another's name; null where each team is kept to its own. */
  openDoor: string | null
  /** The trace viewer's URL, with the placeholder `{traceId}`; null if there is none. */
  traceUrl: string | null
}

/** One message. Contract: with its version. Seq: the entry of the history it is from. Note: for a person. */
export interface MessageArrow {
  messageId: Guid
  causationId: Guid | null
  at: Time
  from: string
  to: string
  contract: string
  kind: Refined['MessageArrow.kind']
  stepId: string | null
  attempt: number | null
  seq: number | null
  deadLetterId: number | null
  note: string | null
}

/** A run's messages for a sequence diagram. Lanes: in the order of first use. More: not all are in it. */
export interface MessageFlow {
  lanes: string[]
  arrows: MessageArrow[]
  more: boolean
}

/** Things that need a person, for the navigation. */
export interface NavCounts {
  /** Lines of the overview's list. */
  attention: number
  /** Runs that do not move. */
  stuck: number
  /** Ballots that wait for people. */
  ballots: number
  /** Questions agents have asked people. */
  questions: number
  /** Effects in doubt. */
  effects: number
  /** Open ones. */
  deadLetters: number
  /** Budgets that hold steps. */
  budgets: number
}

export interface NoticeList {
  line: string[]
  rows: NoticeView[]
}

export interface NoticeView {
  id: Guid
  receiver: string
  kind: Refined['NoticeView.kind']
  title: string
  href: string
  number: number
  status: Refined['NoticeView.status']
  tries: number
  createdAt: Time
  dueAt: Time | null
  settledAt: Time | null
  error: string | null
}

export interface OpenBreaker {
  signal: Refined['OpenBreaker.signal']
  agentType: string | null
  openedAt: Time
  openUntil: Time
  description: string
}

export interface OpenDecision {
  id: string
  kind: Refined['OpenDecision.kind']
  alike: string
  since: Time
  until: Time | null
  runId: Guid | null
  runName: string | null
  about: string | null
  stepId: string | null
  agentType: string | null
  questionId: string | null
  question: QuestionView | null
  effect: EffectView | null
  ballot: BallotSummary | null
  budget: BudgetHold | null
  title: string | null
  team: string | null
  requester: string | null
  locks: DecisionLock[] | null
}

export interface OpenDecisions {
  rows: OpenDecision[]
  total: number
  next: string | null
  isTotalPartial: boolean
}

/** What was asked and what became of it. */
export interface Operation {
  id: Guid
  kind: Refined['Operation.kind']
  /** `preview`, `running`, `suspended`, `done`, `failed` (nothing could be done) or `cancelled`. */
  status: Refined['Operation.status']
  total: number
  done: number
  failed: number
  skipped: number
  reason: string | null
  by: string
  via: Refined['Operation.via']
  createdAt: Time
  endedAt: Time | null
  select: OperationSelect | null
  /** The first 200, failures first. */
  items: OperationItem[]
  preview: OperationPreview | null
  /** The same on the command line; null where there is no such command. */
  commandLine: string | null
}

/** One target and what became of it. */
export interface OperationItem {
  target: string
  href: string | null
  status: Refined['OperationItem.status']
  detail: string | null
}

/** Operations, the newest first. */
export interface OperationPage {
  rows: Operation[]
  next: string | null
}

/** How it is done. What a kind does not use must be absent. */
export interface OperationParameters {
  /** run.cancel: without waiting for agents. run.again: although something it has done may be done twice. run.erase: although a reversal is owed. */
  force?: boolean | null
  /** run.answer: JSON of any kind. */
  answer?: unknown
  /** effect.resolve: `happened`, `did-not-happen`, `compensate` or `repeat`. */
  verdict?: Refined['OperationParameters.verdict'] | null
  /** effect.resolve with `happened`: what the call would have returned. */
  result?: unknown
  /** ballot.answer: one of the options, or null for none of them. Has to be said, null too. */
  option?: Refined['OperationParameters.option']
  /** ballot.report: what turned out to be right. */
  right?: string | null
  /** timer.move: from now, 0 to 30 days. */
  delaySeconds?: number | null
  /** dead-letter.edit: the new body. */
  body?: string | null
  /** dead-letter.edit: retry the new version at once. */
  retry?: boolean | null
  /** Of many: so many a second at most, 0.01 to 1,000. */
  perSecond?: number | null
  /** budget.raise: US dollars to add to the limit. */
  usd?: number | null
  /** budget.raise: tokens to add to the limit. */
  tokens?: number | null
  /** run.again of one run: the step to start from. Absent: the whole plan is executed again. */
  fromStep?: string | null
  /** run.again with fromStep: corrected outputs of reused steps, by step id. */
  outputs?: Record<string, unknown> | null
  /** run.erase: also erase the detached runs that the runs have submitted. */
  detached?: boolean | null
  /** run.erase: also erase the shared records that the runs have written. */
  records?: boolean | null
  /** run.undo: the step whose acts a person has reversed. The run records that, and executes nothing for this step. */
  byHand?: string | null
}

/** What an operation would do. */
export interface OperationPreview {
  count: number
  asOf: Time
  sample: OperationItem[]
  warnings: string[]
  problems: BodyProblem[]
  diff: DiffLine[] | null
}

/** Something a person asks to be done. */
export interface OperationRequest {
  /** One of OperationKind. */
  kind: Refined['OperationRequest.kind']
  /** What it is done to; or OperationSelect? OperationRequest.Select. */
  targets?: OperationTarget[] | null
  /** What it is done to, by a filter that is evaluated once. */
  select?: OperationSelect | null
  parameters?: OperationParameters
  /** Why, for the audit: up to 500 characters. */
  reason?: string | null
  /** Says what would be done, and does nothing. */
  dryRun?: boolean
}

/** Targets by a filter. */
export interface OperationSelect {
  /** Of runs, in the language of the run list. */
  query?: string | null
  /** Of open dead letters: a group's fingerprint. */
  group?: string | null
  /** Of open dead letters: a reason code. */
  reason?: string | null
  /** Of open dead letters: a contract. */
  type?: string | null
  /** Of open dead letters: those of a run. */
  run?: Guid | null
  /** run.cancel: the runs that this budget holds, and the roots of their trees. */
  budget?: string | null
  /** Only what was there at this time, as a dry run said: what was seen is what is done. */
  asOf?: Time | null
}

/** One thing an operation is done to. Which members are set depends on the kind. */
export interface OperationTarget {
  run?: Guid | null
  step?: string | null
  /** A question's id. With an effect it is optional, and refuses the verdict if the effect has been called since. */
  question?: string | null
  /** An effect's key; with Guid? OperationTarget.Run. */
  effect?: string | null
  ballot?: Guid | null
  /** A timer's token. */
  timer?: Guid | null
  /** A dead letter's number. */
  letter?: number | null
  /** A budget's id. */
  budget?: string | null
  /** A shared record's name. */
  record?: string | null
  /** The shared record's tenant. */
  tenant?: string | null
}

/** What an option has. */
export interface OptionTally {
  option: string
  weight: number
  votes: number
}

/** An option and what would be done with it. */
export interface OptionView {
  /** Its name. */
  name: string
  /** What the effect will be done with; null: none, or hidden. */
  arguments: unknown
  /** There are some, and the viewer may not see them. */
  argumentsHidden: boolean
  /** Does no harm, says the requester. */
  safe: boolean
  /** What becomes of the run when a person chooses it; null where it is not known, or nobody is asked. */
  follows: string | null
}

/** The outbox. Figures are counted up to 10,000 rows; beyond they are the database's estimates. */
export interface OutboxFlow {
  /** Messages that have not left. */
  waiting: number
  /** Those that should have left a minute ago. */
  late: number
  /** When the first of those due was due. */
  oldestDueAt: Time | null
  /** Those that were refused and are tried again. */
  blocked: number
  /** Timers that have not fired. */
  timers: number
  /** When the next one fires. */
  nextTimerAt: Time | null
}

/** What needs a person now, and how the whole stands. */
export interface Overview {
  /** When it was read. */
  at: Time
  /** The most urgent first. */
  attention: Attention[]
  /** By status. */
  runs: Record<string, number>
  /** How many start and end. */
  rates: RunRates
  /** What has waited longest, equal waits as one. */
  waits: WaitRow[]
  /** How long kinds of runs usually take, the most frequent first. */
  typical: TypicalDuration[]
  /** What the navigation shows. */
  nav: NavCounts
}

/** The step that asked for a run, with the name and the status of its own run. Call: the name it gave the run; null: it does not wait for it. */
export interface ParentView {
  runId: Guid
  stepId: string
  call: string | null
  name: string
  status: Refined['ParentView.status']
}

/** A query as it was read: what is asked for, and what is wrong with it. Clauses that something is wrong with ask for nothing. */
export interface ParsedQuery {
  clauses: QueryClause[]
  problems: QueryProblem[]
  fields: QueryField[]
}

/** A body. At, Seq: when it was used and by which entry; null: it came with the plan and was not used. */
export interface Payload {
  stepId: string
  kind: Refined['Payload.kind']
  body: unknown
  bytes: number
  at: Time | null
  seq: number | null
  /** The name of a shown value; null for the other kinds. */
  name: string | null
}

/** Bodies of a run. */
export interface Payloads {
  rows: Payload[]
}

export interface PolicyIndependence {
  tenant: string
  policy: string
  ballots: number
  voters: VoterAccuracy[]
  pairs: ErrorCorrelation[]
  effectiveVoters: ConfidenceInterval | null
  quorum: QuorumComparison | null
  notes: string[]
}

/** An error of the API: RFC 9457 with a code for programs and the trace to look for in the log. */
export interface Problem {
  type: string
  title: string
  status: number
  detail: string | null
  traceId: string
  code: string | null
  missingRole: Refined['Problem.missingRole'] | null
  problems: BodyProblem[] | null
}

/** Replaces the whole value of a shared record. */
export interface PutRequest {
  /** Null means `default`. */
  tenant?: string | null
  name: string
  /** The new value as JSON text: up to 32 KB. */
  json: string
  /** The version that was read; 0 for a new record. */
  ifVersion: number
  /** For the audit log: up to 500 characters. */
  reason: string
}

/** One thing a query asks for: a field with values, or (without a field) words. Values are alternatives. */
export interface QueryClause {
  start: number
  length: number
  text: string
  field: string | null
  operator: Refined['QueryClause.operator']
  values: string[]
  negated: boolean
}

/** A field a query may name. Values: all there are, null when they are open. */
export interface QueryField {
  name: string
  description: string
  example: string
  values: string[] | null
}

/** What is wrong with a part of the text, and what could be meant. */
export interface QueryProblem {
  start: number
  length: number
  message: string
  suggestion: string | null
}

/** A question an agent asks a person. Options: the answers its schema allows, where it names them. */
export interface QuestionView {
  text: string
  options: string[] | null
  askedAt: Time | null
  /** JSON Schema of the answer; null: anything will do. */
  schema: unknown
  /** The data that the person decides on, as indented JSON; null if there is none. */
  subject: string | null
  /** Who should answer; null if the agent has named nobody. */
  assignee: string | null
  /** The answer that applies if nobody answers in time, as JSON text; null if the step fails then. */
  defaultAnswer: string | null
}

/** A queue of the broker. */
export interface QueueFlow {
  /** Its name. */
  queue: string
  /** Messages nobody has taken. */
  ready: number
  /** Who takes them. */
  consumers: number
}

export interface QueueView {
  name: string
  limit: string | null
  atOnce: number | null
  running: number
  waiting: number
  holders: Guid[]
}

export interface QuorumComparison {
  ballots: number
  accuracy: ConfidenceInterval
  bestVoter: string
  advantage: ConfidenceInterval
  verdict: string
}

export interface RecordContent {
  record: RecordRow
  json: string
}

export interface RecordPage {
  rows: RecordRow[]
  next: string | null
}

export interface RecordRow {
  tenant: string
  name: string
  version: number
  runId: Guid | null
  stepId: string | null
  writtenBy: string
  writtenAt: Time
}

/** A ballot's record. */
export interface RecordView {
  /** How many. */
  lines: number
  /** Of the last. */
  hash: string | null
  /** The first thing that does not hold when it is counted again. */
  fault: string | null
}

export interface RecordWritten {
  version: number
}

export interface RecordingFile {
  format: string
  version: number
  checksum: string
  run: unknown
}

export interface RegistryItem {
  kind: string
  name: string | null
  owners: string[]
  effectClasses: string[]
  declaredBy: string[]
  calledBy: string[]
  uses: number
  lastUsedAt: Time | null
  findings: string[]
  isOrphan: boolean
}

export interface RegistryList {
  period: UsagePeriod
  rows: RegistryItem[]
  isTruncated: boolean
}

/** Takes a lock from its holder. */
export interface ReleaseRequest {
  /** Null means `default`. */
  tenant?: string | null
  name: string
  /** The run that holds the lock. Nothing is released if it no longer does. */
  run: Guid
  /** For the audit log: up to 500 characters. */
  reason: string
}

/** Removes a budget or a rule. */
export interface RemoveBudgetRequest {
  /** Its id. */
  id: string
  /** For the audit log: up to 500 characters. */
  reason: string
}

export interface RerunLink {
  runId: Guid
  status: string | null
  fromStep: string | null
  requestedBy: string
  continues: boolean
}

export interface RerunLinks {
  source: RerunLink | null
  reused: ReusedStep[]
  reruns: RerunLink[]
}

/** Where something is shown: a route below the prefix. */
export interface Resolved {
  href: string
}

export interface ReusedStep {
  stepId: string
  runId: Guid
  corrected: boolean
}

/** How a phase of voting ended. */
export interface RoundView {
  /** From 1; later ones are debate. */
  round: number
  /** Voters asked. */
  asked: number
  /** DECIDED or a reason code. */
  outcome: string
  /** What has the votes, decided or not. */
  leading: string | null
  /** The arbiter alone was asked. */
  arbiter: boolean
  /** The time ended it. */
  deadlinePassed: boolean
  /** What each option has. */
  tally: OptionTally[]
  /** Voters heard of whose vote counts for no option. */
  abstained: number
  /** Voters asked without a vote. */
  missing: number
  /** Weight or heads of the voters asked. */
  whole: number
  /** What an option needs: as many, or more where it is weight. */
  needed: number | null
  /** Whether heads are counted. */
  inHeads: boolean
  /** The rule's own reasons. */
  explanation: string[]
}

/** A request to stop a run, or to undo it, as it came: from the monitor, the command line or a program. Reason: null where none was given. */
export interface RunCancel {
  by: string
  reason: string | null
  at: Time
}

export interface RunChain {
  chainId: Guid
  cost: Spend | null
  isSuspectedLoop: boolean
  previous: Guid | null
  next: Guid[]
}

/** Two runs side by side. */
export interface RunComparison {
  a: RunSummary
  b: RunSummary
  first: FirstDifference | null
  steps: StepDifference[]
  fields: FieldDifference[]
}

/** How many runs meet a query: exactly, or so many and more. */
export interface RunCount {
  total: number
  more: boolean
}

/** A run as its page shows it, now or at an earlier moment. */
export interface RunDetail {
  run: RunSummary
  transactionId: Guid
  joinedRunId: Guid | null
  story: string
  steps: StepView[]
  ballots: BallotSummary[]
  at: number
  lastSeq: number
  moment: Time | null
  inputTokens: number
  outputTokens: number
  costMicroUsd: number
  traceId: string | null
  compensated: string[]
  cancel: RunCancel | null
  actions: ActionOffer[]
  /** The step that asked for the run; null: none did, or its run has been removed after its time. */
  parent: ParentView | null
  /** The runs that its steps have asked for. */
  children: ChildrenView | null
  /** Who had the run undone after its end, and why: a person, or the run that had called it. Null: nobody. */
  undo: RunCancel | null
  rerun: RerunLinks | null
  standing: StandingEffect[] | null
  queue: QueueView | null
  /** The ids of the budgets that hold the run now or, if it is the root of a tree, one of its child runs. */
  heldBy: string[] | null
  /** A recent run of the same tenant and plan name that completed without marks, to compare this one with. */
  goodRunId: Guid | null
  /** `low`, `normal` or `high`: its own or its parent's. */
  priority: string | null
  /** Its own fairness key or its parent's. */
  fairnessKey: string | null
  /** The locks that the plan names for the whole run. */
  locks: string[] | null
  /** The labels of the run, including inherited ones and those of joined submissions. */
  labels: string[] | null
  /** When the run's content was erased; null if it was not. */
  erasedAt: Time | null
}

/** One entry of the history. */
export interface RunEvent {
  seq: number
  at: Time
  event: string
  stepId: string | null
  attempt: number | null
  detail: Record<string, string>
  messageId: Guid
  causationId: Guid | null
}

/** What there is to filter by. Statuses and stuck are of the whole system, values of the newest runs that meet the query. */
export interface RunFacets {
  status: Record<string, number>
  stuck: number
  name: FacetValue[]
  agent: FacetValue[]
  reason: FacetValue[]
  requester: FacetValue[]
}

export interface RunMark {
  kind: string
  stepId: string | null
  reason: string
}

/** A page of the list. Next: the cursor of the next one, null at the end. */
export interface RunPage {
  rows: RunSummary[]
  next: string | null
  asOf: Time
  problems: QueryProblem[]
}

/** Runs a minute. */
export interface RunRates {
  /** Accepted. */
  startedPerMinute: number
  /** Ended, however. */
  endedPerMinute: number
  /** Failed or expired. */
  failedPerMinute: number
  /** Counted over the last so many minutes. */
  overMinutes: number
}

/** One run as the list shows it. */
export interface RunSummary {
  runId: Guid
  tenant: string
  name: string
  status: Refined['RunSummary.status']
  reason: string | null
  requester: string
  businessScope: string | null
  startedAt: Time
  updatedAt: Time
  deadlineAt: Time | null
  endedAt: Time | null
  failedStep: string | null
  failedDetail: string | null
  stepsDone: number
  steps: number
  retries: number
  currentStep: string | null
  waitKind: Refined['RunSummary.waitKind'] | null
  waitsFor: string | null
  waitEndsAt: Time | null
  inDoubt: boolean
  stuck: string | null
  agents: string[]
  tokens: number
  costMicroUsd: number
  version: number
  title: string | null
  /** The cost of the run's own calls. Null if no paid call is recorded for the run or its child runs and votes. */
  ownCost: Spend | null
  /** The cost including child runs and votes. Null if no paid call is recorded, and for an earlier moment of the run. */
  totalCost: Spend | null
  marks: RunMark[] | null
}

/** A step's wait. Why: what holds it up, null where nothing does. */
export interface RunWait {
  stepId: string
  kind: Refined['RunWait.kind']
  what: string
  since: Time | null
  until: Time | null
  why: string | null
}

/** What a run waits for. Stuck: why it does not move; null when it does. */
export interface RunWaits {
  stuck: string | null
  rows: RunWait[]
  timers: TimerRow[]
  deadLetters: LetterRow[]
  claims: ClaimRow[]
}

/** The schedule that was changed, and the run that was submitted, if any. */
export interface ScheduleChanged {
  tenant: string
  name: string
  runId: Guid | null
}

export interface SchedulePage {
  rows: ScheduleView[]
  next: string | null
}

/** Pauses, resumes, runs or deletes a schedule. */
export interface ScheduleRequest {
  /** Null means `default`. */
  tenant?: string | null
  name: string
  /** For the audit log: up to 500 characters. */
  reason: string
}

/** The last run that a schedule has submitted. */
export interface ScheduleRunView {
  runId: Guid
  scheduledAt: Time
  status: string
  reason: string | null
  detail: string | null
}

/** Changes when a schedule starts runs. */
export interface ScheduleTimesRequest {
  cron: string
  zone: string
  /** Null means `default`. */
  tenant?: string | null
  name: string
  /** For the audit log: up to 500 characters. */
  reason: string
}

/** A schedule, without its plan's inputs. */
export interface ScheduleView {
  tenant: string
  name: string
  planName: string
  cron: string
  zone: string
  overlap: string
  paused: boolean
  nextTimes: Time[]
  lastRun: ScheduleRunView | null
  skipped: number
  missed: number
  error: string | null
}

export interface SchemaChange {
  hash: string
  build: string
  firstSeenAt: Time
  lastSeenAt: Time
  differences: string[]
}

export interface SchemaTexts {
  input: string | null
  output: string | null
}

/** Creates or replaces a periodic budget, or a rule for many customers. */
export interface SetBudgetRequest {
  /** `key`, `tenant`, `agent` or `team`. */
  scope: string
  /** A key's name is `TENANT/KEY`. For keys and tenants, a final `*` covers each name with that prefix separately. */
  name: string
  /** `hour`, `day` or `month`. */
  period: string
  /** The limit in US dollars. */
  usd?: number | null
  /** The limit in input and output tokens. */
  tokens?: number | null
  /** `hold`, which is the default, `fail` or `warn`. */
  mode?: string | null
  /** Charges the most that a call can cost instead of an estimate. */
  strict?: boolean | null
  /** For the audit log: up to 500 characters. */
  reason: string
}

/** A sum over paid calls. */
export interface Spend {
  /** The known cost in millionths of a US dollar. It lacks what is unknown of the UnknownCalls. */
  microUsd: number
  /** Input and output tokens together. */
  tokens: number
  /** The number of calls. */
  calls: number
  /** Calls whose cost is unknown, wholly or in part, because a price is missing or their usage was not reported. */
  unknownCalls: number
  /** Calls whose cost is approximate, such as those without usage, which count with the estimate that a budget was charged. */
  estimatedCalls: number
  /** The known cost in US dollars; null if the cost of no call is known. */
  usd: number | null
  /** Whether the real cost is higher by an unknown amount. */
  isPartial: boolean
}

export interface SpendReport {
  by: string
  since: Time
  total: Spend
  rows: SpendRow[]
  rest: Spend
}

export interface SpendRow {
  key: string | null
  spend: Spend
}

export interface StandingEffect {
  runId: Guid
  stepId: string
  key: string
  tool: string
  scope: string
  inDoubt: boolean
  mayBeReversed: boolean
}

/** What an entry changed. */
export interface StateChange {
  seq: number
  at: Time
  event: string
  before: StateView | null
  after: StateView
  changes: FieldChange[]
}

/** The run after an entry. */
export interface StateView {
  status: Refined['StateView.status']
  reason: string | null
  steps: StepStateView[]
}

export interface StepCalls {
  workers: StepWorker[]
  rows: JournalRow[]
  more: boolean
  agents: Record<string, string> | null
  totals: StepTotals
  compensationTotals: StepTotals
}

export interface StepContents {
  payloads: Payload[]
  calls: CallContents[]
}

export interface StepDifference {
  stepId: string
  inA: boolean
  inB: boolean
  same: boolean
  fields: FieldDifference[]
  values: ValueDifference[] | null
  /** Whether IReadOnlyList&lt;ValueDifference&gt;? StepDifference.Values lists only some of the differences. */
  more: boolean | null
  /** Whether some values were too large to compare. */
  partial: boolean | null
}

/** A step after an entry. Attempt: how often doing it was tried; UndoAttempts: how often undoing it was. */
export interface StepStateView {
  stepId: string
  status: Refined['StepStateView.status']
  attempt: number
  undoAttempts: number
  reason: string | null
  waitingOn: string | null
}

export interface StepTotals {
  modelCalls: number
  inputTokens: number
  outputTokens: number
  cost: Spend
}

export interface StepTranscript {
  stepId: string
  agentType: string
  status: Refined['StepTranscript.status']
  reason: string | null
  detail: string | null
  payloads: Payload[]
  entries: TranscriptEntry[]
  notice: string | null
  totals: StepTotals
  continues: boolean
}

/** A step: what the plan says of it and where it stands. */
export interface StepView {
  position: number
  stepId: string
  agentType: string
  status: Refined['StepView.status']
  attempt: number
  undoAttempts: number
  dependsOn: string[]
  pivot: boolean
  optional: boolean
  undoneBy: string | null
  electorate: string[] | null
  policy: string | null
  reason: string | null
  detail: string | null
  incidentId: string | null
  waitKind: Refined['StepView.waitKind'] | null
  waitingOn: string | null
  waitEndsAt: Time | null
  questionId: string | null
  question: QuestionView | null
  percent: number | null
  note: string | null
  completedAs: number | null
  inDoubt: boolean
  startedAt: Time | null
  endedAt: Time | null
  ballotId: Guid | null
  tookMs: number
  since: Time | null
  undoTookMs: number
  undoSince: Time | null
  answeredBy: string | null
  answeredAt: Time | null
  /** How long its attempts were on their way to a worker and back; null where that is not known. */
  waitedMs: number | null
  /** How long workers had them. */
  workedMs: number | null
  /** How long its finished suspensions lasted; null if it had none. */
  suspendedMs: number | null
  /** Its locks as the plan names them, with their placeholders. */
  locks: string[] | null
  /** Its shared records as the plan names them. */
  records: string[] | null
}

export interface StepWorker {
  attempt: number
  compensating: boolean
  worker: string
  crashes: number
  claimedAt: Time
}

/** A stop that is in force, and what it was too late for. */
export interface StopInForce {
  /** The stop. */
  stop: FleetStop
  /** Only these can still reach a target. */
  calls: CallUnderWay[]
  /** Why it may cover nothing, for people to read: nobody is known by the name. Null: nothing is wrong with it. */
  warning: string | null
}

/** Stops, the newest first. */
export interface StopList {
  rows: FleetStop[]
}

/** Work that somebody wants stopped. */
export interface StopRequest {
  /** `everything`, `tenant`, `owner` of agent types, `agent`, `tool`, `model` or its provider, `run`, or `tree`: a run with all above and below it. */
  what: Refined['StopRequest.what']
  /** Which: its name, or the run's id. */
  name?: string | null
  /** Why, for others to read: up to 500 characters. */
  note?: string | null
  /** It ends by itself after so long; null: when somebody ends it. */
  seconds?: number | null
}

/** A run in time: a lane a step, and one more below for each step that is undone. */
export interface Timeline {
  from: Time
  to: Time
  now: Time
  ended: boolean
  lanes: TimelineLane[]
  calls: LaneCalls[] | null
}

/** A stretch of time. Kind `queue`: sent, and no worker had begun. To: null while it lasts. Attempt: of an undo, the how-manieth undo. Seq: the entry that began it. */
export interface TimelineBar {
  kind: Refined['TimelineBar.kind']
  from: Time
  to: Time | null
  attempt: number | null
  outcome: Refined['TimelineBar.outcome']
  seq: number
  detail: string | null
  ballotId: Guid | null
  /** Of the lane that shows the undoing. */
  undo: boolean
  /** Why the step was suspended, for a bar of the kind `suspended`. */
  reason: Refined['TimelineBar.reason'] | null
}

/** A step's lane. Critical: on the longest chain of steps, the one that decided how long the run took. TookMs: of what is over; Since: when what still goes on began. */
export interface TimelineLane {
  stepId: string
  agentType: string
  undo: boolean
  status: Refined['TimelineLane.status']
  bars: TimelineBar[]
  critical: boolean
  tookMs: number
  since: Time | null
}

/** A page of timers. */
export interface TimerPage {
  rows: TimerRow[]
  next: string | null
}

/** A timer that has not fired. */
export interface TimerRow {
  /** Its handle. */
  token: Guid
  /** When it fires. */
  dueAt: Time
  /** What it sends then. */
  messageType: string
  /** Where to. */
  destination: string
  /** What it is for, in words. */
  what: string
  /** The run it belongs to, through its ballot as well. */
  runId: Guid | null
  /** Its name. */
  runName: string | null
  /** Times its message was refused. */
  attempts: number
  /** Why, the last time. */
  lastError: string | null
  /** What it has in common with others of its kind, for the heading over them. */
  kind: string
}

export interface TranscriptAnswer {
  questionId: string
  attempt: number
  value: unknown
  by: string | null
  at: Time
  toolCall: string | null
  question: string | null
}

export interface TranscriptCall {
  number: number
  model: string
  agent: string | null
  instructions: string | null
  options: string | null
  prompt: TranscriptMessage[]
  promptNote: string | null
  answer: TranscriptMessage[]
  answerNote: string | null
  finishReason: string | null
  outcome: TranscriptOutcome | null
}

export interface TranscriptEntry {
  seq: number
  attempt: number
  compensating: boolean
  call: TranscriptCall | null
  tool: TranscriptTool | null
  note: string | null
  answer: TranscriptAnswer | null
}

export interface TranscriptMessage {
  role: string
  parts: TranscriptPart[]
}

export interface TranscriptOutcome {
  status: string | null
  code: string | null
  detail: string | null
  inputTokens: number | null
  outputTokens: number | null
  costMicroUsd: number | null
  durationMs: number | null
}

export interface TranscriptPage {
  rows: StepTranscript[]
  next: string | null
}

export interface TranscriptPart {
  kind: Refined['TranscriptPart.kind']
  text: string | null
  tool: TranscriptTool | null
}

export interface TranscriptTool {
  name: string
  arguments: unknown
  result: unknown
  outcome: TranscriptOutcome | null
  write: boolean | null
  tries: number
  attempt: number | null
  agent: string | null
  followedBy: number | null
}

/** How long runs of a kind usually take, of those that completed last. */
export interface TypicalDuration {
  /** The plan's name. */
  name: string
  /** How many were looked at. */
  runs: number
  /** Half of them took no longer. */
  medianMs: number
  /** 19 of 20 took no longer. */
  p95Ms: number
}

export interface UsagePeriod {
  since: Time
  completeSince: Time | null
  countedUntil: Time | null
  caveat: string | null
}

export interface UsageReport {
  kind: string
  name: string
  period: UsagePeriod
  uses: number
  rows: UsageRow[]
  isTruncated: boolean
}

export interface UsageRow {
  tenant: string | null
  runName: string | null
  requester: string | null
  agentType: string | null
  startedBy: string | null
  uses: number
  lastUsedAt: Time
}

export interface ValueDifference {
  part: string
  path: string | null
  a: string | null
  b: string | null
  incidental: boolean
  write: boolean | null
}

/** An objection. */
export interface VetoView {
  reason: string
  evidence: string
}

/** A vote with whose it is and what became of it. */
export interface VoteView {
  /** Who. */
  voter: string
  /** The models behind it. */
  family: string
  /** The model that answered, as the voter's worker has reported it. */
  model: string | null
  /** For a raised flag: its dissent goes to people. */
  expert: boolean
  /** In this ballot. */
  mayVeto: boolean
  /** Of the vote. */
  round: number
  /** An option, ABSTAIN or RECUSED. */
  choice: string
  /** Null where heads are counted, and for who is no voter. */
  weight: number | null
  /** As stated. */
  confidence: number | null
  /** How well its confidence has proved so far. */
  brier: number | null
  /** Its votes whose outcome is known. */
  judged: number
  /** It counts for an option. */
  counted: boolean
  /** What became of it, for example `below-floor`. */
  treatment: string
  /** Why it does not simply count. */
  why: string | null
  /** In the voter's words. */
  rationale: string | null
  /** What the voter refers to. */
  evidence: string[]
  /** Its objection. */
  veto: VetoView | null
  /** When it came. */
  at: Time | null
  /** In a debate: the choice it left. */
  flippedFrom: string | null
  /** Against what the votes led to. */
  dissents: boolean
}

export interface VoterAccuracy {
  voter: string
  votes: number
  accuracy: ConfidenceInterval
}

/** Voters and what they have proved to be worth. */
export interface VoterPage {
  rows: VoterRow[]
}

/** How a voter has done in a domain. */
export interface VoterRow {
  tenant: string
  voter: string
  domain: string
  judged: number
  correct: number
  brier: number
}

/** An unfinished step and what it waits for, or the oldest of several that are equal. */
export interface WaitRow {
  /** Whose. */
  runId: Guid
  /** Its name. */
  runName: string
  /** Its step. */
  stepId: string
  /** Who does it. */
  agentType: string
  /** `worker`, `person`, `ballot`, `retry`, `undo` or `earlier-steps`. */
  kind: Refined['WaitRow.kind']
  /** For a person. */
  what: string
  /** Since when. */
  since: Time | null
  /** When the wait ends by itself. */
  until: Time | null
  /** How many runs of this name wait at this step for this kind of thing. */
  count: number
}
