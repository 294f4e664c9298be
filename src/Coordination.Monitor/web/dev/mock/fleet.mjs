import { ago, agentTypes, ahead, guid, ids, nasty, pick, voters } from './data.mjs'

const ballot = (ballotId, more) => ({
  ballotId,
  tenant: 'acme',
  runId: ids.voting,
  policy: 'weighted-60',
  tier: 'important',
  requester: 'critic-a',
  question: 'Merge patch #812 into main?',
  options: ['approve', 'reject'],
  voters: 5,
  round: 2,
  status: 'people',
  outcome: null,
  option: null,
  decidedBy: null,
  people: 2,
  openedAt: ago(180),
  endsAt: ahead(240),
  decidedAt: null,
  ...more,
})
export const ballots = [
  ballot(ids.openBallot, {}),
  ballot(ids.sealedBallot, { status: 'voting', question: `Delete the stale index? ${nasty}`, people: null, round: 1, runId: null }),
  ballot(ids.decidedBallot, {
    runId: ids.failed,
    question: 'Merge patch #811 into main?',
    status: 'decided',
    outcome: 'vetoed',
    option: 'reject',
    decidedBy: 'people',
    people: 1,
    decidedAt: ago(640),
    openedAt: ago(660),
  }),
  ...Array.from({ length: 12 }, (_, i) =>
    ballot(guid(), {
      status: i % 5 === 0 ? 'refused' : 'decided',
      outcome: i % 3 ? 'decided' : 'split',
      option: i % 3 ? 'approve' : null,
      decidedBy: i % 3 ? 'votes' : 'nobody',
      people: null,
      question: `Is summary ${i + 1} faithful to its sources?`,
      openedAt: ago(4000 * (i + 1)),
      decidedAt: ago(4000 * (i + 1) - 60),
    }),
  ),
]
export const ballotDetail = (found, may) => {
  const sealed = found.status === 'voting'
  return {
    ballot: found,
    sealed,
    refusal: found.status === 'refused' ? [{ code: 'policy.unknown', path: 'policy', message: 'There is no policy of this name' }] : null,
    options: [
      {
        name: 'approve',
        arguments: may ? { branch: 'main', commit: '9f2c11e', files: 14 } : null,
        argumentsHidden: !may,
        safe: false,
        follows: found.status === 'people' ? "'merge' is carried out, and the run goes on." : null,
      },
      {
        name: 'reject',
        arguments: null,
        argumentsHidden: false,
        safe: true,
        follows: found.status === 'people' ? "'merge' is not carried out: the run fails, and what was done before is undone." : null,
      },
    ],
    noneFollows: found.status === 'people' ? "'merge' is not carried out: the run fails." : null,
    rule: 'Weighted, 60 % of 3.89; any veto of a security expert blocks.',
    flags: ['below-usual-turnout'],
    evidence: ['ci/run/4411'],
    domain: 'code',
    subject: may ? { patch: 812, note: nasty } : null,
    subjectHidden: !may,
    rounds: sealed
      ? []
      : [
          {
            round: 1,
            asked: 5,
            outcome: 'no-quorum',
            leading: 'approve',
            arbiter: false,
            deadlinePassed: false,
            tally: [
              { option: 'approve', weight: 2.1, votes: 3 },
              { option: 'reject', weight: 0.91, votes: 1 },
            ],
            abstained: 1,
            missing: 0,
            whole: 3.89,
            needed: 2.33,
            inHeads: false,
            explanation: ['2.10 is less than 2.33, so a second round was held.'],
          },
          {
            round: 2,
            asked: 5,
            outcome: found.outcome ?? 'people-asked',
            leading: 'reject',
            arbiter: false,
            deadlinePassed: false,
            tally: [
              { option: 'reject', weight: 2.11, votes: 2 },
              { option: 'approve', weight: 1.38, votes: 2 },
            ],
            abstained: 1,
            missing: 0,
            whole: 3.89,
            needed: 2.33,
            inHeads: false,
            explanation: ['security-c used its veto.'],
          },
        ],
    votes: sealed
      ? []
      : voters.map(([voter, family, model, choice, weight, confidence, brier, rationale], i) => ({
          voter,
          family,
          model,
          expert: voter === 'security-c',
          mayVeto: voter === 'security-c',
          round: 2,
          choice,
          weight,
          confidence,
          brier,
          judged: 40 + i * 13,
          counted: choice !== 'abstain',
          treatment: choice === 'abstain' ? 'abstained' : 'counted',
          why: choice === 'abstain' ? 'An abstention has no weight.' : null,
          rationale,
          evidence: i === 2 ? ['policy/S-12', 'src/sandbox.ts:41'] : [],
          veto: voter === 'security-c' ? { reason: 'Writes outside the sandbox root', evidence: 'src/sandbox.ts:41' } : null,
          at: ago(170 - i * 10),
          flippedFrom: voter === 'coder-b' ? 'reject' : null,
          dissents: choice !== 'reject' && choice !== 'abstain',
        })),
    silent: sealed ? ['critic-a', 'style-e'] : [],
    answers:
      found.status === 'people'
        ? [{ person: 'bo@example.com', option: 'reject', note: 'Agree with security.', at: ago(60), refusal: null }]
        : found.decidedBy === 'people'
          ? [{ person: 'bo@example.com', option: 'reject', note: 'Agree with security.', at: ago(640), refusal: null }]
          : [],
    decision:
      found.status === 'decided'
        ? {
            by: found.decidedBy,
            option: found.option,
            people: found.decidedBy === 'people' ? ['bo@example.com'] : [],
            note: found.decidedBy === 'people' ? 'Agree with security.' : null,
            at: found.decidedAt,
          }
        : null,
    flips: sealed
      ? []
      : [
          'Without the veto of security-c, approve would still lack 0.95.',
          'coder-b voting reject would have reached the quorum in round 1.',
        ],
    dissent:
      sealed || found.option === null
        ? []
        : ['coder-b voted approve with confidence 0.81.', 'tester-d voted approve with confidence 0.64.'],
    record: { lines: 31, hash: 'a91f5e3c77d2b04411c0', fault: null },
    reported: null,
    actions: [
      { kind: 'ballot.answer', enabled: found.status === 'people', why: found.status === 'people' ? null : 'It does not wait for people.' },
      { kind: 'ballot.report', enabled: found.status === 'decided', why: found.status === 'decided' ? null : 'It is not decided yet.' },
      { kind: 'ballot.cancel', enabled: found.status !== 'decided' && found.status !== 'refused', why: 'It is decided.' },
    ],
  }
}
export const voterRows = voters.flatMap(([voter, , , , , , brier], i) =>
  ['code', 'security', 'text'].map((domain, j) => ({
    tenant: 'acme',
    voter,
    domain,
    judged: 12 + i * 17 + j * 5,
    correct: Math.round((12 + i * 17 + j * 5) * (0.95 - brier - j * 0.04)),
    brier: Math.min(0.5, brier + j * 0.03),
  })),
)

