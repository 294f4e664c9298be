import { useMutation, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { postJson } from '../api/client'
import { newKey } from '../api/submit'
import type { ScheduleView } from '../api/types'
import { Reason } from '../locks/parts'
import { Button } from '../ui/Button'
import control from '../ui/control.module.css'
import { Dialog } from '../ui/Dialog'
import { toast } from '../ui/toast'
import { Untrusted } from '../ui/Untrusted'
import { ErrorPanel } from '../ui/View'

/** By the last part of each action's route. */
export const acts = {
  run: { verb: 'Run now', done: 'Run submitted', what: 'An extra run starts now. The next occurrence does not move.' },
  pause: { verb: 'Pause', done: 'Schedule paused', what: 'It starts no run until it is resumed. Runs that have started continue.' },
  resume: { verb: 'Resume', done: 'Schedule resumed', what: 'It continues with the next occurrence, and catches up nothing.' },
  times: { verb: 'Edit', done: 'Times changed', what: 'An application that puts this schedule at its start will set its own times again.' },
  delete: {
    verb: 'Delete',
    done: 'Schedule deleted',
    what: 'Runs that have started continue. An application that puts this schedule at its start will add it again.',
  },
}
export type Act = keyof typeof acts

export const ScheduleDialog = ({ act, schedule, onClose }: { act: Act; schedule: ScheduleView; onClose: () => void }) => {
  const { tenant, name } = schedule
  const client = useQueryClient()
  const [times, setTimes] = useState({ cron: schedule.cron, zone: schedule.zone })
  const [reason, setReason] = useState('')
  const send = useMutation({
    mutationFn: () => postJson(`/schedules/${act}`, { tenant, name, reason: reason.trim(), ...(act === 'times' && times) }, newKey()),
    onSuccess: () => {
      void client.invalidateQueries({ queryKey: ['schedules'] })
      toast(acts[act].done)
      onClose()
    },
  })
  const why = send.isPending ? 'The request is being sent.' : reason.trim() ? null : 'Enter a reason first.'
  const field = (label: string, key: keyof typeof times) => (
    <label className={control.field}>
      <span>{label}</span>
      <input
        className={`${control.input} mono`}
        spellCheck={false}
        value={times[key]}
        onChange={event => setTimes({ ...times, [key]: event.target.value })}
        data-testid={key}
      />
    </label>
  )
  return (
    <Dialog
      title={act === 'run' ? 'Run schedule now' : `${acts[act].verb} schedule`}
      onClose={onClose}
      testId="schedule-dialog"
      footer={
        <>
          <Button onClick={onClose}>Back</Button>
          <Button look={act === 'delete' ? 'danger' : 'primary'} why={why} onClick={() => send.mutate()} data-testid="schedule-submit">
            {act === 'times' ? 'Save' : acts[act].verb}
          </Button>
        </>
      }
    >
      <p>
        <strong>
          <Untrusted text={name} />
        </strong>{' '}
        of tenant <Untrusted text={tenant} />. {acts[act].what}
      </p>
      {act === 'times' && (
        <>
          {field('Cron expression: minute, hour, day of month, month, day of week', 'cron')}
          {field('Time zone, for example Europe/Berlin', 'zone')}
        </>
      )}
      <Reason value={reason} set={setReason} />
      {send.error && <ErrorPanel error={send.error} />}
    </Dialog>
  )
}
