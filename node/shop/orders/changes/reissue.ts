/** Withdraws a wrong invoice by a credit note, and issues it anew. No money and no stock move. */

import type { EntryPosition } from '#node/core/log/commands.ts'
import { formatInstant, type ApplyOutcome } from '#node/core/log/outcome.ts'
import { failed, succeeded } from '#node/core/module.ts'
import { computeReversal } from '#node/shop/invoices/reversal.ts'
import { isInReview } from '#node/shop/orders/ledger/holds.ts'
import {
  issueDocuments,
  listDocuments,
  listDueDocuments,
  withInvoicedRevision,
} from '#node/shop/orders/ledger/invoicing.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'
import type { Rejection } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import type { OrderId } from '#util/ids.ts'
import { nested, withValues, type Message } from '#util/message.ts'

/** An order with this many documents gets no new invoice. It is enough for two with every change. */
const documentsMax = 250

/** Returns why an order's invoice, if it has one, can't be issued anew now, or null. */
export function findReissueProblem(
  tables: OrderRows,
  order: OrderRecord,
  number = listDocuments(tables, order)[0],
): Message | null {
  if (number === undefined) return null
  if (!isSale(order.status))
    return withValues('an order that is {status} gets no new invoice', { status: nested(order.status) })
  if (tables.invoices.get(number)!.erasure !== undefined) return 'the customer was erased'
  if (isInReview(order) || order.withheldDocuments !== undefined)
    return 'a restore may have lost documents of this order; release it, and issue those first'
  if (tables.calendar().isDoubted) return 'invoices are on hold, because the servers’ clocks have jumped'
  const isFull = tables.invoices.listNumbers(order.id).length >= documentsMax
  return isFull
    ? withValues('an order with {count} documents gets no new invoice', { count: documentsMax })
    : null
}

/** Returns why one of these orders can't have new prices now, or null. */
export function checkRepricing(tables: OrderRows, repriced: readonly OrderRecord[]): Rejection | null {
  const problem = repriced.map((order) => findReissueProblem(tables, order)).find(Boolean)
  return problem ? { problem } : null
}

/**
 * Credits what is left of an order's invoice, and issues one new invoice, from the order and the settings
 * as they are now. Stores and returns the order. Without an invoice, it does nothing.
 */
export function reissueInvoice(
  tables: OrderRows,
  order: OrderRecord,
  { index, atMs }: EntryPosition,
): OrderRecord {
  const { invoices, pricing } = tables
  const { seller, timeZone } = pricing.settings().value
  const issuedAt = formatInstant(atMs)
  const [invoice, ...creditNotes] = listDocuments(tables, order).map((number) => invoices.get(number)!)
  if (invoice === undefined) return order
  const { number, payment: _payment, due: _due, replaces: _replaces, amountPaid: _paid, ...content } = invoice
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
  tables.orders.rewrite(after, index)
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
 * Issues an order's invoice anew if it counts a payment that the latest entry has voided. Returns the order.
 */
export function reissueIfPaid(tables: OrderRows, order: OrderRecord, position: EntryPosition): OrderRecord {
  const [number] = listDocuments(tables, order)
  if (number === undefined || findReissueProblem(tables, order, number) !== null) return order
  const { reference } = order.history.at(-1)!
  const payment = order.history.findLast((entry) => entry.status === 'paid' && entry.reference === reference)!
  const isCounted = payment.amount !== 0 && payment.at <= tables.invoices.get(number)!.issuedAt
  return isCounted ? reissueInvoice(tables, order, position) : order
}

/**
 * Replaces an order's invoice with this number, unless that has happened. Returns the number of its current
 * invoice.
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