const effect = (i, more) => ({
  runId: i % 2 ? ids.failed : ids.voting,
  runName: i % 2 ? 'merge-patch #811' : 'merge-patch #812',
  stepId: pick(['draft', 'publish', 'send']),
  key: `push:${i}:${1000 + i * 7}`,
  compensating: i % 6 === 5,
  tool: pick(['git.push', 'mail.send', 'ticket.create']),
  class: pick(['irreversible', 'idempotent', 'keyed']),
  scope: `repo/acme-${i % 4}`,
  status: 'succeeded',
  calls: 1 + (i % 3),
  createdAt: ago(600 + i * 60),
  changedAt: ago(500 + i * 60),
  questionId: null,
  resultExample: null,
  lastDetail: i % 4 ? null : 'HTTP 201',
  ...more,
})
export const effects = [
  effect(0, {
    status: 'indoubt',
    questionId: 'q-77',
    tool: 'mail.send',
    resultExample: '{"messageId":"text"}',
    lastDetail: 'The connection broke after the request was sent',
    calls: 1,
    runName: 'support-answer',
  }),
  effect(1, { status: 'indoubt', questionId: 'q-78', tool: 'payment.capture', lastDetail: nasty }),
  ...Array.from({ length: 24 }, (_, i) => effect(i + 2, { status: ['succeeded', 'succeeded', 'open', 'failed', 'notdone'][i % 5] })),
]
export const timers = Array.from({ length: 18 }, (_, i) => ({
  token: guid(),
  kind: ['Deadlines of runs', 'Next attempts', 'Questions to people'][i % 3],
  dueAt: ahead(i * 97 - 40),
  messageType: pick(['step.timeout.v1', 'ballot.close.v1', 'step.retry.v1']),
  destination: 'saga',
  what: pick(['Step draft runs into its time limit', 'The ballot closes', 'Step retrieve is tried again']),
  runId: i % 4 ? ids.voting : null,
  runName: i % 4 ? 'merge-patch #812' : null,
  attempts: i === 0 ? 2 : 0,
  lastError: i === 0 ? 'The broker did not confirm within 5 s' : null,
}))

