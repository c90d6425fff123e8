// @module-tag quick

/** Runs every case of `test/cases/totals.json`. */

import { readFileSync } from 'node:fs'
import { sum } from 'es-toolkit/math'
import { expect, test } from 'vitest'
import { computeCredit, computeRemainder, type Credit } from '#node/shop/quotes/credits.ts'
import { computeTotals, type Reduction, type TotalsInput } from '#node/shop/quotes/totals.ts'

type Case = Pick<TotalsInput, 'lines' | 'shipping'> & {
  name: string
  prices: 'gross' | 'net'
  discount?: Reduction
  refunds?: { lines?: number[]; shipping?: boolean }[]
  expected: object
}

const file = new URL('../../../cases/totals.json', import.meta.url)
const { cases } = JSON.parse(readFileSync(file, 'utf8')) as { cases: Case[] }

test.for(cases)(
  'the totals match the expected amounts for: $name',
  ({ prices, lines, discount, shipping, refunds, expected }) => {
    const totals = computeTotals({ pricesIncludeTax: prices === 'gross', lines, discount, shipping })
    const credits: Credit[] = []
    for (const { lines: quantities = [], shipping: includesShipping = false } of refunds ?? []) {
      const remainder = computeRemainder(totals, credits)
      const shipped = includesShipping ? sum(remainder.shipping) : null
      credits.push(computeCredit(totals, remainder, { quantities, shipping: shipped, amount: 0 }))
    }
    expect({
      subtotal: totals.subtotal,
      discount: totals.discount,
      lineDiscounts: totals.lines.map((line) => line.discount),
      shipping: shipping && totals.shipping,
      taxes: totals.taxes,
      tax: sum(totals.taxes.map(({ tax }) => tax)),
      total: totals.total,
      refunds: refunds && credits.map(({ taxes, total }) => ({ taxes, total })),
    }).toEqual(expected)
  },
)
