/** A monetary amount in a payload. */
export interface Amount {
  /** The member's path, for example `order.amountCents`. */ path: string
  /** In major units if the member is named as cents; otherwise as given. */ value: number
  currency: string | null
}

const wordsOf = (name: string): readonly string[] =>
  name
    .replaceAll(/([a-z\d])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .split(/[^a-z]+/)
const moneyWords: ReadonlySet<string> = new Set(['cents', 'amount', 'price', 'total', 'sum', 'cost', 'fee'])
const numberOf = (value: unknown): number | null =>
  typeof value === 'number' ? value : typeof value === 'string' && /^-?\d{1,15}(\.\d+)?$/.test(value) ? Number(value) : null

/** Finds amounts by the names of their members. The payload is always shown as well, because a name can be missed. */
export const amountsOf = (payload: unknown, path = '', inherited: string | null = null): readonly Amount[] => {
  if (payload === null || typeof payload !== 'object') return []
  const members = Object.entries(payload)
  const own: unknown = members.find(([name]) => name.toLowerCase() === 'currency')?.[1]
  const currency = typeof own === 'string' ? own : inherited
  return members.flatMap(([name, member]) => {
    const at = path ? `${path}.${name}` : name
    const value = numberOf(member)
    if (value === null) return amountsOf(member, at, currency)
    const words = wordsOf(name === 'value' ? at : name)
    return words.some(word => moneyWords.has(word)) ? [{ path: at, value: words.includes('cents') ? value / 100 : value, currency }] : []
  })
}

/** Adds up amounts that have the same path and currency. */
export const totalsOf = (amounts: readonly Amount[]): readonly Amount[] => {
  const totals = new Map<string, Amount>()
  for (const amount of amounts) {
    const key = JSON.stringify([amount.path, amount.currency])
    totals.set(key, { ...amount, value: (totals.get(key)?.value ?? 0) + amount.value })
  }
  return [...totals.values()]
}

export const amountText = ({ value, currency }: Amount): string =>
  `${value.toLocaleString('en-US', { minimumFractionDigits: 2, maximumFractionDigits: 8 })}${currency ? ` ${currency}` : ''}`
