/** Canonical JSON of order intents and outcomes: equal values always serialize to equal text. */

import {
  isCleanText,
  parseOrderId,
  parseSku,
  parseVariantId,
  parseUserId,
  type OrderId,
  type Tag,
} from '#util/ids.ts'
import { metadataSchema, type Metadata } from '#util/metadata.ts'
import { invalidDocument } from './encoding.ts'
import { dotPattern, tagPattern } from './names.ts'
import { contactFields, contactSchema, orderDetailFields, type OrderDetails } from './order-details.ts'
import type { CardPayment, IntentLine, OrderIntent, OrderOutcome, OrderTerms } from './types.ts'

/**
 * An order outcome as the cart stores it. The entries that a placed order bought are stored as separate
 * operations.
 */
export type RecordedOutcome = { readonly status: 'placed' } | Exclude<OrderOutcome, { status: 'placed' }>

/**
 * The most items in a list of an order intent. It exceeds `cartEntriesMax`, because merged carts can be
 * larger.
 */
const listLengthMax = 5_000
/**
 * The maximum length of a hash or reason code in an order intent or outcome. It fits 512 bits in hexadecimal.
 */
const hashLengthMax = 128
/** Longest note or address field. The HTTP API has stricter limits. */
const textLengthMax = 4_000
/**
 * The maximum length of an order's `offer`, the JSON of what extensions have added to the quote. The largest
 * valid offer fits, even if every character is escaped.
 */
export const offerLengthMax = 32_000
/** Longest title of an order line: up to 255 characters each for the product and the variant. */
export const titleLengthMax = 600

type Raw = { readonly [name: string]: unknown }

function parseObject(raw: unknown, what: string): Raw {
  if (typeof raw !== 'object' || raw === null || Array.isArray(raw)) throw invalidDocument(what)
  return raw as Raw
}

function parseText(raw: unknown, what: string, lengthMax: number): string {
  if (typeof raw !== 'string' || raw.length > lengthMax || !isCleanText(raw)) throw invalidDocument(what)
  return raw
}

function parseCount(raw: unknown, what: string): number {
  if (!Number.isSafeInteger(raw) || (raw as number) < 0) throw invalidDocument(what)
  return raw as number
}

function parseList<Item>(raw: unknown, what: string, parse: (item: unknown) => Item): Item[] {
  if (!Array.isArray(raw) || raw.length > listLengthMax) throw invalidDocument(what)
  return raw.map(parse)
}

function parseMatching(raw: unknown, what: string, pattern: RegExp): string {
  if (typeof raw !== 'string' || !pattern.test(raw)) throw invalidDocument(what)
  return raw
}

function parseLine(value: unknown): IntentLine {
  const raw = parseObject(value, 'intent line')
  return {
    variant: parseVariantId(raw['variant']),
    sku: raw['sku'] === null ? null : parseSku(raw['sku']),
    title: parseText(raw['title'], 'intent title', titleLengthMax),
    quantity: parseCount(raw['quantity'], 'intent quantity'),
    unitPrice: parseCount(raw['unitPrice'], 'intent price'),
  }
}

/**
 * Validates metadata, and puts its keys in canonical order.
 * @throws `invalid-request`
 */
export function parseMetadata(raw: unknown): Metadata {
  const { data } = metadataSchema.safeParse(raw)
  if (data === undefined) throw invalidDocument('metadata')
  return data
}

function parseLineMetadata(raw: unknown): Pick<OrderIntent, 'lineMetadata'> {
  if (raw === undefined) return {}
  return {
    lineMetadata: parseList(raw, 'line metadata', (item) => (item === null ? null : parseMetadata(item))),
  }
}

/** The checkout fields whose values are objects, each with the names of its nested fields. */
const nestedFields: { readonly [field: string]: readonly string[] } = {
  contact: contactFields,
  billingAddress: contactSchema.shape.billingAddress.unwrap().keyof().options,
}

/**
 * Parses the named checkout fields, skipping absent ones. All are strings, except for the nested ones and
 * metadata.
 */
function parseDetails(raw: Raw, fields: readonly string[]): OrderDetails {
  const details: { [field: string]: unknown } = {}
  for (const field of fields) {
    if (raw[field] === undefined) continue
    const nested = nestedFields[field]
    if (field === 'metadata') details[field] = parseMetadata(raw[field])
    else if (nested === undefined) details[field] = parseText(raw[field], field, textLengthMax)
    else details[field] = parseDetails(parseObject(raw[field], field), nested)
  }
  return details
}

