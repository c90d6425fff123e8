/**
 * An order and its exchanges share one balance. Exchange a paid $30 shirt for a $40 one: $30 moves to the new
 * order, and $10 is due. That $30 is the **offset**. It is computed from the orders' present sums, so the
 * sequence of events can't matter.
 */

import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderId } from '#util/ids.ts'
import { sumBy } from '#util/lists.ts'
import { canReopen, getCashLedger, getEditedTotal, getExpectedLedger, sumOffset, isUnpaid } from './ledger.ts'
import { getOrdered } from './state-machine.ts'

/** The most orders that share a balance. */
export const relatedOrdersMax = 50

/** Reads an order that exists. */
export type ReadOrder = (id: OrderId) => OrderRecord

/** By how much the offset of an exchange must grow. Below 0, it must shrink. */
export type OffsetChange = { readonly exchange: OrderId; readonly amount: number }

/**
 * Returns the exchanges for an order's items, oldest first. Each has the index of the history `entry` with
 * its return, and the `value` of that, which is 0 once it is voided.
 */
export function listExchanges({ history }: OrderRecord) {
  return history.flatMap(({ exchange, credit }, entry) => {
    if (exchange === undefined || credit === undefined) return []
    const isVoided = history.some(({ voids }) => voids === entry)
    return { ...exchange, entry, isVoided, value: isVoided ? 0 : credit.total }
  })
}

/** Returns a reader that has these versions of some orders. */
export function withVersions(read: ReadOrder, versions: readonly OrderRecord[]): ReadOrder {
  return (id) => versions.findLast((order) => order.id === id) ?? read(id)
}

/** Returns the order with which a chain of exchanges began. */
export function findFirst(read: ReadOrder, order: OrderRecord): OrderRecord {
  return order.exchangeFor === undefined ? order : findFirst(read, read(order.exchangeFor.order))
}

/** Returns an order with its exchanges, and theirs. */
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

/** Returns the money that has arrived for these orders, and has not left. */
export function sumHeld(orders: readonly OrderRecord[]): number {
  return sumBy(orders.map(getExpectedCash), ({ paid, refunded }) => paid - refunded)
}

/**
 * Returns the offsets that differ from what the related orders' sums demand.
 *
 * A return pays for its exchange even if its own payment has yet to arrive, which stays due. It does not if
 * that money has left again. Beyond that, what the shop owes for one order pays what is due for the other.
 */
export function planOffsets(read: ReadOrder, changed: OrderRecord): OffsetChange[] {
  const changes: OffsetChange[] = []
  /**
   * Returns an order's balance after the offsets of its exchanges, but without its own. `returned` is the
   * value of what came back for it, and `offered` is the most that its own offset can be.
   */
  const settle = (order: OrderRecord, returned = 0, offered = 0): number => {
    const { paid, refunded, credited } = getExpectedCash(order)
    // What a repricing adds was never asked for here, so it is due with the exchange that caused it.
    const asked = Math.min(getEditedTotal(order), getEditedTotal(getOrdered(order)))
    const awaited = Math.max(0, asked - returned - paid)
    let balance = order.total - credited - paid + refunded
    for (const { order: id, value, isVoided } of listExchanges(order)) {
      const exchange = read(id)
      const available = Math.max(0, offered - balance, Math.min(value, awaited + offered - balance))
      // After a voided return, the debt goes to the order that has the items.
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

/** Returns whether an order counts as refunded, although its money only went to an exchange's other order. */
export function isOnlyOffset(order: OrderRecord): boolean {
  const { payment, history } = order
  const refunds = history.filter(({ status }) => status === 'refunded')
  return (
    (payment === 'refunded' || payment === 'partially-refunded') &&
    refunds.length > 0 &&
    refunds.every(({ exchange }) => exchange)
  )
}

/** Returns whether an order is a canceled exchange, which is `refunded` once its offset has gone back. */
export function isCancelledExchange(order: OrderRecord): boolean {
  return order.exchangeFor !== undefined && canReopen(order)
}

/** Returns whether an exchange has lost its offset and is due in full, as after the void of its return. */
export function hasLostOffset(order: OrderRecord): boolean {
  const { exchangeFor, history } = order
  const hadOffset = history.some(
    ({ exchange }) => exchange !== undefined && exchange.order === exchangeFor?.order,
  )
  return hadOffset && sumOffset(order) === 0 && isUnpaid(order)
}
