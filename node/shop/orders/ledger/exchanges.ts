/**
 * An order and its exchanges share one balance. For example, if a paid $30 shirt is exchanged for a $40
 * shirt, $30 moves to the new order, and $10 is due. That $30 is the **offset**. It is always recomputed from
 * the orders' current sums, so it does not depend on the sequence of events.
 */

import { sumBy } from 'es-toolkit/math'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { CardShare } from '#node/shop/orders/parts.ts'
import type { OrderId } from '#util/ids.ts'
import { getEditedTotal } from './credits.ts'
import { listEventsOf } from './events.ts'
import { listCardShares, sumCards } from './gift-cards.ts'
import { getCashLedger, getExpectedLedger, isUnpaid } from './ledger.ts'
import { canReopen } from './lifecycle.ts'
import { getOrdered } from './state-machine.ts'

/** The most orders that share a balance. */
export const relatedOrdersMax = 50

/** Returns the order with this id, which must exist. */
export type ReadOrder = (id: OrderId) => OrderRecord

/** A correction of an exchange's offset: `amount` is added to the offset, and may be negative. */
export type OffsetChange = { readonly exchange: OrderId; readonly amount: number }

/**
 * Returns the exchanges that were made for an order's items, oldest first. `entry` is the index of the
 * history entry whose `credit` is for the returned items. `value` is that credit's total, or 0 if it was
 * voided.
 */
export function listExchanges(order: OrderRecord) {
  return listEventsOf(order, 'exchanged').map(({ exchange, index, credit, isVoided }) => ({
    ...exchange,
    entry: index,
    credit,
    isVoided,
    value: isVoided ? 0 : credit.total,
  }))
}

/** Returns a reader that returns the given `versions` of some orders, and uses `read` for all others. */
export function withVersions(read: ReadOrder, versions: readonly OrderRecord[]): ReadOrder {
  return (id) => versions.findLast((order) => order.id === id) ?? read(id)
}

/** Returns the original order at the start of a chain of exchanges. */
export function findFirst(read: ReadOrder, order: OrderRecord): OrderRecord {
  return order.exchangeFor === undefined ? order : findFirst(read, read(order.exchangeFor.order))
}

/** Returns an order and, recursively, all its exchanges. */
export function listWithExchanges(read: ReadOrder, order: OrderRecord): OrderRecord[] {
  return [order, ...listExchanges(order).flatMap((one) => listWithExchanges(read, read(one.order)))]
}

/** Returns all orders that share a balance with this one, including it. */
export function listRelated(read: ReadOrder, order: OrderRecord): OrderRecord[] {
  return listWithExchanges(read, findFirst(read, order))
}

function getExpectedCash(order: OrderRecord) {
  return getCashLedger(order, getExpectedLedger(order))
}

/**
 * Returns the money that the shop holds for these orders: their payments minus their refunds, including
 * refunds in progress. Offsets don't count.
 */
export function sumHeld(orders: readonly OrderRecord[]): number {
  return sumBy(orders.map(getExpectedCash), ({ paid, refunded }) => paid - refunded)
}

/**
 * Returns what gift cards get of a refund. A refund first returns the money that the shop holds for the
 * `related` orders, and then goes to the cards, the last first. For example, after 50 by card and 124 in
 * money, a refund of 150 gives the card 26.
 */
export function splitRefund(related: readonly OrderRecord[], amount: number): CardShare[] {
  const giftCards = listCardShares(related)
  let left = amount - Math.max(0, sumHeld(related) - sumCards({ giftCards }))
  return giftCards.flatMap((share) => {
    const returned = Math.min(left, share.amount)
    left -= Math.max(0, returned)
    return returned > 0 ? { ...share, amount: returned } : []
  })
}

/**
 * Recomputes the offsets (the money moved from an order to its exchange) of all orders related to `changed`,
 * and returns the corrections to record. The rules are:
 * - Returned items pay for their exchange, even if the original order is not paid yet. Its payment then stays
 *   due on the original order.
 * - Returned items don't pay for the exchange if the original payment was refunded or charged back.
 * - Any other money that the shop owes on one of the two orders pays for what is due on the other.
 */
