/** A return claims only units that the customer has, and none that wait at the counter. */

import { expect, test } from 'vitest'
import { countOffered } from '#features/returns/node/returns.ts'
import type { WithdrawalRows } from '#features/returns/node/withdrawals-table.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { countPlaces } from '#node/shop/orders/ledger/places.ts'
import { shippingRate } from '#test/fixtures/checkout.ts'
import { LedgerShop } from '#test/fixtures/ledger-shop.ts'
import { orderId } from '#test/fixtures/stores.ts'

const lines = [{ line: 0, quantity: 1 }]
const id = orderId(900)

/** Orders two shirts. The customer has collected one, and the other waits at the counter. */
function collectOneOfTwo() {
  const counter = shippingRate('Counter', 0, { countries: ['DE'], pickup: { instructions: '' } })
  const shop = new LedgerShop({ shippingRates: [counter] })
  const order = shop.change(shop.create({ S: 2 }), 'paid', { to: 'shipped', lines })
  shop.run({ kind: 'order.collect', order })
  shop.change(order, { to: 'shipped', lines })
  const statement = { name: 'Ada', email: 'ada@example.org', order }
  const items = [{ ...lines[0]!, reason: 'too-small' as const }]
  const request = (): void =>
    shop.run({ kind: 'withdrawal.request-return', id, order, statement, emailKey: '', items, days: 30 })
  return { shop, order, request }
}

test('after the collected unit is refunded, the one at the counter can’t be requested instead', () => {
  const { shop, order, request } = collectOneOfTwo()
  shop.change(order, { to: 'refunded', lines, restock: true })
  expect(request).toThrow('at most 0 of line 0')
})

test('a closed return is not reopened for the unit at the counter', () => {
  const { shop, order, request } = collectOneOfTwo()
  const resolve = (isResolved: boolean) =>
    shop.run({ kind: 'withdrawal.update', id, isResolved, periodDays: 14 })
  request()
  resolve(true)
  shop.change(order, { to: 'refunded', lines, restock: true })
  expect(() => resolve(false)).toThrow('the units of this return are settled')
})

test('an open return keeps the collected shipment from being canceled, but not the one at the counter', () => {
  const { shop, order, request } = collectOneOfTwo()
  const cancel = (shipmentNumber: number) => shop.change(order, { to: 'shipment-cancelled', shipmentNumber })
  request()
  expect(() => cancel(1)).toThrow('the customer has asked to return')
  cancel(2)
  expect(shop.get(order).status).toBe('paid')
})

test('a refund of the unit at the counter settles no return, and its shipment can’t be canceled', () => {
  const { shop, order, request } = collectOneOfTwo()
  const refund = { to: 'refunded', lines, restock: true, isUncollected: true } as const
  request()
  shop.change(order, refund)
  expect(countPlaces(shop.get(order))).toMatchObject({ atCounter: [0], withCustomer: [1], restocked: [1] })
  expect(shop.voter.shop.orders.returns!.isOpen(order, id)).toBe(true)
  expect(() => shop.change(order, refund)).toThrow('at most 0 of line 0 are ready for pickup')
  expect(() => shop.change(order, { to: 'shipment-cancelled', shipmentNumber: 2 })).toThrow(
    'were returned or refunded',
  )
})

test('after the collected unit is refunded, only the shipment at the counter can be canceled', () => {
  const { shop, order } = collectOneOfTwo()
  const cancel = (shipmentNumber: number) => shop.change(order, { to: 'shipment-cancelled', shipmentNumber })
  shop.change(order, { to: 'refunded', lines, restock: true })
  expect(() => cancel(1)).toThrow('were returned or refunded')
  expect(countPlaces(shop.get(cancel(2))).toShip).toEqual([1])
})

test('until the upgrade is finalized, a credit can’t name the unit at the counter', () => {
  const { shop, order } = collectOneOfTwo()
  const rows = shop.voter.shop
  rows.setClusterLevel({ ...rows.clusterLevel()!, level: 4 })
  for (const to of ['refunded', 'credited'] as const)
    expect(() => shop.change(order, { to, lines, isUncollected: true })).toThrow('upgrade is finalized')
})

test('a unit can be requested again if an earlier release has taken a canceled shipment for its refund', () => {
  const { shop, order, request } = collectOneOfTwo()
  request()
  const stored = (shop.voter.shop as unknown as WithdrawalRows).withdrawals.get(id)!
  shop.run({ kind: 'withdrawal.update', id, isResolved: true, periodDays: 14 })
  const entry = getRevision(shop.get(order))
  shop.change(order, { to: 'shipment-cancelled', shipmentNumber: 1 }, 'shipped')
  shop.run({ kind: 'order.collect', order })
  const items = stored.return!.items.map((item) => ({ ...item, credits: [{ entry, quantity: 1 }] }))
  const completed = { ...stored, resolvedAt: stored.receivedAt, return: { items } }
  expect(countOffered(shop.get(order), [completed], 30, Date.parse(stored.receivedAt))).toEqual([2])
})
