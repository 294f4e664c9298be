import { QueryClient, QueryClientProvider } from '@tanstack/react-query'
import { createElement, type ReactNode } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { describe, expect, it, vi } from 'vitest'
import { Router } from 'wouter'
import type {
  AuditRow,
  CausalGraph,
  MessageFlow,
  Operation,
  Overview,
  RunComparison,
  RunDetail,
  RunSummary,
  RunWaits,
  Spend,
  StateChange,
  StepView,
  Timeline,
} from '../api/types'
import { still } from '../api/queries'
import { AgentPage } from '../agents/AgentPage'
import { AgentsPage } from '../agents/AgentsPage'
import { BackendsPage } from '../agents/BackendsPage'
import { RegistryPage } from '../agents/RegistryPage'
import { UsersPage } from '../agents/UsersPage'
import { AuditTable } from '../audit/AuditTable'
import { DecisionsPage } from '../decisions/DecisionsPage'
import { EffectsPage } from '../effects/EffectsPage'
import { OperationPage } from '../operations/OperationPage'
import { OverviewPage } from '../overview/OverviewPage'
import { CausesTab } from '../run/CausesTab'
import { ComparePage } from '../run/ComparePage'
import { RunValue } from '../run/context'
import { MessagesTab } from '../run/MessagesTab'
import { RemainingEffects } from '../run/RemainingEffects'
import { RunPage } from '../run/RunPage'
import { StateTab } from '../run/StateTab'
import { StepDetail } from '../run/StepDetail'
import { TimelineTab } from '../run/TimelineTab'
import { WaitsTab } from '../run/WaitsTab'
import { GroupsPage } from '../deadLetters/GroupsPage'
import { columns } from '../runs/columns'
import { RunPeek } from '../runs/RunPeek'
import { SpendPage } from '../spend/SpendPage'
import { placeOf } from '../ui/named'

// Written to a text there is no browser: what a store says now is what it says there.
vi.hoisted(() => {
  vi.stubGlobal('matchMedia', () => ({ matches: false, addEventListener: () => {} }))
  vi.stubGlobal('addEventListener', () => {})
  vi.stubGlobal('document', { baseURI: 'http://localhost/', documentElement: { dataset: {} }, addEventListener: () => {} })
  vi.stubGlobal('location', new URL('http://localhost/'))
})
vi.mock('react', async original => {
  const react = await original<typeof import('react')>()
  return {
    ...react,
    useSyncExternalStore: <T>(subscribe: (listener: () => void) => () => void, now: () => T) =>
      react.useSyncExternalStore(subscribe, now, now),
  }
})

const ballot = '0199aaaa-0000-7000-8000-000000000001'
const runId = '0199aaaa-0000-7000-8000-000000000002'
const time = '2026-01-01T00:00:00Z'

const html = (node: ReactNode, data: readonly (readonly [topic: string, path: string, data: unknown])[] = [], at = '/'): string => {
  const client = new QueryClient()
  for (const [topic, path, value] of data)
    client.setQueryData(typeof value === 'object' && value !== null && 'pages' in value ? [topic, path, 'pages'] : [topic, path], value)
  const [ssrPath, ssrSearch] = at.split('?')
  return renderToStaticMarkup(
    createElement(
      QueryClientProvider,
      { client },
      createElement(Router, { ssrPath, ssrSearch: ssrSearch ?? '' } as Parameters<typeof Router>[0], node),
    ),
  )
}
const linksOf = (text: string): string[] => [...text.matchAll(/<a\b[^>]*\bhref="([^"]*)"/g)].map(match => match[1] ?? '')
/** A link or a button in a link or a button. */
const nested = (text: string): boolean => {
  let depth = 0
  for (const [, end] of text.matchAll(/<(\/?)(?:a|button)\b/g)) {
    depth += end ? -1 : 1
    if (depth > 1) return true
  }
  return false
}

const run = (more: Partial<RunSummary> = {}) =>
  ({
    runId,
    name: 'refund',
    status: 'running',
    reason: null,
    startedAt: time,
    updatedAt: time,
    endedAt: null,
    deadlineAt: null,
    waitEndsAt: null,
    failedStep: null,
    failedDetail: null,
    stuck: null,
    currentStep: 'vote',
    waitKind: 'ballot',
    waitsFor: `ballot ${ballot}`,
    steps: 2,
    stepsDone: 0,
    retries: 0,
    agents: ['coder', 'a/b'],
    tokens: 0,
    costMicroUsd: 0,
    requester: 'ann',
    businessScope: null,
    tenant: 't',
    ...more,
  }) as RunSummary
