/** The cached blocks of sales reports. The ledger's model also compares them with the orders at each step. */

import { expect, onTestFinished, test, vi } from 'vitest'
import { clearCache } from '#node/core/state/reports/cache.ts'
import type { ProductPatch } from '#node/shop/catalog/product.ts'
import { LedgerShop } from '#test/fixtures/ledger-shop.ts'
import { reportSales } from '#test/fixtures/reports.ts'
import { handle, replace, variant, variantId } from '#test/fixtures/stores.ts'
import type { OrderId } from '#util/ids.ts'

const groupings = ['variant', 'product', 'vendor', 'discount'] as const
const one = [{ line: 0, quantity: 1 }]

function patch(shop: LedgerShop, name: string, fields: ProductPatch): void {
  const change = { op: 'merge', handle: handle(name), fields, keepsOtherVariants: true } as const
  shop.run({ kind: 'catalog.write', changes: [change], by: 'test' })
}

function setCost(shop: LedgerShop, amount: number): void {
  patch(shop, 'vase', { variants: [{ id: variantId('vase'), cost: { amount, currency: 'USD' } }] })
}

/** Creates `count` orders of a product whose stock is not tracked. */
function fill(shop: LedgerShop, count: number): OrderId[] {
  const changes = [replace('pen', { variants: [variant('pen', 100)] })]
  shop.run({ kind: 'catalog.write', changes, by: 'test' })
  return Array.from({ length: count }, () => shop.create({ pen: 1 }))
}

test('a report from the cache equals a fresh one after each kind of change', () => {
  const shop = new LedgerShop()
  setCost(shop, 3_000)
  const vases = shop.change(shop.create({ vase: 3 }, { discountCode: 'TEN' }), 'paid', 'shipped')
  const shirt = shop.change(shop.create({ S: 1 }, { discountCode: 'QUARTER' }), 'paid', 'shipped')
  const open = shop.create({ book: 1 })
  // The exchange gets into another block than its original order.
  fill(shop, 250)
  let exchange: OrderId
  const changes = {
    'a new order': () => shop.create({ mug: 1 }),
    'a refund': () => shop.change(vases, { to: 'refunded', lines: one, restock: true }),
    goodwill: () => shop.change(vases, { to: 'refunded', amount: 500 }),
    'an edit': () => shop.edit(open, { book: 2 }),
    'a cancellation': () => shop.change(open, 'cancelled'),
    'an exchange': () => (exchange = shop.exchange(shirt, { M: 1 })),
    'a refund of the exchange': () => shop.change(exchange, 'shipped', 'refunded'),
    'a new cost': () => {
      setCost(shop, 4_000)
      shop.create({ vase: 1 })
    },
    'a corrected cost': () => shop.run({ kind: 'earlier-costs.correct', items: [{ id: 1, cost: 2_000 }] }),
    'new stock': () =>
      shop.run({ kind: 'stock.update', changes: [{ variant: variantId('vase'), quantity: 99 }] }),
    'a new title': () => patch(shop, 'vase', { title: 'Amphora' }),
    'a new vendor': () => patch(shop, 'vase', { vendor: 'Pottery' }),
    'a deletion': () =>
      shop.run({ kind: 'catalog.write', changes: [{ op: 'delete', handle: handle('vase') }], by: 'test' }),
    'an erasure': () => shop.run({ kind: 'orders.erase', orders: [vases, shirt] }),
  }
  const report = () => groupings.map((by) => reportSales(shop.voter.shop, { by }))
  for (const [name, change] of Object.entries(changes)) {
    const before = report()
    change()
    const cached = report()
    clearCache(shop.voter.shop['connection'])
    expect(cached, `the reports after ${name}`).toEqual(report())
    expect(JSON.stringify(cached) === JSON.stringify(before), `whether ${name} is invisible`).toBe(
      name === 'an erasure',
    )
  }
})

test('after an order changes, a report reads only the block of that order, and no product', () => {
  const shop = new LedgerShop()
  const orders = fill(shop, 520)
  reportSales(shop.voter.shop)
  shop.change(orders.at(-1)!, 'cancelled')
  const all = vi.spyOn(shop.voter.shop['connection'], 'all')
  onTestFinished(() => all.mockRestore())
  expect(reportSales(shop.voter.shop).totals.orders).toBe(519)
  expect(all.mock.results.flatMap(({ value }) => value).filter((row) => 'json' in row)).toHaveLength(19)
})
