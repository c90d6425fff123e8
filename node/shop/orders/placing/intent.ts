import { sumBy } from 'es-toolkit/math'
import { z } from 'zod'
import { titleLengthMax } from '#crdt/cart.ts'
import { offerLengthMax } from '#crdt/intents.ts'
import { lineMetadataSchema, orderDetailsSchema } from '#crdt/order-details.ts'
import type { OrderIntent } from '#crdt/types.ts'
import { orderLinesMax } from '#node/shop/carts/cart.ts'
import { sumValue } from '#node/shop/carts/pricing.ts'
import { variantReferenceShape } from '#node/shop/catalog/variant.ts'
import { discountCodeSchema, giftsSchema } from '#node/shop/discounts/discount.ts'
import { cardPaymentsMax } from '#node/shop/orders/order.ts'
import { paymentMethodSchema, type PaymentMethod } from '#node/shop/orders/payment-methods.ts'
import { offerSchema, type Offer } from '#node/shop/quotes/offer.ts'
import { shippingMethodLengthMax } from '#node/shop/quotes/shipping.ts'
import {
  clientIdSchema,
  orderIdSchema,
  requestLocaleSchema,
  tagSchema,
  text,
  userIdSchema,
} from '#util/id-schemas.ts'
import { tryParseJson } from '#util/json.ts'
import { currencySchema, priceAmountSchema } from '#util/money.ts'

/** The fields of an order's terms that the shopper chooses. */
export const choiceFields = {
  /** The name of a shipping option. Without it, the first applies. */
  shippingMethod: text().max(shippingMethodLengthMax).optional(),
  /** From `normalizeCode`. */
  discountCode: discountCodeSchema.optional(),
  paymentMethod: paymentMethodSchema.optional(),
  /** Only a member with a credit limit sets it, so the cluster has the feature level of groups. */
  isOnInvoice: z.literal(true).optional(),
}

/** The gift cards that pay for a checkout. */
export const cardPaymentsSchema = z
  .array(z.object({ hash: text().max(64), amount: z.int().min(1) }))
  .min(1)
  .max(cardPaymentsMax)

/**
 * An order intent: a shopper's request to order a cart, as stored in the outbox, the cart document and the
 * log.
 */
export const orderIntentSchema = z.object({
  id: orderIdSchema,
  user: userIdSchema,
  /** Hash of the request, to detect a reused idempotency key. */
  bodyHash: text().max(64),
  /** Hash of the cart as the home server computed it at checkout. */
  cartHash: text().max(64),
  currency: currencySchema,
  lines: z
    .array(
      z.object({
        ...variantReferenceShape,
        title: text().max(titleLengthMax),
        quantity: z.int().min(1).max(1_000_000),
        unitPrice: priceAmountSchema,
      }),
    )
    .max(orderLinesMax),
  lineMetadata: lineMetadataSchema.max(orderLinesMax).optional(),
  tags: z.array(tagSchema).max(5_000),
  dots: z.array(text().max(200)).max(5_000),
  ...orderDetailsSchema.shape,
  catalogVersion: z.int().min(0),
  /**
   * The home server's check of the cart. Any value but `agreed` becomes the reason for refusing the order.
   */
  verdict: z.enum(['agreed', 'cart-changed', 'empty-cart']),
  createdAtMs: z.number().min(0),
  terms: z.object({
    total: z.int().min(0).optional(),
    ...choiceFields,
    client: clientIdSchema.optional(),
    locale: requestLocaleSchema,
    availabilityIndex: z.int().min(0),
    offer: text()
      .max(offerLengthMax)
      .refine((json) => offerSchema.safeParse(tryParseJson(json)).success)
      .optional(),
    isFromHold: z.literal(true).optional(),
    gifts: giftsSchema.readonly().optional(),
    giftCards: cardPaymentsSchema.readonly().optional(),
  }),
})

/** Returns what extensions have added to a valid intent's quote, such as shipping methods. */
export function getOffer({ terms: { offer } }: OrderIntent): Offer | undefined {
  return offer === undefined ? undefined : offerSchema.parse(JSON.parse(offer))
}

/** Returns what an intent's gift cards leave of a total. */
export function getRest({ terms }: Pick<OrderIntent, 'terms'>, total: number): number {
  return total - sumBy(terms.giftCards ?? [], (card) => card.amount)
}

/** Returns the payment method of a valid intent as a field of its order. An order has none if it is free, or if gift cards pay all of its `total`. */
export function pickPaymentMethod(
  { terms }: OrderIntent,
  total: number,
): { paymentMethod?: PaymentMethod; isOnInvoice?: true } {
  const paymentMethod = terms.paymentMethod as PaymentMethod | undefined
  if (paymentMethod === undefined || getRest({ terms }, total) === 0) return {}
  return { paymentMethod, ...(terms.isOnInvoice && { isOnInvoice: true }) }
}

/** Returns the total to show for an order that is pending or refused: the one that the shopper saw. */
export function getShownTotal(intent: OrderIntent): number {
  const total = intent.terms.total ?? sumValue(intent.lines)
  return Number.isSafeInteger(total) ? total : 0
}
