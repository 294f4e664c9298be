import { useId, useState } from 'react'
import type { OperationParameters } from '../api/types'
import control from '../ui/control.module.css'
import { revealedText } from '../ui/revealed'
import { Untrusted } from '../ui/Untrusted'
import type { Intent } from './intent'
import { isBulk } from './kinds'
import { missingForRerun } from './rerun'
import { RunAgainForm } from './RunAgainForm'
import { asAnswer, fieldOf, isSaid } from './schema'
import { SchemaForm } from './SchemaForm'

interface Props {
  intent: Intent
  value: OperationParameters
  change: (value: OperationParameters) => void
}

const delays: readonly (readonly [string, number])[] = [
  ['now', 0],
  ['in 1 minute', 60],
  ['in 10 minutes', 600],
  ['in 1 hour', 3_600],
  ['in 1 day', 86_400],
]

const amounts = [
  ['usd', 'US dollars to add'],
  ['tokens', 'Tokens to add'],
] as const

const erasedWith = [
  ['detached', 'Also erase the detached runs that these runs submitted'],
  ['records', 'Also erase the shared records that these runs wrote'],
  ['force', 'Also erase runs that still owe a reversal, which they can then never make'],
] as const

const Choices = ({
  legend,
  options,
  value,
  pick,
}: {
  legend: string
  options: readonly (readonly [string, string])[]
  value: string
  pick: (value: string) => void
}) => {
  const name = useId()
  return (
    <fieldset className={control.choices}>
      <legend className={control.legend}>{legend}</legend>
      {/* The name is inside, as text of a stranger. */}
      {/* eslint-disable-next-line jsx-a11y/label-has-associated-control */}
      {options.map(([key, text]) => (
        <label key={key} className={control.choice}>
          <input type="radio" name={name} checked={value === key} onChange={() => pick(key)} />
          <span>
            <Untrusted text={text} />
          </span>
        </label>
      ))}
    </fieldset>
  )
}

/** Words are a text; where no text is asked for they are JSON that is not finished. */
const isUnfinished = (text: string, example: string | null | undefined): boolean =>
  text.trim() === '' || (!example?.startsWith('"') && typeof asAnswer(text) === 'string' && !text.trim().startsWith('"'))

/** What an action needs to know beyond its targets and its reason. */
export const ParameterForm = ({ intent, value, change }: Props) => {
  const [text, setText] = useState(typeof value.answer === 'string' ? value.answer : '')
  switch (intent.kind) {
    case 'timer.move':
      return (
        <label className={control.field}>
          <span>Fire the timer</span>
          <select
            className={control.input}
            value={value.delaySeconds ?? 0}
            onChange={event => change({ ...value, delaySeconds: Number(event.target.value) })}
          >
            {delays.map(([name, seconds]) => (
              <option key={seconds} value={seconds}>
                {name}
              </option>
            ))}
          </select>
        </label>
      )
    case 'budget.raise':
      return amounts.map(([name, label]) => (
        <label key={name} className={control.field}>
          <span>{label}</span>
          <input
            className={control.input}
            type="number"
            min={0}
            step="any"
            onChange={({ target }) => change({ ...value, [name]: target.value === '' ? undefined : target.valueAsNumber })}
            data-testid={`raise-${name}`}
          />
        </label>
      ))
    case 'run.cancel':
      return (
        <label className={control.choice}>
          <input type="checkbox" checked={value.force === true} onChange={event => change({ ...value, force: event.target.checked })} />
          <span>
            <strong>Force cancellation</strong>
            <br />
            <span className="muted">
              Also cancel runs that have passed their pivot step or have effects in doubt. Those effects remain.
            </span>
          </span>
        </label>
      )
    case 'run.erase':
      return erasedWith.map(([name, label]) => (
        <label key={name} className={control.choice}>
          <input type="checkbox" checked={value[name] === true} onChange={event => change({ ...value, [name]: event.target.checked })} />
          <span>{label}</span>
        </label>
      ))
    case 'run.again':
      return <RunAgainForm run={intent.run} value={value} change={change} />
    case 'run.answer':
      return intent.options && intent.options.length > 0 ? (
        <Choices
          legend="Your answer"
          options={intent.options.map(option => [option, option])}
          value={String(value.answer ?? '')}
          pick={answer => change({ ...value, answer })}
        />
      ) : (
        <SchemaForm schema={intent.schema} legend="Your answer" value={value.answer} change={answer => change({ ...value, answer })} />
      )
    case 'effect.resolve':
      return value.verdict !== 'happened' || !intent.example ? null : fieldOf(intent.schema).kind !== 'json' ? (
        <SchemaForm
          schema={intent.schema}
          legend="Result of the call"
          value={value.result}
          change={result => change({ ...value, result })}
          testId="effect-result"
        />
      ) : (
        <label className={control.field}>
          <span>Result of the call, as JSON</span>
          <textarea
            className={`${control.input} mono`}
            value={text}
            required
            onChange={event => {
              setText(event.target.value)
              const others = Object.fromEntries(Object.entries(value).filter(([key]) => key !== 'result'))
              change(isUnfinished(event.target.value, intent.example) ? others : { ...others, result: asAnswer(event.target.value) })
            }}
            placeholder={intent.example}
            data-testid="effect-result"
          />
          <span className={control.hint}>
            {text.trim() !== '' && isUnfinished(text, intent.example) ? 'This is not valid JSON. ' : ''}The step continues as if the call
            had returned this value. Example: <code>{revealedText(intent.example)}</code>
          </span>
        </label>
      )
    case 'ballot.report':
      return intent.options ? (
        <Choices
          legend="Correct option"
          options={intent.options.map(option => [option, option])}
          value={value.right ?? ''}
          pick={right => change({ ...value, right })}
        />
      ) : null
    case 'dead-letter.retry':
      return isBulk(intent) ? (
        <label className={control.field}>
          <span>Maximum retries per second</span>
          <input
            className={control.input}
            type="number"
            min={1}
            max={1000}
            value={value.perSecond ?? 20}
            onChange={event => change({ ...value, perSecond: Number(event.target.value) || 1 })}
          />
        </label>
      ) : null
    default:
      return null
  }
}
export const initialParameters = (intent: Intent): OperationParameters => ({
  ...(intent.kind === 'timer.move' ? { delaySeconds: 0 } : {}),
  ...(intent.kind === 'dead-letter.retry' && isBulk(intent) ? { perSecond: 20 } : {}),
  ...intent.parameters,
})
/** What is still to be said, or null. */
export const missing = (intent: Intent, value: OperationParameters): string | null =>
  intent.kind === 'effect.resolve' && value.verdict === 'happened' && intent.example && !isSaid(fieldOf(intent.schema), value.result)
    ? 'Enter the result of the call first.'
    : intent.kind === 'run.answer' && !isSaid(fieldOf(intent.schema), value.answer)
      ? 'Enter an answer first.'
      : intent.kind === 'ballot.report' && !value.right
        ? 'Choose the correct option first.'
        : intent.kind === 'budget.raise' && value.usd === undefined && value.tokens === undefined
          ? 'Enter an amount in dollars or tokens first.'
          : value.tokens !== undefined && !Number.isInteger(value.tokens)
            ? 'Tokens must be a whole number.'
            : missingForRerun(intent.run, value)
