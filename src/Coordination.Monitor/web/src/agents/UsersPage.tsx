import { Link } from 'wouter'
import { queryString } from '../api/client'
import { still, useApi } from '../api/queries'
import type { AgentList, UsageReport, UsageRow } from '../api/types'
import { count, plural } from '../ui/format'
import { AgentLink } from '../ui/Linked'
import { Page } from '../ui/Page'
import { revealedText } from '../ui/revealed'
import { Table, type Column } from '../ui/Table'
import { Ago } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'
import { useParam } from '../ui/urlState'
import { Empty, View } from '../ui/View'
import { kindName, PeriodNote, useDays, usersPage } from './registry'

const text = (value: string | null) => (value === null ? '–' : <Untrusted text={value} line />)
const agent = (type: string | null) => (type === null ? '–' : <AgentLink type={type} />)
const columns: readonly Column<UsageRow>[] = [
  {
    key: 'run',
    head: 'Run name',
    wide: true,
    by: row => row.runName,
    cell: row => (row.runName === null ? <span className="muted">All others</span> : text(row.runName)),
  },
  { key: 'requester', head: 'Requester', by: row => row.requester, cell: row => text(row.requester) },
  { key: 'tenant', head: 'Tenant', by: row => row.tenant, cell: row => text(row.tenant) },
  {
    key: 'agent',
    head: 'Agent type',
    hint: 'It did the work or made the call',
    by: row => row.agentType,
    cell: row => agent(row.agentType),
  },
  { key: 'started', head: 'Started by', hint: 'The agent type that started these runs', cell: row => agent(row.startedBy) },
  { key: 'uses', head: 'Uses', align: 'end', nowrap: true, by: row => row.uses, cell: row => count(row.uses) },
  {
    key: 'last',
    head: 'Last use',
    align: 'end',
    nowrap: true,
    by: row => row.lastUsedAt,
    cell: row => <Ago at={row.lastUsedAt} suffix=" ago" />,
  },
]

const Contracts = ({ type }: { type: string }) => {
  const contracts = useApi<AgentList>(still, '/agents').data?.rows.find(row => row.agentType === type)?.contracts ?? []
  return (
    contracts.length > 0 && (
      <p className="row">
        Users by contract:
        {contracts.map(contract => (
          <Link key={contract} href={usersPage('contract', contract, type)}>
            <Untrusted text={contract} line />
          </Link>
        ))}
      </p>
    )
  )
}

/** Who used an agent type, a contract, a tool, an MCP server or a model. */
export const UsersPage = () => {
  const [kind] = useParam('kind')
  const [name] = useParam('name')
  const [type] = useParam('agent')
  const [sort, onSort] = useParam('sort')
  const [days, daysChoice] = useDays()
  const query = useApi<UsageReport>(still, `/registry/users${queryString({ kind, name, agent: type, days })}`)
  return (
    <Page
      title={`Users of ${revealedText(name)}`}
      heading={
        <>
          Users of <Untrusted text={name} />
        </>
      }
      crumbs={[{ href: '/registry', text: 'Tools and MCP servers' }]}
      note={`${kindName(kind)}${query.data ? `, ${plural(query.data.uses, 'use')}` : ''}`}
      actions={daysChoice}
    >
      <View query={query} what="the users">
        {report => (
          <div className="stack">
            {type && (
              <p>
                Only for agent type <AgentLink type={type} />.
              </p>
            )}
            {report.rows.length === 0 ? (
              <Empty icon="search" title="No use was counted in this period" />
            ) : (
              <Table
                label="Users"
                testId="users"
                dense
                rows={report.rows}
                id={row => JSON.stringify([row.runName, row.requester, row.tenant, row.agentType, row.startedBy])}
                sorting={{ sort, onSort }}
                columns={columns}
              />
            )}
            {report.isTruncated && <p>Only the most frequent users are listed. The total includes all.</p>}
            {kind === 'agent' && <Contracts type={name} />}
            <PeriodNote period={report.period} />
          </div>
        )}
      </View>
    </Page>
  )
}
