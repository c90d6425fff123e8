import { CartDocument, editedHash, isIntact, newLineage, writerId } from '../../crdt/cart.ts'
import type { UserId } from '../kit/ids.ts'
import type { CartContent, CartHead, CartRow } from './carts-table.ts'
import { StoredCart, hasPersonalData } from './stored-cart.ts'
import type { CartSources } from './stored-cart.ts'
import type { CartContext } from './context.ts'
import { Fault } from '../kit/faults.ts'
import { KeyedQueue } from '../kit/keyed-queue.ts'
import { LruMap } from '../kit/lru.ts'
import { Signal } from '../kit/signal.ts'
import type { GroupCommit } from '../sqlite/group-commit.ts'

/** About 1 kB each, without their documents. Most are copies for other homes. */
const cartsInMemoryMax = 10_000
/** About 50 kB each at worst. */
const openDocumentsMax = 2_000
/** Content hash of a cart that never had an entry. */
const emptyHash = CartDocument.create({ clientId: 0, lineage: newLineage(new Uint8Array(12)) }).contentHash()
/** Milliseconds of an hour, in which request keys age. */
const hourMs = 3_600_000
/** Some forty edits. Reading a cart merges them all, and writing it as a whole costs as much as ten. */
const editsSizeBytesMax = 4_096
/** Carts whose acknowledgements one transaction stores. A change of the members affects all carts. */
const deliveredPerWriteMax = 500

/** A change from content `before` to `after`. `delta`: null when only the whole document tells it. */
export type Change = { readonly before: string; readonly after: string; readonly delta: Uint8Array | null }
export type UpdateResult<T> = { readonly value: T; readonly changed: boolean; readonly change: Change }

type UpdateOptions = {
  /** Makes a document small that has grown. Only the home does that. */
  mayRebase?: boolean
  /** Runs in the transaction that writes the cart. */
  alsoWrite?: (() => void) | undefined
  /** The log can say again what `work` does, so it is written a moment later, and nobody waits. */
  isRepeatable?: boolean
}

/** The carts on this node's disk. The ones used last stay in memory, at their home with the document. */
export class CartShelf {
  readonly #context: CartContext
  readonly #commit: GroupCommit
  readonly #isHome: (user: UserId) => boolean
  readonly #queue = new KeyedQueue<UserId>()
  readonly #carts = new LruMap<UserId, StoredCart>(cartsInMemoryMax, (user) => this.#queue.has(user))
  readonly #sources: CartSources = {
    documents: new LruMap(openDocumentsMax, ({ user }) => this.#queue.has(user)),
    read: (cart) => this.#open(cart),
    writer: (user) => writerId(user, this.#context.life, this.#commit.failures + this.#forgotten),
  }
  /** Acknowledgements that are not on disk yet. When they are lost, members are asked once more what they have. */
  readonly #unwritten = new Map<UserId, CartHead['delivered']>()
  /** Carts that are written a moment later. Until then these are what to read, not those on disk. */
  readonly #later = new Map<UserId, CartRow>()
  /** Some or all of a cart could not be read, and is missing from now on. */
  readonly damaged = new Signal<[user: UserId]>()

  /**
   * Carts that this node deleted or found damaged since it started. A copy that comes back may lack entries that this node wrote before.
   * The same writer would give their names to other entries, so each of them changes the writer.
   */
  #forgotten = 0

  constructor(context: CartContext, commit: GroupCommit, isHome: (user: UserId) => boolean) {
    this.#context = context
    this.#commit = commit
    this.#isHome = isHome
  }

  /** The cart as it is held here; null when it is not. */
  get(user: UserId): StoredCart | null {
    const known = this.#carts.get(user)
    if (known !== undefined) return known.hash === '' ? null : known
    const later = this.#later.get(user)
    const head =
      later === undefined ? this.#context.stores.local.carts.head(user) : { ...later, editsSizeBytes: 0 }
    if (head === null) return null
    const delivered = this.#unwritten.get(user) ?? head.delivered
    return this.#remember({ ...head, delivered })
  }

  #content(user: UserId): CartContent | null {
    const later = this.#later.get(user)
    return later === undefined ? this.#context.stores.local.carts.content(user) : { ...later, edits: [] }
  }

  #remember(head: CartHead): StoredCart {
    const cart = new StoredCart(head, this.#sources)
    this.#carts.set(head.user, cart)
    return cart
  }

