/** An erasure waits for an order's unfinished business, and completes with whichever command ends it. */

import { describe, expect, test } from 'vitest'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { toOldShape } from '#node/shop/orders/ledger/old-shape/encoder.ts'
import { listUnfinishedBusiness, type Business } from '#node/shop/orders/unfinished-business.ts'
import { shippingRate } from '#test/fixtures/checkout.ts'
import { buyerContact } from '#test/fixtures/invoices.ts'
import { LedgerShop } from '#test/fixtures/ledger-shop.ts'
import { orderId } from '#test/fixtures/stores.ts'
import type { OrderId } from '#util/ids.ts'

type Step = (shop: LedgerShop, order: OrderId) => unknown

const one = [{ line: 0, quantity: 1 }]
const both = [{ line: 0, quantity: 2 }]
const requestId = orderId(900)
const request = {
  id: requestId,
  statement: { name: 'Ada', email: buyerContact.email!, order: 'S-000001' },
  emailKey: buyerContact.email!,
}

function openShop(): LedgerShop {
  const store = shippingRate('Store', 0, { countries: ['DE'], pickup: { instructions: 'At the counter' } })
  const shop = new LedgerShop()
  shop.configure({ shippingRates: [...shop.voter.shop.pricing.checkoutSettings.shippingRates, store] })
  return shop
}

const change =
  (...changes: (OrderChange | OrderChange['to'])[]): Step =>
  (shop, order) =>
    shop.change(order, ...changes)
const erase: Step = (shop, order) => shop.run({ kind: 'orders.erase', orders: [order] })
const collect: Step = (shop, order) => shop.run({ kind: 'order.collect', order })
const resolve: Step = (shop) =>
  shop.run({ kind: 'withdrawal.update', id: requestId, isResolved: true, periodDays: 14 })

function shipParcel(shop: LedgerShop, ...changes: (OrderChange | OrderChange['to'])[]): OrderId {
  return shop.change(shop.create({ S: 2 }, { paymentMethod: 'on-delivery' }), 'shipped', ...changes)
}

function readyPickup(shop: LedgerShop): OrderId {
  return shop.change(shop.create({ S: 2 }, { shippingMethod: 'Store' }), 'paid', 'shipped')
}

function awaitReturn(shop: LedgerShop): OrderId {
  return shipParcel(shop, 'paid', { to: 'refunded', lines: one, awaitsReturn: true })
}

function requestReturn(shop: LedgerShop): OrderId {
  const order = shipParcel(shop, 'paid')
  const items = [{ line: 0, quantity: 1, reason: 'too-small' as const }]
  shop.run({ kind: 'withdrawal.request-return', ...request, order, items, days: 30 })
  return order
}

function withdraw(shop: LedgerShop): OrderId {
  const order = shipParcel(shop, 'paid')
  shop.run({ kind: 'withdrawal.receive', ...request, order, account: null, periodDays: 14 })
  return order
}

const stories: [Business, string, (shop: LedgerShop) => OrderId, ...Step[]][] = [
  ['pickup', 'it is collected', readyPickup, collect],
  [
    'pickup',
    'all of it is refunded',
    readyPickup,
    change({ to: 'refunded', lines: one, restock: true }),
    change({ to: 'refunded', lines: one, restock: true }),
  ],
  [
    'pickup',
    'it is credited, and the refund is sent',
    readyPickup,
    change({ to: 'credited', lines: both, restock: true }),
    change('refunded'),
  ],
  [
    'pickup',
    'it is made ready again, and collected',
    readyPickup,
    change({ to: 'shipment-cancelled', shipmentNumber: 1 }),
    change('shipped'),
    collect,
  ],
  ['return', 'the item arrives', awaitReturn, change('return-received')],
  ['return', 'staff stop waiting', awaitReturn, change('return-waived')],
  ['payment', 'the carrier’s cash is recorded', shipParcel, change('paid')],
  ['payment', 'the debt is written off', shipParcel, change('written-off')],
  [
    'payment',
    'a chargeback is paid again',
    (shop) => shipParcel(shop, 'paid', 'charged-back'),
    change('paid'),
  ],
  ['request', 'the return is refunded', requestReturn, change({ to: 'refunded', lines: one, restock: true })],
  [
    'request',
    'the return is refunded, and then arrives',
    requestReturn,
    change({ to: 'refunded', lines: one, awaitsReturn: true }),
    change('return-received'),
  ],
  [
    'request',
    'the return is declined',
    requestReturn,
    (shop) => shop.run({ kind: 'withdrawal.decline', id: requestId, reply: 'Worn' }),
  ],
  ['request', 'the return is exchanged', requestReturn, (shop, order) => shop.exchange(order, { M: 1 })],
  [
    'request',
    'the withdrawal is resolved, even if its hold was released before',
    withdraw,
    (shop, order) => shop.run({ kind: 'order.release-hold', order, hold: 'withdrawn' }),
    resolve,
  ],
  [
    'request',
    'the withdrawal is taken off the order',
    withdraw,
    (shop) => shop.run({ kind: 'withdrawal.update', id: requestId, order: null, periodDays: 14 }),
  ],
]

