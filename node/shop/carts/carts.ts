import { repeatingTask } from '../../util/timing.ts'
import { Emitter } from '../../util/emitter.ts'
import { requestKey } from '../../../crdt/cart.ts'
import type { CartDocument, CartEdit, CartLine, OrderIntent, OrderOutcome } from '../../../crdt/cart.ts'
import { hasEffect } from './retries.ts'
import { checkForSale } from './pricing.ts'
import { countReplicas } from './replication/sync-plan.ts'
import type { MemberId, OrderId, Tag, UserId } from '../../util/ids.ts'
import type { CartChange, CartChangeResult, CartView } from './cart.ts'
import type { CartContext } from './context.ts'
import { notHome } from '../../core/homes/retry-policy.ts'
import { CartAntiEntropy } from './replication/anti-entropy.ts'
import type { BacklogCounts } from './sync-backlog.ts'
import { GuestMerger } from './guests.ts'
import { CartActivation } from './activation.ts'
import { MergedNotices } from './merged-notices.ts'
import { CartReplicator } from './replication/replicator.ts'
import { CartRedactor } from './redaction.ts'
import { applyOrderOutcome } from './order-outcome.ts'
import { findSales } from './sold-entries.ts'
import { CartStore } from './store.ts'
import type { Change, UpdateResult } from './store.ts'
import type { StoredCart } from './stored-cart.ts'
import { CartViewBuilder, withCompleteness } from './view.ts'
import type { Homes } from '../../core/homes/homes.ts'
import { Takeover, pullWaitMs } from './replication/takeover.ts'
import { cartsHeartbeat } from './messages.ts'

/** Interval between retries of takeovers that missed their read quorum. */
const completeIntervalMs = 1_000

type Edit<T> = (document: CartDocument, state: { complete: boolean; writer: string }) => T

/** A cart whose lock the caller holds. */
export type LockedCart = {
  /** Runs `edit` and stores its changes, with `alsoWrite` in the same transaction. If it throws, nothing changes. */
  edit<T>(edit: Edit<T>, alsoWrite?: () => void): Promise<T>
  /** Records an order's outcome without releasing the lock. */
  applyOrderOutcome(order: OrderId, outcome: OrderOutcome): Promise<void>
}

/** Serves the shopping carts whose home server is this node, and stores replicas for other home servers. */
export class CartService {
  readonly #context: CartContext
  readonly #homes: Homes
  readonly #store: CartStore
  readonly #views: CartViewBuilder
  readonly #replicator: CartReplicator
  readonly #activation: CartActivation
  readonly #antiEntropy: CartAntiEntropy
  readonly #guests: GuestMerger
  readonly #redactor: CartRedactor
  /** Emitted when a cart changes on its home server. `view` is lazy, so unwatched carts are not priced. */
  readonly changed = new Emitter<[user: UserId, view: () => CartView]>()
  /** Emitted for an intent that has been pending for a while, or was found during a takeover. */
  readonly undecided = new Emitter<[intent: OrderIntent]>()
  readonly #merged: MergedNotices
  /** Order → the carts that hold its pending intent. After a login, an account's cart holds its guest's intents too. */
  readonly #intentCarts = new Map<OrderId, Set<UserId>>()

