/** The requests that place, read and list orders, and their results. */

import { z } from 'zod'
import type { CartView } from '#node/shop/carts/cart.ts'
import { discountCodeSchema } from '#node/shop/discounts/discount.ts'
import { text, userIdSchema } from '#util/id-schemas.ts'
import type { RoutedOrderRequest } from './messages.ts'
import { orderPaymentSchema, orderRecordSchema, type OrderRecord } from './order.ts'
import { orderStatusSchema } from './parts.ts'

/** A checkout request. `key` is its idempotency key. */
export type OrderRequest = Omit<RoutedOrderRequest, 'availabilityIndex' | 'isStockConfirmed'>

/**
 * The result of a checkout. The order is `pending` if it did not commit within `--order-wait`. A refusal is a
 * result, not an error; the HTTP layer turns it into a 409. `cart` is set for `cart-changed`.
 */
export type PlaceOrderResult = { order: OrderRecord; cart?: CartView | undefined }

/** The result of reading an order. `stale` means that no quorum confirmed it. */
export type OrderReadResult = { order: OrderRecord; stale: boolean }
/** A page of orders as one voter stores them. `isIndexing` marks a search whose index is being built. */
export type CommittedPage<Item = OrderRecord> = {
  items: Item[]
  next: string | null
  isIndexing?: true | undefined
}
/** A page of orders. `stale` means that no quorum confirmed the read. */
export type OrderPage<Item = OrderRecord> = CommittedPage<Item> & { stale: boolean }

/** Validates an `OrderBrief`. */
export const orderBriefSchema = orderRecordSchema
  .pick({
    id: true,
    number: true,
    status: true,
    payment: true,
    holds: true,
    createdAt: true,
    currency: true,
    conversion: true,
    total: true,
  })
  .extend({
    contact: z.object({ name: text().optional(), email: text().optional() }).optional(),
    credited: z.int(),
    balance: z.int(),
  })
/** An order with only the fields of a table's row. `credited` and `balance` are those of its ledger. */
export type OrderBrief = z.infer<typeof orderBriefSchema>

/**
 * The filters for orders that need attention.
 * - `any`: all open orders, which are those with the status `placed` or `paid`.
 * - `on-hold`: open orders with a hold.
 * - `unpaid` and `paid`: the other open orders, by their balance.
 * - `awaiting-payment`: unpaid orders that must be paid before they ship.
 * - `to-ship`: open orders that are neither on hold nor awaiting payment, and wait for more than a download.
 * - `shipped-unpaid`: orders that have shipped, but are not fully paid.
 * - `unresolved`: orders that are no longer open, but are disputed or overshipped, or have a repayment due or
 *   a possible duplicate.
 * - `awaiting-return`: orders with credited items that the customer has yet to send back.
 * - `last-units`: shoppers' unpaid orders that hold units of a sold-out variant.
 */
export const openOrdersSchema = z.enum([
  'any',
  'unpaid',
  'paid',
  'awaiting-payment',
  'to-ship',
  'on-hold',
  'shipped-unpaid',
  'unresolved',
  'awaiting-return',
  'last-units',
])
/** A filter for orders that need attention. */
export type OpenOrders = z.infer<typeof openOrdersSchema>

/**
 * A query for orders. Filters are combined with AND. Orders are sorted newest first by log index, or by
 * `createdAt` if `from` or `to` is set. A page of large orders, or of a long search, may be short and still
 * have a `next`.
 */
export const orderPageQuerySchema = z.object({
  /** The orders that the user has placed. */
  user: userIdSchema.optional(),
  /**
   * With `user`: also include the orders that have the account's verified email address, whoever placed
   * them.
   */
  includesMatchedByEmail: z.literal(true).optional(),
  /** The whole email address of the contact, ignoring case. */
  email: text().max(254).optional(),
  status: orderStatusSchema.optional(),
  payment: orderPaymentSchema.optional(),
  open: openOrdersSchema.optional(),
  /** Only the orders that are listed for review after a restore or recovery. */
  review: z.literal(true).optional(),
  /** Only the open orders with a pre-ordered download that was deleted. It needs feature level 5. */
  undeliverable: z.literal(true).optional(),
  /** Only the orders on invoice that are unpaid after their due day. It needs feature level 5. */
  overdue: z.literal(true).optional(),
  /** Exact match on the order number. */
  number: text().max(40).optional(),
  /** The code of a discount code or of a promotion that the order has. */
  discount: discountCodeSchema.optional(),
  /** The exact name of the shipping method. */
  shippingMethod: text().max(200).optional(),
  /** Only the pickups that are still `to-collect`, only those of them that have goods `ready`, or `none`. */
  pickup: z.enum(['to-collect', 'ready', 'none']).optional(),
  /** Words that the order must contain; see `createSearch`. */
  q: text().max(200).optional(),
  /** Bounds on `createdAt` (RFC 3339, UTC, milliseconds): `from` is inclusive, `to` exclusive. */
  from: text().max(40).optional(),
  to: text().max(40).optional(),
  oldest: z.literal(true).optional(),
  limit: z.int().min(1).max(200),
  cursor: text().max(500).optional(),
})
/** A query for a page of orders. */
export type OrderPageQuery = z.infer<typeof orderPageQuerySchema>
