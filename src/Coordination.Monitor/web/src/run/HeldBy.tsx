import { Link } from 'wouter'
import { queryString } from '../api/client'
import { useMe } from '../api/queries'
import { withShortIds } from '../ui/format'
import { Icon } from '../ui/Icon'
import { Untrusted } from '../ui/Untrusted'
import { useRun } from './context'
import css from './run.module.css'

/** Names a budget that holds the run, and links to its decision. */
export const HeldBy = ({ budget }: { budget: string }) => {
  const { run } = useRun().detail
  const restricted = useMe().data?.tenants
  return (
    <p className={`${css.stuck} ${css.held}`} data-testid="held">
      <Icon name="coin" />
      <span>
        <strong>Held by a budget: </strong>
        {run.waitKind === 'budget' && run.waitsFor?.includes(budget) ? (
          <Untrusted text={`the run waits for ${withShortIds(run.waitsFor)}.`} />
        ) : (
          <Untrusted text={`${budget} cannot pay for a call of this run or a child run.`} />
        )}{' '}
        {restricted ? (
          'An approver with access to all tenants can raise it.'
        ) : (
          <Link href={`/decisions${queryString({ open: `budget:${budget}` })}`}>Raise the budget or cancel</Link>
        )}
      </span>
    </p>
  )
}
