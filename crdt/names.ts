/** The syntax of ids in a cart document. None contains a space or a slash, which serve as separators. */

import { keyHashLength, editHashLength, writerLength } from './hash.ts'

const letter = '[A-Za-z0-9_-]'
/** The pattern of a cart entry's id: a writer id, a period, and a counter of at most nine digits. */
const dot = `${letter}{${writerLength}}\\.[1-9][0-9]{0,8}`
const keyedTag = `k:${letter}{${keyHashLength + editHashLength}}`

/** Matches a writer id, which identifies one run of one node as an editor of one cart. */
export const writerPattern = new RegExp(`^${letter}{${writerLength}}$`)
/** Matches a dot, `writer.counter`: the unique id of a cart entry. */
export const dotPattern = new RegExp(`^${dot}$`)
/** Matches a request id derived from an idempotency key: `k:`, the key's hash, and the cart edit's hash. */
export const keyedTagPattern = new RegExp(`^${keyedTag}$`)
/**
 * Matches a tag, the id of a shopper's request: derived from its idempotency key, or else equal to its cart
 * entry's id.
 */
export const tagPattern = new RegExp(`^(?:${dot}|${keyedTag})$`)
/**
 * Matches a document id, which names a cart document from its creation or compaction until the next
 * compaction.
 */
export const documentIdPattern = new RegExp(`^${letter}{8,32}$`)

/**
 * Returns whether a request id (tag) derives from an idempotency key, as opposed to being a cart entry's id.
 */
export function isKeyedTag(name: string): boolean {
  return name.startsWith('k:')
}

/** Splits a cart entry's id (a dot, `writer.counter`) into its writer id and counter. */
export function splitDot(name: string): { writer: string; n: number } {
  return { writer: name.slice(0, writerLength), n: Number(name.slice(writerLength + 1)) }
}

/** Splits a `k:…` request id into the hashes of its idempotency key and of its edit. */
export function splitKeyedTag(tag: string): { keyHash: string; operationHash: string } {
  return { keyHash: tag.slice(2, 2 + keyHashLength), operationHash: tag.slice(2 + keyHashLength) }
}
