import { useState } from 'react'
import { hasRole, still, useApi, useMe, usePages } from '../api/queries'
import type { RecordContent, RecordPage as History, RecordRow } from '../api/types'
import { ActionButton } from '../operations/ActionButton'
import { Button } from '../ui/Button'
import { Page, Panel, Section } from '../ui/Page'
import { revealedText } from '../ui/revealed'
import { Table, type Column } from '../ui/Table'
import { Untrusted } from '../ui/Untrusted'
import { More, View } from '../ui/View'
import { keyOf, useNamed, type Named } from './parts'
import { versionColumns } from './recordColumns'
import { WriteDialog } from './WriteDialog'

/** Each read is audited, so a value is read once and only on request. */
const Value = ({
  named,
  version,
  isCurrent,
  show,
}: {
  named: Named
  version: number
  isCurrent: boolean
  show: (version: number) => void
}) => {
  const query = useApi<RecordContent>(still, `/records/value${keyOf(named)}&version=${version}`, { staleTime: Infinity })
  const mayWrite = hasRole(useMe().data, 'operator')
  const [editing, setEditing] = useState(false)
  const why = !mayWrite
    ? 'This requires the role operator.'
    : isCurrent
      ? null
      : 'This version has been replaced. Show the current one first.'
  return (
    <Section
      title={`Value of version ${version}`}
      id="value"
      actions={
        query.data && (
          <Button small why={why} onClick={() => setEditing(true)} data-testid="edit">
            Edit…
          </Button>
        )
      }
    >
      <View query={query} what="the value" rows={3}>
        {({ json }) => (
          <Panel>
            <pre style={{ margin: 0 }}>
              <Untrusted text={json} mono max={4_000} />
            </pre>
          </Panel>
        )}
      </View>
      {editing && query.data && <WriteDialog content={query.data} onWritten={show} onClose={() => setEditing(false)} />}
    </Section>
  )
}

const Versions = ({ named }: { named: Named }) => {
  const query = usePages<History>('records', `/records/history${keyOf(named)}`)
  const mayRead = hasRole(useMe().data, 'payload-reader')
  const [shown, setShown] = useState<number | null>(null)
  const show: Column<RecordRow> = {
    key: 'act',
    head: <span className="visually-hidden">Value</span>,
    nowrap: true,
    cell: row => (
      <Button
        small
        icon="lock"
        why={mayRead ? null : 'This requires the role payload-reader.'}
        onClick={() => setShown(row.version)}
        data-testid="show-value"
      >
        Show value
      </Button>
    ),
  }
  return (
    <View query={query} what="this record">
      {data => {
        const rows = data.pages.flatMap(page => page.rows)
        return (
          <div className="stack" style={{ gap: 24 }}>
            {shown !== null && (
              <Value key={shown} named={named} version={shown} isCurrent={shown >= (rows[0]?.version ?? 0)} show={setShown} />
            )}
            <Section title="History" id="history" note="the audit log records each read of a value">
              <Table
                label="Versions"
                rows={rows}
                id={row => row.version}
                selected={row => row.version === shown}
                columns={[...versionColumns, show]}
              />
              <More query={query} shown={rows.length} />
            </Section>
          </div>
        )
      }}
    </View>
  )
}

export const RecordPage = () => {
  const named = useNamed()
  return (
    <Page
      title={`Record ${revealedText(named.name)}`}
      heading={<Untrusted text={named.name} none="Record" />}
      crumbs={[{ href: '/records', text: 'Shared records' }]}
      note={<Untrusted text={`tenant ${named.tenant}`} line />}
      actions={
        <ActionButton
          intent={{
            kind: 'record.erase',
            targets: [{ record: named.name, tenant: named.tenant }],
            about: <Untrusted text={named.name} line />,
          }}
        />
      }
    >
      <Versions key={keyOf(named)} named={named} />
    </Page>
  )
}
