import { expect, test } from 'vitest'
import { allocateTaxes, computeTotals } from '#node/shop/quotes/totals.ts'

test('splitting the taxes of 500 lines with 500 rates does not read each part for each rate', () => {
  const lines = Array.from({ length: 500 }, (_, at) => ({
    unitPrice: 10_000,
    quantity: 1,
    rate: String((at + 1) / 100),
  }))
  const totals = computeTotals({ pricesIncludeTax: false, lines })
  // A part of the shipping is the only input that the function reads without copying it.
  let reads = 0
  const shipping = new Proxy(
    { rate: '0', amount: 0 },
    { get: (...read) => ((reads += 1), Reflect.get(...read) as unknown) },
  )
  const allocated = allocateTaxes({ ...totals, shipping: [shipping] })
  expect(allocated.lines).toEqual(lines.map((_, at) => at + 1))
  expect(reads).toBeLessThan(5)
})
