import { everyTurn } from '../kit/waits.ts'
import { Signal } from '../kit/signal.ts'
import { requestKey } from '../../crdt/cart.ts'
import type { CartDocument, CartEdit, CartLine, OrderIntent, OrderOutcome } from '../../crdt/cart.ts'
import { hasEffect } from './repeats.ts'
import { checkForSale } from './rules.ts'
import { disksWith } from './delivery/rules.ts'
import type { MemberId, OrderId, Tag, UserId } from '../kit/ids.ts'
import type { CartChange, CartChangeResult, CartView } from './cart.ts'
import type { CartContext } from './context.ts'
import { notHome } from '../homes/failure-rules.ts'
import { CartDelivery } from './delivery/delivery.ts'
import type { DeliveryCounts } from './waiting.ts'
import { Guests } from './guests.ts'
import { ServedCarts } from './opening.ts'
import { MergedNotices } from './merged-notices.ts'
import { CartCopies } from './delivery/copies.ts'
import { CartRedactor } from './redaction.ts'
import { settleCart } from './settle.ts'
import { findSales } from './sold-entries.ts'
import { CartShelf } from './shelf.ts'
import type { Change, UpdateResult } from './shelf.ts'
import type { StoredCart } from './stored-cart.ts'
import { CartViews, completeAt } from './view.ts'
import type { Homes } from '../homes/homes.ts'
import { Takeover, pullWaitMs } from './delivery/takeover.ts'

/** How often carts that are incomplete are asked for again. */
const completeIntervalMs = 1_000

type Edit<T> = (document: CartDocument, state: { complete: boolean; writer: string }) => T

/** A cart that nobody else sees or changes meanwhile. */
export type HeldCart = {
  /** Stores what `edit` changes, and `alsoWrite` in the same transaction. When it throws, nothing has changed. */
  edit<T>(edit: Edit<T>, alsoWrite?: () => void): Promise<T>
  /** Takes in what the log decided since the hold began. */
  settle(order: OrderId, outcome: OrderOutcome): Promise<void>
}

/** The carts of users whose home this node is, and the copies that it holds for other homes. */
export class CartService {
  readonly #context: CartContext
  readonly #homes: Homes
  readonly #shelf: CartShelf
  readonly #views: CartViews
  readonly #copies: CartCopies
  readonly #served: ServedCarts
  readonly #delivery: CartDelivery
  readonly #guests: Guests
  readonly #redactor: CartRedactor
  /** A cart changed at its home. Listeners call `view` only when somebody watches the cart. */
  readonly changed = new Signal<[user: UserId, view: () => CartView]>()
  /** An intent has been without a decision for a while, or was found when this node became home. */
  readonly undecided = new Signal<[intent: OrderIntent]>()
  readonly #merged: MergedNotices
  /** Carts in which an undecided intent was seen: an absorbed cart holds intents of its guest. */
  readonly #intentCarts = new Map<OrderId, Set<UserId>>()

