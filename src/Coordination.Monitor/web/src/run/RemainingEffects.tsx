import { Link } from 'wouter'
import type { StandingEffect } from '../api/types'
import { ActionButton } from '../operations/ActionButton'
import { withCents } from '../ui/format'
import { Icon } from '../ui/Icon'
import { Untrusted } from '../ui/Untrusted'
import { useRun } from './context'
import css from './run.module.css'

const mostListed = 5

/** A child run that still runs has no step. */
const textOf = ({ tool, stepId, scope }: StandingEffect) => `${tool}${stepId && ` in step ${stepId}`}${scope && `: ${withCents(scope)}`}`

/** The standing effects of a failed, cancelled or expired run and of its child runs. */
export const RemainingEffects = () => {
  const { id, detail } = useRun()
  const standing = detail.standing ?? []
  if (standing.length === 0) return null
  return (
    <div className={css.remaining} data-testid="remaining-effects">
      <Icon name="warn" />
      <div>
        <strong>These effects were not compensated:</strong>
        <ul>
          {standing.slice(0, mostListed).map(effect => (
            <li key={effect.key}>
              <Untrusted text={textOf(effect)} max={240} />
              {effect.inDoubt && ' (outcome unknown)'}
              {effect.mayBeReversed && ' (a clean-up or a compensation may have reversed it)'}{' '}
              {effect.runId !== detail.run.runId && <Link href={`/runs/${effect.runId}`}>in a child run</Link>}{' '}
              {!detail.erasedAt && effect.stepId !== '' && (
                <ActionButton
                  small
                  label="Reversed by hand…"
                  intent={{ kind: 'run.undo', targets: [{ run: effect.runId }], parameters: { byHand: effect.stepId } }}
                />
              )}
            </li>
          ))}
        </ul>
        {standing.length > mostListed && <Link href={`/runs/${id}/effects`}>Show all effects</Link>}
      </div>
    </div>
  )
}
