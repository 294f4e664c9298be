import { useQueryClient } from '@tanstack/react-query'
import { Suspense, useEffect, useState, type ComponentType } from 'react'
import { Link, useLocation } from 'wouter'
import { apiUrl } from '../api/client'
import { hasRole, still, useApi, useMe } from '../api/queries'
import type { RunDetail } from '../api/types'
import { ActionButton } from '../operations/ActionButton'
import { Boundary } from '../app/Boundary'
import { decidedBy } from '../ballots/labels'
import { Button } from '../ui/Button'
import { runChoices } from '../stops/choices'
import { StopButton } from '../stops/StopButton'
import { Chip, Tag } from '../ui/Chip'
import control from '../ui/control.module.css'
import { chunk } from '../ui/chunk'
import { Id } from '../ui/Copy'
import { Erased } from '../ui/Erased'
import { compact, count, withShortIds } from '../ui/format'
import { Icon } from '../ui/Icon'
import { Linked } from '../ui/Linked'
import { isSuspension, isTimed, runMark, suspensionMarks } from '../ui/marks'
import { Menu, menuItem } from '../ui/Menu'
import { Facts, Page } from '../ui/Page'
import { revealedText } from '../ui/revealed'
import { costFacts } from '../ui/runCost'
import { When } from '../ui/Time'
import { TraceId } from '../ui/TraceId'
import { Untrusted } from '../ui/Untrusted'
import { useParams } from '../ui/urlState'
import { Loading, View } from '../ui/View'
import { AuditTab } from './AuditTab'
import { FailedCalls } from './CallLanes'
import { Cancelled } from './Cancelled'
import { CausesTab } from './CausesTab'
import { Chain } from './Chain'
import { asOf, RunValue, useRun } from './context'
import { ConversationTab } from './ConversationTab'
import { EffectsTab } from './EffectsTab'
import { opensOnTranscript } from './firstView'
import { HeldBy } from './HeldBy'
import { LiveTextTab } from './LiveTextTab'
import { LockWaits } from './LockWaits'
import { QueueWait } from './QueueWait'
import { CompareWithGood, Marks } from './Marks'
import { MessagesTab } from './MessagesTab'
import { Left, Took } from './Moment'
import { PayloadsTab } from './PayloadsTab'
import { Questions } from './Questions'
import { RemainingEffects } from './RemainingEffects'
import { ReplayExport } from './ReplayExport'
import { Reruns } from './Reruns'
import css from './run.module.css'
import { Slider } from './Slider'
import { StateTab } from './StateTab'
import { TimelineTab } from './TimelineTab'
import { VotesTab } from './VotesTab'
import { WaitsTab } from './WaitsTab'
import { votedDown, waitsFor } from './labels'

const GraphTab = chunk(async () => (await import('./GraphTab')).GraphTab)

/** What is done to the run itself, and not to something of it. */
const ofRun: ReadonlySet<string> = new Set(['run.cancel', 'run.undo', 'run.continue', 'run.again'])

interface RunView {
  key: string
  name: string
  Content: ComponentType
}
const timeline: RunView = { key: 'timeline', name: 'Timeline', Content: TimelineTab }

/** Five tabs, each with one or more views. The key of a view is the last segment of its address. */
const tabs: readonly { name: string; views: readonly [RunView, ...RunView[]] }[] = [
  {
    name: 'Trace',
    views: [timeline, { key: 'graph', name: 'Graph', Content: GraphTab }, { key: 'waits', name: 'Waits', Content: WaitsTab }],
  },
  {
    name: 'Conversation',
    views: [
      { key: 'conversation', name: 'Transcript', Content: ConversationTab },
      { key: 'text', name: 'Live text', Content: LiveTextTab },
    ],
  },
  {
    name: 'Effects',
    views: [
      { key: 'effects', name: 'Effects', Content: EffectsTab },
      { key: 'votes', name: 'Ballots', Content: VotesTab },
    ],
  },
  { name: 'Data', views: [{ key: 'payloads', name: 'Data', Content: PayloadsTab }] },
  {
    name: 'History',
    views: [
      { key: 'state', name: 'Events', Content: StateTab },
      { key: 'messages', name: 'Messages', Content: MessagesTab },
      { key: 'causes', name: 'Causes', Content: CausesTab },
      { key: 'audit', name: 'Audit log', Content: AuditTab },
    ],
  },
]

