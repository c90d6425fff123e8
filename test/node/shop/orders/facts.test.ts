/** What has happened can be recorded in every state, and a mistake can be reversed. */

import { describe, expect, test } from 'vitest'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { putInReview } from '#node/shop/orders/ledger/holds.ts'
import { countUnshipped } from '#node/shop/orders/shipments/fulfillment.ts'
import { shippingRate } from '#test/fixtures/checkout.ts'
import { buyer, buyerContact } from '#test/fixtures/invoices.ts'
import { LedgerShop } from '#test/fixtures/ledger-shop.ts'
import { replace, user, variant } from '#test/fixtures/stores.ts'
import { dayMs } from '#util/durations.ts'
import type { OrderId } from '#util/ids.ts'

const hasLeft: OrderChange = { to: 'shipped', hasLeft: true }
const unit = (line: number) => ({ line, quantity: 1 })

function listUnresolved({ voter }: LedgerShop): OrderId[] {
  return voter.shop.orders.page({ open: 'unresolved', limit: 10 }).items.map(({ id }) => id)
}

/** Lets days pass, and returns the order's status after the primary has tried to expire it. */
function expireAfter(shop: LedgerShop, order: OrderId, days: number): string {
  shop.voter.extraTimeMs += days * dayMs
  shop.run({ kind: 'order.expire', order })
  return shop.get(order).status
}

describe('parcels', () => {
  test('if a shopper cancels an order that is being packed, the order is put on hold and keeps its stock until staff decide', () => {
    const shop = new LedgerShop()
    const [declined, shipped, cancelled] = [1, 2, 3].map(() => shop.place({ mug: 1 })) as [
      OrderId,
      OrderId,
      OrderId,
    ]
    const orders = [declined, shipped, cancelled]
    shop.run({ kind: 'order.pack', orders })
    for (const order of orders) shop.run({ kind: 'order.transition', order, to: 'cancelled', user })
    expect(shop.get(shipped).holds).toEqual(['cancellation-requested'])
    expect(shop.stock('mug')).toBe(7)
    expect(() => shop.change(shipped, 'shipped')).toThrow('on hold')
    shop.run({ kind: 'order.release-hold', order: declined, hold: 'cancellation-requested' })
    shop.change(shipped, { to: 'shipped', ignoreHolds: true })
    shop.change(cancelled, 'cancelled')
    expect(orders.map((id) => [shop.get(id).status, ...(shop.get(id).holds ?? [])])).toEqual([
      ['placed'],
      ['shipped'],
      ['cancelled'],
    ])
  })

  test('recording a parcel that has already left reopens a canceled order, even if it was refunded and its stock was sold again', () => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ mug: 1 }), 'paid', 'cancelled', 'refunded')
    shop.create({ mug: 10 })
    expect(() => shop.change(id, 'shipped')).toThrow("can't become shipped")
    for (const _ of [1, 2]) shop.change(id, { ...hasLeft, reference: 'parcel' })
    expect(shop.get(id).status).toBe('shipped')
    expect(shop.balance(id)).toBe(1_680)
    expect(shop.stock('mug')).toBe(-1)
    expect(shop.sumDocuments(id)).toEqual({ 19: 1_680 })
  })

  test('a parcel that left with credited units is flagged as overshipped, until the units come back or staff release the hold', () => {
    const shop = new LedgerShop()
    const ended = shop.change(shop.create({ mug: 1 }), 'paid', 'refunded', hasLeft)
    const open = shop.change(shop.create({ vase: 2 }), { to: 'credited', lines: [{ line: 0, quantity: 1 }] })
    shop.change(open, { ...hasLeft, lines: [{ line: 0, quantity: 2 }] })
    expect(shop.get(ended).status).toBe('refunded')
    expect(shop.get(open).status).toBe('shipped')
    expect(shop.stock('mug')).toBe(9)
    expect(shop.stock('vase')).toBe(8)
    expect(listUnresolved(shop)).toEqual([open, ended])
    shop.change(ended, { to: 'shipment-cancelled', shipmentNumber: 1 })
    shop.run({ kind: 'order.release-hold', order: open, hold: 'overshipped' })
    expect(listUnresolved(shop)).toEqual([])
    expect(shop.get(ended).status).toBe('refunded')
    expect(shop.stock('mug')).toBe(10)
  })

  test('if only the overshipped units of a parcel come back, its other units stay shipped', () => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ vase: 1, mug: 1 }), 'paid', { to: 'refunded', lines: [unit(1)] })
    shop.change(id, { ...hasLeft, lines: [unit(0), unit(1)] })
    for (const _ of [1, 2])
      shop.change(id, { to: 'shipment-cancelled', shipmentNumber: 1, onlyOvershipped: true })
    const { status, holds, history } = shop.get(id)
    expect(status).toBe('shipped')
    expect(holds).toBeUndefined()
    expect(history.length).toBe(6)
    expect(shop.stock('vase')).toBe(9)
    expect(shop.stock('mug')).toBe(10)
  })

  test('a parcel that has left is flagged as overshipped if its units were refunded, or removed by an edit', () => {
    const shop = new LedgerShop()
    const refunded = shop.change(
      shop.create({ book: 1 }),
      'paid',
      { to: 'refunded', lines: [unit(0)] },
      hasLeft,
    )
    const edited = shop.create({ vase: 1, mug: 1 })
    shop.run({ kind: 'order.pack', orders: [edited] })
    shop.edit(edited, { vase: 1 }, { ignorePacking: true })
    shop.change(edited, { ...hasLeft, lines: [unit(0), unit(1)] })
    for (const id of [refunded, edited]) expect(shop.get(id).holds).toContain('overshipped')
    expect(shop.stock('book')).toBe(9)
    expect(shop.stock('mug')).toBe(9)
  })

  test('recording a parcel that has already left does not reopen an order whose customer was erased', () => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ mug: 2 }), 'cancelled')
    shop.run({ kind: 'orders.erase', orders: [id] })
    shop.change(id, { ...hasLeft, lines: [unit(0)], shipment: { tracking: '1Z' } })
    const { status, holds, erasure } = shop.get(id)
    expect(status).toBe('cancelled')
    expect(holds).toEqual(['overshipped'])
    expect(erasure, 'the parcel’s tracking is erased when the order closes').toBe('pending')
    expect(shop.stock('mug')).toBe(9)
  })
})

