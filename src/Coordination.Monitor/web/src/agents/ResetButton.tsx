import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import { postJson } from '../api/client'
import { queryClient } from '../api/queries'
import { newKey } from '../api/submit'
import type { BackendReset } from '../api/types'
import { Reason } from '../locks/parts'
import { useRoleWhy } from '../operations/ActionButton'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { toast } from '../ui/toast'
import { Untrusted } from '../ui/Untrusted'
import { ErrorPanel } from '../ui/View'

export const ResetButton = ({ name }: { name: string }) => {
  const [isOpen, setOpen] = useState(false)
  const [reason, setReason] = useState('')
  const close = () => setOpen(false)
  const reset = useMutation({
    mutationFn: () => postJson<BackendReset>('/backends/reset', { name, reason }, newKey()),
    onSuccess: () => {
      close()
      toast('The backend was reset.')
      return queryClient.invalidateQueries({ queryKey: ['backends'] })
    },
  })
  const why = reset.isPending ? 'The request is being sent.' : reason.trim() === '' ? 'Enter a reason first.' : null
  return (
    <>
      <Button small why={useRoleWhy('operator')} onClick={() => setOpen(true)} data-testid="reset">
        Reset…
      </Button>
      {isOpen && (
        <Dialog
          title="Reset a backend"
          onClose={close}
          testId="reset-dialog"
          footer={
            <>
              <Button onClick={close}>Back</Button>
              <Button look="primary" why={why} onClick={() => reset.mutate()} data-testid="reset-submit">
                Reset
              </Button>
            </>
          }
        >
          <strong>
            <Untrusted text={name} line />
          </strong>
          <p>
            This closes its breakers and forgets its learned limit and pause, for all teams. If calls still fail, the breaker opens again.
          </p>
          <Reason value={reason} set={setReason} />
          {reset.error && <ErrorPanel error={reset.error} />}
        </Dialog>
      )}
    </>
  )
}