const step = (more: Partial<StepView> = {}) =>
  ({
    stepId: 'vote',
    agentType: 'coder',
    status: 'ballot-wait',
    attempt: 0,
    undoAttempts: 0,
    dependsOn: [],
    undoneBy: 'undoer',
    electorate: null,
    policy: null,
    ballotId: ballot,
    waitingOn: `ballot ${ballot}`,
    waitEndsAt: null,
    startedAt: null,
    percent: null,
    incidentId: null,
    reason: null,
    answeredBy: null,
    question: null,
    questionId: null,
    note: null,
    detail: null,
    ...more,
  }) as StepView
const detail = (more: Partial<RunSummary> = {}): RunDetail => ({
  run: run(more),
  transactionId: runId,
  joinedRunId: null,
  story: 'It waits.',
  standing: null,
  steps: [step()],
  ballots: [],
  at: 1,
  lastSeq: 1,
  moment: null,
  inputTokens: 0,
  outputTokens: 0,
  costMicroUsd: 0,
  traceId: null,
  compensated: [],
  cancel: null,
  actions: [],
  parent: null,
  children: null,
  undo: null,
  rerun: null,
  queue: null,
  heldBy: null,
  goodRunId: null,
  priority: null,
  fairnessKey: null,
  labels: null,
  erasedAt: null,
  locks: null,
})
const onRun = (tab: ReactNode, path: string, data: unknown, at = '/'): string =>
  html(
    createElement(RunValue, { value: { id: runId, topic: 'run', at: null, setAt: () => {}, moment: null, detail: detail() } }, tab),
    [['run', `/runs/${runId}/${path}`, data]],
    at,
  )
const cell = (key: string, more: Partial<RunSummary> = {}): string => html(columns.find(column => column.key === key)?.cell(run(more)))

