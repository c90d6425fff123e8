/** Applies the command `order.expire`. */

import { getTrustedMs } from '#node/core/log/calendar.ts'
import type { EntryPosition } from '#node/core/log/commands.ts'
import type { ApplyOutcome } from '#node/core/log/outcome.ts'
import { succeeded } from '#node/core/module.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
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
  const { effect } = appendEntry(tables, before, bySystem('cancelled', position.atMs), position)
  return succeeded(true, effect)
}
