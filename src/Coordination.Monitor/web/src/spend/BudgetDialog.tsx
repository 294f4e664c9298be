import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import { postJson } from '../api/client'
import { queryClient } from '../api/queries'
import { newKey } from '../api/submit'
import type { BudgetView } from '../api/types'
import { Reason } from '../locks/parts'
import { Button } from '../ui/Button'
import control from '../ui/control.module.css'
import { Dialog } from '../ui/Dialog'
import { toast } from '../ui/toast'
import { Untrusted } from '../ui/Untrusted'
import { ErrorPanel } from '../ui/View'
import { type Draft, emptyDraft, faultOf, requestOf } from './draft'

/** With a budget, the scope, name and period are fixed. */
export type Edit = { verb: 'set'; draft: Draft; budget?: BudgetView } | { verb: 'remove'; budget: BudgetView }

const choices = {
  scope: { key: 'Fairness key', tenant: 'Tenant', agent: 'Agent type', team: 'Team' },
  period: { month: 'Month', day: 'Day', hour: 'Hour' },
  mode: { hold: 'Hold the work', fail: 'Fail the call', warn: 'Only warn' },
}

export const BudgetDialog = ({ edit, onClose }: { edit: Edit; onClose: () => void }) => {
  const isSet = edit.verb === 'set'
  const [draft, setDraft] = useState(isSet ? edit.draft : emptyDraft)
  const [reason, setReason] = useState('')
  const change = useMutation({
    mutationFn: () =>
      postJson<BudgetView>(
        `/budgets/${edit.verb}`,
        { ...(isSet ? requestOf(draft) : { id: edit.budget.id }), reason: reason.trim() },
        newKey(),
      ),
    onSuccess: () => {
      onClose()
      toast(isSet ? 'The budget was set.' : 'The limit was removed.')
      return queryClient.invalidateQueries({ queryKey: ['spend'] })
    },
  })
  const fault = (isSet ? faultOf(draft) : null) ?? (reason.trim() === '' ? 'Enter a reason first.' : null)
  const field = (member: 'name' | 'usd' | 'tokens', label: string, placeholder: string) => (
    <label className={control.field}>
      <span>{label}</span>
      <input
        className={control.input}
        value={draft[member]}
        placeholder={placeholder}
        onChange={event => setDraft({ ...draft, [member]: event.target.value })}
        data-testid={member}
      />
    </label>
  )
  const choice = (member: keyof typeof choices, label: string) => (
    <label className={control.field}>
      <span>{label}</span>
      <select
        className={control.input}
        value={draft[member]}
        onChange={event => setDraft({ ...draft, [member]: event.target.value })}
        data-testid={member}
      >
        {Object.entries(choices[member]).map(([value, text]) => (
          <option key={value} value={value}>
            {text}
          </option>
        ))}
      </select>
    </label>
  )
  const isOfCustomers = draft.scope === 'key' || draft.scope === 'tenant'
  return (
    <Dialog
      title={isSet ? 'Set a budget' : 'Remove a budget'}
      onClose={onClose}
      testId="budget-dialog"
      footer={
        <>
          <Button onClick={onClose}>Back</Button>
          <Button
            look="primary"
            why={change.isPending ? 'The request is being sent.' : fault}
            onClick={() => change.mutate()}
            data-testid="budget-submit"
          >
            {isSet ? 'Set' : 'Remove'}
          </Button>
        </>
      }
    >
      {edit.budget ? (
        <strong>
          <Untrusted text={edit.budget.covers ? `${edit.budget.covers} (${edit.budget.id})` : edit.budget.id} line />
        </strong>
      ) : (
        <>
          {choice('scope', 'Scope')}
          {field('name', 'Name', draft.scope === 'key' ? 'TENANT/KEY' : '')}
          {choice('period', 'Period (UTC)')}
        </>
      )}
      {isSet ? (
        <>
          {field('usd', 'US dollars', 'No limit')}
          {field('tokens', 'Tokens', 'No limit')}
          {choice('mode', 'At the limit')}
          <label className="row">
            <input type="checkbox" checked={draft.strict} onChange={event => setDraft({ ...draft, strict: event.target.checked })} />
            Charge the most that a call can cost
          </label>
          {isOfCustomers && (
            <p>
              A final * gives each name with that prefix a budget of its own. A new budget counts from zero, and covers the runs that are
              accepted afterwards.
            </p>
          )}
        </>
      ) : (
        <p>Its held steps resume. A key or tenant that another rule covers gets the limit of that rule, and keeps what it has spent.</p>
      )}
      <Reason value={reason} set={setReason} />
      {change.error && <ErrorPanel error={change.error} />}
    </Dialog>
  )
}