describe('what the server names', () => {
  it('has the page of what is named', () =>
    expect(
      [`ballot ${ballot}`, `operation ${runId}`, 'dead letter 7 (step.execute.v1)', 'dead-letter/8', 'agent a/b'].map(
        text => placeOf(text)?.href,
      ),
    ).toEqual([`/consensus/${ballot}`, `/operations/${runId}`, '/dead-letters/m/7', '/dead-letters/m/8', '/agents/a%2Fb']))
  it('is led to by half a character, too', () => expect(placeOf('agent a\ud800b')?.href).toBe('/agents/a%EF%BF%BDb'))
  it('leads nowhere when a question or a name only speaks of it', () =>
    expect(
      [`an answer to 'q': see ballot ${ballot}`, `ballot ${ballot} and more`, 'ballot 7', 'a worker', 'the next attempt'].map(placeOf),
    ).toEqual([null, null, null, null, null]))
})
describe('a run that waits for a ballot', () => {
  it('leads from the list to itself, the ballot and its agents', () => {
    expect([linksOf(cell('run')), linksOf(cell('now')), linksOf(cell('agents'))]).toEqual([
      [`/runs/${runId}`],
      [`/consensus/${ballot}`],
      ['/agents/coder', '/agents/a%2Fb'],
    ])
    expect(linksOf(cell('now', { waitKind: 'person', waitsFor: `ballot ${ballot}` }))).toEqual([`/consensus/${ballot}`])
    expect(linksOf(cell('now', { waitKind: 'person', waitsFor: `an answer to 'q': ballot ${ballot}` }))).toEqual([])
    expect(nested(cell('run') + cell('now') + cell('agents'))).toBe(false)
  })
  it('leads to the ballot and the agents from beside the list and from its own page', () => {
    expect(
      linksOf(html(createElement(RunPeek, { id: runId, onClose: () => {} }), [[`run:${runId}`, `/runs/${runId}`, detail()]])),
    ).toContain('/agents/coder')
    expect(html(createElement(RunPage, { params: { id: runId } }), [[`run:${runId}`, `/runs/${runId}`, detail()]])).toMatch(
      new RegExp(`<a href="/consensus/${ballot}"[^>]*><bdi[^>]*>the ballot</bdi></a>`),
    )
    expect(
      linksOf(
        html(
          createElement(
            RunValue,
            { value: { id: runId, topic: 'run', at: null, setAt: () => {}, moment: null, detail: detail() } },
            createElement(StepDetail, { step: step() }),
          ),
        ),
      ),
    ).toEqual(['/agents/coder', `/consensus/${ballot}`, '/agents/undoer', `/consensus/${ballot}`])
  })
  it('leads to them from every list of its page', () => {
    const waits = {
      stuck: null,
      timers: [],
      deadLetters: [],
      rows: [
        { stepId: 'vote', kind: 'ballot', what: `ballot ${ballot}`, since: null, until: null, why: null },
        { stepId: 'late', kind: 'earlier-steps', what: 'agent smith', since: null, until: null, why: null },
      ],
      claims: [
        { stepId: 'x', attempt: 1, agentType: 'coder', owner: null, epoch: 1, crashes: 0, claimedAt: time, expiresAt: time, expired: true },
      ],
    } as RunWaits
    expect(linksOf(onRun(createElement(WaitsTab), 'waits', waits))).toEqual([`/consensus/${ballot}`, '/agents/coder'])
    const timeline = {
      from: time,
      to: time,
      now: time,
      ended: true,
      calls: null,
      lanes: [{ stepId: 'vote', agentType: 'coder', undo: false, status: 'pending', bars: [], critical: false, tookMs: 0, since: null }],
    } as Timeline
    expect(linksOf(onRun(createElement(TimelineTab), 'timeline', timeline))).toEqual([
      '/agents/coder',
      '/runs/0199aaaa-0000-7000-8000-000000000002/conversation?step=vote',
    ])
    const state = {
      status: 'running',
      reason: null,
      steps: [{ stepId: 'vote', status: 'ballot-wait', attempt: 0, undoAttempts: 0, reason: null, waitingOn: `ballot ${ballot}` }],
    } as StateChange['after']
    expect(
      linksOf(
        onRun(createElement(StateTab), 'state?seq=1', {
          seq: 1,
          at: time,
          event: 'ballot-opened',
          before: null,
          after: state,
          changes: [{ path: 'steps.vote.waitingOn', before: 'agent coder', after: `ballot ${ballot}` }],
        }),
      ),
    ).toEqual(['/agents/coder', `/consensus/${ballot}`, `/consensus/${ballot}`])
    const flow = {
      lanes: [],
      more: false,
      arrows: [
        {
          messageId: 'm',
          causationId: null,
          at: time,
          from: 'run',
          to: 'agent coder',
          contract: 'step.execute.v1',
          kind: 'work',
          stepId: 'vote',
          attempt: 1,
          seq: null,
          deadLetterId: 5,
          note: null,
        },
      ],
    } as MessageFlow
    expect(linksOf(onRun(createElement(MessagesTab), 'messages', flow, '/?message=m'))).toEqual(['/agents/coder', '/dead-letters/m/5'])
  })
  it('leads nowhere from what people and agents call themselves, or give as a reason', () => {
    const asked = {
      lanes: [],
      more: false,
      arrows: [
        {
          messageId: 'm',
          causationId: null,
          at: time,
          from: 'agent smith',
          to: 'run',
          contract: 'run.submit.v1',
          kind: 'control',
          stepId: null,
          attempt: null,
          seq: null,
          deadLetterId: null,
          note: null,
        },
      ],
    } as MessageFlow
    expect(linksOf(onRun(createElement(MessagesTab), 'messages', asked, '/?message=m'))).toEqual([])
    const state = {
      status: 'running',
      reason: null,
      steps: [{ stepId: 'vote', status: 'failed', attempt: 1, undoAttempts: 0, reason: `ballot ${ballot}`, waitingOn: null }],
    } as StateChange['after']
    expect(
      linksOf(
        onRun(createElement(StateTab), 'state?seq=1', {
          seq: 1,
          at: time,
          event: 'step-failed',
          before: null,
          after: state,
          changes: [{ path: 'steps.vote.reason', before: null, after: `ballot ${ballot}` }],
        }),
      ),
    ).toEqual([])
  })
  it('leads to what caused what', () => {
    const node = (id: string, kind: string, text: string | null = null) => ({
      id,
      kind,
      at: null,
      label: id,
      detail: text,
      status: null,
      stepId: null,
      seq: null,
    })
    const graph = {
      runId,
      transactionId: runId,
      more: false,
      nodes: [
        node('ballot:b', 'ballot', 'agent smith asked'),
        node('dead-letter:7', 'dead-letter'),
        node('step:vote', 'step', 'agent coder'),
        node('message:m', 'message'),
      ],
      edges: [
        { from: 'ballot:b', to: 'message:m', kind: 'caused' },
        { from: 'message:m', to: 'dead-letter:7', kind: 'parked' },
      ],
    } as CausalGraph
    const text = onRun(createElement(CausesTab), 'graph', graph)
    expect(linksOf(text)).toEqual(['/consensus/b', '/dead-letters/m/7', '/agents/coder', '/consensus/b'])
    expect(nested(text)).toBe(false)
  })
})
describe('other lists', () => {
  it('leads from what waits longest to ballot and agent', () => {
    const row = {
      runId,
      runName: 'refund',
      stepId: 'vote',
      agentType: 'coder',
      kind: 'ballot',
      what: `ballot ${ballot}`,
      since: time,
      until: null,
      count: 1,
    }
    const overview = {
      attention: [],
      runs: {},
      rates: { overMinutes: 5, startedPerMinute: 0, endedPerMinute: 0, failedPerMinute: 0 },
      typical: [],
      waits: [row],
    } as unknown as Overview
    expect(linksOf(html(createElement(OverviewPage), [['overview', '/overview', overview]])).slice(-3)).toEqual([
      `/runs/${runId}`,
      '/agents/coder',
      `/consensus/${ballot}`,
    ])
  })
  it('has no button in a link, however long its words are', () => {
    const title = 'x'.repeat(500)
    const attention = [
      { kind: 'question', severity: 'warn', title, detail: null, count: 1, since: time, until: null, href: `/runs/${runId}` },
    ]
    const operation = {
      id: 'o',
      kind: 'dead-letter.retry',
      status: 'done',
      total: 1,
      done: 1,
      failed: 0,
      skipped: 0,
      reason: null,
      by: 'ann',
      via: 'ui',
      createdAt: time,
      endedAt: time,
      select: null,
      items: [{ target: title, href: '/dead-letters/m/1', status: 'done', detail: null }],
      preview: null,
      commandLine: null,
    } as Operation
    const group = {
      fingerprint: 'f',
      title,
      reason: 'r',
      error: null,
      messageType: 'm',
      endpoint: 'e',
      direction: 'in',
      count: 1,
      firstAt: time,
      lastAt: time,
      spark: [],
      growing: false,
      repeats: 0,
    }
    const pages = [
      html(createElement(OverviewPage), [
        [
          'overview',
          '/overview',
          {
            attention,
            runs: {},
            rates: { overMinutes: 5, startedPerMinute: 0, endedPerMinute: 0, failedPerMinute: 0 },
            typical: [],
            waits: [],
          },
        ],
      ]),
      html(createElement(OperationPage, { params: { id: 'o' } }), [['operation:o', '/operations/o', operation]]),
      html(createElement(GroupsPage, { params: {} }), [['dead-letters', '/dead-letters/groups', { rows: [group], open: 1 }]]),
      html(
        createElement(ComparePage, { params: {} }),
        [[still, '/runs/compare?a=1&b=2', { a: run({ name: title }), b: run(), first: null, fields: [], steps: [] }]],
        '/?a=1&b=2',
      ),
    ]
    expect(pages.map(page => [page.includes('xxx'), nested(page)])).toEqual(pages.map(() => [true, false]))
  })
  it('leads from the audit to a ballot and a dead letter, and not to what a run is called', () => {
    const row = (id: number, target: string, more: Partial<AuditRow> = {}) =>
      ({
        id,
        at: time,
        actor: 'ann',
        via: 'ui',
        kind: 'k',
        target,
        runId: null,
        reason: null,
        outcome: 'done',
        detail: null,
        before: null,
        after: null,
        operationId: null,
        from: null,
        ...more,
      }) as AuditRow
    expect(
      linksOf(
        html(
          createElement(AuditTable, {
            rows: [
              row(1, `ballot ${ballot}`),
              row(2, 'dead letter 7 (x.v1)'),
              row(3, `operation ${runId}`, { operationId: runId }),
              row(4, `ballot ${runId}`, { runId }),
            ],
          }),
        ),
      ),
    ).toEqual([`/consensus/${ballot}`, '/dead-letters/m/7', `/operations/${runId}`, `/runs/${runId}`])
  })
  it('leads from the effects to those people resolved, and from there to the run’s', () => {
    const effect = {
      runId,
      runName: 'refund',
      stepId: 'pay',
      key: 'k',
      compensating: false,
      tool: 'pay@1',
      class: 'keyed',
      scope: 's',
      status: 'succeeded',
      calls: 1,
      createdAt: time,
      changedAt: time,
      questionId: null,
      resultExample: null,
      lastDetail: null,
    }
    const page = (path: string, at: string, rows: unknown[]) =>
      html(createElement(EffectsPage, { params: {} }), [['effects', path, { pages: [{ rows, next: null }], pageParams: [null] }]], at)
    expect(linksOf(page('/effects', '/', [effect]))).toEqual(['/audit?kind=effect.resolve', `/runs/${runId}/effects`])
    expect(page('/effects?status=succeeded&q=order+17', '/?status=succeeded&find=order+17', [effect])).toContain('refund')
    expect(page('/effects?q=x', '/?find=x', [])).toContain('No effect matches')
    const row = {
      id: 1,
      at: time,
      actor: 'ann',
      via: 'ui',
      kind: 'effect.resolve',
      target: 't',
      runId,
      reason: null,
      outcome: 'done',
      detail: null,
      before: null,
      after: null,
      operationId: null,
      from: null,
    } as AuditRow
    expect(linksOf(html(createElement(AuditTable, { rows: [row] })))).toEqual([`/runs/${runId}/effects`])
  })
  it('leads from a comparison and from an operation on many', () => {
    const fields = [{ field: 'agentType', a: 'coder', b: 'writer' }]
    const comparison: RunComparison = {
      a: run(),
      b: run(),
      first: null,
      fields: [],
      steps: [{ stepId: 'vote', inA: true, inB: true, same: false, fields, values: null, more: null, partial: null }],
    }
    expect(
      linksOf(html(createElement(ComparePage, { params: {} }), [[still, '/runs/compare?a=1&b=2', comparison]], '/?a=1&b=2')).slice(-2),
    ).toEqual(['/agents/coder', '/agents/writer'])
    const operation = {
      id: 'o',
      kind: 'dead-letter.retry',
      status: 'done',
      total: 0,
      done: 0,
      failed: 0,
      skipped: 0,
      reason: null,
      by: 'ann',
      via: 'ui',
      createdAt: time,
      endedAt: time,
      select: { run: runId, group: 'f g' },
      items: [],
      preview: null,
      commandLine: null,
    } as Operation
    expect(
      linksOf(html(createElement(OperationPage, { params: { id: 'o' } }), [['operation:o', '/operations/o', operation]])).slice(-2),
    ).toEqual([`/runs/${runId}`, '/dead-letters/f%20g'])
    // The server names what was not asked for, too.
    const chosen = {
      ...operation,
      select: { query: 'name:refund', run: null, group: null, reason: null, type: null, asOf: null },
    } as unknown as Operation
    const text = html(createElement(OperationPage, { params: { id: 'o' } }), [['operation:o', '/operations/o', chosen]])
    expect([text.includes('name:refund'), text.includes('null')]).toEqual([true, false])
  })
})