  #drop(user: UserId): void {
    this.#carts.peek(user)?.close()
    this.#carts.delete(user)
  }

  /** Whoever waited for a cart while its account was being erased must not make it anew. */
  #create(user: UserId): StoredCart {
    if (this.#context.stores.local.endedSessions.isErased(user))
      throw new Fault('unauthorized', 'this account does not exist any more')
    const cart = this.#remember({ user, hash: '', editsSizeBytes: 0, delivered: {}, isUnfinished: false })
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
   * A damaged disk, or a member's edit that does not fit, costs what can't be read of this cart, and nothing else. The rest
   * takes its place, so that the cart can be changed, and merged with the copies of other members.
   */
  #open(cart: StoredCart): CartDocument {
    const content = this.#content(cart.user)
    if (content === null) throw new Fault('internal', 'a cart has gone while it was being read')
    const { state, edits, hash } = content
    const document = this.#loadReadable(state, edits)
    if (document?.contentHash() === hash) return document
    const rest = this.#loadReadable(state)
    const left = rest === null ? 'nothing' : 'all but its edits'
    this.#context.logger.error({ left }, 'a stored cart is damaged; other members have what is missing')
    return this.#replace(cart, rest ?? this.#emptyDocument())
  }

  #loadReadable(state: Uint8Array, edits: readonly Uint8Array[] = []): CartDocument | null {
    try {
      return this.load(state, edits)
    } catch {
      return null
    }
  }

  #replace(cart: StoredCart, rest: CartDocument): CartDocument {
    const { user, isUnfinished } = cart
    const hash = rest.contentHash()
    this.#forgotten += 1
    this.#unwritten.delete(user)
    cart.reduceTo(hash)
    this.#storeLater({ user, state: rest.encode(), hash, delivered: {}, isUnfinished })
    this.damaged.tell(user)
    return rest
  }

  /** A document of its own for bytes from a peer or the disk. Faults as `CartDocument.load`. */
  load(state: Uint8Array, edits: readonly Uint8Array[] = []): CartDocument {
    return CartDocument.load(state, { clientId: this.#clientId(), edits })
  }

  /** The whole document as it is stored, ready to be sent; null when there is none. */
  stored(user: UserId): { readonly bytes: Uint8Array; readonly hash: string } | null {
    const cart = this.get(user)
    const content = this.#content(user)
    if (cart === null || content === null) return null
    const { state, edits, hash } = content
    if (edits.length === 0 && isIntact(state)) return { bytes: state, hash }
    const { isOpen } = cart
    // A change that is being written is in the document already.
    const isAhead = isOpen && cart.document.contentHash() !== hash
    const document = isAhead ? this.load(state, edits) : cart.document
    if (!isOpen) cart.close()
    return { bytes: document.encode(), hash: document.contentHash() }
  }

  /** Runs `task` when no operation on the user's cart is under way. */
  async exclusively<T>(user: UserId, task: () => Promise<T> | T): Promise<T> {
    return await this.#queue.run(user, async () => await task())
  }

  /**
   * Runs `work` on the user's document (a new one if there is none) and stores what it changed. When `work` throws,
   * nothing has changed.
   */
  async update<T>(
    user: UserId,
    work: (cart: StoredCart) => T,
    options: UpdateOptions = {},
  ): Promise<UpdateResult<T>> {
    return await this.#queue.run(user, () => this.updateHeld(user, work, options))
  }

  /** The same for a task that holds the cart already (`exclusively`). */
  async updateHeld<T>(
    user: UserId,
    work: (cart: StoredCart) => T,
    options: UpdateOptions = {},
  ): Promise<UpdateResult<T>> {
    const cart = this.get(user) ?? this.#create(user)
    const { lineage } = cart.document
    const before = cart.hash
    try {
      const value = work(cart)
      // A rebase is a new content that must reach all members. Without an edit it would repeat whenever somebody looks.
      const isEdited = cart.document.contentHash() !== before
      if (options.mayRebase === true && isEdited && cart.document.needsRebase()) this.rebase(cart)
      const after = cart.document.contentHash()
      const isSameLineage = cart.document.lineage === lineage
      // Taken in any case, so that the next change does not tell this one again.
      const delta = cart.document.takeDelta()
      const change = { before, after, delta: isSameLineage ? delta : null }
      // A new cart without anything in it is not worth a row.
      const changed = before === '' ? after !== emptyHash : after !== before || !isSameLineage
      if (changed) await this.#store(cart, change, options)
      else if (options.alsoWrite !== undefined) await this.#commit.write(options.alsoWrite)
      return { value, changed, change }
    } catch (error) {
      // The document may hold changes that are not on disk, so the next operation reads it again.
      this.#drop(user)
      throw error
    } finally {
      if (cart.hash === '') this.#drop(user)
      else if (!cart.isUnfinished && !this.#isHome(user)) cart.close()
    }
  }

  /** Compacts the document, which drops decided intents. Call it only within `update`. */
  rebase(cart: StoredCart): void {
    const { logTime, random } = this.#context
    cart.document = cart.document.rebase({
      clientId: this.#clientId(),
      lineage: newLineage(random.bytes(12)),
      hour: Math.floor(logTime.nowMs() / hourMs),
      earlier: cart.earlier,
    })
  }

  async #store(cart: StoredCart, { before, after, delta }: Change, options: UpdateOptions): Promise<void> {
    const { carts } = this.#context.stores.local
    const { user, document } = cart
    const isUnfinished =
      document.forwardedTo !== null ||
      document.intents().some((intent) => document.outcomeOf(intent.id) === null || hasPersonalData(intent))
    const whole = (): CartRow => {
      const delivered = { ...cart.delivered }
      return { user, state: document.encode(), hash: after, delivered, isUnfinished }
    }
    const isEdit =
      options.isRepeatable !== true && before !== '' && delta !== null && this.#hasRoom(cart, delta)
    if (options.isRepeatable === true) this.#storeLater(whole())
    else {
      const row = isEdit ? null : whole()
      await this.#commit.write(() => {
        if (row !== null) carts.put(row)
        else if (delta !== null) carts.append(user, delta, after, isUnfinished)
        options.alsoWrite?.()
      })
    }
    cart.editsSizeBytes = isEdit ? cart.editsSizeBytes + delta.byteLength : 0
    cart.isUnfinished = isUnfinished
    cart.setHash(after)
  }

  /** The next write of any cart takes this one along, so a change that is acknowledged is never behind it. */
  #storeLater(row: CartRow): void {
    const { user } = row
    const { carts } = this.#context.stores.local
    // Another row may take its place before it is written, and also while it is on its way to the disk.
    const isNewest = (): boolean => this.#later.get(user) === row
    this.#later.set(user, row)
    void this.#commit
      .writeLater(() => {
        if (isNewest()) carts.put(row)
      })
      .then(() => {
        if (isNewest()) this.#later.delete(user)
      })
  }

  /** Writes now what would be written of this cart a moment later. Resolves when it is on disk. */
  async flush(user: UserId): Promise<void> {
    if (this.#later.has(user)) await this.#commit.write(() => undefined)
  }

  #hasRoom(cart: StoredCart, edit: Uint8Array): boolean {
    return cart.editsSizeBytes + edit.byteLength <= editsSizeBytesMax
  }

  /**
   * Stores an edit of a shopper that continues exactly what is here, without opening the document. False when it does
   * not, or is more than an edit. Faults as `CartDocument.merge`.
   */
  async append(user: UserId, { before, after, delta }: Change & { delta: Uint8Array }): Promise<boolean> {
    return await this.#queue.run(user, async () => {
      const cart = this.get(user)
      if (cart?.hash !== before || !this.#hasRoom(cart, delta)) return false
      if (editedHash(before, delta) !== after) return false
      try {
        const { carts } = this.#context.stores.local
        await this.#commit.write(() => carts.append(user, delta, after, cart.isUnfinished))
      } catch (error) {
        this.#drop(user)
        throw error
      }
      cart.editsSizeBytes += delta.byteLength
      cart.setHash(after)
      cart.close()
      return true
    })
  }

  /** Notes members that have content `hash`, if that is what is here. The next `writeDelivered` stores it. */
  noteDelivered(user: UserId, members: readonly string[], hash: string): void {
    const cart = this.get(user)
    if (cart?.hash !== hash) return
    for (const member of members) cart.delivered[member] = hash
    this.#unwritten.set(user, { ...cart.delivered })
  }

  /** The member does not have content `hash`, whatever was believed. */
  noteLacking(user: UserId, member: string, hash: string): void {
    const cart = this.get(user)
    if (cart?.hash !== hash || cart.delivered[member] !== hash) return
    delete cart.delivered[member]
    this.#unwritten.set(user, { ...cart.delivered })
  }

  /** Forgets what is known of members that left the set: they delete the cart. */
  forgetDelivered(user: UserId, keep: readonly string[]): void {
    const cart = this.get(user)
    if (cart === null) return
    const all = Object.entries(cart.delivered)
    const kept = all.filter(([member]) => keep.includes(member))
    if (kept.length === all.length) return
    cart.delivered = Object.fromEntries(kept)
    this.#unwritten.set(user, { ...cart.delivered })
  }

  async writeDelivered(): Promise<void> {
    const { local } = this.#context.stores
    for (let left = this.#unwritten.size; left > 0; left -= deliveredPerWriteMax) {
      const batch = this.#unwritten.entries().take(deliveredPerWriteMax).toArray()
      await this.#commit.write(() => {
        for (const [user, delivered] of batch) local.carts.setDelivered(user, delivered)
      })
      for (const [user, written] of batch)
        if (this.#unwritten.get(user) === written) this.#unwritten.delete(user)
    }
  }

  /** Deletes the cart and the session of an erased user. */
  async erase(user: UserId): Promise<void> {
    await this.#queue.run(user, () => this.#remove(user, () => this.#context.stores.local.eraseUser(user)))
  }

  /** Deletes the cart if its content is still `hash`; false when it changed meanwhile. */
  async forget(user: UserId, hash: string): Promise<boolean> {
    return await this.#queue.run(user, async () => {
      const cart = this.get(user)
      if (cart === null) return true
      if (cart.hash !== hash) return false
      await this.#delete(user)
      return true
    })
  }

  /** Deletes the cart of an expired guest. */
  async discard(user: UserId): Promise<void> {
    await this.#queue.run(user, () => this.#delete(user))
  }

  async #delete(user: UserId): Promise<void> {
    await this.#remove(user, () => this.#context.stores.local.carts.delete(user))
    this.#forgotten += 1
  }

  async #remove(user: UserId, work: () => void): Promise<void> {
    const cart = this.get(user)
    this.#unwritten.delete(user)
    try {
      await this.#commit.write(() => {
        work()
        // Its rows are gone from now on, and on disk a little later.
        if (cart !== null) cart.hash = ''
      })
    } finally {
      this.#drop(user)
    }
  }
}
