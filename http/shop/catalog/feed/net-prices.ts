/** Google forbids prices with tax in the US and Canada, and compares a feed's price with the page's and the checkout's. */

import type { AppContext } from '#http/core/context.ts'
import { addsTax, expectsNetPrices } from '#http/shop/catalog/shown-prices.ts'
import { listShippingCountries } from '#node/shop/quotes/checkout-settings.ts'
import { findTax } from '#node/shop/quotes/tax.ts'

const netCountries: Readonly<Record<string, string>> = { USD: 'US', CAD: 'CA' }

/**
 * Returns whether a currency is that of the US or Canada, the shop sells there, and its pages show another price
 * than a shopper there pays before tax.
 */
function showsTaxedPrices({ node }: AppContext, currency: string): boolean {
  const country = netCountries[currency]
  const settings = node.quotes.checkoutSettings
  if (country === undefined || listShippingCountries(settings)?.includes(country) === false) return false
  const hasHomeTax = node.quotes.homeTaxRate(null) !== '0'
  if (!settings.pricesIncludeTax) return addsTax(node) && hasHomeTax
  if (settings.taxRates.some((one) => one.country === country && one.rate !== '0')) return true
  const { rate = '0', deductsHomeTax } = findTax(node.quotes.taxRules(), { country }).rates.get(null) ?? {}
  return rate !== '0' || (deductsHomeTax === true && hasHomeTax)
}

/** Returns the country in which Google must not use the feed in a currency, because its prices include tax. */
export function findExcludedCountry(shop: AppContext, currency: string): string | undefined {
  return showsTaxedPrices(shop, currency) ? netCountries[currency] : undefined
}

/**
 * Returns the currencies that have a feed. A feed with an excluded country is offered only if it serves another:
 * the shop's own currency serves the shop's country, if Google takes prices with tax there.
 */
export function listFeedCurrencies(shop: AppContext): string[] {
  const { currency, quotes } = shop.node
  const servesHome = (code: string): boolean =>
    code === currency.get().code && !expectsNetPrices(quotes.checkoutSettings.country)
  return currency.listOffered().filter((code) => servesHome(code) || !showsTaxedPrices(shop, code))
}
