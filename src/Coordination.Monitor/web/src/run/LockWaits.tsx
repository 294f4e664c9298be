import { useApi } from '../api/queries'
import type { LockWait } from '../api/types'
import { Holder, NameLink } from '../locks/parts'
import { plural } from '../ui/format'
import { Icon } from '../ui/Icon'
import { Untrusted } from '../ui/Untrusted'
import { useRun } from './context'
import css from './run.module.css'

const shown = 8

/** Names the locks that the run waits for, and links to their holders. It has its own topic, because holders change while the run does not. */
export const LockWaits = () => {
  const rows = useApi<{ rows: LockWait[] }>('locks', `/runs/${useRun().detail.run.runId}/locks`).data?.rows ?? []
  return rows.slice(0, shown).map(wait => (
    <p key={`${wait.stepId} ${wait.name}`} className={`${css.stuck} ${css.held}`} data-testid="lock-wait">
      <Icon name="lock" />
      <span>
        {wait.stepId === null ? (
          'The run'
        ) : (
          <>
            Step <Untrusted text={wait.stepId} />
          </>
        )}{' '}
        waits for lock <NameLink list="locks" of={wait} />
        {wait.holder && (
          <>
            , <Holder of={wait.holder} />
          </>
        )}
        {wait.ahead > 0 && `, behind ${plural(wait.ahead, 'earlier waiter')}`}
        {!wait.holder && wait.ahead === 0 && ', which is free until a host grants it'}.
      </span>
    </p>
  ))
}
