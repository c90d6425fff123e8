import { z } from 'zod'
import { orderDetailsSchema } from '#crdt/order-details.ts'
import { changes } from '#node/core/cluster/changes.ts'
import { homeRequestFields } from '#node/core/homes/messages.ts'
import { rpc } from '#node/core/network/messages.ts'
import { cartViewSchema, shownCartLengthMax } from '#node/shop/carts/cart.ts'
import { keySchema } from '#node/shop/carts/messages.ts'
import { giftsSchema } from '#node/shop/discounts/discount.ts'
import { offerSchema } from '#node/shop/quotes/offer.ts'
import { clientIdSchema, requestLocaleSchema, text, userIdSchema } from '#util/id-schemas.ts'
import { currencySchema } from '#util/money.ts'
import { orderRecordSchema, orderUpdateSchema, refusalReasonSchema, type OrderRecord } from './order.ts'
import { cardPaymentsSchema, choiceFields } from './placing/intent.ts'

const index = z.int().min(0)

const orderRequestSchema = z.object({
  key: keySchema,
  /** The `hash` of the cart or quote that the shopper agreed to, or `*` for any cart and total. */
  hash: text().max(shownCartLengthMax),
  ...orderDetailsSchema.shape,
  ...choiceFields,
  /**
   * Used if `paymentMethod` is absent. It is not part of the request's hash, so a retry still matches after
   * the shop's default has changed.
   */
  defaultPaymentMethod: choiceFields.paymentMethod,
  /**
   * Identifies the shopper's network, for the limits on unpaid orders (see `OrderTerms`). It is not part of
   * the request's hash, so a retry may come from another network.
   */
  client: clientIdSchema.optional(),
  /**
   * The language of the checkout, unless it is the shop's own. It is not part of the request's hash, so a
   * retry in another language returns the first order.
   */
  locale: requestLocaleSchema,
  /**
   * The code of the order's currency, unless it is the shop's own. Like `locale`, it is not part of the
   * request's hash. The cart's `hash` covers the currency.
   */
  currency: currencySchema.optional(),
  /**
   * What extensions add to the quote, such as shipping methods. An API client can't set it, and it may differ
   * in a retry.
   */
  offer: offerSchema.optional(),
  /**
   * The variant of each gift that the shopper saw. An order that would lack one is refused as `cart-changed`.
   * It is not part of the request's hash.
   */
  gifts: giftsSchema.optional(),
  /**
   * One to five gift cards. Their amounts are not part of the request's hash, because a retry finds other
   * balances.
   */
  giftCards: cardPaymentsSchema.optional(),
  /**
   * The hash (`hashContents`) of the cart lines that extensions have checked. If the cart has other lines by
   * now, the order is refused as `cart-changed`.
   */
  checkedLines: text().max(64).optional(),
  /**
   * See `OrderTerms`. The node that received the shopper's request sets it, so a delayed copy of this RPC
   * still has the value from when the attempt began.
   */
  availabilityIndex: index,
  /** Set if the voters have just confirmed that no variant is sold out. */
  isStockConfirmed: z.literal(true).optional(),
})
/**
 * A checkout request as it is sent to the user's home server, which is the node that serves the user's cart.
 */
export type RoutedOrderRequest = z.infer<typeof orderRequestSchema>

/** An order without the reason `gift-card-changed`, which is newer than these messages: they gain no choices. */
const sentOrderSchema = orderRecordSchema.extend({
  reason: refusalReasonSchema.exclude(['gift-card-changed']).optional(),
})

/** Places an order at the user's home server. */
export const orderPlaceRpc = rpc('order-place', {
  request: z.object({ ...homeRequestFields, request: orderRequestSchema }),
  response: z.object({
    order: sentOrderSchema,
    cart: cartViewSchema.optional(),
    /** Stands for the reason `gift-card-changed`. */
    isCardChanged: z.literal(true).optional(),
  }),
})

/** The most pending orders of one user that a member reports. */
export const pendingOrdersMax = 100

/** Returns the user's pending orders as far as the receiver knows them. */
export const pendingOrdersRpc = rpc('pending-orders', {
  request: z.object({ user: userIdSchema }),
  response: z.object({ orders: z.array(sentOrderSchema as z.ZodType<OrderRecord>).max(pendingOrdersMax) }),
})

/** Returns the latest status of the orders that changed after log index `afterIndex`, in log order. */
export const orderOutcomesRpc = rpc('order-outcome-changes', {
  request: z.object({ afterIndex: index, limit: z.int().min(1).max(1_000) }),
  response: z.object({ items: z.array(orderUpdateSchema), throughIndex: index }),
})

/** Delivers the outcomes of orders to every member, for its carts. */
export const orderOutcomeChanges = changes({
  kind: 'order-outcomes',
  label: 'order outcomes',
  field: 'ordersIndex',
  isFrequent: true,
  rpc: orderOutcomesRpc,
})
