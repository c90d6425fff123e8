/**
 * Rate-limits new orders. A retry is never limited, so that a client can always find out whether its first
 * request placed the order.
 */

import { defineService } from '#http/core/context.ts'
import type { Budget } from '#http/core/server/rate-limits/budgets.ts'
import type { Client, RateLimiter } from '#http/core/server/rate-limits/rate-limiter.ts'
import { isFailedGuess } from '#http/shop/quotes/codes.ts'
import type { NodeApi } from '#node/api.ts'
import { withLineMetadata } from '#node/shop/orders/metadata.ts'
import type { PlaceOrderResult, OrderRequest } from '#node/shop/orders/requests.ts'
import { hasErrorCode, ignoreNotFound } from '#util/errors.ts'
import type { OrderId, UserId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'
import { sumMetadataSizeBytes } from '#util/metadata.ts'

/**
 * How many order ids the limiter remembers, so that it doesn't charge their retries again. If an id has been
 * evicted, a retry is charged like a new order. If that would exceed a rate limit, the limiter looks the
 * order up instead, and admits the retry if the order exists.
 */
const rememberedOrdersMax = 10_000
/** Every ten order lines are charged as one more order, because they take as much storage. */
const linesPerOrder = 10
/** For rate limiting, each 8 KiB of metadata count as one more order. */
const metadataSizeBytesPerOrder = 8_192

type Shopper = Client & { readonly user: UserId }
type Admission = { isOutcomeCharged: boolean }

function listBudgets({ discountCode }: OrderRequest): Budget[] {
  return discountCode === undefined
    ? ['orders', 'refusedOrders']
    : ['orders', 'refusedOrders', 'discountCodes']
}

/**
 * Rate-limits new orders. Each idempotency key is charged only once, with a surcharge for a large or refused
 * order.
 */
class OrderLimiter {
  readonly #limiter: RateLimiter
  readonly #orders: NodeApi['orders']
  readonly #admitted = new LruMap<OrderId, Admission>(rememberedOrdersMax)

  constructor(limiter: RateLimiter, orders: NodeApi['orders']) {
    this.#limiter = limiter
    this.#orders = orders
  }

  /**
   * Calls `place` if the shopper is within the rate limits, or if the request is a retry. Then charges the
   * shopper's rate limits according to the outcome: a large order, a refused order and a wrong discount code
   * each cost extra.
   *
   * @throws `too-many-requests` for a new idempotency key beyond the rate limits, and the errors of `place`.
   */
  async limit(
    shopper: Shopper,
    request: OrderRequest,
    place: () => Promise<PlaceOrderResult>,
  ): Promise<PlaceOrderResult> {
    const { user } = shopper
    const id = this.#orders.computeId(user, request.key)
    const budgets = listBudgets(request)
    const admission =
      this.#admitted.get(id) ??
      this.#admit(shopper, id, budgets) ??
      (await this.#admitRetry(shopper, id, budgets))
    // Charge for a wrong discount code in advance, and refund the charge in `finally`. Otherwise an attacker
    // could send many guesses at once, and all would be admitted before the first was charged.
    const hasCode = request.discountCode !== undefined
    if (hasCode) this.#limiter.charge('discountCodes', shopper, 1)
    let result: PlaceOrderResult
    try {
      result = await place()
    } catch (error) {
      if (hasErrorCode(error, 'out-of-stock')) this.#chargeSoldOut(shopper, id)
      throw error
    } finally {
      if (hasCode) this.#limiter.charge('discountCodes', shopper, -1)
    }
    if (admission.isOutcomeCharged) return result
    admission.isOutcomeCharged = true
    const { status, lines, discountRefusal } = result.order
    const sizeBytes = sumMetadataSizeBytes([request, ...withLineMetadata(result.order).lines])
    this.#limiter.charge(
      'orders',
      shopper,
      Math.floor(lines.length / linesPerOrder + sizeBytes / metadataSizeBytesPerOrder),
    )
    if (isFailedGuess(discountRefusal)) this.#limiter.charge('discountCodes', shopper, 1)
    if (status === 'refused') this.#limiter.charge('refusedOrders', shopper, 1)
    else if (status === 'placed') this.#limiter.reset('refusedOrders', user)
    return result
  }

  /**
   * Charges for an order that was refused as sold out before it reached the Raft log. It counts as a refusal
   * but not as an order, so the losers of a flash sale don't use up their IP address's budget for orders. No
   * outcome is stored for its idempotency key, so sending the key again is a new attempt.
   */
  #chargeSoldOut(shopper: Shopper, id: OrderId): void {
    if (this.#admitted.get(id) !== undefined) this.#limiter.charge('orders', shopper, -1)
    this.#admitted.delete(id)
    this.#limiter.charge('refusedOrders', shopper, 1)
  }

  /**
   * Charges a new order and remembers its id. Returns null if the shopper has reached a rate limit for
   * orders.
   */
  #admit(shopper: Shopper, id: OrderId, budgets: readonly Budget[]): Admission | null {
    if (budgets.some((budget) => this.#limiter.waitMs(budget, shopper) > 0)) return null
    this.#limiter.charge('orders', shopper, 1)
    const admission = { isOutcomeCharged: false }
    this.#admitted.set(id, admission)
    return admission
  }

  /** Admits a rate-limited request if its order already exists, because the request is then a retry. */
  async #admitRetry(shopper: Shopper, id: OrderId, budgets: readonly Budget[]): Promise<Admission> {
    const found = await this.#orders.get(id, shopper.user).catch(ignoreNotFound)
    if (found !== null) return { isOutcomeCharged: true }
    for (const budget of budgets) this.#limiter.require(budget, shopper)
    // None of the `require` calls threw, so the shopper's rate limits have refilled during the order lookup.
    // Admit the request, and charge it as a new order.
    return this.#admit(shopper, id, budgets) ?? { isOutcomeCharged: false }
  }
}

/** Returns this node's rate limiter for orders. */
export const getOrderLimiter = defineService(({ limiter, node }) => new OrderLimiter(limiter, node.orders))
