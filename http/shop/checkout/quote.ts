import { z } from '@hono/zod-openapi'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { getCurrency } from '#http/core/currencies.ts'
import { requestObject } from '#http/core/routes/request-schemas.ts'
import { omitDelayedDelivery } from '#http/shop/carts/backorders.ts'
import { describeBlockage, listBlockedItems } from '#http/shop/carts/blockage.ts'
import { cardCodeField } from '#http/shop/carts/gift-cards.ts'
import { translatePromotions } from '#http/shop/carts/promotions.ts'
import { orderBody } from '#http/shop/orders/schemas.ts'
import { quoteWithCode } from '#http/shop/quotes/codes.ts'
import { askHooks } from '#http/shop/quotes/hooks.ts'
import { choiceFields, shippingRefusalResponse } from '#http/shop/quotes/schemas.ts'
import { serializeShippingOption, type CartQuote } from '#http/shop/quotes/serializers.ts'
import type { CartView } from '#node/shop/carts/cart.ts'
import { cardPaymentsMax } from '#node/shop/orders/order.ts'
import { listShippingCountries } from '#node/shop/quotes/checkout-settings.ts'

/** The request body of a price quote: the destination, shipping method, discount code and metadata. */
export const quoteBody = requestObject('QuoteRequest', {
  contact: orderBody.shape.contact.describe(
    'As in the order, or just its `country`, `region` and `postalCode`',
  ),
  ...choiceFields,
  giftCards: z
    .array(cardCodeField)
    .max(cardPaymentsMax)
    .optional()
    .describe('Codes. The cards pay in this sequence'),
  metadata: orderBody.shape.metadata.describe('As in the order. An extension may price by its fields'),
})
type QuoteBody = Omit<z.output<typeof quoteBody>, 'giftCards'>

function toQuoteRequest({ contact, shippingMethod, discountCode }: QuoteBody) {
  return { destination: contact, shippingMethod, discountCode }
}

/**
 * Prices a cart in the same way as an order with these fields.
 * @throws `too-many-requests` after too many wrong discount codes, and `no-primary` if a discount code can't
 * be checked
 */
export async function quoteCart(request: AppRequest, cart: CartView, body: QuoteBody): Promise<CartQuote> {
  const { shop } = request
  const answer = await askHooks(request, cart, body)
  const quoted = await quoteWithCode(request, cart, { ...toQuoteRequest(body), offer: answer.offer })
  return translatePromotions(shop, omitDelayedDelivery(shop, cart, { ...quoted, ...answer }))
}

/**
 * Returns why the quoted cart can't be shipped to `country` (by default the shop's own), or null if it can.
 */
export function findShippingRefusal(
  shop: AppContext,
  quoted: CartQuote,
  country: string | undefined,
): z.output<typeof shippingRefusalResponse> | null {
  const { shippingProblem, refusal, blockage } = quoted
  if (refusal !== undefined) return { reason: 'declined', message: refusal }
  if (shippingProblem === null) return null
  const named = blockage && {
    message: describeBlockage(shop, quoted, country),
    items: listBlockedItems(quoted).map(({ variant, sku, title }) => ({ variant, sku, title })),
  }
  if (shippingProblem === 'other-method') return { reason: 'method-unavailable', ...named }
  const settings = shop.node.quotes.checkoutSettings
  const isServed = listShippingCountries(settings)?.includes(country ?? settings.country ?? '') ?? true
  return { reason: isServed ? 'no-rate' : 'country-not-served', ...named }
}

/**
 * Returns the details for a `not-shippable` error after an order was refused: the reason, the items that cause
 * it, and the shipping options that are available.
 */
export async function explainNotShippable(request: AppRequest, cart: CartView, body: QuoteBody) {
  const { shop } = request
  const { offer } = await askHooks(request, cart, body)
  const currency = getCurrency(shop)
  // Quote directly, without the rate limit on guessing discount codes. The order was refused for its
  // shipping, so its code has already been accepted.
  const quoted = await shop.node.quotes.quote(cart, { ...toQuoteRequest(body), offer })
  return {
    ...(findShippingRefusal(shop, quoted, body.contact?.country) ?? { reason: 'no-rate' }),
    shippingOptions: quoted.shippingOptions.map((option) => serializeShippingOption(option, currency)),
  }
}
