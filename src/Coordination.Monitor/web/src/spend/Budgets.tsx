import { useState } from 'react'
import { Link } from 'wouter'
import { useApi } from '../api/queries'
import type { BudgetList, BudgetView } from '../api/types'
import { ActionButton, useRoleWhy } from '../operations/ActionButton'
import { Button } from '../ui/Button'
import { count, money, spendText } from '../ui/format'
import { Section } from '../ui/Page'
import { Table } from '../ui/Table'
import { Until } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'
import { Empty, View } from '../ui/View'
import { BudgetDialog, type Edit } from './BudgetDialog'
import { draftOf, emptyDraft } from './draft'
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

const ruleText = ({ limitMicroUsd, limitTokens }: BudgetView): string =>
  `${[limitMicroUsd && money(limitMicroUsd), limitTokens && `${count(limitTokens)} tokens`].filter(Boolean).join(' and ')} each`

/** The id of a key's budget has only a digest, so the key's name comes first. */
const Name = ({ budget }: { budget: BudgetView }) =>
  budget.runId ? (
    <Link href={`/runs/${budget.runId}`}>
      <Untrusted text={budget.id} line />
    </Link>
  ) : (
    <div>
      <Untrusted text={budget.covers && !budget.isRule ? budget.id.replace(/:.*\//, () => `:${budget.covers}/`) : budget.id} line />
      {budget.rule && (
        <small>
          <Untrusted text={`by the rule ${budget.rule}`} line />
        </small>
      )}
    </div>
  )

const Actions = ({ budget, onEdit }: { budget: BudgetView; onEdit: (edit: Edit) => void }) => {
  const why = useRoleWhy('approver')
  const draft = draftOf(budget)
  return (
    <div className="row">
      {!budget.isRule && (
        <ActionButton
          intent={{ kind: 'budget.raise', targets: [{ budget: budget.id }], about: <Untrusted text={budget.covers ?? budget.id} mono /> }}
          needs="approver"
          label="Raise…"
          small
        />
      )}
      {draft && (
        <Button small why={why} onClick={() => onEdit({ verb: 'set', draft, budget })} data-testid="budget-edit">
          Edit…
        </Button>
      )}
      {(budget.isRule || budget.periodEndsAt) && !budget.rule && (
        <Button small why={why} onClick={() => onEdit({ verb: 'remove', budget })} data-testid="budget-remove">
          Remove…
        </Button>
      )}
    </div>
  )
}

/** The rules, and the budgets with their use in the current period. */
export const Budgets = () => {
  const query = useApi<BudgetList>('spend', '/budgets', { keep: true })
  const [edit, setEdit] = useState<Edit | null>(null)
  const why = useRoleWhy('approver')
  const add = (
    <Button small why={why} onClick={() => setEdit({ verb: 'set', draft: emptyDraft })} data-testid="budget-add">
      Set a budget…
    </Button>
  )
  return (
    <Section title="Budgets" id="budgets" note="current period" actions={add}>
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
                { key: 'budget', head: 'Budget', wide: true, cell: row => <Name budget={row} /> },
                { key: 'used', head: 'Used', align: 'end', cell: row => (row.isRule ? ruleText(row) : <Used budget={row} />) },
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
                  cell: row => <Actions budget={row} onEdit={setEdit} />,
                },
              ]}
            />
          )
        }
      </View>
      {edit && <BudgetDialog edit={edit} onClose={() => setEdit(null)} />}
    </Section>
  )
}
