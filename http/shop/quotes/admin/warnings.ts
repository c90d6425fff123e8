/** Finds valid settings that a merchant probably does not mean. */

import { html } from 'hono/html'
import {
  findShippingRates,
  listShippingCountries,
  otherCountries,
  type CheckoutSettings,
  type ShippingRate,
} from '../../../../node/shop/quotes/checkout-settings.ts'
import { toSubtotals, toWeights, type Range } from '../../../../node/shop/quotes/validation.ts'
import type { AppContext } from '../../../core/context.ts'
import { formatMoney } from '../../../core/ui/forms/numbers.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { describeCountries, englishName } from './places.ts'

/** Returns the smallest number from 0 that no range covers, or Infinity. */
function findGap(ranges: readonly Range[]): number {
  const sorted = ranges.toSorted((one, other) => one[0] - other[0])
  return sorted.reduce((next, [least, most]) => (least <= next ? Math.max(next, most + 1) : next), 0)
}

/** Formats grams as kilograms. */
export function formatWeight({ i18n }: AppContext, grams: number): string {
  return `${(grams / 1_000).toLocaleString(i18n.locales)} kg`
}

function describeGap(shop: AppContext, rates: readonly ShippingRate[]): string {
  const [grams, subtotal] = [findGap(rates.map(toWeights)), findGap(rates.map(toSubtotals))]
  if (grams === 0) return 'light orders, or products without a weight'
  if (grams < Infinity) return `an order just over ${formatWeight(shop, grams - 1)}`
  if (subtotal === 0) return 'small orders'
  return subtotal < Infinity ? `an order of ${formatMoney(shop, subtotal)}` : ''
}

/** Returns the orders that shoppers can't place for lack of a shipping rate. */
export function findShippingWarnings(
  shop: AppContext,
  { country: home, shippingRates }: CheckoutSettings,
): string[] {
  if (home === null || shippingRates.length === 0) return []
  const countries = new Set(shippingRates.flatMap((rate) => rate.countries))
  const gaps = Map.groupBy(countries, (country) =>
    describeGap(shop, findShippingRates(shippingRates, country)),
  )
  gaps.delete('')
  const warnings = [...gaps].map(
    ([gap, affected]) =>
      `${describeCountries(affected, home)}: no rate covers ${gap}, so it can’t be ordered.`,
  )
  if (countries.has(home) || countries.has(otherCountries)) return warnings
  return [
    `${englishName(home)}, your own country, has no shipping rate, so nobody there can order.`,
    ...warnings,
  ]
}

/** Returns where orders get no tax, or too little. */
export function findTaxWarnings({ i18n }: AppContext, settings: CheckoutSettings): string[] {
  const { country: home, taxRates, shippingRates } = settings
  if (home === null) return []
  const standard = new Set(taxRates.filter(({ taxClass }) => taxClass === null).map(({ country }) => country))
  const named = shippingRates.flatMap(({ countries }) => countries)
  const shipped = listShippingCountries(settings) ?? [...named, otherCountries]
  const abroad = new Set([...shipped, ...taxRates.map(({ country }) => country)]).difference(standard)
  abroad.delete(home)
  const fraction = taxRates.find(({ rate }) => /^0\.[0-2]/.test(rate))
  const warnings: string[] = []
  if (!standard.has(home))
    warnings.push(
      `${englishName(home)}, your own country, has no standard tax rate, so orders there are not taxed.`,
    )
  if (abroad.size > 0 && taxRates.length > 0)
    warnings.push(
      `${describeCountries([...abroad], home)}: no standard tax rate, so orders shipped there are not taxed. Check whether you owe tax there.`,
    )
  if (fraction !== undefined)
    warnings.push(
      `${englishName(fraction.country)} has a rate of only ${i18n.percent(fraction.rate)}. Rates are percentages: enter 19 for 19%.`,
    )
  return warnings
}

/** Renders warnings, or nothing if there are none. */
export function warningsHtml(warnings: readonly string[]): Html[] {
  return warnings.map((text) => html`<p class="notice warning">${text}</p>`)
}
