import {
  CartDocument,
  computeHashAfterEdit,
  isIntact,
  newLineage,
  writerId,
  type CartLine,
} from '../../../crdt/cart.ts'
import type { GroupCommit } from '../../core/sqlite/group-commit.ts'
import { Emitter } from '../../util/emitter.ts'
import { SoukError } from '../../util/errors.ts'
import type { UserId } from '../../util/ids.ts'
import { KeyedMutex, type Lock } from '../../util/keyed-mutex.ts'
import { LruMap } from '../../util/lru.ts'
import type { CartContent, CartHead, CartRow, CartContext } from './carts-table.ts'
import { StoredCart, hasPersonalData, type CartSources } from './stored-cart.ts'

/** Maximum carts whose metadata is cached in memory. Each takes about 1 kB, not counting its CRDT document. */
const cartsInMemoryMax = 10_000
/** Maximum cart documents kept loaded in memory. Each takes up to about 50 kB. */
const openDocumentsMax = 2_000
/** Content hash of a cart that never had an entry. */
const emptyHash = CartDocument.create({ clientId: 0, lineage: newLineage(new Uint8Array(12)) }).contentHash()
const hourMs = 3_600_000
/** Maximum carts whose replica acks are written in one transaction. A membership change can affect every cart. */
const deliveredPerWriteMax = 500

/** A change between two content hashes. `delta` is null if only the full state can convey it. */
export type Change = { readonly before: string; readonly after: string; readonly delta: Uint8Array | null }

type CommitOptions = {
  /** Runs in the SQLite transaction that writes the cart. */
  readonly alsoWrite?: () => void
  /** If true, the commit does not wait for the disk write. Only for changes that can be derived from the log again. */
  readonly isWriteBehind?: boolean
  /** Set if the change came from a peer: the cart lines that the change added. */
  readonly merged?: readonly CartLine[]
}

/** Changes to one cart. Declare it with `using`: leaving the scope without `commit` rolls the changes back. */
export type CartTransaction = Disposable & {
  readonly cart: StoredCart
  /** Stores what has changed in `cart.document`. Returns null if nothing has. */
  commit(options?: CommitOptions): Promise<Change | null>
}

