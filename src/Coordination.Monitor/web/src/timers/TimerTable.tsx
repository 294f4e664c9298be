import { Link } from 'wouter'
import type { TimerRow } from '../api/types'
import { ActionItem } from '../operations/ActionButton'
import { copyText } from '../ui/Copy'
import { Menu, menuItem } from '../ui/Menu'
import { revealedText } from '../ui/revealed'
import { Table } from '../ui/Table'
import { Until } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'

const Actions = ({ row }: { row: TimerRow }) => {
  const about = <Untrusted text={row.what} />
  return (
    <Menu label={`Actions on the timer: ${revealedText(row.what)}`} icon="more" small hideLabel quiet>
      <ActionItem intent={{ kind: 'timer.move', targets: [{ timer: row.token }], about }} label="Move…" />
      <ActionItem intent={{ kind: 'timer.cancel', targets: [{ timer: row.token }], about }} label="Cancel…" />
      <button type="button" className={menuItem} onClick={() => void copyText(row.token, 'the timer token')}>
        Copy the timer token
      </button>
    </Menu>
  )
}

export const TimerTable = ({
  rows,
  withRun = false,
  label = 'Timers',
}: {
  rows: readonly TimerRow[]
  withRun?: boolean
  label?: string
}) => (
  <Table
    label={label}
    testId="timers"
    rows={rows}
    id={row => row.token}
    copy={row => row.token}
    tone={row => (row.lastError ? 'bad' : undefined)}
    columns={[
      { key: 'due', head: 'Due', nowrap: true, cell: row => <Until at={row.dueAt} /> },
      {
        key: 'what',
        head: 'Purpose',
        wide: true,
        cell: row => (
          <span title={`${revealedText(row.messageType)} to ${revealedText(row.destination)}`}>
            <Untrusted text={row.what} max={160} />
            {row.lastError && (
              <>
                {' '}
                ·{' '}
                <span className="muted">
                  last error: <Untrusted text={row.lastError} max={160} />
                </span>
              </>
            )}
          </span>
        ),
      },
      ...(withRun
        ? [
            {
              key: 'run',
              head: 'Run',
              cell: (row: TimerRow) =>
                row.runId ? (
                  <Link href={`/runs/${row.runId}/waits`}>
                    <Untrusted text={row.runName} line none="open" />
                  </Link>
                ) : (
                  '–'
                ),
            },
          ]
        : []),
      { key: 'attempts', head: 'Attempts', align: 'end', cell: row => row.attempts || '–' },
      {
        key: 'act',
        head: <span className="visually-hidden">Actions</span>,
        align: 'end',
        nowrap: true,
        cell: row => <Actions row={row} />,
      },
    ]}
  />
)
