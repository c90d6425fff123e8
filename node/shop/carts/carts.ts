import { requestKey, type CartDocument } from '#crdt/cart.ts'
import { toLineId, type LineKey } from '#crdt/lines.ts'
import type { CartLine, OrderIntent, OrderOutcome, CartEdit } from '#crdt/types.ts'
import { notHome } from '#node/core/homes/retry-policy.ts'
import { Emitter } from '#util/emitter.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { LogIndex, MemberId, OrderId, UserId } from '#util/ids.ts'
import type { Lock } from '#util/keyed-mutex.ts'
import { repeatingTask } from '#util/timing.ts'
import { CartActivation } from './activation.ts'
import type { CartChange, CartChangeResult, CartView } from './cart.ts'
import type { CartContext } from './carts-table.ts'
import { isOverdueGuest } from './guest-expiry.ts'
import { GuestMerger, type Mutation } from './guests.ts'
import { createMergedNotices, type MergedNotices } from './merged-notices.ts'
import { cartChangeRpc, cartViewRpc, cartsHeartbeat, type ViewPurpose } from './messages.ts'
import { awaitsOutcome, getSales } from './order-outcome.ts'
import { checkForSale } from './pricing.ts'
import { createCartRedactor, type CartRedactor } from './redaction.ts'
import type { BacklogCounts } from './replication/backlog.ts'
import { createCartReplication, type CartReplication } from './replication/replication.ts'
import { pullWaitMs } from './replication/takeover.ts'
import { resolveChange } from './resolve-sku.ts'
import type { Sale } from './sales-table.ts'
import { prefetch } from './scans.ts'
import { SoldEntries } from './sold-entries.ts'
import { CartStore, type CartTransaction, type Change } from './store.ts'
import { createUnfinishedCarts, type UnfinishedCarts } from './unfinished.ts'
import { buildCartView } from './view.ts'

/**
 * Interval at which a new home server retries the quorum read of carts for which too few replicas responded.
 */
const retryIntervalMs = 1_000

function getQuantity(document: CartDocument, key: LineKey): number {
  const id = toLineId(key)
  return document.contents().lines.find((line) => toLineId(line) === id)?.quantity ?? 0
}

/**
 * Returns whether the cart reflects the change. A retried removal may have missed entries on its first
 * attempt.
 */
function hasEffect(document: CartDocument, change: CartEdit): boolean {
  if (change.kind === 'add') return true
  if (change.kind === 'clear') return document.contents().lines.length === 0
  return getQuantity(document, change) === (change.kind === 'set' ? change.quantity : 0)
}

/**
 * Shopping carts. Forwards requests to the home server, serves carts as a home server, and stores replicas.
 */
export class CartService {
  readonly #context: CartContext
  readonly #store: CartStore
  readonly #replication: CartReplication
  readonly #unfinished: UnfinishedCarts
  readonly sold: SoldEntries
  readonly #activation: CartActivation
  readonly #guests: GuestMerger
  readonly #redactor: CartRedactor
  /** Emitted when a cart changes on its home server. `view` is lazy, so unwatched carts are not priced. */
  readonly changed = new Emitter<[user: UserId, view: () => CartView]>()
  /** Emitted when this node acknowledges a change as the cart's home server. */
  readonly acknowledged = new Emitter<[]>()
  /**
   * Emitted for an order in a cart that has no outcome yet: when the order has been pending for a while, or
   * when a new home server finds it.
   */
  readonly intentPending = new Emitter<[intent: OrderIntent]>()
  /** Emitted on a cart's home server when a member subscribes to the cart's updates. */
  readonly subscribed = new Emitter<[user: UserId, subscriber: MemberId]>()
  readonly #callView
  readonly #callChange
  readonly #merged: MergedNotices
  readonly #lastIndexAtStart: LogIndex
  /**
   * Maps each pending order to the users whose carts contain its intent (the snapshot taken at checkout).
   * There can be several, because a login copies a guest's intents to the account's cart.
   */
  readonly #intentCarts = new Map<OrderId, Set<UserId>>()

