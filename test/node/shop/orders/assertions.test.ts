/** The assertions that guard each write of an order. Each test writes what a faulty rule might. */

import { expect, test, vi } from 'vitest'
import type { HistoryEntry } from '#node/shop/orders/ledger/entry.ts'
import { listEntries } from '#node/shop/orders/ledger/history.ts'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { withEntry } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { listUnfinishedBusiness } from '#node/shop/orders/unfinished-business.ts'
import { CardShop } from '#test/features/gift-cards/node/card-shop.ts'
import { LedgerShop } from '#test/fixtures/ledger-shop.ts'
import { orderId } from '#test/fixtures/stores.ts'

const byStaff = { at: '2026-01-01T00:00:00.000Z', by: 'admin' } as const
const lines = [{ line: 0, quantity: 1 }]
const credit = { lines: [], shipping: null, taxes: [{ rate: '19', net: 100, tax: 19 }], total: 119 }

function write(shop: LedgerShop, order: OrderRecord, entry: HistoryEntry): void {
  shop.voter.shop.transaction(({ orders }) =>
    orders.rewrite({ ...order, history: [...listEntries(order), entry] }, null),
  )
}

test.for<[string, (order: OrderRecord) => Partial<OrderRecord>]>([
  ['its total', ({ total }) => ({ total: total + 1 })],
  ['a line’s price', ({ lines: [line] }) => ({ lines: [{ ...line!, unitPrice: 1 }] })],
  ['its shipping', ({ quote }) => ({ quote: { ...quote!, shipping: [] } })],
])('a new order is not stored if %s does not add up', ([, damage]) => {
  const shop = new LedgerShop()
  const right = shop.get(shop.create({ S: 2 }))
  const wrong = withEntry(
    { ...right, ...damage(right), id: orderId(900), history: [] },
    { ...byStaff, kind: 'placed' },
  )
  expect(() => shop.voter.shop.transaction(({ orders }) => orders.insert(wrong, 900, []))).toThrow(
    'add up to the total',
  )
})

test.for<[string, string, HistoryEntry]>([
  [
    'loses a unit',
    'exactly one place',
    { ...byStaff, kind: 'cancelled', effects: { units: { toShip: [-2], cancelled: [1] } } },
  ],
  [
    'moves a unit that is not there',
    'exactly one place',
    { ...byStaff, kind: 'cancelled', effects: { units: { toShip: [-3], cancelled: [3] } } },
  ],
  [
    'takes back more than was paid',
    'no sum is negative',
    { ...byStaff, kind: 'payment-voided', amount: 1, reverses: 1, effects: { money: { paid: -1 } } },
  ],
  [
    'posts another amount than its credit has',
    'the credits',
    { ...byStaff, kind: 'credited', credit, effects: { money: { credited: 120 } } },
  ],
  [
    'has a credit whose taxes don’t add up',
    'the credits',
    {
      ...byStaff,
      kind: 'credited',
      credit: { ...credit, total: 120 },
      effects: { money: { credited: 119 } },
    },
  ],
])('an entry that %s fails, and changes nothing', ([, name, entry]) => {
  const shop = new LedgerShop()
  const order = shop.get(shop.create({ S: 2 }))
  expect(() => write(shop, order, entry)).toThrow(name)
  expect(shop.get(order.id)).toEqual(order)
})

test('a refund that its gift card does not get fails', () => {
  const shop = new CardShop()
  const { id } = shop.spend({ book: 1 }, [shop.issue(), 1_000])
  vi.spyOn(shop.voter.shop.orders.giftCards!, 'book').mockReturnValue()
  expect(() => shop.change(id, { to: 'refunded', amount: 500 })).toThrow('the cards’ movements')
})

const losing = { units: { toShip: [-1] } }

test.for<HistoryEntry>([
  { ...byStaff, kind: 'paid', amount: 1, effects: losing },
  { ...byStaff, kind: 'charged-back', amount: 1, effects: losing },
  { ...byStaff, kind: 'refunded', by: 'system', amount: 1, effects: losing },
  { ...byStaff, kind: 'partially-shipped', shipment: 1, lines, effects: losing },
])(
  'an entry $kind has happened, so it is recorded although it is wrong, and its order goes to staff',
  (entry) => {
    const shop = new LedgerShop()
    const id = shop.create({ S: 3 })
    write(shop, shop.get(id), entry)
    expect(shop.get(id)).toMatchObject({ holds: ['inconsistent'], history: { length: 3 } })
    expect(listUnfinishedBusiness(shop.voter.shop, shop.get(id))).toContain('dispute')

    // Staff can still change the order, although it does not add up.
    shop.run({ kind: 'order.release-hold', order: id, hold: 'inconsistent' })
    const order = shop.get(shop.change(id, { to: 'credited', lines }))
    expect([order.holds, getLedger(order).credited]).toEqual([undefined, 4_000])
  },
)
