/**
 * Replaces a wrong invoice: a credit note withdraws it, and a new invoice is issued. Payments and stock are
 * not affected.
 */

import type { EntryPosition } from '#node/core/log/commands.ts'
import { formatInstant, type ApplyOutcome } from '#node/core/log/outcome.ts'
import { failed, succeeded } from '#node/core/module.ts'
import { computeReversal } from '#node/shop/invoices/reversal.ts'
import { findLatest } from '#node/shop/orders/ledger/events.ts'
import { isInReview } from '#node/shop/orders/ledger/holds.ts'
import {
  issueDocuments,
  listDocuments,
  listDueDocuments,
  withInvoicedRevision,
} from '#node/shop/orders/ledger/invoicing.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import type { OrderId } from '#util/ids.ts'
import { nested, withValues, type Message } from '#util/message.ts'
import type { Rejection } from './order-change.ts'
import { checkCustomer } from './reopening.ts'

/**
 * An order with this many documents gets no new invoice. The limit allows two documents for each change that
 * an order may have.
 */
const documentsMax = 250

/**
 * Returns why an order's invoice can't be reissued now. Returns null if it can, or if the order has no
 * invoice.
 */
export function findReissueProblem(
  tables: OrderRows,
  order: OrderRecord,
  number = listDocuments(tables, order)[0],
): Message | null {
  if (number === undefined) return null
  if (!isSale(order.status))
    return withValues('an order that is {status} gets no new invoice', { status: nested(order.status) })
  // Ask the invoice, and not `findErasure`. Correcting an invoice bills nothing new, so it stays possible
  // until the invoice's own buyer is erased.
  if (tables.invoices.get(number)!.erasure !== undefined) return 'the customer was erased'
  if (isInReview(order) || order.withheldDocuments !== undefined)
    return 'a restore may have lost documents of this order; release it, and issue those first'
  if (tables.calendar().isDoubted) return 'invoices are on hold, because the servers’ clocks have jumped'
  const isFull = tables.invoices.listNumbers(order.id).length >= documentsMax
  return isFull
    ? withValues('an order with {count} documents gets no new invoice', { count: documentsMax })
    : null
}

/**
 * Rejects a change if any order that it reprices can't get a new invoice now, or belongs to an erased
 * customer. Returns null otherwise.
 */
export function checkRepricing(tables: OrderRows, repriced: readonly OrderRecord[]): Rejection | null {
  for (const order of repriced) {
    const problem = findReissueProblem(tables, order)
    const rejection = problem === null ? checkCustomer(tables, order) : { problem }
    if (rejection !== null) return rejection
  }
  return null
}

/**
 * Replaces an order's invoice. It issues a credit note for what is left of the old invoice, and then a new
 * invoice from the current order and settings. Stores and returns the order. If the order has no invoice, it
 * does nothing.
 */
export function reissueInvoice(
  tables: OrderRows,
  order: OrderRecord,
  { index, atMs }: EntryPosition,
): OrderRecord {
  const { invoices, orders, pricing } = tables
  const { seller, timeZone } = pricing.checkoutSettings
  const issuedAt = formatInstant(atMs)
  const [invoice, ...creditNotes] = listDocuments(tables, order).map((number) => invoices.get(number)!)
  if (invoice === undefined) return order
  const {
    number,
    payment: _payment,
    due: _due,
    replaces: _replaces,
    amountPaid: _paid,
    paidByGiftCard: _cards,
    ...content
  } = invoice
  invoices.issue({
    ...content,
    ...computeReversal(invoice, creditNotes),
    kind: 'credit-note',
    corrects: number,
    isReversal: true,
    issuedAt,
    timeZone,
    email: order.contact?.email ?? null,
  })
  const after = withInvoicedRevision(tables, {
    ...order,
    voidedDocuments: invoices.listNumbers(order.id).length,
  })
  orders.rewrite(after, index)
  issueDocuments(
    tables,
    after,
    listDueDocuments(tables, after, true),
    seller ?? content.seller,
    issuedAt,
    number,
  )
  return after
}

/**
 * Called after a payment was voided. Reissues the order's invoice if that invoice shows the payment as
 * received. Returns the order.
 */
export function reissueIfPaid(tables: OrderRows, order: OrderRecord, position: EntryPosition): OrderRecord {
  const [number] = listDocuments(tables, order)
  if (number === undefined || findReissueProblem(tables, order, number) !== null) return order
  const payment = findLatest(order, 'payment-voided')!.reverses
  const isCounted = payment.amount !== 0 && payment.at <= tables.invoices.get(number)!.issuedAt
  return isCounted ? reissueInvoice(tables, order, position) : order
}

/**
 * Replaces the order's invoice that has the given number, unless it was already replaced. Returns the number
 * of the order's current invoice.
 */
export function applyReissue(
  tables: OrderRows,
  { order: id, invoice: number }: { readonly order: OrderId; readonly invoice: string },
  position: EntryPosition,
): ApplyOutcome<string> {
  const order = tables.orders.get(id)
  const invoice = tables.invoices.get(number)
  if (order === null || invoice?.order !== id || invoice.kind !== 'invoice')
    return failed('not-found', 'the order has no such invoice')
  const [current = number] = listDocuments(tables, order)
  if (current !== number) return succeeded(current)
  const problem = findReissueProblem(tables, order, number)
  if (problem !== null) return failed('conflict', problem, { status: order.status })
  return succeeded(listDocuments(tables, reissueInvoice(tables, order, position))[0]!)
}
