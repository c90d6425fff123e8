/**
 * Adds up an order's status and balance from its entries' effects. A **credit** lowers what the customer owes,
 * and a **refund** pays money back. For example, crediting a returned $30 shirt of a paid order makes the
 * balance −$30, and the refund brings it back to 0.
 */

import { sum } from 'es-toolkit/math'
import type { OrderPayment } from '#node/shop/orders/order.ts'
import type { OrderStatus } from '#node/shop/orders/parts.ts'
import { addMoney, createSums } from './effects.ts'
import { listEventsOf, listEvents, findLatest } from './events.ts'
import { listEntries, type HasHistory, type LedgerOrder } from './history.ts'

/** An order's money, in minor units. */
export type Ledger = {
  readonly status: OrderStatus
  /**
   * The sum of the payments that were not voided. Like `refunded`, it includes offsets, which only move money
   * between an order and its exchanges. `getCashLedger` leaves those out.
   */
  readonly paid: number
  readonly refunded: number
  /**
   * Refunds that were requested at a gateway and have no outcome yet. This money can't be refunded again, but
   * `balance` does not include it yet.
   */
  readonly refunding: number
  readonly credited: number
  /**
   * The debt that the shop has written off. A later payment reduces it: after a $30 write-off and a late $10
   * payment, it is $20.
   */
  readonly writtenOff: number
  /**
   * total − credited − paid + refunded − writtenOff. Above 0 the shopper owes money, and below 0 the shop.
   */
  readonly balance: number
  /**
   * The number of payments of 0 that were not refunded. Only a free order has such payments. They are
   * counted, because they don't show in any sum.
   */
  readonly zeroPayments: number
}

/** The ledger after the entry at `index`, with the status `before` that entry. */
type Step = Ledger & { readonly index: number; readonly before: OrderStatus }

/**
 * Returns the index of the last edit that replaced the order's lines, or 0. Only from there on do the
 * entries' line indexes refer to the current `lines`.
 */
export function findFirstCurrent(order: HasHistory): number {
  return Math.max(
    0,
    listEvents(order).findLastIndex((event) => 'replacesLines' in event),
  )
}

/** Returns whether an order with this status has yet to ship. */
export function isOpenStatus(status: OrderStatus): boolean {
  return status === 'placed' || status === 'paid'
}

/**
 * Returns whether an order with this status counts as a sale: it was placed, and is neither canceled nor
 * refunded.
 */
export function isSale(status: OrderStatus): boolean {
  return isOpenStatus(status) || status === 'shipped'
}

/**
 * Returns whether a change of status cancels or refunds an order that has not fully shipped. Its unshipped
 * units are then released.
 */
export function isAborted(before: OrderStatus, after: OrderStatus): boolean {
  return isOpenStatus(before) && (after === 'cancelled' || after === 'refunded')
}

function addUp(order: LedgerOrder): Step[] {
  const entries = listEntries(order)
  const totals = [
    ...entries.flatMap((entry) => ('previous' in entry ? entry.previous.total : [])),
    order.total,
  ]
  const sums = createSums()
  let status: OrderStatus = 'pending'
  return entries.map((entry, index) => {
    const before = status
    if ('previous' in entry) totals.shift()
    status = entry.effects?.status ?? before
    addMoney(sums, entry.effects)
    const balance = totals[0]! - sums.credited - sums.paid + sums.refunded - sums.writtenOff
    return { index, before, status, ...sums, balance }
  })
}

/** The steps of each order that is still in memory. A change copies an order, and never mutates it. */
const added = new WeakMap<LedgerOrder, readonly Step[]>()

/** Returns an order's ledger after each of its entries. No later entry changes an earlier step. */
export function listSteps(order: LedgerOrder): readonly Step[] {
  return added.getOrInsertComputed(order, addUp)
}

/** Returns what was paid, refunded and credited, and what is owed. */
export function getLedger(order: LedgerOrder): Ledger {
  const { index: _index, before: _before, ...ledger } = listSteps(order).at(-1)!
  return ledger
}

