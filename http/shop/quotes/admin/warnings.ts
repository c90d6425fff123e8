/** Finds shipping and tax settings that are valid, but probably not what the merchant intends. */

import type { AppContext } from '#http/core/context.ts'
import { formatMoney } from '#http/core/ui/forms/numbers.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { describeLocationGap } from '#http/shop/quotes/tax-gaps.ts'
import type { CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { otherCountries } from '#node/shop/quotes/places.ts'
import { findShippingRates, type ShippingRate } from '#node/shop/quotes/shipping.ts'
import { foldCase, isCurrent, isLocal, type TaxRate } from '#node/shop/quotes/tax-rate.ts'
import { findOtherMemberState } from '#node/shop/quotes/tax.ts'
import { toSubtotals, toWeights, type Range } from '#node/shop/quotes/validation.ts'
import { ascending } from '#util/comparators.ts'
import { countryName, describeCountries } from './places.ts'

/**
 * Returns the smallest whole number, starting at 0, that none of the ranges covers. Returns Infinity if they
 * cover all numbers.
 */
function findGap(ranges: readonly Range[]): number {
  const sorted = ranges.toSorted(ascending((one) => one[0]))
  return sorted.reduce((next, [least, most]) => (least <= next ? Math.max(next, most + 1) : next), 0)
}

/** Formats grams as kilograms. */
export function formatWeight({ i18n }: AppContext, grams: number): string {
  return `${(grams / 1_000).toLocaleString(i18n.locales)} kg`
}

function describeGap(shop: AppContext, rates: readonly ShippingRate[]): string {
  // Report no gap if `rates` is empty, which means that no rate covers the whole country. The merchant then
  // deliberately ships only to certain regions or postal codes.
  if (rates.length === 0) return ''
  const grams = findGap(rates.map(toWeights))
  const subtotal = findGap(rates.map(toSubtotals))
  if (grams === 0) return t('light orders, or products without a weight')
  if (grams < Infinity) return t('an order just over {weight}', { weight: formatWeight(shop, grams - 1) })
  if (subtotal === 0) return t('small orders')
  return subtotal < Infinity ? t('an order of {amount}', { amount: formatMoney(shop, subtotal) }) : ''
}

/** Returns warnings about orders that no shipping rate covers, and that shoppers therefore can't place. */
export function findShippingWarnings(
  shop: AppContext,
  { country: home, shippingRates }: CheckoutSettings,
): string[] {
  if (home === null || shippingRates.length === 0) return []
  const countries = new Set(shippingRates.flatMap((rate) => rate.countries))
  const gaps = Map.groupBy(countries, (country) =>
    describeGap(shop, findShippingRates(shippingRates, { country })),
  )
  gaps.delete('')
  const warnings = [...gaps].map(([gap, affected]) =>
    t('{countries}: no rate covers {gap}, so it can’t be ordered.', {
      countries: describeCountries(affected, home),
      gap,
    }),
  )
  if (countries.has(home) || countries.has(otherCountries)) return warnings
  return [
    t('{country}, your own country, has no shipping rate, so nobody there can order.', {
      country: countryName(home),
    }),
    ...warnings,
  ]
}

/** Returns warnings about tax settings that probably charge another tax than the merchant intends. */
export function findTaxWarnings({ i18n }: AppContext, settings: CheckoutSettings): string[] {
  const { country: home, taxRates, euVat } = settings
  const whole = taxRates.filter((rate) => isCurrent(rate) && !isLocal(rate))
  const members = whole.filter(
    ({ country, taxClass }) => taxClass === null && findOtherMemberState(settings, country),
  )
  const warnings = [describeLocationGap(settings)].filter((warning) => warning !== '')
  const warn = (rates: readonly TaxRate[], text: string, taxClass = ''): void => {
    const codes = rates.map((rate) => rate.country)
    if (codes.length > 0) warnings.push(t(text, { countries: describeCountries(codes, home), taxClass }))
  }
  if (euVat === 'home')
    warn(members, msg('{countries}: these rates are not used, because you charge your own VAT in the EU.'))
  else {
    const exports = members.filter(({ exemption }) => exemption?.reason === 'export')
    warn(exports, msg('{countries}: a sale to a consumer in the EU is no export, and owes VAT.'))
    const byClass = Map.groupBy(whole, ({ taxClass }) => taxClass && foldCase(taxClass))
    for (const { country, taxClass } of whole) {
      if (country !== home || taxClass === null) continue
      const reduced = new Set(byClass.get(foldCase(taxClass))!.map(({ country }) => country))
      warn(
        members.filter((rate) => !reduced.has(rate.country)),
        msg('{countries}: the class {taxClass} has no rate, so it is taxed at the standard rate.'),
        taxClass,
      )
    }
  }
  const fraction = taxRates.find(({ rate }) => /^0\.[0-2]/.test(rate))
  if (fraction !== undefined)
    warnings.push(
      t('{country} has a rate of only {rate}. Rates are percentages: enter 19 for 19%.', {
        country: describeCountries([fraction.country], home),
        rate: i18n.percent(fraction.rate),
      }),
    )
  return warnings
}
