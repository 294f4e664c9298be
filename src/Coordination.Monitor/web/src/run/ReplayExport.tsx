import { apiUrl } from '../api/client'
import { hasRole, useMe } from '../api/queries'
import { Icon } from '../ui/Icon'
import { menuItem } from '../ui/Menu'

/** Downloads the file from which a unit test replays the run's steps. Only payload readers see it. */
export function ReplayExport({ id }: { id: string }) {
  const { data: me } = useMe()
  if (!hasRole(me, 'payload-reader')) return null
  return (
    <a
      className={menuItem}
      href={apiUrl(`/runs/${id}/recording`)}
      download={`replay-${id}.json`}
      title="Download the file for an offline replay in a test. The audit log records it."
      data-testid="export-for-replay"
    >
      <Icon name="download" />
      Export for replay
    </a>
  )
}
