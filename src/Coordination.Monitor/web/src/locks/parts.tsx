import { Link } from 'wouter'
import { queryString } from '../api/client'
import type { LockRequest } from '../api/types'
import control from '../ui/control.module.css'
import { shortId } from '../ui/format'
import { revealedText } from '../ui/revealed'
import { When } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'
import { useParams } from '../ui/urlState'

export interface Named {
  tenant: string
  name: string
}

/** The lock or record that the address names. */
export const useNamed = (): Named => {
  const [params] = useParams()
  return { tenant: params.get('tenant') || 'default', name: params.get('name') ?? '' }
}
export const keyOf = ({ tenant, name }: Named): string => queryString({ tenant, name })

export const NameLink = ({ list, of }: { list: 'locks' | 'records'; of: Named }) => (
  <Link href={`/${list}/one${keyOf(of)}`}>
    <Untrusted text={of.name} inLink />
  </Link>
)

export const RunLink = ({ id }: { id: string }) => <Link href={`/runs/${encodeURIComponent(id)}`}>{revealedText(shortId(id))}</Link>

/** Completes "The lock is". */
export const Holder = ({ of }: { of: LockRequest }) =>
  of.closedUntil ? (
    <>
      closed for the lock delay until <When at={of.closedUntil} clock />
    </>
  ) : (
    <>
      held by run <RunLink id={of.runId} />
      {of.stepId !== null && (
        <>
          {' '}
          ({of.compensating && 'compensation of '}step <Untrusted text={of.stepId} />)
        </>
      )}
    </>
  )

/** The query string of a list, from its filter. */
export const useFilter = (): string => {
  const [params] = useParams()
  return queryString({ prefix: params.get('prefix'), tenant: params.get('tenant') })
}
export const Filter = ({ example = 'account/' }: { example?: string }) => {
  const [params, set] = useParams()
  const field = (label: string, name: string, placeholder: string) => (
    <label className="row">
      {label}{' '}
      <input
        className={control.input}
        style={{ width: 200 }}
        placeholder={placeholder}
        maxLength={200}
        value={params.get(name) ?? ''}
        onChange={event => set({ [name]: event.target.value })}
      />
    </label>
  )
  return (
    <div className="row" style={{ flexWrap: 'wrap' }}>
      {field('Prefix', 'prefix', example)}
      {field('Tenant', 'tenant', 'All tenants')}
    </div>
  )
}

export const Reason = ({ value, set }: { value: string; set: (value: string) => void }) => (
  <label className={control.field}>
    <span>Reason</span>
    <input
      className={control.input}
      value={value}
      maxLength={500}
      placeholder="For the audit log"
      onChange={event => set(event.target.value)}
      data-testid="reason"
    />
  </label>
)
