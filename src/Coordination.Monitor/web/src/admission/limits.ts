import type { AdmissionRow } from '../api/types'

/** A limit as its form holds it. */
export interface Draft {
  scope: string
  name: string
  runs: string
  atOnce: string
  usdPerDay: string
}

export const isDefault = (row: AdmissionRow): boolean => row.id.startsWith('api-default:')

export const canQueue = (scope: string): boolean => scope === 'key' || scope === 'tenant' || scope === 'workflow'

/** Spaces around a key are part of it. */
export const nameOf = ({ scope, name }: Draft): string => (scope === 'key' ? name : name.trim())

/** A default has no name. The limit that replaces it covers every name of its scope. */
export const draftOf = (row: AdmissionRow): Draft => {
  const colon = row.id.indexOf(':')
  const [scope, name] = isDefault(row) ? [row.id.slice(colon + 1), '*'] : [row.id.slice(0, colon), row.id.slice(colon + 1)]
  return { scope, name, runs: `${row.runs ?? ''}`, atOnce: `${row.atOnce ?? ''}`, usdPerDay: `${row.usdPerDay ?? ''}` }
}

/** Returns why a draft cannot be sent. The server checks the ranges. */
export const faultOf = ({ scope, name, runs, atOnce, usdPerDay }: Draft): string | null => {
  const places = canQueue(scope) ? atOnce.trim() : ''
  const usd = scope === 'caller' ? usdPerDay.trim() : ''
  if (name.trim() === '') return 'Enter a name first.'
  if (![runs.trim(), places].every(text => /^\d{0,9}$/.test(text))) return 'The number of runs must be a whole number without separators.'
  if (!/^(\d{1,12}(\.\d+)?)?$/.test(usd)) return 'Write the amount with a decimal point, and no thousands separators.'
  return runs.trim() === '' && places === '' && usd === '' ? 'Enter a limit first.' : null
}

const numberOf = (text: string): number | null => (text.trim() === '' ? null : Number(text))

export const amountsOf = ({ scope, runs, atOnce, usdPerDay }: Draft): Record<'runs' | 'atOnce' | 'usdPerDay', number | null> => ({
  runs: numberOf(runs),
  atOnce: canQueue(scope) ? numberOf(atOnce) : null,
  usdPerDay: scope === 'caller' ? numberOf(usdPerDay) : null,
})
