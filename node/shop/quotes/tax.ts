/** Chooses the tax rates for a destination. */

import { ascending } from '#util/comparators.ts'
import { getHome, type CheckoutSettings } from './checkout-settings.ts'
import { isInEuropeanUnion } from './european-union.ts'
import type { Exemption } from './exemption.ts'
import { listPostalPrefixes, otherCountries, rankPlace, type Destination } from './places.ts'
import { findPostalRates } from './postal-rates.ts'
import { findTaxClass, foldCity, isCurrent, isLocal, type TaxRate } from './tax-rate.ts'
import { crossesCustoms, findState, findTerritory, northernIreland } from './vat-area.ts'

/** The checkout settings with the imported table of `postal-rates.ts`, and the `amountStep` of new orders. */
export type TaxRules = {
  readonly settings: CheckoutSettings
  readonly postalRates: string
  readonly amountStep?: number | undefined
  /** Returns whether a parcel of this value, in the order's currency, is above a country's `TaxLimit`. */
  readonly exceedsLimit?: (taxCountry: string | undefined, value: number) => boolean
}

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
 * Returns the most specific rate of each tax class at a destination. If the destination's standard rate is
 * 0%, all less specific rates are ignored, whatever their class. For example, a tax-free island does not get
 * its country's reduced rate.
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
    // Rank the rate by how specific its place is. A matching city ranks above a region, and below a whole
    // postal code.
    return rankPlace(rate.region, rate.postalPrefix) * 4 + (isInCity ? 6 : Number(rate.city === undefined))
  }
  // List the imported rates first. The last of equally ranked rates wins, so the merchant's own rate
  // overrides an imported rate for the same place.
  const matching = [...imported.toReversed(), ...listCountryRates(settings, country)]
    .map((rate) => ({ rate, rank: rank(rate) }))
    .filter((match) => match.rank >= 0)
    .sort(ascending(({ rank }) => rank))
  const standard = matching.findLast(({ rate }) => rate.taxClass === null)
  const rankMin = standard?.rate.rate === '0' ? standard.rank : 0
  return new Map(matching.filter((match) => match.rank >= rankMin).map(({ rate }) => [rate.taxClass, rate]))
}

function isInVatArea(settings: CheckoutSettings): boolean {
  return isInEuropeanUnion(settings.country) && findTerritory(getHome(settings)) === undefined
}

/**
 * If the shop is in the EU and `country` is another member state, returns that state, and otherwise null.
 * Monaco counts as France, unless it has a rate of its own (Directive 2006/112, article 7).
 */
export function findOtherMemberState(settings: CheckoutSettings, country: string | undefined): string | null {
  const member =
    country === 'MC' && listCountryRates(settings, country).length === 0 ? 'FR' : (country ?? null)
  const isWithinUnion = isInVatArea(settings) && isInEuropeanUnion(member)
  return isWithinUnion && country !== settings.country ? member : null
}

/**
 * Returns the tax that the merchant's rates give a destination. In another EU member state, the shop's home
 * rates apply if the merchant chose `euVat: 'home'`, or has no rate for that state (Directive 2006/112, article
 * 59c). A part of a state keeps its own rate if that is 0, or if it lies outside the VAT area.
 */
function findRatedTax(rules: TaxRules, destination: Destination, isShipped: boolean): DestinationTax {
  const { settings } = rules
  const isNorthernIrish = isShipped && isInVatArea(settings) && findState(destination) === northernIreland
  const member = isNorthernIrish ? 'GB' : findOtherMemberState(settings, destination.country)
  // If Monaco is taxed as France, ignore the destination's region and postal code, so that they can't match a
  // local French rate.
  const place = member === null || member === destination.country ? destination : {}
  const country = member ?? destination.country
  const own = matchRates(rules, country, place)
  const standard = own.get(null)
  const isApart = standard && isLocal(standard) && (standard.rate === '0' || findTerritory(destination))
  // A British rate of 0 is for exports, and goods for Northern Ireland are none.
  const lacksRate = standard === undefined || (isNorthernIrish && standard.rate === '0')
  if (member !== null && !isApart && (lacksRate || settings.euVat === 'home'))
    return findTax(rules, getHome(settings))
  if (standard !== undefined || country === undefined) return { country: country ?? null, rates: own }
  // The Isle of Man and the United Kingdom are one territory for VAT (Isle of Man Act 1979, section 6).
  const british = country === 'IM' ? matchRates(rules, 'GB', place) : null
  if (british?.has(null)) return { country: 'GB', rates: new Map([...british, ...own]) }
  const others = matchRates(rules, otherCountries, {})
  const isHomeExport = country === settings.country && others.get(null)?.exemption?.reason === 'export'
  return { country, rates: isHomeExport ? own : new Map([...others, ...own]) }
}

/** The reason for no tax on goods that leave the shop's VAT area. */
export const exportExemption: Exemption = { reason: 'export', note: '' }

/**
 * Returns the tax at a destination, for goods or else for services. A member state's VAT ends at a territory
 * outside the VAT area, such as the Canary Islands, unless the shop is there or has a rate for that very place.
 */
export function findTax(rules: TaxRules, destination: Destination, isShipped = true): DestinationTax {
  const tax = findRatedTax(rules, destination, isShipped)
  const standard = tax.rates.get(null)
  if (standard === undefined || standard.rate === '0' || findTerritory(destination) === undefined) return tax
  const isOwnRate = standard.country === destination.country && isLocal(standard)
  if (isOwnRate || !crossesCustoms(getHome(rules.settings), destination)) return tax
  return toExempt({ ...tax, country: destination.country! }, exportExemption, false)
}

/** Returns the rate of a tax class, whatever its case, or else the standard rate. */
export function findClassRate({ rates }: DestinationTax, taxClass: string | null): TaxRate | undefined {
  if (taxClass === null || rates.has(taxClass)) return rates.get(taxClass)
  return rates.get(findTaxClass(rates, taxClass) ?? null)
}

/**
 * Returns the tax for an exempt order: a rate of 0. If prices include tax, the shop's own tax is deducted
 * from them, unless `deductsHomeTax` is false.
 */
export function toExempt(
  { country }: DestinationTax,
  exemption: Exemption,
  deductsHomeTax = true,
): DestinationTax {
  const place = { country: country ?? otherCountries, region: null, postalPrefix: null, taxClass: null }
  const rate: TaxRate = { ...place, rate: '0', shipping: 'untaxed', exemption, deductsHomeTax }
  return { country, rates: new Map([[null, rate]]) }
}
