/** An exchange that takes all of an open order's money is no full refund, and so does not end that order. */

import { expect, test } from 'vitest'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import { listUnshippedLines } from '#node/shop/orders/shipments/fulfillment.ts'
import { LedgerShop, prices } from '#test/fixtures/ledger-shop.ts'
import type { OrderId } from '#util/ids.ts'

/** Returns a paid order whose shirt has shipped, and whose mug is free and has yet to ship. */
function sellFreeMug(shop: LedgerShop, reason: string): OrderId {
  shop.collect('mugs', { products: ['mug'] })
  shop.putDiscount('MUG', { value: { type: 'percent', percent: '100' }, collections: ['mugs'] })
  const id = shop.create({ S: 1, mug: 1 }, reason === 'a code' ? { discountCode: 'MUG' } : {})
  const amount = prices.mug
  if (reason === 'a reduction') shop.change(id, { to: 'credited', lines: [{ line: 1, quantity: 0, amount }] })
  if (reason === 'goodwill') shop.change(id, { to: 'credited', amount })
  return shop.change(id, 'paid', { to: 'shipped', lines: [{ line: 0, quantity: 1 }] })
}

test.for(['a code', 'a reduction', 'goodwill'])(
  'an item that %s has made free still ships after an exchange has taken all of its order’s money',
  (reason) => {
    const shop = new LedgerShop({ shippingRates: [] })
    const id = sellFreeMug(shop, reason)
    const exchange = shop.exchange(id, { M: 1 })
    expect(listUnshippedLines(shop.get(id))).toMatchObject([{ variant: 'mug' }])
    // The money comes back, and leaves again as an offset of its own.
    shop.change(exchange, 'cancelled', 'reopened')
    expect(listUnshippedLines(shop.get(id))).toMatchObject([{ variant: 'mug' }])
    expect(shop.get(shop.change(id, 'shipped')).status).toBe('shipped')
    expect([shop.stock('mug'), shop.balance(id), shop.balance(exchange)]).toEqual([9, 0, 0])
  },
)

test('an order that an exchange has ended below feature level 4 stays ended, and goes to staff', () => {
  const shop = new LedgerShop({ shippingRates: [] })
  const rows = shop.voter.shop
  rows.setClusterLevel({ ...rows.clusterLevel()!, level: 4 })
  const [id, other] = [sellFreeMug(shop, 'a code'), sellFreeMug(shop, 'a reduction')]
  for (const one of [id, other]) shop.exchange(one, { M: 1 })
  const history = publishHistory(shop.get(id)).map((entry) => ({ ...entry, keepsLines: undefined }))
  rows.transaction(({ orders }) => orders.rewrite({ ...shop.get(id), status: 'refunded', history }, null))
  expect(getLedger(shop.get(id)).status).toBe('refunded')

  rows.setClusterLevel({ ...rows.clusterLevel()!, level: 5 })
  shop.run({ kind: 'orders.fill-facts' })
  const listUnresolved = () => rows.orders.page({ open: 'unresolved', limit: 10 }).items
  expect(listUnresolved()).toMatchObject([{ id, holds: ['ended-early'] }])
  shop.run({ kind: 'order.release-hold', order: id, hold: 'ended-early' })
  expect(listUnresolved()).toEqual([])
})
