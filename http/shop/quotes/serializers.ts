import { sumBy } from 'es-toolkit/math'
import type { AppContext } from '#http/core/context.ts'
import { serializeMoney } from '#http/core/routes/money.ts'
import { getReason, type OrderExemption } from '#node/shop/quotes/exemption.ts'
import { listCurrentPromotions, listCurrentSurcharges, type Quote } from '#node/shop/quotes/quote.ts'
import type { ShippingOption } from '#node/shop/quotes/shipping.ts'
import { sumTax, type TaxLine } from '#node/shop/quotes/totals.ts'
import type { Currency } from '#util/currencies.ts'
import type { HookAnswer } from './hooks.ts'

/** A cart's quote with its `hash`, shipping options and problems. */
export type CartQuote = ReturnType<AppContext['node']['quotes']['estimate']> & HookAnswer

/** Serializes the net amount and the tax at each rate. */
function serializeTaxes(taxes: readonly TaxLine[], currency: Currency) {
  return taxes.map(({ rate, net, tax, parts }) => ({
    rate,
    net: serializeMoney(net, currency),
    tax: serializeMoney(tax, currency),
    ...(parts && { parts: parts.map((part) => ({ ...part, tax: serializeMoney(part.tax, currency) })) }),
  }))
}

/** Serializes a shipping method with its price. */
export function serializeShippingOption(option: ShippingOption, currency: Currency) {
  return { ...option, price: serializeMoney(option.price, currency) }
}

/** Serializes an exemption without its proof, which shoppers must not see. */
export function serializeExemption(exemption: OrderExemption) {
  return { reason: getReason(exemption), note: exemption.note }
}

/** Serializes a quote as `totalsFields`. */
export function serializeTotals(quote: Quote, currency: Currency) {
  const { pricesIncludeTax, shippingMethod, taxes, exemption, isHomeTaxDeducted } = quote
  // Sum the shipping amounts instead of using the method's price. After staff have edited an order, it may
  // have been charged for two shipping methods, one of which was credited.
  const price = sumBy(quote.shipping, ({ amount }) => amount)
  const surcharges = listCurrentSurcharges(quote)
  return {
    pricesIncludeTax,
    subtotal: serializeMoney(quote.subtotal, currency),
    discount: serializeMoney(quote.discount, currency),
    discountCode: quote.discountCode?.code ?? null,
    ...(quote.discountCode?.isAutomatic && { isDiscountAutomatic: true as const }),
    ...(quote.promotions && {
      promotions: listCurrentPromotions(quote).map(({ code, title, type, amount }) => ({
        code,
        title,
        type,
        amount: serializeMoney(amount, currency),
      })),
    }),
    shipping: shippingMethod && serializeShippingOption({ ...shippingMethod, price }, currency),
    ...(surcharges.length > 0 && {
      shippingSurcharges: surcharges.map((one) => ({ ...one, amount: serializeMoney(one.amount, currency) })),
    }),
    taxes: serializeTaxes(taxes, currency),
    tax: serializeMoney(sumTax(taxes), currency),
    ...(exemption && { exemption: serializeExemption(exemption) }),
    ...(isHomeTaxDeducted && { isHomeTaxDeducted }),
    total: serializeMoney(quote.total, currency),
  }
}

/**
 * Serializes a cart's quote: the totals, and the `hash` that a client sends with the order to confirm these
 * items and this total.
 */
export function serializeCartQuote(
  { quote, missingForFreeShipping: missing, hash }: CartQuote,
  currency: Currency,
) {
  const missingForFreeShipping = missing === null ? null : serializeMoney(missing, currency)
  return Object.assign(serializeTotals(quote, currency), { missingForFreeShipping, hash })
}
