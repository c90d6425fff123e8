import type { CartService, LockedCart } from '../carts/carts.ts'
import type { Homes } from '../../core/homes/homes.ts'
import { OrderOutcomePuller } from './outcome-puller.ts'
import type { CartDocument, OrderIntent } from '../../../crdt/cart.ts'
import { orderRecordSchema } from './order.ts'
import type {
  OrderRecord,
  PlaceOrderResult,
  OrderChange,
  OrderReadResult,
  OrderPage,
  OrderRequest,
  OrderPageQuery,
  OrderSummary,
} from './order.ts'
import type { OrderContext } from './context.ts'
import { SoukError, rethrowAfterSideEffect, isSoukError } from '../../util/errors.ts'
import type { CommandId, OrderId, UserId } from '../../util/ids.ts'
import { LruMap } from '../../util/lru.ts'
import { isDiskFull } from '../../core/sqlite/disk-full.ts'
import type { GroupCommit } from '../../core/sqlite/group-commit.ts'
import { proposeOrder, classifyProposeError } from './propose.ts'
import type { OrderResult } from './propose.ts'
import { Outbox } from './outbox.ts'
import {
  validateIntent,
  createIntent,
  isSameRequest,
  keyReused,
  computeOrderId,
  toOrderOutcome,
  pendingOrder,
  withContact,
} from './checkout.ts'
import type { Proposal } from './checkout.ts'
import { trimRefusedIntent } from './refusals.ts'
import { OrderSubscriptions } from './subscriptions.ts'
import { OrderReads } from './reads.ts'
import type { AppliedEntry } from '../../core/log/commands.ts'
import { initialCurrency } from '../../util/currencies.ts'
import { ordersAnnouncement } from './messages.ts'

/** Orders whose last notified revision is remembered, to deduplicate events. */
const notifiedOrdersMax = 10_000

/**
 * How long checkout holds the cart's lock while it proposes the order. A commit takes a few milliseconds, or about 100
 * during a failover. After this the order moves to the durable outbox and the lock is released.
 */
const lockedProposeTimeoutMs = 500
/** A refusal holds no lock, so it can wait as long as a linearizable read. */
const refusalTimeoutMs = 2_000

type OrderCarts = Pick<CartService, 'flush' | 'hold' | 'peek' | 'settle' | 'undecided' | 'view'>
type OrderHomes = Pick<Homes, 'record' | 'serverSet'> & {
  readonly commit: Pick<GroupCommit, 'writeLater'>
}

declare module '../../core/cluster/user-events.ts' {
  interface UserEvents {
    order: OrderRecord
  }
}

type Checkout = { readonly user: UserId; readonly id: OrderId; readonly request: OrderRequest }

type Inspection =
  /** The cart matches what the shopper agreed to, and is not known to be sold. */
  | ({ readonly kind: 'agreed' } & Proposal)
  /** The log is expected to refuse the intent, unless it already has an order for this key. */
  | ({ readonly kind: 'refusal' } & Proposal)
  /** The replica is too incomplete to justify a refusal. The log may already have an order for this key. */
  | { readonly kind: 'incomplete' }
  /** The cart already has a pending intent for this key. */
  | { readonly kind: 'frozen'; readonly intents: readonly OrderIntent[] }
type Step =
  | Exclude<Inspection, { kind: 'agreed' }>
  | { readonly kind: 'decided'; readonly order: OrderRecord }

/** Places, reads and changes orders. Any error but `outcome-unknown` means that nothing was or will be ordered. */
export class OrderService {
  readonly #context: OrderContext
  readonly #carts: OrderCarts
  readonly #outbox: Outbox
  readonly #reads: OrderReads
  readonly #subscriptions: OrderSubscriptions
  readonly #outcomePuller: OrderOutcomePuller
  readonly #notifiedRevisions = new LruMap<OrderId, number>(notifiedOrdersMax)

