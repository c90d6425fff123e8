/** Reading a history as events, and the kinds that entries of the old shape get. */

import { describe, expect, test } from 'vitest'
import type { EntryKind } from '#node/shop/orders/ledger/entry.ts'
import { getLatest, listEvents } from '#node/shop/orders/ledger/events.ts'
import type { OldEntry } from '#node/shop/orders/ledger/old-shape/schema.ts'
import { LedgerShop } from '#test/fixtures/ledger-shop.ts'
import { orderId } from '#test/fixtures/stores.ts'

type Entry = Partial<OldEntry> & Pick<OldEntry, 'status'>

const toHistory = (...entries: Entry[]) => ({
  history: entries.map((entry): OldEntry => ({ at: '', by: 'admin', ...entry })),
})
const exchange = { order: orderId(1), number: '1001' }
const oneUnit = [{ line: 0, quantity: 1 }]

test.for<[EntryKind, Entry]>([
  ['refunded', { status: 'refunded' }],
  ['charged-back', { status: 'refunded', isChargeback: true }],
  ['offset', { status: 'refunded', amount: 1, exchange }],
  ['offset', { status: 'paid', amount: 1, exchange }],
  ['refund-failed', { status: 'refund-failed', by: 'system', wasPending: true }],
  ['refund-withdrawn', { status: 'refund-failed', wasPending: true }],
  ['refund-reversed', { status: 'refund-failed', by: 'system' }],
  ['refund-voided', { status: 'refund-failed' }],
  ['chargeback-reversed', { status: 'refund-failed', by: 'system', isChargeback: true }],
  ['chargeback-voided', { status: 'refund-failed', isChargeback: true }],
  ['cancelled', { status: 'cancelled', by: 'user' }],
  ['expired', { status: 'cancelled', by: 'system' }],
  ['edited', { status: 'edited' }],
  ['repriced', { status: 'edited', by: 'system' }],
  ['shipped', { status: 'shipped', lines: oneUnit }],
  ['completed', { status: 'shipped' }],
  ['shipment-cancelled', { status: 'shipment-cancelled', shipment: 1 }],
  ['overshipment-restocked', { status: 'shipment-cancelled', shipment: 1, overshipped: oneUnit }],
  ['contact-changed', { status: 'changed' }],
  ['tracking-changed', { status: 'changed', shipment: 1 }],
  ['method-changed', { status: 'changed', paymentMethod: 'online' }],
])('the event %s is decoded from the entry %j', ([kind, entry]) => {
  expect(getLatest(toHistory(entry)).kind).toBe(kind)
})

test('an event does not have the flags from which its kind was decoded', () => {
  const event = getLatest(toHistory({ status: 'refunded', amount: 5, isChargeback: true }))
  expect(event).toEqual({ kind: 'charged-back', amount: 5, at: '', by: 'admin', index: 0, isVoided: false })
})

describe('the outcome of a pending refund', () => {
  const request = (reference: string, amount = 1_000): Entry => ({
    status: 'refund-requested',
    reference,
    amount,
  })
  const outcome: Entry = {
    status: 'refunded',
    by: 'system',
    reference: 're_1',
    amount: 1_000,
    wasPending: true,
  }

  test('links to the request that it names, even if it pays only a part of that request', () => {
    const event = getLatest(toHistory(request('a', 1_500), request('b'), { ...outcome, request: 0 }))
    expect(event).toMatchObject({ request: { reference: 'a' } })
  })

  test('links to the request with its reference, if the refund began at the gateway', () => {
    const event = getLatest(toHistory(request('a'), request('re_1'), request('b'), outcome))
    expect(event).toMatchObject({ request: { index: 1 } })
  })

  test('links to the only open request of its amount, if an older release has stored it', () => {
    const order = toHistory(request('a'), outcome, request('b'), request('c', 300), outcome)
    expect(getLatest(order)).toMatchObject({ request: { reference: 'b' } })
  })

  test('links to no request if it names none, and two open requests have its amount', () => {
    expect(getLatest(toHistory(request('a'), request('b'), outcome))).toHaveProperty('request', undefined)
  })
})

describe('a void', () => {
  test('links to the latest payment with its reference', () => {
    const paid: Entry = { status: 'paid', reference: 'a', amount: 5 }
    const voided: Entry = { ...paid, status: 'payment-voided' }
    const order = toHistory(paid, voided, paid, { ...paid, reference: 'b' }, voided)
    expect(getLatest(order)).toMatchObject({ reverses: { index: 2 } })
  })

  test('of an exchange’s return links to the exchange, and voids the arrival of its items too', () => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ S: 1 }), 'paid', 'shipped')
    shop.create({ M: 1 }, { exchange: { order: id, lines: oneUnit } })
    shop.change(id, 'return-received', { to: 'voided', entry: 4 })
    const events = listEvents(shop.get(id))
    const voided = events.filter(({ isVoided }) => isVoided)
    expect(voided.map(({ kind }) => kind)).toEqual(['exchanged', 'return-received'])
    expect(events.find(({ kind }) => kind === 'return-voided')).toMatchObject({ voids: { index: 4 } })
  })

  test('reverses only one of a refund and a chargeback that have the same reference', () => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ vase: 1 }), 'paid', 'shipped')
    const voiding = { to: 'refund-voided', reference: 'x' } as const
    shop.change(id, { to: 'refunded', reference: 'x', amount: 100 })
    shop.change(id, { to: 'charged-back', reference: 'x', amount: 200 }, voiding)
    expect(shop.balance(id)).toBe(200)
    shop.change(id, { ...voiding, revision: shop.get(id).history.length })
    expect(shop.balance(id)).toBe(0)
  })
})

test('a withdrawn refund is stored with its request', () => {
  const shop = new LedgerShop()
  const order = shop.create({ vase: 1 })
  const session = { id: 'cs', gateway: 'stripe', provider: 'Stripe', isLive: false, payment: 'pi' }
  shop.run({ kind: 'payment.session', order, session: { ...session, status: 'paid', amount: 100 } })
  shop.run({ kind: 'payment.refund', order, reference: 'a', amount: 100 })
  shop.run({ kind: 'payment.refund-withdraw', order, by: 'Zoë' })
  expect(shop.get(order).history.at(-1)).toHaveProperty('request', 3)
  expect(getLatest(shop.get(order))).toMatchObject({
    kind: 'refund-withdrawn',
    request: { reference: 'a' },
  })
})
