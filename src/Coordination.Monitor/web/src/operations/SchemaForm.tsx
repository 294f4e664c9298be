import { useId, useState } from 'react'
import control from '../ui/control.module.css'
import { pretty } from '../ui/format'
import { Untrusted } from '../ui/Untrusted'
import { asAnswer, fieldOf, labelOf, memberOf, withMember, type Field } from './schema'

interface Props {
  /** Of the answer, as the agent gave it. */ schema: unknown
  legend: string
  value: unknown
  /** `undefined`: nothing is said yet. */ change: (value: unknown) => void
  testId?: string
}

interface Asked<F extends Field['kind']> {
  field: Extract<Field, { kind: F }>
  label: string
  hint: string | null
  required: boolean
  value: unknown
  change: (value: unknown) => void
}

const Hint = ({ text }: { text: string | null }) =>
  text && (
    <span className={control.hint}>
      <Untrusted text={text} inLink />
    </span>
  )

const Choices = ({
  label,
  options,
  value,
  change,
  hint,
}: {
  label: string
  options: readonly (readonly [unknown, string])[]
  value: unknown
  change: (value: unknown) => void
  hint: string | null
}) => {
  const name = useId()
  return (
    <fieldset className={control.choices}>
      <legend className={control.legend}>
        <Untrusted text={label} inLink />
      </legend>
      <Hint text={hint} />
      {/* The name is inside, as text of a stranger. */}
      {/* eslint-disable-next-line jsx-a11y/label-has-associated-control */}
      {options.map(([option, text]) => (
        <label key={text} className={control.choice}>
          <input type="radio" name={name} checked={value === option} onChange={() => change(option)} />
          <span>
            <Untrusted text={text} inLink />
          </span>
        </label>
      ))}
    </fieldset>
  )
}

const Line = ({
  field,
  label,
  hint,
  required,
  value,
  change,
  long,
}: Asked<'text' | 'number'> & { /** Of several lines. */ long: boolean }) => (
  <label className={control.field}>
    <span>
      <Untrusted text={label} inLink />
      {!required && <span className="muted"> (optional)</span>}
    </span>
    {field.kind === 'number' ? (
      <input
        className={control.input}
        type="number"
        step={field.whole ? 1 : 'any'}
        value={typeof value === 'number' ? value : ''}
        onChange={event => change(event.target.value === '' ? undefined : event.target.valueAsNumber)}
      />
    ) : long && field.type === 'text' ? (
      <textarea
        className={control.input}
        value={typeof value === 'string' ? value : ''}
        onChange={event => change(event.target.value === '' ? undefined : event.target.value)}
      />
    ) : (
      <input
        className={control.input}
        type={field.type}
        value={typeof value === 'string' ? value : ''}
        onChange={event => change(event.target.value === '' ? undefined : event.target.value)}
      />
    )}
    <Hint text={hint} />
  </label>
)

/** Words, or JSON: what is typed stays as it is typed. */
const Written = ({ label, hint, value, change, testId }: Omit<Asked<'json'>, 'field' | 'required'> & { testId?: string }) => {
  const [text, setText] = useState(() => (value === undefined ? '' : pretty(value)))
  return (
    <label className={control.field}>
      <span>
        <Untrusted text={label} inLink />
      </span>
      <textarea
        className={`${control.input} mono`}
        value={text}
        onChange={event => {
          setText(event.target.value)
          change(event.target.value.trim() === '' ? undefined : asAnswer(event.target.value))
        }}
        data-testid={testId}
      />
      <Hint text={hint ?? 'Enter text or JSON.'} />
    </label>
  )
}

const Entry = ({ field, long = false, ...asked }: Asked<Field['kind']> & { long?: boolean }) => {
  const { label, hint, value, change } = asked
  switch (field.kind) {
    case 'yes-no':
      return (
        <Choices
          label={label}
          hint={hint}
          options={[
            [true, 'Yes'],
            [false, 'No'],
          ]}
          value={value}
          change={change}
        />
      )
    case 'choice':
      return (
        <Choices label={label} hint={hint} options={field.options.map(option => [option, String(option)])} value={value} change={change} />
      )
    case 'text':
    case 'number':
      return <Line {...asked} field={field} long={long} />
    case 'group':
      return (
        <fieldset className={control.choices}>
          <legend className={control.legend}>{label}</legend>
          {field.members.map(member => (
            <Entry
              key={member.name}
              field={member.field}
              label={labelOf(member.name)}
              hint={member.hint}
              required={member.required}
              value={memberOf(value, member.name)}
              change={said => change(withMember(value, member.name, said))}
            />
          ))}
        </fieldset>
      )
    default:
      return <Written {...asked} />
  }
}

/** Asks for a value of a shape: by fields where they can be made, and as JSON where somebody prefers that. */
export const SchemaForm = ({ schema, legend, value, change, testId }: Props) => {
  const [asJson, setAsJson] = useState(false)
  const field = fieldOf(schema)
  return (
    <div className="stack" style={{ gap: 6 }}>
      {asJson || field.kind === 'json' ? (
        <Written label={legend} hint={null} value={value} change={change} testId={testId} />
      ) : (
        <Entry field={field} label={legend} hint={null} required long value={value} change={change} />
      )}
      {/text|number|group/.test(field.kind) && (
        <label className="row muted">
          <input type="checkbox" className={control.check} checked={asJson} onChange={event => setAsJson(event.target.checked)} />
          As JSON
        </label>
      )}
    </div>
  )
}