const Tabs = ({ view }: { view: RunView }) => {
  const { id, at, detail } = useRun()
  const href = ({ key }: RunView) => asOf(`/runs/${id}${key === 'timeline' && detail.run.steps !== 1 ? '' : `/${key}`}`, at)
  const current = tabs.find(tab => tab.views.includes(view))
  const views = current?.views.filter(one => one.key !== 'votes' || one === view || detail.ballots.length > 0) ?? []
  return (
    <div className={css.bar}>
      <nav className={control.tabs} aria-label="Tabs of the run">
        {tabs.map(tab => (
          <Link
            key={tab.name}
            href={href(tab.views[0])}
            aria-current={tab === current ? 'page' : undefined}
            data-testid={`tab-${tab.name.toLowerCase()}`}
          >
            {tab.name}
          </Link>
        ))}
      </nav>
      {views.length > 1 && (
        <nav className={css.views} aria-label={`Views of ${current?.name}`}>
          {views.map(one => (
            <Link key={one.key} href={href(one)} aria-current={one === view ? 'page' : undefined} data-testid={`to-${one.key}`}>
              {one.name}
            </Link>
          ))}
        </nav>
      )}
      <Slider last={detail.lastSeq} />
    </div>
  )
}

const Head = ({ detail }: { detail: RunDetail }) => {
  const { run } = detail
  const down = votedDown(detail)
  // On a phone the facts are collapsed, so that the timeline is on the first screen.
  const [expanded, setExpanded] = useState(false)
  const conversation = detail.labels?.find(label => label.startsWith('conversation='))
  return (
    <>
      {detail.erasedAt && <Erased what="run" at={detail.erasedAt} />}
      <p className={css.story}>
        <Untrusted text={run.waitKind === 'budget' ? withShortIds(detail.story) : detail.story} />
      </p>
      {down ? (
        <p className={css.why}>
          {decidedBy(down).replace(/^./, first => first.toUpperCase())} decided{' '}
          <strong>{down.option === null ? 'against all options' : <Untrusted text={down.option} line />}</strong>, so{' '}
          <Untrusted text={run.failedStep} line /> was not carried out. <Link href={`/consensus/${down.ballotId}`}>Open the ballot</Link>
        </p>
      ) : (
        run.failedDetail && (
          <p className={css.why}>
            <span className="muted">
              {run.reason === 'LOCK_TIMEOUT' ? (
                <>The step lost its locks: </>
              ) : (
                <>The agent of {run.failedStep === null ? 'a step' : <Untrusted text={run.failedStep} />} reported: </>
              )}
            </span>
            <Untrusted text={run.failedDetail} />
          </p>
        )
      )}
      {detail.cancel && <Cancelled cancel={detail.cancel} />}
      {detail.undo && <Cancelled cancel={detail.undo} what="Compensation" />}
      {run.stuck && (
        <p className={css.stuck}>
          <Icon name="warn" />
          <span>
            <strong>Stuck: </strong>
            <Untrusted text={run.stuck} />
          </span>
        </p>
      )}
      {detail.heldBy?.map(budget => (
        <HeldBy key={budget} budget={budget} />
      ))}
      {detail.moment === null && detail.steps.some(step => step.waitKind === 'lock') && <LockWaits />}
      {detail.queue && <QueueWait queue={detail.queue} />}
      {detail.parent && (
        <p className={css.parent}>
          <span className="muted">{detail.parent.call === null ? 'Submitted by' : 'Parent run'}: </span>
          <Link href={`/runs/${detail.parent.runId}`}>
            <Untrusted text={detail.parent.name} line />
          </Link>{' '}
          (<Untrusted text={detail.parent.stepId} line />)
        </p>
      )}
      <Chain />
      <Reruns />
      <RemainingEffects />
      <Marks />
      <div className={`row ${css.hints}`}>
        <FailedCalls />
        <CompareWithGood />
        <Button
          small
          look="quiet"
          icon={expanded ? 'up' : 'down'}
          className={css.factsToggle}
          aria-expanded={expanded}
          onClick={() => setExpanded(!expanded)}
        >
          Details
        </Button>
      </div>
      <div className={css.facts} data-expanded={expanded || undefined}>
        <Facts
          items={[
            run.failedStep !== null && [
              'Failed at',
              <strong>
                <Untrusted text={run.failedStep} line />
              </strong>,
            ],
            run.waitsFor !== null &&
              !(run.waitKind === 'budget' && detail.heldBy?.length) &&
              run.endedAt === null && [
                'Waiting for',
                <>
                  <span title={revealedText(run.waitsFor).slice(0, 400)}>
                    <Linked
                      text={run.waitsFor}
                      kind={run.waitKind}
                      words={waitsFor(run) ?? ''}
                      line={!isSuspension(run.waitKind)}
                      max={200}
                    />
                  </span>
                  {run.waitEndsAt && isTimed(run.waitKind) && (
                    <span className="muted">
                      {' '}
                      · <Left at={run.waitEndsAt} />
                    </span>
                  )}
                </>,
              ],
            ['Started', <When at={run.startedAt} />],
            ['Duration', <Took from={run.startedAt} to={run.endedAt} />],
            run.deadlineAt !== null && run.endedAt === null && ['Deadline', <Left at={run.deadlineAt} />],
            ['Steps', `${run.stepsDone} of ${run.steps}`],
            ['Retries', count(run.retries)],
            ...costFacts(run),
            [
              'Tokens',
              <span title={`${count(detail.inputTokens)} in, ${count(detail.outputTokens)} out`}>
                {compact(detail.inputTokens)} in · {compact(detail.outputTokens)} out
              </span>,
            ],
            ['Requester', <Untrusted text={run.requester} line />],

            ['Tenant', <Untrusted text={run.tenant} line />],
            !!detail.priority && detail.priority !== 'normal' && ['Priority', <Untrusted text={detail.priority} line />],
            !!detail.fairnessKey && ['Fairness key', <Untrusted text={detail.fairnessKey} line />],
            !!conversation && ['Conversation', <Link href={runsWithLabel(conversation)}>All turns</Link>],
            !!detail.labels?.length && [
              'Labels',
              <>
                {detail.labels.map(label => (
                  <div key={label}>
                    <Link href={runsWithLabel(label)}>
                      <Untrusted text={label} line />
                    </Link>
                  </div>
                ))}
              </>,
            ],
            !!detail.locks?.length && ['Locks', <Untrusted text={detail.locks.join(', ')} line />],
            detail.joinedRunId !== null && ['Joined', <Link href={`/runs/${detail.joinedRunId}`}>another run</Link>],
            detail.traceId !== null && ['Trace', <TraceId id={detail.traceId} />],
            detail.compensated.length > 0 && ['Compensated', <Untrusted text={detail.compensated.join(', ')} line />],
          ]}
        />
      </div>
      <Questions detail={detail} />
    </>
  )
}

