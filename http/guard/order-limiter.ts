/** Limits new orders. A retry is never limited, so that a client always learns the outcome of its idempotency key. */
import type { Replica } from '../../node/api.ts'
import { isFault } from '../../node/kit/faults.ts'
import type { OrderId, UserId } from '../../node/kit/ids.ts'
import { LruMap } from '../../node/kit/lru.ts'
import type { OrderAnswer, OrderRequest } from '../../node/orders/order.ts'
import type { Client, RateLimiter } from './rate-limiter.ts'

/** Some 150 bytes each. The retry of an older order costs a read. */
const rememberedOrdersMax = 10_000
/** So many lines take as much room as an order without any. */
const linesPerOrder = 10

const budgets = ['orders', 'refusedOrders'] as const

type Shopper = Client & { readonly user: UserId }

/** Charges each idempotency key once: one order when it is admitted, and its lines or its refusal when the outcome is known. */
export class OrderLimiter {
  readonly #limiter: RateLimiter
  readonly #orders: Replica['orders']
  readonly #admitted = new LruMap<OrderId, { isOutcomeCharged: boolean }>(rememberedOrdersMax)

  constructor(limiter: RateLimiter, orders: Replica['orders']) {
    this.#limiter = limiter
    this.#orders = orders
  }

  /**
   * Places an order as `Replica.orders.place` does.
   *
   * @throws `too-many-requests` for a new key beyond the budgets, and what placing throws.
   */
  async place(shopper: Shopper, request: OrderRequest): Promise<OrderAnswer> {
    const { user } = shopper
    const id = this.#orders.computeId(user, request.key)
    const admission =
      this.#admitted.get(id) ?? this.#admit(shopper, id) ?? (await this.#admitRetry(shopper, id))
    const answer = await this.#orders.place(user, request)
    if (admission.isOutcomeCharged) return answer
    admission.isOutcomeCharged = true
    const { status, lines } = answer.order
    this.#limiter.charge('orders', shopper, Math.floor(lines.length / linesPerOrder))
    if (status === 'refused') this.#limiter.charge('refusedOrders', shopper, 1)
    else if (status === 'placed') this.#limiter.reset('refusedOrders', user)
    return answer
  }

  /** Returns null if a budget is used up. */
  #admit(shopper: Shopper, id: OrderId): { isOutcomeCharged: boolean } | null {
    if (budgets.some((budget) => this.#limiter.waitMs(budget, shopper) > 0)) return null
    this.#limiter.charge('orders', shopper, 1)
    const admission = { isOutcomeCharged: false }
    this.#admitted.set(id, admission)
    return admission
  }

  /** Another node may have admitted the key. */
  async #admitRetry(shopper: Shopper, id: OrderId): Promise<{ isOutcomeCharged: boolean }> {
    try {
      await this.#orders.get(id, shopper.user)
      return { isOutcomeCharged: true }
    } catch (error) {
      if (!isFault(error) || error.code !== 'not-found') throw error
    }
    for (const budget of budgets) this.#limiter.require(budget, shopper)
    // The budgets have recovered during the read.
    return this.#admit(shopper, id) ?? { isOutcomeCharged: false }
  }
}
