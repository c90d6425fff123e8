/** The requests that place, read and list orders, and their results. */

import { z } from 'zod'
import type { OrderDetails } from '#crdt/order-details.ts'
import type { CardPayment } from '#crdt/types.ts'
import type { CartView } from '#node/shop/carts/cart.ts'
import { discountCodeSchema } from '#node/shop/discounts/discount.ts'
import type { Offer } from '#node/shop/quotes/offer.ts'
import { boundedText, optionalTrue, positiveInt, userIdSchema } from '#util/id-schemas.ts'
import type { VariantId } from '#util/ids.ts'
import { orderPaymentSchema, orderStatusSchema, type OrderRecord } from './order.ts'
import type { PaymentMethod } from './payment-methods.ts'

/** A checkout request. `key` is its idempotency key. */
export type OrderRequest = OrderDetails & {
  key: string
  /** The `hash` of the cart or quote that the shopper agreed to, or `*` for any cart and total. */
  hash: string
  /** The name of a shipping option. Without it, the first applies. */
  shippingMethod?: string | undefined
  /** From `normalizeCode`. */
  discountCode?: string | undefined
  paymentMethod?: PaymentMethod | undefined
  /**
   * The variant of each gift that the shopper saw. An order that would lack one is refused as `cart-changed`.
   * It is not part of the request's hash. Set it only from feature level 4 on.
   */
  gifts?: VariantId[] | undefined
  /**
   * One to five gift cards. Their amounts are not part of the request's hash, because a retry finds other
   * balances. Set it only from feature level 4 on.
   */
  giftCards?: CardPayment[] | undefined
  /**
   * Used if `paymentMethod` is absent. It is not part of the request's hash, so a retry still matches after
   * the shop's default has changed.
   */
  defaultPaymentMethod?: PaymentMethod | undefined
  /**
   * Identifies the shopper's network, for the limits on unpaid orders (see `OrderTerms`). It is not part of
   * the request's hash, so a retry may come from another network.
   */
  client?: string | undefined
  /**
   * The language of the checkout, unless it is the shop's own. It is not part of the request's hash, so a
   * retry in another language returns the first order.
   */
  locale?: string | undefined
  /**
   * The code of the order's currency, unless it is the shop's own. Like `locale`, it is not part of the
   * request's hash. The cart's `hash` covers the currency.
   */
  currency?: string | undefined
  /**
   * What extensions add to the quote, such as shipping methods. An API client can't set it, and it may differ
   * in a retry.
   */
  offer?: Offer | undefined
  /**
   * The hash (`hashContents`) of the cart lines that extensions have checked. If the cart has other lines by
   * now, the order is refused as `cart-changed`.
   */
  checkedLines?: string | undefined
}

/**
 * The result of a checkout. The order is `pending` if it did not commit within `--order-wait`. A refusal is a
 * result, not an error; the HTTP layer turns it into a 409. `cart` is set for `cart-changed`.
 */
export type PlaceOrderResult = { order: OrderRecord; cart?: CartView | undefined }

/** The result of reading an order. `stale` means that no quorum confirmed it. */
export type OrderReadResult = { order: OrderRecord; stale: boolean }
/** A page of orders as one voter stores them. `isIndexing` marks a search whose index is being built. */
export type CommittedPage = { items: OrderRecord[]; next: string | null; isIndexing?: true | undefined }
/** A page of orders. `stale` means that no quorum confirmed the read. */
export type OrderPage = CommittedPage & { stale: boolean }

/**
 * The filters for orders that need attention.
 * - `any`: all open orders, which are those with the status `placed` or `paid`.
 * - `on-hold`: open orders with a hold.
 * - `unpaid` and `paid`: the other open orders, by their balance.
 * - `awaiting-payment`: unpaid orders that must be paid before they ship.
 * - `to-ship`: open orders that are neither on hold nor awaiting payment.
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
   * With `user`: also include the orders that have the account's verified e-mail address, whoever placed
   * them.
   */
  includesMatchedByEmail: optionalTrue,
  /** The whole e-mail address of the contact, ignoring case. */
  email: boundedText(254).optional(),
  status: orderStatusSchema.optional(),
  payment: orderPaymentSchema.optional(),
  open: openOrdersSchema.optional(),
  /** Only the orders that are listed for review after a restore or recovery. */
  review: optionalTrue,
  /** Ignored. Only a node of feature level 3 sends it. */
  hasProvider: z.boolean().optional(),
  /** Exact match on the order number. */
  number: boundedText(40).optional(),
  /** The code of a discount code or of a promotion that the order has. */
  discount: discountCodeSchema.optional(),
  /** The exact name of the shipping method. Like `pickup`, it needs feature level 4. */
  shippingMethod: boundedText(200).optional(),
  /** Only the pickups that are still `to-collect`, only those of them that have goods `ready`, or `none`. */
  pickup: z.enum(['to-collect', 'ready', 'none']).optional(),
  /** Words that the order must contain; see `createSearch`. */
  q: boundedText(200).optional(),
  /** Bounds on `createdAt` (RFC 3339, UTC, milliseconds): `from` is inclusive, `to` exclusive. */
  from: boundedText(40).optional(),
  to: boundedText(40).optional(),
  oldest: optionalTrue,
  limit: positiveInt.max(200),
  cursor: boundedText(500).optional(),
})
/** A query for a page of orders. */
export type OrderPageQuery = z.infer<typeof orderPageQuerySchema>
