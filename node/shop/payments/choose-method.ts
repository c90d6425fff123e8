/** Lets a shopper whose online payment has failed, or who has abandoned it, pay in another way. */

import { z } from 'zod'
import { command } from '#node/core/log/commands.ts'
import { formatInstant, parseInstant } from '#node/core/log/outcome.ts'
import { createEntry } from '#node/shop/orders/changes/entries.ts'
import { noSuchOrder, reject, toOutcome } from '#node/shop/orders/changes/outcome.ts'
import { findReissueProblem, reissueInvoice } from '#node/shop/orders/changes/reissue.ts'
import { update } from '#node/shop/orders/changes/related-orders.ts'
import { resultByReference } from '#node/shop/orders/commands.ts'
import { findLatest } from '#node/shop/orders/ledger/events.ts'
import { withEntry } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { getTimeToPayMs } from '#node/shop/orders/payment-methods.ts'
import { findReleaseMs } from '#node/shop/orders/placing/deadlines.ts'
import { orderIdSchema } from '#util/id-schemas.ts'
import { choiceProblem, maySwitchTo, otherMethodSchema, type OtherMethod } from './choice.ts'
import { isActive } from './payment.ts'
import type { PaymentRows } from './payments-table.ts'

/**
 * Stores the deadline that an order would have if its shopper had chosen `method` at the checkout, and
 * returns the order's field for it. For example, an order that is switched to a transfer 30 minutes after it
 * was placed has 7 days less 30 minutes left. A deadline that is later already stays.
 */
function moveDeadline(
  tables: PaymentRows,
  order: OrderRecord,
  method: OtherMethod,
  atMs: number,
): Pick<OrderRecord, 'payBy' | 'confirmBy'> {
  const { id, payBy } = order
  const { deadlines, orders, payments, pricing, unpaid } = tables
  const withinMs = getTimeToPayMs(pricing.checkoutSettings, 'bank-transfer')
  // As at the checkout, an order that is paid on delivery expires only if it takes limited stock or codes.
  if (withinMs === null || (method === 'on-delivery' && !unpaid.hasItems(orders.getHead(id)!.index))) {
    deadlines.delete(id)
    return {}
  }
  // An order without a deadline may be older than the whole period, so its period starts with the switch.
  const usualMs =
    payBy === undefined
      ? atMs + withinMs
      : Math.max(parseInstant(payBy), parseInstant(findLatest(order, 'placed', 'reopened')!.at) + withinMs)
  // A pre-order can't be shipped, and so confirmed, before its release.
  const dueMs =
    method === 'on-delivery' ? Math.max(usualMs, findReleaseMs(tables, order.lines) + withinMs) : usualMs
  deadlines.put(id, Math.ceil(dueMs + Math.max(0, tables.calendarMs() - atMs)))
  deadlines.hold(id, payments.get(id).sessions.some(isActive))
  return { [method === 'on-delivery' ? 'confirmBy' : 'payBy']: formatInstant(dueMs) }
}

/**
 * Changes an order's payment method for its shopper, and does nothing if the order has that method. Unlike
 * after a change by staff, the order still counts toward the limits on unpaid orders and on their emails.
 */
export const chooseMethod = command('payment.choose-method', {
  level: 4,
  body: z.object({ order: orderIdSchema, paymentMethod: otherMethodSchema }),
  apply(tables: PaymentRows, { order: id, paymentMethod }, position) {
    const before = tables.orders.get(id)
    if (before === null) return noSuchOrder
    if (before.paymentMethod === paymentMethod) return toOutcome(before, null)
    const isOpen = maySwitchTo(before, paymentMethod) && !tables.deadlines.hasPassed(id, tables.calendarMs())
    const problem = isOpen ? findReissueProblem(tables, before) : choiceProblem
    if (problem !== null) return reject({ problem }, before)
    const { payBy: _payBy, ...rest } = before
    const deadline = moveDeadline(tables, before, paymentMethod, position.atMs)
    const entry = {
      ...createEntry('method-changed', before, position.atMs),
      paymentMethod,
      previousMethod: before.paymentMethod,
    }
    const changed = withEntry({ ...rest, ...deadline, paymentMethod }, entry)
    return update(tables, before, reissueInvoice(tables, changed, position), position)
  },
  ...resultByReference,
})
