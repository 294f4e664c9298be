import { Link } from 'wouter'
import { useApi } from '../api/queries'
import type { RunChain } from '../api/types'
import { Tag } from '../ui/Chip'
import { shortId, spendText } from '../ui/format'
import { useRun } from './context'

/** The run's neighbours among runs that submit each other, and the cost of them all. */
export const Chain = () => {
  const { id, topic, at } = useRun()
  const { data: chain } = useApi<RunChain>(topic, `/runs/${id}/chain`)
  if (!chain || at !== null || (!chain.isSuspectedLoop && chain.previous === null && chain.next.length === 0)) return null
  return (
    <div className="row" data-testid="chain">
      {chain.isSuspectedLoop && <Tag tone="warn">Suspected loop</Tag>}
      {chain.cost && <span>Chain cost {spendText(chain.cost)}</span>}
      {chain.previous !== null && <Link href={`/runs/${encodeURIComponent(chain.previous)}`}>Previous run</Link>}
      {chain.next.map(next => (
        <Link key={next} href={`/runs/${encodeURIComponent(next)}`}>
          Next run{chain.next.length > 1 && ` ${shortId(next)}`}
        </Link>
      ))}
      <Link href={`/runs?q=${encodeURIComponent(`chain:${chain.chainId}`)}`}>All runs of the chain</Link>
    </div>
  )
}
