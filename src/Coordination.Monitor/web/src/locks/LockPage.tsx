import { useState } from 'react'
import { hasRole, useMe, usePages } from '../api/queries'
import type { LockDetail, LockRequest } from '../api/types'
import { Button } from '../ui/Button'
import { Chip, type Mark } from '../ui/Chip'
import { count } from '../ui/format'
import { AgentLink } from '../ui/Linked'
import { unknownMark } from '../ui/marks'
import { Page, Section } from '../ui/Page'
import { revealedText } from '../ui/revealed'
import { Table, type Column } from '../ui/Table'
import { Ago, When } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'
import { Empty, More, View } from '../ui/View'
import { keyOf, RunLink, useNamed } from './parts'
import { ReleaseDialog } from './ReleaseDialog'

const marks: Record<LockRequest['state'], Mark> = {
  held: { tone: 'accent', icon: 'lock', word: 'Held' },
  inherited: { tone: 'accent', icon: 'flow', word: 'Inherited' },
  closed: { tone: 'warn', icon: 'hourglass', word: 'Lock delay' },
  waiting: { tone: 'idle', icon: 'clock', word: 'Waiting' },
}

const Step = ({ row }: { row: LockRequest }) => (
  <>
    {row.compensating && 'Compensation of '}
    <Untrusted text={row.stepId} none="the whole run" />
    {row.nested && <div className="muted">below a holder</div>}
    {row.releasedBy !== null && (
      <div className="muted">
        released by <Untrusted text={row.releasedBy} />
      </div>
    )}
    {row.closedUntil && (
      <div className="muted">
        closed until <When at={row.closedUntil} clock />
      </div>
    )}
  </>
)

const columns: readonly Column<LockRequest>[] = [
  { key: 'state', head: 'State', cell: row => <Chip mark={Object.hasOwn(marks, row.state) ? marks[row.state] : unknownMark(row.state)} /> },
  { key: 'run', head: 'Run', nowrap: true, cell: row => <RunLink id={row.runId} /> },
  { key: 'step', head: 'Step', wide: true, cell: row => <Step row={row} /> },
  { key: 'agent', head: 'Agent', nowrap: true, cell: row => (row.agentType === null ? '–' : <AgentLink type={row.agentType} />) },
  { key: 'since', head: 'Since', align: 'end', nowrap: true, cell: row => <Ago at={row.since} suffix=" ago" /> },
]
const idOf = (row: LockRequest) => `${row.runId} ${row.stepId} ${row.since}`

export const LockPage = () => {
  const named = useNamed()
  const query = usePages<LockDetail>('locks', `/locks/queue${keyOf(named)}`)
  const mayRelease = hasRole(useMe().data, 'operator')
  // The dialog keeps the holder that the operator saw, so that it never releases the next one.
  const [releasing, setReleasing] = useState<LockRequest | null>(null)
  const lock = query.data?.pages[0]?.lock
  const holder = lock?.holders.find(one => one.state !== 'closed')
  const why = !mayRelease ? 'This requires the role operator.' : holder ? null : 'No run holds the lock.'
  return (
    <Page
      title={`Lock ${revealedText(named.name)}`}
      heading={<Untrusted text={named.name} none="Lock" />}
      crumbs={[{ href: '/locks', text: 'Locks' }]}
      note={<Untrusted text={`tenant ${named.tenant}`} line />}
      actions={
        <Button look="danger" why={why} onClick={() => setReleasing(holder ?? null)} data-testid="release">
          Release…
        </Button>
      }
    >
      <View query={query} what="this lock">
        {data => {
          const waiters = data.pages.flatMap(page => page.rows)
          return (
            <div className="stack" style={{ gap: 24 }}>
              {lock?.holders.length ? (
                <Section title="Holders" id="holders">
                  <Table label="Holders" rows={lock.holders} id={idOf} copy={row => row.runId} columns={columns} />
                </Section>
              ) : (
                <Empty icon="lock" title="No run holds this lock" />
              )}
              {waiters.length > 0 && (
                <Section title="Waiters" id="waiters" note={`${count(lock?.waiting ?? 0)}, in the order of the queue`}>
                  <Table label="Waiters" rows={waiters} id={idOf} copy={row => row.runId} columns={columns} />
                  <More query={query} shown={waiters.length} />
                </Section>
              )}
            </div>
          )
        }}
      </View>
      {releasing && <ReleaseDialog named={named} holder={releasing} onClose={() => setReleasing(null)} />}
    </Page>
  )
}
