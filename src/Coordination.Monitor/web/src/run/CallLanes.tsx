import { Link } from 'wouter'
import { queryString } from '../api/client'
import { useApi } from '../api/queries'
import type { LaneCalls, StepCalls, Timeline, TimelineLane } from '../api/types'
import { Button } from '../ui/Button'
import { Tag } from '../ui/Chip'
import { duration, plural } from '../ui/format'
import { Icon } from '../ui/Icon'
import { revealedText } from '../ui/revealed'
import { Untrusted } from '../ui/Untrusted'
import { useParam } from '../ui/urlState'
import { View } from '../ui/View'
import { callCost, callKinds, callsOf, callState, hasFailed, startOf, type StepCall } from './calls'
import { asOf, transcriptHref, useRun } from './context'
import css from './run.module.css'
import type { Placed } from './timelineLayout'

const maxExpanded = 10
const maxNamed = 5
const keyOf = (lane: TimelineLane | LaneCalls): string => `${lane.stepId}${lane.undo ? '/undo' : ''}`
const titleOf = (lane: TimelineLane): string => `Calls of ${lane.undo ? 'the compensation of ' : ''}${revealedText(lane.stepId)}`

/** The address lists the lanes whose calls are shown. */
const useExpanded = (lane: TimelineLane): [boolean, () => void] => {
  const [text, set] = useParam('calls')
  const keys = text.split(',').filter(Boolean).slice(-maxExpanded)
  const key = keyOf(lane)
  const isExpanded = keys.includes(key)
  return [isExpanded, () => set((isExpanded ? keys.filter(one => one !== key) : [...keys, key]).join(','))]
}

export const CallsToggle = ({ lane }: { lane: TimelineLane }) => {
  const [isExpanded, toggle] = useExpanded(lane)
  const label = titleOf(lane)
  return (
    <Button
      small
      look="quiet"
      icon={isExpanded ? 'down' : 'chevron'}
      aria-expanded={isExpanded}
      aria-label={label}
      title={label}
      onClick={toggle}
    />
  )
}

const CallBar = ({ from, ms, placed, failed }: { from: number; ms: number; placed: Placed; failed?: boolean }) => {
  const x = (time: number) => Math.max(0, placed.scale.x(Math.min(time, placed.to)))
  return (
    <span
      className={`${css.mark} bar`}
      data-failed={failed || undefined}
      style={{ left: `min(${x(from) * 100}%, calc(100% - 6px))`, width: `${(x(from + ms) - x(from)) * 100}%` }}
    />
  )
}

/** A row for each of the framework's agents in a step, with a bar for each of its calls. */
const AgentRows = ({ agents, placed }: { agents: LaneCalls['agents']; placed: Placed }) =>
  agents.length > 0 && (
    <div className={css.children}>
      <ol aria-label="Calls by agent">
        {agents.map(({ name, calls }) => (
          <li key={name ?? ''} className={css.lane} data-testid="agent-row" data-call="agent">
            <div className={css.laneName}>
              <Icon name="agents" />
              {name === null ? <span className="muted">no agent named</span> : <Untrusted text={name} line />}
            </div>
            <div className={css.track} aria-hidden="true">
              {calls.map(({ at, durationMs, failed }, index) => (
                <CallBar key={index} from={Date.parse(at) - durationMs} ms={durationMs} placed={placed} failed={failed} />
              ))}
            </div>
            <div className={css.laneEnd}>{plural(calls.length, 'call')}</div>
          </li>
        ))}
      </ol>
    </div>
  )