  constructor(context: CartContext) {
    const { clock, homes, stores } = context
    this.#context = context
    this.#store = new CartStore(context)
    this.#lastIndexAtStart = stores.log.lastIndex()
    this.#merged = createMergedNotices(clock)
    this.sold = new SoldEntries(context, this.#store)
    this.#replication = createCartReplication(context, this.#store)
    this.#unfinished = createUnfinishedCarts(context, this.#store)
    this.#redactor = createCartRedactor(context, this.#store, this.sold)
    this.#activation = new CartActivation(context, (user) => this.#fetch(user))
    this.#guests = new GuestMerger(context, this.#store, {
      mutate: (user, work) => this.#mutate(user, work),
      activate: (user) => this.#activation.activate(user),
      peek: (user) => this.peek(user),
      announce: (user, lines) => this.#merged.add(user, lines),
    })
    this.#callView = homes.route(cartViewRpc, {
      isVisit: ({ purpose }) => purpose === 'visit',
      handle: async ({ user, purpose }, from) => {
        if (purpose === 'subscribe') this.subscribed.emit(user, from)
        return { cart: await this.viewAtHome(user, purpose === 'visit') }
      },
    })
    this.#callChange = homes.route(cartChangeRpc, {
      handle: ({ user, change, key }) => this.changeAtHome(user, change, key),
    })
    this.#connect()
  }

  /**
   * Registers the listeners that connect cart storage, replication and anti-entropy to each other and to the
   * core.
   */
  #connect(): void {
    const context = this.#context
    this.#activation.activated.on((user) => this.#onActivated(user))
    this.#replication.replicator.reassigned.on((user) => this.#onReassigned(user))
    this.#replication.receiver.inserted.on((user, isUnfinished) => {
      this.#activation.markIncomplete(user)
      if (isUnfinished) this.#unfinished.check(user)
    })
    this.#unfinished.found.on((cart) => {
      this.#guests.check(cart)
      this.#redactor.check(cart)
    })
    this.#unfinished.overdue.on((user) => this.#reportPendingIntents(user))
    // Deactivate a cart when it is deleted after a hand-off. This node may get the cart back with the same
    // home assignment, and must then read it from a quorum again.
    this.#store.deleted.on((user) => this.#activation.deactivate(user))
    this.sold.invalidated.on(() => this.#activation.deactivateAll())
    this.#store.changed.on((user, merged) => this.#onChanged(user, merged))
    this.#store.corrupted.on((user) => this.#activation.markIncomplete(user))
    context.fields.provide(cartsHeartbeat, () => {
      const { held, undelivered, underReplicated, ...ages } = this.counts()
      const counts = { carts: held, undeliveredCarts: undelivered, underReplicatedCarts: underReplicated }
      return { ...counts, ...ages, cartWatermark: this.#replication.stream.watermark() }
    })
    const data = { kind: 'carts', label: 'carts', handOff: 'push' } as const
    context.replication.register(data, {
      backlog: () => {
        const counts = this.counts()
        return this.#replication.report(Math.max(counts.undelivered, counts.underReplicated))
      },
    })
    context.homes.attach({
      activate: (user) => this.#activation.activateWhileHome(user),
      activateNew: (user) => this.#activation.activateNew(user),
      deactivate: (user) => this.#onDeactivated(user),
      transfer: (user, to) => this.#replication.transfer(user, to),
      hasWaitedSince: (atMs) => this.#replication.hasWaitedSince(atMs),
      isEmpty: () => context.stores.local.carts.count() === 0,
    })
  }

  start(): void {
    this.#store.start()
    this.#replication.start()
    this.#unfinished.start()
    this.#guests.start()
    this.#redactor.start()
    const errorMessage = 'failed to retry the quorum read of incomplete carts'
    repeatingTask(this.#context, retryIntervalMs, () => this.#activation.retryIncomplete(), errorMessage)
  }

  /** Returns the number of stored carts (`held`), and how many carts this node has yet to replicate. */
  counts(): BacklogCounts & { held: number } {
    const counts = this.#replication.counts()
    // A guest's cart that has yet to be merged into an account's cart counts as undelivered too.
    const undelivered = counts.undelivered + this.#guests.pendingCount
    return { ...counts, undelivered, held: this.#context.stores.local.carts.count() }
  }

  /**
   * Reads the cart from its home server. Only the purpose `visit` counts as activity of the shopper. The
   * cart of a deleted guest or an erased user is empty. Throws like `HomeCaller`.
   */
  async view(user: UserId, purpose: ViewPurpose = 'visit'): Promise<CartView> {
    const { clusterTime, nodeConfig, stores } = this.#context
    // Return an empty cart for a deleted guest or an erased user. No member stores a home assignment for
    // them, so the request could not be forwarded anywhere.
    if (isOverdueGuest(user, clusterTime.nowMs(), nodeConfig.guestCartDays) || stores.local.isErased(user))
      return buildCartView(this.#context, user, null, { complete: true })
    return (await this.#preload(await this.#callView({ user, purpose }, { kind: 'read' }))).cart
  }

  /** Loads the variants of a result's cart in time slices, because its readers look up each synchronously. */
  async #preload<Result extends { cart: CartView }>(result: Result): Promise<Result> {
    await this.#context.stores.shop.products.preloadInSlices(result.cart.items, this.#context.clock)
    return result
  }

  /** Changes the cart on its home server. Idempotent per `key`. Throws like `HomeCaller`. */
  async change(user: UserId, change: CartChange, key?: string): Promise<CartChangeResult> {
    const kind = key === undefined ? 'unkeyed' : 'keyed'
    return await this.#preload(await this.#callChange(omitUndefined({ user, change, key }), { kind }))
  }

  /** Merges the guest's cart into the account's at login, even if their home servers differ. */
  async mergeGuest(guest: UserId, account: UserId): Promise<void> {
    await this.#guests.merge(guest, account)
  }

  /**
   * Returns the priced cart. Runs on the home server. `isShown` means that the shopper sees the result. The
   * cart then stops listing `merged` items (those that a merge added) shortly afterwards.
   * @throws `no-home`
   */
  async viewAtHome(user: UserId, isShown = true): Promise<CartView> {
    using _lock = await this.lock(user)
    this.#checkIsHome(user)
    return this.#buildHomeView(user, isShown)
  }

  #buildHomeView(user: UserId, isShown: boolean): CartView {
    const merged = this.#merged.read(user, isShown)
    // Load the cart first. If it turns out to be corrupt, it is not complete.
    const document = this.peek(user)
    return buildCartView(this.#context, user, document, { complete: this.isComplete(user), merged })
  }

  /**
   * Returns whether this node has yet to apply log entries from before its start. A power cut can undo the
   * latest changes of `shop.db`, so its catalog may lack products and prices that the shopper has seen.
   */
  #isBehindOwnLog(): boolean {
    const { raftDriver, stores } = this.#context
    const { appliedIndex } = raftDriver
    return (
      appliedIndex < this.#lastIndexAtStart && this.sold.appliesLog() && appliedIndex < stores.log.lastIndex()
    )
  }

  /**
   * Returns a view of the local replica, even if this node is not the home server, or null if there is none.
   * A replica that this node does not serve counts as complete.
   */
  localView(user: UserId): CartView | null {
    const document = this.peek(user)
    if (document === null) return null
    const complete = !this.#activation.isActive(user) || this.isComplete(user)
    return buildCartView(this.#context, user, document, { complete })
  }

  /**
   * Returns whether this cart was read from a quorum of replicas, and waits neither for a guest's cart to
   * merge nor for this node to apply its own log.
   */
  isComplete(user: UserId): boolean {
    return this.#activation.isComplete(user) && !this.#guests.isAwaited(user) && !this.#isBehindOwnLog()
  }

  /**
   * Returns the local replica, with its sold entries marked, without locking or activating it. Null if there
   * is none.
   */
  peek(user: UserId): CartDocument | null {
    const document = this.#store.get(user)?.document ?? null
    if (document !== null) this.sold.mark(user, document)
    return document
  }

  /**
   * Applies a shopper's change on the home server, replicates it and returns the new cart. Idempotent per
   * `key`.
   */
  async changeAtHome(user: UserId, change: CartChange, key?: string): Promise<CartChangeResult> {
    const { homes, metrics, nodeConfig, shop } = this.#context

    using lock = await this.lock(user)
    using transaction = this.begin(user)
    const { document, writer } = transaction.cart
    const toKey = key === undefined ? null : (edit: CartEdit) => requestKey(user, key, edit)
    const edit = resolveChange({ variants: shop.variants, document }, change, toKey)
    const raises = edit.kind === 'add' || (edit.kind === 'set' && edit.quantity > getQuantity(document, edit))
    const { update } = document.edit(edit, writer, toKey?.(edit))
    // Check that the variant is for sale only if the edit changed the cart, so that a retry of an applied
    // change never fails. Throwing rolls the edit back.
    if (raises && update !== null) checkForSale(edit.variant, shop.variants.get(edit.variant))
    // A retry of an applied change leaves the cart unchanged (`update` is null). If the cart then doesn't
    // show the change's effect, report it as incomplete. For example, the first attempt of a removal may have
    // run on a home server that lacked some of the entries to remove.
    const wasComplete = this.isComplete(user) && (update !== null || hasEffect(document, edit))
    const committed = await transaction.commit()
    lock.release()

    const wanted = nodeConfig.cartAcks
    const acks = await this.replicate(user, committed)
    this.acknowledged.emit()
    metrics.add('cart_changes_total')
    if (acks < wanted) metrics.add('cart_changes_under_replicated_total')

    // The change is applied, so don't throw `no-home` from here on: a 503 would claim that nothing happened.
    using _readLock = await this.#store.lock(user)
    // If another node has become the home server, it may have changes that this replica lacks: report it as
    // incomplete.
    const cart = homes.isHome(user)
      ? this.#buildHomeView(user, true)
      : buildCartView(this.#context, user, this.peek(user) ?? document, { complete: false })
    return { cart: { ...cart, complete: cart.complete && wasComplete }, acks, wanted }
  }

  /**
   * Brings the cart up to date with a quorum read if needed, and acquires its lock, which `read` and `begin`
   * require.
   */
  async lock(user: UserId): Promise<Lock> {
    await this.#activation.activate(user)
    return await this.#store.lock(user)
  }

  /**
   * Reads the cart again from all replicas that this node is in contact with, which also reveals whether there
   * is a newer home server. Call it, without holding the cart's lock, before an irreversible decision that
   * depends on the cart being current, such as refusing an order.
   *
   * The cart is incomplete afterwards if one of those replicas did not respond. A quorum is not enough: two
   * replicas that have just restarted form one, and lack the changes that only the third has stored meanwhile.
   */
  async refresh(user: UserId): Promise<void> {
    const { failureDetector, homes, transport } = this.#context
    const connected = new Set(transport.connected().map((peer) => peer.id))
    const pulls = homes
      .serverSet(user)
      .filter((member) => connected.has(member) && failureDetector.alive(member))
      .map((member) => this.#replication.replicator.pullFrom(user, member, pullWaitMs))
    const [responses] = await Promise.all([Promise.all(pulls), this.#activation.refresh(user)])
    if (responses.includes(false)) this.#activation.markIncomplete(user)
  }

  /**
   * Returns the locked cart's document, or an empty one.
   * @throws `no-home` unless this node is the home server
   */
  read(user: UserId): CartDocument {
    this.#checkIsHome(user)
    return this.peek(user) ?? this.#store.read(user)
  }

  /**
   * Begins a transaction on the locked cart.
   * @throws `no-home` unless this node is the home server
   */
  begin(user: UserId): CartTransaction {
    this.#checkIsHome(user)
    const transaction = this.#store.begin(user, { mayCompact: true })
    this.sold.mark(user, transaction.cart.document)
    return transaction
  }

  #checkIsHome(user: UserId): void {
    if (this.#context.homes.isHome(user)) return
    // Check for an erased user first: erasure also deletes the home assignment, and the request must then
    // fail instead of moving on to another home server.
    this.#store.checkNotErased(user)
    throw notHome(this.#context.homes.assignment(user))
  }

  /** Locks the cart on the home server, runs `edit` in a transaction, and replicates the change. */
  async mutate<T>(user: UserId, edit: (document: CartDocument, writer: string) => T): Promise<T> {
    return (await this.#mutate(user, edit)).value
  }

  async #mutate<T>(user: UserId, edit: (document: CartDocument, writer: string) => T): Promise<Mutation<T>> {
    using lock = await this.lock(user)
    using transaction = this.begin(user)
    const value = edit(transaction.cart.document, transaction.cart.writer)
    const change = await transaction.commit()
    lock.release()
    const { homes, metrics, nodeConfig } = this.#context
    const acks = await this.replicate(user, change)
    if (acks < nodeConfig.cartAcks) metrics.add('cart_changes_under_replicated_total')
    return { value, isReplicated: acks >= Math.min(nodeConfig.cartAcks, homes.serverSet(user).length) }
  }

  /**
   * Waits until `--cart-acks` replicas, or all reachable ones, have the cart, and returns their number. If
   * `change` is null (a retried request), sends the cart only if too few replicas have it.
   */
  replicate(user: UserId, change: Change | null): Promise<number> {
    return this.#replication.replicate(user, change)
  }

  #onChanged(user: UserId, merged: readonly CartLine[] | undefined): void {
    this.#unfinished.check(user)
    if (!this.#context.homes.isHome(user)) return
    if (merged !== undefined) {
      this.#context.metrics.add('cart_merges_total')
      // Tell the shopper about merged items, except during a new home server's first quorum read, in which
      // the whole cart arrives by merges.
      if (this.#activation.isActive(user)) this.#merged.add(user, merged)
      // If the merge added items and this node is not a voter, mark the cart as incomplete, so that the node
      // asks the voters whether those items were already ordered. A non-voter does not apply the log, and
      // knows only the sales made since it began storing the cart.
      if (merged.length > 0 && !this.sold.appliesLog()) this.#activation.markIncomplete(user)
    }
    this.changed.emit(user, () => this.#buildHomeView(user, false))
  }

  /**
   * Records an order's outcome for every local cart that the order concerns. A cart's document is written
   * only if it holds the order's intent (the snapshot taken at checkout). That write is not replicated,
   * because every member learns the outcome on its own.
   */
  async applyOrderOutcome(user: UserId, order: OrderId, outcome: OrderOutcome): Promise<void> {
    const own = this.#store.get(user)
    if (own === null && !this.#intentCarts.has(order)) return
    const forwardedTo = own?.isUnfinished ? own.document.forwardedTo : null
    const concerned = new Set([user, forwardedTo ?? user, ...(this.#intentCarts.get(order) ?? [])])
    this.#intentCarts.delete(order)
    for (const holder of concerned) {
      this.recordSales(holder, getSales(order, outcome))
      const cart = this.#store.get(holder)
      if (!cart?.isUnfinished || !awaitsOutcome(cart.document, order, outcome)) continue
      await this.#store.update(holder, ({ document }) => document.recordOutcome(order, outcome))
    }
  }

  /**
   * Brings the users' carts into the cache without blocking the event loop. Call it before handling many at
   * once.
   */
  prefetch(users: Iterable<UserId>): Promise<void> {
    return prefetch(this.#context, users)
  }

  /**
   * Records that orders have bought some entries of the user's cart, if this node stores the cart. The sales
   * go into a separate table, and the cart's document is not written.
   */
  recordSales(user: UserId, sales: readonly Sale[]): void {
    this.sold.record(user, sales)
    this.#unfinished.check(user)
    if (this.#store.get(user) !== null && this.#context.homes.isHome(user))
      this.changed.emit(user, () => this.#buildHomeView(user, false))
  }

  /** Permanently deletes this node's cart and home assignment of an erased user. */
  async erase(user: UserId): Promise<void> {
    await this.#store.erase(user)
    await this.#context.homes.assignments.forget(user)
    this.#onDeactivated(user)
  }

  #reportPendingIntents(user: UserId): void {
    const intents = this.peek(user)?.pendingIntents() ?? []
    for (const intent of intents) {
      this.#intentCarts.getOrInsert(intent.id, new Set()).add(user)
      this.intentPending.emit(intent)
    }
  }

  /**
   * Merges the cart's other replicas, and asks the voters which entries are sold. Returns whether both
   * quorums responded.
   */
  async #fetch(user: UserId): Promise<boolean> {
    const { clock } = this.#context
    const untilMs = clock.monotonicMs() + pullWaitMs
    const hasAllChanges = await this.#replication.takeover.pull(user)
    const readTags = () => this.peek(user)?.checkout().tags ?? []
    return (await this.sold.fetch(user, readTags, untilMs - clock.monotonicMs())) && hasAllChanges
  }

  /**
   * Pushes a cart to the live members of its server set, after this node has read it from a quorum as its
   * home server.
   */
  #onActivated(user: UserId): void {
    this.#onReassigned(user)
    if (this.#store.get(user) === null) return
    this.#reportPendingIntents(user)
    // Push the cart even if all replicas are current. The push carries the new home assignment, which makes
    // the previous home server stop serving the cart.
    this.#replication.stream.push(user, null, Infinity).catch((error: unknown) => {
      this.#context.logger.warn({ reason: String(error) }, 'failed to replicate an activated cart')
    })
  }

  #onDeactivated(user: UserId): void {
    this.#activation.deactivate(user)
    this.#merged.delete(user)
    // Check the cart on a later tick, when its new home assignment is in effect and determines this node's
    // role.
    this.#context.clock.defer(() => this.#onReassigned(user))
  }

  #onReassigned(user: UserId): void {
    this.#replication.backlog.reevaluate(user)
    this.#unfinished.check(user)
  }
}
