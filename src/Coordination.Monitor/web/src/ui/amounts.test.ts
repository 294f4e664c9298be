import { describe, expect, it } from 'vitest'
import { amountsOf, amountText, totalsOf } from './amounts'

describe('amounts', () => {
  it('are found at any depth, and cents are converted', () =>
    expect(
      amountsOf({ currency: 'EUR', order: { amountCents: 45_750, id: 7 }, fee: '1.5', amount: { value: 3 }, percents: 5 }).map(
        amount => `${amount.path} ${amountText(amount)}`,
      ),
    ).toEqual(['order.amountCents 457.50 EUR', 'fee 1.50 EUR', 'amount.value 3.00 EUR']))
  it('are never added across currencies', () =>
    expect(
      totalsOf(
        [
          { cents: 10, currency: 'EUR' },
          { cents: 20, currency: 'EUR' },
          { cents: 500, currency: 'USD' },
        ].flatMap(payload => amountsOf(payload)),
      ).map(amountText),
    ).toEqual(['0.30 EUR', '5.00 USD']))
})