const CallRow = ({ call, placed }: { call: StepCall; placed: Placed }) => {
  const [icon, what] = callKinds[call.kind]
  const failed = hasFailed(call)
  return (
    <li className={css.lane} data-testid="call-row" data-call={call.kind} data-failed={failed || undefined}>
      <div className={css.laneName} title={what}>
        <Icon name={icon} />
        <Untrusted text={call.agent ? `${call.agent}: ${call.name}` : call.name} line />
        {call.kind === 'effect' ? <Tag tone="warn">write</Tag> : <span className="muted">{call.kind}</span>}
        {call.state !== 'succeeded' && (
          <Tag tone={failed ? 'bad' : 'idle'}>{call.state === 'retryable' ? 'Failed' : (callState(call) ?? 'no outcome')}</Tag>
        )}
      </div>
      <div className={css.track} aria-hidden="true">
        <CallBar from={startOf(call)} ms={call.durationMs ?? 0} placed={placed} />
      </div>
      <div className={css.laneEnd}>
        {call.costMicroUsd !== null && <span className="truncate">{callCost(call)}</span>}
        {call.durationMs !== null && <span>{call.durationMs === 0 ? '< 1 ms' : duration(call.durationMs)}</span>}
      </div>
      {failed && (
        <p className={css.called}>
          <Untrusted text={[call.code, call.detail].filter(Boolean).join(': ')} max={240} />
        </p>
      )}
    </li>
  )
}

const Rows = ({ lane, placed }: { lane: TimelineLane; placed: Placed }) => {
  const { id, topic, at } = useRun()
  const query = useApi<StepCalls>(topic, asOf(`/runs/${id}/steps/${lane.stepId}/calls`, at), { keep: true })
  return (
    <div className={css.children}>
      <View query={query} what="its calls" rows={2}>
        {({ rows, more, agents }) => (
          <ol aria-label="Calls">
            {callsOf(
              rows.filter(row => row.compensating === lane.undo && (row.kind === 'intent' || row.kind === 'outcome')),
              agents,
            ).map(call => (
              <CallRow key={call.seqs[0]} call={call} placed={placed} />
            ))}
            {more && (
              <li className={css.called}>
                <Link href={transcriptHref(id, lane.stepId, at)}>Later calls are in the transcript</Link>
              </li>
            )}
          </ol>
        )}
      </View>
    </div>
  )
}

/** A step's model and tool calls on the timeline's scale: by agent, or one by one when the lane is expanded. */
export const CallLanes = ({ lane, calls, placed }: { lane: TimelineLane; calls: LaneCalls; placed: Placed }) =>
  useExpanded(lane)[0] ? <Rows lane={lane} placed={placed} /> : <AgentRows agents={calls.agents} placed={placed} />

/** The same rows below the timeline's text view. */
export const CallsAsText = ({ placed }: { placed: Placed }) =>
  placed.lanes.map(
    ({ lane, calls }) =>
      calls && (
        <div key={keyOf(lane)}>
          <div className="row">
            <CallsToggle lane={lane} />
            <Untrusted text={titleOf(lane)} />
            {calls.failed > 0 && <Tag tone="bad">{plural(calls.failed, 'failed call')}</Tag>}
          </div>
          <CallLanes lane={lane} calls={calls} placed={placed} />
        </div>
      ),
  )

/** Names the steps with failed calls, which a completed run may have too. */
export const FailedCalls = () => {
  const { id, topic, at } = useRun()
  const lanes = useApi<Timeline>(topic, asOf(`/runs/${id}/timeline`, at)).data?.calls?.filter(lane => lane.failed > 0) ?? []
  const total = lanes.reduce((sum, lane) => sum + lane.failed, 0)
  return (
    total > 0 && (
      <p className={`row ${css.parent}`} data-testid="failed-calls">
        <Tag tone="bad">{plural(total, 'failed call')}</Tag> in{' '}
        {lanes.slice(0, maxNamed).map(lane => (
          <Link key={keyOf(lane)} href={asOf(`/runs/${id}/timeline${queryString({ calls: keyOf(lane) })}`, at)}>
            <Untrusted text={`${lane.undo ? 'compensate ' : ''}${lane.stepId}`} inLink />
          </Link>
        ))}
        {lanes.length > maxNamed && `and ${plural(lanes.length - maxNamed, 'more step')}`}
      </p>
    )
  )
}
