import { amountsOf, amountText, type Amount } from './amounts'
import { CopyButton } from './Copy'
import { pretty } from './format'
import css from './json.module.css'
import { JsonTree, type Seen } from './JsonTree'
import { Untrusted } from './Untrusted'

export const Amounts = ({ amounts }: { amounts: readonly Amount[] }) =>
  amounts.length > 0 && (
    <span className={css.amounts}>
      {amounts.map((amount, index) => (
        <span key={index}>
          <strong>
            <Untrusted text={amountText(amount)} inLink />
          </strong>{' '}
          <span className="muted">
            from <Untrusted text={amount.path} inLink mono />
          </span>
        </span>
      ))}
    </span>
  )

const mostAmounts = 8

interface Props {
  value: unknown
  label: string
  className?: string
  /** Characters before "Show all", if it does not fold. */ max?: number
  /** Objects and arrays fold. Never set it in an approval. */ folds?: boolean
  seen?: Seen
}

/** A payload with a button that copies it. Its first amounts are written out above it. */
export const Json = ({ value, label, max = Infinity, className, folds = false, seen }: Props) => {
  const amounts = amountsOf(value)
  return (
    <>
      <Amounts amounts={amounts.slice(0, mostAmounts)} />
      {amounts.length > mostAmounts && <span className="muted">The payload has {amounts.length - mostAmounts} more amounts.</span>}
      <div className={css.frame}>
        <pre className={className} tabIndex={0} role="group" aria-label={label}>
          {folds ? <JsonTree value={value} seen={seen} /> : <Untrusted text={pretty(value)} mono max={max} />}
        </pre>
        <CopyButton text={JSON.stringify(value, null, 2) ?? ''} what="the JSON" />
      </div>
    </>
  )
}