export const RunPage = ({ params }: { params: Record<string, string | undefined> }) => {
  const id = params.id ?? ''
  const [search, set] = useParams()
  const atText = search.get('at')
  const at = atText !== null && /^\d+$/.test(atText) ? Number(atText) : null
  const topic = `run:${id}`
  const query = useApi<RunDetail>(topic, asOf(`/runs/${id}`, at), { keep: true })
  // The answer has another id for a submission that has joined a run. Only kept data can belong to the previous page.
  const detail = query.isPlaceholderData && query.data.run.runId !== id ? undefined : query.data
  const { data: me } = useMe()
  // The first view is chosen once, so that a live update does not replace what somebody is reading.
  const [first, setFirst] = useState<{ id: string; key: string }>()
  if (detail && me && first?.id !== id)
    setFirst({ id, key: opensOnTranscript(detail.run, search, hasRole(me, 'payload-reader')) ? 'conversation' : 'timeline' })
  const view = tabs.flatMap(tab => tab.views).find(({ key }) => key === (params.tab ?? first?.key)) ?? timeline
  const name = detail ? revealedText([detail.run.title, detail.run.name].filter(Boolean).join(' · ')) : 'Run'
  const [, navigate] = useLocation()
  const ownId = detail?.run.runId ?? id
  const rest = `${params.tab ? `/${params.tab}` : ''}${search.size > 0 ? `?${search}` : ''}`
  // Live updates and actions need the run's own id.
  useEffect(() => {
    if (ownId !== id) navigate(`/runs/${ownId}${rest}`, { replace: true })
  }, [id, navigate, ownId, rest])
  const erasedAt = detail?.erasedAt
  const client = useQueryClient()
  // Payloads are read only once, so the page still has them after another person has erased the run.
  useEffect(() => {
    if (erasedAt)
      void client.resetQueries({
        queryKey: [still],
        predicate: ({ queryKey, state }) => state.data !== undefined && String(queryKey[1]).includes(id),
      })
  }, [client, erasedAt, id])

  return (
    <Page
      title={detail ? `${name} · ${view.name}` : 'Run'}
      heading={detail ? <Untrusted text={detail.run.name} /> : 'Run'}
      crumbs={[{ href: '/runs', text: 'Runs' }]}
      note={
        detail && (
          <>
            {detail.run.title && (
              <strong className={css.scope}>
                <Untrusted text={detail.run.title} line />
              </strong>
            )}
            <Chip mark={runMark(detail.run)} />
            {runMark(detail.run) === suspensionMarks.sleep && detail.run.waitEndsAt && (
              <span>
                until <When at={detail.run.waitEndsAt} />
              </span>
            )}
            {at !== null && <Tag tone="warn">as of event {at}</Tag>}
            <Id id={id} what="run id" full />
          </>
        )
      }
      actions={
        detail && (
          <>
            <Menu label="Export" icon="download">
              <a
                className={menuItem}
                href={apiUrl(`/runs/${id}/export`)}
                download={`run-${id}.json`}
                title="Download all data of the run as JSON"
                data-testid="export"
              >
                <Icon name="download" />
                Export as JSON
              </a>
              {!erasedAt && <ReplayExport id={id} />}
            </Menu>
            {detail.run.endedAt === null && <StopButton choices={runChoices(id)} />}
            {detail.actions
              .filter(offer => ofRun.has(offer.kind) || offer.kind === 'dead-letter.retry')
              .filter(offer => offer.enabled || offer.kind !== 'run.cancel' || detail.run.endedAt === null)
              .map(offer => (
                <ActionButton
                  key={offer.kind}
                  offer={offer}
                  label={offer.kind === 'dead-letter.retry' ? 'Retry dead letters…' : undefined}
                  intent={
                    ofRun.has(offer.kind)
                      ? {
                          kind: offer.kind,
                          targets: [{ run: id }],
                          ...(offer.kind === 'run.again' && { run: detail }),
                          about: (
                            <>
                              <strong>
                                <Untrusted text={detail.run.name} line />
                              </strong>{' '}
                              <Untrusted text={detail.run.title} line none="" />
                            </>
                          ),
                        }
                      : { kind: offer.kind, select: { run: id } }
                  }
                />
              ))}
            {detail.run.endedAt !== null && at === null && !erasedAt && (
              <ActionButton intent={{ kind: 'run.erase', targets: [{ run: id }] }} />
            )}
          </>
        )
      }
    >
      <View query={{ ...query, data: detail }} what="this run" rows={10}>
        {data => (
          <RunValue
            value={{ id, topic, at, setAt: seq => set({ at: seq === null ? null : String(seq) }), moment: data.moment, detail: data }}
          >
            <div className="stack" data-page-copy={id}>
              <Head detail={data} />
              <Tabs view={view} />
              <div data-testid={`view-${view.key}`}>
                <Boundary at={view.key}>
                  <Suspense fallback={<Loading />}>
                    <view.Content key={erasedAt} />
                  </Suspense>
                </Boundary>
              </div>
            </div>
          </RunValue>
        )}
      </View>
    </Page>
  )
}

function runsWithLabel(label: string) {
  return `/runs?q=${encodeURIComponent(`label:"${label}"`)}`
}
