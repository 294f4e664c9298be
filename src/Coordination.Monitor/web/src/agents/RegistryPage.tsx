import { useDeferredValue } from 'react'
import { Link } from 'wouter'
import { queryString } from '../api/client'
import { still, useApi } from '../api/queries'
import type { RegistryItem, RegistryList } from '../api/types'
import { Tag, type Tone } from '../ui/Chip'
import control from '../ui/control.module.css'
import { count } from '../ui/format'
import { AgentLinks } from '../ui/Linked'
import { Page } from '../ui/Page'
import { Table, type Column } from '../ui/Table'
import { Ago } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'
import { useParam } from '../ui/urlState'
import { useChoice, type Options } from '../ui/useChoice'
import { Empty, View } from '../ui/View'
import { kindName, PeriodNote, useDays, usersPage } from './registry'

const kinds: Options = [
  ['all', 'All'],
  ['server', 'MCP servers'],
  ['tool', 'Tools'],
  ['model', 'Models'],
  ['agent', 'Agent types'],
]
const scopes: Options = [
  ['all', 'Everything'],
  ['orphans', 'Orphans'],
]
const findings: readonly (readonly [code: string, words: string, tone: Tone, hint: string])[] = [
  ['no-owner', 'no owner', 'warn', 'An orphan: no owner is declared'],
  ['unused', 'unused', 'warn', 'An orphan: it had no use for 30 days'],
  ['undeclared', 'not declared', 'idle', 'An agent type calls it without declaring it'],
  ['not-called', 'not called', 'idle', 'It is declared, and no call was counted'],
  ['class-differs', 'class differs', 'bad', 'An agent type calls it with another effect class than it declares'],
]

const texts = (values: string[]) => (values.length === 0 ? '–' : <Untrusted text={values.join(', ')} max={120} />)
const agents = (types: string[]) => (types.length === 0 ? '–' : <AgentLinks types={types} />)
const columns: readonly Column<RegistryItem>[] = [
  {
    key: 'name',
    head: 'Name',
    wide: true,
    by: row => row.name,
    cell: row =>
      row.name === null ? (
        <span className="muted">All other names</span>
      ) : (
        <Link href={usersPage(row.kind, row.name)}>
          <Untrusted text={row.name} line />
        </Link>
      ),
  },
  { key: 'kind', head: 'Kind', nowrap: true, cell: row => kindName(row.kind) },
  { key: 'owner', head: 'Owner', by: row => row.owners[0] ?? null, cell: row => texts(row.owners) },
  { key: 'class', head: 'Effect class', cell: row => texts(row.effectClasses) },
  { key: 'declared', head: 'Declared by', cell: row => agents(row.declaredBy) },
  { key: 'called', head: 'Called by', hint: 'In the last 30 days', cell: row => agents(row.calledBy) },
  { key: 'uses', head: 'Uses', align: 'end', nowrap: true, by: row => row.uses, cell: row => count(row.uses) },
  {
    key: 'last',
    head: 'Last use',
    hint: 'In the last 30 days',
    align: 'end',
    nowrap: true,
    by: row => row.lastUsedAt,
    cell: row => (row.lastUsedAt ? <Ago at={row.lastUsedAt} suffix=" ago" /> : '–'),
  },
  {
    key: 'findings',
    head: 'Findings',
    cell: row =>
      row.findings.length === 0 ? (
        '–'
      ) : (
        <span className="row" style={{ gap: 4 }}>
          {findings
            .filter(([code]) => row.findings.includes(code))
            .map(([code, words, tone, hint]) => (
              <Tag key={code} tone={tone} title={hint}>
                {words}
              </Tag>
            ))}
        </span>
      ),
  },
]
const rank = (row: RegistryItem): number => kinds.findIndex(([kind]) => kind === row.kind)

/** What is declared or in use, with owners and orphans. */
export const RegistryPage = () => {
  const [kind, kindChoice] = useChoice('kind', 'Kind', kinds, 'all')
  const [scope, scopeChoice] = useChoice('show', 'Show', scopes, 'all')
  const [days, daysChoice] = useDays()
  const [find, setFind] = useParam('find')
  const [sort, onSort] = useParam('sort')
  const wanted = useDeferredValue(find.toLowerCase())
  const filter = { kind: kind === 'all' ? null : kind, orphans: scope === 'orphans' ? 'true' : null, days }
  const query = useApi<RegistryList>(still, `/registry${queryString(filter)}`, { keep: true })
  return (
    <Page title="Tools and MCP servers" note="select a name to see who uses it">
      <div className="stack">
        <div className="row">
          <input
            type="search"
            className={control.input}
            style={{ width: 240 }}
            aria-label="Find by name or owner"
            placeholder="Find by name or owner…"
            value={find}
            onChange={event => setFind(event.target.value)}
          />
          {kindChoice}
          {scopeChoice}
          {daysChoice}
        </div>
        <View query={query} what="the registry">
          {list => {
            const rows = list.rows
              .filter(row => `${row.name ?? ''} ${row.owners.join(' ')}`.toLowerCase().includes(wanted))
              .toSorted((a, b) => rank(a) - rank(b))
            return (
              <div className="stack">
                {rows.length > 0 ? (
                  <Table
                    label="Registry"
                    testId="registry"
                    dense
                    rows={rows}
                    id={row => JSON.stringify([row.kind, row.name])}
                    copy={row => row.name ?? ''}
                    sorting={{ sort, onSort }}
                    columns={columns}
                  />
                ) : wanted || filter.kind || filter.orphans ? (
                  <Empty icon="search" title="Nothing matches" />
                ) : (
                  <Empty icon="agents" title="Nothing is registered yet">
                    <p>Agent types, tools, MCP servers and models appear here when a worker declares or calls them.</p>
                  </Empty>
                )}
                {list.isTruncated && <p>The list is incomplete. Choose a kind, or use the command line.</p>}
                <PeriodNote period={list.period} />
              </div>
            )
          }}
        </View>
      </div>
    </Page>
  )
}