describe('payments', () => {
  test('voiding a payment that never arrived reissues the invoice as unpaid, and lets the order expire again', () => {
    const shop = new LedgerShop()
    const payment = { to: 'paid', reference: 'a' } as const
    const id = shop.change(shop.create({ mug: 1 }), payment)
    for (const _ of [1, 2]) shop.change(id, { to: 'payment-voided', reference: 'a' })
    expect(shop.get(id).status).toBe('placed')
    expect(shop.get(id).payment).toBeUndefined()
    expect(shop.balance(id)).toBe(1_680)
    expect(shop.listDocuments(id).at(-1)).toMatchObject({ kind: 'invoice', paidAt: null, amountDue: 1_680 })
    // A late retry must not record it again.
    expect(() => shop.change(id, payment)).toThrow('was voided')
    expect(expireAfter(shop, id, 8)).toBe('cancelled')
    shop.change(id, { ...payment, revision: shop.get(id).history.length })
    expect(shop.balance(id)).toBe(-1_680)
  })

  test('a refunded payment can be voided only after its refund is voided', () => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ mug: 1 }), { to: 'paid', reference: 'a' }, 'shipped')
    shop.change(id, { to: 'refunded', amount: 100, reference: 'b' })
    const voiding = { to: 'payment-voided', reference: 'a' } as const
    expect(() => shop.change(id, voiding)).toThrow('was refunded')
    shop.change(id, { to: 'refund-voided', reference: 'b', keepsCredit: true }, voiding)
    expect(shop.balance(id)).toBe(1_580)
  })

  test('a refund plus a chargeback leaves a debt, and writing it off has no effect once the chargeback is voided', () => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ mug: 1 }), 'paid', 'refunded', {
      to: 'charged-back',
      reference: 'a',
    })
    expect(shop.get(id).payment).toBe('repayment-due')
    expect(shop.balance(id)).toBe(1_680)
    expect(listUnresolved(shop)).toEqual([id])
    expect(() => shop.change(id, 'charged-back')).toThrow('at most 0')
    shop.change(id, 'written-off', 'written-off')
    expect(shop.get(id).payment).toBe('written-off')
    expect(shop.balance(id)).toBe(0)
    expect(listUnresolved(shop)).toEqual([])
    shop.change(id, { to: 'refund-voided', reference: 'a' })
    expect(shop.get(id).payment).toBe('refunded')
    expect(shop.balance(id)).toBe(0)
  })
})

