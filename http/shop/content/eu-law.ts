/** Decides which shoppers get the phrases and functions that the consumer law of the EU prescribes. */

import type { Contact } from '#crdt/order-details.ts'
import type { SharedContext } from '#http/core/context.ts'
import { getCurrency } from '#http/core/currencies.ts'
import { likelyCountry } from '#http/shop/addresses/countries.ts'
import { eeaCountries, eeaCurrencies } from '#node/shop/quotes/european-union.ts'

/**
 * Returns whether the consumer law of the EU, which holds in the whole EEA, concerns a shopper. `contact` is
 * that of the shopper's checkout or order.
 *
 * The law concerns every shopper of a shop that aims at the EEA, and every shopper with an address there. Without
 * an address, a shop that merely ships everywhere goes by the page: the language or the currency of an EEA
 * country addresses shoppers there. So `fr` counts, and `fr-CA` does not.
 */
export function isUnderEuLaw(shop: SharedContext, contact?: Contact): boolean {
  const reach = shop.node.content.eeaReach
  if (reach === 'aimed') return true
  const countries = [contact?.country, contact?.billingAddress?.country].filter((one) => one !== undefined)
  if (countries.length > 0) return countries.some((country) => eeaCountries.has(country))
  if (reach === 'none') return false
  return eeaCountries.has(likelyCountry(shop.i18n)) || eeaCurrencies.has(getCurrency(shop).code)
}
