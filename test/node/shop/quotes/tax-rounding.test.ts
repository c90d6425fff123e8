/** An order keeps its correction of the tax's rounding (`taxRounding`) when its lines change. */

import { expect, test } from 'vitest'
import { restate } from '#node/shop/quotes/credits.ts'
import { computeTotals } from '#node/shop/quotes/totals.ts'

/** Returns the taxes of an order with a correction of one cent, after its only line gets a new amount. */
function restateTaxes(amount: number) {
  const lines = [{ unitPrice: 1_000, quantity: 1, rate: '7' }]
  const totals = computeTotals({ pricesIncludeTax: false, lines })
  const corrected = { ...totals, taxRounding: { rate: '7', amount: -1 } }
  return restate(corrected, { lines: [{ ...totals.lines[0]!, amount }], shipping: [] }).taxes
}

test('an edit keeps the correction of the tax’s rounding', () => {
  expect(restateTaxes(100)).toEqual([{ rate: '7', net: 100, tax: 6 }])
})

test('the correction of the tax’s rounding never makes the tax negative', () => {
  expect(restateTaxes(2)).toEqual([{ rate: '7', net: 2, tax: 0 }])
})
