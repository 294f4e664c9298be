import { useEffect, useRef, useState } from 'react'
import { Link } from 'wouter'
import { useApi } from '../api/queries'
import { submissionKeys } from '../api/submit'
import type { OpenDecision, OpenDecisions, OperationParameters } from '../api/types'
import { useRoleWhy } from '../operations/ActionButton'
import { Button } from '../ui/Button'
import { Chip, type Mark } from '../ui/Chip'
import control from '../ui/control.module.css'
import { plural } from '../ui/format'
import { Icon } from '../ui/Icon'
import { mayActOnKey } from '../ui/keys'
import { Page } from '../ui/Page'
import { revealedText } from '../ui/revealed'
import { Until } from '../ui/Time'
import { toast } from '../ui/toast'
import { Untrusted } from '../ui/Untrusted'
import { useParam } from '../ui/urlState'
import { Empty, View } from '../ui/View'
import { answerAll, type Refused } from './answer'
import { Asked, useBallot } from './Asked'
import { Choice } from './Choice'
import css from './decisions.module.css'
import { after, nameOf, queueOf, suitsSeveral, unsaid } from './queue'

const marks: Record<OpenDecision['kind'], Mark> = {
  question: { tone: 'vote', icon: 'person', word: 'Question' },
  ballot: { tone: 'vote', icon: 'vote', word: 'Ballot' },
  effect: { tone: 'bad', icon: 'help', word: 'Effect in doubt' },
}

/** The others that the same answer may suit, each by its name: nobody answers what they have not seen. */
const Together = ({
  alike,
  without,
  leave,
}: {
  alike: readonly OpenDecision[]
  without: ReadonlySet<string>
  leave: (id: string, out: boolean) => void
}) => (
  <fieldset className={css.together} data-testid="together">
    <legend>The same answer for each of these, too</legend>
    <ul>
      {alike.map(one => (
        <li key={one.id}>
          <label className="row">
            <input
              type="checkbox"
              className={control.check}
              checked={!without.has(one.id)}
              onChange={event => leave(one.id, !event.target.checked)}
            />
            <span className="grow">
              <Untrusted text={nameOf(one)} max={200} />
            </span>
          </label>
        </li>
      ))}
    </ul>
  </fieldset>
)

interface FormProps {
  decision: OpenDecision
  alike: readonly OpenDecision[]
  answered: (decisions: readonly OpenDecision[]) => void
  next: () => void
}

const Form = ({ decision, alike, answered, next }: FormProps) => {
  const [said, say] = useState<OperationParameters>({})
  const [reason, setReason] = useState('')
  const [together, setTogether] = useState(false)
  const [without, setWithout] = useState<ReadonlySet<string>>(new Set())
  const [sent, setSent] = useState<number | null>(null)
  const [refused, setRefused] = useState<readonly Refused[]>([])
  const [keyOf] = useState(submissionKeys)
  const form = useRef<HTMLFormElement>(null)
  const roleWhy = useRoleWhy(decision.kind === 'effect' ? 'operator' : 'approver')
  const offer = useBallot(decision).data?.actions.find(action => action.kind === 'ballot.answer')
  const several = suitsSeveral(decision, said)
  const chosen = together && several ? [decision, ...alike.filter(one => !without.has(one.id))] : [decision]
  const why =
    roleWhy ??
    (offer && !offer.enabled ? (offer.why ?? 'Not possible now.') : null) ??
    unsaid(decision, said, reason) ??
    (sent !== null ? 'On its way.' : null)

  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      if (!mayActOnKey(event)) return
      if (event.key === 'n') next()
      const radio =
        /^[1-9]$/.test(event.key) && form.current?.querySelectorAll<HTMLInputElement>('input[type=radio]')[Number(event.key) - 1]
      if (!radio) return
      event.preventDefault()
      // With the focus on it, Enter sends.
      radio.focus()
      radio.click()
    }
    addEventListener('keydown', onKey)
    return () => removeEventListener('keydown', onKey)
  }, [next])

  const send = async () => {
    const done: OpenDecision[] = []
    setSent(0)
    const failed = await answerAll(chosen, said, reason, keyOf, one => {
      done.push(one)
      setSent(done.length)
    })
    setSent(null)
    setRefused(failed)
    if (done.length > 0) {
      toast(done.length === 1 ? 'Answered' : `${done.length} answered`)
      // This form goes with the decision: what became of the others is said all the same.
      if (failed[0] && done.includes(decision)) toast(revealedText(`${failed.length} not answered: ${failed[0].why}`))
      answered(done)
    }
  }
  return (
    // Sent from within a text, too, where Enter alone is a new line.
    // eslint-disable-next-line jsx-a11y/no-noninteractive-element-interactions
    <form
      ref={form}
      className={css.form}
      aria-label="Your answer"
      data-testid="decision-form"
      onSubmit={event => {
        event.preventDefault()
        if (why === null) void send()
      }}
      onKeyDown={event => {
        if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) form.current?.requestSubmit()
      }}
    >
      <Choice decision={decision} said={said} say={say} />
      <label className={control.field}>
        <span>{decision.kind === 'effect' ? 'How you know' : 'Note (optional)'}</span>
        <input
          className={control.input}
          value={reason}
          maxLength={500}
          required={decision.kind === 'effect'}
          onChange={event => setReason(event.target.value)}
          placeholder="For whoever reads the audit later"
          data-testid="decision-reason"
        />
      </label>
      {alike.length > 0 && (
        <>
          <label className="row">
            <input
              type="checkbox"
              className={control.check}
              checked={together && several}
              disabled={!several}
              onChange={event => setTogether(event.target.checked)}
              data-testid="answer-together"
            />
            {several
              ? `Answer ${plural(alike.length, 'like it', 'others like it')} together with it`
              : 'What each call returned differs: these are answered one by one'}
          </label>
          {together && several && (
            <Together
              alike={alike}
              without={without}
              leave={(id, out) => setWithout(new Set(out ? [...without, id] : [...without].filter(one => one !== id)))}
            />
          )}
        </>
      )}
      {refused.length > 0 && (
        <div className={css.refused} role="alert">
          <Icon name="warn" />
          <ul>
            {refused.map(one => (
              <li key={one.decision.id}>
                {refused.length + chosen.length > 2 && (
                  <>
                    <Untrusted text={nameOf(one.decision)} max={100} />:{' '}
                  </>
                )}
                <Untrusted text={one.why} />
              </li>
            ))}
          </ul>
        </div>
      )}
      <div className="row">
        <Button type="submit" look="primary" why={why} onClick={() => {}} data-testid="decide">
          {sent !== null && chosen.length > 1 ? `${sent} of ${chosen.length}…` : chosen.length > 1 ? `Answer ${chosen.length}` : 'Answer'}
        </Button>
        <Button onClick={next} data-testid="leave">
          Not now
        </Button>
        <span className="muted">{why ?? ''}</span>
      </div>
    </form>
  )
}

