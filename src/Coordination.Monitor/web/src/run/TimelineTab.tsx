import { useMemo, useState } from 'react'
import { Link } from 'wouter'
import { useApi } from '../api/queries'
import type { Timeline, TimelineBar, TimelineLane } from '../api/types'
import { Glyph, Tag } from '../ui/Chip'
import control from '../ui/control.module.css'
import { duration, plural } from '../ui/format'
import { Icon } from '../ui/Icon'
import { AgentLink } from '../ui/Linked'
import { stepMark, suspensionMark, words } from '../ui/marks'
import { usePrefs } from '../ui/prefs'
import { revealedText } from '../ui/revealed'
import { Table } from '../ui/Table'
import { useNow } from '../ui/ticker'
import { When } from '../ui/Time'
import { TwinToggle } from '../ui/Twin'
import { Untrusted } from '../ui/Untrusted'
import { useParams } from '../ui/urlState'
import { Empty, View } from '../ui/View'
import { ChildRuns, MoreChildRuns } from './ChildRuns'
import { CallLanes, CallsAsText, CallsToggle } from './CallLanes'
import { StepChildren } from './ChildLanes'
import { asOf, transcriptHref, useRun } from './context'
import { Took } from './Moment'
import { NotExecuted } from './Reruns'
import css from './run.module.css'
import side from './step.module.css'
import { StepPanel } from './StepPanel'
import { isCleanUp, lanesOf, placeTimeline, worked, type LaneFilter, type Placed, type PlacedBar } from './timelineLayout'
import { barDetail, barOutcome, barPhase } from './labels'

const filters: readonly (readonly [LaneFilter, string])[] = [
  ['all', 'All'],
  ['active', 'Active'],
  ['failed', 'Failed'],
  ['waits', 'Waiting'],
]
interface TextRow {
  lane: TimelineLane
  bar: TimelineBar | null
}

const barName = (step: string, bar: TimelineBar): string =>
  [
    `${revealedText(step)}: ${barPhase(bar)}`,
    bar.attempt !== null && bar.attempt > 1 && `attempt ${bar.attempt}`,
    barOutcome(bar),
    bar.to && duration(Date.parse(bar.to) - Date.parse(bar.from)),
    bar.kind === 'suspended' && revealedText(barDetail(bar)?.slice(0, 400) ?? ''),
  ]
    .filter(Boolean)
    .join(', ')

/** Behind a folded wait marks lie closer than their names can tell apart: then only the first of them has one. */
const tickName = (tick: Placed['ticks'][number], before?: Placed['ticks'][number]): string => {
  const name = tick.ms === 0 ? '0' : duration(tick.ms)
  return before && duration(before.ms) === name ? '' : name
}

/** An attempt that resumes after a suspension or a crash is not retried again. */
const startsRetry = (bars: readonly PlacedBar[], index: number): boolean => {
  const attempt = bars[index]?.bar.attempt ?? 1
  return (
    attempt > 1 &&
    !bars.slice(0, index).some(({ bar }) => (bar.kind === 'suspended' || bar.outcome === 'stopped') && bar.attempt === attempt)
  )
}

const TranscriptLink = ({ step }: { step: string }) => {
  const { id, at } = useRun()
  const label = `Transcript of ${revealedText(step)}`
  return (
    <Link href={transcriptHref(id, step, at)} className={css.read} aria-label={label} title={label}>
      <Icon name="text" />
    </Link>
  )
}

