import { amountsOf, amountText, type Amount } from './amounts'
import { pretty } from './format'
import css from './json.module.css'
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

/** A payload, unaltered so that it can be copied as JSON. Its first amounts are written out above it. */
export const Json = ({ value, label, max, className }: { value: unknown; label: string; max: number; className?: string }) => {
  const amounts = amountsOf(value)
  return (
    <>
      <Amounts amounts={amounts.slice(0, mostAmounts)} />
      {amounts.length > mostAmounts && <span className="muted">The payload has {amounts.length - mostAmounts} more amounts.</span>}
      <pre className={className} tabIndex={0} role="group" aria-label={label}>
        <Untrusted text={pretty(value)} mono max={max} />
      </pre>
    </>
  )
}
