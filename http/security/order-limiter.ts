/** Limits new orders. A retry is never limited, so that a client always learns the outcome of its idempotency key. */

import type { NodeApi } from '../../node/api.ts'
import type { PlaceOrderResult, OrderRequest } from '../../node/shop/orders/order.ts'
import { isSoukError } from '../../node/util/errors.ts'
import type { OrderId, UserId } from '../../node/util/ids.ts'
import { LruMap } from '../../node/util/lru.ts'
import type { Client, RateLimiter } from './rate-limiter.ts'

/**
 * How many ids of charged orders are remembered, so that retries are not charged again. If a rate-limited client retries an
 * order whose id was evicted, the order is looked up instead.
 */
const rememberedOrdersMax = 10_000
/** Every ten order lines are charged as one more order, because they take as much storage. */
const linesPerOrder = 10

const budgets = ['orders', 'refusedOrders'] as const

type Shopper = Client & { readonly user: UserId }

/** Rate-limits new orders. Each idempotency key is charged only once, with a surcharge for a large or refused order. */
export class OrderLimiter {
  readonly #limiter: RateLimiter
  readonly #orders: NodeApi['orders']
  readonly #admitted = new LruMap<OrderId, { isOutcomeCharged: boolean }>(rememberedOrdersMax)

  constructor(limiter: RateLimiter, orders: NodeApi['orders']) {
    this.#limiter = limiter
    this.#orders = orders
  }

  /**
   * Places an order through `NodeApi.orders.place`.
   *
   * @throws `too-many-requests` for a new idempotency key beyond the budgets, and the errors of `orders.place`.
   */
  async place(shopper: Shopper, request: OrderRequest): Promise<PlaceOrderResult> {
    const { user } = shopper
    const id = this.#orders.computeId(user, request.key)
    const admission =
      this.#admitted.get(id) ?? this.#admit(shopper, id) ?? (await this.#admitRetry(shopper, id))
    const result = await this.#orders.place(user, request)
    if (admission.isOutcomeCharged) return result
    admission.isOutcomeCharged = true
    const { status, lines } = result.order
    this.#limiter.charge('orders', shopper, Math.floor(lines.length / linesPerOrder))
    if (status === 'refused') this.#limiter.charge('refusedOrders', shopper, 1)
    else if (status === 'placed') this.#limiter.reset('refusedOrders', user)
    return result
  }

  /** Charges a new order and remembers its id. Returns null if the shopper has reached a rate limit for orders. */
  #admit(shopper: Shopper, id: OrderId): { isOutcomeCharged: boolean } | null {
    if (budgets.some((budget) => this.#limiter.waitMs(budget, shopper) > 0)) return null
    this.#limiter.charge('orders', shopper, 1)
    const admission = { isOutcomeCharged: false }
    this.#admitted.set(id, admission)
    return admission
  }

  /** Admits a rate-limited request if its order already exists, because the request is then a retry. */
  async #admitRetry(shopper: Shopper, id: OrderId): Promise<{ isOutcomeCharged: boolean }> {
    try {
      await this.#orders.get(id, shopper.user)
      return { isOutcomeCharged: true }
    } catch (error) {
      if (!isSoukError(error) || error.code !== 'not-found') throw error
    }
    for (const budget of budgets) this.#limiter.require(budget, shopper)
    // No limit threw above, so the shopper's rate limits refilled during the order lookup. Charge a new order.
    return this.#admit(shopper, id) ?? { isOutcomeCharged: false }
  }
}
