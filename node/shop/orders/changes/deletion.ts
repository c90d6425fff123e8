/**
 * Deletes spam orders. The order's row stays, marked as deleted, so that order numbers have no gap and a
 * retry with its idempotency key can't place it again.
 */

import type { EntryPosition } from '#node/core/log/commands.ts'
import type { ApplyOutcome } from '#node/core/log/outcome.ts'
import { failed, succeeded } from '#node/core/module.ts'
import { withHold } from '#node/shop/orders/ledger/holds.ts'
import { findReasonToKeep } from '#node/shop/orders/ledger/lifecycle.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { omitPersonalData } from '#node/shop/orders/personal-data.ts'
import { reportChange } from '#node/shop/orders/placing/insert.ts'
import { nested, withValues } from '#util/message.ts'
import { createEntry } from './entries.ts'
import type { DeletionBody } from './order-change.ts'
import { noSuchOrder } from './outcome.ts'
import { appendEntry } from './related-orders.ts'

/**
 * Marks an order as deleted, which hides it from all lists, and cancels it if it is open. Its contact is
 * erased in the same log entry, so no cancellation email is sent.
 */
export function applyDeletion(
  tables: OrderRows,
  { order: id, by }: DeletionBody,
  position: EntryPosition,
): ApplyOutcome<null> {
  const before = tables.orders.get(id)
  if (before === null) return noSuchOrder
  const { status } = before
  const reason = tables.invoices.listHeads(id).length > 0 ? 'it has an invoice' : findReasonToKeep(before)
  if (reason !== null)
    return failed(
      'conflict',
      withValues("the order can't be deleted, because {reason}", { reason: nested(reason) }),
      { status },
    )
  if (before.isDeleted && status !== 'placed') return succeeded(null)
  const { index, atMs } = position
  // After a restore, staff must review and release orders. Release this order now: a deleted order is not
  // listed, so staff could never release it, and the review could never end.
  const { publishedRevision: _revision, ...released } = withHold(before, 'restored', false)
  const deleted = { ...omitPersonalData(released), isDeleted: true } as const
  tables.orders.erasePersonalData(id)
  tables.erasures.append({ index, orders: [id] })
  if (status !== 'placed') {
    tables.orders.update(deleted, index, 'changed')
    return succeeded(null, reportChange(deleted))
  }
  const entry = createEntry('cancelled', { by }, atMs)
  return succeeded(null, appendEntry(tables, deleted, entry, position).effect)
}