test.for(stories)('an erasure waits for a %s until %s', ([business, , start, ...steps]) => {
  const shop = openShop()
  const id = start(shop)
  expect(listUnfinishedBusiness(shop.voter.shop, shop.get(id))).toEqual([business])
  erase(shop, id)
  for (const step of steps) {
    expect(shop.get(id)).toMatchObject({ erasure: 'pending', contact: buyerContact })
    step(shop, id)
  }
  expect(shop.get(id).contact).toBeUndefined()
  expect(shop.get(id).erasure).toBeUndefined()
  expect(shop.voter.shop.accounts.erasedIndex()).toBe(shop.voter.index)
})

test('a request keeps its statement as long as its order keeps the contact', () => {
  const shop = openShop()
  const id = withdraw(shop)
  erase(shop, id)
  shop.run({ kind: 'withdrawals.erase', ids: [requestId] })
  expect(shop.voter.shop.withdrawals.get(requestId)!.statement).toEqual(request.statement)
  resolve(shop, id)
  expect(shop.voter.shop.withdrawals.get(requestId)!.statement).toBeUndefined()
})

test('an unpaid order of a shop that offers no payment method is erased once it has shipped', () => {
  const shop = openShop()
  const id = shop.change(shop.create({ S: 1 }), 'shipped')
  erase(shop, id)
  expect(shop.get(id).contact).toBeUndefined()
})

describe('while an erasure is pending', () => {
  test('the exchange that the customer has asked for gets the address, and loses it once it has shipped', () => {
    const shop = openShop()
    const id = requestReturn(shop)
    erase(shop, id)
    const exchange = shop.exchange(id, { M: 1 })
    expect(shop.get(exchange)).toMatchObject({ erasure: 'pending', contact: buyerContact })
    shop.change(exchange, 'shipped')
    expect(shop.get(exchange).contact).toBeUndefined()
  })

  test('an exchange that nobody has asked for is refused', () => {
    const shop = openShop()
    const id = awaitReturn(shop)
    erase(shop, id)
    expect(() => shop.exchange(id, { M: 1 })).toThrow('the customer was erased')
  })

  test('store credit is refused, because the erasure would delete the address before the code is mailed', () => {
    const shop = openShop()
    const id = requestReturn(shop)
    erase(shop, id)
    expect(() => shop.change(id, { to: 'refunded', lines: one, isStoreCredit: true })).toThrow('store credit')
  })
})

describe('a pickup from before pickups could be marked as collected', () => {
  function readyOldPickup(shop: LedgerShop): OrderId {
    const { awaitsPickup: _mark, ...order } = toOldShape(shop.get(readyPickup(shop)))
    shop.voter.shop.transaction(({ orders }) => orders.rewrite(order, null))
    return order.id
  }

  test.for<[string, OrderChange[]]>([
    ['as it is', []],
    ['after a refund', [{ to: 'refunded', amount: 100 }]],
  ])('is erased at once, %s', ([, changes]) => {
    const shop = openShop()
    const id = shop.change(readyOldPickup(shop), ...changes)
    erase(shop, id)
    expect(shop.get(id).contact).toBeUndefined()
  })
})

test('a pickup waits at the counter again when its credit is voided', () => {
  const shop = openShop()
  const id = shop.change(readyPickup(shop), { to: 'credited', lines: both, restock: true })
  shop.change(id, { to: 'voided', entry: shop.get(id).history.length - 1 })
  expect(listUnfinishedBusiness(shop.voter.shop, shop.get(id))).toEqual(['pickup'])
})
