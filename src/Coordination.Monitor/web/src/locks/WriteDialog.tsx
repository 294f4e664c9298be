import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import { postJson } from '../api/client'
import { newKey } from '../api/submit'
import type { RecordContent } from '../api/types'
import { Button } from '../ui/Button'
import control from '../ui/control.module.css'
import { Dialog } from '../ui/Dialog'
import { toast } from '../ui/toast'
import { ErrorPanel } from '../ui/View'
import { Reason } from './parts'

interface Props {
  content: RecordContent
  onWritten: (version: number) => void
  onClose: () => void
}

export const WriteDialog = ({ content, onWritten, onClose }: Props) => {
  const { tenant, name, version } = content.record
  const [json, setJson] = useState(content.json)
  const [reason, setReason] = useState('')
  const write = useMutation({
    mutationFn: () =>
      postJson<{ version: number }>('/records', { tenant, name, json, ifVersion: version, reason: reason.trim() }, newKey()),
    onSuccess: written => {
      toast(`Wrote version ${written.version}`)
      onWritten(written.version)
    },
  })
  const why = write.isPending ? 'The request is being sent.' : reason.trim() ? null : 'Enter a reason first.'
  return (
    <Dialog
      title="Edit record"
      wide
      onClose={onClose}
      testId="write-dialog"
      footer={
        <>
          <Button onClick={onClose}>Back</Button>
          <Button look="primary" why={why} onClick={() => write.mutate()} data-testid="write-submit">
            Write
          </Button>
        </>
      }
    >
      <p>The value is written only if the record still has version {version} and no run holds its lock.</p>
      <label className={control.field}>
        <span>Value as JSON</span>
        <textarea
          className={`${control.input} mono`}
          rows={12}
          spellCheck={false}
          value={json}
          onChange={event => setJson(event.target.value)}
          data-testid="json"
        />
      </label>
      <Reason value={reason} set={setReason} />
      {write.error && <ErrorPanel error={write.error} />}
    </Dialog>
  )
}
