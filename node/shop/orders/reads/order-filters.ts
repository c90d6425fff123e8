/** The filters of a list of orders, each as an index to scan and a condition to check. */

import { sum } from 'es-toolkit/math'
import type { Value } from '#node/core/sqlite/connection.ts'
import type { Reader } from '#node/core/state/reports/report.ts'
import { factCheck, filledFrom } from '#node/shop/orders/facts/fact-sql.ts'
import { hasFact, type Fact, type FactName } from '#node/shop/orders/facts/facts.ts'
import { unresolvedKey } from '#node/shop/orders/facts/released-indexes.ts'
import { isUnpaid } from '#node/shop/orders/ledger/ledger.ts'
import { paymentMethodSchema } from '#node/shop/orders/payment-methods.ts'
import type { OpenOrders, OrderPageQuery } from '#node/shop/orders/requests.ts'
import {
  contactEmail,
  dueMethod,
  isListed,
  isShippedUnpaid,
  parseOrder,
  typeOf,
  valueOf,
  methodField,
} from '#node/shop/orders/stored-order.ts'
import { foldEmail } from '#util/email.ts'
import type { LogIndex } from '#util/ids.ts'
import { listLastUnitOrders } from './last-units.ts'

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
/** A condition on orders, with the index that lists at least its matches. */
export type Filter = Source & {
  /** The same filter as a condition on one order, and its parameters. */
  readonly check: string
  readonly values: readonly Value[]
  /** A second source, whose orders are added to this filter's. */
  readonly other?: Source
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

/** Returns the filter for the orders with these log indexes. */
export function toListFilter(keys: readonly LogIndex[]): Filter {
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
export function toFilters(reader: Reader, query: FilterQuery): Filter[] {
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

/** Answers the part of a filter's `check` that no column answers. */
function accepts(json: string, question: FactName | 'unpaid', value?: string): boolean {
  const order = parseOrder(json)
  return question === 'unpaid' ? isUnpaid(order) : hasFact(order, question, value)
}

/** Returns the first `limit` of the given orders that pass the filters. */
export function selectMatches(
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
