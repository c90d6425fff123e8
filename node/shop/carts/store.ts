import { CartDocument, computeHashAfterEdit, isIntact, newLineage, writerId } from '../../../crdt/cart.ts'
import type { UserId } from '../../util/ids.ts'
import type { CartContent, CartHead, CartRow } from './carts-table.ts'
import { StoredCart, hasPersonalData } from './stored-cart.ts'
import type { CartSources } from './stored-cart.ts'
import type { CartContext } from './context.ts'
import { SoukError } from '../../util/errors.ts'
import { KeyedQueue } from '../../util/keyed-queue.ts'
import { LruMap } from '../../util/lru.ts'
import { Emitter } from '../../util/emitter.ts'
import type { GroupCommit } from '../../core/sqlite/group-commit.ts'

/** About 1 kB each, without the document. */
const cartsInMemoryMax = 10_000
/** Up to about 50 kB each. */
const openDocumentsMax = 2_000
/** Content hash of a cart that never had an entry. */
const emptyHash = CartDocument.create({ clientId: 0, lineage: newLineage(new Uint8Array(12)) }).contentHash()
const hourMs = 3_600_000
/**
 * About forty deltas, after which the cart is rewritten in full. Loading replays them all; a rewrite costs as much as ten.
 */
const editsSizeBytesMax = 4_096
/** Carts whose acks are stored per transaction. A membership change can affect every cart. */
const deliveredPerWriteMax = 500

/** A change between two content hashes. `delta` is null if only the full state can convey it. */
export type Change = { readonly before: string; readonly after: string; readonly delta: Uint8Array | null }
/** The result of `CartStore.update`: the callback's value, and whether and how the cart changed. */
export type UpdateResult<T> = { readonly value: T; readonly changed: boolean; readonly change: Change }

type UpdateOptions = {
  /** Compacts the document if it has grown enough. Only the home server sets this. */
  mayCompact?: boolean
  /** Runs in the transaction that writes the cart. */
  alsoWrite?: (() => void) | undefined
  /** The change can be rederived from the log, so it is written behind instead of awaited. */
  isWriteBehind?: boolean
}

/** Stores this node's carts, with a lock per user and LRU caches of metadata and loaded documents. */
export class CartStore {
  readonly #context: CartContext
  readonly #commit: GroupCommit
  readonly #isHome: (user: UserId) => boolean
  readonly #locks = new KeyedQueue<UserId>()
  readonly #carts = new LruMap<UserId, StoredCart>(cartsInMemoryMax, (user) => this.#locks.has(user))
  readonly #sources: CartSources = {
    documents: new LruMap(openDocumentsMax, ({ user }) => this.#locks.has(user)),
    read: (cart) => this.#loadOrRepair(cart),
    writer: (user) => writerId(user, this.#context.life, this.#commit.failures + this.#discardCount),
  }
  /** Acks that are not on disk yet. Losing them only costs another probe. */
  readonly #dirtyAcks = new Map<UserId, CartHead['delivered']>()
  /** The write-behind buffer. Reads must prefer it to the database. */
  readonly #writeBehind = new Map<UserId, CartRow>()
  /** Emitted when a stored cart is corrupt and some or all of it was dropped. */
  readonly corrupted = new Emitter<[user: UserId]>()

  /**
   * Counts the carts deleted or found corrupt since startup, and is part of the writer id. A replica that returns later may
   * lack entries that this node wrote, and the old writer id would reuse their dots.
   */
  #discardCount = 0

  constructor(context: CartContext, commit: GroupCommit, isHome: (user: UserId) => boolean) {
    this.#context = context
    this.#commit = commit
    this.#isHome = isHome
  }

  /** Returns the stored cart, or null if there is none. */
  get(user: UserId): StoredCart | null {
    const known = this.#carts.get(user)
    if (known !== undefined) return known.hash === '' ? null : known
    const buffered = this.#writeBehind.get(user)
    const head =
      buffered === undefined
        ? this.#context.stores.local.carts.head(user)
        : { ...buffered, editsSizeBytes: 0 }
    if (head === null) return null
    const delivered = this.#dirtyAcks.get(user) ?? head.delivered
    return this.#cache({ ...head, delivered })
  }

  #content(user: UserId): CartContent | null {
    const buffered = this.#writeBehind.get(user)
    return buffered === undefined
      ? this.#context.stores.local.carts.content(user)
      : { ...buffered, edits: [] }
  }

