import { describe, expect, it } from 'vitest'
import type { BudgetView } from '../api/types'
import { draftOf, emptyDraft, faultOf, requestOf } from './draft'

const budget = (id: string, covers: string | null): BudgetView => ({
  id,
  covers,
  isRule: false,
  rule: null,
  mode: 'hold',
  strict: true,
  runId: null,
  limitMicroUsd: 2_500_000,
  limitTokens: null,
  spentMicroUsd: 0,
  spentTokens: 0,
  unknownCalls: 0,
  periodEndsAt: null,
  heldSteps: 0,
})

describe('the form of a budget', () => {
  it('sets a key by its name, whichever characters it has', () => {
    const draft = draftOf(budget('key:0123/day', 'default/a/b\\* '))
    expect(draft && requestOf(draft)).toEqual({
      scope: 'key',
      name: 'default/a/b\\* ',
      period: 'day',
      usd: 2.5,
      tokens: null,
      mode: 'hold',
      strict: true,
    })
    expect(draftOf(budget('agent:coder/hour', null))).toMatchObject({ scope: 'agent', name: 'coder', period: 'hour' })
  })
  it('is not offered for a run or an erased key', () => {
    expect(draftOf(budget('run:0199', null))).toBeNull()
    expect(draftOf(budget('key:0123/day', 'default/[erased]'))).toBeNull()
  })
  it('needs a limit without separators', () => {
    expect(faultOf(emptyDraft)).toBe('Enter a limit first.')
    expect(faultOf({ ...emptyDraft, usd: '1,000' })).toContain('decimal point')
    expect(faultOf({ ...emptyDraft, tokens: '1e6' })).toContain('whole number')
    expect(faultOf({ ...emptyDraft, usd: '50' })).toBeNull()
  })
})
