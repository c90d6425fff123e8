/**
 * Keyset pagination over `orders`. A page is read in slices: each walks one index in the order of the list,
 * and checks the filters order by order. Each statement names its index: SQLite has no statistics here, and
 * its own choice may read or sort the whole table.
 */

import { chunk } from 'es-toolkit/array'
import { sum } from 'es-toolkit/math'
import type { Timeline } from '#node/core/cluster/timelines/timeline.ts'
import type { Value } from '#node/core/sqlite/connection.ts'
import { decodeCursor, encodeCursor } from '#node/core/sqlite/cursor.ts'
import type { Reader, Report, Steps } from '#node/core/state/reports/report.ts'
import { hasUnfilled, listDownloadOrders } from '#node/shop/orders/facts/fact-lists.ts'
import { factCheck, filledFrom } from '#node/shop/orders/facts/fact-sql.ts'
import { hasFact, type Fact, type FactName } from '#node/shop/orders/facts/facts.ts'
import { unresolvedKey } from '#node/shop/orders/facts/released-indexes.ts'
import { isUnpaid } from '#node/shop/orders/ledger/ledger.ts'
import { listOverdue } from '#node/shop/orders/on-invoice/debt-lists.ts'
import { withInvoiceDue } from '#node/shop/orders/on-invoice/invoice-due.ts'
import { parseOrderNumber } from '#node/shop/orders/order-number.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { paymentMethodSchema } from '#node/shop/orders/payment-methods.ts'
import type { CommittedPage, OpenOrders, OrderPageQuery } from '#node/shop/orders/requests.ts'
import { OrderSearch, type Slice } from '#node/shop/orders/search/order-search.ts'
import {
  contactEmail,
  createdAt,
  dueMethod,
  isListed,
  isShippedUnpaid,
  parseOrder,
  typeOf,
  valueOf,
  formerLocale,
  toOrder,
  type OrderRow,
  methodField,
} from '#node/shop/orders/stored-order.ts'
import { foldEmail } from '#util/email.ts'
import type { LogIndex } from '#util/ids.ts'
import { listLastUnitOrders } from './last-units.ts'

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

const isOpen = `status IN ('placed', 'paid')`
const isOpenPickup = `${isOpen} AND ${methodField('pickup')} IS NOT NULL`

/**
 * A SQL expression for an order's owner: the account to which its guest has since logged in, or else its
 * user.
 */
export const owner = 'ifnull((SELECT account FROM linked_guests WHERE guest = user), user)'
/**
 * A SQL condition for orders whose owner has no account: the orders of guests, and of accounts that a
 * password reset has replaced.
 */
export const hasNoAccount = `NOT EXISTS (SELECT 1 FROM accounts WHERE accounts.id = ${owner})`

/** The orders that one index lists. */
type Source = {
  readonly table?: 'order_contacts' | 'order_facts'
  /** Null for the primary key. */
  readonly index: string | null
  /**
   * The SQL expression that is indexed, and the values (`keys`) that it may have. Per value, the index lists
   * orders in log order.
   */
  readonly expression: string
  readonly keys: readonly Value[]
  /** The parameters of `expression`. */
  readonly parameters?: readonly Value[]
  /** Limits the source to the orders before this log index. */
  readonly before?: LogIndex
}
type Filter = Source & {
  /** The same filter as a condition on one order, and its parameters. */
  readonly check: string
  readonly values: readonly Value[]
  /** A second source, whose orders are added to this filter's. */
  readonly other?: Source
}
/** `nowMs` is the time by which `overdue` goes. */
export type PageQuery = OrderPageQuery & { readonly timeline: Timeline | null; readonly nowMs?: number }
/**
 * A search lists orders in two passes: first those whose contact or note matches (`customer`), and then all
 * other matches (`rest`). A list without a search has only the pass `rest`.
 */
type Pass = 'customer' | 'rest'
type Position = { pass: Pass; cursor: string | undefined }
type Conditions = { readonly filters: readonly Filter[]; readonly search: OrderSearch | null }
type Scan = {
  readonly limit: number
  readonly after?: LogIndex
  readonly oldest?: boolean
}
type FilterQuery = Pick<
  OrderPageQuery,
  | 'number'
  | 'user'
  | 'includesMatchedByEmail'
  | 'email'
  | 'open'
  | 'review'
  | 'payment'
  | 'status'
  | 'discount'
  | 'shippingMethod'
  | 'pickup'
>

