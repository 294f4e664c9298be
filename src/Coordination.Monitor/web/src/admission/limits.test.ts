import { describe, expect, it } from 'vitest'
import { amountsOf, draftOf, faultOf, nameOf } from './limits'

describe('the form of an admission limit', () => {
  const caller = draftOf({ id: 'caller:http:shop', runs: 0, usdPerDay: 2.5, refusals: 0, atOnce: null })

  it('keeps a name with a colon, and a limit of no runs', () => {
    expect([caller.name, amountsOf(caller), faultOf(caller)]).toEqual(['http:shop', { runs: 0, atOnce: null, usdPerDay: 2.5 }, null])
  })

  it('keeps the spaces of a key, and needs only its runs at once', () => {
    const key = draftOf({ id: 'key:import/default/a: b ', runs: null, usdPerDay: null, refusals: 0, atOnce: 5 })
    expect([nameOf(key), amountsOf(key), faultOf(key)]).toEqual(['import/default/a: b ', { runs: null, atOnce: 5, usdPerDay: null }, null])
    expect(faultOf({ ...key, scope: 'agent' })).toMatch(/Enter a limit/)
  })

  it('replaces a default by a limit for every name', () => {
    expect(draftOf({ id: 'api-default:agent', runs: 10, usdPerDay: null, refusals: 0, atOnce: null })).toMatchObject({
      scope: 'agent',
      name: '*',
    })
  })

  it('refuses separators instead of dropping the limit', () => {
    expect(faultOf({ ...caller, usdPerDay: '2,50' })).toMatch(/decimal point/)
    expect(faultOf({ ...caller, runs: '1.000' })).toMatch(/whole number/)
  })
})