/** What waits for a person's word, one after the other: after each answer the next one opens. */
export const DecisionsPage = (_: { params: Record<string, string | undefined> }) => {
  const query = useApi<OpenDecisions>('overview', '/decisions', { keep: true })
  const [open, setOpen] = useParam('open')
  const [answered, setAnswered] = useState<ReadonlySet<string>>(new Set())
  const heading = useRef<HTMLParagraphElement>(null)
  return (
    <Page title="Decisions" note="What only a person can say, one after the other" actions={<Link href="/notices">Who is told of it</Link>}>
      <View query={query} what="the decisions" rows={8}>
        {data => {
          const { rows, current, place, of } = queueOf(data, answered, open)
          if (!current)
            return (
              <Empty
                title={answered.size > 0 ? `${plural(answered.size, 'decision')} made, none is left` : 'Nothing waits for a person’s word'}
              >
                <p>Questions of agents, effects in doubt and ballots that voters could not decide come here.</p>
              </Empty>
            )
          const go = (id: string | null) => {
            setOpen(id)
            // The form that had the focus is gone: keys and screen readers go on from the next one.
            heading.current?.focus()
          }
          return (
            <div className={css.queue}>
              <section className={css.one} aria-label="The decision">
                <p ref={heading} tabIndex={-1} className={css.place} data-testid="place">
                  <Chip mark={marks[current.kind]} />
                  <strong>
                    {place} of {of}
                  </strong>
                </p>
                <Asked decision={current} />
                <Form
                  key={current.id}
                  decision={current}
                  alike={rows.filter(row => row.alike === current.alike && row !== current)}
                  next={() => go(after(rows, current.id))}
                  answered={done => {
                    const ids = new Set(done.map(one => one.id))
                    setAnswered(new Set([...answered, ...ids]))
                    if (ids.has(current.id)) go(after(rows, current.id, ids))
                  }}
                />
              </section>
              <nav className={css.list} aria-label="All that wait">
                <ul>
                  {rows.map(row => (
                    <li key={row.id}>
                      <button type="button" aria-current={row === current ? 'true' : undefined} onClick={() => go(row.id)}>
                        <Icon name={marks[row.kind].icon} />
                        <span className="truncate">
                          <span className="visually-hidden">{marks[row.kind].word}: </span>
                          <Untrusted text={nameOf(row)} line />
                        </span>
                        {row.until && (
                          <span className="muted nowrap">
                            <Until at={row.until} />
                          </span>
                        )}
                      </button>
                    </li>
                  ))}
                </ul>
              </nav>
            </div>
          )
        }}
      </View>
    </Page>
  )
}