describe('voiding a credit', () => {
  const voidRefund = { to: 'refund-voided', reference: 'b' } as const

  test('voiding a mistaken refund also voids its credit, and the invoice is reissued', () => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ vase: 1 }), 'paid', 'shipped')
    shop.change(id, { to: 'refunded', amount: 9_000, reference: 'b' }, voidRefund, {
      to: 'refunded',
      amount: 900,
    })
    expect(shop.balance(id)).toBe(0)
    expect(shop.sumDocuments(id)).toEqual({ 19: 9_590 })
  })

  test('voiding a full refund of the wrong order restores that order with its stock, its discount code and an invoice', () => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ vase: 1 }, { discountCode: 'TEN' }), 'paid')
    shop.change(id, { to: 'refunded', reference: 'b' }, voidRefund)
    expect(shop.get(id).status).toBe('paid')
    expect(shop.stock('vase')).toBe(9)
    expect(shop.sumDocuments(id)).toEqual({ 19: 9_490 })
    expect(shop.voter.shop.discounts.get('TEN')!.uses).toBe(1)
  })

  test.for([3_000, 10_490])(
    'if staff and Stripe both record a refund of %i, voiding the staff’s entry leaves it counted once',
    (amount) => {
      const shop = new LedgerShop()
      const order = shop.create({ vase: 1 })
      const session = {
        gateway: 'stripe',
        provider: 'Stripe',
        id: 'cs_1',
        amount: 10_490,
        isLive: false,
        status: 'paid',
        payment: 'pi_1',
      } as const
      shop.run({ kind: 'payment.session', order, session })
      shop.change(order, 'shipped', { to: 'refunded', amount, reference: 'b' })
      const refund = { id: 're_1', token: null, amount, status: 'succeeded', failure: null } as const
      shop.run({ kind: 'payment.refunds', order, payment: 'pi_1', refunds: [refund] })
      shop.change(order, voidRefund)
      expect(shop.balance(order)).toBe(0)
      expect(shop.sumDocuments(order)).toEqual({ 19: 10_490 - amount })
    },
  )

  test('voiding the refund of an unshipped item makes it due to ship again, which needs its stock unless staff override that', () => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ mug: 1, vase: 1 }), 'paid', { to: 'shipped', lines: [unit(0)] })
    shop.change(id, { to: 'refunded', lines: [unit(1)], reference: 'b' })
    shop.create({ vase: 10 })
    expect(() => shop.change(id, voidRefund)).toThrow('fewer are in stock')
    shop.change(id, { ...voidRefund, ignoreLimits: true })
    expect(shop.get(id).status).toBe('paid')
    expect(countUnshipped(shop.get(id))).toEqual([0, 1])
    expect(shop.stock('vase')).toBe(-1)
    expect(shop.get(shop.change(id, 'shipped')).status).toBe('shipped')
    expect(shop.balance(id)).toBe(0)
  })

  test('a refund can’t be voided while its units are overshipped, because they would ship twice', () => {
    const shop = new LedgerShop()
    const refund = { to: 'refunded', amount: 10_490, reference: 'b' } as const
    const id = shop.change(shop.create({ vase: 1 }), 'paid', refund, hasLeft)
    expect(() => shop.change(id, voidRefund)).toThrow('restock the overshipped')
    shop.change(id, { to: 'shipment-cancelled', shipmentNumber: 1 }, voidRefund, 'shipped')
    expect(shop.get(id).status).toBe('shipped')
    expect(shop.balance(id)).toBe(0)
    expect(shop.stock('vase')).toBe(9)
  })

  test('voiding a refund also voids its credit if the order has had a chargeback since', () => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ vase: 1 }), 'paid', 'shipped')
    shop.change(id, { to: 'refunded', amount: 3_000, reference: 'b' }, 'charged-back', voidRefund)
    expect(shop.balance(id)).toBe(10_490)
  })

  test('voiding a credit twice has no further effect, and a credit can’t be voided if a later change depends on it', () => {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ vase: 1 }), 'shipped', { to: 'credited', amount: 10_490 })
    for (const _ of [1, 2]) shop.change(id, { to: 'voided', entry: 3 })
    const unpaid = shop.voter.shop.orders.page({ open: 'shipped-unpaid', limit: 10 }).items
    expect(shop.balance(id)).toBe(10_490)
    expect(unpaid.length).toBe(1)
    shop.change(id, { to: 'credited', amount: 3_000 }, { to: 'credited', lines: [unit(0)] })
    expect(() => shop.change(id, { to: 'voided', entry: 5 })).toThrow('a later change of the order depends')
  })
})

