/** Chooses the tax rates for a destination. */

import { isInEuropeanUnion } from '#util/european-union.ts'
import { ascending } from '#util/lists.ts'
import { getHome, type CheckoutSettings } from './checkout-settings.ts'
import type { Exemption } from './exemption.ts'
import { listPostalPrefixes, otherCountries, rankPlace, type Destination } from './places.ts'
import { findPostalRates } from './postal-rates.ts'
import { foldCity, isCurrent, isLocal, type TaxRate } from './tax-rate.ts'

/** The checkout settings with the imported table of `postal-rates.ts`. */
export type TaxRules = { readonly settings: CheckoutSettings; readonly postalRates: string }

/** The tax at a destination. */
export type DestinationTax = {
  /** The country whose tax it is. */
  readonly country: string | null
  /**
   * The rate of each tax class that has one. Null is the standard class, whose rate the others fall back to.
   */
  readonly rates: ReadonlyMap<string | null, TaxRate>
}

const ratesByCountry = new WeakMap<CheckoutSettings, Map<string, TaxRate[]>>()

/** Returns the settings' current rates of a country. */
export function listCountryRates(
  settings: CheckoutSettings,
  country: string | undefined,
): readonly TaxRate[] {
  const groups = ratesByCountry.getOrInsertComputed(settings, () =>
    Map.groupBy(settings.taxRates.filter(isCurrent), (rate) => rate.country),
  )
  return groups.get(country ?? '') ?? []
}

/**
 * Returns the most specific rate of each class in a country. A place at 0% is exempt from the classes' rates
 * for larger places.
 */
function matchRates(rules: TaxRules, country: string | undefined, destination: Destination) {
  const { settings, postalRates } = rules
  const prefixes = listPostalPrefixes(destination)
  const city = foldCity(destination.city)
  const imported =
    postalRates === '' ? [] : prefixes.flatMap((one) => findPostalRates(postalRates, `${country}${one}\t`))
  const rank = (rate: TaxRate): number => {
    const isInCity = rate.city !== undefined && foldCity(rate.city) === city
    if (rate.region !== null && rate.region !== destination.region) return -1
    if (rate.postalPrefix !== null && !prefixes.includes(rate.postalPrefix)) return -1
    if (rate.postalPrefix === null && rate.city !== undefined && !isInCity) return -1
    // A city ranks above a region, and below a whole postal code.
    return rankPlace(rate.region, rate.postalPrefix) * 4 + (isInCity ? 6 : Number(rate.city === undefined))
  }
  // Of two rates for one place, the merchant's own comes later, and so replaces the imported one.
  const matching = [...imported.toReversed(), ...listCountryRates(settings, country)]
    .map((rate) => ({ rate, rank: rank(rate) }))
    .filter((match) => match.rank >= 0)
    .sort(ascending(({ rank }) => rank))
  const standard = matching.findLast(({ rate }) => rate.taxClass === null)
  const rankMin = standard?.rate.rate === '0' ? standard.rank : 0
  return new Map(matching.filter((match) => match.rank >= rankMin).map(({ rate }) => [rate.taxClass, rate]))
}

/**
 * Returns the member state whose VAT a shop in another one must consider. Without a rate, Monaco counts as
 * France (Directive 2006/112, article 7).
 */
export function findOtherMemberState(settings: CheckoutSettings, country: string | undefined): string | null {
  const member =
    country === 'MC' && listCountryRates(settings, country).length === 0 ? 'FR' : (country ?? null)
  const isWithinUnion = isInEuropeanUnion(settings.country) && isInEuropeanUnion(member)
  return isWithinUnion && country !== settings.country ? member : null
}

/**
 * Returns the tax at a destination. Within the EU, the shop's own rates apply if the merchant chose them, and
 * wherever a member state has none (Directive 2006/112, article 59c). A territory with a rate of 0, such as
 * the Canary Islands, stays exempt.
 */
export function findTax(rules: TaxRules, destination: Destination): DestinationTax {
  const { settings } = rules
  const member = findOtherMemberState(settings, destination.country)
  // The postal codes of Monaco are not places in France.
  const place = member === null || member === destination.country ? destination : {}
  const country = member ?? destination.country
  const own = matchRates(rules, country, place)
  const standard = own.get(null)
  const isTerritory = standard?.rate === '0' && isLocal(standard)
  if (member !== null && !isTerritory && (standard === undefined || settings.euVat === 'home'))
    return findTax(rules, getHome(settings))
  if (standard !== undefined || country === undefined) return { country: country ?? null, rates: own }
  // The Isle of Man and the United Kingdom are one territory for VAT (Isle of Man Act 1979, section 6).
  const british = country === 'IM' ? matchRates(rules, 'GB', place) : null
  if (british?.has(null) === true) return { country: 'GB', rates: new Map([...british, ...own]) }
  const others = matchRates(rules, otherCountries, {})
  const isHomeExport = country === settings.country && others.get(null)?.exemption?.reason === 'export'
  return { country, rates: isHomeExport ? own : new Map([...others, ...own]) }
}

/** Returns the rate of a tax class, or else the standard rate. */
export function findClassRate({ rates }: DestinationTax, taxClass: string | null): TaxRate | undefined {
  return rates.get(taxClass) ?? rates.get(null)
}

/** Returns the tax of an exempt buyer: none, and prices that include the shop's own tax lose it. */
export function toExempt({ country }: DestinationTax, exemption: Exemption): DestinationTax {
  const place = { country: country ?? otherCountries, region: null, postalPrefix: null, taxClass: null }
  const rate: TaxRate = { ...place, rate: '0', shipping: 'untaxed', exemption, deductsHomeTax: true }
  return { country, rates: new Map([[null, rate]]) }
}
