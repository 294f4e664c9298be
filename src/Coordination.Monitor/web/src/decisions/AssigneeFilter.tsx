import { useId } from 'react'
import type { OpenDecision } from '../api/types'
import { Button } from '../ui/Button'
import control from '../ui/control.module.css'
import { revealedText } from '../ui/revealed'

interface Props {
  assignee: string
  rows: readonly OpenDecision[]
  choose: (assignee: string) => void
}

/** The loaded rows only suggest names, because an assignee's questions can lie beyond them. */
export const AssigneeFilter = ({ assignee, rows, choose }: Props) => {
  const id = useId()
  const names = [...new Set(rows.flatMap(row => row.question?.assignee ?? []))]
  if (assignee === '' && names.length === 0) return null
  return (
    <form
      className="row"
      onSubmit={event => {
        event.preventDefault()
        choose(String(new FormData(event.currentTarget).get('assignee')))
      }}
    >
      <input
        key={assignee}
        className={control.input}
        style={{ width: 220 }}
        name="assignee"
        aria-label="Assignee"
        placeholder="All assignees"
        defaultValue={assignee}
        maxLength={100}
        list={id}
        data-testid="assignee"
      />
      <datalist id={id}>
        {names.map(name => (
          <option key={name} value={name}>
            {revealedText(name)}
          </option>
        ))}
      </datalist>
      <Button type="submit" onClick={() => {}}>
        Filter
      </Button>
    </form>
  )
}
