import { Link } from 'wouter'
import type { StepView } from '../api/types'
import { Chip, Tag } from '../ui/Chip'
import { AgentLink, Linked } from '../ui/Linked'
import { isTimed, stepMark } from '../ui/marks'
import { duration } from '../ui/format'
import { Facts } from '../ui/Page'
import { When } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'
import { Left, Worked } from './Moment'
import css from './run.module.css'

export const StepDetail = ({ step }: { step: StepView }) => (
  <div className={css.detail} data-testid="step-detail">
    <div className="row">
      <h2 className="small-heading">
        <Untrusted text={step.stepId} line />
      </h2>
      <Chip mark={stepMark(step.status, step.waitKind)} />
      {step.pivot && (
        <Tag tone="warn" title="After this step completes, the run can no longer be compensated">
          pivot
        </Tag>
      )}
      {step.optional && <Tag>optional</Tag>}
      {step.inDoubt && <Tag tone="bad">in doubt</Tag>}
    </div>
    <Facts
      items={[
        ['Agent', <AgentLink type={step.agentType} />],
        step.attempt > 0 && ['Attempt', step.attempt],
        step.startedAt !== null && ['Started', <When at={step.startedAt} />],
        step.startedAt !== null && ['Duration', <Worked ms={step.tookMs} since={step.since} />],
        step.workedMs != null && ['Run time', duration(step.workedMs)],
        step.waitedMs != null && ['Queue time', duration(step.waitedMs)],
        !!step.suspendedMs && ['Suspended time', duration(step.suspendedMs)],
        step.undoAttempts > 0 && [
          'Compensation time',
          <>
            <Worked ms={step.undoTookMs} since={step.undoSince} />
            {step.undoAttempts > 1 && `, at attempt ${step.undoAttempts}`}
          </>,
        ],
        step.waitingOn !== null && [
          'Waiting for',
          <>
            <Linked text={step.waitingOn} kind={step.waitKind} line />
            {step.waitEndsAt && isTimed(step.waitKind) && (
              <>
                {' '}
                · <Left at={step.waitEndsAt} />
              </>
            )}
          </>,
        ],
        step.dependsOn.length > 0 && ['Depends on', <Untrusted text={step.dependsOn.join(', ')} />],
        !!step.locks?.length && ['Locks', <Untrusted text={step.locks.join(', ')} />],
        !!step.records?.length && ['Shared records', <Untrusted text={step.records.join(', ')} />],
        step.undoneBy !== null && ['Compensated by', <AgentLink type={step.undoneBy} />],
        step.electorate !== null && ['Voters', <Untrusted text={step.electorate.join(', ')} />],
        step.policy !== null && ['Policy', <Untrusted text={step.policy} line />],
        step.ballotId !== null && ['Ballot', <Link href={`/consensus/${step.ballotId}`}>open</Link>],
        step.answeredBy !== null && ['Answered by', <Untrusted text={step.answeredBy} line />],
        step.percent !== null && ['Progress', `${step.percent} %`],
        step.incidentId !== null && [
          'Incident',
          <code>
            <Untrusted text={step.incidentId} />
          </code>,
        ],
        step.reason !== null && ['Reason', <Untrusted text={step.reason} line />],
      ]}
    />
    {step.note && (
      <p>
        <Untrusted text={step.note} />
      </p>
    )}
    {step.detail && (
      <p>
        <Untrusted text={step.detail} />
      </p>
    )}
  </div>
)
