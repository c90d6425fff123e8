/**
 * Branded identifiers. Each is parsed once at the boundary, and the brand proves it ("parse, don't
 * validate").
 */

import { dayMs } from './durations.ts'
import { SoukError } from './errors.ts'
import { invalidRequest } from './field-errors.ts'

/** A string that the compiler keeps apart from other strings. */
export type Branded<Name> = string & { readonly __brand: Name }

/** A member's libp2p peer id in base58. It never changes for the lifetime of the member's `log.db`. */
export type MemberId = Branded<'MemberId'>
/** The operator's name for a node, such as `n1`. It is unique within a cluster. */
export type NodeName = Branded<'NodeName'>
/** A cluster's id: 32 random hex digits, generated at bootstrap. */
export type ClusterId = Branded<'ClusterId'>
/** A shopper's id: `a…` for an account, or `g…` for a guest. */
export type UserId = Branded<'UserId'>
/** A variant's id, which never changes. The catalog generates it, unless a client chooses one. */
export type VariantId = Branded<'VariantId'>
/** A stock keeping unit: the merchant's own code for a variant. Several variants may have the same one. */
export type Sku = Branded<'Sku'>
/** A product's URL slug. */
export type Handle = Branded<'Handle'>
/**
 * An order's id. It is derived from the user and the idempotency key, so a retry at any node yields the same
 * order.
 */
export type OrderId = Branded<'OrderId'>
/** A command's id. The log deduplicates by it: a retry gets the stored result. */
export type CommandId = Branded<'CommandId'>
/** Identifies one run of a node: 32 random hex digits, generated at each start. */
export type IncarnationId = Branded<'IncarnationId'>
/** A 256-bit digest as 64 lowercase hex digits. */
export type Digest = Branded<'Digest'>
/**
 * The id of the shopper's request that created a cart entry, which retries share. It is `k:…` if derived from
 * an idempotency key. Otherwise it equals the entry's own id, `WRITER.COUNTER`, where `WRITER` identifies the
 * node process that created the entry.
 */
export type Tag = Branded<'Tag'>

/** A Raft term. */
export type Term = number
/** A position in the replicated log, starting at 1. */
export type LogIndex = number
/** The number of catalog changes applied so far. */
export type CatalogVersion = number

/** The maximum length of a SKU, a variant's id or a handle. It matches Shopify's limit. */
export const textIdLengthMax = 255

/**
 * Returns whether a string is safe to store. NUL truncates strings in some stores, and lone surrogates have
 * no UTF-8 encoding, so distinct strings could collide in a database.
 */
export function isCleanText(value: string): boolean {
  return value.isWellFormed() && !value.includes('\0')
}

const printable = /^[^\p{Cc}\p{Cs}]+$/u

function isText(raw: unknown): raw is string {
  return typeof raw === 'string' && raw.length > 0 && raw.length <= textIdLengthMax && printable.test(raw)
}

function invalidIdError(what: string): SoukError {
  return invalidRequest(`not a valid ${what}`)
}

/**
 * Parses a SKU.
 * @throws `invalid-request`
 */
export function parseSku(raw: unknown): Sku {
  if (!isText(raw) || raw.trim() !== raw) throw invalidIdError('SKU')
  return raw as Sku
}

/**
 * Parses a variant id, which has the syntax of a SKU.
 * @throws `invalid-request`
 */
export function parseVariantId(raw: unknown): VariantId {
  if (!isText(raw) || raw.trim() !== raw) throw invalidIdError('variant id')
  return raw as VariantId
}

/**
 * Parses a product handle: text without whitespace, slashes, `?`, `#` or control characters.
 * @throws `invalid-request`
 */
export function parseHandle(raw: unknown): Handle {
  if (!isText(raw) || /[\s/?#\\]/u.test(raw)) throw invalidIdError('handle')
  return raw as Handle
}

function createParser<Id extends string>(what: string, pattern: RegExp): (raw: unknown) => Id {
  return (raw) => {
    if (typeof raw !== 'string' || !pattern.test(raw)) throw invalidIdError(what)
    return raw as Id
  }
}

/**
 * Parses a node name.
 * @throws `invalid-request`
 */
export const parseNodeName = createParser<NodeName>('node name', /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/)
/**
 * Parses a member id.
 * @throws `invalid-request`
 */
export const parseMemberId = createParser<MemberId>('member id', /^[A-Za-z0-9]{1,100}$/)
/**
 * Parses an order id.
 * @throws `invalid-request`
 */
export const parseOrderId = createParser<OrderId>('order id', /^o[0-9a-f]{32}$/)
/**
 * Parses a command id.
 * @throws `invalid-request`
 */
export const parseCommandId = createParser<CommandId>('command id', /^[\x21-\x7e]{1,200}$/)
/**
 * Parses a user id: `gDAY-` (days since 1970) and 24 hex digits, or `a` and 32 hex digits.
 * @throws `invalid-request`
 */
export const parseUserId = createParser<UserId>('user id', /^(g\d{1,6}-[0-9a-f]{24}|a[0-9a-f]{32})$/)

/** Creates an incarnation id from 16 random bytes. */
export function createIncarnationId(random: Uint8Array): IncarnationId {
  return random.subarray(0, 16).toHex() as IncarnationId
}

/**
 * Creates a random command id. The log uses it to deduplicate this node's own retries. If the client repeats
 * its request, that gets a new id and runs again.
 */
export function randomCommandId(random: Uint8Array): CommandId {
  return `c:${random.toHex()}` as CommandId
}

/** Returns whether `id` came from `randomCommandId`. */
export function isRandomCommandId(id: CommandId): boolean {
  return id.startsWith('c:')
}

/** Returns whether `user` is a guest rather than an account. */
export function isGuest(user: UserId): boolean {
  return user.startsWith('g')
}

/** Returns the day (since 1970) on which a guest was created. It lets any node reject an expired guest. */
export function guestDay(user: UserId): number {
  return Number(user.slice(1, user.indexOf('-')))
}

/**
 * Creates a guest id. It takes cluster time, so that a wrong wall clock cannot create an already expired
 * guest.
 */
export function createGuestId(clusterTimeMs: number, random: Uint8Array): UserId {
  const suffix = random.subarray(0, 12).toHex()
  return `g${Math.floor(clusterTimeMs / dayMs)}-${suffix}` as UserId
}

/** Creates an account id from 16 random bytes. */
export function createAccountId(random: Uint8Array): UserId {
  return `a${random.subarray(0, 16).toHex()}` as UserId
}