  constructor(context: OrderContext, carts: OrderCarts, homes: OrderHomes) {
    this.#context = context
    this.#carts = carts
    this.#outbox = new Outbox(context, carts, homes.commit, {
      completed: (order) => this.#notify(order),
    })
    this.#reads = new OrderReads(context, homes, (user) => this.#pendingIntents(user))
    this.#subscriptions = new OrderSubscriptions(context, this.#reads, (order) => this.#notify(order))
    this.#outcomePuller = new OrderOutcomePuller(context, carts, homes.commit, (notices) =>
      this.#subscriptions.handleOutcomes(notices),
    )
    context.raftDriver.applied.on((batch) => this.#onApplied(batch))
    context.fields.provide(ordersAnnouncement, () => ({
      ordersIndex: context.stores.shop.orders.newestIndex(),
    }))
    context.announcer.heard.on((message) =>
      this.#outcomePuller.catchUpTo(ordersAnnouncement.read(message).ordersIndex),
    )
    carts.undecided.on((intent) => this.#onPendingIntent(intent))
  }

  start(): void {
    this.#outbox.start()
    // Catch up with the local `shop.db`, which can be ahead of the carts after a crash or restore.
    this.#outcomePuller.catchUpTo(this.#context.stores.shop.orders.newestIndex())
  }

  stop(): void {
    this.#outbox.stop()
  }

  #onApplied(batch: readonly AppliedEntry[]): void {
    const decided = batch.flatMap(({ outcome }) => outcome?.decided ?? [])
    for (const order of decided) {
      this.#count(order)
      this.#outbox.applied(order)
      this.#notify(order)
    }
    if (decided.length === 0) return
    this.#outcomePuller.catchUpTo(this.#context.stores.shop.orders.newestIndex())
    this.#context.announcer.soon()
  }

  #count({ history }: OrderRecord): void {
    const { counters } = this.#context
    const status = history.at(-1)?.status
    if (status === 'placed') counters.add('orders_placed_total')
    else if (status === 'refused') counters.add('orders_refused_total')
    else if (status === 'cancelled') counters.add('orders_cancelled_total')
    else if (status === 'paid') counters.add('orders_paid_total')
    else if (status === 'refunded') counters.add('orders_refunded_total')
  }

  /** Notifies listeners once per revision of an order. */
  #notify(order: OrderRecord): void {
    // A deduplicated result may be older than what listeners have seen.
    if ((this.#notifiedRevisions.get(order.id) ?? 0) >= order.history.length) return
    this.#notifiedRevisions.set(order.id, order.history.length)
    this.#context.events.emit(order.user, { kind: 'order', data: order })
  }

  #onPendingIntent(intent: OrderIntent): void {
    const checked = validateIntent(intent)
    if (checked === null) {
      this.#context.logger.warn(
        { order: intent.id },
        'an intent in a cart can’t be an order; it is left alone',
      )
      return
    }
    this.#outbox.trackIfRoom(checked)
  }

  /** Returns the user's pending intents from the outbox and the cart, one per order. */
  #pendingIntents(user: UserId): OrderIntent[] {
    // After a login the cart also holds the guest's intents, which now belong to the account.
    const inCart = (this.#carts.peek(user)?.pendingIntents() ?? [])
      .flatMap(keepIfValid)
      .map((intent) => ({ ...intent, user }))
    return [
      ...new Map([...inCart, ...this.#outbox.pendingIntents(user)].map((one) => [one.id, one])).values(),
    ]
  }

  /**
   * Places an order for the user's cart, on the home server. Idempotent per key.
   * @throws `key-reused`, `too-large`, `no-home`, `no-primary`, `overloaded`, `outcome-unknown`
   */
  async place(user: UserId, request: OrderRequest): Promise<PlaceOrderResult> {
    const found = await this.#place({ user, id: computeOrderId(user, request.key), request })
    if (!isSameRequest(found.bodyHash, request)) throw keyReused()
    // Flush, or a crash could bring the sold entries back. A full disk does not fail the order.
    await this.#carts.flush(user).catch((error: unknown) => {
      if (!isDiskFull(error)) rethrowAfterSideEffect('the order was sent to the log', error)
    })
    const order = withContact(found, request)
    if (order.status === 'pending') this.#context.counters.add('orders_pending_total')
    else this.#notify(order)
    if (order.reason !== 'cart-changed') return { order }
    return { order, cart: await this.#carts.view(user) }
  }

  async #place(checkout: Checkout): Promise<OrderRecord> {
    const { user, id, request } = checkout
    const untilMs = this.#context.clock.monotonicMs() + this.#context.nodeConfig.orderWaitMs
    const tracked = this.#outbox.getIntents(id)
    const step: Step =
      tracked === null
        ? await this.#carts.hold(user, (cart) => this.#checkOutLocked(cart, checkout))
        : { kind: 'frozen', intents: tracked }
    switch (step.kind) {
      case 'decided':
        return step.order
      // Read first: this may be the retry of an order that was placed before the cart changed.
      case 'refusal':
        return (
          (await this.#reads.getCommitted(id)) ??
          (await proposeOrder(this.#context, step.intent, refusalTimeoutMs, step.evidence)).order
        )
      case 'incomplete':
        return (await this.#reads.getCommitted(id)) ?? throwIncomplete()
      case 'frozen':
        return await this.#awaitResult(id, step.intents.flatMap(keepIfValid), request, untilMs)
      default: {
        const never: never = step
        throw new Error(`unknown step ${String(never)}`)
      }
    }
  }

  /** Proposes the order under the cart's lock. If that times out, reserves the entries and leaves it to the outbox. */
  async #checkOutLocked(cart: LockedCart, checkout: Checkout): Promise<Step> {
    const inspection = await cart.edit((document, { complete }) =>
      this.#inspect(document, complete, checkout),
    )
    if (inspection.kind !== 'agreed') return inspection
    const { intent, evidence } = inspection
    const { orderWaitMs } = this.#context.nodeConfig
    try {
      const { order, tags } = await proposeOrder(
        this.#context,
        intent,
        Math.min(lockedProposeTimeoutMs, orderWaitMs),
        evidence,
      )
      await this.#recordResult(cart, intent, { order, tags })
      return { kind: 'decided', order }
    } catch (error) {
      const reason = classifyProposeError(error)
      if (reason === 'refused') throw error
      await this.#reserve(cart, intent).catch((failure: unknown) => {
        if (reason === 'unreachable') throw failure
        rethrowAfterSideEffect('the order was sent to the log', failure)
      })
      return { kind: 'frozen', intents: [intent] }
    }
  }

  /** Records the result in the cart. A failure is only logged, because the outcome puller will catch up. */
  async #recordResult(cart: LockedCart, intent: OrderIntent, { order, tags }: OrderResult): Promise<void> {
    const outcome = toOrderOutcome(order, tags)
    try {
      if (outcome.status !== 'refused') return await cart.applyOrderOutcome(order.id, outcome)
      // Store the refused lines, so that the cart can show their previous prices.
      await cart.edit((document) => {
        document.addIntent(trimRefusedIntent(intent, order))
        // In the same edit, or a replica could see the intent alone and reserve its entries.
        document.recordOutcome(order.id, outcome)
      })
    } catch (error) {
      const { logger } = this.#context
      logger.warn({ order: order.id, reason: String(error) }, 'a cart could not take in its order yet')
    }
  }

  /** Atomically records the intent in the cart and in the outbox. If it throws, neither has changed. */
  async #reserve(cart: LockedCart, intent: OrderIntent): Promise<void> {
    const { id, user, createdAtMs } = intent
    const { outbox } = this.#context.stores.local
    this.#outbox.checkCapacity()
    await cart.edit(
      (document) => document.addIntent(intent),
      () => outbox.put({ order: id, user, intent, createdAtMs }),
    )
  }

  /** Waits for the outbox to commit the order. Returns it as `pending` if the deadline passes first. */
  async #awaitResult(
    id: OrderId,
    intents: readonly OrderIntent[],
    request: OrderRequest,
    untilMs: number,
  ): Promise<OrderRecord> {
    const [first] = intents
    if (first === undefined) throw new SoukError('internal', 'the intent in this cart can’t be an order')
    for (const intent of intents) this.#outbox.track(intent)
    if (!intents.some(({ bodyHash }) => isSameRequest(bodyHash, request))) throw keyReused()
    const leftMs = Math.max(0, untilMs - this.#context.clock.monotonicMs())
    return (await this.#outbox.wait(id, leftMs)) ?? pendingOrder(first)
  }

  #inspect(document: CartDocument, complete: boolean, { user, id, request }: Checkout): Inspection {
    const known = document.intents().filter((intent) => intent.id === id)
    const isDecided = document.getOutcome(id) !== null
    if (known.length > 0 && !isDecided) return { kind: 'frozen', intents: known }
    const { shop } = this.#context.stores
    const result = createIntent(document, {
      user,
      id,
      request,
      complete,
      catalog: shop,
      currency: shop.members.currency() ?? initialCurrency(this.#context.nodeConfig.currency).code,
      nowMs: this.#context.clock.wallMs(),
    })
    if (result.kind === 'incomplete') return result
    const isRetry = isDecided || document.hasSoldTo(id)
    return { ...result, kind: result.isRefusal || isRetry ? 'refusal' : 'agreed' }
  }

  /** Returns sales since an hour such as `2026-12-24T08`, for at most two months. @throws `no-primary` */
  async summary(from: string): Promise<OrderSummary> {
    return await this.#reads.summary(from)
  }

  /** Returns an order. With `user`, it also finds a pending order in that user's server set. @throws `not-found` */
  async get(id: OrderId, user?: UserId): Promise<OrderReadResult> {
    const order = await this.#reads.find(id, user ?? this.#findOutboxUser(id))
    if (order === null) throw new SoukError('not-found', 'there is no such order')
    return order
  }

  /** Returns the user of an order in this node's outbox. */
  #findOutboxUser(id: OrderId): UserId | undefined {
    return this.#outbox.getIntents(id)?.[0]?.user
  }

  /** Returns a page of orders. If it filters only by user and perhaps status, the user's pending orders come first. */
  async list(query: OrderPageQuery): Promise<OrderPage> {
    return await this.#reads.list(query)
  }

  /** Returns a page from this node's own tables, which are empty on a non-voter. */
  listLocal(query: OrderPageQuery): { items: OrderRecord[]; next: string | null } {
    return this.#reads.listLocal(query)
  }

  /**
   * Cancels an order for its shopper, even a pending one.
   * @throws `not-found` if it is not theirs, `conflict` if shipped
   */
  async cancel(user: UserId, id: OrderId): Promise<OrderRecord> {
    const { order: before } = await this.get(id, user)
    if (before.user !== user) throw new SoukError('not-found', 'there is no such order')
    // A fixed command id, so that the log deduplicates retries.
    const command = `order-cancel:${id}:${user}` as CommandId
    const body = { kind: 'order.change', order: id, to: 'cancelled', user } as const
    const after = orderRecordSchema.parse(await this.#context.log.propose(command, body)) as OrderRecord
    this.#outbox.retryNow(id)
    return { ...withContact(after, before), user }
  }

  /**
   * Applies a transition to an order. Idempotent per `command` and per payment reference.
   * @throws `precondition-failed` for another revision; `conflict`, with the order's `status`, if it is not allowed
   */
  async change(id: OrderId, change: OrderChange, command?: CommandId): Promise<OrderRecord> {
    const { log } = this.#context
    const body = { kind: 'order.change', order: id, ...change } as const
    const after = orderRecordSchema.parse(
      await log.propose(command ?? log.freshCommandId(), body),
    ) as OrderRecord
    // Command results omit personal data. Adding it is best effort, since the change is already committed.
    try {
      return withContact(after, (await this.#reads.getCommitted(id)) ?? {})
    } catch (error) {
      if (!isSoukError(error)) throw error
      return after
    }
  }
}

function throwIncomplete(): never {
  const why = 'not all of the cart is known at this node yet; nothing was ordered'
  throw new SoukError('no-home', why, {}, { retryAfterSeconds: 1 })
}

function keepIfValid(intent: OrderIntent): OrderIntent[] {
  const checked = validateIntent(intent)
  return checked === null ? [] : [checked]
}
