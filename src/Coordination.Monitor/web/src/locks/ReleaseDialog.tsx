import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import { postJson } from '../api/client'
import { newKey } from '../api/submit'
import type { LockRequest } from '../api/types'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { toast } from '../ui/toast'
import { Untrusted } from '../ui/Untrusted'
import { ErrorPanel } from '../ui/View'
import { Holder, Reason, type Named } from './parts'

export const ReleaseDialog = ({ named, holder, onClose }: { named: Named; holder: LockRequest; onClose: () => void }) => {
  const [reason, setReason] = useState('')
  const release = useMutation({
    mutationFn: () => postJson('/locks/release', { ...named, run: holder.runId, reason: reason.trim() }, newKey()),
    onSuccess: () => {
      toast('Release requested')
      onClose()
    },
  })
  const why = release.isPending ? 'The request is being sent.' : reason.trim() ? null : 'Enter a reason first.'
  return (
    <Dialog
      title="Release lock"
      onClose={onClose}
      testId="release-dialog"
      footer={
        <>
          <Button onClick={onClose}>Back</Button>
          <Button look="danger" why={why} onClick={() => release.mutate()} data-testid="release-submit">
            Release
          </Button>
        </>
      }
    >
      <p>
        <strong>
          <Untrusted text={named.name} />
        </strong>{' '}
        is <Holder of={holder} />.
      </p>
      <p>
        The holder loses all its locks. If it has started, it is stopped by force and fails with LOCK_TIMEOUT, and the lock stays closed for
        the lock delay. Calls that it has already sent may still reach their target.
      </p>
      <Reason value={reason} set={setReason} />
      {release.error && <ErrorPanel error={release.error} />}
    </Dialog>
  )
}
