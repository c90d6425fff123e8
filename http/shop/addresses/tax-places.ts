/** Checks the places in the checkout settings against the address rules, because a rate that no address matches is never charged. */

import type { CheckoutSettings, TaxRate } from '../../../node/shop/quotes/checkout-settings.ts'
import { findSettingsErrors, normalizeSettings } from '../../../node/shop/quotes/validation.ts'
import { isCountry } from '../../../node/util/countries.ts'
import { requireValid, type FieldError } from '../../../node/util/field-errors.ts'
import { findRegion, listRegions } from './regions.ts'
import { getAddressRules } from './rules.ts'

type Place = Pick<CheckoutSettings, 'country' | 'region'>

function withRegionCode<Located extends Place>(place: Located): Located {
  const { country, region } = place
  if (country === null || region === null) return place
  return { ...place, region: findRegion(country, region)?.code ?? region }
}

function* checkRegion(prefix: string, { country, region }: Place): Generator<FieldError> {
  if (region === null || country === null || !isCountry(country) || findRegion(country, region) !== null)
    return
  const message =
    listRegions(country).length === 0
      ? `addresses in ${country} have no list of regions; leave it empty`
      : `${region.slice(0, 100)} is not a region of ${country}`
  yield { path: `${prefix}region`, message }
}

function* checkPostalPrefix(prefix: string, { country, postalPrefix }: TaxRate): Generator<FieldError> {
  if (postalPrefix === null || !isCountry(country)) return
  const path = `${prefix}postalPrefix`
  const rules = getAddressRules(country).postalCode
  if (rules === null) yield { path, message: `addresses in ${country} have no postal code` }
  else if (/[A-Z]/.test(postalPrefix) && !/[A-Z]/.test(rules.pattern))
    yield { path, message: `postal codes in ${country} have only digits` }
}

/**
 * Returns typed settings as they are stored, with each region as its code.
 * @throws `invalid-request` with `errors` by field
 */
export function prepareSettings(typed: CheckoutSettings): CheckoutSettings {
  const normalized = withRegionCode(normalizeSettings(typed))
  const settings = { ...normalized, taxRates: normalized.taxRates.map(withRegionCode) }
  requireValid([
    ...findSettingsErrors(settings),
    ...checkRegion('', settings),
    ...settings.taxRates.flatMap((rate, index) => [
      ...checkRegion(`taxRates.${index}.`, rate),
      ...checkPostalPrefix(`taxRates.${index}.`, rate),
    ]),
  ])
  return settings
}