export const groups = [
  {
    fingerprint: 'timeout:researcher',
    title: 'TimeoutException in ProviderClient.Send',
    reason: 'attempts-exhausted',
    error: 'The operation timed out',
    messageType: 'step.execute.v1',
    endpoint: 'researcher',
    direction: 'in',
    count: 412,
    firstAt: ago(7200),
    lastAt: ago(4),
    spark: Array.from({ length: 24 }, (_, i) => (i < 18 ? 1 : (i - 17) * 14)),
    growing: true,
    repeats: 0,
  },
  {
    fingerprint: 'json:coder',
    title: 'JsonException in PatchDrafted v3 (coder 2.4)',
    reason: 'contract',
    error: '$.files is missing',
    messageType: 'patch.drafted.v3',
    endpoint: 'saga',
    direction: 'in',
    count: 38,
    firstAt: ago(86000),
    lastAt: ago(900),
    spark: Array.from({ length: 24 }, (_, i) => i % 3),
    growing: false,
    repeats: 2,
  },
  {
    fingerprint: 'xss',
    title: nasty,
    reason: 'handler',
    error: nasty,
    messageType: 'note.added.v1',
    endpoint: 'critic',
    direction: 'out',
    count: 3,
    firstAt: ago(5000),
    lastAt: ago(4000),
    spark: Array.from({ length: 24 }, (_, i) => (i === 20 ? 3 : 0)),
    growing: false,
    repeats: 0,
  },
]
export const letters = groups.flatMap((g, gi) =>
  Array.from({ length: Math.min(60, g.count) }, (_, i) => ({
    id: 1001 + gi * 100 + i,
    direction: g.direction,
    endpoint: g.endpoint,
    reason: g.reason,
    detail: `${g.title} (attempt 5 of 5)`,
    error: g.error,
    parkedAt: ago(i * 120 + 4),
    attempts: 5,
    messageType: g.messageType,
    messageId: guid(),
    runId: i % 3 ? ids.failed : null,
    state: 'open',
    fingerprint: g.fingerprint,
    replaces: null,
    replacedBy: null,
    settledAt: null,
    settledBy: null,
    settledBecause: null,
  })),
)
export const letterDetail = (letter, may) => ({
  letter,
  failures: [1, 2, 3].map(n => ({
    number: n,
    at: ago(600 - n * 60),
    code: 'handler.threw',
    error: letter.error,
    text: `${letter.error}\n   at Provider.Client.Send(Request request) in Client.cs:line 41\n   at Agents.Researcher.Handle(Step step)`,
  })),
  headers: {
    'correlation-id': guid(),
    'x-agent-note': nasty,
    'content-type': 'application/json',
    traceparent: '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01',
  },
  body: may ? JSON.stringify({ patch: 812, title: nasty, files: ['a.cs', 'b.cs'], attempts: 5 }) : null,
  bodyHidden: !may,
  bytes: 214,
  contract: 'patch.drafted.v3',
  traceId: '4bf92f3577b34da6a3ce929d0e0e4736',
  history: [letter],
  actions: ['dead-letter.retry', 'dead-letter.edit', 'dead-letter.discard'].map(kind => ({
    kind,
    enabled: letter.state === 'open',
    why: letter.state === 'open' ? null : 'It is settled already.',
  })),
})

