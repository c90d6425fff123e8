import { expect, test, vi } from 'vitest'
import type { Connection } from '#node/core/sqlite/connection.ts'
import { addToTotals } from '#node/shop/invoices/invoice-totals.ts'
import type { Invoice } from '#node/shop/invoices/invoice.ts'
import { listHeld } from '#node/shop/orders/ledger/shared-code.ts'
import { planEntryVoid } from '#node/shop/orders/ledger/voids.ts'
import { computeCredit, computeRemainder, restate } from '#node/shop/quotes/credits.ts'
import { findTaxClass } from '#node/shop/quotes/tax-rate.ts'
import { allocateTaxes, computeTotals } from '#node/shop/quotes/totals.ts'
import { LedgerShop } from '#test/fixtures/ledger-shop.ts'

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

test('the remainder of an order groups its taxes as often after 25 credits as after one', () => {
  const totals = computeTotals({
    pricesIncludeTax: false,
    lines: [{ unitPrice: 100, quantity: 30, rate: '10' }],
  })
  const request = { quantities: [1], shipping: null, amount: 0 }
  const credit = computeCredit(totals, computeRemainder(totals, []), request)
  using groupings = vi.spyOn(Map, 'groupBy')
  computeRemainder(totals, [credit])
  const afterOne = groupings.mock.calls.length
  const { taxes } = computeRemainder(
    totals,
    Array.from({ length: 25 }, () => credit),
  )
  expect(groupings).toHaveBeenCalledTimes(2 * afterOne)
  expect(taxes).toEqual([{ rate: '10', net: 500, tax: 50 }])
})

test('looking up 500 tax classes among 500 folds each name once', () => {
  const known = Array.from({ length: 500 }, (_, at) => `Class ${at}`)
  using folds = vi.spyOn(String.prototype, 'replace')
  const found = known.map((name) => findTaxClass(known, name.toUpperCase()))
  expect(folds.mock.calls.length).toBe(1_000)
  expect(found).toEqual(known)
})

test('restating 500 lines with 500 rates does not read all lines for each rate', () => {
  const totals = computeTotals({
    pricesIncludeTax: false,
    lines: Array.from({ length: 500 }, (_, at) => ({ unitPrice: 100, quantity: 1, rate: String(at / 100) })),
  })
  let reads = 0
  const lines = totals.lines.map(
    (line) => new Proxy(line, { get: (...read) => ((reads += 1), Reflect.get(...read) as unknown) }),
  )
  expect(restate(totals, { lines, shipping: [] }).taxes).toEqual(totals.taxes)
  expect(reads).toBeLessThan(500 * 20)
})

test('listing the lines that a code covers does not read all rates for each line', () => {
  const shop = new LedgerShop()
  const order = shop.get(shop.create({ mug: 1 }))
  const lines = Array.from({ length: 500 }, (_, at) => ({ ...order.lines[0]!, rate: String(at / 100) }))
  const totals = computeTotals({ pricesIncludeTax: false, lines, discount: { percent: '10' } })
  let reads = 0
  const taxes = new Proxy(totals.taxes, { get: (...read) => ((reads += 1), Reflect.get(...read) as unknown) })
  const quote = { ...totals, taxes, shippingMethod: null, discountCode: null }
  expect(listHeld({ ...order, lines, quote })).toHaveLength(500)
  expect(reads).toBeLessThan(500 * 5)
})

test('booking an invoice with 500 rates does not read all rates for each rate', () => {
  let reads = 0
  const taxes = new Proxy(
    Array.from({ length: 500 }, (_, at) => ({ rate: String((at + 1) / 100), net: 10_000, tax: at + 1 })),
    { get: (...read) => ((reads += 1), Reflect.get(...read) as unknown) },
  )
  const run = vi.fn<Connection['run']>()
  const invoice = { kind: 'invoice', issuedAt: '2027-01-05T12:00:00.000Z', timeZone: 'UTC', taxes }
  addToTotals({ run } as unknown as Connection, invoice as Invoice, [])
  expect(run).toHaveBeenCalledTimes(500)
  expect(reads).toBeLessThan(500 * 5)
})

test('a credit on which a later one depends is refused a void without replaying the units', () => {
  const shop = new LedgerShop()
  const id = shop.change(shop.create({ mug: 5 }), 'paid')
  const credit = { to: 'credited' as const, lines: [{ line: 0, quantity: 1 }] }
  shop.change(id, credit, credit)
  const order = shop.get(id)
  using replays = vi.spyOn(order.lines, 'map')
  const plan = planEntryVoid(order.history.length - 2, order)
  expect(plan).toEqual({ problem: expect.stringContaining('depends on it') })
  expect(replays).not.toHaveBeenCalled()
})
