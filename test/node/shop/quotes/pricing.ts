import type { AppliedDiscount } from '#node/shop/discounts/discount.ts'
import { initialCheckoutSettings, type CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { quote, type QuoteChoices, type QuoteLine } from '#node/shop/quotes/quote.ts'

/** Returns one shipped unit of the standard class, unless `more` says otherwise. */
export function line(unitPrice: number, more: Partial<QuoteLine> = {}): QuoteLine {
  return {
    unitPrice,
    quantity: 1,
    weightGrams: null,
    requiresShipping: true,
    taxable: true,
    taxClass: null,
    ...more,
  }
}

/** Prices lines in a shop in the United States, unless `settings` say otherwise. */
export function price(
  settings: Partial<CheckoutSettings>,
  lines: QuoteLine[],
  choices: QuoteChoices = {},
  postalRates = '',
) {
  return quote(lines, choices, {
    settings: { ...initialCheckoutSettings, country: 'US', ...settings },
    postalRates,
  })
}

/** Returns a code with this value. */
export const code = (value: AppliedDiscount['value']): AppliedDiscount => ({ id: 1, code: 'CODE', value })
