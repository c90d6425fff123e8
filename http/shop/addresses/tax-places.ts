/**
 * Validates the countries, regions and postal codes in the checkout settings against the address rules. A tax
 * or shipping rate for a place that no address can match would silently never be charged.
 */

import type { CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { compactPostalCode, postcodeCountries, rangeMark } from '#node/shop/quotes/places.ts'
import { listRateClasses, respellClasses, type TaxRate } from '#node/shop/quotes/tax-rate.ts'
import { findSettingsErrors, normalizeSettings } from '#node/shop/quotes/validation.ts'
import { isCountry } from '#util/countries.ts'
import { requireValid, type FieldError } from '#util/field-errors.ts'
import { withValues, type Message } from '#util/message.ts'
import { fiveDigitCountries, normalizePostalCode } from './postal-codes.ts'
import { findRegion, listRegions } from './regions.ts'
import { getAddressRules } from './rules.ts'

type Place = Pick<CheckoutSettings, 'country' | 'region'>

/**
 * Returns `place` with its region's name replaced by the region's code, such as `NY` for "New York". An
 * unknown region is left unchanged.
 */
export function withRegionCode<Located extends Place>(place: Located): Located {
  const { country, region } = place
  if (country === null || region === null) return place
  return { ...place, region: findRegion(country, region)?.code ?? region }
}

function* checkRegion(prefix: string, { country, region }: Place): Generator<FieldError> {
  if (region === null || country === null || !isCountry(country) || findRegion(country, region) !== null)
    return
  const message =
    listRegions(country).length === 0
      ? withValues('addresses in {country} have no list of regions; leave it empty', { country })
      : withValues('{region} is not a region of {country}', { region: region.slice(0, 100), country })
  yield { path: `${prefix}region`, message }
}

/** Matches a British postcode area (`SW`), district (`SW1A`) or whole postcode (`SW1A1AA`). */
const postcodePattern = /^[A-Z]{1,2}(?:\d[A-Z\d]?(?:\d[A-Z]{2})?)?$/

/**
 * Returns an error message if no address in `country` could match `codes`, which is a postal code, a prefix
 * or a range. Otherwise returns null.
 */
function findPostalProblem(country: string, codes: string): Message | null {
  const rules = getAddressRules(country).postalCode
  if (rules === null) return withValues('addresses in {country} have no postal code', { country })
  if (/[A-Z]/.test(codes) && !/[A-Z]/.test(rules.pattern))
    return withValues('postal codes in {country} have only digits', { country })
  const [first = ''] = codes.split(rangeMark)
  if (compactPostalCode(normalizePostalCode(country, first) ?? '') === first) return null
  if (postcodeCountries.has(country))
    return postcodePattern.test(first)
      ? null
      : withValues('{code} is not one area, district or whole postcode', { code: first })
  const [shared = ''] = /^[A-Z]{2}/.exec(rules.pattern) ?? []
  if (!first.startsWith(shared))
    return withValues('postal codes in {country} begin with {start}', { country, start: shared })
  const isLong = rules.examples.every((example) => compactPostalCode(example).length < first.length)
  return isLong
    ? withValues('{code} is too long for one postal code of {country}', { code: first, country })
    : null
}

/**
 * Returns `code` with the leading zeros that a spreadsheet has probably dropped, such as `02134` for `2134`
 * in Massachusetts. Returns null unless the code fits the region only with those zeros. The check needs a
 * region, because any short code is also a valid prefix of other codes.
 */
function restoreZeros({ country, region }: Place, code: string): string | null {
  if (!/^[1-9]\d{0,3}$/.test(code) || country === null || normalizePostalCode(country, code) !== null)
    return null
  const source = findRegion(country, region ?? '')?.postalPrefixPattern ?? null
  if (source === null) return null
  const pattern = new RegExp(`^(?:${source})`)
  const endings = Array.from({ length: 100 }, (_, number) => String(number).padStart(2, '0'))
  const fits = (start: string): boolean => endings.some((ending) => pattern.test(start + ending))
  return fits(code) ? null : ([`0${code}`, `00${code}`].find(fits) ?? null)
}

/**
 * Returns whether a four-digit code is ambiguous in a country with five-digit postal codes: `2134` could be
 * `02134` without its leading zero, or the prefix of `21340` to `21349`. Returns false if the place has a
 * region whose postal prefixes are known, because `restoreZeros` can then tell which is meant.
 */
export function mayLackZero({ country, region }: Place, code: string): boolean {
  if (country === null || !fiveDigitCountries.has(country) || !/^[1-9]\d{3}$/.test(code)) return false
  return (findRegion(country, region ?? '')?.postalPrefixPattern ?? null) === null
}

/**
 * Returns an error message if a postal code seems to have lost its leading zeros in a spreadsheet, and
 * otherwise null.
 */
function findZeroProblem(place: Place, code: string): Message | null {
  if (mayLackZero(place, code))
    return withValues('{code} may have lost its first zero; enter all five digits', { code })
  const restored = restoreZeros(place, code)
  if (restored === null) return null
  return withValues('no postal code of this region begins with {code}; did you mean {restored}?', {
    code,
    restored,
  })
}

function* checkPostalCodes(
  path: string,
  place: Place & { country: string },
  codes: string | null,
): Generator<FieldError> {
  if (codes === null || !isCountry(place.country)) return
  const [code = ''] = codes.split(rangeMark)
  const message = findZeroProblem(place, code) ?? findPostalProblem(place.country, codes)
  if (message !== null) yield { path, message }
}

/**
 * Yields the validation errors for a tax rate's region and postal codes. Each error's field path starts with
 * `prefix`.
 */
export function* checkTaxPlace(prefix: string, rate: TaxRate): Generator<FieldError> {
  yield* checkRegion(prefix, rate)
  yield* checkPostalCodes(`${prefix}postalPrefix`, rate, rate.postalPrefix)
}

function* checkShippingPlaces({ shippingRates }: CheckoutSettings): Generator<FieldError> {
  for (const [index, rate] of shippingRates.entries())
    for (const list of ['only', 'except'] as const)
      for (const [position, place] of (rate[list] ?? []).entries()) {
        const prefix = `shippingRates.${index}.${list}.${position}.`
        yield* checkRegion(prefix, place)
        yield* checkPostalCodes(`${prefix}postalCodes`, place, place.postalCodes)
      }
}

function* checkHome(settings: CheckoutSettings): Generator<FieldError> {
  const { country, postalCode } = settings
  yield* checkRegion('', settings)
  if (
    postalCode !== null &&
    (!isCountry(country ?? '') || normalizePostalCode(country!, postalCode) === null)
  )
    yield { path: 'postalCode', message: 'must be a postal code of the shop’s country' }
}

/**
 * Validates and normalizes the checkout settings that a merchant has entered. Region names are replaced by
 * their codes. A new spelling of a tax class becomes that of the `stored` settings, if a rate still has it.
 * @throws `invalid-request` with `errors` by field
 */
export function prepareSettings(typed: CheckoutSettings, stored = typed): CheckoutSettings {
  const normalized = withRegionCode(normalizeSettings(typed))
  const shippingRates = normalized.shippingRates.map(({ only, except, ...rate }) => ({
    ...rate,
    ...(only && { only: only.map(withRegionCode) }),
    ...(except && { except: except.map(withRegionCode) }),
  }))
  const kept = new Set(listRateClasses(stored.taxRates)).intersection(
    new Set(listRateClasses(typed.taxRates)),
  )
  const taxRates = respellClasses(normalized.taxRates, [...kept]).map(withRegionCode)
  const settings = { ...normalized, shippingRates, taxRates }
  requireValid([
    ...findSettingsErrors(settings),
    ...checkHome(settings),
    ...checkShippingPlaces(settings),
    ...settings.taxRates.flatMap((rate, index) => [...checkTaxPlace(`taxRates.${index}.`, rate)]),
  ])
  return settings
}
