import { Suspense, useState } from 'react'
import { createPortal } from 'react-dom'
import { useRoleWhy } from '../operations/ActionButton'
import { Button } from '../ui/Button'
import { chunk } from '../ui/chunk'
import { revealedText } from '../ui/revealed'
import type { Stoppable } from './StopDialog'

const StopDialog = chunk(async () => (await import('./StopDialog')).StopDialog)

interface Props {
  /** What it offers to stop, the first one chosen. */ choices: readonly [Stoppable, ...Stoppable[]]
  why?: string | null
  /** In a row: a mark alone, which says what it stops. */ row?: string
}

export const StopButton = ({ choices, why, row }: Props) => {
  const [open, setOpen] = useState(false)
  const roleWhy = useRoleWhy('operator')
  return (
    <>
      <Button
        icon="pause"
        small={row !== undefined}
        aria-label={row === undefined ? undefined : `Pause ${revealedText(row)}…`}
        title="Pause effects and model calls"
        why={why ?? roleWhy}
        onClick={() => setOpen(true)}
        data-testid="stop"
      >
        {row === undefined && 'Pause…'}
      </Button>
      {open &&
        // A dialog takes nothing from the row that its button stands in.
        createPortal(
          <Suspense fallback={null}>
            <StopDialog choices={choices} onClose={() => setOpen(false)} />
          </Suspense>,
          document.body,
        )}
    </>
  )
}