  constructor(context: CartContext, homes: Homes) {
    this.#context = context
    this.#homes = homes
    this.#shelf = new CartShelf(context, homes.commit, (user) => homes.isHome(user))
    this.#merged = new MergedNotices(context.clock)
    this.#views = new CartViews(context, homes)
    this.#copies = new CartCopies(context, homes, this.#shelf, {
      merged: (user, additions) => this.#mergedFromPeer(user, additions),
      delivered: (user) => this.#delivery.look(user, 'answer'),
    })
    this.#redactor = new CartRedactor(context, this.#shelf, (user) => this.#changedHere(user))
    this.#delivery = new CartDelivery(context, homes, this.#shelf, this.#copies, {
      lookedAfter: (cart) => {
        this.#guests.lookedAfter(cart)
        this.#redactor.check(cart)
      },
      reportUndecided: (user) => this.#reportUndecided(user),
    })
    const takeover = new Takeover(context, homes, (...pull) => this.#copies.pullFrom(...pull))
    this.#served = new ServedCarts(
      context,
      homes,
      (user) => this.#fetch(user, takeover),
      (user) => this.#opened(user),
    )
    this.#guests = new Guests(context, homes, this.#shelf, {
      mutate: (user, work) => this.mutate(user, work),
      open: (user) => this.#served.open(user),
      changedHere: (user) => this.#changedHere(user),
    })
    this.#shelf.damaged.on((user) => {
      this.#served.damaged(user)
      // The cart is still being read.
      context.clock.defer(() => this.#delivery.look(user, 'change'))
    })
    context.presence.says(() => {
      const { held, undelivered, underReplicated, ...ages } = this.counts()
      return { carts: held, undeliveredCarts: undelivered, underReplicatedCarts: underReplicated, ...ages }
    })
    context.replication.register('carts', {
      backlog: () => {
        const counts = this.counts()
        return {
          pending: Math.max(counts.undelivered, counts.underReplicated),
          isBehind: this.#delivery.isBehind(counts),
        }
      },
    })
    homes.attach({
      open: (user) => this.#served.open(user),
      begin: (user) => this.#served.begin(user),
      close: (user) => this.#closed(user),
      closeAll: () => this.#served.closeAll(),
      deliver: (user, to) => this.#deliver(user, to),
    })
  }

  start(): void {
    this.#delivery.start()
    this.#guests.start()
    this.#redactor.start()
    const complete = (): Promise<void> => this.#served.completeSome()
    everyTurn(this.#context, completeIntervalMs, complete, 'incomplete carts could not be completed')
  }

  /** Carts on this disk. Of those that this node answers for: how many are not everywhere yet, or on too few disks. */
  counts(): DeliveryCounts & { held: number } {
    const counts = this.#delivery.counts()
    // Also guests' carts on their way to an account.
    const undelivered = counts.undelivered + this.#guests.waiting
    return { ...counts, undelivered, held: this.#context.stores.local.carts.count() }
  }

  /** Merges the guest's cart into the account's at log-on, wherever their homes are. */
  async absorbGuest(guest: UserId, account: UserId): Promise<void> {
    await this.#guests.absorb(guest, account)
  }

  // ---------------------------------------------------------------- reading

  /** `isShown`: the shopper sees this answer, so additions that merged into the cart need not be reported again. */
  async view(user: UserId, isShown = true): Promise<CartView> {
    await this.#served.open(user)
    if (!this.#homes.isHome(user)) throw notHome(this.#homes.record(user))
    return await this.#shelf.exclusively(user, () => {
      // While this waited for its turn, the cart may have been handed to another home and forgotten.
      if (!this.#homes.isHome(user)) throw notHome(this.#homes.record(user))
      return this.#homeViewNow(user, isShown)
    })
  }

  #homeViewNow(user: UserId, isShown: boolean): CartView {
    const merged = this.#merged.read(user, isShown)
    return this.#views.build(user, this.peek(user), { complete: this.#isComplete(user), merged })
  }

  /** This node's own rows, whatever its role; null when it holds none. */
  localView(user: UserId): CartView | null {
    const document = this.peek(user)
    if (document === null) return null
    return this.#views.build(user, document, { complete: this.#isComplete(user), merged: [] })
  }

  /** Nothing acknowledged is missing, and no guest's cart is on its way to this one. */
  #isComplete(user: UserId): boolean {
    return this.#served.isComplete(user) && !this.#guests.isAwaited(user)
  }

  /** The document that this node holds of a user, whatever its role; null when it holds none. */
  peek(user: UserId): CartDocument | null {
    return this.#shelf.get(user)?.document ?? null
  }

  // ---------------------------------------------------------------- changing

  async change(user: UserId, change: CartChange, key?: string): Promise<CartChangeResult> {
    const edit: CartEdit = change
    const request = key === undefined ? undefined : requestKey(user, key, edit)
    let edited: { document: CartDocument; complete: boolean } | null = null
    const { acks, wanted } = await this.mutate(user, (document, { writer, complete }) => {
      const before = this.#quantityOf(document, edit)
      const { update } = document.edit(edit, writer, request)
      // When this is a retry, the first attempt may have reached a home that lacked some of the entries.
      edited = { document, complete: complete && (update !== null || hasEffect(document.contents(), edit)) }
      // Checked after the edit, because a retry must not fail. A fault undoes the edit.
      if (update !== null) this.#checkForSale(edit, before)
    })
    this.#context.counters.add('cart_changes_total')
    // The change is done, even if another node is home by now. A 503 would say that it is not.
    const cart = await this.#shelf.exclusively(user, () => {
      if (edited === null) return this.#homeViewNow(user, true)
      // Entries may have arrived since the edit: a cart that was cleared may hold something again.
      if (this.#homes.isHome(user)) return completeAt(edited.complete, this.#homeViewNow(user, true))
      // Another node is home now. It may have been home before this edit, with changes that are not here.
      const document = this.peek(user) ?? edited.document
      return this.#views.build(user, document, { complete: false, merged: [] })
    })
    return { cart, acks, wanted }
  }

  #quantityOf(document: CartDocument, edit: CartEdit): number {
    if (edit.kind !== 'set') return 0
    return document.contents().lines.find((line) => line.sku === edit.sku)?.quantity ?? 0
  }

  #checkForSale(edit: CartEdit, before: number): void {
    if (edit.kind !== 'add' && edit.kind !== 'set') return
    const raises = edit.kind === 'add' || edit.quantity > before
    checkForSale({ sku: edit.sku, raises, info: this.#context.stores.shop.products.sku(edit.sku) })
  }

  /**
   * Runs `work` on the user's document at this home, one at a time per user. Resolves once the change is on --cart-acks
   * disks, or on those that could be reached. `complete` as in CartView.
   */
  async mutate<T>(user: UserId, work: Edit<T>): Promise<{ value: T; acks: number; wanted: number }> {
    const { value, changes } = await this.#hold(user, async (cart) => await cart.edit(work))
    const wanted = this.#context.settings.cartAcks
    const acks = await this.#replicate(user, changes.at(-1) ?? null, wanted)
    if (acks < wanted) this.#context.counters.add('cart_changes_under_replicated_total')
    return { value, acks, wanted }
  }

  /**
   * Runs `work` while nobody else sees or changes the user's cart at this home. Resolves once its edits are on --cart-acks
   * disks, or on those that could be reached.
   */
  async hold<T>(user: UserId, work: (cart: HeldCart) => Promise<T>): Promise<T> {
    const { value, changes } = await this.#hold(user, work)
    const last = changes.at(-1)
    if (last !== undefined) await this.#replicate(user, last, this.#context.settings.cartAcks)
    return value
  }

  async #hold<T>(
    user: UserId,
    work: (cart: HeldCart) => Promise<T>,
  ): Promise<{ value: T; changes: readonly Change[] }> {
    await this.#served.open(user)
    const changes: Change[] = []
    const value = await this.#shelf.exclusively(user, () =>
      work({
        edit: async (edit, alsoWrite) => {
          const edited = await this.#editHeld(user, edit, alsoWrite)
          if (edited.changed) changes.push(edited.change)
          return edited.value
        },
        settle: async (order, outcome) => await this.#settleHeld(user, order, outcome),
      }),
    )
    return { value, changes }
  }

  async #editHeld<T>(user: UserId, edit: Edit<T>, alsoWrite?: () => void): Promise<UpdateResult<T>> {
    const edited = await this.#shelf.updateHeld(
      user,
      ({ document, writer }) => {
        if (!this.#homes.isHome(user)) throw notHome(this.#homes.record(user))
        return edit(document, { complete: this.#isComplete(user), writer })
      },
      { mayRebase: true, alsoWrite },
    )
    if (edited.changed) this.#changedHere(user)
    return edited
  }

  /** The number of disks that have the cart. A retry of a change that reached too few brings it to more. */
  async #replicate(user: UserId, change: Change | null, wanted: number): Promise<number> {
    const cart = this.#shelf.get(user)
    // The cart has always been empty, so there is nothing to lose.
    if (cart === null) return wanted
    if (change === null) {
      const set = this.#homes.serverSet(user)
      const { hash, delivered } = cart
      const disks = disksWith({ self: this.#context.selfId, set, hash, delivered })
      if (disks >= wanted) return disks
    }
    return await this.#copies.push(user, change, wanted)
  }

  #changedHere(user: UserId): void {
    this.#delivery.look(user, 'change')
    if (!this.#homes.isHome(user) || this.#shelf.get(user) === null) return
    this.changed.tell(user, () => this.#homeViewNow(user, false))
  }

  // ---------------------------------------------------------------- what comes from elsewhere

  #mergedFromPeer(user: UserId, additions: readonly CartLine[]): void {
    if (this.#homes.isHome(user)) {
      this.#context.counters.add('cart_merges_total')
      // Before the cart is served for the first time, all of it comes from other members.
      if (this.#served.isOpen(user)) this.#merged.add(user, additions)
    }
    this.#changedHere(user)
  }

  /** Takes the log's decision of an order into all carts here that know of the order. */
  async settle(user: UserId, order: OrderId, outcome: OrderOutcome): Promise<void> {
    const forwardedTo = this.peek(user)?.forwardedTo ?? null
    const concerned = new Set([user, ...(this.#intentCarts.get(order) ?? [])])
    if (forwardedTo !== null) concerned.add(forwardedTo)
    this.#intentCarts.delete(order)
    await Promise.all([...concerned].map((holder) => this.#settleOne(holder, order, outcome)))
  }

  /** Resolves when all decisions that the cart has taken in are on this disk. */
  async flush(user: UserId): Promise<void> {
    await this.#shelf.flush(user)
  }

  /** Deletes for ever all that this node holds of an erased account. */
  async erase(user: UserId): Promise<void> {
    await this.#shelf.erase(user)
    await this.#homes.sessions.forget(user)
    this.#closed(user)
  }

  async #settleOne(user: UserId, order: OrderId, outcome: OrderOutcome): Promise<void> {
    await this.#shelf.exclusively(user, () => this.#settleHeld(user, order, outcome))
  }

  /** Every member hears of it by itself, so it is not sent. The next sync asks whether all have the same. */
  async #settleHeld(user: UserId, order: OrderId, outcome: OrderOutcome): Promise<void> {
    if (this.#shelf.get(user) === null) return
    const isHome = this.#homes.isHome(user)
    const settle = (cart: StoredCart): void => settleCart(cart, order, outcome, isHome)
    const { changed } = await this.#shelf.updateHeld(user, settle, { isRepeatable: true })
    if (changed) this.#changedHere(user)
  }

  #reportUndecided(user: UserId): void {
    const intents = this.peek(user)?.undecidedIntents() ?? []
    for (const intent of intents) {
      this.#intentCarts.set(intent.id, (this.#intentCarts.get(intent.id) ?? new Set()).add(user))
      this.undecided.tell(intent)
    }
  }

  // ---------------------------------------------------------------- becoming and ceasing to be home

  /** Merges the other members' copies and removes sold entries. Resolves true when no acknowledged change can be missing. */
  async #fetch(user: UserId, takeover: Takeover): Promise<boolean> {
    const { clock } = this.#context
    const untilMs = clock.monotonicMs() + pullWaitMs
    const isComplete = await takeover.pull(user)
    const visible = this.peek(user)?.checkout().tags ?? []
    for (const { order, tags } of await findSales(this.#context, visible, untilMs - clock.monotonicMs()))
      await this.#markSold(user, order, tags)
    return isComplete
  }

  /** Unlike `settle`, assumes nothing of the other copies: the order may be another user's, whose notice does not reach this cart. */
  async #markSold(user: UserId, order: OrderId, tags: readonly Tag[]): Promise<void> {
    const outcome = { status: 'placed', tags } as const
    const { changed } = await this.#shelf.update(user, (cart) => settleCart(cart, order, outcome, false))
    if (changed) this.#changedHere(user)
  }

  /** Sends a cart that was just fetched to the live members, like a change of its own. */
  #opened(user: UserId): void {
    this.#delivery.look(user, 'change')
    if (this.#shelf.get(user) === null) return
    this.#reportUndecided(user)
    // Needed even when all have this content: the record travels with it, and tells an earlier home that it is replaced.
    this.#copies.push(user, null, Number.POSITIVE_INFINITY).catch((error: unknown) => {
      this.#context.logger.warn({ reason: String(error) }, 'a cart could not be pushed')
    })
  }

  #closed(user: UserId): void {
    this.#served.close(user)
    this.#merged.delete(user)
    // The new record takes effect in this turn. After it, this node's duty for the cart is known.
    this.#context.clock.defer(() => this.#delivery.look(user, 'change'))
  }

  async #deliver(user: UserId, to: MemberId): Promise<boolean> {
    const cart = this.#shelf.get(user)
    if (cart === null || cart.delivered[to] === cart.hash) return true
    return await this.#copies.sendTo(user, to, null)
  }
}
