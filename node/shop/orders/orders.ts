import type { OrderIntent } from '#crdt/types.ts'
import type { LogClient } from '#node/core/log/client.ts'
import type { AppliedEntry } from '#node/core/log/commands.ts'
import { collectEffects } from '#node/core/module.ts'
import { isDiskFull } from '#node/core/sqlite/disk-full.ts'
import type { CartService } from '#node/shop/carts/carts.ts'
import type { Lines } from '#node/shop/catalog/products-table.ts'
import { findRelease } from '#node/shop/catalog/release-date.ts'
import type { QuoteService } from '#node/shop/quotes/quotes.ts'
import { readToday } from '#node/shop/quotes/today.ts'
import { batches } from '#util/batches.ts'
import { Emitter } from '#util/emitter.ts'
import { conflict, ignoreExpected, rethrowAfterSideEffect, notFound, requireFound } from '#util/errors.ts'
import type { CommandId, OrderId, UserId, VariantId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'
import type { CounterName } from '#util/metrics.ts'
import { trackValue } from '#util/read-set.ts'
import { inReviewProblem } from './changes/apply-change.ts'
import { issueHeldInvoices } from './changes/expiry.ts'
import {
  packedOrdersMax,
  type HoldBody,
  type CorrectionBody,
  type MetadataBody,
  type OrderChange,
} from './changes/order-change.ts'
import { completeReleased } from './changes/releases.ts'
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
  collectOrder,
} from './commands.ts'
import { startFillingFacts } from './facts/filling.ts'
import { listEventsOf } from './ledger/events.ts'
import { getRevision } from './ledger/history.ts'
import { isInReview } from './ledger/holds.ts'
import { isOpenStatus } from './ledger/ledger.ts'
import { getOrderAtRevision } from './ledger/state-machine.ts'
import { orderPlaceRpc, type RoutedOrderRequest } from './messages.ts'
import { orderEvent, type OrderRecord } from './order.ts'
import type { OrderContext } from './orders-table.ts'
import { pickPersonalData } from './personal-data.ts'
import {
  validateIntent,
  hasOtherCardAmounts,
  isSameRequest,
  keyReused,
  computeOrderId,
  withContact,
} from './placing/checkout.ts'
import { HomeCheckout } from './placing/home-checkout.ts'
import { orderChanged } from './placing/insert.ts'
import { Outbox } from './placing/outbox.ts'
import { followOrderOutcomes } from './placing/outcome-puller.ts'
import { handleSoldOutQuery, readAvailabilityIndex } from './placing/sold-out.ts'
import { watchLastUnits } from './placing/troubles.ts'
import { OrderReads } from './reads/reads.ts'
import { createOrderSubscriptions, type OrderSubscriptions } from './reads/subscriptions.ts'
import type { SalesSummary, SummaryQuery } from './reads/summary-schemas.ts'
import type {
  CommittedPage,
  OrderBrief,
  PlaceOrderResult,
  OrderReadResult,
  OrderPage,
  OrderRequest,
  OrderPageQuery,
} from './requests.ts'
import { startIndexing } from './search/indexing.ts'
import { awaitsDownload, needsConsentToCancel } from './shipments/fulfillment.ts'

/**
 * The size of the cache that holds, for each order, the last revision that listeners were notified of. The
 * cache prevents duplicate notifications.
 */
const notifiedOrdersMax = 10_000

/** The counters of the steps that an order takes. */
const counters: Readonly<Record<string, CounterName>> = {
  placed: 'orders_placed_total',
  refused: 'orders_refused_total',
  cancelled: 'orders_cancelled_total',
  paid: 'orders_paid_total',
  refunded: 'orders_refunded_total',
}

/**
 * Places, reads and changes orders. If placing fails, only `outcome-unknown` means that an order may still
 * result.
 */
export class OrderService {
  readonly #context: OrderContext
  readonly #log: LogClient
  readonly #carts: CartService
  readonly #quotes: QuoteService
  readonly #outbox: Outbox
  readonly #reads: OrderReads
  readonly #checkout: HomeCheckout
  readonly #callPlace
  /** Derives an order's id from its user and idempotency key. */
  readonly computeId = computeOrderId
  /** Emitted on every node when it learns that an order has been paid or shipped, possibly more than once. */
  readonly settled = new Emitter<[order: OrderId]>()
  readonly #subscriptions: OrderSubscriptions
  readonly #notifiedRevisions = new LruMap<OrderId, number>(notifiedOrdersMax)

