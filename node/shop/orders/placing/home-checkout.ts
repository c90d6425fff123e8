import type { OrderIntent } from '#crdt/types.ts'
import { noHome, notHome } from '#node/core/homes/retry-policy.ts'
import type { CartService } from '#node/shop/carts/carts.ts'
import type { Change } from '#node/shop/carts/store.ts'
import { type RoutedOrderRequest } from '#node/shop/orders/messages.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderContext } from '#node/shop/orders/orders-table.ts'
import type { OrderReads } from '#node/shop/orders/reads/reads.ts'
import type { OrderRequest } from '#node/shop/orders/requests.ts'
import { initialCurrency } from '#util/currencies.ts'
import { SoukError, rethrowAfterSideEffect, isSoukError } from '#util/errors.ts'
import type { OrderId, UserId } from '#util/ids.ts'
import {
  validateIntent,
  createIntent,
  isSameRequest,
  keyReused,
  computeOrderId,
  toOrderOutcome,
  withIntentData,
} from './checkout.ts'
import type { Outbox } from './outbox.ts'
import { pendingOrder } from './pending-order.ts'
import { proposeOrder, type OrderResult } from './propose.ts'
import { trimRefusedIntent } from './refusals.ts'
import { checkSoldOut, mayBeSoldOut } from './sold-out.ts'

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

/** The part of a checkout that runs at the home server: the node that serves the user's cart. */
export class HomeCheckout {
  readonly #context: OrderContext
  readonly #carts: CartService
  readonly #outbox: Outbox
  readonly #reads: OrderReads

  constructor(context: OrderContext, carts: CartService, outbox: Outbox, reads: OrderReads) {
    this.#context = context
    this.#carts = carts
    this.#outbox = outbox
    this.#reads = reads
  }

  /**
   * Turns the cart into an order. Returns the order as `pending` if it does not commit within `--order-wait`.
   * `isRefreshed` is true if the cart was already read from its replicas for this request.
   */
  async checkOut(user: UserId, request: RoutedOrderRequest, isRefreshed = false): Promise<OrderRecord> {
    const { clock, homes, nodeConfig, shop } = this.#context
    const id = computeOrderId(user, request.key)
    const deadlineMs = clock.monotonicMs() + nodeConfig.orderWaitMs
    const tracked = this.#outbox.getIntents(id)
    if (tracked !== null) return await this.#awaitOutbox(tracked, request, deadlineMs)

    // 1. Lock the cart. If it contains the order request (intent) of an earlier attempt, perhaps from another
    //    node, wait for that attempt's result.
    using lock = await this.#carts.lock(user)
    await shop.products.preloadInSlices(this.#carts.peek(user)?.contents().lines ?? [], clock)
    const document = this.#carts.read(user)
    const pending = document.pendingIntents().filter((intent) => intent.id === id)
    if (pending.length > 0) {
      lock.release()
      return await this.#awaitOutbox(pending, request, deadlineMs)
    }

    // 2. Compare the cart with what the shopper agreed to.
    const proposal = createIntent(document, this.#toCheckoutInput(user, id, request))
    // Let a read wait for a new primary as long as an order would. The reads below mostly serve retries, and
    // retries are most common during a failover.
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
      // Before refusing the order, read the cart's replicas and start over. A refusal is final, and this
      // node's copy may be outdated if another member has served the cart meanwhile.
      if (proposal.isRefusal && !isRefreshed) {
        await this.#carts.refresh(user)
        if (!homes.isHome(user)) throw notHome(homes.assignment(user))
        return await this.checkOut(user, request, true)
      }
      return (await proposeOrder(this.#context, proposal.intent, refusalTimeoutMs, proposal.evidence)).order
    }
    const { intent, evidence } = proposal
    if (!request.isStockConfirmed && mayBeSoldOut(this.#context, intent)) {
      lock.release()
      return await checkSoldOut(this.#context, intent, readTimeoutMs)
    }

    // 3. Propose the order while holding the cart's lock. If it does not commit in time, store it in the
    //    outbox, which retries it.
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

    // 4. Record the outcome. A placed order does not modify the cart's document: readers of the cart look up
    //    which of its entries are sold.
    const change = await this.#recordResult(intent, result)
    lock.release()
    if (change !== null) await this.#carts.replicate(user, change)
    return withIntentData(result.order, result.tags, intent)
  }

  #toCheckoutInput(user: UserId, id: OrderId, request: RoutedOrderRequest) {
    const { clusterTime, holdMonitor, nodeConfig, stores } = this.#context
    const currency =
      request.currency ?? stores.shop.currency.code() ?? initialCurrency(nodeConfig.currency).code
    const complete = this.#carts.isComplete(user)
    const isFromHold = holdMonitor.mayBeOnHold()
    const nowMs = clusterTime.calendarMs()
    return { user, id, request, complete, catalog: stores.shop, currency, nowMs, isFromHold }
  }

  /**
   * Records the result for the locked cart, and returns the change to replicate, if any. If a refusal can't
   * be stored in the cart, the error is only logged. The cart needs the refusal only to explain it to the
   * shopper.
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
    return (await this.#outbox.wait(first.id, leftMs)) ?? pendingOrder(this.#context, first)
  }
}