const Bars = ({ placed, event, pick }: { placed: Placed; event: string; pick: (seq: number | null) => void }) => (
  <div className={css.timeline} role="group" aria-label="Timeline of the steps" data-testid="timeline">
    <div className={css.axis}>
      <span>Step</span>
      <div className={css.track} aria-hidden="true">
        {placed.ticks.map((tick, i) => (
          <span key={tick.ms} className={css.tick} style={{ left: `${tick.at * 100}%` }}>
            {tickName(tick, placed.ticks[i - 1])}
          </span>
        ))}
      </div>
      <span>Duration</span>
    </div>
    {placed.lanes.map(({ lane, bars, tries, ms, elapsedMs, calls }) => {
      const last = lane.bars.at(-1)
      const mark = last?.kind === 'suspended' && last.to === null ? suspensionMark(last.reason) : stepMark(lane.status)
      return (
        <div key={`${lane.stepId}${lane.undo ? ' undo' : ''}`} className={css.lane} data-undo={lane.undo || undefined}>
          <div
            className={css.laneName}
            data-critical={lane.critical || undefined}
            title={lane.critical ? 'On the critical path' : undefined}
          >
            <Glyph mark={mark} />
            <button
              type="button"
              className={css.laneButton}
              aria-pressed={bars.some(({ bar }) => String(bar.seq) === event)}
              disabled={bars.length === 0}
              onClick={() => pick(bars.at(-1)?.bar.seq ?? null)}
            >
              {lane.undo && (isCleanUp(lane) ? 'clean-up ' : 'compensate ')}
              <Untrusted text={lane.stepId} line />
            </button>
            {lane.agentType !== lane.stepId && (
              <span className="truncate">
                <AgentLink type={lane.agentType} />
              </span>
            )}
            {calls && (
              <span className={css.laneCalls}>
                {calls.failed > 0 && <Tag tone="bad">{plural(calls.failed, 'failed call')}</Tag>}
                <CallsToggle lane={lane} />
              </span>
            )}
          </div>
          {/* Bars may be a few pixels wide, too small a target for the keyboard: the name of the step leads to them as well. */}
          {/* eslint-disable-next-line jsx-a11y/click-events-have-key-events, jsx-a11y/no-static-element-interactions */}
          <div
            className={css.track}
            onClick={click => {
              const seq = (click.target as HTMLElement).closest<HTMLElement>('[data-seq]')?.dataset.seq
              if (seq) pick(seq === event ? null : Number(seq))
            }}
          >
            {placed.ticks.map(
              tick => tick.ms > 0 && <span key={tick.ms} className={css.tick} style={{ left: `${tick.at * 100}%` }} aria-hidden="true" />,
            )}
            {placed.scale.folds.map(fold => (
              <span
                key={fold.from}
                className={css.fold}
                title={`${duration(fold.to - fold.from)} collapsed`}
                style={{ left: `${fold.at * 100}%`, width: `${fold.width * 100}%` }}
              />
            ))}
            {bars.length === 0 && (
              <span className={css.none}>
                <NotExecuted step={lane.stepId} status={lane.status} />
              </span>
            )}
            {bars.map(({ bar, left, width }, index) => (
              <span
                key={`${bar.seq} ${bar.kind} ${bar.from}`}
                className={`${css.mark} bar`}
                role="img"
                data-testid="bar"
                data-seq={bar.seq}
                data-kind={bar.kind}
                data-outcome={bar.outcome}
                data-picked={event === String(bar.seq) || undefined}
                aria-label={barName(lane.stepId, bar)}
                title={barName(lane.stepId, bar)}
                style={{ left: `min(${left * 100}%, calc(100% - 6px))`, width: `${width * 100}%` }}
              >
                {bar.kind === 'undo' ? '◀' : ''}
                {bar.kind === 'suspended' ? width > 0.06 && barPhase(bar) : width > 0.025 && startsRetry(bars, index) && ` ↻${bar.attempt}`}
              </span>
            ))}
          </div>
          <div className={css.laneEnd}>
            {tries > 1 && <span title={lane.undo ? `compensated at attempt ${tries}` : `${tries} attempts`}>↻ {tries}</span>}
            <span title={lane.bars.some(worked) ? `Run time without waits: ${duration(ms)}` : undefined}>
              {bars.length > 0 ? duration(elapsedMs) : mark.word}
            </span>
            <TranscriptLink step={lane.stepId} />
          </div>
          {calls && <CallLanes lane={lane} calls={calls} placed={placed} />}
          {!lane.undo && <StepChildren step={lane.stepId} placed={placed} />}
        </div>
      )
    })}
    <MoreChildRuns />
  </div>
)

