/** Implements `souk.quote`: runs an extension's pricing hook with a timeout, and validates its result. */

import type { Context } from 'hono'
import { z } from 'zod'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { computeClientId } from '#http/core/server/client-ip.ts'
import type { Fill } from '#http/core/slots.ts'
import { readFields } from '#http/shop/carts/fields.ts'
import { buyerExemptionSchema, toOrderExemption } from '#http/shop/quotes/buyer-exemption.ts'
import { quoteHooks, type HookAnswer, type HookInput } from '#http/shop/quotes/hooks.ts'
import type { QuoteHook, QuoteRequest, Text } from '#node/extension.ts'
import type { CartView } from '#node/shop/carts/cart.ts'
import { cartTotal } from '#node/shop/carts/pricing.ts'
import { priceFee } from '#node/shop/currency/prices.ts'
import { offeredOptionsMax } from '#node/shop/quotes/offer.ts'
import { getTaxAddress } from '#node/shop/quotes/places.ts'
import { shippingOptionSchema } from '#node/shop/quotes/shipping.ts'
import type { UserId } from '#util/ids.ts'
import { currencySchema } from '#util/money.ts'
import { parse, textSchema } from './content.ts'
import { functionSchema, withDeadline } from './routes.ts'
import type { Scope } from './scope.ts'
import { createPricedShop, findShopper, toLines } from './shop.ts'
import { declareTexts, translateForShopper } from './texts.ts'

const hookTimeoutMs = 3_000

const { shape } = shippingOptionSchema
const optionSchema = z.strictObject({
  // Normalize white space and control characters, so that the name comes back unchanged when the checkout
  // form submits it.
  name: z
    .string()
    .transform((name) => name.replace(/[\s\p{Cc}]+/gu, ' ').trim())
    .pipe(shape.name),
  code: shape.code.unwrap(),
  price: shape.price,
  currency: currencySchema.optional(),
  isPickupPoint: shape.isPickupPoint,
  deliveryDays: shape.deliveryDays.refine((days) => days === null || days.min <= days.max).default(null),
})
const resultSchema = z
  .strictObject({
    shipping: z
      .array(optionSchema)
      .max(offeredOptionsMax)
      .refine((all) => new Set(all.map(({ name }) => name)).size === all.length, 'two options have one name')
      .optional(),
    replacesRates: z.boolean().optional(),
    taxExemption: buyerExemptionSchema.optional(),
    vatIdNotice: textSchema.optional(),
    refusal: textSchema.optional(),
  })
  .refine(
    ({ shipping, replacesRates }) => shipping !== undefined || !replacesRates,
    'replacesRates needs shipping',
  )
  .nullable()
const optionsSchema = z.strictObject({ refusalOnFailure: textSchema.optional() }).default({})

type Question = Omit<QuoteRequest, 'client' | 'shopper' | 'signal'>

function toQuestion(shop: AppContext, name: string, cart: CartView, { contact = {}, metadata }: HookInput) {
  const { company, vatId } = contact
  const { country, region, postalCode, city, address } = getTaxAddress(
    contact,
    shop.node.quotes.requiresShipping(cart),
  )
  const lines = toLines(shop, name, cart.items)
  return {
    lines,
    subtotal: cartTotal(lines),
    currency: shop.node.currency.own().code,
    chargedCurrency: cart.currency,
    address: { country, region, postalCode, city, address, company, vatId },
    fields: readFields(shop, 'checkout', name, metadata),
  } satisfies Question
}

/**
 * Returns a hook's shipping option with its price in the cart's currency.
 * @throws Error if it names a currency that is neither the shop's nor the cart's.
 */
function convertOption({ node }: AppContext, question: Question, given: z.output<typeof optionSchema>) {
  const { currency = question.currency, ...option } = given
  const { chargedCurrency } = question
  if (currency === chargedCurrency) return option
  if (currency !== question.currency)
    throw new Error(`a price in ${currency} can’t be charged in ${chargedCurrency}`)
  return { ...option, price: priceFee(option.price, { currency: node.currency.resolve(chargedCurrency) }) }
}

/**
 * Validates the arguments of `souk.quote`, and returns the slot fills that call the hook at the checkout, and
 * list its refusal for the merchant.
 * @throws Error if the declaration is invalid.
 */
export function toQuoteFills(scope: Scope, hook: QuoteHook, options: unknown): Fill[] {
  parse('quote', functionSchema, hook)
  const { refusalOnFailure } = parse('quote', optionsSchema, options)
  const run = async (
    { shop, context }: AppRequest,
    user: UserId,
    question: Question,
  ): Promise<HookAnswer> => {
    const client = computeClientId(shop.signer, shop.clientIps.of(context))
    const translate = (text: Text | undefined) => text && translateForShopper(shop.i18n, text)
    try {
      const result = await withDeadline(scope, hookTimeoutMs, (signal) =>
        hook(createPricedShop(shop, scope.name), {
          ...question,
          client,
          shopper: () => findShopper(shop, user),
          signal,
        }),
      )
      const {
        shipping: given,
        replacesRates,
        taxExemption,
        vatIdNotice,
        refusal,
      } = parse('its result', resultSchema, result) ?? {}
      const shipping = given?.map((option) => convertOption(shop, question, option))
      const exemption = taxExemption && toOrderExemption(taxExemption)
      return {
        offer: (shipping ?? exemption) && { shipping, replacesRates, exemption },
        vatIdNotice: translate(vatIdNotice),
        refusal: translate(refusal),
      }
    } catch (error) {
      shop.node.extensions.reportFailure(scope.name, 'its quote hook', error)
      // If the hook fails, offer an empty list of shipping options. Returning no offer is not the same: a
      // shop that has no shipping rates of its own would then ship for free.
      return { offer: { shipping: [] }, refusal: translate(refusalOnFailure) }
    }
  }
  /**
   * Caches the hook's results per request. A request prices its cart several times, and must get the same
   * result each time and wait only once.
   */
  const answers = new WeakMap<Context, Map<string, Promise<HookAnswer>>>()
  const asking = quoteHooks.fill({
    ask({ shop, context }, cart, input) {
      const question = toQuestion(shop, scope.name, cart, input)
      return answers
        .getOrInsert(context, new Map())
        .getOrInsertComputed(JSON.stringify(question), () => run({ shop, context }, cart.user, question))
    },
  })
  return [asking, declareTexts([refusalOnFailure ?? []].flat())]
}
