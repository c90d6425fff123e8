import { expect, test } from 'vitest'
import { computeCredit, computeRemainder, requestAll } from '#node/shop/quotes/credits.ts'
import { computeTotals } from '#node/shop/quotes/totals.ts'

test.each([
  { pricesIncludeTax: true, prices: [11_900, 10_700], fee: 2_260 },
  { pricesIncludeTax: false, prices: [10_000, 10_000], fee: 2_000 },
])(
  'a restocking fee keeps its share of the tax at each rate, until the whole order is credited: %o',
  ({ pricesIncludeTax, prices, fee }) => {
    const lines = ['19', '7'].map((rate, index) => ({ rate, unitPrice: prices[index]!, quantity: 1 }))
    const totals = computeTotals({ pricesIncludeTax, lines })
    const request = { quantities: [1, 1], shipping: null, amount: 0, fee }
    const credit = computeCredit(totals, computeRemainder(totals, []), request)
    expect(credit).toMatchObject({
      fee,
      taxes: [
        { net: 9_000, tax: 1_710 },
        { net: 9_000, tax: 630 },
      ],
    })
    const remainder = computeRemainder(totals, [credit])
    expect(computeCredit(totals, remainder, requestAll(remainder)).taxes).toMatchObject([
      { net: 1_000, tax: 190 },
      { net: 1_000, tax: 70 },
    ])
  },
)
