import { parseOrderId, parseVariantId, parseUserId, type OrderId, type Tag, type UserId } from '#util/ids.ts'
import { invalidDocument } from './encoding.ts'
import { hashEdit, sha256Base64 } from './hash.ts'
import {
  canonicalIntent,
  canonicalOutcome,
  parseIntent,
  parseMetadata,
  parseOutcome,
  type RecordedOutcome,
} from './intents.ts'
import type { LineKey } from './lines.ts'
import { dotPattern, keyedTagPattern, documentIdPattern, tagPattern } from './names.ts'
import { formatSummary, parseSummary, type Summary } from './summaries.ts'
import { quantityMax, type OrderIntent, type OrderOutcome } from './types.ts'

/**
 * The root maps of the Yjs document. Values are canonical JSON, so all replicas encode an operation
 * identically. A dot is the id of a cart entry, and a tag is the id of the shopper's request.
 *
 * - `e` cart entries: dot → ["a" (add) | "s" (set), variant id, quantity, tag?], or with metadata [kind,
 *   variant id, quantity, tag or null, metadata]
 * - `x` tombstones: dot or tag → 1
 * - `s` sales: tag/order id → 1
 * - `i` order intents: order id/content hash → intent
 * - `d` order outcomes: order id/content hash → outcome
 * - `b` summaries of compactions: document id → summary
 * - `f` the account that a guest's cart was merged into: account → 1
 */
export const mapNames = ['e', 'x', 's', 'i', 'd', 'b', 'f'] as const
/** The name of one of the top-level Yjs maps of a cart document. */
export type MapName = (typeof mapNames)[number]
/** A value in a cart's top-level Yjs map: canonical JSON, or 1 where only the key matters. */
export type OperationValue = string | 1

/**
 * A cart entry: adds to (`a`) or sets (`s`) a line's quantity. `dot` is its unique id. `tag` identifies the
 * shopper's request, so retries share it; without an idempotency key it equals `dot`.
 */
export type CartEntry = LineKey & {
  readonly dot: string
  readonly kind: 'a' | 's'
  readonly quantity: number
  readonly tag: Tag
}

type Payload =
  | { readonly map: 'e'; readonly entry: CartEntry }
  | { readonly map: 'x'; readonly name: string }
  | { readonly map: 's'; readonly tag: Tag; readonly order: OrderId }
  | { readonly map: 'i'; readonly intent: OrderIntent }
  | { readonly map: 'd'; readonly order: OrderId; readonly outcome: RecordedOutcome }
  | { readonly map: 'b'; readonly documentId: string; readonly summary: Summary }
  | { readonly map: 'f'; readonly account: UserId }
/**
 * An element of the cart's grow-only set: one immutable key and value of a root map, with its parsed payload.
 */
export type Operation = Payload & { readonly key: string; readonly value: OperationValue }

/**
 * The length of the hash in a map key `orderId/hash`. 72 bits tell apart the intents or outcomes of one
 * order.
 */
const contentHashLength = 12

/**
 * Validates the fields of a cart entry. `keyedTag` is the request id derived from an idempotency key. If the
 * request had no key, the entry's own id (`dot`) serves as its request id.
 */
function checkEntry(
  dot: string,
  [kind, variant, quantity, keyedTag = null, metadata]: readonly unknown[],
): CartEntry {
  if (!dotPattern.test(dot)) throw invalidDocument('entry')
  if (kind !== 'a' && kind !== 's') throw invalidDocument('entry kind')
  if (!Number.isInteger(quantity) || (quantity as number) < 1 || (quantity as number) > quantityMax) {
    throw invalidDocument('entry quantity')
  }
  const tag = (keyedTag ?? dot) as Tag
  const plain: CartEntry = { dot, kind, variant: parseVariantId(variant), quantity: quantity as number, tag }
  const entry = metadata === undefined ? plain : { ...plain, metadata: parseMetadata(metadata) }
  if (keyedTag !== null && !isValidTag(keyedTag, entry)) throw invalidDocument('entry tag')
  return entry
}

function parseEntry(dot: string, value: OperationValue): CartEntry {
  const raw: unknown = typeof value === 'string' ? JSON.parse(value) : null
  if (!Array.isArray(raw)) throw invalidDocument('entry')
  const entry = checkEntry(dot, raw)
  if (formatEntry(entry) !== value) throw invalidDocument('entry is not canonical')
  return entry
}

/**
 * Returns whether `tag` is a well-formed request id that ends with the hash of this entry's edit, so that an
 * entry can't claim the idempotency key of a different edit.
 */
