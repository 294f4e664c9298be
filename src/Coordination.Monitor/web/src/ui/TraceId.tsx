import { useMe } from '../api/queries'
import { CopyButton } from './Copy'

/** A shortened trace id. It links to the trace viewer if the monitor has a `TraceUrl`. */
export const TraceId = ({ id }: { id: string }) => {
  const template = useMe().data?.traceUrl
  const short = <code>{id.slice(0, 8)}…</code>
  return (
    <span className="row" style={{ gap: 2 }}>
      {template ? (
        <a href={template.replaceAll('{traceId}', encodeURIComponent(id))} target="_blank" rel="noreferrer" title="Open the trace">
          {short}
        </a>
      ) : (
        short
      )}
      <CopyButton text={id} what="trace id" />
    </span>
  )
}
