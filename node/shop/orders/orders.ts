import type { OrderIntent } from '../../../crdt/types.ts'
import { noHome } from '../../core/homes/retry-policy.ts'
import type { AppliedEntry } from '../../core/log/commands.ts'
import { collectEffects } from '../../core/module.ts'
import { isDiskFull } from '../../core/sqlite/disk-full.ts'
import { initialCurrency } from '../../util/currencies.ts'
import { SoukError, rethrowAfterSideEffect, isSoukError } from '../../util/errors.ts'
import type { CommandId, OrderId, UserId } from '../../util/ids.ts'
import { LruMap } from '../../util/lru.ts'
import type { CartService } from '../carts/carts.ts'
import type { Change } from '../carts/store.ts'
import type { QuoteService } from '../quotes/quotes.ts'
import { inReviewProblem } from './changes/apply-change.ts'
import { expireUnpaidOrders, issueHeldInvoices } from './changes/expiry.ts'
import {
  packedOrdersMax,
  type HoldBody,
  type CorrectionBody,
  type MetadataBody,
  type OrderChange,
} from './changes/order-change.ts'
import {
  confirmOrder,
  correctOrder,
  deleteOrder,
  invoiceOrder,
  packOrders,
  reissueOrderInvoice,
  releaseHold,
  transitionOrder,
  updateOrderMetadata,
} from './commands.ts'
import { isInReview } from './ledger/holds.ts'
import { isOpenStatus } from './ledger/ledger.ts'
import { getOrderAtRevision } from './ledger/state-machine.ts'
import { orderPlaceRpc, type RoutedOrderRequest } from './messages.ts'
import {
  orderEvent,
  pickPersonalData,
  type CommittedPage,
  type OrderRecord,
  type PlaceOrderResult,
  type OrderReadResult,
  type OrderPage,
  type OrderRequest,
  type OrderPageQuery,
  type OrderSummary,
  type SummaryQuery,
} from './order.ts'
import type { OrderContext } from './orders-table.ts'
import { orderChanged } from './placing/apply.ts'
import {
  validateIntent,
  createIntent,
  isSameRequest,
  keyReused,
  computeOrderId,
  toOrderOutcome,
  pendingOrder,
  withContact,
  withIntentData,
} from './placing/checkout.ts'
import { Outbox } from './placing/outbox.ts'
import { followOrderOutcomes } from './placing/outcome-puller.ts'
import { proposeOrder, type OrderResult } from './placing/propose.ts'
import { trimRefusedIntent } from './placing/refusals.ts'
import { checkSoldOut, handleSoldOutQuery, mayBeSoldOut, readAvailabilityIndex } from './placing/sold-out.ts'
import { OrderReads } from './reads/reads.ts'
import { OrderSubscriptions } from './reads/subscriptions.ts'
import { startIndexing } from './search/indexing.ts'

/**
 * Size of the cache of the last revision that listeners were told about per order. It prevents duplicate
 * events.
 */
const notifiedOrdersMax = 10_000

/**
 * How long checkout holds the cart's lock while it proposes the order. A commit takes a few milliseconds, or
 * about 100 during a failover. After this the order moves to the durable outbox and the lock is released.
 */
const lockedProposeTimeoutMs = 500
/**
 * Timeout for committing an order that is expected to be refused. It can be long, because no cart lock is
 * held.
 */
const refusalTimeoutMs = 2_000

/**
 * Places, reads and changes orders. If placing fails, only `outcome-unknown` means that an order may still
 * result.
 */
export class OrderService {
  readonly #context: OrderContext
  readonly #carts: CartService
  readonly #quotes: QuoteService
  readonly #outbox: Outbox
  readonly #reads: OrderReads
  readonly #callPlace
  /** Derives an order's id from its user and idempotency key. */
  readonly computeId = computeOrderId
  readonly #subscriptions: OrderSubscriptions
  readonly #notifiedRevisions = new LruMap<OrderId, number>(notifiedOrdersMax)

