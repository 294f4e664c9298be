import { Link } from 'wouter'
import { useApi } from '../api/queries'
import type { BudgetList, BudgetView } from '../api/types'
import { ActionButton } from '../operations/ActionButton'
import { count, money, spendText } from '../ui/format'
import { Section } from '../ui/Page'
import { Table } from '../ui/Table'
import { Until } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'
import { Empty, View } from '../ui/View'
import css from './spend.module.css'

const usedText = (budget: BudgetView): string =>
  [
    budget.limitMicroUsd &&
      `${spendText({ microUsd: budget.spentMicroUsd, unknownCalls: budget.unknownCalls })} of ${money(budget.limitMicroUsd)}`,
    budget.limitTokens && `${count(budget.spentTokens)} of ${count(budget.limitTokens)} tokens`,
  ]
    .filter(Boolean)
    .join(', ') || 'a suspected loop'

const shareOf = (spent: number, limit: number | null): number => (typeof limit !== 'number' ? 0 : spent >= limit ? 1 : spent / limit)

/** The bar shows the limit that is nearer. */
const Used = ({ budget }: { budget: BudgetView }) => {
  const share = Math.max(shareOf(budget.spentMicroUsd, budget.limitMicroUsd), shareOf(budget.spentTokens, budget.limitTokens))
  return (
    <div>
      {usedText(budget)}
      <progress className={css.used} value={share} data-high={share >= 0.8} aria-label="Share of the budget that is used" />
    </div>
  )
}

/** The budgets, with their use in the current period. */
export const Budgets = () => {
  const query = useApi<BudgetList>('spend', '/budgets', { keep: true })
  return (
    <Section title="Budgets" id="budgets" note="current period">
      <View query={query} what="the budgets">
        {({ rows }) =>
          rows.length === 0 ? (
            <Empty icon="coin" title="No budget is in use" />
          ) : (
            <Table
              label="Budgets"
              rows={rows}
              id={row => row.id}
              tone={row => (row.heldSteps > 0 ? 'warn' : undefined)}
              columns={[
                {
                  key: 'budget',
                  head: 'Budget',
                  wide: true,
                  cell: row =>
                    row.runId === null ? (
                      <Untrusted text={row.id} line />
                    ) : (
                      <Link href={`/runs/${row.runId}`}>
                        <Untrusted text={row.id} line />
                      </Link>
                    ),
                },
                { key: 'used', head: 'Used', align: 'end', cell: row => <Used budget={row} /> },
                { key: 'mode', head: 'At the limit', nowrap: true, cell: row => <Untrusted text={row.mode} line /> },
                {
                  key: 'held',
                  head: 'Held steps',
                  align: 'end',
                  nowrap: true,
                  cell: row => (row.heldSteps > 0 ? count(row.heldSteps) : '–'),
                },
                { key: 'resets', head: 'Resets', nowrap: true, cell: row => (row.periodEndsAt ? <Until at={row.periodEndsAt} /> : '–') },
                {
                  key: 'act',
                  head: <span className="visually-hidden">Actions</span>,
                  cell: row => (
                    <ActionButton
                      intent={{ kind: 'budget.raise', targets: [{ budget: row.id }], about: <Untrusted text={row.id} mono /> }}
                      needs="approver"
                      label="Raise…"
                      small
                    />
                  ),
                },
              ]}
            />
          )
        }
      </View>
    </Section>
  )
}
