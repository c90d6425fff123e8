import type { Report } from '#node/core/state/reports/report.ts'
import { toComparableEmail } from '#util/email.ts'
import type { LogIndex, OrderId, UserId } from '#util/ids.ts'

/** How many order contacts one step of the search examines (about 20 ms). */
export const contactsPerStep = 10_000
/** Most steps per page, so that the time to produce a page does not grow with the number of orders. */
const stepsMax = 10

type Request = { email: string; account: UserId | null; afterIndex: LogIndex; limit: number }
type Page = { ids: OrderId[]; next: LogIndex | null }

/**
 * Finds the next orders with personal data that belong to an account or its guests, or have the email in
 * their contact or on an invoice, in log order. A page may be empty and still have a `next`.
 */
export const personOrdersReport: Report<Request, Page> = {
  url: import.meta.url,
  *read(reader, { email, account, afterIndex, limit }) {
    const key = toComparableEmail(email)
    const sliceSql = 'SELECT log_index FROM order_contacts WHERE log_index > ? ORDER BY log_index LIMIT ?'
    const matchSql = `SELECT log_index FROM order_contacts WHERE log_index > ? AND log_index <= ?
      AND (accepts(contact ->> '$.email') OR +log_index IN (SELECT log_index FROM orders
        WHERE user IN (SELECT ? UNION ALL SELECT guest FROM linked_guests WHERE account = ?))
        OR (EXISTS (SELECT 1 FROM invoice_buyers WHERE id > 0) AND EXISTS (SELECT 1 FROM orders
          CROSS JOIN invoices ON invoices."order" = orders.id
          CROSS JOIN invoice_buyers ON invoice_buyers.id = invoices.id
          WHERE orders.log_index = order_contacts.log_index AND accepts(email))))
      ORDER BY log_index LIMIT ?`
    const isPerson = (other: string | null): boolean => other !== null && toComparableEmail(other) === key
    const ids: OrderId[] = []
    for (let after = afterIndex, steps = 1; ; steps += 1) {
      const slice = reader.numbers(sliceSql, after, contactsPerStep)
      const last = slice.at(-1) ?? after
      const found = reader.filter(isPerson, matchSql, after, last, account, account, limit - ids.length)
      const idSql = 'SELECT id FROM orders WHERE log_index = ?'
      ids.push(...found.flatMap((index) => reader.oneValue<OrderId>(idSql, index) ?? []))
      if (ids.length === limit) return { ids, next: found.at(-1) ?? last }
      if (slice.length < contactsPerStep) return { ids, next: null }
      if (steps === stepsMax || (yield)) return { ids, next: last }
      after = last
    }
  },
}