  constructor(context: OrderContext, carts: CartService, quotes: QuoteService) {
    this.#quotes = quotes
    this.#context = context
    this.#log = context.log
    this.#carts = carts
    this.#outbox = new Outbox(context, carts, (order) => this.#notify(order))
    this.#reads = new OrderReads(context, (user) => this.#pendingIntents(user))
    this.#checkout = new HomeCheckout(context, carts, this.#outbox, this.#reads)
    this.#subscriptions = createOrderSubscriptions(context, this.#reads, (order) => this.#notify(order))
    followOrderOutcomes(context, carts, (updates) => {
      for (const { order, status } of updates)
        if (status === 'paid' || status === 'shipped') this.settled.emit(order)
      this.#subscriptions.handleOutcomes(updates)
    })
    this.#callPlace = context.homes.route(orderPlaceRpc, {
      handle: async ({ user, request }) => {
        const { order, cart } = await this.#placeAtHome(user, request)
        const { reason, ...rest } = order
        return reason === 'gift-card-changed'
          ? { order: rest, isCardChanged: true as const }
          : { order: { ...rest, ...(reason && { reason }) }, ...(cart && { cart }) }
      },
    })
    handleSoldOutQuery(context)
    context.raftDriver.applied.on((batch) => this.#onApplied(batch))
    carts.intentPending.on((intent) => this.#onPendingIntent(intent))
  }

  start(): void {
    this.#outbox.start()
    issueHeldInvoices(this.#context)
    completeReleased(this.#context, this.awaitsDownload)
    startIndexing(this.#context)
    startFillingFacts(this.#context)
    watchLastUnits(this.#context)
  }

  stop(): void {
    this.#outbox.stop()
  }

  #onApplied(batch: readonly AppliedEntry[]): void {
    const { metrics, stores, userEvents } = this.#context
    for (const change of collectEffects(batch, orderChanged)) {
      const { id, user, revision, steps } = change
      for (const step of steps) if (counters[step]) metrics.add(counters[step])
      this.#checkQuote(change)
      if (!userEvents.hasListener(user) && this.#outbox.getIntents(id) === null) {
        this.#markNotified(id, revision)
        continue
      }
      const stored = stores.shop.orders.get(id)!
      // Notify listeners of the order as it was after this log entry. A later entry of the same batch may
      // already have changed the stored order.
      const order =
        getRevision(stored) === revision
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

  /** Notifies listeners once per revision of an order. */
  #notify(order: OrderRecord): void {
    if (this.#markNotified(order.id, getRevision(order)))
      this.#context.userEvents.emit(order.user, orderEvent(order))
  }

  /**
   * Records that listeners have been notified of an order's revision. Returns false if they already know this
   * or a later one, as when a retried command returns its original result.
   */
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

  /**
   * Returns the user's order requests (intents) that are not committed yet, one per order. They come from
   * this node's outbox and from the user's cart.
   */
  #pendingIntents(user: UserId): OrderIntent[] {
    // Set `user` on each order request (intent) in the cart. After a login, the cart also has the requests
    // that the shopper made as a guest, which now belong to the account.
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
      const { isCardChanged, ...result } = await this.#callPlace(
        { user, request: routed },
        { kind: 'keyed', workMs: nodeConfig.orderWaitMs, fencingCode: 'out-of-stock' },
      )
      this.#checkQuote(result.order)
      await this.#preload(result.order.lines)
      return isCardChanged ? { order: { ...result.order, reason: 'gift-card-changed' } } : result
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
    const found = await this.#checkout.checkOut(user, request)
    if (!isSameRequest(found.bodyHash, request) || hasOtherCardAmounts(found, request)) throw keyReused()
    // Flush the list of sold cart entries to disk. Otherwise the purchased items could reappear in the cart
    // after a crash. A full disk does not fail the order.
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
   * Returns the sales of at most two months, and counts the orders that need attention.
   * @throws `no-primary`
   */
  async summary(query: SummaryQuery): Promise<SalesSummary> {
    return await this.#reads.summary(query)
  }

  /**
   * Returns an order. With `user`, it also finds an order that is not committed yet, by asking the nodes that
   * store that user's cart.
   * @throws `not-found`
   */
  async get(id: OrderId, user?: UserId): Promise<OrderReadResult> {
    const found = requireFound(
      await this.#reads.find(id, user ?? this.#outbox.getIntents(id)?.[0]?.user),
      'there is no such order',
    )
    await this.#preload(found.order.lines)
    return found
  }

  /** Loads the lines' variants in time slices, because pricing, pages and emails look up each synchronously. */
  #preload(lines: Lines): Promise<void> {
    return this.#context.shop.products.preloadInSlices(lines, this.#context.clock)
  }

  /**
   * Like `get`, but faster, for the confirmation page of an order that `user` has just placed. In the order's
   * first ten seconds, it accepts the nearest voter's copy without asking a quorum, so it may miss a very
   * recent change.
   */
  async getNew(id: OrderId, user: UserId): Promise<OrderReadResult> {
    const order = await this.#reads.findNew(id, user)
    return order ? { order, stale: false } : await this.get(id, user)
  }

  /**
   * Returns a page of orders. If it filters only by user and perhaps status, the user's pending orders come
   * first.
   */
  async list(query: OrderPageQuery): Promise<OrderPage> {
    return await this.#reads.list(query)
  }

  /** Like `list`, with only the fields of a table's row. */
  async listBriefs(query: OrderPageQuery): Promise<OrderPage<OrderBrief>> {
    return await this.#reads.listBriefs(query)
  }

  /** Like `listLocal`, with only the fields of a table's row. */
  async listLocalBriefs(query: OrderPageQuery): Promise<CommittedPage<OrderBrief>> {
    return await this.#reads.listLocalBriefs(query)
  }

  /** Returns the order with a number. Returns undefined if there is none, or if `number` is null. */
  async findByNumber(number: string | null): Promise<OrderRecord | undefined> {
    return number === null ? undefined : (await this.list({ number, limit: 1 })).items[0]
  }

  /** Returns a page from this node's own tables, which are empty on a non-voter. */
  async listLocal(query: OrderPageQuery): Promise<CommittedPage> {
    return await this.#reads.listLocal(query)
  }

  /**
   * Cancels an order for its shopper, even a pending one. If the order is being packed, it is not canceled,
   * but gets the hold `cancellation-requested`.
   * @throws `not-found` if the order is not the user's, `conflict` if it has shipped or is in review
   */
  async cancel(user: UserId, id: OrderId): Promise<OrderRecord> {
    const { order: before } = await this.get(id, user)
    if (before.user !== user) throw notFound('there is no such order')
    // After a restore, a shopper can't cancel an order until staff have reviewed it. Refuse that here,
    // without proposing the command. The log would store the refusal under the fixed command id below, and
    // repeat it even after the review.
    if (isInReview(before) && isOpenStatus(before.status))
      throw conflict(inReviewProblem, { status: before.status })
    // Derive the command id from the order, so that the log deduplicates retries. Include the number of
    // reopenings and canceled shipments, because after either the shopper may cancel again, and must not get
    // the earlier result.
    const reopenings = listEventsOf(before, 'reopened', 'shipment-cancelled', 'overshipment-restocked').length
    // If canceling needs the consent of staff, use a fresh command id. Staff may have declined an earlier
    // request, and the new request must not be deduplicated as its retry.
    const command = needsConsentToCancel(before)
      ? this.#log.freshCommandId()
      : (`order-cancel:${id}:${user}:${reopenings}` as CommandId)
    const after = await this.#log.propose(transitionOrder, command, {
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
    const body = { order: id, ...change, ...(change.to === 'shipped' && { today: readToday(this.#context) }) }
    return await this.#addContact(await this.#log.propose(transitionOrder, command, body))
  }

  /**
   * Marks orders as being packed, before they are printed or exported. Returns the orders that may be packed.
   * It leaves out an order that could not be marked, or that has changed since the caller read it.
   * @throws `no-primary`, `outcome-unknown`
   */
  async pack(orders: readonly OrderRecord[]): Promise<OrderRecord[]> {
    const unmarked = orders.filter(({ packedAt }) => packedAt === undefined)
    const changed = new Set<OrderRecord>()
    // The command rewrites all its orders in one turn of the event loop, so their size is limited too.
    const limits = { countMax: packedOrdersMax, sizeBytesMax: 512 * 1024 }
    for (const batch of batches(unmarked, limits, (order) => JSON.stringify(order).length)) {
      const revisions = await this.#log.submit(packOrders, { orders: batch.map(({ id }) => id) })
      for (const [index, order] of batch.entries())
        if (revisions[index] !== getRevision(order)) changed.add(order)
    }
    return orders.filter((order) => !changed.has(order))
  }

  /**
   * Keeps an order that is paid on delivery from expiring. Idempotent.
   * @throws `conflict` unless it is open
   */
  async confirm(id: OrderId): Promise<void> {
    await this.#log.submit(confirmOrder, { order: id })
  }

  /**
   * Ends a hold. Idempotent.
   * @throws `not-found`, `no-primary`
   */
  async releaseHold(id: OrderId, hold: HoldBody['hold']): Promise<void> {
    await this.#log.submit(releaseHold, { order: id, hold })
  }

  /** Records that the customer has collected all that is ready for pickup. Throws like `change`. */
  async collect(id: OrderId, change: Pick<OrderChange, 'by' | 'revision'>): Promise<OrderRecord> {
    return await this.#addContact(await this.#log.submit(collectOrder, { order: id, ...change }))
  }

  /** Returns the release date that a new order of a variant would be promised, if it is a pre-order. */
  findRelease(variant: VariantId): string | undefined {
    return findRelease(this.#context.shop.pricing.releaseDate(variant), this.today)
  }

  /** Returns whether an open order has a pre-ordered download that today's catalog has yet to release. */
  readonly awaitsDownload = (order: OrderRecord): boolean =>
    awaitsDownload(this.#context.shop, order, this.today)

  /** Returns the day in the shop's time zone. A cached page that reads it is rendered again on the next day. */
  readonly today = trackValue(() => readToday(this.#context))

  /** Replaces an order's contact. Throws like `change`. */
  async correctContact(id: OrderId, correction: Omit<CorrectionBody, 'order'>): Promise<OrderRecord> {
    return await this.#addContact(await this.#log.submit(correctOrder, { order: id, ...correction }))
  }

  /**
   * Merges a patch into an order's metadata.
   * @throws `not-found`, `precondition-failed`, `invalid-request`
   */
  async updateMetadata(body: MetadataBody): Promise<void> {
    await this.#log.submit(updateOrderMetadata, body)
  }

  /**
   * Deletes an order as spam.
   * @throws `conflict` if it has a payment or an invoice, or has shipped
   */
  async delete(id: OrderId, by: string): Promise<void> {
    await this.#log.submit(deleteOrder, { order: id, by })
  }

  /**
   * Issues an order's invoice unless it has one, and returns the numbers of all its documents. `shopName` is
   * the seller if the checkout settings name none.
   * @throws `not-found`, `conflict` if the order was never placed, `no-primary`, `outcome-unknown`
   */
  async issueInvoice(id: OrderId, shopName: string): Promise<string[]> {
    return await this.#log.submit(invoiceOrder, { order: id, shopName })
  }

  /**
   * Replaces the order's invoice with the number `invoice`, and returns the new number. Repeating the call
   * issues no further invoice. Throws the same errors as `issueInvoice`.
   */
  async reissueInvoice(id: OrderId, invoice: string): Promise<string> {
    return await this.#log.submit(reissueOrderInvoice, { order: id, invoice })
  }

  /**
   * Adds the personal data that command results omit. If that read fails, the committed change is returned
   * without it.
   */
  async #addContact(after: OrderRecord): Promise<OrderRecord> {
    return withContact(after, (await this.#reads.getCommitted(after.id).catch(ignoreExpected)) ?? {})
  }
}