const textOf = (markup: string): string => markup.replaceAll(/<[^>]*>/g, ' ').replaceAll(/ +/g, ' ')
const after = (seconds: number): string => new Date(Date.parse(time) + seconds * 1_000).toISOString()

it('lists the acts that a run has left standing, and offers a reversal by hand for those of a step', () => {
  const act = { runId, stepId: 'pay', scope: '', inDoubt: false, mayBeReversed: false }
  const standing = [
    { ...act, key: 'a', tool: 'wire@1' },
    { ...act, key: 'b', tool: 'shared record', scope: 'seats' },
    { ...act, key: 'c', tool: 'work that still runs', runId: ballot, stepId: '' },
  ]
  const value = { id: runId, topic: 'run', at: null, setAt: () => {}, moment: null, detail: { ...detail(), standing } }
  const rows = html(createElement(RunValue, { value }, createElement(RemainingEffects)), []).match(/<li>.*?<\/li>/g) ?? []
  expect(rows.map(row => textOf(row).trim())).toEqual([
    'wire@1 in step pay Reversed by hand…',
    'shared record in step pay: seats Reversed by hand…',
    'work that still runs in a child run',
  ])
})

describe('a suspended run', () => {
  const stop = 'the end of a stop by ana: provider incident'
  const page = (more: Partial<RunSummary>) =>
    html(createElement(RunPage, { params: { id: runId } }), [[`run:${runId}`, `/runs/${runId}`, detail(more)]])
  const ofStep = (more: Partial<StepView>) =>
    onRun(createElement(StepDetail, { step: step({ status: 'dispatched', ballotId: null, undoneBy: null, ...more }) }), '', null)

  it('names its suspension in the list, also while it compensates', () => {
    const kinds = ['paused', 'sleep', 'backoff', 'child-runs', 'no-compatible-worker', 'budget', 'backend', 'lock', 'constructor']
    expect(kinds.map(waitKind => textOf(cell('state', { waitKind } as RunSummary)).trim())).toEqual([
      'Paused',
      'Sleeping',
      'Backoff',
      'Waiting for child runs',
      'No compatible worker',
      'Over budget',
      'Waiting for a backend',
      'Waiting for a lock',
      'Suspended',
    ])
    expect(cell('state', { status: 'compensating', waitKind: 'paused', waitsFor: stop })).toMatch(/provider incident.*Paused/)
  })
  it('says who paused it and why, without a countdown to its deadline', () => {
    const text = textOf(page({ waitKind: 'paused', waitsFor: stop, waitEndsAt: time }))
    expect(text).toContain('Paused')
    expect(text).toContain(`Waiting for ${stop} Started`)
  })
  it('says when its sleep ends', () =>
    expect(textOf(page({ waitKind: 'sleep', waitsFor: 'the end of its sleep', waitEndsAt: time }))).toMatch(/Sleeping until 202\d-/))
  it('never makes a link of what a worker wrote', () => {
    const wait = { waitKind: 'backoff', waitsFor: 'agent smith', waitingOn: 'agent smith' } as const
    const steps = [{ stepId: 'vote', status: 'dispatched', attempt: 1, undoAttempts: 0, reason: null, waitingOn: 'agent smith' }]
    const state = { status: 'running', reason: null, steps }
    const changes = [{ path: 'steps.vote.waitingOn', before: null, after: 'agent smith' }]
    const history = onRun(createElement(StateTab), 'state?seq=1', {
      seq: 1,
      at: time,
      event: 'step-suspended',
      before: state,
      after: state,
      changes,
    })
    for (const markup of [cell('now', wait), page(wait), ofStep(wait), history]) {
      expect(markup).toContain('agent smith')
      expect(linksOf(markup)).not.toContain('/agents/smith')
    }
  })
  it('separates the run time, queue time and suspended time of a step', () =>
    expect(textOf(ofStep({ waitKind: 'paused', workedMs: 1_000, waitedMs: 2_000, suspendedMs: 3_000 }))).toMatch(
      /Paused .*Run time 1.0 s Queue time 2.0 s Suspended time 3.0 s/,
    ))
  it('labels suspended bars and totals them apart from work and queue time', () => {
    const bar = (kind: string, seq: number, from: number, to: number | null, more = {}) => ({
      kind,
      seq,
      from: after(from),
      to: to === null ? null : after(to),
      attempt: 1,
      outcome: to === null ? 'open' : 'done',
      detail: null,
      ballotId: null,
      ...more,
    })
    const bars = [
      bar('work', 1, 0, 1),
      bar('suspended', 2, 1, 6, { reason: 'child-runs', detail: 'run child' }),
      bar('queue', 3, 6, 8),
      bar('work', 3, 8, 10),
      bar('suspended', 4, 10, null, { reason: 'paused', detail: stop }),
    ]
    const lanes = [{ stepId: 'vote', agentType: 'coder', undo: false, status: 'dispatched', bars, tookMs: 3_000, since: null }]
    const markup = html(
      createElement(
        RunValue,
        { value: { id: runId, topic: 'run', at: null, setAt: () => {}, moment: after(12), detail: detail() } },
        createElement(TimelineTab),
      ),
      [['run', `/runs/${runId}/timeline`, { from: time, to: after(12), now: after(12), ended: true, lanes }]],
      '/?event=4',
    )
    expect(markup).toContain('title="vote: Waiting for child runs, ended, 5.0 s, waited for run child"')
    expect(markup).toContain(`title="vote: Paused, ongoing, waits for ${stop}"`)
    expect(markup).toContain('aria-label="Paused"')
    expect(markup).toMatch(/<i [^>]*data-kind="suspended"/)
    expect(markup).not.toContain('↻')
    expect(textOf(markup)).toContain('Total run time 3.0 s Total queue time 2.0 s Total suspended time 7.0 s')
  })
  it('is not counted as running on the overview', () => {
    const overview = {
      attention: [],
      runs: { running: 5 },
      rates: { startedPerMinute: 0, endedPerMinute: 0, failedPerMinute: 0 },
      waits: [],
      typical: [],
    }
    const counted = (query: string, total: number) =>
      ['overview', `/runs/count?q=${encodeURIComponent(query)}`, { total, more: false }] as const
    const markup = html(createElement(OverviewPage), [
      ['overview', '/overview', overview],
      counted('status:running waits:person', 1),
      counted('status:running -waits:person waits:paused,sleep,backoff,child-runs,no-compatible-worker,budget,backend,lock,message', 3),
    ])
    expect(textOf(markup)).toContain('1 Running 1 Awaiting input 3 Suspended')
  })
})
describe('an agent type', () => {
  const agent = { agentType: 'coder', owner: 'shop', alive: 1, waiting: 0, suspended: 7, builds: [], contracts: [], instances: [] }
  const pages = (covers: string) =>
    [AgentsPage, AgentPage].map(Page =>
      html(createElement(Page, { params: { type: 'coder' } }), [
        ['agents', '/agents', { rows: [agent] }],
        ['stops', '/stops', { rows: [{ covers, setBy: 'ana', note: 'provider incident' }] }],
      ]),
    )
  it('is paused by a stop of itself, its owner or everything, and by no other', () => {
    for (const markup of ['agent:coder', 'owner:shop', 'everything'].flatMap(pages)) {
      expect(textOf(markup)).toMatch(/Paused .*by ana: provider incident/)
      expect(markup).not.toContain('Online')
    }
    for (const markup of ['agent:coder2', 'tool:coder', 'tenant:shop'].flatMap(pages)) expect(markup).toContain('Online')
  })
  it('shows how many of its steps are suspended', () => {
    const [list = '', page = ''] = pages('tool:mail')
    expect(list).toMatch(/data-label="Suspended"[^>]*>7</)
    expect(textOf(page)).toContain('Suspended steps 7')
  })
})
describe('money', () => {
  const spend = (microUsd: number, calls: number, unknownCalls = 0, estimatedCalls = 0) =>
    ({ microUsd, tokens: 10, calls, unknownCalls, estimatedCalls, isPartial: unknownCalls > 0 }) as Spend
  const page = (shown: RunDetail) => html(createElement(RunPage, { params: { id: runId } }), [[`run:${runId}`, `/runs/${runId}`, shown]])
  const budget = 'agent:coder/day'

  it('of a run is its total beside its own cost', () => {
    const costs = { ownCost: spend(610_000, 1), totalCost: spend(4_240_000, 5, 1) }
    expect(textOf(page(detail(costs)))).toContain('Total cost at least $4.24 Own cost $0.61')
    expect([cell('cost', costs), cell('own-cost', costs)].map(markup => textOf(markup).trim())).toEqual(['≥ $4.24', '$0.61'])
  })
  it('is never $0.00 when it is unknown', () =>
    expect(
      [spend(0, 1, 1), spend(50_000, 1, 0, 1), spend(0, 1), null].map(sum =>
        textOf(cell('cost', { tokens: 10, ownCost: sum, totalCost: sum })).trim(),
      ),
    ).toEqual(['unknown', '≈ $0.05', '$0.00', 'unknown']))
  it('that holds a run leads from its page to the decision', () => {
    const markup = page({ ...detail({ waitKind: 'budget', waitsFor: `a raise of budget ${budget}` }), heldBy: [budget] })
    expect(textOf(markup)).toContain(`Held by a budget: the run waits for a raise of budget ${budget}`)
    const held = (budgetId: string) => ({
      id: `budget:${budgetId}:1`,
      kind: 'budget',
      since: time,
      runId: null,
      agentType: 'coder',
      budget: { budgetId, message: `${budgetId} is used up`, heldSteps: 3 },
    })
    const link = linksOf(markup).find(href => href.startsWith('/decisions'))
    const inbox = html(
      createElement(DecisionsPage, { params: {} }),
      [
        ['overview', '/decisions', { pages: [{ rows: [held('team:a/day'), held(budget)], total: 2, next: null }], pageParams: [null] }],
        ['overview', `/decisions?id=${encodeURIComponent(`budget:${budget}`)}`, { rows: [held(budget)], total: 1 }],
      ],
      link,
    )
    expect(textOf(inbox)).toMatch(/agent:coder.day is used up.*Held steps 3.*Raise budget….*Cancel held runs…/)
  })
  it('is broken down with a total, the unlisted rest and the budgets', () => {
    const rows = [
      { key: 'payments', spend: spend(3_000_000, 3) },
      { key: null, spend: spend(0, 1, 1) },
    ]
    const used = { id: budget, mode: 'hold', runId: null, limitMicroUsd: 5_000_000, spentMicroUsd: 4_000_000, unknownCalls: 1 }
    const text = textOf(
      html(
        createElement(SpendPage),
        [
          ['spend', '/spend?by=team&days=30', { by: 'team', total: spend(4_000_000, 5, 1), rows, rest: spend(1_000_000, 1) }],
          ['spend', '/budgets', { rows: [used] }],
        ],
        '/spend?by=team&days=30',
      ),
    )
    expect(text).toMatch(/Total at least \$4.00.*payments 3 10 \$3.00 75 % None 1 10 unknown – All others 1 10 \$1.00 25 %/)
    expect(text).toContain('at least $4.00 of $5.00')
  })
})
describe('a backend', () => {
  const idle = { name: 'openai', team: null, state: 'idle', limits: null, learnedLimit: null, pausedUntil: null, inFlight: 0, waiting: 0 }
  const quiet = { ...idle, recentCalls: 0, errorRate: null, refusalRate: null, rejectionRate: null, openBreakers: [], versions: [] }
  const page = (...rows: object[]) =>
    html(createElement(BackendsPage), [['backends', '/backends', { rows: rows.map(row => ({ ...quiet, ...row })) }]])

  it('shows its limits, load, rates, breakers and versions, with problems first', () => {
    const open = {
      team: 'red',
      state: 'open',
      limits: { concurrency: 40, callsPerMinute: null, tokensPerMinute: 2_000_000, slowAfterMs: null, weights: { red: 3, blue: 2 } },
      learnedLimit: 18,
      inFlight: 1,
      waiting: 1_200,
      errorRate: 0.5,
      refusalRate: 0.001,
      rejectionRate: 0,
      openBreakers: [{ signal: 'errors', openUntil: time, openedAt: time, description: 'Calls fail.' }],
      versions: [{ model: 'large', version: 'large-2', since: time, previous: 'large-1' }],
    }
    const text = textOf(page({ name: 'a-first' }, open))
    expect(text).toMatch(
      /Breaker open openai Calls fail. Opened .* Next probe from .* Reset….* red 40 in flight 2,000,000 tokens.min weight 3 18 1 1,200 50 % &lt; 1 % 0 %/,
    )
    expect(text).toMatch(/large-2 for large since 202\d-.*, previously large-1 Idle a-first – not declared – – – – – – –/)
  })
  it('shows a refused key before the healthy backends', () => {
    const fault = { cause: 'key-refused', since: time, seenAt: time, description: 'The provider refuses the key.' }
    expect(textOf(page({ name: 'a-first', state: 'ok' }, { state: 'key-refused', fault }))).toMatch(
      /Key refused openai The provider refuses the key. First seen .* Reset….* OK a-first/,
    )
  })
  it('keeps what a team wrote as text', () => {
    const text = '<a href="//example.org">\u202e</a>'
    const markup = page({
      name: text,
      team: 'constructor',
      state: 'constructor',
      limits: { concurrency: -1, callsPerMinute: null, tokensPerMinute: 2 ** 63, slowAfterMs: -9e14, weights: {} },
      pausedUntil: '9999-12-31T23:59:59.9999999+00:00',
      openBreakers: [{ signal: 'quality', openUntil: time, openedAt: '0001-01-01T00:00:00+00:00', description: text }],
      versions: [{ model: text, version: text, since: time, previous: text }],
    })
    expect(linksOf(markup)).toEqual(['/runs?q=waits%3Abackend'])
    expect(textOf(markup)).not.toMatch(/\u202e|NaN|weight/)
  })
  it('is explained while there is none', () => expect(textOf(page())).toContain('No backend is in use'))
})

