// @module-tag quick

/** Money that goes back belongs to a line, to the shipping, or to nothing. */

import { sum } from 'es-toolkit/math'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import {
  computeCredit,
  computeRemainder,
  requestAll,
  valueKept,
  type Credit,
  type CreditRequest,
} from '#node/shop/quotes/credits.ts'
import { computeTotals, sumGross, type TaxLine, type TotalsInput } from '#node/shop/quotes/totals.ts'
import { LedgerShop } from '#test/fixtures/ledger-shop.ts'
import { createStateMachine } from '#test/fixtures/stores.ts'
import { cases } from '#test/harness/settings.ts'
import { PricedOrder } from './priced-order.ts'

const lamp = { unitPrice: 11_900, quantity: 1, rate: '19' }
const book = { unitPrice: 1_070, quantity: 1, rate: '7' }
const mugs = { unitPrice: 1_190, quantity: 2, rate: '19' }
const unit = (line: number, quantity = 1) => [{ line, quantity }]

/** Returns a paid and shipped order with tax included, after these changes. */
function walk(input: Omit<TotalsInput, 'pricesIncludeTax'>, ...changes: OrderChange[]) {
  const order = new PricedOrder(createStateMachine(), { ...input, pricesIncludeTax: true })
  for (const change of [{ to: 'paid' }, { to: 'shipped' }, ...changes] as const)
    expect(order.change(change).result).toMatchObject({ ok: true })
  const { amount, credit } = publishHistory(order.record).at(-1)!
  const taxes = credit?.taxes.map(({ rate, net, tax }) => `${net}+${tax} at ${rate}`).join(', ')
  return { order, amount, taxes, balance: getLedger(order.record).balance }
}

describe('a refund of a plain amount, such as goodwill', () => {
  const goodwill = { to: 'refunded', amount: 3_000 } as const

  test('a goodwill refund does not reduce the refund for a later return, and moves to the tax rate of the items that remain', () => {
    const returned = walk({ lines: [lamp, book] }, goodwill, { to: 'refunded', lines: unit(1) })
    expect(returned).toMatchObject({ amount: 1_070, taxes: '208+39 at 19, 769+54 at 7' })
  })

  test('a goodwill refund reduces the refund for a later return only if the order has too little value left', () => {
    const changes = [goodwill, { to: 'refunded', lines: unit(0) }] as const
    expect(walk({ lines: [lamp, book] }, ...changes).amount).toBe(9_970)
  })

  test('a goodwill refund can later be assigned to a line, which moves it to that line’s tax rate and moves no money', () => {
    const scratch: OrderChange = {
      to: 'credited',
      lines: [{ line: 0, quantity: 0, amount: 3_000 }],
      alreadyCredited: true,
    }
    expect(walk({ lines: [lamp, book] }, goodwill, scratch)).toMatchObject({
      taxes: '208+39 at 19, -231+-16 at 7',
      balance: 0,
    })
  })

  test.for([
    [1_190, 1, 0],
    [1_190, 2, -1_190],
    [2_380, 2, 0],
  ] as const)(
    'a plain refund of %i can later be assigned to %i returned mugs, which leaves a balance of %i',
    ([amount, quantity, balance]) => {
      const assignment = {
        to: 'credited',
        lines: unit(0, quantity),
        restock: true,
        alreadyCredited: true,
      } as const
      const result = walk({ lines: [mugs] }, { to: 'refunded', amount }, assignment)
      expect(result.balance).toEqual(balance)
      expect(result.order.restocked).toEqual([quantity])
      expect(result.order.change(assignment).result).toMatchObject({ ok: false })
    },
  )
})

test('a partial refund on a line uses the line’s tax rate, and lowers the refund if the item is later returned', () => {
  const scratch: OrderChange = { to: 'refunded', lines: [{ line: 0, quantity: 0, amount: 3_000 }] }
  expect(walk({ lines: [lamp, book] }, scratch)).toMatchObject({
    amount: 3_000,
    taxes: '2521+479 at 19, 0+0 at 7',
  })
  const { order, amount } = walk({ lines: [lamp, book] }, scratch, { to: 'refunded', lines: unit(0) })
  expect(amount).toBe(8_900)
  expect(order.change(scratch).result).toMatchObject({
    data: { max: 0, errors: [{ path: 'lines.0.amount' }] },
  })
})

test('a partial refund of the shipping uses the shipping’s tax rate, and the rest can still be refunded', () => {
  const input = { lines: [book], shipping: { price: 1_490, rate: '19' } }
  const late = { to: 'refunded', shippingAmount: 1_000 } as const
  const { order, taxes } = walk(input, late)
  expect(taxes).toBe('0+0 at 7, 840+160 at 19')
  expect(order.change(late).result).toMatchObject({
    data: { max: 490, errors: [{ path: 'shippingAmount' }] },
  })
  expect(walk(input, late, { to: 'refunded', shipping: true }).amount).toBe(490)
})

