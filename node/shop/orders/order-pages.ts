/**
 * Keyset pagination over `orders` with bounded work. A call walks one index in the order of the list, for at most
 * `ordersExaminedMax` entries, and checks the filters order by order. Each statement names its index: SQLite has no statistics
 * here, and its own choice may read or sort the whole table.
 */

import type { Timeline } from '../../core/cluster/timelines/timeline.ts'
import type { Connection, Value } from '../../core/sqlite/connection.ts'
import { decodeCursor, encodeCursor } from '../../core/sqlite/cursor.ts'
import type { LogIndex } from '../../util/ids.ts'
import type { CommittedPage, OrderPageQuery, OrderRecord } from './order.ts'

/** The most orders examined to read one page. That takes about 10 ms, or 30 ms with a text search. */
export const ordersExaminedMax = 2_500
/** The most bytes of order JSON examined to read one page. An order of 500 lines has about 100 kB. */
const examinedSizeBytesMax = 8_000_000
/** A page of orders ends at this size. It leaves room in one RPC response for the order that crosses the limit. */
export const pageSizeBytesMax = 2_000_000

/** These expressions must match those of the SQL indexes, or SQLite can't use them. */
const createdAt = `json_extract(json, '$.createdAt')`
const isOpen = `status IN ('placed', 'paid')`
const isUnpaid = `(status = 'placed' AND json_extract(json, '$.total') > 0)`

/** A stored order joined with its personal data. */
export type OrderRow = {
  json: string
  contact: string | null
  note: string | null
  shipment: string | null
  is_erasure_pending: number | null
}
/** `json` is null when a filter excludes the order. */
type ExaminedRow = Omit<OrderRow, 'json'> & { json: string | null; sizeBytes: number }

type Filter = {
  readonly index: string
  /**
   * The SQL expression that is indexed, and the values (`keys`) that it may have. Per value, the index lists orders in log
   * order.
   */
  readonly expression: string
  readonly keys: readonly Value[]
  /** The same filter as a condition on one order, and its parameters. */
  readonly check: string
  readonly values: readonly Value[]
}
type Query = OrderPageQuery & { readonly timeline: Timeline | null }
type Scan = { readonly limit: number; readonly after?: Value | undefined; readonly oldest?: boolean }
type FilterQuery = Pick<OrderPageQuery, 'number' | 'user' | 'open' | 'payment' | 'status'>

/** Parses a stored order and adds its personal data. */
export function toOrder(row: OrderRow): OrderRecord {
  const order = JSON.parse(row.json) as OrderRecord
  if (row.contact !== null) order.contact = JSON.parse(row.contact) as NonNullable<OrderRecord['contact']>
  if (row.note !== null) order.note = row.note
  if (row.shipment !== null) order.shipment = JSON.parse(row.shipment) as NonNullable<OrderRecord['shipment']>
  if (row.is_erasure_pending !== null) order.erasure = 'pending'
  return order
}

/** Returns the filters of a query that have an index. */
function toFilters(connection: Connection, { number, user, open, payment, status }: FilterQuery): Filter[] {
  const filters: Filter[] = []
  const add = (index: string, expression: string, key: Value, more: Partial<Filter> = {}): void =>
    void filters.push({ index, expression, keys: [key], check: `${expression} = ?`, values: [key], ...more })
  if (number !== undefined) add('orders_by_number', `json_extract(json, '$.number')`, number)
  if (user !== undefined) {
    const sql = 'SELECT guest FROM adopted_guests WHERE account = ?'
    const guests = connection.all<{ guest: string }>(sql, user)
    add('orders_by_user', 'user', user, {
      keys: [user, ...guests.map(({ guest }) => guest)],
      check: '(user = ? OR (SELECT account FROM adopted_guests WHERE guest = user) = ?)',
      values: [user, user],
    })
  }
  if (open !== undefined) {
    const either = open === 'any' ? { keys: [0, 1], check: isOpen, values: [] } : {}
    add('open_orders', `${isOpen} AND ${isUnpaid}`, open === 'unpaid' ? 1 : 0, either)
  }
  if (payment !== undefined) add('orders_by_payment', `json_extract(json, '$.payment')`, payment)
  if (status !== undefined) add('orders_by_status', 'status', status)
  return filters
}

/** Returns the log indexes of up to `limit` orders of a filter, or of all orders, that follow `after` in log order. */
function scanByLogIndex(connection: Connection, filter: Filter | undefined, scan: Scan): LogIndex[] {
  const { limit, after, oldest = false } = scan
  const range = `decided_index ${oldest ? '>' : '<'} ? ORDER BY decided_index ${oldest ? 'ASC' : 'DESC'} LIMIT ?`
  const start = after ?? (oldest ? 0 : Number.MAX_SAFE_INTEGER)
  if (filter === undefined)
    return connection.numbers(`SELECT decided_index FROM orders NOT INDEXED WHERE ${range}`, start, limit)
  const sql = `SELECT decided_index FROM orders INDEXED BY ${filter.index} WHERE ${filter.expression} = ? AND ${range}`
  return filter.keys
    .flatMap((key) => connection.numbers(sql, key, start, limit))
    .sort((one, other) => (oldest ? one - other : other - one))
    .slice(0, limit)
}

