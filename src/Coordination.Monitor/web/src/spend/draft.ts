import type { BudgetView } from '../api/types'

/** A periodic budget or a rule as its form holds it. */
export interface Draft {
  scope: string
  name: string
  period: string
  usd: string
  tokens: string
  mode: string
  strict: boolean
}

export const emptyDraft: Draft = { scope: 'key', name: '*', period: 'month', usd: '', tokens: '', mode: 'hold', strict: false }

/** Returns null for a budget that cannot be set: that of a run, a conversation or a loop, or one whose key was erased. */
export const draftOf = (budget: BudgetView): Draft | null => {
  const [, scope, name, period] = /^(key|tenant|agent|team):(.*)\/(hour|day|month)$/s.exec(budget.id) ?? []
  if (scope === undefined || name === undefined || period === undefined || budget.covers?.endsWith('/[erased]')) return null
  return {
    scope,
    name: budget.covers ?? name,
    period,
    usd: budget.limitMicroUsd ? `${budget.limitMicroUsd / 1_000_000}` : '',
    tokens: `${budget.limitTokens ?? ''}`,
    mode: budget.mode,
    strict: budget.strict,
  }
}

/** Returns why a draft cannot be sent. The server checks the name and the ranges. */
export const faultOf = ({ name, usd, tokens }: Draft): string | null => {
  if (name.trim() === '') return 'Enter a name first.'
  if (!/^(\d{1,12}(\.\d+)?)?$/.test(usd.trim())) return 'Write the amount with a decimal point, and no thousands separators.'
  if (!/^\d{0,16}$/.test(tokens.trim())) return 'The number of tokens must be a whole number without separators.'
  return usd.trim() === '' && tokens.trim() === '' ? 'Enter a limit first.' : null
}

const numberOf = (text: string): number | null => (text.trim() === '' ? null : Number(text))

/** The name is sent as it is, because a key may end with a space. */
export const requestOf = (draft: Draft) => ({ ...draft, usd: numberOf(draft.usd), tokens: numberOf(draft.tokens) })
