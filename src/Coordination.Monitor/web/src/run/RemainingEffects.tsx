import { Link } from 'wouter'
import { useApi } from '../api/queries'
import type { EffectPage } from '../api/types'
import { withCents } from '../ui/format'
import { Icon } from '../ui/Icon'
import { Untrusted } from '../ui/Untrusted'
import { asOf, useRun } from './context'
import css from './run.module.css'

const mostListed = 5
/** Statuses of a call that is known not to have taken effect. */
const withoutEffect: ReadonlySet<string> = new Set(['failed', 'retryable', 'notdone'])

/** The effects of a failed, cancelled or expired run whose steps were not compensated. */
export const RemainingEffects = () => {
  const { id, topic, at, detail } = useRun()
  const endedEarly = ['failed', 'cancelled', 'expired'].includes(detail.run.status)
  const { data, isError } = useApi<EffectPage>(topic, asOf(`/runs/${id}/effects?limit=200`, at), { enabled: endedEarly })
  const compensated = new Set(detail.steps.filter(step => step.status === 'compensated').map(step => step.stepId))
  const cleanedUp = new Set(
    detail.steps.filter(step => step.undoAttempts > 0 && ['failed', 'cancelled'].includes(step.status)).map(step => step.stepId),
  )
  const remaining = (data?.rows ?? []).filter(
    effect => !effect.compensating && effect.class !== 'pure' && !withoutEffect.has(effect.status) && !compensated.has(effect.stepId),
  )
  const isIncomplete = isError || !!data?.next
  if (!endedEarly || (remaining.length === 0 && !isIncomplete)) return null
  return (
    <div className={css.remaining} data-testid="remaining-effects">
      <Icon name="warn" />
      <div>
        <strong>
          {remaining.length > 0 ? 'These effects were not compensated:' : 'Effects of this run may not have been compensated.'}
        </strong>
        <ul>
          {remaining.slice(0, mostListed).map(effect => (
            <li key={effect.key}>
              <Untrusted text={`${effect.tool} in step ${effect.stepId}${effect.scope && `: ${withCents(effect.scope)}`}`} max={240} />
              {effect.status !== 'succeeded' && ' (outcome unknown)'}
              {cleanedUp.has(effect.stepId) && ' (passed to its clean-up)'}
            </li>
          ))}
        </ul>
        {(remaining.length > mostListed || isIncomplete) && <Link href={asOf(`/runs/${id}/effects`, at)}>Show all effects</Link>}
      </div>
    </div>
  )
}
