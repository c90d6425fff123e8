import { z } from '@hono/zod-openapi'
import { getCurrency } from '#http/core/currencies.ts'
import { anybody, shopper } from '#http/core/routes/endpoint.ts'
import { encode, moneyResponse, serializeMoney } from '#http/core/routes/money.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { invalidAddress } from '#http/shop/addresses/api-input.ts'
import { isVatIdSuspect } from '#http/shop/addresses/vat-id.ts'
import { readNextOrder, requireKnown } from '#http/shop/carts/actions.ts'
import { cardRefusalSchema, findTender, getRest } from '#http/shop/carts/gift-cards.ts'
import { listGifts } from '#http/shop/carts/promotions.ts'
import { listShortages } from '#http/shop/carts/shortages.ts'
import { readContact } from '#http/shop/orders/order-contact.ts'
import { describeMethod } from '#http/shop/payments/actions.ts'
import { methodResponse } from '#http/shop/payments/store-api.ts'
import {
  giftsField,
  missingForFreeShippingField,
  shippingOptionResponse,
  totalsFields,
  discountRefusalResponse,
  shippingRefusalResponse,
} from '#http/shop/quotes/schemas.ts'
import { serializeCartQuote, serializeShippingOption } from '#http/shop/quotes/serializers.ts'
import { listShippingCountries } from '#node/shop/quotes/checkout-settings.ts'
import { unusedCodeReasonSchema } from '#node/shop/quotes/quote.ts'
import { shortageSchema } from '#node/shop/stock/stock.ts'
import { countryCodes } from '#util/countries.ts'
import { invalidField } from '#util/field-errors.ts'
import { findInvoiceOffer } from './on-invoice.ts'
import { toPurchase } from './payment-methods.ts'
import { quoteBody, quoteCart, findShippingRefusal } from './quote.ts'

const quoteResponse = responseObject('Quote', {
  ...totalsFields,
  gifts: giftsField,
  shortages: z
    .array(z.object({ ...shortageSchema.shape, variant: z.string(), sku: z.string().nullable() }))
    .describe('The variants of which the cart has more than is left. `available` is null if it is above 5'),
  missingForFreeShipping: missingForFreeShippingField,
  hash: z.string().describe('Identifies the cart, this total and these gifts, for `POST /api/orders`'),
  shippingOptions: z
    .array(shippingOptionResponse)
    .describe('In the merchant’s order. Empty if no rate applies or is needed'),
  shippingRefusal: z
    .union([shippingRefusalResponse, z.null()])
    .describe('Why this order would be refused. The totals have the first option, if there is one'),
  discountRefusal: z
    .union([discountRefusalResponse, z.null()])
    .describe('Why the code does not apply. The totals are without it'),
  unusedCodeReason: unusedCodeReasonSchema
    .optional()
    .describe(
      'Why a valid code is not used: a promotion saves at least as much, shipping would cost more than ' +
        'the code saves, or the code saves nothing',
    ),
  giftCards: z
    .array(
      z.object({
        last4: z.string(),
        amount: moneyResponse.describe('What the card pays. Send it with the order'),
        remaining: moneyResponse,
        refusal: cardRefusalSchema.nullable().describe('Why the card pays nothing'),
      }),
    )
    .optional()
    .describe('One for each code of the request'),
  amountDue: moneyResponse.describe('The total, less what gift cards pay'),
  paymentMethods: z
    .array(methodResponse)
    .describe('The methods that can take the amount due, these items and this country'),
  onInvoice: z
    .object({
      isOffered: z
        .boolean()
        .describe('Whether the credit covers the amount due. The order can then have `isOnInvoice`'),
      available: moneyResponse
        .optional()
        .describe('What is left of the credit limit, in the shop’s own currency. Absent during a failover'),
      termDays: z.int().describe('The days from the invoice to its due date'),
    })
    .optional()
    .describe('Only for a member with a credit limit, and a cart with something to ship'),
  isPayable: z
    .boolean()
    .describe('False if the order would be refused, because none of the shop’s methods can take it'),
  isVatIdSuspect: z
    .boolean()
    .describe('Whether `contact.vatId` fails its check digit. Warn the shopper; the order is accepted'),
  vatIdNotice: z.string().optional().describe('What an extension tells the shopper about `contact.vatId`'),
  labels: z
    .record(z.string(), z.string())
    .optional()
    .describe(
      'With `language`: the translations of the shipping options’ names, pickup instructions and surcharges',
    ),
})