describe('writing off a debt', () => {
  /** Ships two vases of which only $100 are paid, and writes off the other $104.90. */
  function writeOff() {
    const shop = new LedgerShop()
    const id = shop.change(shop.create({ vase: 2 }), { to: 'paid', amount: 10_000 }, 'shipped', 'written-off')
    return { shop, id }
  }

  test('returning an item that is worth less than the written-off debt makes no refund due', () => {
    const { shop, id } = writeOff()
    expect(() => shop.change(id, { to: 'refunded', lines: [unit(0)] })).toThrow('no refund is due')
  })

  test('voiding a write-off makes the debt due again', () => {
    const { shop, id } = writeOff()
    shop.change(id, { to: 'voided', entry: 4 })
    expect(shop.balance(id)).toBe(10_490)
  })

  test('voiding a credit gives the write-off back what that credit had covered', () => {
    const { shop, id } = writeOff()
    shop.change(id, { to: 'credited', amount: 3_000 }, { to: 'voided', entry: 5 })
    expect(shop.balance(id)).toBe(0)
  })

  test('undoing an exchange leaves the debt written off', () => {
    const { shop, id } = writeOff()
    shop.change(shop.exchange(id, { mug: 1 }), { to: 'cancelled', voidsReturn: true })
    expect(shop.balance(id)).toBe(0)
  })

  test('a write-off that a late payment has replaced does not cover a later chargeback', () => {
    const { shop, id } = writeOff()
    shop.change(id, { to: 'voided', entry: 4 })
    shop.change(id, 'written-off', { to: 'paid', amount: 10_490 }, { to: 'charged-back', amount: 10_490 })
    expect(shop.balance(id)).toBe(10_490)
  })
})

test('a parcel with credited goods is recorded although the order’s download has completed the order', () => {
  const shop = new LedgerShop()
  shop.voter.change(replace('ebook', { variants: [{ ...variant('ebook'), requiresShipping: false }] }))
  const id = shop.change(shop.create({ mug: 1, ebook: 1 }), 'paid', { to: 'refunded', lines: [unit(0)] })
  expect(shop.get(id).status).toBe('shipped')
  shop.change(id, { to: 'shipped', lines: [unit(0)], hasLeft: true })
  expect(shop.get(id).holds).toEqual(['overshipped'])
  expect(shop.stock('mug')).toBe(9)
})

