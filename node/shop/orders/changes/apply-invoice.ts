/** Applies the commands that issue an order's documents. */

import type { EntryPosition } from '#node/core/log/commands.ts'
import { formatInstant, type ApplyOutcome } from '#node/core/log/outcome.ts'
import { failed, succeeded } from '#node/core/module.ts'
import {
  issueDocuments,
  listDocuments,
  listDueDocuments,
  withInvoicedRevision,
} from '#node/shop/orders/ledger/invoicing.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import type { OrderBody } from './order-change.ts'
import { noSuchOrder } from './outcome.ts'
import { hasLostContact } from './pending-erasure.ts'

/**
 * Issues an order's invoice unless it has one. If the shop has no seller details, `shopName` is printed as
 * the seller. Returns the numbers of the invoice and its credit notes. An erased order gets no invoice, because
 * the invoice would have no buyer.
 */
export function applyInvoice(
  tables: OrderRows,
  { order: id, shopName }: OrderBody & { readonly shopName: string },
  { index, atMs }: EntryPosition,
): ApplyOutcome<string[]> {
  const order = tables.orders.get(id)
  if (order === null) return noSuchOrder
  if (order.number === null) return failed('conflict', 'the order was never placed', { status: order.status })
  const seller = tables.pricing.checkoutSettings.seller ?? {
    name: shopName,
    address: '',
    taxId: '',
    note: tables.invoices.letterhead().footer,
  }
  if (listDocuments(tables, order).length === 0) {
    if (hasLostContact(tables, order))
      return failed('conflict', 'the order has no contact, or it was erased', {
        status: order.status,
        isErased: true,
      })
    if (tables.calendar().isDoubted)
      return failed('conflict', 'invoices are on hold, because the servers’ clocks have jumped')
    const { withheldDocuments, ...released } = order
    const rest = withInvoicedRevision(tables, released)
    if (withheldDocuments !== undefined || rest !== released) tables.orders.rewrite(rest, index)
    issueDocuments(tables, rest, listDueDocuments(tables, rest, true), seller, formatInstant(atMs))
  }
  return succeeded(listDocuments(tables, order))
}

/**
 * Issues an order's documents that were held back because the servers' clocks had jumped. Returns false if
 * none are held, or if the date still can't be trusted.
 */
export function applyHeldInvoice(
  tables: OrderRows,
  { order: id }: OrderBody,
  { atMs }: EntryPosition,
): ApplyOutcome<boolean> {
  if (tables.calendar().isDoubted || !tables.invoices.release(id)) return succeeded(false)
  const order = tables.orders.get(id)!
  const { seller } = tables.pricing.checkoutSettings
  issueDocuments(tables, order, listDueDocuments(tables, order, true), seller, formatInstant(atMs))
  tables.orders.touch(id)
  return succeeded(true)
}
