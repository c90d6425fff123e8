/**
 * Finds the tax gaps: countries that the shop sells to, but for which the merchant has set neither a tax rate
 * nor a reason for charging no tax.
 */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { textLink, warningNotice } from '#http/core/ui/components.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { listRegions } from '#http/shop/addresses/regions.ts'
import { getHome, type CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { otherCountries, type Destination } from '#node/shop/quotes/places.ts'
import { findOtherMemberState, findTax, listCountryRates } from '#node/shop/quotes/tax.ts'
import { countryCodes } from '#util/countries.ts'
import { describeCountries } from './admin/places.ts'

/** The places for which the merchant has yet to set the tax. */
export type TaxGaps = {
  /**
   * Whether the shop ships to other member states of the EU, and the merchant has not said whose VAT applies
   * there.
   */
  readonly isEuOpen: boolean
  /**
   * The countries in which some place has neither a tax rate nor a reason for charging no tax. The entry
   * `otherCountries` stands for the rest of the world.
   */
  readonly countries: readonly string[]
  /**
   * A sentence that explains why the gaps include places that the shop does not ship to, or '' if they don't.
   */
  readonly note: string
}

type Gaps = Omit<TaxGaps, 'note'>

const gapsOfDeliveries = new WeakMap<CheckoutSettings, Gaps>()
const gapsOfWorld = new WeakMap<CheckoutSettings, Gaps>()

/**
 * Returns the regions of a country from which orders can come. If the country's tax doesn't depend on the
 * region, the list has at most one entry, `undefined`, which stands for the whole country.
 */
function listServedRegions(
  settings: CheckoutSettings,
  country: string,
  isWorldwide: boolean,
): (string | undefined)[] {
  const hasRegionalTax = listCountryRates(settings, country).some(({ region }) => region !== null)
  const regions = hasRegionalTax ? listRegions(country).map((region) => region.code) : [undefined]
  if (isWorldwide || settings.shippingRates.length === 0) return regions
  const deliveries = settings.shippingRates.filter(({ pickup }) => pickup === undefined)
  const named = deliveries.filter(({ countries }) => countries.includes(country))
  const isHere = (place: { country: string }): boolean => place.country === country
  const rates = named.some(({ only = [] }) => !only.some(isHere))
    ? named
    : [...named, ...deliveries.filter(({ countries }) => countries.includes(otherCountries))]
  return regions.filter((region) =>
    rates.some(({ only = [], except = [] }) => {
      const within = only.filter(isHere)
      const isLeftOut = except
        .filter(isHere)
        .some((place) => place.postalCodes === null && (place.region ?? region) === region)
      const isWithin = within.some((place) => region === undefined || (place.region ?? region) === region)
      return !isLeftOut && (within.length === 0 || isWithin)
    }),
  )
}

function findGaps(settings: CheckoutSettings, isWorldwide: boolean): Gaps {
  // Look up rates without the imported table of rates by postal code. That table lacks any postal codes that
  // were introduced after the import, so it never counts as covering a whole country.
  const rules = { settings, postalRates: '' }
  const findStandard = (place: Destination) => findTax(rules, place).rates.get(null)
  const isDecided = (place: Destination): boolean => {
    const standard = findStandard(place)
    return standard !== undefined && (standard.rate !== '0' || standard.exemption !== undefined)
  }
  const isHomeExempt = findStandard(getHome(settings))?.exemption !== undefined
  const open = new Set<string>(isDecided(getHome(settings)) ? [] : [settings.country ?? otherCountries])
  const named = new Set([...settings.shippingRates.flatMap(({ countries }) => countries), settings.country])
  let isEuOpen = false
  for (const country of countryCodes) {
    const places = listServedRegions(settings, country, isWorldwide).map((region) => ({ country, region }))
    const member = findOtherMemberState(settings, country)
    const lacksOwnRate = member !== null && findTax(rules, { country }).country !== member
    if (places.length > 0 && lacksOwnRate) {
      if (settings.euVat === 'destination') open.add(member)
      isEuOpen ||= settings.euVat === null && !isHomeExempt
    } else if (!places.every(isDecided)) {
      const isOwn = named.has(country) || listCountryRates(settings, country).length > 0
      open.add(isOwn || settings.postalRates?.countries.includes(country) === true ? country : otherCountries)
    }
  }
  return { isEuOpen, countries: [...open] }
}

/** Returns the places that the shop sells to, but for which the merchant has not set the tax. */
export function findTaxGaps({ node }: AppContext): TaxGaps {
  const settings = node.quotes.checkoutSettings
  const shipped = gapsOfDeliveries.getOrInsertComputed(settings, () => findGaps(settings, false))
  if (!node.quotes.sellsWithoutShipping()) return { ...shipped, note: '' }
  const all = gapsOfWorld.getOrInsertComputed(settings, () => findGaps(settings, true))
  const isWider = all.isEuOpen !== shipped.isEuOpen || all.countries.length > shipped.countries.length
  return { ...all, note: isWider ? t('Items that need no shipping can be ordered from any country.') : '' }
}

/**
 * Returns a warning if the shop offers pickup, but its location lacks the region or postal code that the tax
 * depends on. Otherwise returns ''.
 */
export function describeLocationGap(settings: CheckoutSettings): string {
  const { country, region, postalCode, postalRates, shippingRates } = settings
  if (country === null || shippingRates.every(({ pickup }) => pickup === undefined)) return ''
  const lacksRegion =
    region === null && listCountryRates(settings, country).some((rate) => rate.region !== null)
  const lacksPostalCode = postalCode === null && postalRates?.countries.includes(country) === true
  if (!lacksRegion && !lacksPostalCode) return ''
  return t(
    'Pickups are taxed at your location, so enter its {missing, select, region {state or province} postalCode {postal code} other {state or province and postal code}} under Settings → Checkout.',
    { missing: lacksRegion ? (lacksPostalCode ? 'both' : 'region') : 'postalCode' },
  )
}

/** Returns a few sentences that tell the merchant which tax settings are missing, or null if none are. */
export function describeTaxGaps(shop: AppContext): string | null {
  const settings = shop.node.quotes.checkoutSettings
  if (settings.country === null) return t('Choose your shop’s country, and then its tax rates.')
  const { isEuOpen, countries, note } = findTaxGaps(shop)
  const partial = countries.filter((country) => listCountryRates(settings, country).length > 0)
  const texts = [
    note,
    countries.length > 0 &&
      t('{countries}: enter a tax rate, or say why you charge no tax.', {
        countries: describeCountries(countries, settings.country),
      }),
    partial.length > 0 &&
      t('Your rates for {countries} don’t cover the whole country.', {
        countries: describeCountries(partial, settings.country),
      }),
    isEuOpen && t('Choose which VAT your customers in other EU countries pay.'),
    describeLocationGap(settings),
  ]
  return texts.filter(Boolean).join(' ') || null
}

/**
 * Renders a warning about missing tax settings, with a link to them. Renders nothing if none are missing, or
 * if the shop has no country yet.
 */
export function taxGapsNotice(shop: AppContext): Html | '' {
  const text = shop.node.quotes.checkoutSettings.country === null ? null : describeTaxGaps(shop)
  if (text === null) return ''
  return warningNotice(
    html`${t('Orders may get the wrong tax.')} ${text} ${textLink('/admin/tax', t('Set tax rates'))}`,
  )
}
