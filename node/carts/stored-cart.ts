import type { CartDocument, OrderIntent } from '../../crdt/cart.ts'
import type { UserId } from '../kit/ids.ts'
import type { LruMap } from '../kit/lru.ts'
import type { CartHead } from './carts-table.ts'

/** A member that is at most so many changes behind can take a rebased document as it is. */
const earlierMax = 8

/** Whether an intent has a contact or a note. */
export function hasPersonalData({ contact, note }: OrderIntent): boolean {
  return contact !== undefined || note !== undefined
}

/** The same for all carts of a node. */
export type CartSources = {
  /** The documents that are open. */
  readonly documents: LruMap<StoredCart, CartDocument>
  readonly read: (cart: StoredCart) => CartDocument
  readonly writer: (user: UserId) => string
}

/** A cart on this disk. Its document is read when somebody looks into it, unless it is still open. */
export class StoredCart {
  readonly user: UserId
  /** Content hash on disk; empty for a cart that is not stored. */
  hash: string
  delivered: { [member: string]: string }
  isUnfinished: boolean
  editsSizeBytes: number
  /** Content hashes that it had lately, the newest first. Other members may still be at one of them. */
  earlier: readonly string[]
  #writer: string | null = null
  readonly #sources: CartSources

  constructor(head: CartHead, sources: CartSources) {
    this.user = head.user
    this.hash = head.hash
    this.delivered = { ...head.delivered }
    this.isUnfinished = head.isUnfinished
    this.editsSizeBytes = head.editsSizeBytes
    this.earlier = head.hash === '' ? [] : [head.hash]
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

  /** Names this node's additions. Kept as long as the cart is, because a document remembers every writer. */
  get writer(): string {
    this.#writer ??= this.#sources.writer(this.user)
    return this.#writer
  }

  get isOpen(): boolean {
    return this.#sources.documents.peek(this) !== undefined
  }

  close(): void {
    this.#sources.documents.delete(this)
  }

  /** Only content `hash` is left of it. The writer's lost entries have names that it must not give to others. */
  reduceTo(hash: string): void {
    this.hash = hash
    this.earlier = [hash]
    this.delivered = {}
    this.editsSizeBytes = 0
    this.#writer = null
  }

  setHash(hash: string): void {
    this.hash = hash
    this.earlier = [hash, ...this.earlier].slice(0, earlierMax)
  }
}
