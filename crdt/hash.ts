import { hash } from 'node:crypto'
import type { UserId } from '#util/ids.ts'
import { toLineId } from './lines.ts'
import type { CartEdit, RequestKey } from './types.ts'

/**
 * The length of `writer` in a cart entry's id, which has the form `writer.counter`. 12 characters hold 72
 * bits, enough to avoid collisions.
 */
export const writerLength = 12
/** The length of an idempotency key's hash (96 bits), enough to avoid collisions across all carts. */
export const keyHashLength = 16
/**
 * The length of a cart edit's hash. 48 bits suffice to tell apart edits sent with the same idempotency key.
 */
export const editHashLength = 8

function hashText(purpose: string, parts: readonly (string | number)[], length: number): string {
  return sha256Base64(JSON.stringify([purpose, ...parts])).slice(0, length)
}

/**
 * Returns the writer id under which one run (`incarnation`) of a node adds entries to one user's cart. Each
 * writer id numbers its entries 1, 2, 3 and so on, and must never use a number twice. Therefore the caller
 * must change `nonce` after a failed write, and `incarnation` must be random: a counter would repeat after a
 * disk restore.
 */
export function writerId(user: UserId, incarnation: string, nonce: number | string): string {
  return hashText('writer', [user, incarnation, String(nonce)], writerLength)
}

/**
 * Hashes an edit. The hash is stored with the edit's idempotency key, to detect reuse of the key for another
 * edit.
 */
export function hashEdit(edit: CartEdit): string {
  const line = edit.kind === 'clear' ? '' : toLineId(edit)
  const quantity = edit.kind === 'add' || edit.kind === 'set' ? edit.quantity : 0
  return hashText('operation', [edit.kind, line, quantity], editHashLength)
}

/** Hashes an Idempotency-Key and its edit. Keys are scoped to the user. */
export function requestKey(user: UserId, key: string, edit: CartEdit): RequestKey {
  return { keyHash: hashText('request', [user, key], keyHashLength), operationHash: hashEdit(edit) }
}

/**
 * Creates a document id from at least 12 random bytes. The id names a cart document until its next
 * compaction.
 */
export function newDocumentId(random: Uint8Array): string {
  return Buffer.from(random.subarray(0, 12)).toString('base64url')
}

/** Returns the SHA-256 of the bytes. */
export function sha256(bytes: Uint8Array): Buffer {
  return hash('sha256', bytes, 'buffer')
}

/** Returns the SHA-256 of the text in base64url. */
export function sha256Base64(text: string): string {
  return hash('sha256', text, 'base64url')
}