  constructor(context: OrderContext, carts: CartService, quotes: QuoteService) {
    this.#quotes = quotes
    this.#context = context
    this.#carts = carts
    this.#outbox = new Outbox(context, carts, (order) => this.#notify(order))
    this.#reads = new OrderReads(context, (user) => this.#pendingIntents(user))
    this.#subscriptions = new OrderSubscriptions(context, this.#reads, (order) => this.#notify(order))
    followOrderOutcomes(context, carts, (updates) => this.#subscriptions.handleOutcomes(updates))
    this.#callPlace = context.homes.route(orderPlaceRpc, {
      handle: ({ user, request }) => this.#placeAtHome(user, request),
    })
    handleSoldOutQuery(context)
    context.raftDriver.applied.on((batch) => this.#onApplied(batch))
    carts.intentPending.on((intent) => this.#onPendingIntent(intent))
  }

  start(): void {
    this.#outbox.start()
    expireUnpaidOrders(this.#context)
    issueHeldInvoices(this.#context)
    startIndexing(this.#context)
  }

  stop(): void {
    this.#outbox.stop()
  }

  #onApplied(batch: readonly AppliedEntry[]): void {
    const { stores, userEvents } = this.#context
    for (const change of collectEffects(batch, orderChanged)) {
      const { id, user, revision, steps } = change
      for (const status of steps) this.#count(status)
      this.#checkQuote(change)
      if (!userEvents.hasListener(user) && this.#outbox.getIntents(id) === null) {
        this.#markNotified(id, revision)
        continue
      }
      const stored = stores.shop.orders.get(id)!
      // A later entry of the batch may have changed the order again.
      const order =
        stored.history.length === revision
          ? stored
          : { ...getOrderAtRevision(stored, revision), ...pickPersonalData(stored) }
      this.#outbox.applied(order)
      this.#notify(order)
    }
  }

  #checkQuote({ user, reason }: Pick<OrderRecord, 'user' | 'reason'>): void {
    if (reason === 'total-changed' || reason === 'not-shippable' || reason === 'discount-invalid')
      this.#quotes.noteRefusal(user)
  }

  #count(status: string): void {
    const { metrics } = this.#context
    if (status === 'placed') metrics.add('orders_placed_total')
    else if (status === 'refused') metrics.add('orders_refused_total')
    else if (status === 'cancelled') metrics.add('orders_cancelled_total')
    else if (status === 'paid') metrics.add('orders_paid_total')
    else if (status === 'refunded') metrics.add('orders_refunded_total')
  }

  /** Notifies listeners once per revision of an order. */
  #notify(order: OrderRecord): void {
    if (this.#markNotified(order.id, order.history.length))
      this.#context.userEvents.emit(order.user, orderEvent(order))
  }

  /** Returns whether a revision is new. A retried command returns its original, possibly outdated, result. */
  #markNotified(id: OrderId, revision: number): boolean {
    if ((this.#notifiedRevisions.get(id) ?? 0) >= revision) return false
    this.#notifiedRevisions.set(id, revision)
    return true
  }

  #onPendingIntent(intent: OrderIntent): void {
    const checked = validateIntent(intent)
    if (checked !== null) this.#outbox.trackIfRoom(checked)
    else this.#context.logger.warn({ order: intent.id }, 'skipping an invalid order intent in a cart')
  }

  /** Returns the user's pending intents from the outbox and the cart, one per order. */
  #pendingIntents(user: UserId): OrderIntent[] {
    // After a login the cart also holds the guest's intents, which now belong to the account.
    const inCart = (this.#carts.peek(user)?.pendingIntents() ?? [])
      .flatMap((intent) => validateIntent(intent) ?? [])
      .map((intent) => ({ ...intent, user }))
    const intents = [...inCart, ...this.#outbox.pendingIntents(user)]
    return [...new Map(intents.map((intent) => [intent.id, intent])).values()]
  }

  /**
   * Places an order for the user's cart, from any node. Idempotent per key.
   * @throws `out-of-stock` with `shortages` if a variant was already sold out; `key-reused`, `too-large`,
   * `no-home`, `no-primary`, `overloaded`, `outcome-unknown`
   */
  async place(user: UserId, request: OrderRequest): Promise<PlaceOrderResult> {
    const { nodeConfig, shop } = this.#context
    const call = async (routed: RoutedOrderRequest): Promise<PlaceOrderResult> => {
      const result = await this.#callPlace(
        { user, request: routed },
        { kind: 'keyed', workMs: nodeConfig.orderWaitMs, fencingCode: 'out-of-stock' },
      )
      this.#checkQuote(result.order)
      return result
    }
    try {
      return await call({ ...request, availabilityIndex: shop.availability.newestIndex() })
    } catch (error) {
      const availabilityIndex = readAvailabilityIndex(error)
      if (availabilityIndex === null) throw error
      return await call({ ...request, availabilityIndex, isStockConfirmed: true })
    }
  }

  async #placeAtHome(user: UserId, request: RoutedOrderRequest): Promise<PlaceOrderResult> {
    const found = await this.#checkOut(user, request)
    if (!isSameRequest(found.bodyHash, request)) throw keyReused()
    // Flush the sale to disk, or a crash could bring the sold entries back. A full disk does not fail the
    // order.
    await this.#carts.sold.flush().catch((error: unknown) => {
      if (!isDiskFull(error)) rethrowAfterSideEffect('the order was sent to the log', error)
    })
    const order = withContact(found, request)
    if (order.status === 'pending') this.#context.metrics.add('orders_pending_total')
    else this.#notify(order)
    if (order.reason !== 'cart-changed') return { order }
    return { order, cart: await this.#carts.viewAtHome(user) }
  }

  /**
   * Turns the cart into an order. Returns it as `pending` if it does not commit within `--order-wait`.
   * `isRefreshed` says that the cart was read from a quorum for this request.
   */
  async #checkOut(user: UserId, request: RoutedOrderRequest, isRefreshed = false): Promise<OrderRecord> {
    const { clock, nodeConfig } = this.#context
    const id = computeOrderId(user, request.key)
    const deadlineMs = clock.monotonicMs() + nodeConfig.orderWaitMs
    const tracked = this.#outbox.getIntents(id)
    if (tracked !== null) return await this.#awaitOutbox(tracked, request, deadlineMs)

    // 1. Lock the cart. It may hold the intent of an earlier attempt, perhaps from another home server.
    using lock = await this.#carts.lock(user)
    const document = this.#carts.read(user)
    const pending = document.pendingIntents().filter((intent) => intent.id === id)
    if (pending.length > 0) {
      lock.release()
      return await this.#awaitOutbox(pending, request, deadlineMs)
    }

    // 2. Compare the cart with what the shopper agreed to.
    const proposal = createIntent(document, this.#toCheckoutInput(user, id, request))
    // A failover causes retries, so a read must wait for the next primary as long as an order does.
    const readTimeoutMs = Math.max(nodeConfig.orderWaitMs, refusalTimeoutMs)
    const isRetry = document.getOutcome(id) !== null || document.hasSoldTo(id)
    if (proposal === null || proposal.isRefusal || isRetry) {
      lock.release()
      // Look for a committed order before proposing: this request may retry one that was placed before the
      // cart changed.
      const committed = await this.#reads.getCommitted(id, readTimeoutMs)
      if (committed !== null) return committed
      if (proposal === null)
        throw noHome('not all of the cart is known at this node yet; nothing was ordered')
      // A refusal is final, and another member may have taken over the cart without reaching this node.
      if (proposal.isRefusal && !isRefreshed) {
        await this.#carts.refresh(user)
        return await this.#checkOut(user, request, true)
      }
      return (await proposeOrder(this.#context, proposal.intent, refusalTimeoutMs, proposal.evidence)).order
    }
    const { intent, evidence } = proposal
    if (request.isStockConfirmed !== true && mayBeSoldOut(this.#context, intent)) {
      lock.release()
      return await checkSoldOut(this.#context, intent, readTimeoutMs)
    }

    // 3. Propose the order under the cart's lock. If it does not commit in time, store it in the outbox for
    //    retries.
    const timeoutMs = Math.min(lockedProposeTimeoutMs, nodeConfig.orderWaitMs)
    let result: OrderResult
    try {
      result = await proposeOrder(this.#context, intent, timeoutMs, evidence)
    } catch (error) {
      const reservation = await this.#reserve(intent, error)
      lock.release()
      if (reservation !== null) await this.#carts.replicate(user, reservation)
      return await this.#awaitOutbox([intent], request, deadlineMs)
    }

    // 4. Record the outcome. A placed order writes no cart, because its entries are looked up.
    const change = await this.#recordResult(intent, result)
    lock.release()
    if (change !== null) await this.#carts.replicate(user, change)
    return withIntentData(result.order, result.tags, intent)
  }

  #toCheckoutInput(user: UserId, id: OrderId, request: RoutedOrderRequest) {
    const { clusterTime, nodeConfig, stores } = this.#context
    const currency = stores.shop.currency.code() ?? initialCurrency(nodeConfig.currency).code
    const complete = this.#carts.isComplete(user)
    return { user, id, request, complete, catalog: stores.shop, currency, nowMs: clusterTime.calendarMs() }
  }

  /**
   * Records the result for the locked cart, and returns the change to replicate, if any. A failure to store a
   * refusal is only logged, because it merely explains the refusal to the shopper.
   */
  async #recordResult(intent: OrderIntent, { order, tags }: OrderResult): Promise<Change | null> {
    const outcome = toOrderOutcome(order, tags)
    if (outcome.status !== 'refused') {
      this.#carts.recordSales(intent.user, [{ order: order.id, tags: [...tags] }])
      return null
    }
    try {
      // Store the refused order's repriced lines in the cart, so that the shopper can be shown the previous
      // prices.
      using transaction = this.#carts.begin(intent.user)
      transaction.cart.document.addIntent(trimRefusedIntent(intent, order))
      transaction.cart.document.recordOutcome(order.id, outcome)
      return await transaction.commit()
    } catch (error) {
      const { logger } = this.#context
      logger.warn({ order: order.id, reason: String(error) }, 'failed to record an order outcome in its cart')
      return null
    }
  }

  /**
   * Atomically records the intent in the locked cart and in the outbox, after its proposal failed with
   * `cause`.
   * @throws `cause` if the log rejected the proposal
   */
  async #reserve(intent: OrderIntent, cause: unknown): Promise<Change | null> {
    const mayCommit = !isSoukError(cause) || cause.code === 'outcome-unknown'
    if (!mayCommit && cause.code !== 'no-primary' && cause.code !== 'disk-full') throw cause
    const { id, user, createdAtMs } = intent
    const { outbox } = this.#context.stores.local
    try {
      this.#outbox.checkCapacity()
      using transaction = this.#carts.begin(user)
      transaction.cart.document.addIntent(intent)
      return await transaction.commit({
        alsoWrite: () => outbox.put({ order: id, user, intent, createdAtMs }),
      })
    } catch (error) {
      if (mayCommit) rethrowAfterSideEffect('the order was sent to the log', error)
      throw error
    }
  }

  /**
   * Passes one order's intents to the outbox and waits for the result. Returns a `pending` order at the
   * deadline.
   */
  async #awaitOutbox(
    candidates: readonly OrderIntent[],
    request: OrderRequest,
    deadlineMs: number,
  ): Promise<OrderRecord> {
    const intents = candidates.flatMap((intent) => validateIntent(intent) ?? [])
    const [first] = intents
    if (first === undefined) throw new SoukError('internal', 'the cart holds an invalid order intent')
    for (const intent of intents) this.#outbox.track(intent)
    if (!intents.some(({ bodyHash }) => isSameRequest(bodyHash, request))) throw keyReused()
    const leftMs = Math.max(0, deadlineMs - this.#context.clock.monotonicMs())
    return (await this.#outbox.wait(first.id, leftMs)) ?? pendingOrder(first)
  }

  /**
   * Returns the sales of at most two months, and counts the orders that need attention.
   * @throws `no-primary`
   */
  async summary(query: SummaryQuery): Promise<OrderSummary> {
    return await this.#reads.summary(query)
  }

  /**
   * Returns an order. With `user`, it also finds a pending order in that user's server set.
   * @throws `not-found`
   */
  async get(id: OrderId, user?: UserId): Promise<OrderReadResult> {
    const order = await this.#reads.find(id, user ?? this.#outbox.getIntents(id)?.[0]?.user)
    if (order === null) throw new SoukError('not-found', 'there is no such order')
    return order
  }

  /**
   * Like `get`, for the confirmation of an order that `user` has just placed. It asks no quorum if the
   * nearest voter has the order, so it may miss a change in the order's first ten seconds.
   */
  async getNew(id: OrderId, user: UserId): Promise<OrderReadResult> {
    const order = await this.#reads.findNew(id, user)
    return order === null ? await this.get(id, user) : { order, stale: false }
  }

  /**
   * Returns a page of orders. If it filters only by user and perhaps status, the user's pending orders come
   * first.
   */
  async list(query: OrderPageQuery): Promise<OrderPage> {
    return await this.#reads.list(query)
  }

  /** Returns a page from this node's own tables, which are empty on a non-voter. */
  async listLocal(query: OrderPageQuery): Promise<CommittedPage> {
    return await this.#reads.listLocal(query)
  }

  /**
   * Cancels an order for its shopper, even a pending one. One that is being packed stays open, with the hold
   * `cancellation-requested`.
   * @throws `not-found` if it is not theirs, `conflict` if shipped or in review
   */
  async cancel(user: UserId, id: OrderId): Promise<OrderRecord> {
    const { order: before } = await this.get(id, user)
    if (before.user !== user) throw new SoukError('not-found', 'there is no such order')
    // The log would remember its refusal beyond the release.
    if (isInReview(before) && isOpenStatus(before.status))
      throw new SoukError('conflict', inReviewProblem, { status: before.status })
    // A fixed command id, so that the log deduplicates retries. A reopened order can be canceled again.
    const reopenings = before.history.filter(
      ({ status }) => status === 'reopened' || status === 'shipment-cancelled',
    ).length
    const { log } = this.#context
    // Staff may have declined an earlier request.
    const command =
      before.packedAt === undefined
        ? (`order-cancel:${id}:${user}:${reopenings}` as CommandId)
        : log.freshCommandId()
    const after = await log.propose(transitionOrder, command, {
      order: id,
      to: 'cancelled',
      user,
    })
    this.#outbox.retryNow(id)
    return { ...withContact(after, before), user }
  }

  /**
   * Applies a transition to an order. Idempotent per `command` and per payment reference.
   * @throws `precondition-failed` for another revision; `conflict`, with the order's `status`, if it is not
   * allowed
   */
  async change(id: OrderId, change: OrderChange, command?: CommandId): Promise<OrderRecord> {
    const { log } = this.#context
    const body = { order: id, ...change }
    return await this.#addContact(await log.propose(transitionOrder, command ?? log.freshCommandId(), body))
  }

  /**
   * Marks orders as being packed, before they are printed or exported. Returns those that are marked, and
   * unchanged since they were read. The others must not be packed.
   * @throws `no-primary`, `outcome-unknown`
   */
  async pack(orders: readonly OrderRecord[]): Promise<OrderRecord[]> {
    const unmarked = orders.filter(({ packedAt }) => packedAt === undefined)
    const changed = new Set<OrderRecord>()
    for (let at = 0; at < unmarked.length; at += packedOrdersMax) {
      const batch = unmarked.slice(at, at + packedOrdersMax)
      const revisions = await this.#context.log.submit(packOrders, { orders: batch.map(({ id }) => id) })
      for (const [index, order] of batch.entries())
        if (revisions[index] !== order.history.length) changed.add(order)
    }
    return orders.filter((order) => !changed.has(order))
  }

  /**
   * Keeps an order that is paid on delivery from expiring. Idempotent.
   * @throws `conflict` unless it is open
   */
  async confirm(id: OrderId): Promise<void> {
    await this.#context.log.submit(confirmOrder, { order: id })
  }

  /**
   * Ends a hold. Idempotent.
   * @throws `not-found`, `no-primary`
   */
  async releaseHold(id: OrderId, hold: HoldBody['hold']): Promise<void> {
    await this.#context.log.submit(releaseHold, { order: id, hold })
  }

  /** Replaces an order's contact. Throws like `change`. */
  async correctContact(id: OrderId, correction: Omit<CorrectionBody, 'order'>): Promise<OrderRecord> {
    return await this.#addContact(await this.#context.log.submit(correctOrder, { order: id, ...correction }))
  }

  /**
   * Merges a patch into an order's metadata.
   * @throws `not-found`, `precondition-failed`, `invalid-request`
   */
  async updateMetadata(body: MetadataBody): Promise<void> {
    await this.#context.log.submit(updateOrderMetadata, body)
  }

  /**
   * Deletes an order as spam.
   * @throws `conflict` if it has a payment or an invoice, or has shipped
   */
  async delete(id: OrderId, by: string): Promise<void> {
    await this.#context.log.submit(deleteOrder, { order: id, by })
  }

  /**
   * Issues an order's invoice unless it has one, and returns the numbers of all its documents. `shopName` is
   * the seller if the checkout settings name none.
   * @throws `not-found`, `conflict` if the order was never placed, `no-primary`, `outcome-unknown`
   */
  async issueInvoice(id: OrderId, shopName: string): Promise<string[]> {
    return await this.#context.log.submit(invoiceOrder, { order: id, shopName })
  }

  /**
   * Replaces an order's invoice, once, and returns the new number.
   * @throws like `issueInvoice`
   */
  async reissueInvoice(id: OrderId, invoice: string): Promise<string> {
    return await this.#context.log.submit(reissueOrderInvoice, { order: id, invoice })
  }

  /**
   * Adds the personal data that command results omit. If that read fails, the committed change is returned
   * without it.
   */
  async #addContact(after: OrderRecord): Promise<OrderRecord> {
    try {
      return withContact(after, (await this.#reads.getCommitted(after.id)) ?? {})
    } catch (error) {
      if (!isSoukError(error)) throw error
      return after
    }
  }
}