const legend = [
  ['queue', 'done', 'queued'],
  ['work', 'done', 'work'],
  ['work', 'open', 'in progress'],
  ['work', 'retried', 'failed, retried'],
  ['work', 'failed', 'failed'],
  ['suspended', 'done', 'suspended'],
  ['retry-wait', 'done', 'retry backoff'],
  ['question', 'done', 'awaiting input'],
  ['ballot', 'done', 'voting'],
  ['undo', 'done', 'compensation'],
  ['work', 'stopped', 'stopped'],
] as const

/** Explains only the bars that are drawn. */
const Legend = ({ lanes }: { lanes: readonly TimelineLane[] }) => (
  <div className={css.legend} aria-hidden="true" data-testid="legend">
    {legend
      .filter(([kind, outcome]) =>
        lanes.some(lane => lane.bars.some(bar => bar.kind === kind && (kind !== 'work' || bar.outcome === outcome))),
      )
      .map(([kind, outcome, text]) => (
        <span key={text}>
          <i className={css.mark} data-kind={kind} data-outcome={outcome} />
          {text}
        </span>
      ))}
    {lanes.some(lane => lane.critical) && (
      <span>
        <b style={{ boxShadow: 'inset 0 -2px 0 var(--accent)', fontWeight: 550 }}>step</b>on the critical path
      </span>
    )}
  </div>
)

/** The step of the bar that was picked. */
const Picked = ({ timeline, event, pick }: { timeline: Timeline; event: string; pick: (seq: number | null) => void }) => {
  const [shown, show] = useState(false)
  const lane = timeline.lanes.find(item => item.bars.some(bar => String(bar.seq) === event))
  // The way to a worker, interrupted work and the work are one event.
  const bars = lane?.bars.filter((bar, place) => lane.bars[place + 1]?.seq !== bar.seq) ?? []
  const index = bars.findIndex(item => String(item.seq) === event)
  const bar = bars[index]
  return (
    lane &&
    bar && (
      <StepPanel
        lane={lane}
        bar={bar}
        queued={lane.bars.findLast(item => item.kind === 'queue' && item.seq === bar.seq && item !== bar)}
        place={[index, bars.length]}
        step={by => pick(bars[index + by]?.seq ?? null)}
        close={() => pick(null)}
        shown={shown}
        show={show}
      />
    )
  )
}

