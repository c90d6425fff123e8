/** Finds the documents of a list. */

import type { Reader, Report } from '#node/core/state/reports/report.ts'
import { invalidRequest } from '#util/field-errors.ts'
import type { InvoiceQuery } from './invoice.ts'
import { endOfTime } from './retention.ts'

/** How many documents a search by name examines before it yields to other work. */
const documentsPerStep = 2_000
/** The filters that have an index, the most selective first. */
const filters = [
  ['number', 'invoices_by_number'],
  ['order', 'invoices_by_order'],
  ['kind', 'invoices_by_kind'],
] as const

/**
 * Returns the ids of the next `limit` documents of a list, whatever their buyer. The query names its index,
 * because SQLite has no statistics here and might choose a slow one.
 * @throws `invalid-request` for an unknown cursor
 */
export function scanInvoices(reader: Reader, query: InvoiceQuery, limit: number): number[] {
  const { from = '', to = endOfTime, oldest = false, cursor } = query
  const start =
    cursor === undefined
      ? { at: oldest ? from : to, id: 0 }
      : reader.one<{ at: string; id: number }>(
          'SELECT issued_at AS at, id FROM invoices WHERE number = ?',
          cursor,
        )
  if (start === undefined) throw invalidRequest('the cursor is not from this list')
  const given = filters.filter(([name]) => query[name] !== undefined)
  const range = oldest
    ? '(issued_at, id) > (?, ?) AND issued_at < ? ORDER BY issued_at, id'
    : '(issued_at, id) < (?, ?) AND issued_at >= ? ORDER BY issued_at DESC, id DESC'
  return reader.numbers(
    `SELECT id FROM invoices INDEXED BY ${given[0]?.[1] ?? 'invoices_by_time'}
        WHERE ${given.map(([name]) => `"${name}" = ? AND `).join('')} ${range} LIMIT ?`,
    ...given.map(([name]) => query[name]!),
    start.at,
    start.id,
    oldest ? to : from,
    limit,
  )
}

/** Returns a text without case, accents and the difference between kinds of apostrophes. */
function fold(text: string): string {
  // Go through capitals, so that `ß` equals `ss`.
  return text.toUpperCase().toLowerCase().normalize('NFD').replaceAll(/\p{M}/gu, '').replaceAll('’', "'")
}

/**
 * Finds the documents whose buyer's name and company contain every word of `buyer`. It returns more ids
 * than `limit` if a next page exists. If it runs out of time, `next` is the last document that it examined.
 */
export const buyerReport: Report<InvoiceQuery, { ids: number[]; next: string | null }> = {
  url: import.meta.url,
  *read(reader, query) {
    const words = fold(query.buyer ?? '').split(/\s+/)
    const matches = (name: string): boolean => words.every((word) => fold(name).includes(word))
    const sql = `SELECT id FROM invoice_buyers WHERE id IN (SELECT value FROM json_each(?))
      AND accepts(concat_ws(' ', buyer ->> 'name', buyer ->> 'company'))`
    const ids: number[] = []
    for (let { cursor } = query; ;) {
      const slice = scanInvoices(reader, { ...query, cursor }, documentsPerStep)
      const found = new Set(reader.filter(matches, sql, JSON.stringify(slice)))
      ids.push(...slice.filter((id) => found.has(id)))
      if (ids.length > query.limit || slice.length < documentsPerStep) return { ids, next: null }
      cursor = reader.oneValue<string>('SELECT number FROM invoices WHERE id = ?', slice.at(-1)!)!
      if (yield) return { ids, next: cursor }
    }
  },
}
