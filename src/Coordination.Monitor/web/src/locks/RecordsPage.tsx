import { usePages } from '../api/queries'
import type { RecordPage, RecordRow } from '../api/types'
import { Page } from '../ui/Page'
import { Table, type Column } from '../ui/Table'
import { Untrusted } from '../ui/Untrusted'
import { Empty, More, View } from '../ui/View'
import { Filter, NameLink, useFilter } from './parts'
import { versionColumns } from './recordColumns'

const columns: readonly Column<RecordRow>[] = [
  { key: 'name', head: 'Record', wide: true, cell: row => <NameLink list="records" of={row} /> },
  { key: 'tenant', head: 'Tenant', nowrap: true, cell: row => <Untrusted text={row.tenant} line /> },
  ...versionColumns,
]

export const RecordsPage = () => {
  const filter = useFilter()
  const query = usePages<RecordPage>('records', `/records${filter}`)
  return (
    <Page title="Shared records" note="the current version of each">
      <Filter />
      <View query={query} what="the shared records">
        {data => {
          const rows = data.pages.flatMap(page => page.rows)
          return rows.length === 0 ? (
            <Empty icon="copy" title={filter ? 'No record matches this filter' : 'No shared record exists yet'}>
              <p>A record appears here when a step, a program or an operator writes it.</p>
            </Empty>
          ) : (
            <>
              <Table
                label="Shared records"
                testId="records"
                rows={rows}
                id={row => `${row.tenant} ${row.name}`}
                copy={row => row.name}
                columns={columns}
              />
              <More query={query} shown={rows.length} />
            </>
          )
        }}
      </View>
    </Page>
  )
}