export const TimelineTab = () => {
  const { id, topic, at } = useRun()
  const [params, set] = useParams()
  const { textTwin } = usePrefs()
  const query = useApi<Timeline>(topic, asOf(`/runs/${id}/timeline`, at), { keep: true })
  const filter = filters.find(([key]) => key === params.get('show'))?.[0] ?? 'all'
  const attempt = params.get('attempt') ? Number(params.get('attempt')) : null
  const fold = params.get('fold') !== 'off'
  const text = params.get('find') ?? ''
  const event = params.get('event') ?? ''
  const pick = (seq: number | null) => set({ event: seq === null ? null : String(seq) })
  const live = query.data !== undefined && !query.data.ended && at === null
  return (
    <View query={query} what="the timeline">
      {timeline => {
        const lanes = lanesOf(timeline, filter, attempt, text)
        const attempts = Math.max(1, ...timeline.lanes.flatMap(lane => (lane.undo ? [] : lane.bars.map(bar => bar.attempt ?? 1))))
        return (
          <>
            <div className={css.tools} data-unused={(filter === 'all' && text === '' && attempt === null && !textTwin) || undefined}>
              <span className={control.segments} role="group" aria-label="Steps shown">
                {filters.map(([key, name]) => (
                  <button key={key} type="button" aria-pressed={filter === key} onClick={() => set({ show: key === 'all' ? null : key })}>
                    {name}
                  </button>
                ))}
              </span>
              <input
                type="search"
                className={control.input}
                aria-label="Find steps"
                placeholder="Find steps…"
                value={text}
                onChange={input => set({ find: input.target.value })}
              />
              {attempts > 1 && (
                <select
                  className={control.input}
                  aria-label="Attempt"
                  value={attempt ?? ''}
                  onChange={input => set({ attempt: input.target.value })}
                >
                  <option value="">Every attempt</option>
                  {Array.from({ length: attempts }, (_, index) => (
                    <option key={index} value={index + 1}>
                      Attempt {index + 1}
                    </option>
                  ))}
                </select>
              )}
              <label className="row">
                <input
                  type="checkbox"
                  className={control.check}
                  checked={fold}
                  onChange={input => set({ fold: input.target.checked ? null : 'off' })}
                />
                Collapse long waits
              </label>
              <span className="grow" />
              <TwinToggle diagram="timeline" />
            </div>
            <div className={side.beside}>
              <div>
                {lanes.length === 0 ? (
                  <Empty icon="search" title="No step matches">
                    <p>Choose “All”, or clear the search.</p>
                  </Empty>
                ) : textTwin ? (
                  <Table
                    label="Timeline as text"
                    rows={lanes.flatMap<TextRow>(lane =>
                      lane.bars.length === 0 ? [{ lane, bar: null }] : lane.bars.map(bar => ({ lane, bar })),
                    )}
                    id={row => `${row.lane.stepId} ${row.lane.undo} ${row.bar?.seq ?? ''} ${row.bar?.kind ?? ''} ${row.bar?.from ?? ''}`}
                    columns={[
                      {
                        key: 'step',
                        head: 'Step',
                        cell: ({ lane, bar }) => (
                          <>
                            {lane.undo && (isCleanUp(lane) ? 'clean-up ' : 'compensate ')}
                            <Untrusted text={lane.stepId} line />
                            {!lane.undo && bar === (lane.bars[0] ?? null) && <ChildRuns step={lane.stepId} />}
                          </>
                        ),
                      },
                      { key: 'agent', head: 'Agent', cell: ({ lane }) => <AgentLink type={lane.agentType} /> },
                      {
                        key: 'kind',
                        head: 'Phase',
                        cell: ({ bar, lane }) => (bar ? barPhase(bar) : stepMark(lane.status).word),
                        nowrap: true,
                      },
                      { key: 'attempt', head: 'Attempt', align: 'end', cell: ({ bar }) => bar?.attempt ?? '–' },
                      { key: 'outcome', head: 'Outcome', cell: ({ bar }) => (bar ? words(barOutcome(bar)) : '–'), nowrap: true },
                      { key: 'from', head: 'From', cell: ({ bar }) => (bar ? <When at={bar.from} clock ms /> : '–') },
                      {
                        key: 'took',
                        head: 'Duration',
                        align: 'end',
                        cell: ({ bar }) => (bar ? <Took from={bar.from} to={bar.to} /> : '–'),
                      },
                      {
                        key: 'detail',
                        head: 'Detail',
                        wide: true,
                        cell: ({ bar }) => <Untrusted text={bar && barDetail(bar)} max={200} />,
                      },
                    ]}
                  />
                ) : (
                  <>
                    {live ? (
                      <Ticking timeline={timeline} lanes={lanes} fold={fold} event={event} pick={pick} />
                    ) : (
                      <Bars placed={placeTimeline(timeline, lanes, fold)} event={event} pick={pick} />
                    )}
                    <Legend lanes={lanes} />
                  </>
                )}
                {textTwin && <MoreChildRuns />}
                {textTwin && <CallsAsText placed={placeTimeline(timeline, lanes, fold)} />}
              </div>
              <Picked timeline={timeline} event={event} pick={pick} />
            </div>
          </>
        )
      }}
    </View>
  )
}

/** Open bars grow with the clock, once a second. */
const Ticking = ({
  timeline,
  lanes,
  fold,
  event,
  pick,
}: {
  timeline: Timeline
  lanes: Timeline['lanes']
  fold: boolean
  event: string
  pick: (seq: number | null) => void
}) => {
  const now = useNow()
  const placed = useMemo(
    () => placeTimeline({ ...timeline, now: new Date(Math.max(now, Date.parse(timeline.now))).toISOString() }, lanes, fold),
    [timeline, lanes, fold, now],
  )
  return <Bars placed={placed} event={event} pick={pick} />
}
