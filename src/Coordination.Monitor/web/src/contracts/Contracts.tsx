import { useState } from 'react'
import { Link } from 'wouter'
import { usersPage } from '../agents/registry'
import { hasRole, useMe } from '../api/queries'
import type { ContractView } from '../api/types'
import { Button, buttonClass } from '../ui/Button'
import { Chip, Tag, type Mark } from '../ui/Chip'
import { shortBuild } from '../ui/format'
import { AgentLink } from '../ui/Linked'
import { unknownMark } from '../ui/marks'
import { Panel } from '../ui/Page'
import { Table } from '../ui/Table'
import { Ago } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'
import { actions, ContractDialog, type ContractAction } from './ContractDialog'
import { Differences } from './Differences'
import { SchemasDialog } from './SchemasDialog'

const marks: Record<ContractView['state'], Mark> = {
  active: { tone: 'ok', icon: 'check', word: 'Active' },
  deprecated: { tone: 'warn', icon: 'hourglass', word: 'Deprecated' },
  retired: { tone: 'idle', icon: 'dash', word: 'Retired' },
}

const verbsOf = ({ state }: ContractView): ContractAction['verb'][] =>
  state === 'active' ? ['deprecate', 'retire'] : state === 'deprecated' ? ['deprecate', 'retire', 'restore'] : ['restore']

/** Open schema changes, and a table of contracts with their actions. */
export const Contracts = ({ rows }: { rows: ContractView[] }) => {
  const why = hasRole(useMe().data, 'operator') ? null : 'This requires the role operator.'
  const [action, setAction] = useState<ContractAction | null>(null)
  const [shown, setShown] = useState<ContractView | null>(null)
  return (
    <div className="stack">
      {rows.flatMap(contract =>
        contract.changes.map(change => (
          <Panel key={`${contract.agentType} ${contract.contract} ${change.hash}`} tone="warn" testId="schema-change">
            <div className="stack">
              <p>
                Build <Untrusted text={shortBuild(change.build)} /> of <AgentLink type={contract.agentType} /> changed the schema of{' '}
                <strong>
                  <Untrusted text={contract.contract} />
                </strong>{' '}
                without a new version, <Ago at={change.firstSeenAt} suffix=" ago" />.
              </p>
              <Differences of={change} />
              <div>
                <Button small why={why} onClick={() => setAction({ verb: 'accept', contract, change })} data-testid="accept">
                  Accept…
                </Button>
              </div>
            </div>
          </Panel>
        )),
      )}
      <Table
        label="Contracts"
        testId="contracts"
        rows={rows}
        id={row => `${row.agentType} ${row.contract}`}
        copy={row => row.contract}
        tone={row => (row.changes.length > 0 ? 'warn' : undefined)}
        columns={[
          {
            key: 'state',
            head: 'State',
            cell: row => <Chip mark={Object.hasOwn(marks, row.state) ? marks[row.state] : unknownMark(row.state)} />,
          },
          { key: 'contract', head: 'Contract', wide: true, cell: row => <Untrusted text={row.contract} line /> },
          { key: 'agent', head: 'Agent', cell: row => <AgentLink type={row.agentType} /> },
          { key: 'owner', head: 'Owner', cell: row => (row.owner ? <Untrusted text={row.owner} max={60} /> : <Tag>no owner</Tag>) },
          {
            key: 'retirement',
            head: 'Retirement',
            hint: 'The day in UTC from which hosts reject plans that need the contract',
            nowrap: true,
            cell: row => <Untrusted text={row.retiredFrom?.slice(0, 10) ?? null} none="–" />,
          },
          { key: 'successor', head: 'Successor', cell: row => <Untrusted text={row.successor} none="–" max={60} /> },
          {
            key: 'act',
            head: <span className="visually-hidden">Actions</span>,
            align: 'end',
            cell: row => (
              <div className="row" style={{ justifyContent: 'flex-end', flexWrap: 'nowrap' }}>
                <Link className={buttonClass('quiet', true)} href={usersPage('contract', row.contract, row.agentType)}>
                  Users
                </Link>
                <Button small look="quiet" onClick={() => setShown(row)} data-testid="schemas">
                  Schemas
                </Button>
                {verbsOf(row).map(verb => (
                  <Button key={verb} small why={why} onClick={() => setAction({ verb, contract: row })} data-testid={verb}>
                    {actions[verb].name}…
                  </Button>
                ))}
              </div>
            ),
          },
        ]}
      />
      {action && <ContractDialog action={action} onClose={() => setAction(null)} />}
      {shown && <SchemasDialog of={shown} onClose={() => setShown(null)} />}
    </div>
  )
}
