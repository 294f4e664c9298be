import { describe, expect, it } from 'vitest'
import { amountsOf, draftOf, faultOf } from './limits'

describe('the form of an admission limit', () => {
  const caller = draftOf({ id: 'caller:http:shop', runs: 0, usdPerDay: 2.5, refusals: 0 })

  it('keeps a name with a colon, and a limit of no runs', () => {
    expect([caller.name, amountsOf(caller), faultOf(caller)]).toEqual(['http:shop', { runs: 0, usdPerDay: 2.5 }, null])
  })

  it('replaces a default by a limit for every name', () => {
    expect(draftOf({ id: 'api-default:agent', runs: 10, usdPerDay: null, refusals: 0 })).toMatchObject({ scope: 'agent', name: '*' })
  })

  it('refuses separators instead of dropping the limit', () => {
    expect(faultOf({ ...caller, usdPerDay: '2,50' })).toMatch(/decimal point/)
    expect(faultOf({ ...caller, runs: '1.000' })).toMatch(/whole number/)
  })
})
