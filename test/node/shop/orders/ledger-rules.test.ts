/** Single rules of the ledger that the random histories of `ledger.test.ts` don't reach or don't check. */

import { describe, expect, test } from 'vitest'
import { isExchanged } from '#node/shop/orders/ledger/exchanges.ts'
import { findReasonToKeep } from '#node/shop/orders/ledger/lifecycle.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import { alignTax } from '#node/shop/orders/ledger/repricing.ts'
import { listAgreed, listHeld, sumGiven } from '#node/shop/orders/ledger/shared-code.ts'
import { changesMax } from '#node/shop/orders/ledger/state-machine.ts'
import { taxRate } from '#test/fixtures/checkout.ts'
import { buyerContact } from '#test/fixtures/invoices.ts'
import { LedgerShop } from '#test/fixtures/ledger-shop.ts'

const oneUnit = [{ line: 0, quantity: 1 }]

test('a cancellation that voids a return is refused for an order that is no exchange', () => {
  const shop = new LedgerShop()
  const order = shop.create({ mug: 1 })
  const { result } = shop.voter.run({ kind: 'order.transition', order, to: 'cancelled', voidsReturn: true })
  expect(result).toMatchObject({ ok: false, data: { errors: [{ path: 'voidsReturn' }] } })
})

test('an order can’t be deleted while its payment is processing, or once it has shipped', () => {
  const shop = new LedgerShop()
  const id = shop.create({ mug: 1 })
  expect(findReasonToKeep(shop.get(id))).toBeNull()
  expect(findReasonToKeep({ ...shop.get(id), isPaymentProcessing: true })).toBe('it has a payment')
  expect(findReasonToKeep(shop.get(shop.change(id, 'shipped')))).toBe('it has shipped')
})

test('a late retry of a voided credit is refused, unless it has the order’s current revision', () => {
  const shop = new LedgerShop()
  const credit = { to: 'credited', amount: 100, reference: 'goodwill' } as const
  const id = shop.create({ mug: 1 })
  const entry = shop.get(id).history.length
  shop.change(id, credit, { to: 'voided', entry })
  expect(() => shop.change(id, credit)).toThrow('this reference was voided')
  shop.change(id, { ...credit, revision: entry + 2 })
  expect(shop.balance(id)).toBe(shop.get(id).total - 100)
})

test('a parcel that has left is recorded even if the order has reached its limit of changes', () => {
  const shop = new LedgerShop()
  const id = shop.create({ mug: 1 })
  while (shop.get(id).history.length < changesMax) shop.change(id, { to: 'credited', amount: 1 })
  const parcel = { to: 'shipped', lines: oneUnit } as const
  expect(() => shop.change(id, parcel)).toThrow('at most 100 changes')
  expect(shop.get(shop.change(id, { ...parcel, hasLeft: true })).status).toBe('shipped')
})

test('an open order is held once all its items are credited, even if its shipping is not', () => {
  const shop = new LedgerShop()
  const id = shop.change(shop.create({ mug: 1 }), { to: 'credited', lines: oneUnit })
  expect(shop.get(id)).toMatchObject({ status: 'placed', holds: ['credited'] })
})

test('an order counts as exchanged if an exchange has taken all its money, and not if a refund has', () => {
  const shop = new LedgerShop({ shippingRates: [] })
  const sell = () => shop.change(shop.create({ S: 1 }), 'paid', 'shipped')
  const exchanged = sell()
  shop.exchange(exchanged, { M: 1 })
  expect(isExchanged(shop.get(exchanged))).toBe(true)
  expect(isExchanged(shop.get(shop.change(sell(), 'refunded')))).toBe(false)
})

test('an address can be corrected to a region whose single tax has another name, but the same rate', () => {
  const named = taxRate('CA', '13', { region: 'ON', parts: [{ name: 'HST', rate: '13' }] })
  const shop = new LedgerShop({ taxRates: [taxRate('CA', '13'), named] })
  const contact = { ...buyerContact, country: 'CA', region: 'ON', postalCode: 'K1A 0B1' }
  const order = shop.create({ mug: 1 }, { contact })
  shop.run({ kind: 'order.correct', order, contact: { ...contact, region: 'NB', postalCode: 'E3B 1A1' } })
  expect(shop.get(order).contact?.region).toBe('NB')
})

test('a difference in rounding is left as it is if no order has tax that could absorb it', () => {
  const shop = new LedgerShop({ pricesIncludeTax: false, taxRates: [] })
  const order = shop.get(shop.create({ mug: 1 }))
  const after = [{ ...order, total: order.total + 1 }]
  expect(alignTax(() => order, [order], after, [order])).toEqual(after)
})

describe('a discount code that an order shares with its exchanges', () => {
  test('no longer covers units whose refund is still pending at a gateway', () => {
    const shop = new LedgerShop()
    const id = shop.create({ S: 2 }, { discountCode: 'TEN' })
    const order = shop.get(shop.change(id, 'paid', 'shipped', { to: 'refunded', lines: oneUnit }))
    const history = publishHistory(order).with(-1, {
      ...publishHistory(order).at(-1)!,
      status: 'refund-requested',
    })
    const pending = { ...order, history }
    expect(listAgreed(() => pending, pending)).toMatchObject([{ quantity: 1, given: 500 }])
  })

  test('is cut back only to its amount if a voided credit would make the shares exceed that amount', () => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ vase: 1, mug: 3 }, { discountCode: 'TEN' }), 'paid', 'shipped')
    shop.change(id, { to: 'credited', lines: [{ line: 1, quantity: 2 }] })
    const entry = shop.get(id).history.length
    shop.change(id, { to: 'credited', lines: oneUnit })
    const exchange = shop.exchange(id, { mug: 2 }, 1)
    shop.change(id, { to: 'voided', entry })
    expect(sumGiven([id, exchange].flatMap((one) => listHeld(shop.get(one))))).toBe(1_000)
  })
})
