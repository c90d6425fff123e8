import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { CartView } from '../../../node/shop/carts/cart.ts'
import type { DiscountRefusal } from '../../../node/shop/discounts/discount.ts'
import { listShippingCountries } from '../../../node/shop/quotes/checkout-settings.ts'
import { countryCodes } from '../../../node/util/countries.ts'
import type { Currency } from '../../../node/util/currencies.ts'
import type { AppContext } from '../../core/context.ts'
import { anybody, shopper } from '../../core/routes/endpoint.ts'
import { orderBody } from '../../core/routes/request-schemas.ts'
import {
  missingForFreeShippingField,
  shippingOptionResponse,
  totalsFields,
} from '../../core/routes/response-schemas.ts'
import {
  serializeCartQuote,
  serializeMoney,
  serializeShippingOption,
  type CartQuote,
} from '../../core/routes/serializers.ts'
import { invalidAddress } from '../addresses/api-input.ts'
import { readContact } from '../orders/order-contact.ts'
import { isFailedGuess } from '../orders/order-limiter.ts'
import { choiceFields, discountRefusalResponse, shippingRefusalResponse } from './schemas.ts'

const quoteBody = z
  .strictObject({
    contact: orderBody.shape.contact.describe(
      'As in the order, or just its `country`, `region` and `postalCode`',
    ),
    ...choiceFields,
  })
  .openapi('QuoteRequest')
type QuoteBody = z.output<typeof quoteBody>

const quoteResponse = z
  .object({
    ...totalsFields,
    missingForFreeShipping: missingForFreeShippingField,
    hash: z.string().describe('Identifies the cart and this total, for `POST /api/orders`'),
    shippingOptions: z
      .array(shippingOptionResponse)
      .describe('Cheapest first. Empty if no rate applies or is needed'),
    shippingRefusal: z
      .union([shippingRefusalResponse, z.null()])
      .describe('Why this order would be refused. The totals have the cheapest option, if there is one'),
    discountRefusal: z
      .union([discountRefusalResponse, z.null()])
      .describe('Why the code does not apply. The totals are without it'),
  })
  .openapi('Quote')

const countriesResponse = z
  .object({
    countries: z.array(z.string()).describe('ISO 3166-1 codes. All of them if the shop ships everywhere'),
    shopCountry: z.string().nullable().describe('The destination of the cart’s estimate'),
  })
  .openapi('ShippingCountries')

function toQuoteRequest({ contact, shippingMethod, discountCode }: QuoteBody) {
  return { destination: contact, shippingMethod, discountCode }
}

/**
 * Quotes a cart as an order with these fields would be priced.
 * @throws with a code: `too-many-requests` after too many wrong ones, `no-primary`
 */
export async function quoteCart(
  shop: AppContext,
  context: Context,
  cart: CartView,
  body: QuoteBody,
): Promise<CartQuote> {
  const { limiter, node } = shop
  if (body.discountCode === undefined) return node.quotes.estimate(cart, toQuoteRequest(body))
  const client = { address: shop.clientIps.of(context), user: cart.user }
  limiter.require('discountCodes', client)
  const quoted = await node.quotes.quote(cart, toQuoteRequest(body))
  // Check again, or concurrent guesses would all be answered.
  limiter.require('discountCodes', client)
  if (isFailedGuess(quoted.discountRefusal)) limiter.charge('discountCodes', client, 1)
  return quoted
}

/** Returns why a quote for a country, by default the shop's, can't be ordered, or null if it can. */
export function findShippingRefusal(
  { node }: AppContext,
  { shippingProblem }: CartQuote,
  country: string | undefined,
): z.output<typeof shippingRefusalResponse> | null {
  if (shippingProblem === null) return null
  if (shippingProblem === 'other-method') return { reason: 'method-unavailable' }
  const settings = node.quotes.settings().value
  const isServed = listShippingCountries(settings)?.includes(country ?? settings.country ?? '') ?? true
  return { reason: isServed ? 'no-rate' : 'country-not-served' }
}

/** Returns the data of `not-shippable` for an order that the log has refused. */
export async function explainNotShippable(shop: AppContext, cart: CartView, body: QuoteBody) {
  const currency = shop.node.catalog.currency()
  // This needs no rate limit, because the log has accepted the code.
  const quoted = await shop.node.quotes.quote(cart, toQuoteRequest(body))
  return {
    reason: findShippingRefusal(shop, quoted, body.contact?.country)?.reason ?? 'no-rate',
    shippingOptions: quoted.shippingOptions.map((option) => serializeShippingOption(option, currency)),
  }
}

/** Serializes the reason why a code does not apply. */
export function serializeDiscountRefusal({ subtotalMin, ...refusal }: DiscountRefusal, currency: Currency) {
  return subtotalMin === undefined
    ? refusal
    : { ...refusal, subtotalMin: serializeMoney(subtotalMin, currency) }
}

/** The endpoints that a storefront needs between the cart and the order. */
export const quoteRoutes = [
  shopper.post('/api/cart/quote', {
    summary: 'Price the cart for a destination, shipping method and discount code. Changes nothing',
    body: quoteBody,
    isBodyOptional: true,
    responses: { 200: quoteResponse },
    problems: ['no-home', 'no-primary'],
    handler: async ({ shop, context, user, body }) => {
      const { address: contact, errors } = readContact(shop, body.contact ?? {}, { isForQuote: true })
      if (errors.length > 0) throw invalidAddress(errors)
      const quoted = await quoteCart(shop, context, await shop.node.carts.view(user), { ...body, contact })
      const currency = shop.node.catalog.currency()
      const { shippingOptions, discountRefusal } = quoted
      const value: z.output<typeof quoteResponse> = {
        ...serializeCartQuote(quoted, currency),
        shippingOptions: shippingOptions.map((option) => serializeShippingOption(option, currency)),
        shippingRefusal: findShippingRefusal(shop, quoted, contact.country),
        discountRefusal: discountRefusal && serializeDiscountRefusal(discountRefusal, currency),
      }
      return { value, status: 200, headers: {} }
    },
  }),
  anybody.get('/api/shipping-countries', {
    summary: 'List the countries that the shop ships to',
    responses: { 200: countriesResponse },
    handler: ({ shop }) => {
      const settings = shop.node.quotes.settings().value
      const countries = (listShippingCountries(settings) ?? countryCodes).toSorted()
      return shop.responses.json({ countries, shopCountry: settings.country })
    },
  }),
]