  constructor(context: CartContext, homes: Homes) {
    this.#context = context
    this.#homes = homes
    this.#store = new CartStore(context, homes.commit, (user) => homes.isHome(user))
    this.#merged = new MergedNotices(context.clock)
    this.#views = new CartViewBuilder(context, homes)
    this.#replicator = new CartReplicator(context, homes, this.#store, {
      merged: (user, additions) => this.#onPeerMerge(user, additions),
      delivered: (user) => this.#antiEntropy.check(user, 'answer'),
    })
    this.#redactor = new CartRedactor(context, this.#store, (user) => this.#onChanged(user))
    this.#antiEntropy = new CartAntiEntropy(context, homes, this.#store, this.#replicator, {
      checked: (cart) => {
        this.#guests.check(cart)
        this.#redactor.check(cart)
      },
      reportPendingIntents: (user) => this.#reportPendingIntents(user),
    })
    const takeover = new Takeover(context, homes, (...pull) => this.#replicator.pullFrom(...pull))
    this.#activation = new CartActivation(
      context,
      homes,
      (user) => this.#fetch(user, takeover),
      (user) => this.#onActivated(user),
    )
    this.#guests = new GuestMerger(context, homes, this.#store, {
      mutate: (user, work) => this.mutate(user, work),
      open: (user) => this.#activation.activate(user),
      changed: (user) => this.#onChanged(user),
    })
    this.#store.corrupted.on((user) => {
      this.#activation.markCorrupt(user)
      // Deferred, because the event fires in the middle of reading the cart.
      context.clock.defer(() => this.#antiEntropy.check(user, 'change'))
    })
    context.fields.provide(cartsHeartbeat, () => {
      const { held, undelivered, underReplicated, ...ages } = this.counts()
      return { carts: held, undeliveredCarts: undelivered, underReplicatedCarts: underReplicated, ...ages }
    })
    context.replication.register('carts', {
      backlog: () => {
        const counts = this.counts()
        return {
          pending: Math.max(counts.undelivered, counts.underReplicated),
          isBehind: this.#antiEntropy.isBehind(counts),
        }
      },
    })
    homes.attach({
      open: (user) => this.#activation.activate(user),
      begin: (user) => this.#activation.activateNew(user),
      close: (user) => this.#onDeactivated(user),
      closeAll: () => this.#activation.deactivateAll(),
      deliver: (user, to) => this.#deliver(user, to),
    })
  }

  start(): void {
    this.#antiEntropy.start()
    this.#guests.start()
    this.#redactor.start()
    const complete = (): Promise<void> => this.#activation.retryIncomplete()
    repeatingTask(this.#context, completeIntervalMs, complete, 'incomplete carts could not be completed')
  }

  /** Returns the number of stored carts (`held`) and this node's replication backlog. */
  counts(): BacklogCounts & { held: number } {
    const counts = this.#antiEntropy.counts()
    // Pending guest merges count as backlog too.
    const undelivered = counts.undelivered + this.#guests.pendingCount
    return { ...counts, undelivered, held: this.#context.stores.local.carts.count() }
  }

  /** Merges the guest's cart into the account's at login, even if their home servers differ. */
  async absorbGuest(guest: UserId, account: UserId): Promise<void> {
    await this.#guests.merge(guest, account)
  }

  /**
   * Returns the priced cart. `isShown` means that the shopper sees it, which clears the notice of merged items.
   * @throws `not-home`
   */
  async view(user: UserId, isShown = true): Promise<CartView> {
    await this.#activation.activate(user)
    if (!this.#homes.isHome(user)) throw notHome(this.#homes.record(user))
    return await this.#store.withLock(user, () => {
      // Check again: the cart may have been handed off while this call waited for the lock.
      if (!this.#homes.isHome(user)) throw notHome(this.#homes.record(user))
      return this.#buildHomeView(user, isShown)
    })
  }

  #buildHomeView(user: UserId, isShown: boolean): CartView {
    const merged = this.#merged.read(user, isShown)
    return this.#views.build(user, this.peek(user), { complete: this.#isComplete(user), merged })
  }

  /** Returns a view of the local replica, even if this node is not the home server, or null if there is none. */
  localView(user: UserId): CartView | null {
    const document = this.peek(user)
    if (document === null) return null
    return this.#views.build(user, document, { complete: this.#isComplete(user), merged: [] })
  }

  /** Returns whether the read quorum was reached and no guest merge into this cart is pending. */
  #isComplete(user: UserId): boolean {
    return this.#activation.isComplete(user) && !this.#guests.isAwaited(user)
  }

  /** Returns the local replica's document without locking or activating it, or null if there is none. */
  peek(user: UserId): CartDocument | null {
    return this.#store.get(user)?.document ?? null
  }

  /** Applies a shopper's change, replicates it and returns the new cart. Idempotent per `key`. */
  async change(user: UserId, change: CartChange, key?: string): Promise<CartChangeResult> {
    const edit: CartEdit = change
    const request = key === undefined ? undefined : requestKey(user, key, edit)
    let edited: { document: CartDocument; complete: boolean } | null = null
    const { acks, wanted } = await this.mutate(user, (document, { writer, complete }) => {
      const before = this.#currentQuantity(document, edit)
      const { update } = document.edit(edit, writer, request)
      // A retried edit may first have run on a home server that lacked some entries, so verify its effect.
      edited = { document, complete: complete && (update !== null || hasEffect(document.contents(), edit)) }
      // Checked after the edit, so that a retry never fails. Throwing rolls the edit back.
      if (update !== null) this.#checkForSale(edit, before)
    })
    this.#context.counters.add('cart_changes_total')
    // The change is applied, so don't throw `not-home` from here on: a 503 would claim that nothing happened.
    const cart = await this.#store.withLock(user, () => {
      if (edited === null) return this.#buildHomeView(user, true)
      // A merge since the edit may have added entries, even to a cart that was just cleared.
      if (this.#homes.isHome(user)) return withCompleteness(edited.complete, this.#buildHomeView(user, true))
      // Another node has taken over, perhaps before this edit, and may have changes that this replica lacks.
      const document = this.peek(user) ?? edited.document
      return this.#views.build(user, document, { complete: false, merged: [] })
    })
    return { cart, acks, wanted }
  }

  #currentQuantity(document: CartDocument, edit: CartEdit): number {
    if (edit.kind !== 'set') return 0
    return document.contents().lines.find((line) => line.sku === edit.sku)?.quantity ?? 0
  }

  #checkForSale(edit: CartEdit, before: number): void {
    if (edit.kind !== 'add' && edit.kind !== 'set') return
    const raises = edit.kind === 'add' || edit.quantity > before
    checkForSale({ sku: edit.sku, raises, info: this.#context.stores.shop.products.sku(edit.sku) })
  }

  /**
   * Edits the user's document under its lock on the home server. Resolves when `--cart-acks` replicas, or all reachable
   * ones, have stored the change.
   */
  async mutate<T>(user: UserId, work: Edit<T>): Promise<{ value: T; acks: number; wanted: number }> {
    const { value, changes } = await this.#runLocked(user, async (cart) => await cart.edit(work))
    const wanted = this.#context.nodeConfig.cartAcks
    const acks = await this.#replicate(user, changes.at(-1) ?? null, wanted)
    if (acks < wanted) this.#context.counters.add('cart_changes_under_replicated_total')
    return { value, acks, wanted }
  }

  /**
   * Runs `work` under the cart's lock on the home server. Resolves when `--cart-acks` replicas, or all reachable ones, have
   * stored its edits.
   */
  async hold<T>(user: UserId, work: (cart: LockedCart) => Promise<T>): Promise<T> {
    const { value, changes } = await this.#runLocked(user, work)
    const last = changes.at(-1)
    if (last !== undefined) await this.#replicate(user, last, this.#context.nodeConfig.cartAcks)
    return value
  }

  async #runLocked<T>(
    user: UserId,
    work: (cart: LockedCart) => Promise<T>,
  ): Promise<{ value: T; changes: readonly Change[] }> {
    await this.#activation.activate(user)
    const changes: Change[] = []
    const value = await this.#store.withLock(user, () =>
      work({
        edit: async (edit, alsoWrite) => {
          const edited = await this.#editLocked(user, edit, alsoWrite)
          if (edited.changed) changes.push(edited.change)
          return edited.value
        },
        applyOrderOutcome: async (order, outcome) => await this.#applyOutcomeLocked(user, order, outcome),
      }),
    )
    return { value, changes }
  }

  async #editLocked<T>(user: UserId, edit: Edit<T>, alsoWrite?: () => void): Promise<UpdateResult<T>> {
    const edited = await this.#store.updateLocked(
      user,
      ({ document, writer }) => {
        if (!this.#homes.isHome(user)) throw notHome(this.#homes.record(user))
        return edit(document, { complete: this.#isComplete(user), writer })
      },
      { mayCompact: true, alsoWrite },
    )
    if (edited.changed) this.#onChanged(user)
    return edited
  }

  /** Replicates the cart and returns the number of acks. A retry (`change` is null) tops up an under-replicated cart. */
  async #replicate(user: UserId, change: Change | null, wanted: number): Promise<number> {
    const cart = this.#store.get(user)
    // The cart was never stored, so there is nothing to replicate.
    if (cart === null) return wanted
    if (change === null) {
      const set = this.#homes.serverSet(user)
      const { hash, delivered } = cart
      const acks = countReplicas({ self: this.#context.selfId, set, hash, delivered })
      if (acks >= wanted) return acks
    }
    return await this.#replicator.push(user, change, wanted)
  }

  #onChanged(user: UserId): void {
    this.#antiEntropy.check(user, 'change')
    if (!this.#homes.isHome(user) || this.#store.get(user) === null) return
    this.changed.emit(user, () => this.#buildHomeView(user, false))
  }

  #onPeerMerge(user: UserId, additions: readonly CartLine[]): void {
    if (this.#homes.isHome(user)) {
      this.#context.counters.add('cart_merges_total')
      // No notice during activation, when the whole cart arrives by merges.
      if (this.#activation.isActive(user)) this.#merged.add(user, additions)
    }
    this.#onChanged(user)
  }

  /** Records an order's outcome in every local cart that it concerns. */
  async settle(user: UserId, order: OrderId, outcome: OrderOutcome): Promise<void> {
    const forwardedTo = this.peek(user)?.forwardedTo ?? null
    const concerned = new Set([user, ...(this.#intentCarts.get(order) ?? [])])
    if (forwardedTo !== null) concerned.add(forwardedTo)
    this.#intentCarts.delete(order)
    await Promise.all([...concerned].map((holder) => this.#applyOutcomeToCart(holder, order, outcome)))
  }

  /** Resolves when all order outcomes recorded in the cart are durable. */
  async flush(user: UserId): Promise<void> {
    await this.#store.flush(user)
  }

  /** Permanently deletes this node's cart and home assignment of an erased user. */
  async erase(user: UserId): Promise<void> {
    await this.#store.erase(user)
    await this.#homes.assignments.forget(user)
    this.#onDeactivated(user)
  }

  async #applyOutcomeToCart(user: UserId, order: OrderId, outcome: OrderOutcome): Promise<void> {
    await this.#store.withLock(user, () => this.#applyOutcomeLocked(user, order, outcome))
  }

  /** Not replicated: every member pulls order outcomes itself, and anti-entropy verifies that they converged. */
  async #applyOutcomeLocked(user: UserId, order: OrderId, outcome: OrderOutcome): Promise<void> {
    if (this.#store.get(user) === null) return
    const isHome = this.#homes.isHome(user)
    const apply = (cart: StoredCart): void => applyOrderOutcome(cart, order, outcome, isHome)
    const { changed } = await this.#store.updateLocked(user, apply, { isWriteBehind: true })
    if (changed) this.#onChanged(user)
  }

  #reportPendingIntents(user: UserId): void {
    const intents = this.peek(user)?.pendingIntents() ?? []
    for (const intent of intents) {
      this.#intentCarts.set(intent.id, (this.#intentCarts.get(intent.id) ?? new Set()).add(user))
      this.undecided.emit(intent)
    }
  }

  /** Merges the other replicas and removes sold entries. Returns whether the read quorum was reached. */
  async #fetch(user: UserId, takeover: Takeover): Promise<boolean> {
    const { clock } = this.#context
    const untilMs = clock.monotonicMs() + pullWaitMs
    const isComplete = await takeover.pull(user)
    const visible = this.peek(user)?.checkout().tags ?? []
    for (const { order, tags } of await findSales(this.#context, visible, untilMs - clock.monotonicMs()))
      await this.#markSold(user, order, tags)
    return isComplete
  }

  /** Writes durably and replicates: the order may be another user's, whose outcome the other replicas won't pull. */
  async #markSold(user: UserId, order: OrderId, tags: readonly Tag[]): Promise<void> {
    const outcome = { status: 'placed', tags } as const
    const { changed } = await this.#store.update(user, (cart) =>
      applyOrderOutcome(cart, order, outcome, false),
    )
    if (changed) this.#onChanged(user)
  }

  /** Pushes a newly activated cart to the live members of its server set. */
  #onActivated(user: UserId): void {
    this.#antiEntropy.check(user, 'change')
    if (this.#store.get(user) === null) return
    this.#reportPendingIntents(user)
    // Push even if all replicas are current: the push carries the assignment, which fences the previous home server.
    this.#replicator.push(user, null, Number.POSITIVE_INFINITY).catch((error: unknown) => {
      this.#context.logger.warn({ reason: String(error) }, 'a cart could not be pushed')
    })
  }

  #onDeactivated(user: UserId): void {
    this.#activation.deactivate(user)
    this.#merged.delete(user)
    // Deferred until the new assignment is in effect, which determines this node's role for the cart.
    this.#context.clock.defer(() => this.#antiEntropy.check(user, 'change'))
  }

  async #deliver(user: UserId, to: MemberId): Promise<boolean> {
    const cart = this.#store.get(user)
    if (cart === null || cart.delivered[to] === cart.hash) return true
    return await this.#replicator.sendTo(user, to, null)
  }
}
