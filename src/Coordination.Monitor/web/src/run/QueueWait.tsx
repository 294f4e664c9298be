import { Holders } from '../admission/Queues'
import type { QueueView } from '../api/types'
import { count, plural } from '../ui/format'
import { Icon } from '../ui/Icon'
import { Untrusted } from '../ui/Untrusted'
import css from './run.module.css'

/** Names the queue in which the run waits, and links to the runs that hold its places. */
export const QueueWait = ({ queue }: { queue: QueueView }) => (
  <p className={`${css.stuck} ${css.held}`} data-testid="queue-wait">
    <Icon name="hourglass" />
    <span>
      <strong>Queued </strong>
      for <Untrusted text={queue.name} mono />, behind {count(queue.running)} running and {plural(queue.waiting, 'waiting run')}.
      {queue.holders.length > 0 && (
        <>
          {' '}
          Places are held by <Holders queue={queue} />.
        </>
      )}
    </span>
  </p>
)
