import { Link } from 'wouter'
import { useApi } from '../api/queries'
import type { AgentFigureList } from '../api/types'
import { OverTime } from '../figures/OverTime'
import { spendCharts } from '../figures/parts'
import { useSpan } from '../figures/spans'
import { cost, count, percent } from '../ui/format'
import { AgentLink } from '../ui/Linked'
import { Page, Section } from '../ui/Page'
import { Table } from '../ui/Table'
import { Empty, View } from '../ui/View'

/** Tokens and cost of model calls, over time and by agent type. */
export const SpendPage = () => {
  const [span, words] = useSpan()
  const query = useApi<AgentFigureList>('figures', `/figures/agents?span=${span}`, { keep: true })
  return (
    <Page
      title="Spend"
      note="Calls of a model without a configured price add tokens but no cost."
      actions={<Link href="/runs?sort=-cost">Runs with the highest cost</Link>}
    >
      <OverTime charts={spendCharts} />
      <Section title="Usage by agent type" id="usage" note={words}>
        <View query={query} what="the usage">
          {data => {
            const rows = data.rows
              .filter(row => row.total.tokens > 0 || row.total.costMicroUsd > 0)
              .toSorted((a, b) => b.total.costMicroUsd - a.total.costMicroUsd || b.total.tokens - a.total.tokens)
            const total = rows.reduce((sum, row) => sum + row.total.costMicroUsd, 0)
            return rows.length === 0 ? (
              <Empty icon="coin" title={`No agent used a model in ${words}`} />
            ) : (
              <Table
                label="Usage by agent type"
                dense
                rows={rows}
                id={row => row.agentType}
                columns={[
                  { key: 'type', head: 'Agent type', wide: true, cell: row => <AgentLink type={row.agentType} /> },
                  { key: 'tokens', head: 'Tokens', align: 'end', cell: row => count(row.total.tokens) },
                  { key: 'cost', head: 'Cost', align: 'end', cell: row => cost(row.total.costMicroUsd, row.total.tokens) },
                  {
                    key: 'share',
                    head: 'Share of cost',
                    align: 'end',
                    nowrap: true,
                    cell: row => (row.total.costMicroUsd > 0 ? percent(row.total.costMicroUsd / total) : '–'),
                  },
                ]}
              />
            )
          }}
        </View>
      </Section>
    </Page>
  )
}
