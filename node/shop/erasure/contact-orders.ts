import type { Report } from '#node/core/state/reports/report.ts'
import {
  byContactKey,
  contactKey,
  lacksEmail,
  selectContactKey,
} from '#node/shop/orders/reads/contact-key.ts'
import type { LogIndex, OrderId } from '#util/ids.ts'

type Request = { order: OrderId; afterIndex: LogIndex; limit: number }
type Page = { ids: OrderId[]; next: LogIndex | null }

/**
 * Finds the next orders of the customer of `order`, who has no email address. `order` itself comes last,
 * because only its contact leads to the others, and each page is erased before the next is read.
 */
export const contactOrdersReport: Report<Request, Page> = {
  url: import.meta.url,
  // oxlint-disable-next-line require-yield -- One lookup in an index needs only one step.
  *read(reader, { order, afterIndex, limit }) {
    const key = reader.oneValue<string>(selectContactKey, order)
    if (key === null) return { ids: [], next: null }
    const sql = `SELECT id, log_index AS at FROM ${byContactKey} CROSS JOIN orders USING (log_index)
      WHERE ${lacksEmail} AND ${contactKey} = ? AND log_index > ? AND id != ? ORDER BY log_index LIMIT ?`
    const rows = reader.all<{ id: OrderId; at: LogIndex }>(sql, key, afterIndex, order, limit)
    const ids = rows.map((row) => row.id)
    return rows.length === limit ? { ids, next: rows.at(-1)!.at } : { ids: [...ids, order], next: null }
  },
}