export function planOffsets(read: ReadOrder, changed: OrderRecord): OffsetChange[] {
  const changes: OffsetChange[] = []
  /**
   * Returns an order's balance, including the offsets of its exchanges but not its own offset. If the order
   * is itself an exchange, `returned` is the value of the items returned for it, and `offered` is the upper
   * limit of its own offset.
   */
  const settle = (order: OrderRecord, returned = 0, offered = 0): number => {
    const { paid, refunded, credited } = getExpectedCash(order)
    // An exchange can raise this order's total, for example by taking over part of its discount. Ignore that
    // increase here. The customer was never asked to pay it on this order, so it is due on the exchange.
    const asked = Math.min(getEditedTotal(order), getEditedTotal(getOrdered(order)))
    const awaited = Math.max(0, asked - returned - paid)
    let balance = order.total - credited - paid + refunded
    for (const { order: id, value, isVoided } of listExchanges(order)) {
      const exchange = read(id)
      const available = Math.max(0, offered - balance, Math.min(value, awaited + offered - balance))
      // If the return was voided, pass `Infinity` as `returned`, so that the exchange counts as awaiting no
      // payment. It then moves no unpaid money on to exchanges of its own, and the debt ends up on the order
      // that has the items.
      const due = settle(exchange, isVoided ? Infinity : value, available)
      const offset = due >= 0 ? Math.min(due, available) : -Math.min(-due, Math.max(0, balance))
      balance += offset
      if (offset !== sumOffset(exchange)) changes.push({ exchange: id, amount: offset - sumOffset(exchange) })
    }
    return balance
  }
  settle(findFirst(read, changed))
  return changes
}

/**
 * Returns the related order that last got money from this order, if this order's payment state says that it
 * was refunded, although all its "refunds" are offsets, and no money went to the customer.
 */
export function findOffsetRecipient(order: OrderRecord) {
  if (order.payment !== 'refunded' && order.payment !== 'partially-refunded') return undefined
  const recipients = listOutflows(order).map((event) => ('exchange' in event ? event.exchange : undefined))
  return recipients.every(Boolean) ? recipients.at(-1) : undefined
}

/** Returns the events that have taken money from an order: refunds, chargebacks, and offsets that it has given. */
function listOutflows(order: OrderRecord) {
  return listEventsOf(order, 'refunded', 'charged-back', 'exchanged', 'offset').filter(({ kind, amount }) =>
    kind === 'offset' ? amount < 0 : amount !== undefined,
  )
}

/**
 * Returns whether an order is a canceled exchange. Its status may be `refunded`, because moving its offset
 * back to the original order counts as a refund.
 */
export function isCancelledExchange(order: OrderRecord): boolean {
  return order.exchangeFor !== undefined && canReopen(order)
}

/**
 * Returns whether an exchange was paid by an offset, but has lost all of that offset and is now unpaid. That
 * happens when its return is voided.
 */
export function hasLostOffset(order: OrderRecord): boolean {
  return listOwnOffsets(order).length > 0 && sumOffset(order) === 0 && isUnpaid(order)
}

/** Returns an exchange's offset: how much of it is paid by the original order, in minor units. */
export function sumOffset(order: OrderRecord): number {
  return sumBy(listOwnOffsets(order), (offset) => offset.amount)
}

/** Returns the offsets between an exchange and its original order. */
function listOwnOffsets(order: OrderRecord) {
  return listEventsOf(order, 'offset').filter(({ exchange }) => exchange.order === order.exchangeFor?.order)
}

/**
 * Returns whether an order has the status `refunded` only because all its items were exchanged. Its money
 * then went to the exchange, and not back to the customer.
 */
export function isExchanged(order: OrderRecord): boolean {
  const last = listOutflows(order).at(-1)
  return order.status === 'refunded' && last?.kind === 'exchanged' && !last.isVoided
}
