import { Link } from 'wouter'
import { hasRole, still, useApi, useMe } from '../api/queries'
import type { RunSummary, TranscriptPage } from '../api/types'
import { pretty, shortId } from '../ui/format'
import { Untrusted } from '../ui/Untrusted'
import { View } from '../ui/View'

/** A run of a loop, with the input that the run before it passed on. */
const Exchange = ({ run }: { run: RunSummary }) => {
  const enabled = hasRole(useMe().data, 'payload-reader')
  const { data } = useApi<TranscriptPage>(still, `/runs/${run.runId}/transcript?limit=1`, { enabled })
  const input = data?.rows[0]?.payloads.find(payload => payload.kind === 'input')
  return (
    <div>
      <div className="row">
        <Link href={`/runs/${run.runId}/conversation`}>{shortId(run.runId)}</Link>
        <Untrusted text={`to ${run.agents.join(', ')}`} line />
      </div>
      {input && <Untrusted text={pretty(input.body)} mono max={300} />}
    </div>
  )
}

/** The last rounds of a suspected loop, the oldest first. */
export const Exchanges = ({ chain }: { chain: string }) => {
  const search = `/runs?q=${encodeURIComponent(`chain:${chain}`)}`
  const query = useApi<{ rows: RunSummary[] }>(still, `${search}&sort=-started&limit=4`)
  return (
    <div className="stack" data-testid="exchanges">
      <div className="row">
        <strong>Last exchanges</strong>
        <Link href={search}>All runs of the chain</Link>
      </div>
      <View query={query} what="the chain" rows={4}>
        {({ rows }) => (
          <div className="stack">
            {rows.toReversed().map(run => (
              <Exchange key={run.runId} run={run} />
            ))}
          </div>
        )}
      </View>
    </div>
  )
}