/** Returns the log indexes of up to `limit` orders of the query's period that follow its cursor, by `createdAt` and id. */
function scanByTime(connection: Connection, filters: readonly Filter[], query: Query): LogIndex[] {
  const { limit, cursor, oldest = false } = query
  // If a filter matches fewer than `limit` orders, sort only those. That is faster than scanning the time range.
  const few = filters
    .values()
    .map((filter) => scanByLogIndex(connection, filter, { limit }))
    .find(({ length }) => length < limit)
  const [source, sourceValues] =
    few === undefined
      ? ['INDEXED BY orders_by_created WHERE', []]
      : ['NOT INDEXED WHERE decided_index IN (SELECT value FROM json_each(?)) AND', [JSON.stringify(few)]]
  const scan = (rest: string, ...values: Value[]): LogIndex[] =>
    connection.numbers(
      `SELECT decided_index FROM orders ${source} ${rest} LIMIT ?`,
      ...sourceValues,
      ...values,
      limit,
    )
  const direction = oldest ? 'ASC' : 'DESC'
  let { from = '', to = '~' } = query
  let ties: LogIndex[] = []
  if (cursor !== undefined) {
    // Scan twice, because SQLite can seek by only one bound per side: first the remaining orders with the cursor's
    // timestamp, then the rest of the period.
    const { key, id } = decodeCursor(listName(query), 'string', cursor)
    const at = String(key)
    if (from <= at && at < to)
      ties = scan(`${createdAt} = ? AND id ${oldest ? '>' : '<'} ? ORDER BY id ${direction}`, at, id)
    if (oldest && at >= from) from = `${at} `
    if (!oldest && at < to) to = at
  }
  const period = `${createdAt} >= ? AND ${createdAt} < ?`
  const later = scan(`${period} ORDER BY ${createdAt} ${direction}, id ${direction}`, from, to)
  return [...ties, ...later].slice(0, limit)
}

function isByTime({ from, to }: Query): boolean {
  return from !== undefined || to !== undefined
}

/** Returns the name stored in a page cursor. A cursor from another sort order or timeline has a different name. */
function listName(query: Query): string {
  const name = `orders${isByTime(query) ? '-by-time' : ''}${query.oldest === true ? '-oldest' : ''}`
  return query.timeline === null ? name : `${name}@${query.timeline.id}`
}

/** Returns the next `ordersExaminedMax` orders in list order, plus one that shows whether more follow. */
function findCandidates(connection: Connection, filters: readonly Filter[], query: Query): LogIndex[] {
  const limit = ordersExaminedMax + 1
  if (isByTime(query)) return scanByTime(connection, filters, { ...query, limit })
  const after =
    query.cursor === undefined ? undefined : decodeCursor(listName(query), 'number', query.cursor).key
  const { oldest = false } = query
  // Each filter's index contains all matches, so scan each and use the most selective: the one whose `limit` entries cover
  // the longest range of the log.
  const reach = (scan: readonly LogIndex[]): number => (scan[limit - 1] ?? 0) * (oldest ? 1 : -1)
  let best: LogIndex[] | null = null
  for (const filter of filters.length === 0 ? [undefined] : filters) {
    const scan = scanByLogIndex(connection, filter, { limit, after, oldest })
    if (scan.length < limit) return scan
    if (best === null || reach(scan) > reach(best)) best = scan
  }
  return best ?? []
}

function encodeCursorAfter(connection: Connection, query: Query, index: LogIndex): string {
  const sql = `SELECT ${createdAt} AS key, id FROM orders WHERE decided_index = ?`
  const position = isByTime(query) ? connection.one<{ key: string; id: string }>(sql, index) : undefined
  return encodeCursor(listName(query), position ?? { key: index, id: '' })
}

function matchesText({ number, contact, note, lines }: OrderRecord, words: string): boolean {
  const details = [number, ...Object.values(contact ?? {}), note]
  const texts = [...details, ...lines.flatMap(({ title, sku }) => [title, sku])]
  return texts.some((text) => text?.toLowerCase().includes(words) ?? false)
}

/**
 * Returns the matching orders among the next `ordersExaminedMax`, up to `query.limit`. The page may be short or empty and
 * still have a `next` cursor.
 *
 * @throws `invalid-request` for a cursor of another list.
 */
export function readPage(connection: Connection, query: Query): CommittedPage {
  const filters = toFilters(connection, query)
  const conditions = ['true', ...filters.map(({ check }) => check)].join(' AND ')
  const values = filters.flatMap((filter) => filter.values)
  const sql = `SELECT iif(${conditions}, json, NULL) AS json, octet_length(json) AS sizeBytes, contact, note, shipment,
    is_erasure_pending FROM orders LEFT JOIN order_contacts USING (decided_index) WHERE decided_index = ?`
  const words = query.q?.toLowerCase()
  const items: OrderRecord[] = []
  let [examined, examinedSizeBytes, pageSizeBytes, last] = [0, 0, 0, 0]
  const cut = () => ({ items, next: encodeCursorAfter(connection, query, last) })
  for (const index of findCandidates(connection, filters, query)) {
    if (examined === ordersExaminedMax || examinedSizeBytes > examinedSizeBytesMax) return cut()
    const row = connection.one<ExaminedRow>(sql, ...values, index) as ExaminedRow
    const order = row.json === null ? null : toOrder({ ...row, json: row.json })
    if (order !== null && (words === undefined || matchesText(order, words))) {
      if (items.length === query.limit || pageSizeBytes > pageSizeBytesMax) return cut()
      items.push(order)
      pageSizeBytes += row.sizeBytes
    }
    examined += 1
    examinedSizeBytes += row.sizeBytes
    last = index
  }
  return { items, next: null }
}

/** Counts the orders that match one filter, up to `limit`, by its index alone. */
export function countOrders(
  connection: Connection,
  query: Pick<FilterQuery, 'open'> | Pick<FilterQuery, 'payment'>,
  limit: number,
): number {
  return scanByLogIndex(connection, toFilters(connection, query)[0], { limit }).length
}
