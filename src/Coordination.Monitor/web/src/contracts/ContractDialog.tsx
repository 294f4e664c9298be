import { useMutation, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { postJson } from '../api/client'
import { newKey } from '../api/submit'
import type { ContractView, SchemaChange } from '../api/types'
import { Reason } from '../locks/parts'
import { Button } from '../ui/Button'
import control from '../ui/control.module.css'
import { Dialog } from '../ui/Dialog'
import { toast } from '../ui/toast'
import { Untrusted } from '../ui/Untrusted'
import { ErrorPanel } from '../ui/View'
import { Differences } from './Differences'

export const actions = {
  deprecate: { name: 'Deprecate', done: 'Contract deprecated', effect: 'Plans can use the contract until it is retired.' },
  retire: {
    name: 'Retire',
    done: 'Contract retired',
    effect: 'Hosts reject new plans that need the contract, child runs included. Runs that have started continue.',
  },
  restore: { name: 'Restore', done: 'Contract restored', effect: 'The contract becomes active again, and plans can use it.' },
  accept: { name: 'Accept', done: 'Change accepted', effect: 'The changed schema becomes the one that later changes are compared with.' },
} as const

export interface ContractAction {
  verb: keyof typeof actions
  contract: ContractView
  /** The change that the operator saw, so that a later one stays open. */ change?: SchemaChange
}

export const ContractDialog = ({ action: { verb, contract, change }, onClose }: { action: ContractAction; onClose: () => void }) => {
  const client = useQueryClient()
  const [reason, setReason] = useState('')
  const [day, setDay] = useState(contract.retiredFrom?.slice(0, 10) ?? '')
  const [successor, setSuccessor] = useState(contract.successor ?? '')
  const hasSuccessor = verb === 'deprecate' || verb === 'retire'
  const request = {
    agentType: contract.agentType,
    contract: contract.contract,
    retiresOn: verb === 'deprecate' && day ? day : null,
    successor: (hasSuccessor && successor.trim()) || null,
    hash: change?.hash ?? null,
    reason: reason.trim(),
  }
  const send = useMutation({
    mutationFn: () => postJson(`/contracts/${verb}`, request, newKey()),
    onSuccess: () => {
      void client.invalidateQueries({ queryKey: ['agents'] })
      toast(actions[verb].done)
      onClose()
    },
  })
  const why = send.isPending ? 'The request is being sent.' : request.reason ? null : 'Enter a reason first.'
  return (
    <Dialog
      title={`${actions[verb].name} ${change ? 'schema change' : 'contract'}`}
      onClose={onClose}
      testId="contract-dialog"
      footer={
        <>
          <Button onClick={onClose}>Back</Button>
          <Button look={verb === 'retire' ? 'danger' : 'primary'} why={why} onClick={() => send.mutate()} data-testid="contract-submit">
            {actions[verb].name}
          </Button>
        </>
      }
    >
      <p>
        <strong>
          <Untrusted text={contract.contract} />
        </strong>{' '}
        of agent type <Untrusted text={contract.agentType} />. {actions[verb].effect}
      </p>
      {change && <Differences of={change} />}
      {verb === 'deprecate' && (
        <label className={control.field}>
          <span>Retires on (from the start of the day in UTC; optional)</span>
          <input
            type="date"
            className={control.input}
            value={day}
            onChange={event => setDay(event.target.value)}
            data-testid="retires-on"
          />
        </label>
      )}
      {hasSuccessor && (
        <label className={control.field}>
          <span>Successor (optional)</span>
          <input
            className={control.input}
            value={successor}
            maxLength={100}
            placeholder="A contract, such as refund.v2"
            onChange={event => setSuccessor(event.target.value)}
            data-testid="successor"
          />
        </label>
      )}
      <Reason value={reason} set={setReason} />
      {send.error && <ErrorPanel error={send.error} />}
    </Dialog>
  )
}
