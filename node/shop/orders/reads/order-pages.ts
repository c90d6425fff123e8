/**
 * Keyset pagination over `orders`. A page is read in slices: each walks one index in the order of the list,
 * and checks the filters order by order.
 */

import { chunk } from 'es-toolkit/array'
import type { Reader, Report, Steps } from '#node/core/state/reports/report.ts'
import { hasUnfilled, listDownloadOrders } from '#node/shop/orders/facts/fact-lists.ts'
import { listOverdue } from '#node/shop/orders/on-invoice/debt-lists.ts'
import { withInvoiceDue } from '#node/shop/orders/on-invoice/invoice-due.ts'
import { parseOrderNumber } from '#node/shop/orders/order-number.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { CommittedPage } from '#node/shop/orders/requests.ts'
import { OrderSearch, type Slice } from '#node/shop/orders/search/order-search.ts'
import { createdAt, valueOf, formerLocale, toOrder, type OrderRow } from '#node/shop/orders/stored-order.ts'
import type { LogIndex } from '#util/ids.ts'
import { selectMatches, toFilters, toListFilter, type Filter } from './order-filters.ts'
import { decodeLogIndex, encodeCursorAfter, findCandidates, isByTime, type PageQuery } from './order-scans.ts'

/**
 * How many orders a page's first slice examines, which is enough to fill most pages, and how many each later
 * slice examines (about 20 ms).
 */
export const sliceLengths = { first: 1_000, later: 10_000 }
/** The prefix of a cursor that points into the first pass of a search, `customer` (see `Pass`). */
const customerPrefix = 'c_'
/**
 * A page of orders ends at this size. It leaves space in one RPC response for the order that crosses the
 * limit.
 */
const pageSizeBytesMax = 2_000_000
/** How many orders one statement reads. They are few, because a page of large orders ends early. */
const ordersPerRead = 10

/**
 * A search lists orders in two passes: first those whose contact or note matches (`customer`), and then all
 * other matches (`rest`). A list without a search has only the pass `rest`.
 */
type Pass = 'customer' | 'rest'
type Position = { pass: Pass; cursor: string | undefined }
type Conditions = { readonly filters: readonly Filter[]; readonly search: OrderSearch | null }
/** Returns the next orders of a list that match the search in this pass. Some may not pass the filters. */
function readSlice(reader: Reader, { filters, search }: Conditions, query: PageQuery, pass: Pass): Slice {
  if (search !== null && filters.length === 0 && !isByTime(query))
    return search.scan(pass, decodeLogIndex(query), query.oldest === true)
  const candidates = findCandidates(reader, filters, query)
  return { found: search?.select(pass, candidates) ?? candidates, end: candidates[query.limit - 1] ?? null }
}

/** The SQL for the orders whose log indexes are in a JSON array, in that order, with their personal data. */
export const listedOrders = `(SELECT value AS log_index FROM json_each(?))
  CROSS JOIN orders USING (log_index) LEFT JOIN order_contacts USING (log_index)`

/** An item of a page, with its order's log index and size. */
export type Sized<Item> = { readonly index: LogIndex; readonly item: Item; readonly sizeBytes: number }
/** Reads the items for some orders, in the given order. */
export type ReadItems<Item> = (reader: Reader, indexes: readonly LogIndex[]) => Sized<Item>[]

/** Reads whole orders. */
export function readOrders(reader: Reader, indexes: readonly LogIndex[]): Sized<OrderRecord>[] {
  const sql = `SELECT log_index AS "index", json, contact, note, metadata, tracking, is_erasure_pending,
    ${formerLocale} AS former_locale FROM ${listedOrders}`
  return reader.all<OrderRow & { index: LogIndex }>(sql, JSON.stringify(indexes)).map((row) => ({
    index: row.index,
    item: withInvoiceDue(reader, toOrder(row)),
    sizeBytes: Buffer.byteLength(row.json) + Buffer.byteLength(row.metadata ?? ''),
  }))
}

/**
 * If the search text is an order's number, such as `123` for S-000123, returns that order, provided that it
 * passes the other filters.
 */
function findNumbered(reader: Reader, filters: readonly Filter[], query: PageQuery): LogIndex | null {
  const { q = '', from = '', to = '~' } = query
  const number = parseOrderNumber(q)
  if (number === null) return null
  const sql = `SELECT log_index FROM orders INDEXED BY orders_by_number
    WHERE ${valueOf('number')} = ? AND ${createdAt} >= ? AND ${createdAt} < ?`
  const found = reader.numbers(sql, number, from, to)
  return selectMatches(reader, filters, found, 1)[0] ?? null
}

