/** The effects that entries store, and the places in which they leave an order's units. */

import { expect, test } from 'vitest'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { listEntries } from '#node/shop/orders/ledger/history.ts'
import { getLedger, listSteps } from '#node/shop/orders/ledger/ledger.ts'
import { countPlaces } from '#node/shop/orders/ledger/places.ts'
import { countChanges } from '#node/shop/orders/ledger/state-machine.ts'
import { shippingRate } from '#test/fixtures/checkout.ts'
import { LedgerShop } from '#test/fixtures/ledger-shop.ts'
import { orderId } from '#test/fixtures/stores.ts'
import type { OrderId } from '#util/ids.ts'

type Step = OrderChange | OrderChange['to'] | 'collected'

const lines = [{ line: 0, quantity: 1 }]
const awaited = { to: 'refunded', lines, awaitsReturn: true } as const
/** The entries `pending`, `placed` and `paid` come before those of a story. */
const voiding = (step: number) => ({ to: 'voided', entry: 3 + step }) as const

/** Returns a shop, and its paid order of three shirts after some steps. */
function walk(shippingMethod: 'Post' | 'Store', ...steps: Step[]): [LedgerShop, OrderId] {
  const shop = new LedgerShop({
    shippingRates: [
      shippingRate('Post', 0, { countries: ['DE'] }),
      shippingRate('Store', 0, { countries: ['DE'], pickup: { instructions: '' } }),
    ],
  })
  const order = shop.change(shop.create({ S: 3 }, { shippingMethod }), 'paid')
  for (const step of steps)
    if (step === 'collected') shop.run({ kind: 'order.collect', order })
    else shop.change(order, step)
  return [shop, order]
}

test.for<[string, 'Post' | 'Store', Step[], Record<string, number>]>([
  ['a payment', 'Post', [], { toShip: 3, stock: -3 }],
  ['a parcel', 'Post', [{ to: 'shipped', lines }], { toShip: 2, withCustomer: 1, stock: -3 }],
  ['a cancellation', 'Post', [{ to: 'credited', lines }, 'cancelled'], { removed: 1, cancelled: 2 }],
  [
    'a reopening',
    'Post',
    [{ to: 'credited', lines }, 'cancelled', 'reopened'],
    { toShip: 2, removed: 1, stock: -2 },
  ],
  [
    'a refund of the rest',
    'Post',
    [
      { to: 'shipped', lines },
      { to: 'refunded', amount: 12_000 },
    ],
    { withCustomer: 1, cancelled: 2, stock: -1 },
  ],
  [
    'a credit without restocking',
    'Post',
    ['shipped', { to: 'credited', lines }],
    { withCustomer: 2, kept: 1, stock: -3 },
  ],
  ['a refund that awaits its item', 'Post', ['shipped', awaited], { withCustomer: 2, awaited: 1, stock: -3 }],
  [
    'its arrival',
    'Post',
    ['shipped', awaited, { to: 'return-received', restock: true }],
    { withCustomer: 2, restocked: 1, stock: -2 },
  ],
  [
    'its arrival with damage',
    'Post',
    ['shipped', awaited, { to: 'return-received', restock: false }],
    { withCustomer: 2, discarded: 1, stock: -3 },
  ],
  [
    'the void of that refund’s credit',
    'Post',
    ['shipped', awaited, { to: 'return-received', restock: true }, voiding(1)],
    { withCustomer: 3, stock: -3 },
  ],
  [
    'a second parcel by mistake',
    'Post',
    ['shipped', { to: 'shipped', lines, hasLeft: true, shipmentNumber: null }],
    { withCustomer: 3, overshipped: 1, stock: -4 },
  ],
  ['a pickup that is ready', 'Store', ['shipped'], { atCounter: 3, stock: -3 }],
  [
    'its collection',
    'Store',
    [{ to: 'shipped', lines }, 'collected', 'shipped'],
    { atCounter: 2, withCustomer: 1, stock: -3 },
  ],
  [
    'its refund',
    'Store',
    ['shipped', { to: 'refunded', lines, restock: true }],
    { atCounter: 2, restocked: 1, stock: -2 },
  ],
  [
    'its refund that was to await the item',
    'Store',
    ['shipped', awaited],
    { atCounter: 2, restocked: 1, stock: -2 },
  ],
  [
    'its cancellation',
    'Store',
    [{ to: 'shipped', lines }, 'collected', 'shipped', { to: 'shipment-cancelled', shipmentNumber: 2 }],
    { toShip: 2, withCustomer: 1, stock: -3 },
  ],
])('each unit is in one place after %s', ([, method, steps, expected]) => {
  const [shop, id] = walk(method, ...steps)
  const counts = Object.entries(countPlaces(shop.get(id))).flatMap(([name, [units]]) =>
    units ? [[name, units]] : [],
  )
  expect(Object.fromEntries(counts)).toEqual(expected)
  expect(shop.stock('S')).toBe(10 + (expected['stock'] ?? 0))
})

test('reading an order adds up its stored effects, whatever today’s rules would decide', () => {
  const [shop, id] = walk('Post', 'shipped')
  const order = shop.get(id)
  const effects = { status: 'cancelled', money: { credited: 7 }, units: { toShip: [-3], kept: [3] } } as const
  const history = listEntries(order).map((entry) =>
    entry.kind === 'shipped' ? { ...entry, effects: structuredClone<object>(effects) } : entry,
  )
  expect(getLedger({ ...order, history })).toMatchObject({ status: 'cancelled', credited: 7, balance: -7 })
  expect(countPlaces({ ...order, history })).toMatchObject({ withCustomer: [0], kept: [3] })
})

test.for<[string, Step[], Step]>([
  ['the void of a credit', [{ to: 'credited', lines }, 'shipped'], voiding(0)],
  ['a reopening', ['cancelled', 'refunded'], 'reopened'],
])('%s changes no earlier step of its order', ([, steps, undo]) => {
  const [shop, id] = walk('Post', ...steps)
  const before = listSteps(shop.get(id))
  shop.change(id, undo as OrderChange)
  expect(listSteps(shop.get(id)).slice(0, -1)).toEqual(before)
})

test('a customer’s requests for returns don’t count toward the limit on changes', () => {
  const [shop, order] = walk('Post', 'shipped')
  const id = orderId(900)
  const statement = { name: 'Ada', email: 'ada@example.com', order: 'S-000001' }
  const items = [{ ...lines[0]!, reason: 'other' as const }]
  shop.run({
    kind: 'withdrawal.request-return',
    id,
    order,
    statement,
    emailKey: statement.email,
    items,
    days: 30,
  })
  shop.run({ kind: 'withdrawal.update', id, isResolved: true, periodDays: 14 })
  expect([shop.get(order).history.length, countChanges(shop.get(order))]).toEqual([6, 4])
})

test('the exchange of a pickup that nobody has collected restocks its item, and awaits no return', () => {
  const [shop, order] = walk('Store', 'shipped')
  shop.create({ M: 1 }, { exchange: { order, lines } })
  expect([shop.get(order).awaitsReturn, shop.stock('S')]).toEqual([undefined, 8])
})

test('a refund that has restocked an uncollected item instead of awaiting it can be retried', () => {
  const [shop, order] = walk(
    'Store',
    'shipped',
    { ...awaited, reference: 'a' },
    { ...awaited, reference: 'a' },
  )
  expect(getLedger(shop.get(order)).refunded).toBe(4_000)
})