describe('the registry', () => {
  const period = { since: time, completeSince: time, countedUntil: time, caveat: 'Counts are complete from today.' }
  it('leads from a tool to its users, whatever its name, and says what is wrong with it', () => {
    const tool = { kind: 'tool', name: 'mcp:a/<b>&c', owners: [], effectClasses: ['pure'], declaredBy: [], calledBy: ['coder'], uses: 3 }
    const rows = [{ ...tool, lastUsedAt: time, findings: ['no-owner', 'undeclared'], isOrphan: true }]
    const text = html(createElement(RegistryPage), [[still, '/registry?days=7', { period, rows, isTruncated: false }]])
    expect(linksOf(text)).toEqual(['/registry/users?kind=tool&amp;name=mcp%3Aa%2F%3Cb%3E%26c', '/agents/coder'])
    for (const words of ['no owner', 'not declared', period.caveat]) expect(text).toContain(words)
    expect(text).not.toContain('<b>')
    expect(nested(text)).toBe(false)
  })
  it('names the users, and the sum of those beyond the limit', () => {
    const row = { tenant: 'red', runName: 'ticket', requester: 'ann', agentType: 'coder', startedBy: null, uses: 3, lastUsedAt: time }
    const report = {
      kind: 'model',
      name: 'large',
      period,
      uses: 6,
      rows: [row, { ...row, runName: null, requester: null }],
      isTruncated: false,
    }
    const text = html(
      createElement(UsersPage),
      [[still, '/registry/users?kind=model&name=large&days=7', report]],
      '/?kind=model&name=large',
    )
    for (const words of ['ticket', 'ann', 'All others', '6 uses']) expect(text).toContain(words)
  })
})

describe('a queued run', () => {
  const page = (shown: RunDetail) => html(createElement(RunPage, { params: { id: runId } }), [[`run:${runId}`, `/runs/${runId}`, shown]])

  it('leads from its page to the runs that hold the places, and shows its key as text', () => {
    const queue = { name: 'key:import/default/<b>', limit: 'key:import/*', atOnce: 1, running: 1, waiting: 2, holders: [ballot] }
    const markup = page({ ...detail({ waitKind: 'concurrency-limit', waitsFor: 'a place under the concurrency limit' }), queue })
    expect(linksOf(markup)).toContain(`/runs/${ballot}`)
    expect(textOf(markup)).toMatch(/behind 1 running and 2 waiting runs/)
    expect(markup).toContain('key:import/default/&lt;b&gt;')
  })
})