test('random credits never exceed any tax of the order, give a returned item its full value, and finally sum to the order’s total', async () => {
  const names = new Map([
    ['7', [{ name: 'RST', rate: '7' }]],
    [
      '12',
      [
        { name: 'GST', rate: '5' },
        { name: 'RST', rate: '7' },
      ],
    ],
  ])
  const rate = fc.constantFrom('0', '7', '12', '19')
  const money = fc.oneof(fc.nat(20), fc.nat(20_000))
  const order = fc.record({
    pricesIncludeTax: fc.boolean(),
    lines: fc.array(fc.record({ unitPrice: money, quantity: fc.integer({ min: 1, max: 3 }), rate }), {
      minLength: 1,
      maxLength: 3,
    }),
    discount: fc.record({ amount: fc.nat(300) }),
    shipping: fc.record({ price: money, rate: fc.oneof(rate, fc.constant('goods')) }),
  })
  const some = fc.oneof(fc.constant(0), money)
  const step = fc.record({
    line: fc.nat(2),
    units: fc.nat(2),
    off: some,
    shipping: some,
    amount: some,
    fee: some,
    alreadyCredited: fc.boolean(),
  })
  const flatten = (taxes: readonly TaxLine[]): number[] =>
    taxes.flatMap(({ net, tax, parts = [] }) => [net, tax, ...parts.map((part) => part.tax)])
  const property = fc.property(order, fc.array(step, { maxLength: 8 }), (input, steps) => {
    const totals = computeTotals({ ...input, names })
    const credits: Credit[] = []
    for (const { line, units, off, shipping, ...rest } of steps) {
      const before = computeRemainder(totals, credits)
      const quantities = before.quantities.map((left, index) => (index === line ? Math.min(units, left) : 0))
      const reductions = valueKept(totals, before, quantities).map((value, index) =>
        index === line ? Math.min(off, value) : 0,
      )
      const request: CreditRequest = {
        quantities,
        reductions,
        shipping: Math.min(shipping, sum(before.shipping)),
        ...rest,
      }
      const credit = computeCredit(totals, before, request)
      credits.push(credit)
      const after = computeRemainder(totals, credits)
      const value = credit.total - sumGross(credit.unassigned ?? [])
      const earlier = rest.alreadyCredited ? Math.min(value, sumGross(before.unassigned)) : 0
      expect(credit.total).toBe(Math.min(value - earlier + rest.amount, sumGross(before.taxes)))
      expect(
        Math.min(...flatten(after.taxes), ...after.values, ...after.shipping, sumGross(after.unassigned)),
      ).toBeGreaterThanOrEqual(0)
      const itemized = sum(credit.lines.map(({ amount }) => amount)) + credit.shipping! - (credit.fee ?? 0)
      const nets = (taxes: readonly TaxLine[] = []): number => sum(taxes.map(({ net }) => net))
      expect(input.pricesIncludeTax ? value : nets(credit.taxes) - nets(credit.unassigned)).toBe(itemized)
    }
    const left = computeRemainder(totals, credits)
    const end = computeRemainder(totals, [...credits, computeCredit(totals, left, requestAll(left))])
    expect([...flatten(end.taxes), ...end.values, ...end.shipping].filter((value) => value !== 0)).toEqual([])
  })
  await fc.assert(property, { numRuns: cases(2_000) })
})

test.for([
  { field: 'amount', part: { quantity: 0, amount: 6_000 }, max: 4_000 },
  { field: 'quantity', part: { quantity: 1 }, max: 0 },
])('a refund that names one line twice can’t take more than the line’s $field', ({ field, part, max }) => {
  const shop = new LedgerShop()
  const id = shop.change(shop.create({ vase: 1, book: 1 }), 'paid', 'shipped')
  const lines = [
    { line: 0, ...part },
    { line: 0, ...part },
  ]
  const data = expect.objectContaining({
    max,
    errors: [expect.objectContaining({ path: `lines.1.${field}` })],
  })
  expect(() => shop.change(id, { to: 'refunded', lines })).toThrow(expect.objectContaining({ data }))
})

test.for([
  { shipped: 0, uses: 0 },
  { shipped: 1, uses: 1 },
])(
  'a code has $uses uses after the full refund of an order of which $shipped of 2 units have shipped',
  ({ shipped, uses }) => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ vase: 2 }, { discountCode: 'TEN' }), 'paid')
    if (shipped > 0) shop.change(id, { to: 'shipped', lines: [{ line: 0, quantity: shipped }] })
    shop.change(id, 'refunded')
    expect(shop.get(id).status).toBe('refunded')
    expect(shop.voter.shop.discounts.get('TEN')!.uses).toBe(uses)
  },
)
