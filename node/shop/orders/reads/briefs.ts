/**
 * Lists orders as briefs, which have only the fields of a table's row. SQLite extracts those, so the lines
 * and the quote, which are most of an order, are neither parsed nor sent to the node that asks.
 */

import type { Contact } from '#crdt/order-details.ts'
import type { Reader, Report } from '#node/core/state/reports/report.ts'
import { hasStoredEffects } from '#node/shop/orders/ledger/history.ts'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { CommittedPage, OrderBrief } from '#node/shop/orders/requests.ts'
import { briefOrder, parseBriefOrder, parseOrder } from '#node/shop/orders/stored-order.ts'
import type { LogIndex } from '#util/ids.ts'
import { listedOrders, readPage, type Sized } from './order-pages.ts'
import type { PageQuery } from './order-scans.ts'

/** Returns the brief of an order. */
export function toBrief(order: OrderRecord): OrderBrief {
  const { id, number, status, payment, holds, createdAt, contact, currency, conversion, total } = order
  const { credited, balance } = getLedger(order)
  return {
    id,
    number,
    status,
    payment,
    holds,
    createdAt,
    contact: contact && { name: contact.name, email: contact.email },
    currency,
    conversion,
    total,
    credited,
    balance,
  }
}

type Row = { index: LogIndex; brief: string; contact: string | null; sizeBytes: number }
const briefsSql = `SELECT log_index AS "index", ${briefOrder} AS brief, contact,
  octet_length(json) + ifnull(octet_length(metadata), 0) AS sizeBytes FROM ${listedOrders}`

/** Reads the briefs of orders. Each has the size of its whole order, because SQLite has read that. */
export function readBriefs(reader: Reader, indexes: readonly LogIndex[]): Sized<OrderBrief>[] {
  return reader.all<Row>(briefsSql, JSON.stringify(indexes)).map(({ index, brief, contact, sizeBytes }) => {
    let order = parseBriefOrder(brief) as OrderRecord
    if (!hasStoredEffects(order))
      order = parseOrder(reader.oneValue('SELECT json FROM orders WHERE log_index = ?', index)!)
    if (contact !== null) order.contact = JSON.parse(contact) as Contact
    return { index, item: toBrief(order), sizeBytes }
  })
}

/** Reads a page of briefs. */
export const briefsReport: Report<PageQuery, CommittedPage<OrderBrief>> = {
  url: import.meta.url,
  read: (reader, query) => readPage(reader, query, readBriefs),
}
