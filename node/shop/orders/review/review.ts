import { chunk } from 'es-toolkit/array'
import { z } from 'zod'
import { query } from '#node/core/module.ts'
import type { Release } from '#node/shop/orders/changes/order-change.ts'
import { endReview, releaseOrder } from '#node/shop/orders/commands.ts'
import type { OrderContext } from '#node/shop/orders/orders-table.ts'
import { orderIdSchema } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { reviewCountMax, reviewSchema, type Review } from './review-state.ts'

/**
 * How many orders are proposed at once. They share one commit, and are few enough not to delay shoppers'
 * orders.
 */
const batchMax = 20
/** The most orders that one call of `finish` releases, which takes a few seconds. */
const finishedOrdersMax = 2_000

const stateQuery = query('review', { level: 1, request: z.object({}), response: reviewSchema })
const listQuery = query('review-orders', {
  level: 1,
  request: z.object({}),
  response: z.array(orderIdSchema),
})

/**
 * Lets staff end the review that follows a restore or recovery. All methods can throw `no-primary`, and those
 * that change something also `outcome-unknown`.
 */
export function createReviewService({ log, shop }: OrderContext) {
  log.handleQuery(listQuery, () => shop.orders.review.list(finishedOrdersMax))
  log.handleQuery(stateQuery, () => {
    const orders = shop.orders.review.count(reviewCountMax)
    return { isOpen: orders > 0 || shop.orders.review.throughIndex() !== null, orders }
  })

  async function get({ isLinearizable = true } = {}): Promise<Review> {
    return await log.query(stateQuery, {}, { isLinearizable })
  }

  /**
   * Releases orders. Idempotent.
   * @throws `not-found`, `conflict` for an invoice without a seller
   */
  async function releaseOrders(ids: readonly OrderId[], release: Release): Promise<void> {
    for (const batch of chunk(ids, batchMax))
      await Promise.all(batch.map((order) => log.submit(releaseOrder, { order, ...release })))
  }

  return {
    get,
    release: releaseOrders,

    /** Releases up to 2,000 listed orders, and ends the review if none is left. Throws like `release`. */
    async finish(release: Release): Promise<Review> {
      await releaseOrders(await log.query(listQuery, {}), release)
      await log.submit(endReview, {})
      return await get()
    },
  }
}