function isValidTag(tag: unknown, entry: CartEntry): boolean {
  if (typeof tag !== 'string' || !keyedTagPattern.test(tag)) return false
  const kind = entry.kind === 'a' ? 'add' : 'set'
  return tag.endsWith(
    hashEdit({ kind, variant: entry.variant, quantity: entry.quantity, metadata: entry.metadata }),
  )
}

function toFields({ dot, kind, variant, quantity, tag, metadata }: CartEntry): unknown[] {
  if (metadata !== undefined) return [kind, variant, quantity, tag === dot ? null : tag, metadata]
  return tag === dot ? [kind, variant, quantity] : [kind, variant, quantity, tag]
}

function formatEntry(entry: CartEntry): string {
  return JSON.stringify(toFields(entry))
}

function splitKey(key: string): [string, string] {
  const slash = key.indexOf('/')
  if (slash < 0) throw invalidDocument('key')
  return [key.slice(0, slash), key.slice(slash + 1)]
}

function checkContentHash(hash: string, value: OperationValue): asserts value is string {
  if (typeof value !== 'string' || hash !== sha256Base64(value).slice(0, contentHashLength)) {
    throw invalidDocument('content hash')
  }
}

function parsePayload(map: MapName, key: string, value: OperationValue): Operation {
  switch (map) {
    case 'e':
      return { map, key, value, entry: parseEntry(key, value) }
    case 'x':
      if (!tagPattern.test(key)) throw invalidDocument('removal')
      return { map, key, value, name: key }
    case 's': {
      const [tag, order] = splitKey(key)
      if (!tagPattern.test(tag)) throw invalidDocument('sold tag')
      return { map, key, value, tag: tag as Tag, order: parseOrderId(order) }
    }
    case 'i': {
      const [order, hash] = splitKey(key)
      checkContentHash(hash, value)
      const intent = parseIntent(value)
      if (intent.id !== order) throw invalidDocument('intent id')
      return { map, key, value, intent }
    }
    case 'd': {
      const [order, hash] = splitKey(key)
      checkContentHash(hash, value)
      return { map, key, value, order: parseOrderId(order), outcome: parseOutcome(value) }
    }
    case 'b':
      if (!documentIdPattern.test(key) || typeof value !== 'string') throw invalidDocument('summary')
      return { map, key, value, documentId: key, summary: parseSummary(value) }
    case 'f':
      return { map, key, value, account: parseUserId(key) }
  }
}

/** Maps whose values are JSON text. All others store 1. */
const mapsWithText: ReadonlySet<MapName> = new Set(['e', 'i', 'd', 'b'])

/**
 * Validates and parses an operation. Local operations pass the same checks, so peers accept whatever is
 * written here.
 * @throws `invalid-request`
 */
export function parseOperation(map: MapName, key: string, value: unknown): Operation {
  if (value !== 1 && typeof value !== 'string') throw invalidDocument('value')
  if (mapsWithText.has(map) !== (typeof value === 'string')) throw invalidDocument('value')
  return parsePayload(map, key, value)
}

/** Creates the operation that adds a cart entry. */
export function entryOperation(entry: CartEntry): Operation {
  const checked = checkEntry(entry.dot, toFields(entry))
  return { map: 'e', key: entry.dot, value: formatEntry(checked), entry: checked }
}

/** Creates the tombstone that removes cart entries by entry id (dot) or by request id (tag). */
export function tombstoneOperation(dotOrTag: string): Operation {
  return parseOperation('x', dotOrTag, 1)
}

/** Creates the operation that marks the cart entries of one request (`tag`) as sold to an order. */
export function soldOperation(tag: Tag, order: OrderId): Operation {
  return parseOperation('s', `${tag}/${order}`, 1)
}

function contentKey(order: OrderId, value: string): string {
  return `${order}/${sha256Base64(value).slice(0, contentHashLength)}`
}

/** Creates the operation that records an order intent. */
export function intentOperation(intent: OrderIntent): Operation {
  const value = canonicalIntent(intent)
  return parseOperation('i', contentKey(intent.id, value), value)
}

/** Creates the operation that records an order's outcome. */
export function outcomeOperation(order: OrderId, outcome: OrderOutcome): Operation {
  const value = canonicalOutcome(outcome)
  return parseOperation('d', contentKey(order, value), value)
}

/**
 * Creates the operation that stores a compaction's summary, keyed by the id of the document that the
 * compaction creates.
 */
export function summaryOperation(documentId: string, summary: Summary): Operation {
  return parseOperation('b', documentId, formatSummary(summary))
}

/** Creates the operation that marks a guest's cart as merged into an account. */
export function forwardedOperation(account: UserId): Operation {
  return parseOperation('f', account, 1)
}
