/**
 * Everything that knows how an order is stored: the decoder of the column `orders.json`, and the SQL that
 * looks into that column. An expression that an index uses must match the index in `module.ts`, or SQLite
 * can't use it. The SQL only extracts single fields. Whatever else a query needs is a fact (`facts/`).
 */

import type { Contact } from '#crdt/order-details.ts'
import type { Totals } from '#node/shop/quotes/totals.ts'
import type { OrderRecord } from './order.ts'

/** A stored order joined with its personal data. */
export type OrderRow = {
  json: string
  contact: string | null
  note: string | null
  metadata: string | null
  tracking: string | null
  is_erasure_pending: number | null
  /** The value of `formerLocale`. */
  former_locale: string | null
}

/**
 * The SQL for the shop's own locale when an order was placed. It is null unless the shop has changed its
 * language since (`former-locales.ts`). `json_each` yields the oldest change first.
 */
export const formerLocale = `(SELECT former.value ->> 'locale'
  FROM json_each((SELECT value FROM meta WHERE key = 'former_locales')) AS former
  WHERE former.value ->> 'endIndex' > log_index LIMIT 1)`

/** Parses a stored order, which has no personal data. */
export function parseOrder(json: string): OrderRecord {
  return JSON.parse(json) as OrderRecord
}

/** Parses a stored order and adds its personal data. */
export function toOrder(row: OrderRow): OrderRecord {
  const order = parseOrder(row.json)
  if (row.former_locale !== null) order.locale ??= row.former_locale
  if (row.contact !== null) order.contact = JSON.parse(row.contact) as Contact
  if (row.note !== null) order.note = row.note
  if (row.metadata !== null) Object.assign(order, JSON.parse(row.metadata))
  if (row.tracking !== null) order.tracking = JSON.parse(row.tracking) as NonNullable<OrderRecord['tracking']>
  if (row.is_erasure_pending !== null) order.erasure = 'pending'
  return order
}

/** Returns the SQL for a field's value. For several fields, that value is a JSON array. */
export function valueOf(...fields: readonly (keyof OrderRecord)[]): string {
  return `json_extract(json, ${fields.map((field) => `'$.${field}'`).join(', ')})`
}

/**
 * Returns the SQL for a field's JSON type, such as `integer` or `true`. It is null if the field is missing.
 */
export function typeOf(field: keyof OrderRecord): string {
  return `json_type(json, '$.${field}')`
}

/** The SQL for the time at which an order was placed. */
export const createdAt = valueOf('createdAt')

/** Selects the log indexes of the orders that were placed from one instant, and before another. */
export const periodSql = `SELECT log_index FROM orders INDEXED BY orders_by_created
  WHERE ${createdAt} >= ? AND ${createdAt} < ?`

/**
 * A SQL fragment for a contact's lowercase email address, to be followed by `= ?`. It repeats the conditions
 * of the partial index `order_contacts_by_email`, so that SQLite can use that index.
 */
export const contactEmail = `is_erasure_pending IS NULL AND lower(contact ->> '$.email') > ''
  AND lower(contact ->> '$.email')`

/**
 * A SQL expression that classifies an open order. It is `held` if the order has a hold, and `paid` if nothing
 * is due. For an unpaid order, it is `no-parcel` if nothing needs shipping, and otherwise the payment method
 * or `none`.
 */
export const dueMethod = `iif(json_type(json, '$.holds') IS NOT NULL, 'held', iif(status = 'placed'
  AND json_extract(json, '$.total') > 0, iif(json_type(json, '$.requiresShipping') IS NOT NULL, 'no-parcel',
  ifnull(json_extract(json, '$.paymentMethod'), 'none')), 'paid'))`

/**
 * A SQL condition that hides orders that were deleted as spam, unless money has arrived for them since. It
 * checks the status first, so that most orders' JSON need not be parsed.
 */
export const isListed = `(status NOT IN ('cancelled', 'refused') OR json ->> 'isDeleted' IS NULL
  OR json ->> 'payment' IS NOT NULL)`

/** A SQL condition for shipped orders that are not fully paid, including those that were free or credited. */
export const isShippedUnpaid = `status = 'shipped'
  AND ifnull(json_extract(json, '$.payment'), 'partially-paid') = 'partially-paid'`

/**
 * A SQL condition for unpaid orders that only their shopper can move on. It leaves out an order that is
 * partly paid or being packed, or whose payment the provider is processing. It keeps an order that waits for
 * its shopper to pay a voucher.
 */
export const waitsForShopper = `coalesce(orders.json ->> 'payment', orders.json ->> 'packedAt') IS NULL
  AND (orders.json ->> 'isPaymentProcessing' IS NULL OR orders.json ->> 'isShopperActionNeeded')`

/** Returns the SQL for a field of an order's shipping method. */
export function methodField(field: 'name' | 'pickup'): string {
  return `orders.json ->> '$.quote.shippingMethod.${field}'`
}

/**
 * A SQL condition for paid or shipped orders that have no valid invoice: they have no documents, or only
 * voided ones.
 */
export const lacksInvoice = `status IN ('paid', 'shipped') AND json ->> 'total' > 0
  AND (SELECT count(*) FROM invoices WHERE "order" = orders.id) <= ifnull(json ->> 'voidedDocuments', 0)`

/** An order's lines and their prices, without its history. */
export type PlainOrder = Pick<OrderRecord, 'lines' | 'catalogVersion' | 'conversion'> & {
  readonly quote?: Pick<Totals, 'lines' | 'taxes' | 'pricesIncludeTax'> | undefined
}

/** The SQL for a `PlainOrder`. Reading it takes half as long as reading the whole order. */
export const plainOrder = `json_extract(json, '$.lines', '$.catalogVersion', '$.quote.lines', '$.quote.taxes',
  '$.quote.pricesIncludeTax', '$.conversion')`

/** Parses the value of `plainOrder`. */
export function parsePlainOrder(json: string): PlainOrder {
  type Values = [
    OrderRecord['lines'],
    number,
    Totals['lines'] | null,
    Totals['taxes'],
    boolean,
    OrderRecord['conversion'] | null,
  ]
  const [lines, catalogVersion, priced, taxes, pricesIncludeTax, at] = JSON.parse(json) as Values
  const order = { lines, catalogVersion, conversion: at ?? undefined }
  return priced ? { ...order, quote: { lines: priced, taxes, pricesIncludeTax } } : order
}

/** The fields of an order that its brief needs. The ledger of a history in today's shape needs no others. */
const briefFields = [
  'id',
  'number',
  'status',
  'payment',
  'holds',
  'createdAt',
  'currency',
  'conversion',
  'total',
  'history',
] as const

/** The SQL for the fields that an order's brief needs. */
export const briefOrder = valueOf(...briefFields)

/** Parses the value of `briefOrder`. */
export function parseBriefOrder(json: string): Pick<OrderRecord, (typeof briefFields)[number]> {
  const values = JSON.parse(json) as unknown[]
  const order: { [name: string]: unknown } = { number: null }
  for (const [at, name] of briefFields.entries()) if (values[at] !== null) order[name] = values[at]
  return order as never
}
