/** The lists of open work, and the dashboard's counts, agree with `listUnfinishedBusiness`. */

import { expect, test } from 'vitest'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderPageQuery } from '#node/shop/orders/requests.ts'
import { listUnfinishedBusiness, type Business } from '#node/shop/orders/unfinished-business.ts'
import { shippingRate } from '#test/fixtures/checkout.ts'
import { buyerContact } from '#test/fixtures/invoices.ts'
import { LedgerShop, toLines } from '#test/fixtures/ledger-shop.ts'
import { summarize } from '#test/fixtures/reports.ts'
import { orderId, replace, variant } from '#test/fixtures/stores.ts'
import { cases, seed } from '#test/harness/settings.ts'
import type { OrderId } from '#util/ids.ts'
import { goodsEvents, moneyEvents, otherEvents } from './model/order-events.ts'
import { Story } from './model/story.ts'

/** The tabs of the admin's list of orders that have a count, by the name of that count. */
const counted = {
  toShip: { open: 'to-ship', pickup: 'none' },
  toPrepare: { open: 'to-ship', pickup: 'to-collect' },
  awaitingPayment: { open: 'awaiting-payment' },
  onHold: { open: 'on-hold' },
  refundDue: { payment: 'refund-due' },
  unresolved: { open: 'unresolved' },
  awaitingReturn: { open: 'awaiting-return' },
  undeliverable: { undeliverable: true },
} satisfies Record<string, Partial<OrderPageQuery>>
const uncounted: Partial<OrderPageQuery>[] = [{ open: 'any' }, { pickup: 'to-collect' }]

function expectListsAgree({ voter: { shop } }: LedgerShop): void {
  const read = (query: Partial<OrderPageQuery>) => shop.orders.page({ ...query, limit: 200 }).items
  const summary = summarize(shop, '9999')
  for (const [name, query] of Object.entries(counted))
    expect(summary).toHaveProperty(name, read(query).length)
  // “Shipped, unpaid” has every debt in the books. The shop does not wait for the money of an order that has
  // neither a payment method nor a payment, because that order is paid outside of Souk.
  const debts = read({ open: 'shipped-unpaid' })
  for (const order of debts) expect(getLedger(order).balance).toBeGreaterThan(0)
  const awaited = debts.filter(({ paymentMethod, payment }) => paymentMethod ?? payment)
  const listed = [...[...Object.values(counted), ...uncounted].flatMap(read), ...awaited].map(({ id }) => id)
  const requested = shop.withdrawals.page({ status: 'open', limit: 200 }).items.map(({ order }) => order?.id)
  const unfinished = read({}).filter((order) => listUnfinishedBusiness(shop, order).length > 0)
  expect(new Set([...listed, ...requested])).toEqual(new Set(unfinished.map(({ id }) => id)))
}

const one = [{ line: 0, quantity: 1 }]

function ship(shop: LedgerShop, ...changes: (OrderChange | OrderChange['to'])[]): OrderId {
  return shop.change(shop.create({ S: 2 }, { paymentMethod: 'on-delivery' }), 'shipped', ...changes)
}

function preorderDownload(shop: LedgerShop): OrderId {
  const variants = [{ ...variant('film'), requiresShipping: false, releaseDate: '2099-01-01' }]
  shop.run({ kind: 'catalog.write', changes: [replace('film', { variants })], by: 'test' })
  const id = orderId(shop.voter.index)
  const draft = { lines: toLines({ film: 1 }), contact: buyerContact, today: '2026-01-01' }
  shop.run({ kind: 'order.create', id, hash: id, draft })
  return shop.change(id, 'paid')
}

function readyPickup(shop: LedgerShop): OrderId {
  const store = shippingRate('Store', 0, { countries: ['DE'], pickup: { instructions: 'At the counter' } })
  shop.configure({ shippingRates: [store] })
  return shop.change(shop.create({ S: 2 }, { shippingMethod: 'Store' }), 'paid', 'shipped')
}

function collectPickup(shop: LedgerShop): OrderId {
  const order = readyPickup(shop)
  shop.run({ kind: 'order.collect', order })
  return order
}

function requestReturn(shop: LedgerShop): OrderId {
  const order = ship(shop, 'paid')
  const statement = { name: 'Ada', email: buyerContact.email!, order: 'S-000001' }
  const request = { id: orderId(900), statement, emailKey: statement.email, order, days: 30 }
  shop.run({
    kind: 'withdrawal.request-return',
    ...request,
    items: [{ line: 0, quantity: 1, reason: 'too-small' }],
  })
  return order
}

test.for<[string, Business[], (shop: LedgerShop) => OrderId]>([
  ['is paid', ['delivery'], (shop) => shop.change(shop.create({ S: 1 }), 'paid')],
  ['only waits for a download', ['delivery'], preorderDownload],
  ['waits at the counter', ['pickup'], readyPickup],
  [
    'awaits a return',
    ['return'],
    (shop) => ship(shop, 'paid', { to: 'refunded', lines: one, awaitsReturn: true }),
  ],
  ['awaits the carrier’s cash', ['payment'], ship],
  ['is owed a refund', ['refund'], (shop) => ship(shop, 'paid', { to: 'credited', amount: 100 })],
  ['has a return request', ['request'], requestReturn],
  [
    'has shipped although it was refunded',
    ['dispute'],
    (shop) =>
      shop.change(shop.create({ S: 1 }), 'paid', 'refunded', { to: 'shipped', hasLeft: true, lines: one }),
  ],
  ['was paid and shipped', [], (shop) => ship(shop, 'paid')],
  ['was written off', [], (shop) => ship(shop, 'written-off')],
  ['was collected', [], collectPickup],
  ['was canceled', [], (shop) => shop.change(shop.create({ S: 1 }), 'cancelled')],
])('an order that %s has the business %j, and is on a list only if it has any', ([, business, create]) => {
  const shop = new LedgerShop()
  const id = create(shop)
  expect(listUnfinishedBusiness(shop.voter.shop, shop.get(id))).toEqual(business)
  expectListsAgree(shop)
})

test('in random histories, exactly the orders with unfinished business are on a list', () => {
  for (let run = seed; run < seed + cases(150, 10); run += 1) {
    const story = new Story(run)
    for (let step = 0; step < 40; step += 1) {
      if (!story.apply(story.draw([...moneyEvents, ...goodsEvents, ...otherEvents]))) continue
      expect(() => expectListsAgree(story.shop), `seed ${run}, step ${step}`).not.toThrow()
    }
  }
})