/**
 * Returns the step that has made a canceled or refunded order no longer a sale. Returns undefined for a sale, and
 * for an order that was never placed.
 */
export function findEnd(order: LedgerOrder): Step | undefined {
  const last = listSteps(order).findLast(({ before }) => isSale(before))
  return last && !isSale(getLedger(order).status) ? last : undefined
}

/**
 * Returns the step that has canceled or refunded an order before it fully shipped, and so has credited all that
 * remained. It counts for as long as the order is no sale, or has units that it has canceled.
 */
export function findAbort(order: LedgerOrder): Step | undefined {
  const step = listSteps(order).findLast(({ before, status }) => isAborted(before, status))
  if (step === undefined || step === findEnd(order)) return step
  return sum(listEntries(order).flatMap(({ effects }) => effects?.units?.cancelled ?? [])) > 0
    ? step
    : undefined
}

/** Returns the event that has canceled an order, or by which it has expired, unless the order was reopened since. */
export function findCancellation(order: HasHistory) {
  const last = findLatest(order, 'cancelled', 'expired', 'reopened')
  return last?.kind === 'reopened' ? undefined : last
}

/**
 * Returns the ledger as it will be once the requested refunds have succeeded. New refunds are planned against
 * it.
 */
export function getExpectedLedger(order: LedgerOrder): Ledger {
  const ledger = getLedger(order)
  const { refunded, refunding, balance } = ledger
  return { ...ledger, refunded: refunded + refunding, refunding: 0, balance: balance + refunding }
}

/**
 * Returns the ledger with only the money that really moved, as on a bank statement. Offsets between an order
 * and its exchanges are taken out of `paid` and `refunded`, and are returned in `offset`. That is negative if
 * the order gave more than it received.
 */
export function getCashLedger(order: LedgerOrder, ledger = getLedger(order)): Ledger & { offset: number } {
  let received = 0
  let given = 0
  for (const { kind, amount = 0 } of listEventsOf(order, 'offset', 'exchanged'))
    if (kind === 'offset' && amount > 0) received += amount
    else given += Math.abs(amount)
  const { paid, refunded } = ledger
  return { ...ledger, paid: paid - received, refunded: refunded - given, offset: received - given }
}

/** Returns an order's payments, including voided ones and the offsets that the order has received. */
export function listPayments(order: HasHistory) {
  return listEventsOf(order, 'paid', 'offset').filter(({ amount }) => amount >= 0)
}

/**
 * Returns whether a payment of 0 settles a free order. That ends if the shop pays out more than it has
 * received, for example if a payment by mistake is both refunded and charged back.
 */
export function isPaidWithZero({ zeroPayments, paid, refunded }: Ledger): boolean {
  return zeroPayments > 0 && paid >= refunded
}

/**
 * Returns the payment state that a ledger implies, or undefined if the shop holds no money and has refunded
 * none.
 */
export function toPaymentState(ledger: Ledger): OrderPayment | undefined {
  const { status, paid, refunded, credited, writtenOff, balance, zeroPayments } = ledger
  if (balance < 0) return 'refund-due'
  if (isPaidWithZero(ledger)) return zeroPayments > (isSale(status) ? 1 : 0) ? 'refund-due' : 'paid'
  if (writtenOff > 0 && balance === 0) return 'written-off'
  if (paid < refunded && !isSale(status)) return 'repayment-due'
  if (paid <= refunded)
    return balance === 0 && (refunded > 0 || status === 'refunded') ? 'refunded' : undefined
  if (balance > 0) return 'partially-paid'
  return refunded > 0 && credited > 0 ? 'partially-refunded' : 'paid'
}

/** Returns what the shopper still has to pay for a placed or shipped order, and otherwise 0. */
export function getAmountDue(order: LedgerOrder): number {
  const { status, balance } = getLedger(order)
  return status === 'placed' || status === 'shipped' ? Math.max(0, balance) : 0
}

/** Returns whether an order still awaits payment. An order with a total of 0 never does. */
export function isUnpaid(order: LedgerOrder): boolean {
  return getAmountDue(order) > 0
}