function toOpenFilter(
  open: Exclude<OpenOrders, 'shipped-unpaid' | 'unresolved' | 'awaiting-return' | 'last-units'>,
  arePickups: boolean,
): Filter {
  const unpaid = [...paymentMethodSchema.options, 'none', 'no-parcel']
  const awaited = ['online', 'bank-transfer', 'no-parcel', 'none']
  const keys = {
    any: [...unpaid, 'paid', 'held'],
    unpaid,
    paid: ['paid'],
    'awaiting-payment': awaited,
    'to-ship': [...unpaid, 'paid'].filter((key) => !awaited.includes(key)),
    'on-hold': ['held'],
  }[open]
  const expression = `${arePickups ? isOpenPickup : isOpen} AND ${dueMethod}`
  const hasKey = `${expression} IN (${keys.map(() => '?').join(', ')})`
  const index = arePickups ? 'open_pickups' : 'open_orders'
  // The index has an unpaid order on invoice as a bank transfer, although it ships before it is paid.
  const isOnInvoice = `(${isOpen} AND ${dueMethod} = 'bank-transfer' AND ${typeOf('isOnInvoice')} IS NOT NULL)`
  const source = { index, expression, keys }
  if (open === 'awaiting-payment')
    return { ...source, check: `${hasKey} AND NOT ${isOnInvoice}`, values: keys }
  if (open !== 'to-ship') return { ...source, check: hasKey, values: keys }
  return {
    ...source,
    other: { ...source, keys: ['bank-transfer'] },
    check: `(${hasKey} OR ${isOnInvoice}) AND NOT ${factCheck}`,
    values: [...keys, 'only-download', '', 'only-download', ''],
  }
}

/**
 * Matches shipped orders that are not fully paid. The index also has orders that were free or credited in
 * full, which `check` filters out. Only an old order can lack a stored balance.
 */
const shippedUnpaidFilter: Filter = {
  index: 'shipped_unpaid_orders',
  expression: `${isShippedUnpaid} AND status`,
  keys: ['shipped'],
  check: `${isShippedUnpaid} AND ifnull((SELECT balance > 0 FROM order_balances
    WHERE order_balances.log_index = orders.log_index), accepts(json, 'unpaid'))`,
  values: [],
}

/** Returns the filter for a fact. `unfilled` finds the candidates among the orders that are not filled. */
function toFactFilter(reader: Reader, [name, value]: Fact, unfilled: Source): Filter {
  return {
    table: 'order_facts',
    index: 'order_facts_by_name',
    expression: 'name = ? AND value',
    parameters: [name],
    keys: [value],
    check: factCheck,
    values: [name, value, name, value],
    other: { ...unfilled, before: reader.number(`SELECT ${filledFrom}`) },
  }
}

const unresolvedSource: Source = { index: 'unresolved_orders', expression: unresolvedKey, keys: ['text'] }
const allOrders: Source = { index: null, expression: '1', keys: [1] }

function toEmailFilter(email: string): Filter {
  const check = `EXISTS (SELECT 1 FROM order_contacts
    WHERE log_index = orders.log_index AND ${contactEmail} = ?)`
  const keys = [foldEmail(email)]
  return {
    table: 'order_contacts',
    index: 'order_contacts_by_email',
    expression: contactEmail,
    keys,
    check,
    values: keys,
  }
}

/** Returns the filter for the orders that a user may see, by the same rules as `findAccess`. */
function toUserFilter(reader: Reader, user: string, { includesMatchedByEmail }: FilterQuery): Filter {
  const guests = reader.column<string>('SELECT guest FROM linked_guests WHERE account = ?', user)
  const keys = [user, ...guests]
  const own = {
    index: 'orders_by_user',
    expression: 'user',
    keys,
    check: `? IN (user, ${owner})`,
    values: [user],
  }
  const sql = `SELECT json ->> 'email' AS email FROM accounts WHERE id = ? AND json ->> 'isEmailVerified'`
  const verified = includesMatchedByEmail && reader.one<{ email: string }>(sql, user)
  if (verified === undefined) return own
  const other = toEmailFilter(verified.email)
  const check = `(${own.check} OR (${hasNoAccount} AND status != 'refused' AND ${other.check}))`
  return { ...own, other, check, values: [user, ...other.values] }
}

function toListFilter(keys: readonly LogIndex[]): Filter {
  // The unary plus keeps SQLite from looking up the orders through this list. SQLite would then return them
  // in this list's order, but `selectMatches` needs them in the order of its candidates.
  const check = '+orders.log_index IN (SELECT value FROM json_each(?))'
  return { index: null, expression: 'log_index', keys, check, values: [JSON.stringify(keys)] }
}

/** Returns a filter for orders that no index lists. It walks the primary key. */
function toScanFilter(check: string, ...values: Value[]): Filter {
  return { ...allOrders, check, values }
}

