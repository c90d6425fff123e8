/** Applies the command `order.expire`. */

import { getTrustedMs } from '#node/core/log/calendar.ts'
import type { EntryPosition } from '#node/core/log/commands.ts'
import type { ApplyOutcome } from '#node/core/log/outcome.ts'
import { succeeded } from '#node/core/module.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { getTimeToPayMs } from '#node/shop/orders/payment-methods.ts'
import { findReleaseMs, startConfirmation } from '#node/shop/orders/placing/deadlines.ts'
import { bySystem } from './entries.ts'
import type { OrderBody } from './order-change.ts'
import { appendEntry } from './related-orders.ts'

/** Cancels an order whose payment deadline has passed. Returns whether it did. */
export function applyExpiry(
  tables: OrderRows,
  { order: id }: OrderBody,
  position: EntryPosition,
): ApplyOutcome<boolean> {
  const before = tables.orders.get(id)
  if (before === null || !tables.deadlines.isDue(id, getTrustedMs(tables))) return succeeded(false)
  // If a release has been postponed, the time to confirm the order begins at the new date.
  const releaseMs = before.confirmBy === undefined ? 0 : findReleaseMs(tables, before.lines)
  const withinMs = getTimeToPayMs(tables.pricing.checkoutSettings, 'bank-transfer')
  if (withinMs !== null && releaseMs + withinMs > tables.calendarMs()) {
    tables.orders.rewrite({ ...before, ...startConfirmation(tables, before, position.atMs) }, null)
    return succeeded(false)
  }
  const { effect } = appendEntry(tables, before, bySystem('expired', position.atMs), position)
  return succeeded(true, effect)
}