test('undoing an exchange waits for the upgrade if the old shape can’t put its unit back on the counter', () => {
  const counter = shippingRate('Counter', 0, { countries: ['DE'], pickup: { instructions: '' } })
  const shop = new LedgerShop({ shippingRates: [counter] })
  shop.voter.shop.setClusterLevel({ ...shop.voter.shop.clusterLevel()!, level: 4 })
  const order = shop.change(shop.create({ S: 1, mug: 1 }), 'paid', 'shipped')
  const exchange = shop.exchange(order, { M: 1 })
  shop.run({ kind: 'order.collect', order })
  const undo = () => shop.change(exchange, { to: 'cancelled', voidsReturn: true })
  expect(undo).toThrow('once the upgrade is finalized')
  shop.run({ kind: 'upgrade.finalize', level: 5 })
  undo()
  expect(shop.get(order).awaitsPickup).toBe(true)
})

test('an order that is canceled and reopened during the review after a restore keeps its original invoice', () => {
  const shop = new LedgerShop()
  const order = shop.change(shop.create({ vase: 1 }), 'paid')
  shop.voter.shop.orders.rewrite(putInReview(shop.get(order)), null)
  shop.change(order, 'cancelled', 'reopened')
  shop.run({ kind: 'order.release', order, issueDocuments: true, notify: false })
  expect(shop.listDocuments(order).map(({ total }) => total)).toEqual([10_490])
})

test('an erased customer’s contact stays on a disputed order until staff end the dispute’s hold', () => {
  const shop = new LedgerShop()
  const order = shop.change(shop.create({ mug: 1 }), 'paid', 'shipped')
  const dispute = { id: 'dp_1', payment: 'pi_1', amount: 1_680, reason: '' }
  shop.run({ kind: 'payment.disputes', order, disputes: [{ ...dispute, status: 'open' }] })
  shop.run({ kind: 'orders.erase', orders: [order] })
  shop.run({ kind: 'payment.disputes', order, disputes: [{ ...dispute, status: 'lost' }] })
  expect(shop.get(order).contact).toEqual(buyerContact)
  expect(listUnresolved(shop)).toEqual([order])
  shop.run({ kind: 'order.release-hold', order, hold: 'disputed' })
  expect(shop.get(order).contact).toBeUndefined()
  expect(listUnresolved(shop)).toEqual([])
})

test('a credit note has the same buyer as its invoice, even if the order’s contact was corrected since', () => {
  const shop = new LedgerShop()
  const order = shop.change(shop.create({ mug: 1 }), 'paid')
  shop.run({ kind: 'order.correct', order, contact: { ...buyerContact, name: 'Erika Gabler' } })
  shop.change(order, 'refunded')
  expect(shop.listDocuments(order)).toMatchObject([{ buyer }, { buyer }])
})

test('an order that is paid on delivery expires, unless staff confirm, edit or ship it', () => {
  const shop = new LedgerShop()
  const [left, packed, confirmed, edited, shipped] = [1, 2, 3, 4, 5].map(() => shop.place({ mug: 1 }))
  shop.run({ kind: 'order.confirm', order: confirmed! })
  shop.edit(edited!, { mug: 2 })
  shop.change(shipped!, 'shipped')
  expect(expireAfter(shop, left!, 6)).toBe('placed')
  // Packing restarts an order’s deadline once, because its parcel may be about to leave.
  shop.run({ kind: 'order.pack', orders: [packed!] })
  expect(expireAfter(shop, left!, 2)).toBe('cancelled')
  expect(expireAfter(shop, packed!, 0)).toBe('placed')
  shop.run({ kind: 'order.pack', orders: [packed!] })
  const statuses = [packed, confirmed, edited, shipped].map((id, index) =>
    expireAfter(shop, id!, index === 0 ? 6 : 0),
  )
  expect(statuses).toEqual(['cancelled', 'placed', 'placed', 'shipped'])
  expect(shop.stock('mug')).toBe(6)
})
