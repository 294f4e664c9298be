import { usePages } from '../api/queries'
import type { LockPage, LockView } from '../api/types'
import { count } from '../ui/format'
import { Page } from '../ui/Page'
import { Table, type Column } from '../ui/Table'
import { Ago } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'
import { Empty, More, View } from '../ui/View'
import { Filter, Holder, NameLink, useFilter } from './parts'

const columns: readonly Column<LockView>[] = [
  { key: 'name', head: 'Lock', wide: true, cell: row => <NameLink list="locks" of={row} /> },
  { key: 'tenant', head: 'Tenant', nowrap: true, cell: row => <Untrusted text={row.tenant} line /> },
  { key: 'holder', head: 'Holder', wide: true, cell: ({ holders: [first] }) => (first ? <Holder of={first} /> : 'free') },
  {
    key: 'held',
    head: 'Held for',
    align: 'end',
    nowrap: true,
    cell: ({ holders: [first] }) => (first && !first.closedUntil ? <Ago at={first.since} /> : '–'),
  },
  { key: 'waiting', head: 'Waiters', align: 'end', nowrap: true, cell: row => (row.waiting ? count(row.waiting) : '–') },
  {
    key: 'longest',
    head: 'Longest wait',
    align: 'end',
    nowrap: true,
    cell: row => (row.waitingSince ? <Ago at={row.waitingSince} /> : '–'),
  },
]

export const LocksPage = () => {
  const filter = useFilter()
  const query = usePages<LockPage>('locks', `/locks${filter}`)
  return (
    <Page title="Locks" note="names that are held or waited for">
      <Filter />
      <View query={query} what="the locks">
        {data => {
          const rows = data.pages.flatMap(page => page.rows)
          return rows.length === 0 ? (
            <Empty icon="lock" title={filter ? 'No lock matches this filter' : 'Nothing holds or waits for a lock'}>
              <p>A lock appears here while a step or a run holds it or waits for it.</p>
            </Empty>
          ) : (
            <>
              <Table
                label="Locks"
                testId="locks"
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
