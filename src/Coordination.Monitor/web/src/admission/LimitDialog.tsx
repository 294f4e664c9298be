import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import { postJson } from '../api/client'
import { queryClient } from '../api/queries'
import { newKey } from '../api/submit'
import type { AdmissionLimitSet } from '../api/types'
import { Reason } from '../locks/parts'
import { Button } from '../ui/Button'
import control from '../ui/control.module.css'
import { Dialog } from '../ui/Dialog'
import { toast } from '../ui/toast'
import { Untrusted } from '../ui/Untrusted'
import { ErrorPanel } from '../ui/View'
import { amountsOf, canQueue, type Draft, faultOf, nameOf } from './limits'

export interface Edit {
  verb: 'set' | 'remove'
  draft: Draft
  /** The limit exists, so its scope and name are fixed. */
  exists: boolean
}

export const LimitDialog = ({ edit, onClose }: { edit: Edit; onClose: () => void }) => {
  const [draft, setDraft] = useState(edit.draft)
  const [reason, setReason] = useState('')
  const isSet = edit.verb === 'set'
  const change = useMutation({
    mutationFn: () => {
      const request = { scope: draft.scope, name: edit.exists ? draft.name : nameOf(draft), reason: reason.trim() }
      return postJson<Partial<AdmissionLimitSet>>(
        `/admission/${edit.verb}`,
        isSet ? { ...request, ...amountsOf(draft) } : request,
        newKey(),
      )
    },
    onSuccess: ({ warning }) => {
      onClose()
      toast(isSet ? `The limit was set. ${warning ?? ''}` : 'The limit was removed.')
      return queryClient.invalidateQueries({ queryKey: ['overview'] })
    },
  })
  const fault = (isSet ? faultOf(draft) : null) ?? (reason.trim() === '' ? 'Enter a reason first.' : null)
  const field = (member: 'name' | 'runs' | 'atOnce' | 'usdPerDay', label: string, placeholder: string) => (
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
  return (
    <Dialog
      title={isSet ? 'Set an admission limit' : 'Remove an admission limit'}
      onClose={onClose}
      testId="limit-dialog"
      footer={
        <>
          <Button onClick={onClose}>Back</Button>
          <Button
            look="primary"
            why={change.isPending ? 'The request is being sent.' : fault}
            onClick={() => change.mutate()}
            data-testid="limit-submit"
          >
            {isSet ? 'Set' : 'Remove'}
          </Button>
        </>
      }
    >
      {edit.exists ? (
        <strong>
          <Untrusted text={`${draft.scope}:${draft.name}`} line />
        </strong>
      ) : (
        <>
          <label className={control.field}>
            <span>Scope</span>
            <select
              className={control.input}
              value={draft.scope}
              onChange={event => setDraft({ ...draft, scope: event.target.value })}
              data-testid="scope"
            >
              <option value="agent">Agent type</option>
              <option value="caller">Caller</option>
              <option value="team">Team</option>
              <option value="key">Fairness key</option>
              <option value="tenant">Tenant</option>
              <option value="workflow">Workflow</option>
            </select>
          </label>
          {field('name', draft.scope === 'key' ? 'Name, as WORKFLOW/TENANT/KEY' : 'Name', 'A final * covers each name with that prefix')}
        </>
      )}
      {isSet && field('runs', 'Unfinished runs', 'No limit')}
      {isSet && canQueue(draft.scope) && field('atOnce', 'Runs at once; further runs are queued', 'No limit')}
      {isSet && draft.scope === 'caller' && field('usdPerDay', 'US dollars per UTC day', 'No limit')}
      {isSet && <p>It applies to submissions of every kind, not only those of the HTTP API. Runs from before a new limit do not count.</p>}
      <Reason value={reason} set={setReason} />
      {change.error && <ErrorPanel error={change.error} />}
    </Dialog>
  )
}