/** Stores this node's carts, with a lock per user and LRU caches of metadata and loaded documents. */
export class CartStore {
  readonly #context: CartContext
  readonly #commit: GroupCommit
  readonly #locks = new KeyedMutex<UserId>()
  readonly #carts = new LruMap<UserId, StoredCart>(cartsInMemoryMax, (user) => this.#locks.isLocked(user))
  readonly #sources: CartSources = {
    documents: new LruMap(openDocumentsMax, ({ user }) => this.#locks.isLocked(user)),
    read: (cart) => this.#loadOrRepair(cart),
    writer: (user) => writerId(user, this.#context.incarnationId, this.#commit.failures + this.#discardCount),
  }
  /** Per cart, the replica acks that are not on disk yet. If a crash loses them, the members are simply asked again. */
  readonly #dirtyAcks = new Map<UserId, CartHead['delivered']>()
  /** Cart rows whose writes are queued but not committed yet. Reads must prefer them to the database. */
  readonly #writeBehind = new Map<UserId, CartRow>()
  /** Emitted after a change was stored. `merged` is set if it came from a peer. */
  readonly changed = new Emitter<[user: UserId, merged: readonly CartLine[] | undefined]>()
  /** Emitted when a stored cart is corrupt and some or all of it was dropped. */
  readonly corrupted = new Emitter<[user: UserId]>()

  /**
   * Counts the carts deleted or found corrupt since startup. It is part of this node's CRDT writer id, so the id changes
   * after such a loss. Otherwise the node could reuse the ids of lost entries that other replicas still have.
   */
  #discardCount = 0

  constructor(context: CartContext) {
    this.#context = context
    this.#commit = context.homes.commit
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

  #create(user: UserId): StoredCart {
    // A request that waited for the lock during an erasure must not recreate the cart.
    this.checkNotErased(user)
    const cart = this.#cache({ user, hash: '', editsSizeBytes: 0, delivered: {}, isUnfinished: false })
    cart.document = this.#emptyDocument()
    return cart
  }

  /** Returns the user's document, or an empty one. Throws like `checkNotErased`. */
  read(user: UserId): CartDocument {
    const cart = this.get(user)
    if (cart !== null) return cart.document
    this.checkNotErased(user)
    return this.#emptyDocument()
  }

  /** @throws `unauthorized` if the user was erased */
  checkNotErased(user: UserId): void {
    if (this.#context.stores.local.isErased(user))
      throw new SoukError('unauthorized', 'this account no longer exists')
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
    if (content === null) throw new SoukError('internal', 'a cart was deleted while it was being loaded')
    const { state, edits, hash } = content
    const document = this.#tryLoad(state, edits)
    if (document?.contentHash() === hash) return document
    const rest = this.#tryLoad(state)
    const left = rest === null ? 'nothing' : 'all but its edits'
    this.#context.logger.error({ left }, 'a stored cart is corrupt; restoring it from replicas')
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
    const { isLoaded } = cart
    // The loaded document may include a change whose write is still in flight.
    const isAhead = isLoaded && cart.document.contentHash() !== hash
    const document = isAhead ? this.load(state, edits) : cart.document
    if (!isLoaded) cart.unload()
    return { bytes: document.encode(), hash: document.contentHash() }
  }

  /** Acquires the lock of the user's cart. */
  lock(user: UserId): Promise<Lock> {
    return this.#locks.lock(user)
  }

  /** Begins a transaction on the user's cart, which is created if needed. The caller must hold its lock. */
  begin(user: UserId, { mayCompact = false } = {}): CartTransaction {
    const cart = this.get(user) ?? this.#create(user)
    const { lineage } = cart.document
    let isCommitted = false
    return {
      cart,
      commit: async (options = {}) => {
        // Compact only a cart that was edited: a compaction must be replicated, and an edit is replicated anyway.
        if (mayCompact && cart.document.needsCompaction() && cart.document.contentHash() !== cart.hash)
          this.compact(cart)
        const change = await this.#save(cart, lineage, options)
        isCommitted = true
        return change
      },
      [Symbol.dispose]: () => {
        if (!isCommitted) this.#evict(user)
      },
    }
  }

  /** Locks the user's cart and runs `edit` in a transaction. */
  async update(user: UserId, edit: (cart: StoredCart) => void, options?: CommitOptions): Promise<void> {
    using _lock = await this.lock(user)
    using transaction = this.begin(user)
    edit(transaction.cart)
    await transaction.commit(options)
  }

  async #save(cart: StoredCart, lineageBefore: string, options: CommitOptions): Promise<Change | null> {
    const { user, document, hash: before } = cart
    const after = document.contentHash()
    const isSameLineage = document.lineage === lineageBefore
    // Take the document's buffered delta even if it goes unused, so that the next change does not include it.
    const delta = document.takeDelta()
    const change = { before, after, delta: isSameLineage ? delta : null }
    // Don't store a new cart that is still empty.
    const isChanged = before === '' ? after !== emptyHash : after !== before || !isSameLineage
    if (isChanged) await this.#persist(cart, change, options)
    else if (options.alsoWrite !== undefined) await this.#commit.write(options.alsoWrite)
    if (cart.hash === '') this.#evict(user)
    else if (!cart.isUnfinished && !this.#context.homes.isHome(user)) cart.unload()
    if (!isChanged) return null
    this.changed.emit(user, options.merged)
    return change
  }

  /** Compacts the document, which drops completed intents. Call it only within a transaction. */
  compact(cart: StoredCart): void {
    const { clusterTime, random } = this.#context
    cart.document = cart.document.compact({
      clientId: this.#clientId(),
      lineage: newLineage(random.bytes(12)),
      hour: Math.floor(clusterTime.nowMs() / hourMs),
      earlier: cart.recentHashes,
    })
  }

  async #persist(cart: StoredCart, { before, after, delta }: Change, options: CommitOptions): Promise<void> {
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
      options.isWriteBehind !== true && before !== '' && delta !== null && cart.hasRoomFor(delta)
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

  /**
   * Queues a cart write without waiting for it. It joins the next group commit, so it is on disk before any later change is
   * acknowledged.
   */
  #storeLater(row: CartRow): void {
    const { user } = row
    const { carts } = this.#context.stores.local
    // A newer row for the same cart can replace `row` in the buffer before or during the write.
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

  /** Resolves when the cart's queued write, if any, is durable. */
  async flush(user: UserId): Promise<void> {
    if (this.#writeBehind.has(user)) await this.#commit.write(() => undefined)
  }

  /**
   * Appends a delta without loading the document. Returns false, and stores nothing, unless the delta turns the stored hash
   * `before` into `after` and the cart has room for another delta. Throws like `CartDocument.merge`.
   */
  async append(user: UserId, { before, after, delta }: Change & { delta: Uint8Array }): Promise<boolean> {
    using _lock = await this.lock(user)
    const cart = this.get(user)
    if (cart?.hash !== before || !cart.hasRoomFor(delta)) return false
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
    this.changed.emit(user, [])
    return true
  }

  /** Records that `members` have the cart's content `hash`, unless the cart has changed. `flushAcks` persists it. */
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

  /** Drops the acks of members outside `serverSet`, since a member deletes its replica after leaving the server set. */
  pruneAcks(user: UserId, serverSet: readonly string[]): void {
    const cart = this.get(user)
    if (cart === null) return
    const all = Object.entries(cart.delivered)
    const retained = all.filter(([member]) => serverSet.includes(member))
    if (retained.length === all.length) return
    cart.delivered = Object.fromEntries(retained)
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
    using _lock = await this.lock(user)
    await this.#remove(user, () => this.#context.stores.local.eraseUser(user))
  }

  /** Deletes the cart. With `hash`, returns false instead if the cart has other content by now. */
  async discard(user: UserId, hash?: string): Promise<boolean> {
    using _lock = await this.lock(user)
    if (hash !== undefined && this.get(user)?.hash !== hash) return this.get(user) === null
    await this.#remove(user, () => this.#context.stores.local.carts.delete(user))
    this.#discardCount += 1
    return true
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