/** Returns the filters of a query, other than its period, its search text, `undeliverable` and `overdue`. */
function toFilters(reader: Reader, query: FilterQuery): Filter[] {
  const { number, user, email, open, payment, status, discount, shippingMethod, pickup } = query
  const filters: Filter[] = []
  const add = (index: string, expression: string, key: Value, more: Partial<Filter> = {}): void =>
    void filters.push({ index, expression, keys: [key], check: `${expression} = ?`, values: [key], ...more })
  if (number !== undefined) add('orders_by_number', valueOf('number'), number)
  if (user !== undefined) filters.push(toUserFilter(reader, user, query))
  if (email !== undefined) filters.push(toEmailFilter(email))
  if (open === 'shipped-unpaid') filters.push(shippedUnpaidFilter)
  else if (open === 'unresolved') filters.push(toFactFilter(reader, ['unresolved', ''], unresolvedSource))
  else if (open === 'last-units') filters.push(toListFilter(listLastUnitOrders(reader)))
  else if (open === 'awaiting-return') add('orders_awaiting_return', typeOf('awaitsReturn'), 'true')
  else if (open !== undefined) filters.push(toOpenFilter(open, pickup === 'to-collect'))
  if (query.review) add('orders_in_review', typeOf('publishedRevision'), 'integer')
  if (payment !== undefined) add('orders_by_payment', valueOf('payment'), payment)
  if (status !== undefined) add('orders_by_status', 'status', status)
  if (discount !== undefined) filters.push(toFactFilter(reader, ['discount', discount], allOrders))
  if (shippingMethod !== undefined) filters.push(toScanFilter(`${methodField('name')} = ?`, shippingMethod))
  // A pickup is to collect while goods are ready, and also while it is open.
  const orOpen = {
    other: toOpenFilter('any', true),
    check: `(${typeOf('awaitsPickup')} = ? OR (${isOpenPickup}))`,
  }
  if (pickup === 'none') filters.push(toScanFilter(`${methodField('pickup')} IS NULL`))
  else if (pickup)
    add('orders_awaiting_pickup', typeOf('awaitsPickup'), 'true', pickup === 'ready' ? {} : orOpen)
  return filters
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

function isByTime({ from, to }: PageQuery): boolean {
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
function decodeLogIndex(query: PageQuery): LogIndex {
  if (query.cursor !== undefined) return Number(decodeCursor(listName(query), 'number', query.cursor).key)
  return query.oldest ? 0 : Number.MAX_SAFE_INTEGER
}

/**
 * Returns the `query.limit` orders that follow the cursor in list order. It may skip orders that don't match.
 */
function findCandidates(reader: Reader, filters: readonly Filter[], query: PageQuery): LogIndex[] {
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
function encodeCursorAfter(reader: Reader, query: PageQuery, index: LogIndex | null): string {
  if (!isByTime(query)) {
    const key = index ?? (query.oldest ? 0 : Number.MAX_SAFE_INTEGER)
    return encodeCursor(listName(query), { key, id: '' })
  }
  const sql = `SELECT ${createdAt} AS key, id FROM orders WHERE log_index = ?`
  const position = reader.one<{ key: string; id: string }>(sql, index)
  return encodeCursor(listName(query), position ?? { key: query.oldest ? '' : '~', id: '' })
}

/** Returns the next orders of a list that match the search in this pass. Some may not pass the filters. */
function readSlice(reader: Reader, { filters, search }: Conditions, query: PageQuery, pass: Pass): Slice {
  if (search !== null && filters.length === 0 && !isByTime(query))
    return search.scan(pass, decodeLogIndex(query), query.oldest === true)
  const candidates = findCandidates(reader, filters, query)
  return { found: search?.select(pass, candidates) ?? candidates, end: candidates[query.limit - 1] ?? null }
}

/** Answers the part of a filter's `check` that no column answers. */
function accepts(json: string, question: FactName | 'unpaid', value?: string): boolean {
  const order = parseOrder(json)
  return question === 'unpaid' ? isUnpaid(order) : hasFact(order, question, value)
}

/** Returns the first `limit` of the given orders that pass the filters. */
function selectMatches(
  reader: Reader,
  filters: readonly Filter[],
  candidates: readonly LogIndex[],
  limit: number,
): LogIndex[] {
  const checks = [isListed, ...filters.map((filter) => filter.check)].join(' AND ')
  const sql = `SELECT log_index FROM (SELECT value AS log_index FROM json_each(?))
    CROSS JOIN orders USING (log_index) WHERE ${checks} LIMIT ?`
  const values = filters.flatMap((filter) => filter.values)
  return reader.filter(accepts, sql, JSON.stringify(candidates), ...values, limit)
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

/**
 * Counts the orders that match one filter, by its index alone, less those with the log indexes in `except`. Call
 * it only from a report.
 */
export function countOrders(
  reader: Reader,
  query: Pick<FilterQuery, 'payment' | 'pickup'> & { readonly open?: Exclude<OpenOrders, 'unresolved'> },
  except: readonly LogIndex[] = [],
): number {
  const [filter] = toFilters(reader, query) as [Filter]
  const sql = `SELECT count(*) FROM orders INDEXED BY ${filter.index} WHERE ${filter.expression} = ?
    AND +log_index NOT IN (SELECT value FROM json_each(?))`
  return sum(filter.keys.flatMap((key) => reader.numbers(sql, key, JSON.stringify(except))))
}
