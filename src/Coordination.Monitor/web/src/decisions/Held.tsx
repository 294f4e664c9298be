import { useEffect } from 'react'
import { Link } from 'wouter'
import type { BudgetHold, OpenDecision } from '../api/types'
import { ActionButton } from '../operations/ActionButton'
import { Button } from '../ui/Button'
import { count } from '../ui/format'
import { mayActOnKey } from '../ui/keys'
import { AgentLink } from '../ui/Linked'
import { Facts } from '../ui/Page'
import { Ago } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'
import css from './decisions.module.css'
import { Exchanges } from './Exchanges'

interface Props {
  decision: OpenDecision
  hold: BudgetHold
  raised: () => void
  next: () => void
}

/** A budget that holds steps. A person raises it or cancels their runs. */
export const Held = ({ decision, hold, raised, next }: Props) => {
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      if (mayActOnKey(event) && event.key === 'n') next()
    }
    addEventListener('keydown', onKey)
    return () => removeEventListener('keydown', onKey)
  }, [next])
  const budget = hold.budgetId
  const about = <Untrusted text={budget} mono />
  return (
    <>
      <h2 className={css.question} data-long>
        <Untrusted text={hold.message} />
      </h2>
      <Facts
        items={[
          !!decision.title && ['Title', <Untrusted text={decision.title} line />],
          decision.runId !== null && [
            'Run',
            <Link href={`/runs/${decision.runId}`}>
              <Untrusted text={decision.runName ?? 'open'} line />
            </Link>,
          ],
          !!hold.covers && ['Customer', <Untrusted text={hold.covers} line />],
          decision.agentType !== null && ['Agent type', <AgentLink type={decision.agentType} />],
          ['Held steps', count(hold.heldSteps)],
          ['Waiting for', <Ago at={decision.since} />],
        ]}
      />
      <div className="row">
        <ActionButton intent={{ kind: 'budget.raise', targets: [{ budget }], about, onDone: raised }} needs="approver" look="primary" />
        <ActionButton intent={{ kind: 'run.cancel', select: { budget }, about }} label="Cancel held runs…" />
        <Button onClick={next} data-testid="leave">
          Skip
        </Button>
      </div>
      {budget.startsWith('loop:') && decision.runId !== null && <Exchanges chain={decision.runId} />}
    </>
  )
}
