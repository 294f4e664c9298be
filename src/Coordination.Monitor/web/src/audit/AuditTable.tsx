import { Link } from 'wouter'
import type { AuditRow } from '../api/types'
import { Chip, type Mark } from '../ui/Chip'
import { pretty, withShortIds } from '../ui/format'
import { unknownMark } from '../ui/marks'
import { placeOf } from '../ui/named'
import { revealedText } from '../ui/revealed'
import { Table } from '../ui/Table'
import { When } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'

const outcomes: Record<AuditRow['outcome'], Mark> = {
  started: { tone: 'idle', icon: 'play', word: 'Started' },
  done: { tone: 'ok', icon: 'check', word: 'Done' },
  refused: { tone: 'warn', icon: 'dash', word: 'Refused' },
  forbidden: { tone: 'bad', icon: 'lock', word: 'Forbidden' },
  failed: { tone: 'bad', icon: 'cross', word: 'Failed' },
}

const hasChange = (row: AuditRow): boolean =>
  (row.before !== null && row.before !== undefined) || (row.after !== null && row.after !== undefined)

/** A ballot or a dead letter it was done to; a target with the run's own name may say anything. */
const named = (row: AuditRow) => {
  const place = row.runId !== null && row.target.includes(row.runId) ? null : placeOf(row.target)
  return (
    place &&
    place.what !== 'operation' && (
      <Link key="named" href={place.href}>
        {place.what}
      </Link>
    )
  )
}

export const AuditTable = ({ rows, inRun = false }: { rows: readonly AuditRow[]; inRun?: boolean }) => (
  <Table
    label="Audit log"
    testId="audit"
    rows={rows}
    id={row => row.id}
    copy={row => String(row.id)}
    tone={row => (row.outcome === 'done' || row.outcome === 'started' ? undefined : row.outcome === 'refused' ? 'warn' : 'bad')}
    columns={[
      { key: 'at', head: 'Time', cell: row => <When at={row.at} /> },
      {
        key: 'actor',
        head: 'User',
        cell: row => (
          <>
            <Untrusted text={row.actor} line />
            <div className="muted">
              {row.via}
              {row.from && (
                <>
                  {' '}
                  · <Untrusted text={row.from} line />
                </>
              )}
            </div>
          </>
        ),
      },
      { key: 'outcome', head: 'Outcome', cell: row => <Chip mark={outcomes[row.outcome] ?? unknownMark(row.outcome)} /> },
      {
        key: 'what',
        head: 'Action',
        cell: row => (
          <>
            <code className="nowrap">{revealedText(row.kind)}</code>
            <div style={{ minWidth: 150 }}>
              <span title={revealedText(row.target)}>
                <Untrusted text={withShortIds(row.target)} mono max={90} />
              </span>
            </div>
          </>
        ),
      },
      {
        key: 'reason',
        head: 'Reason',
        wide: true,
        cell: row => (
          <>
            <Untrusted text={row.reason} max={220} none="no reason given" />
            {row.detail && (
              <div className="muted">
                <Untrusted text={row.detail} max={220} />
              </div>
            )}
            {hasChange(row) && (
              <details>
                <summary>Before and after</summary>
                <pre>
                  <Untrusted text={`${pretty(row.before)}\n→\n${pretty(row.after)}`} mono max={1_200} />
                </pre>
              </details>
            )}
          </>
        ),
      },
      {
        key: 'links',
        head: 'Links',
        nowrap: true,
        cell: row => {
          const links = [
            row.runId && !inRun && (
              <Link key="run" href={`/runs/${row.runId}${row.kind === 'effect.resolve' ? '/effects' : ''}`}>
                {row.kind === 'effect.resolve' ? 'effects of the run' : 'run'}
              </Link>
            ),
            named(row),
            row.operationId && (
              <Link key="operation" href={`/operations/${row.operationId}`}>
                operation
              </Link>
            ),
          ].filter(Boolean)
          return links.length === 0 ? '–' : <div style={{ display: 'grid', gap: 6 }}>{links}</div>
        },
      },
    ]}
  />
)
