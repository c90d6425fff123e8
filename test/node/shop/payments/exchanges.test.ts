/** Edits and exchanges of orders that are paid through Stripe. */

import { expect, test } from 'vitest'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { variantId } from '#test/fixtures/stores.ts'
import type { OrderId } from '#util/ids.ts'
import { StripeShop } from './stripe-shop.ts'

const lamps = (quantity: number) => [{ variant: variantId('LAMP'), quantity }]

const notify = (shop: StripeShop) => shop.deliver(shop.account.events.at(-1)!)

/**
 * Pays for two lamps, and exchanges one of them, and then its replacement. The third order has yet to ship.
 */
async function exchangeTwice() {
  const shop = await new StripeShop().start()
  shop.id = await shop.place({ contact: { name: 'Ada' } })
  const { cluster, node } = shop
  const payment = shop.account.pay(await shop.checkOut())!
  await notify(shop)
  const ids = [shop.id]
  for (const key of ['a', 'b']) {
    const exchange = { order: ids.at(-1)!, lines: [{ line: 0, quantity: 1 }] }
    await cluster.run(node.api.orders.change(exchange.order, { to: 'shipped' }))
    ids.push((await cluster.run(node.api.staffOrders.create({ lines: lamps(1), exchange }, key, 'Zoë'))).id)
  }
  const get = (id: OrderId) => cluster.primary!.stores.shop.orders.get(id)!
  return {
    shop,
    payment,
    last: ids[2]!,
    get,
    listBalances: () => ids.map((id) => getLedger(get(id)).balance),
  }
}

test('editing an order ends its payment session for the old amount, and a payment that gets through first is booked as paid', async () => {
  const shop = await new StripeShop().start()
  const edit = (quantity: number) => {
    const base = { order: shop.id, revision: shop.order.history.length }
    return shop.cluster.run(shop.node.api.staffOrders.edit({ lines: lamps(quantity), edit: base }, 'Zoë'))
  }
  await shop.checkOut()
  await edit(3)
  await shop.waitFor(() => shop.account.sessions[0]?.status === 'expired')
  shop.account.pay(await shop.checkOut())
  await edit(4)
  await notify(shop)
  await shop.waitFor(() => shop.order.payment === 'partially-paid')
  expect(getLedger(shop.order)).toMatchObject({ paid: 3_000, balance: 1_000 })
})

test('a dispute of the original payment puts the order’s exchanges on hold, and a lost dispute makes the money due until it is won', async () => {
  const { shop, payment, last, get, listBalances } = await exchangeTwice()
  shop.account.dispute(payment)
  await notify(shop)
  await shop.waitFor(() => shop.order.holds !== undefined)
  expect(get(last).holds).toEqual(['disputed'])
  expect(await shop.listToShip()).toEqual([])
  shop.account.dispute(payment, 'lost')
  await notify(shop)
  await shop.waitFor(() => shop.steps.includes('refunded 2000'))
  // The debt is on the two orders that have a lamp.
  expect(listBalances()).toEqual([1_000, 0, 1_000])
  expect(get(last).holds).toEqual(['disputed'])
  shop.account.dispute(payment, 'won')
  await notify(shop)
  await shop.waitFor(() => shop.order.holds === undefined)
  expect(listBalances()).toEqual([0, 0, 0])
  expect(get(last).holds).toBeUndefined()
})

test('a dashboard refund beyond what the original order still holds makes the rest due on its exchanges', async () => {
  const { shop, payment, listBalances } = await exchangeTwice()
  shop.account.refundInDashboard(payment, 1_200)
  await notify(shop)
  await shop.waitFor(() => shop.steps.includes('refunded 1200'))
  expect(listBalances()).toEqual([0, 0, 200])
})

test('refunding an exchange that the original order’s Stripe payment paid for is rejected unless it is marked as manual', async () => {
  const { shop, last } = await exchangeTwice()
  const refund = (isManual: boolean) =>
    shop.cluster.run(shop.node.api.refunds.create(last, { to: 'refunded', reference: 'a' }, isManual))
  await expect(refund(false)).rejects.toMatchObject({ data: { errors: [{ path: 'manual' }] } })
  for (const isManual of [true, false]) expect((await refund(isManual)).status).toBe('refunded')
})
