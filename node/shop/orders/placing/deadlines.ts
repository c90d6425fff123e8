/** Starts the deadlines by which an order must be paid or confirmed. */

import type { OrderIntent } from '#crdt/types.ts'
import { formatInstant, parseInstant } from '#node/core/log/outcome.ts'
import type { OrderLine, OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { getTimeToPayMs } from '#node/shop/orders/payment-methods.ts'
import type { OrderId } from '#util/ids.ts'

/** Stores that an order expires after `withinMs`, and returns when that is. */
function putDeadline(tables: OrderRows, id: OrderId, withinMs: number, atMs: number): string {
  tables.deadlines.put(id, Math.ceil(Math.max(atMs, tables.calendarMs()) + withinMs))
  return formatInstant(atMs + withinMs)
}

/**
 * Starts an order's payment deadline, and returns its `payBy`. There is no deadline if the order is free or
 * paid on delivery or on invoice, or if the shop sets no time limit for its payment method.
 */
export function startDeadline(
  tables: OrderRows,
  {
    id,
    terms,
  }: { readonly id: OrderId; readonly terms: Pick<OrderIntent['terms'], 'paymentMethod' | 'isOnInvoice'> },
  total: number,
  atMs: number,
): Pick<OrderRecord, 'payBy'> {
  const withinMs = getTimeToPayMs(tables.pricing.checkoutSettings, terms.paymentMethod)
  return withinMs === null || total === 0 || terms.isOnInvoice
    ? {}
    : { payBy: putDeadline(tables, id, withinMs, atMs) }
}

/**
 * Returns when the last of the lines is released, by today's catalog, or 0 if none has a release date. Commands
 * know no time zones, so this is the time at which that day has begun everywhere.
 */
export function findReleaseMs({ pricing }: OrderRows, lines: readonly Pick<OrderLine, 'variant'>[]): number {
  const days = lines.flatMap(({ variant }) => pricing.releaseDate(variant) ?? [])
  return Math.max(0, ...days.map((day) => parseInstant(`${day}T12:00:00.000Z`)))
}

/**
 * Starts the deadline by which staff must confirm or ship an order that is paid on delivery. It is as long as
 * the deadline for a bank transfer. For a pre-order it begins at the release, because staff can't ship earlier.
 */
export function startConfirmation(
  tables: OrderRows,
  { id, lines }: { readonly id: OrderId; readonly lines: readonly Pick<OrderLine, 'variant'>[] },
  atMs: number,
): Pick<OrderRecord, 'confirmBy'> {
  const withinMs = getTimeToPayMs(tables.pricing.checkoutSettings, 'bank-transfer')
  if (withinMs === null) tables.deadlines.delete(id)
  const startMs = Math.max(atMs, findReleaseMs(tables, lines))
  return withinMs === null ? {} : { confirmBy: putDeadline(tables, id, withinMs, startMs) }
}