function parseCardPayment(value: unknown): CardPayment {
  const { hash, amount } = parseObject(value, 'gift card')
  return { hash: parseText(hash, 'gift card', hashLengthMax), amount: parseCount(amount, 'gift card') }
}

function parseTerms(value: unknown): OrderTerms {
  const raw = parseObject(value, 'intent terms')
  return {
    ...(raw['total'] === undefined ? {} : { total: parseCount(raw['total'], 'intent total') }),
    ...parseDetails(raw, ['shippingMethod', 'discountCode', 'paymentMethod', 'client', 'locale']),
    availabilityIndex: parseCount(raw['availabilityIndex'], 'availability index'),
    ...(raw['offer'] !== undefined && { offer: parseText(raw['offer'], 'offer', offerLengthMax) }),
    ...(raw['isFromHold'] === true && { isFromHold: true }),
    ...(raw['isOnInvoice'] === true && { isOnInvoice: true }),
    ...(raw['gifts'] !== undefined && { gifts: parseList(raw['gifts'], 'gifts', parseVariantId) }),
    ...(raw['giftCards'] !== undefined && {
      giftCards: parseList(raw['giftCards'], 'gift cards', parseCardPayment),
    }),
  }
}

function parseVerdict(raw: unknown): OrderIntent['verdict'] {
  if (raw !== 'agreed' && raw !== 'cart-changed' && raw !== 'empty-cart')
    throw invalidDocument('intent verdict')
  return raw
}

/** Validates an intent, puts its fields in canonical order and drops unknown fields. */
function canonicalFields(raw: Raw): OrderIntent {
  return {
    id: parseOrderId(raw['id']),
    user: parseUserId(raw['user']),
    bodyHash: parseText(raw['bodyHash'], 'body hash', hashLengthMax),
    cartHash: parseText(raw['cartHash'], 'cart hash', hashLengthMax),
    currency: parseMatching(raw['currency'], 'currency', /^[A-Z]{3}$/),
    lines: parseList(raw['lines'], 'intent lines', parseLine),
    ...parseLineMetadata(raw['lineMetadata']),
    tags: parseList(raw['tags'], 'intent tags', (tag) => parseMatching(tag, 'tag', tagPattern) as Tag),
    dots: parseList(raw['dots'], 'intent dots', (dot) => parseMatching(dot, 'dot', dotPattern)),
    ...parseDetails(raw, orderDetailFields),
    catalogVersion: parseCount(raw['catalogVersion'], 'catalog version'),
    verdict: parseVerdict(raw['verdict']),
    createdAtMs: parseCount(raw['createdAtMs'], 'time'),
    terms: parseTerms(raw['terms']),
  }
}

/** Serializes an intent as canonical JSON. */
export function canonicalIntent(intent: OrderIntent): string {
  return JSON.stringify(canonicalFields(intent))
}

/**
 * Parses an intent.
 * @throws `invalid-request` unless the text is canonical.
 */
export function parseIntent(value: string): OrderIntent {
  const intent = canonicalFields(parseObject(JSON.parse(value), 'intent'))
  if (JSON.stringify(intent) !== value) throw invalidDocument('intent is not canonical')
  return intent
}

function checkedOutcome(raw: Raw): RecordedOutcome {
  const status = raw['status']
  if (status === 'placed' || status === 'cancelled') return { status }
  if (status !== 'refused') throw invalidDocument('outcome')
  const reason = parseText(raw['reason'], 'reason', hashLengthMax)
  if (raw['soldTags'] === undefined) return { status, reason }
  const pairs = Object.entries(parseObject(raw['soldTags'], 'sold tags')).map(
    ([tag, order]): [string, OrderId] => [parseMatching(tag, 'tag', tagPattern), parseOrderId(order)],
  )
  const sorted = pairs.sort(([a], [b]) => (a < b ? -1 : 1))
  return { status, reason, soldTags: Object.fromEntries(sorted) as Record<Tag, OrderId> }
}

/** Serializes an outcome as canonical JSON. */
export function canonicalOutcome(outcome: OrderOutcome): string {
  return JSON.stringify(checkedOutcome(outcome))
}

/**
 * Parses an outcome.
 * @throws `invalid-request` unless the text is canonical.
 */
export function parseOutcome(value: string): RecordedOutcome {
  const outcome = checkedOutcome(parseObject(JSON.parse(value), 'outcome'))
  if (JSON.stringify(outcome) !== value) throw invalidDocument('outcome is not canonical')
  return outcome
}