/** Returns the pass and the cursor within it at which a page begins. */
function findStart({ q, cursor }: PageQuery): Position {
  if (cursor === undefined) return { pass: q === undefined ? 'rest' : 'customer', cursor }
  if (q === undefined || !cursor.startsWith(customerPrefix)) return { pass: 'rest', cursor }
  return { pass: 'customer', cursor: cursor.slice(customerPrefix.length) }
}

/**
 * Returns the next `query.limit` matching orders, or fewer if they are large or the report runs out of time.
 * It yields after each slice.
 * @throws `invalid-request` for a cursor of another list
 */
function* readMatches<Item>(
  reader: Reader,
  query: PageQuery,
  search: OrderSearch | null,
  readItems: ReadItems<Item>,
): Steps<CommittedPage<Item>> {
  const filters = toFilters(reader, query)
  if (query.undeliverable) filters.push(toListFilter((yield* listDownloadOrders(reader)).undeliverable))
  if (query.overdue) filters.push(toListFilter(yield* listOverdue(reader, query.nowMs!)))
  if (search?.named) filters.unshift(toListFilter(search.named))
  // If the search text is an order's number, list that order first. Thousands of other orders may contain the
  // same digits somewhere.
  const numbered = findNumbered(reader, filters, query)
  const items =
    numbered === null || query.cursor !== undefined ? [] : [readItems(reader, [numbered])[0]!.item]
  let { pass, cursor } = findStart(query)
  const toNext = (after: LogIndex | null, within: Pass): string =>
    (within === 'customer' ? customerPrefix : '') + encodeCursorAfter(reader, query, after)
  let last: Parameters<typeof toNext> = [null, pass]
  let sizeBytes = 0
  // Keep the slices short while they have to parse their orders.
  const isSlow = search?.isIndexing || (query.discount !== undefined && hasUnfilled(reader))
  // Without conditions, only orders that were deleted as spam are left out.
  const isAll = filters.length === 0 && search === null
  const firstLength = Math.min(sliceLengths.first, isAll ? 2 * query.limit : Infinity)
  for (let slices = 1; ; slices += 1) {
    const limit = slices === 1 || isSlow ? firstLength : sliceLengths.later
    const { found, end } = readSlice(reader, { filters, search }, { ...query, cursor, limit }, pass)
    const others = found.filter((index) => index !== numbered)
    // Ask for one more match than fits on the page, to find out whether there is a next page.
    const room = query.limit - items.length
    const matches = selectMatches(reader, filters, others, room + 1)
    const parts = chunk(matches.slice(0, room), ordersPerRead).values()
    for (const read of parts.flatMap((indexes) => readItems(reader, indexes))) {
      if (sizeBytes > pageSizeBytesMax) return { items, next: toNext(...last) }
      items.push(read.item)
      sizeBytes += read.sizeBytes
      last = [read.index, pass]
    }
    if (matches.length > room) return { items, next: toNext(...last) }
    if (end !== null) {
      cursor = encodeCursorAfter(reader, query, end)
      if (yield) return { items, next: toNext(end, pass) }
    } else if (pass === 'rest') return { items, next: null }
    else [pass, cursor, slices] = ['rest', undefined, 0]
  }
}

/** Reads a page of orders, each as the item that `readItems` returns. */
export function* readPage<Item>(
  reader: Reader,
  query: PageQuery,
  readItems: ReadItems<Item>,
): Steps<CommittedPage<Item>> {
  const search = query.q === undefined ? null : new OrderSearch(reader, query.q)
  const page = yield* readMatches(reader, query, search, readItems)
  return search?.isIndexing ? { ...page, isIndexing: true } : page
}

/** Reads a page of orders. */
export const pageReport: Report<PageQuery, CommittedPage> = {
  url: import.meta.url,
  read: (reader, query) => readPage(reader, query, readOrders),
}

/** Reads only the first slice of a page, so it may have no orders and still have a `next`. */
export function readFirstSlice<Item>(
  reader: Reader,
  query: PageQuery,
  readItems: ReadItems<Item>,
): CommittedPage<Item> {
  const steps = readPage(reader, query, readItems)
  return (steps.next().value ?? steps.next(true).value) as CommittedPage<Item>
}
