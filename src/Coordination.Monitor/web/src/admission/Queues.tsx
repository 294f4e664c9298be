import { Link } from 'wouter'
import type { QueueView } from '../api/types'
import { count, withShortIds } from '../ui/format'
import { Section } from '../ui/Page'
import { Table } from '../ui/Table'
import { Untrusted } from '../ui/Untrusted'

/** Links to the runs that hold the places of a queue. */
export const Holders = ({ queue }: { queue: QueueView }) =>
  queue.holders.map((id, index) => (
    <span key={id}>
      {index > 0 && ', '}
      <Link href={`/runs/${id}`}>{withShortIds(id)}</Link>
    </span>
  ))

export const Queues = ({ queues }: { queues: readonly QueueView[] }) => (
  <Section title="Longest queues">
    <Table
      label="Longest queues"
      testId="queues"
      rows={queues}
      id={row => JSON.stringify([row.name, row.holders])}
      copy={row => row.name}
      columns={[
        { key: 'name', head: 'Counted for', wide: true, cell: row => <Untrusted text={row.name} mono /> },
        { key: 'limit', head: 'Limit', cell: row => (row.limit === null ? 'removed' : <Untrusted text={row.limit} mono />) },
        { key: 'running', head: 'Running', align: 'end', cell: row => count(row.running) },
        { key: 'waiting', head: 'Waiting', align: 'end', cell: row => count(row.waiting) },
        { key: 'holders', head: 'Oldest running runs', cell: row => <Holders queue={row} /> },
      ]}
    />
  </Section>
)
