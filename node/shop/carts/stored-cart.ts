import type { CartDocument } from '#crdt/cart.ts'
import { orderDetailFields } from '#crdt/order-details.ts'
import type { OrderIntent } from '#crdt/types.ts'
import type { UserId } from '#util/ids.ts'
import type { LruMap } from '#util/lru.ts'
import type { CartHead } from './carts-table.ts'

/**
 * How many recent content hashes a cart remembers. A compacted document lists them, so that a replica with
 * one of these hashes can adopt it without merging.
 */
const recentHashesMax = 8
/**
 * Maximum total size of the deltas appended to a stored cart (about forty) before the whole cart is
 * rewritten. Bounded, because loading the cart replays every delta.
 */
const editsSizeBytesMax = 4_096

/**
 * Returns whether an order intent (the snapshot taken at checkout) contains details that the shopper entered,
 * such as an address or line metadata.
 */
export function hasPersonalData(intent: OrderIntent): boolean {
  return intent.lineMetadata !== undefined || orderDetailFields.some((field) => intent[field] !== undefined)
}

/**
 * Returns whether a cart needs background work: it is a guest's cart that must be merged into an account's,
 * has a pending order, or has personal data to remove after an order. The result is stored as the cart's
 * `isUnfinished` flag.
 *
 * A guest's cart keeps the flag even after the merge, because a later edit must be merged too. Replicas
 * append such edits without loading the cart, so they could not set the flag again.
 */
export function needsMoreWork(document: CartDocument): boolean {
  return (
    document.forwardedTo !== null ||
    document.hasMetadata() ||
    document.intents().some((intent) => document.getOutcome(intent.id) === null || hasPersonalData(intent))
  )
}

/** The document cache and callbacks that all of a node's `StoredCart`s share. */
export type CartSources = {
  readonly documents: LruMap<StoredCart, CartDocument>
  readonly read: (cart: StoredCart) => CartDocument
  readonly writer: (user: UserId) => string
}

/** A stored cart: its metadata, and its document, which is loaded on first access. */
export class StoredCart {
  readonly user: UserId
  /** The content hash on disk; empty if the cart is not stored. */
  hash: string
  sequence: number
  isUnfinished: boolean
  editsSizeBytes: number
  /** Recent content hashes, newest first, which lagging replicas may still have. */
  recentHashes: readonly string[]
  #writer: string | null = null
  readonly #sources: CartSources

  constructor(head: CartHead, sources: CartSources) {
    this.user = head.user
    this.hash = head.hash
    this.sequence = head.sequence
    this.isUnfinished = head.isUnfinished
    this.editsSizeBytes = head.editsSizeBytes
    this.recentHashes = head.hash === '' ? [] : [head.hash]
    this.#sources = sources
  }

  get document(): CartDocument {
    const open = this.#sources.documents.get(this)
    if (open !== undefined) return open
    const read = this.#sources.read(this)
    this.document = read
    return read
  }

  set document(document: CartDocument) {
    this.#sources.documents.set(this, document)
  }

  /**
   * This node's writer id for the cart. Reused while the cart is cached, because each id enlarges the version
   * vector.
   */
  get writer(): string {
    this.#writer ??= this.#sources.writer(this.user)
    return this.#writer
  }

  get isLoaded(): boolean {
    return this.#sources.documents.peek(this) !== undefined
  }

  /** Returns whether a delta may still be appended, instead of rewriting the whole cart. */
  hasRoomFor(delta: Uint8Array): boolean {
    return this.editsSizeBytes + delta.byteLength <= editsSizeBytesMax
  }

  unload(): void {
    this.#sources.documents.delete(this)
  }

  /**
   * Resets the metadata after corruption. Also renews the CRDT writer id, so that new entries don't reuse the
   * ids of lost ones.
   */
  resetTo(hash: string, sequence: number): void {
    this.hash = hash
    this.sequence = sequence
    this.recentHashes = [hash]
    this.editsSizeBytes = 0
    this.#writer = null
  }

  /** Records a stored change. */
  advance({ hash, sequence, isUnfinished }: Omit<CartHead, 'editsSizeBytes'>, editsSizeBytes: number): void {
    this.hash = hash
    this.sequence = sequence
    this.isUnfinished = isUnfinished
    this.editsSizeBytes = editsSizeBytes
    this.recentHashes = [hash, ...this.recentHashes].slice(0, recentHashesMax)
  }
}