const countriesResponse = responseObject('ShippingCountries', {
  countries: z.array(z.string()).describe('ISO 3166-1 codes. All of them if the shop ships everywhere'),
  shopCountry: z.string().nullable().describe('The destination of the cart’s estimate'),
})

/** The endpoints that price a cart for checkout, and that list the countries that the shop ships to. */
export const quoteRoutes = [
  shopper.post('/api/cart/quote', {
    summary: 'Price the cart for a destination, shipping method and discount code. Changes nothing',
    cost: costs.remote,
    isTranslated: true,
    body: quoteBody,
    isBodyOptional: true,
    response: quoteResponse,
    problems: ['no-home', 'no-primary'],
    handler: async (request) => {
      const { shop, user, body } = request
      const { address: contact, errors } = readContact(shop, body.contact ?? {}, { isForQuote: true })
      if (errors.length > 0) throw invalidAddress(errors)
      const cart = await readNextOrder(shop, user)
      requireKnown(cart)
      const quoted = await quoteCart(request, cart, { ...body, contact })
      const choices = { destination: contact, shippingMethod: body.shippingMethod, offer: quoted.offer }
      const { total } = quoted.quote
      const codes = body.giftCards
      const cards = codes && (await findTender(shop)?.planCodes(request, cart, total, codes))
      if (codes?.length && !cards) throw invalidField('giftCards', 'no gift card has this code')
      const purchase = toPurchase(shop, cart, getRest(total, cards), choices)
      const currency = getCurrency(shop)
      const onInvoice = await findInvoiceOffer(shop, user, purchase)
      const { shippingOptions, discountRefusal } = quoted
      // Leave the names as they are, because the order sends one of them back.
      const texts = [
        ...shippingOptions.flatMap(({ name, pickup }) => (pickup ? [name, pickup.instructions] : name)),
        ...(quoted.quote.surcharges ?? []).map(({ name }) => name),
      ]
      return {
        ...serializeCartQuote(quoted, currency),
        shippingOptions: shippingOptions.map((option) => serializeShippingOption(option, currency)),
        shippingRefusal: findShippingRefusal(shop, quoted, contact.country),
        discountRefusal: discountRefusal && encode(discountRefusalResponse, discountRefusal, currency),
        unusedCodeReason: quoted.unusedCodeReason,
        gifts: listGifts(shop, quoted),
        shortages: await listShortages(shop, cart),
        giftCards: cards?.map(({ last4, refusal, ...card }) => ({
          last4,
          amount: serializeMoney(card.amount, currency),
          remaining: serializeMoney(card.remaining, shop.node.currency.resolve(card.currency)),
          refusal,
        })),
        amountDue: serializeMoney(purchase.total!, currency),
        paymentMethods: shop.node.payments
          .listMethods(purchase)
          .map((id) => describeMethod(shop, id, purchase)),
        onInvoice: onInvoice
          ? {
              ...onInvoice,
              available:
                onInvoice.available === null
                  ? undefined
                  : serializeMoney(onInvoice.available, shop.node.currency.own()),
            }
          : undefined,
        isPayable: onInvoice?.isOffered === true || shop.node.payments.isPayable(purchase),
        isVatIdSuspect: await isVatIdSuspect(contact.vatId),
        vatIdNotice: quoted.vatIdNotice,
        labels:
          shop.inOwnLanguage &&
          Object.fromEntries(texts.map((text) => [text, shop.i18n.translate(text, 'shipping')])),
      } satisfies z.input<typeof quoteResponse>
    },
  }),
  anybody.get('/api/shipping-countries', {
    summary: 'List the countries that the shop ships to',
    cost: costs.local,
    response: countriesResponse,
    handler: ({ shop }) => {
      const settings = shop.node.quotes.checkoutSettings
      const countries = (listShippingCountries(settings) ?? countryCodes).toSorted()
      return { countries, shopCountry: settings.country }
    },
  }),
]