  #cache(head: CartHead): StoredCart {
    const cart = new StoredCart(head, this.#sources)
    this.#carts.set(head.user, cart)
    return cart
  }

  #evict(user: UserId): void {
    this.#carts.peek(user)?.unload()
    this.#carts.delete(user)
  }

  /** Checks the tombstone, so that a request that waited for the lock can't recreate an erased user's cart. */
  #create(user: UserId): StoredCart {
    if (this.#context.stores.local.revocations.isErased(user))
      throw new SoukError('unauthorized', 'this account does not exist any more')
    const cart = this.#cache({ user, hash: '', editsSizeBytes: 0, delivered: {}, isUnfinished: false })
    cart.document = this.#emptyDocument()
    return cart
  }

  #emptyDocument(): CartDocument {
    const lineage = newLineage(this.#context.random.bytes(12))
    return CartDocument.create({ clientId: this.#clientId(), lineage })
  }

  #clientId(): number {
    return Buffer.from(this.#context.random.bytes(4)).readUInt32BE(0)
  }

  /**
   * Loads the document. If it does not match its hash (disk corruption, or a bad delta from a peer), keeps what is readable
   * and lets replication restore the rest.
   */
  #loadOrRepair(cart: StoredCart): CartDocument {
    const content = this.#content(cart.user)
    if (content === null) throw new SoukError('internal', 'a cart has gone while it was being read')
    const { state, edits, hash } = content
    const document = this.#tryLoad(state, edits)
    if (document?.contentHash() === hash) return document
    const rest = this.#tryLoad(state)
    const left = rest === null ? 'nothing' : 'all but its edits'
    this.#context.logger.error({ left }, 'a stored cart is damaged; other members have what is missing')
    return this.#replace(cart, rest ?? this.#emptyDocument())
  }

  #tryLoad(state: Uint8Array, edits: readonly Uint8Array[] = []): CartDocument | null {
    try {
      return this.load(state, edits)
    } catch {
      return null
    }
  }

  #replace(cart: StoredCart, rest: CartDocument): CartDocument {
    const { user, isUnfinished } = cart
    const hash = rest.contentHash()
    this.#discardCount += 1
    this.#dirtyAcks.delete(user)
    cart.resetTo(hash)
    this.#storeLater({ user, state: rest.encode(), hash, delivered: {}, isUnfinished })
    this.corrupted.emit(user)
    return rest
  }

  /** Loads a separate document from encoded bytes. Throws like `CartDocument.load`. */
  load(state: Uint8Array, edits: readonly Uint8Array[] = []): CartDocument {
    return CartDocument.load(state, { clientId: this.#clientId(), edits })
  }

  /** Returns the full state as committed to disk, for replication, or null if there is none. */
  readFullState(user: UserId): { readonly bytes: Uint8Array; readonly hash: string } | null {
    const cart = this.get(user)
    const content = this.#content(user)
    if (cart === null || content === null) return null
    const { state, edits, hash } = content
    if (edits.length === 0 && isIntact(state)) return { bytes: state, hash }
    const { isLoaded: isOpen } = cart
    // The loaded document may include a change whose write is still in flight.
    const isAhead = isOpen && cart.document.contentHash() !== hash
    const document = isAhead ? this.load(state, edits) : cart.document
    if (!isOpen) cart.unload()
    return { bytes: document.encode(), hash: document.contentHash() }
  }

  /** Runs `task` under the user's cart lock. */
  async withLock<T>(user: UserId, task: () => Promise<T> | T): Promise<T> {
    return await this.#locks.run(user, async () => await task())
  }

  /**
   * Runs `work` on the user's cart under its lock, creating the cart if needed, and stores the changes. If `work` throws,
   * nothing changes.
   */
  async update<T>(
    user: UserId,
    work: (cart: StoredCart) => T,
    options: UpdateOptions = {},
  ): Promise<UpdateResult<T>> {
    return await this.#locks.run(user, () => this.updateLocked(user, work, options))
  }

  /** Like `update`, for a caller that is already inside `withLock`. */
  async updateLocked<T>(
    user: UserId,
    work: (cart: StoredCart) => T,
    options: UpdateOptions = {},
  ): Promise<UpdateResult<T>> {
    const cart = this.get(user) ?? this.#create(user)
    const { lineage } = cart.document
    const before = cart.hash
    try {
      const value = work(cart)
      // Compact only after an edit. Compaction must be replicated, so reads should not trigger it.
      const isEdited = cart.document.contentHash() !== before
      if (options.mayCompact === true && isEdited && cart.document.needsCompaction()) this.compact(cart)
      const after = cart.document.contentHash()
      const isSameLineage = cart.document.lineage === lineage
      // Always drain the deltas, so that the next change does not include them.
      const delta = cart.document.takeDelta()
      const change = { before, after, delta: isSameLineage ? delta : null }
      // Don't store a new cart that is still empty.
      const changed = before === '' ? after !== emptyHash : after !== before || !isSameLineage
      if (changed) await this.#persist(cart, change, options)
      else if (options.alsoWrite !== undefined) await this.#commit.write(options.alsoWrite)
      return { value, changed, change }
    } catch (error) {
      // The document may have unsaved changes, so the next operation must reload it.
      this.#evict(user)
      throw error
    } finally {
      if (cart.hash === '') this.#evict(user)
      else if (!cart.isUnfinished && !this.#isHome(user)) cart.unload()
    }
  }

  /** Compacts the document, which drops completed intents. Call it only within `update`. */
  compact(cart: StoredCart): void {
    const { clusterTime, random } = this.#context
    cart.document = cart.document.compact({
      clientId: this.#clientId(),
      lineage: newLineage(random.bytes(12)),
      hour: Math.floor(clusterTime.nowMs() / hourMs),
      earlier: cart.recentHashes,
    })
  }

  async #persist(cart: StoredCart, { before, after, delta }: Change, options: UpdateOptions): Promise<void> {
    const { carts } = this.#context.stores.local
    const { user, document } = cart
    const isUnfinished =
      document.forwardedTo !== null ||
      document.intents().some((intent) => document.getOutcome(intent.id) === null || hasPersonalData(intent))
    const toRow = (): CartRow => {
      const delivered = { ...cart.delivered }
      return { user, state: document.encode(), hash: after, delivered, isUnfinished }
    }
    const isAppend =
      options.isWriteBehind !== true && before !== '' && delta !== null && this.#hasRoom(cart, delta)
    if (options.isWriteBehind === true) this.#storeLater(toRow())
    else {
      const row = isAppend ? null : toRow()
      await this.#commit.write(() => {
        if (row !== null) carts.put(row)
        else if (delta !== null) carts.append(user, delta, after, isUnfinished)
        options.alsoWrite?.()
      })
    }
    cart.editsSizeBytes = isAppend ? cart.editsSizeBytes + delta.byteLength : 0
    cart.isUnfinished = isUnfinished
    cart.setHash(after)
  }

  /** Queues a write-behind. It joins the next group commit, so no later acknowledged change overtakes it. */
  #storeLater(row: CartRow): void {
    const { user } = row
    const { carts } = this.#context.stores.local
    // A newer row can replace this one before or during the write.
    const isNewest = (): boolean => this.#writeBehind.get(user) === row
    this.#writeBehind.set(user, row)
    void this.#commit
      .writeLater(() => {
        if (isNewest()) carts.put(row)
      })
      .then(() => {
        if (isNewest()) this.#writeBehind.delete(user)
      })
  }

  /** Resolves when the cart's pending write-behind, if any, is durable. */
  async flush(user: UserId): Promise<void> {
    if (this.#writeBehind.has(user)) await this.#commit.write(() => undefined)
  }

  #hasRoom(cart: StoredCart, edit: Uint8Array): boolean {
    return cart.editsSizeBytes + edit.byteLength <= editsSizeBytesMax
  }

  /**
   * Appends a delta without loading the document. Returns false unless it is a plain edit of exactly the stored content and
   * fits the delta limit. Throws like `CartDocument.merge`.
   */
  async append(user: UserId, { before, after, delta }: Change & { delta: Uint8Array }): Promise<boolean> {
    return await this.#locks.run(user, async () => {
      const cart = this.get(user)
      if (cart?.hash !== before || !this.#hasRoom(cart, delta)) return false
      if (computeHashAfterEdit(before, delta) !== after) return false
      try {
        const { carts } = this.#context.stores.local
        await this.#commit.write(() => carts.append(user, delta, after, cart.isUnfinished))
      } catch (error) {
        this.#evict(user)
        throw error
      }
      cart.editsSizeBytes += delta.byteLength
      cart.setHash(after)
      cart.unload()
      return true
    })
  }

  /** Records that members have the content `hash`, if it is current. `flushAcks` persists this. */
  recordAck(user: UserId, members: readonly string[], hash: string): void {
    const cart = this.get(user)
    if (cart?.hash !== hash) return
    for (const member of members) cart.delivered[member] = hash
    this.#dirtyAcks.set(user, { ...cart.delivered })
  }

  /** Withdraws a member's ack of the content `hash`. */
  revokeAck(user: UserId, member: string, hash: string): void {
    const cart = this.get(user)
    if (cart?.hash !== hash || cart.delivered[member] !== hash) return
    delete cart.delivered[member]
    this.#dirtyAcks.set(user, { ...cart.delivered })
  }

  /** Drops the acks of members outside `keep`, since a member deletes its replica after leaving the server set. */
  pruneAcks(user: UserId, keep: readonly string[]): void {
    const cart = this.get(user)
    if (cart === null) return
    const all = Object.entries(cart.delivered)
    const kept = all.filter(([member]) => keep.includes(member))
    if (kept.length === all.length) return
    cart.delivered = Object.fromEntries(kept)
    this.#dirtyAcks.set(user, { ...cart.delivered })
  }

  /** Writes the buffered acks to disk, in batches. */
  async flushAcks(): Promise<void> {
    const { local } = this.#context.stores
    for (let left = this.#dirtyAcks.size; left > 0; left -= deliveredPerWriteMax) {
      const batch = this.#dirtyAcks.entries().take(deliveredPerWriteMax).toArray()
      await this.#commit.write(() => {
        for (const [user, delivered] of batch) local.carts.setDelivered(user, delivered)
      })
      for (const [user, written] of batch)
        if (this.#dirtyAcks.get(user) === written) this.#dirtyAcks.delete(user)
    }
  }

  /** Deletes the local data of an erased user. */
  async erase(user: UserId): Promise<void> {
    await this.#locks.run(user, () => this.#remove(user, () => this.#context.stores.local.eraseUser(user)))
  }

  /** Deletes the cart if its content hash is still `hash`. Returns false if it has changed. */
  async deleteIfUnchanged(user: UserId, hash: string): Promise<boolean> {
    return await this.#locks.run(user, async () => {
      const cart = this.get(user)
      if (cart === null) return true
      if (cart.hash !== hash) return false
      await this.#delete(user)
      return true
    })
  }

  /** Deletes the cart of an expired guest. */
  async discard(user: UserId): Promise<void> {
    await this.#locks.run(user, () => this.#delete(user))
  }

  async #delete(user: UserId): Promise<void> {
    await this.#remove(user, () => this.#context.stores.local.carts.delete(user))
    this.#discardCount += 1
  }

  async #remove(user: UserId, work: () => void): Promise<void> {
    const cart = this.get(user)
    this.#dirtyAcks.delete(user)
    try {
      await this.#commit.write(() => {
        work()
        // Readers must see the cart as deleted from here on, although the commit follows later.
        if (cart !== null) cart.hash = ''
      })
    } finally {
      this.#evict(user)
    }
  }
}