export const agents = agentTypes.map((agentType, i) => ({
  agentType,
  alive: agentType === 'tester' ? 0 : 2 + (i % 3),
  instances: Array.from({ length: 3 }, (_, j) => ({
    instance: `${agentType}-${j}@host-${'abc'[j]}`,
    build: j === 2 && i === 2 ? '2.4.1' : '2.4.0',
    contracts: ['step.execute.v1', 'step.undo.v1'],
    compensates: i % 2 === 0,
    lastSeenAt: ago(agentType === 'tester' ? 1400 : 2 + j),
    alive: agentType !== 'tester',
    working: j,
  })),
  builds: i === 2 ? ['2.4.0', '2.4.1'] : ['2.4.0'],
  skew: i === 2,
  contracts: ['step.execute.v1', 'step.undo.v1'],
  compensates: i % 2 === 0,
  waiting: agentType === 'tester' ? 7 : i,
  working: 3,
  suspended: agentType === 'coder' ? 12 : 0,
  oldestWaitAt: agentType === 'tester' ? ago(1400) : i ? ago(12) : null,
  lastSeenAt: ago(agentType === 'tester' ? 1400 : 2),
  takers: null,
  owner: i % 3 === 2 ? null : 'platform',
  contact: i % 3 === 2 ? null : 'platform@example.com',
  purpose: i % 2 ? null : `Writes what it is told ${nasty}`,
  tools: i % 2 ? null : { 'bank.book': 'keyed', [`rate ${nasty}`]: 'pure' },
}))
/** `GET /agents/{type}/left`. */
export const leftSteps = type =>
  type === 'tester'
    ? {
        definitions: [{ definition: 'tester.2026-11', steps: 2 }],
        rows: [1, 2].map(n => ({ runId: guid(), stepId: `check-${n}`, definition: 'tester.2026-11', since: ago(n * 900) })),
      }
    : { definitions: [], rows: [] }
export const flow = () => ({
  at: ago(0),
  outbox: { waiting: 14, late: 2, oldestDueAt: ago(41), blocked: 0, timers: 18, nextTimerAt: ahead(12) },
  endpoints: agentTypes.map((endpoint, i) => ({
    endpoint,
    waiting: i * 3,
    late: i === 1 ? 2 : 0,
    oldestAt: i ? ago(i * 9) : null,
    deadLetters: i === 1 ? 412 : 0,
    lastError: i === 1 ? 'The broker did not confirm within 5 s' : null,
  })),
  queues: agentTypes.map((name, i) => ({ queue: `coordination.${name}`, ready: i * 4, consumers: name === 'tester' ? 0 : 3 })),
  brokerNote: null,
  hosts: [
    { name: 'host-a', state: 'ok', detail: null },
    { name: 'host-b', state: 'late', detail: 'Its last beat is 41 s old' },
  ],
})
export const audit = Array.from({ length: 40 }, (_, i) => ({
  id: 400 - i,
  at: ago(i * 1700 + 30),
  actor: pick(['ana@example.com', 'bo@example.com', 'ops-bot']),
  via: pick(['ui', 'api', 'cli']),
  kind: pick(['run.cancel', 'dead-letter.retry', 'effect.resolve', 'timer.move']),
  target: `run ${ids.failed}`,
  runId: i % 2 ? ids.failed : null,
  reason: i % 3 ? 'The provider is back' : nasty,
  outcome: ['done', 'done', 'refused', 'forbidden', 'failed'][i % 5],
  detail: i % 5 === 3 ? 'It needs the role operator' : null,
  before: i % 4 ? null : { status: 'running' },
  after: i % 4 ? null : { status: 'cancelling' },
  operationId: null,
  from: '10.0.0.8',
}))

export const stops = [
  {
    id: guid(),
    covers: 'agent:coder',
    runId: null,
    setBy: 'ana@example.com',
    note: `the bank books twice ${nasty}`,
    setAt: ago(300),
    endsAt: null,
    endedAt: null,
    endedBy: null,
  },
]
const stop = request => {
  const made = {
    id: guid(),
    covers: request.what === 'everything' ? request.what : `${request.what}:${request.name}`,
    runId: request.what === 'run' || request.what === 'tree' ? request.name : null,
    setBy: 'ana@example.com',
    note: request.note,
    setAt: ago(0),
    endsAt: request.seconds ? ahead(request.seconds) : null,
    endedAt: null,
    endedBy: null,
  }
  stops.unshift(made)
  const calls = [1, 2].map(n => ({
    runId: guid(),
    stepId: 'pay',
    tool: 'bank.book@1',
    key: `${nasty} ${n}`,
    since: ago(n * 4),
    worker: `coder-${n}@host-a`,
  }))
  return { stop: made, calls, warning: null }
}
/** `POST /stops` and `POST /stops/{id}/end`; nothing where there is no such stop. */
export const actOnStops = (id, request) => {
  if (!id) return stop(request)
  const at = stops.findIndex(one => one.id === id)
  return at < 0 ? undefined : stops.splice(at, 1)[0]
}
