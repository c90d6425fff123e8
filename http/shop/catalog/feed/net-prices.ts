/** Google forbids prices with tax in the US and Canada, and compares a feed's price with the page's and the checkout's. */

import type { AppContext } from '#http/core/context.ts'
import { addsTax } from '#http/shop/catalog/shown-prices.ts'
import { listShippingCountries } from '#node/shop/quotes/checkout-settings.ts'
import { findTax } from '#node/shop/quotes/tax.ts'

const netCountries: Readonly<Record<string, string>> = { USD: 'US', CAD: 'CA' }

/**
 * Returns whether a currency is that of the US or Canada, the shop sells there, and its pages show another price
 * than a shopper there pays before tax.
 */
export function showsTaxedPrices({ node }: AppContext, currency: string): boolean {
  const country = netCountries[currency]
  const settings = node.quotes.checkoutSettings
  if (country === undefined || listShippingCountries(settings)?.includes(country) === false) return false
  const hasHomeTax = node.quotes.homeTaxRate(null) !== '0'
  if (!settings.pricesIncludeTax) return addsTax(node) && hasHomeTax
  const { rate = '0', deductsHomeTax } = findTax(node.quotes.taxRules(), { country }).rates.get(null) ?? {}
  return rate !== '0' || (deductsHomeTax === true && hasHomeTax)
}

/** Returns the currencies that have a feed. The shop's own always has, because it serves the shop's country too. */
export function listFeedCurrencies(shop: AppContext): string[] {
  const { currency } = shop.node
  return currency
    .listOffered()
    .filter((code) => code === currency.get().code || !showsTaxedPrices(shop, code))
}
