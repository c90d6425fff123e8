/** What a product's page says about the places to which its shipping class can't go. */

import type { SharedContext } from '#http/core/context.ts'
import { countryName } from '#http/shop/addresses/countries.ts'
import { quoteHooks } from '#http/shop/quotes/hooks.ts'
import { getShippingClass, type Variant } from '#node/shop/catalog/variant.ts'
import { isDelivery } from '#node/shop/quotes/method-filters.ts'
import { otherCountries } from '#node/shop/quotes/places.ts'

/** With more excluded countries than this, the page names those that are left, if they are fewer. */
const namedMax = 10

/**
 * Divides the countries that the shop delivers to into those that a variant's class can reach, in any part,
 * and the others. Either list may have `*`.
 */
function findReach(shop: SharedContext, variant: Variant): { reached: string[]; excluded: string[] } {
  const rates = shop.node.quotes.checkoutSettings.shippingRates.filter(isDelivery)
  const id = getShippingClass(variant)
  const routes = shop.node.shippingClasses.all.classes.find((one) => one.id === id)?.routes ?? []
  const served = new Set(rates.flatMap(({ countries }) => countries))
  const isExtended = quoteHooks.list(shop).length > 0
  const reached = new Set(
    routes.flatMap(({ method, countries }) => {
      const tiers = rates.filter(({ name }) => name === method)
      if (tiers.length === 0 && isExtended) return countries
      const listed = new Set(tiers.flatMap((tier) => tier.countries))
      return countries.filter((one) => listed.has(one) || (listed.has(otherCountries) && !served.has(one)))
    }),
  )
  return { reached: [...reached], excluded: [...served.difference(reached)] }
}

/** Returns the text that a variant with a class is for pickup only, at home or everywhere, or else ''. */
export function describePickupOnly(shop: SharedContext, variant: Variant): string {
  const { i18n, node } = shop
  const { country, shippingRates } = node.quotes.checkoutSettings
  if (country === null || shippingRates.every(isDelivery)) return ''
  const { reached, excluded } = findReach(shop, variant)
  const text = i18n.t('product.pickupOnly')
  if (reached.length === 0) return text
  return excluded.includes(country)
    ? i18n.t('product.inCountry', { text, country: countryName(i18n, country) })
    : ''
}

/** Returns the texts that say where a variant with a class can't be shipped. */
export function listLimits(shop: SharedContext, variant: Variant): string[] {
  const { i18n } = shop
  const { reached, excluded } = findReach(shop, variant)
  const pickup = describePickupOnly(shop, variant)
  if (reached.length === 0) return [pickup || i18n.t('product.notShipped')]
  const name = (codes: string[]) => ({
    countries: codes
      .map((code) => countryName(i18n, code))
      .sort(new Intl.Collator(i18n.locales).compare)
      .join(', '),
  })
  const isShorter = excluded.length > namedMax && reached.length < excluded.length
  const namesReached = excluded.includes(otherCountries) || (isShorter && !reached.includes(otherCountries))
  const limit = namesReached
    ? i18n.t('product.shipsOnlyTo', name(reached))
    : i18n.t('product.shipsNotTo', name(excluded))
  return [pickup, excluded.length > 0 ? limit : ''].filter(Boolean)
}
