/**
 * Walks an index in the order of a list, from a cursor. Each statement names its index: SQLite has no
 * statistics here, and its own choice may read or sort the whole table.
 */

import type { Timeline } from '#node/core/cluster/timelines/timeline.ts'
import type { Value } from '#node/core/sqlite/connection.ts'
import { decodeCursor, encodeCursor } from '#node/core/sqlite/cursor.ts'
import type { Reader } from '#node/core/state/reports/report.ts'
import type { OrderPageQuery } from '#node/shop/orders/requests.ts'
import { createdAt } from '#node/shop/orders/stored-order.ts'
import type { LogIndex } from '#util/ids.ts'
import type { Filter } from './order-filters.ts'

/** `nowMs` is the time by which `overdue` goes. */
export type PageQuery = OrderPageQuery & { readonly timeline: Timeline | null; readonly nowMs?: number }
type Scan = {
  readonly limit: number
  readonly after?: LogIndex
  readonly oldest?: boolean
}
function toIndexClause(index: string | null): string {
  return index === null ? 'NOT INDEXED' : `INDEXED BY ${index}`
}

/**
 * Returns the log indexes of up to `limit` orders of a filter, or of all orders, that follow `after` in log
 * order.
 */
function scanByLogIndex(reader: Reader, filter: Filter | undefined, scan: Scan): LogIndex[] {
  const { limit, after, oldest = false } = scan
  const range = oldest
    ? 'log_index > ? ORDER BY log_index LIMIT ?'
    : 'log_index < ? ORDER BY log_index DESC LIMIT ?'
  const start = after ?? (oldest ? 0 : Number.MAX_SAFE_INTEGER)
  if (filter === undefined)
    return reader.numbers(`SELECT log_index FROM orders NOT INDEXED WHERE ${range}`, start, limit)
  const found = [filter, filter.other ?? []]
    .flat()
    .flatMap(({ table = 'orders', index, expression, parameters = [], keys, before = Infinity }) => {
      const sql = `SELECT log_index FROM ${table} ${toIndexClause(index)}
        WHERE ${expression} = ? AND ${range}`
      return keys
        .flatMap((key) =>
          reader.numbers(sql, ...parameters, key, oldest ? start : Math.min(start, before), limit),
        )
        .filter((logIndex) => logIndex < before)
    })
  return [...new Set(found)].sort((one, other) => (oldest ? one - other : other - one)).slice(0, limit)
}

/**
 * Returns the log indexes of up to `limit` orders of the query's period that follow its cursor, by
 * `createdAt` and id.
 */
function scanByTime(reader: Reader, filters: readonly Filter[], query: PageQuery): LogIndex[] {
  const { limit, cursor, oldest = false } = query
  // If a filter matches fewer than `limit` orders, sort only those. That is faster than scanning the time
  // range.
  const few = filters
    .values()
    .map((filter) => scanByLogIndex(reader, filter, { limit }))
    .find(({ length }) => length < limit)
  const [source, sourceValues] =
    few === undefined
      ? ['INDEXED BY orders_by_created WHERE', []]
      : ['NOT INDEXED WHERE log_index IN (SELECT value FROM json_each(?)) AND', [JSON.stringify(few)]]
  const scan = (rest: string, ...values: Value[]): LogIndex[] =>
    reader.numbers(
      `SELECT log_index FROM orders ${source} ${rest} LIMIT ?`,
      ...sourceValues,
      ...values,
      limit,
    )
  const direction = oldest ? 'ASC' : 'DESC'
  let { from = '', to = '~' } = query
  let ties: LogIndex[] = []
  if (cursor !== undefined) {
    // Scan twice, because SQLite can seek by only one bound per side: first the remaining orders with the
    // cursor's timestamp, then the rest of the period.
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

/** Returns whether a list is sorted by time, and not in log order. */
export function isByTime({ from, to }: PageQuery): boolean {
  return from !== undefined || to !== undefined
}

/**
 * Returns the name stored in a page cursor. A cursor from another sort order or timeline has a different
 * name.
 */
function listName(query: PageQuery): string {
  const name = `orders${isByTime(query) ? '-by-time' : ''}${query.oldest ? '-oldest' : ''}`
  return query.timeline === null ? name : `${name}@${query.timeline.id}`
}

/** Returns the log index after which a list in log order continues. */
export function decodeLogIndex(query: PageQuery): LogIndex {
  if (query.cursor !== undefined) return Number(decodeCursor(listName(query), 'number', query.cursor).key)
  return query.oldest ? 0 : Number.MAX_SAFE_INTEGER
}

/**
 * Returns the `query.limit` orders that follow the cursor in list order. It may skip orders that don't match.
 */
export function findCandidates(reader: Reader, filters: readonly Filter[], query: PageQuery): LogIndex[] {
  const { limit } = query
  if (isByTime(query)) return scanByTime(reader, filters, query)
  const after = decodeLogIndex(query)
  const { oldest = false } = query
  // Each filter's index contains all matches, so scan each and use the most selective: the one whose `limit`
  // entries cover the longest range of the log.
  const reach = (scan: readonly LogIndex[]): number => (scan[limit - 1] ?? 0) * (oldest ? 1 : -1)
  let best: LogIndex[] | null = null
  for (const filter of filters.length === 0 ? [undefined] : filters) {
    const scan = scanByLogIndex(reader, filter, { limit, after, oldest })
    if (scan.length < limit) return scan
    if (best === null || reach(scan) > reach(best)) best = scan
  }
  return best ?? []
}

/** Returns the cursor that follows an order, or with null, the cursor that precedes all orders. */
export function encodeCursorAfter(reader: Reader, query: PageQuery, index: LogIndex | null): string {
  if (!isByTime(query)) {
    const key = index ?? (query.oldest ? 0 : Number.MAX_SAFE_INTEGER)
    return encodeCursor(listName(query), { key, id: '' })
  }
  const sql = `SELECT ${createdAt} AS key, id FROM orders WHERE log_index = ?`
  const position = reader.one<{ key: string; id: string }>(sql, index)
  return encodeCursor(listName(query), position ?? { key: query.oldest ? '' : '~', id: '' })
}
