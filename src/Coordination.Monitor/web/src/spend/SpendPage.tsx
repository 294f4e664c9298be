import { Link } from 'wouter'
import { useApi } from '../api/queries'
import type { SpendReport, SpendRow } from '../api/types'
import { count, percent, spendText } from '../ui/format'
import { AgentLink } from '../ui/Linked'
import { Facts, Page, Section } from '../ui/Page'
import { Table } from '../ui/Table'
import { Untrusted } from '../ui/Untrusted'
import { useChoice, type Options } from '../ui/useChoice'
import { Empty, View } from '../ui/View'
import { Budgets } from './Budgets'
import { SpendChart } from './SpendChart'

const axes: Options = [
  ['agent', 'Agent type'],
  ['model', 'Model'],
  ['team', 'Team'],
  ['owner', 'Owner'],
  ['tenant', 'Tenant'],
  ['requester', 'Requester'],
  ['day', 'Day'],
]
const periods: Options = [
  ['1', 'Today'],
  ['7', '7 days'],
  ['30', '30 days'],
  ['365', '365 days'],
]

const Breakdown = ({ report: { by, total, rows, rest } }: { report: SpendReport }) => {
  const others: SpendRow = { key: null, spend: rest }
  return (
    <div className="stack">
      <Facts
        items={[
          ['Total', <strong>{spendText(total)}</strong>],
          ['Tokens', count(total.tokens)],
          ['Calls', count(total.calls)],
          total.unknownCalls > 0 && ['Calls of unknown cost', count(total.unknownCalls)],
          total.estimatedCalls > 0 && ['Estimated calls', count(total.estimatedCalls)],
        ]}
      />
      <Table
        label="Cost breakdown"
        dense
        rows={rest.calls > 0 ? [...rows, others] : rows}
        id={row => (row === others ? 'others' : JSON.stringify(row.key))}
        columns={[
          {
            key: 'group',
            head: axes.find(([key]) => key === by)?.[1] ?? 'Group',
            wide: true,
            cell: row =>
              row.key === null ? (
                <span className="muted">{row === others ? 'All others' : 'None'}</span>
              ) : by === 'agent' ? (
                <AgentLink type={row.key} />
              ) : (
                <Untrusted text={row.key} line />
              ),
          },
          { key: 'calls', head: 'Calls', align: 'end', cell: row => count(row.spend.calls) },
          { key: 'tokens', head: 'Tokens', align: 'end', cell: row => count(row.spend.tokens) },
          { key: 'cost', head: 'Cost', align: 'end', nowrap: true, cell: row => spendText(row.spend) },
          {
            key: 'share',
            head: total.isPartial ? 'Share of known cost' : 'Share of cost',
            align: 'end',
            nowrap: true,
            cell: row => (row.spend.microUsd > 0 ? percent(row.spend.microUsd / total.microUsd) : '–'),
          },
        ]}
      />
    </div>
  )
}

/** The cost of all paid calls along one axis, and the budgets. */
export const SpendPage = () => {
  const [by, axisChoice] = useChoice('by', 'Group by', axes, 'agent')
  const [days, periodChoice] = useChoice('days', 'Period', periods, '7')
  const query = useApi<SpendReport>('spend', `/spend?by=${by}&days=${days}`, { keep: true })
  return (
    <Page title="Spend" note="Model calls, votes and paid tools" actions={<Link href="/runs?sort=-cost">Runs with the highest cost</Link>}>
      <Section title="Cost" id="usage" note="by UTC day" actions={periodChoice}>
        <div className="stack">
          {Number(days) > 1 && <SpendChart days={Number(days)} />}
          <div className="row">{axisChoice}</div>
          <View query={query} what="the cost">
            {report =>
              report.total.calls === 0 ? <Empty icon="coin" title="Nothing was spent in this period" /> : <Breakdown report={report} />
            }
          </View>
        </div>
      </Section>
      <Budgets />
    </Page>
  )
}
