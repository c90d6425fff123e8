/** Normalizes typed checkout settings, and checks the rules that their schema can't express. */

import { isCountry } from '../../util/countries.ts'
import { toFieldErrors, type FieldError } from '../../util/field-errors.ts'
import { normalizePercent } from '../../util/money.ts'
import { Temporal } from '../../util/temporal.ts'
import {
  checkoutSettingsSchema,
  hasRates,
  otherCountries,
  type CheckoutSettings,
  type ShippingRate,
  type TaxRate,
} from './checkout-settings.ts'

/** An inclusive range of integers. */
export type Range = readonly [least: number, most: number]

/** Returns the weights that a rate covers, in grams. */
export function toWeights({ weightGramsOver, weightGramsMax }: ShippingRate): Range {
  return [(weightGramsOver ?? -1) + 1, weightGramsMax ?? Infinity]
}

/** Returns the subtotals that a rate covers, in minor units. */
export function toSubtotals({ subtotalMin, subtotalBelow }: ShippingRate): Range {
  return [subtotalMin ?? 0, (subtotalBelow ?? Infinity) - 1]
}

function intersects(one: Range, other: Range): boolean {
  return Math.max(one[0], other[0]) <= Math.min(one[1], other[1])
}

function* checkCountry(path: string, country: string): Generator<FieldError> {
  if (isCountry(country)) return
  const hint = country === 'UK' ? '; the United Kingdom is GB' : country === 'EL' ? '; Greece is GR' : ''
  yield { path, message: `${country} is not a country code${hint}` }
}

function* checkPlace(
  prefix: string,
  { country, region }: Pick<CheckoutSettings, 'country' | 'region'>,
): Generator<FieldError> {
  if (country !== null) yield* checkCountry(`${prefix}country`, country)
  if (region !== null && country === null) yield { path: `${prefix}region`, message: 'needs a country' }
}

function* checkShippingRate(rate: ShippingRate, earlier: readonly ShippingRate[]): Generator<FieldError> {
  const [weights, subtotals] = [toWeights(rate), toSubtotals(rate)]
  for (const [index, country] of rate.countries.entries())
    if (country !== otherCountries) yield* checkCountry(`countries.${index}`, country)
  if (weights[0] > weights[1])
    yield { path: 'weightGramsMax', message: 'must be above the lower weight limit' }
  if (subtotals[0] > subtotals[1])
    yield { path: 'subtotalBelow', message: 'must be above the lowest order value' }
  if (rate.deliveryDays !== null && rate.deliveryDays.min > rate.deliveryDays.max)
    yield { path: 'deliveryDays.max', message: 'must be at least the shortest delivery time' }
  const countries = new Set(rate.countries)
  const shared = earlier
    .values()
    .filter(({ name }) => name.toLowerCase() === rate.name.toLowerCase())
    .filter((other) => intersects(weights, toWeights(other)) && intersects(subtotals, toSubtotals(other)))
    .flatMap((other) => other.countries)
    .find((country) => countries.has(country))
  if (shared === undefined) return
  const place = shared === otherCountries ? 'all other countries' : shared
  yield {
    path: 'countries',
    message: `overlaps another “${rate.name}” rate for ${place}; change the name, weight or order value of one`,
  }
}

/** Returns what identifies a tax rate: its place and class. */
function toTaxRateKey({ country, region, postalPrefix, taxClass }: TaxRate): string {
  return JSON.stringify([country, region, postalPrefix, taxClass])
}

function* checkTaxRates(rates: readonly TaxRate[]): Generator<FieldError> {
  const seen = new Set<string>()
  for (const [index, rate] of rates.entries()) {
    const key = toTaxRateKey(rate)
    yield* checkPlace(`taxRates.${index}.`, rate)
    if (seen.has(key))
      yield {
        path: `taxRates.${index}.country`,
        message: 'overlaps another rate for the same place and tax class',
      }
    seen.add(key)
  }
}

/** Returns an IANA time zone's name in its usual capitalization, or null for anything else. */
function findTimeZone(name: string): string | null {
  // Temporal also accepts an offset, which has no daylight saving time, and reads a zone out of a timestamp.
  if (!/^[A-Za-z][\w+/-]*$/.test(name)) return null
  try {
    const { timeZoneId } = Temporal.Instant.fromEpochMilliseconds(0).toZonedDateTimeISO(name)
    return timeZoneId.length === name.length ? timeZoneId : null
  } catch {
    return null
  }
}

/** Returns the errors of normalized settings. The state machine does not call it, because time zones and regions change. */
export function findSettingsErrors(settings: CheckoutSettings): FieldError[] {
  const { error } = checkoutSettingsSchema.safeParse(settings)
  if (error !== undefined) return toFieldErrors(error)
  const { country, timeZone, shippingRates, taxRates } = settings
  const errors = [...checkPlace('', settings)]
  if (country === null && hasRates(settings))
    errors.push({ path: 'country', message: 'shipping and tax rates need the shop’s own country' })
  if (findTimeZone(timeZone) === null)
    errors.push({ path: 'timeZone', message: 'must be an IANA time zone, such as Europe/Berlin' })
  for (const [index, rate] of shippingRates.entries())
    for (const { path, message } of checkShippingRate(rate, shippingRates.slice(0, index)))
      errors.push({ path: `shippingRates.${index}.${path}`, message })
  return [...errors, ...checkTaxRates(taxRates)]
}

function normalizeTaxRate(rate: TaxRate): TaxRate {
  const country = rate.country.toUpperCase()
  return {
    country,
    region: rate.region || null,
    // Other shops' tax tables write a prefix as `100*`.
    postalPrefix: rate.postalPrefix?.replace(/\s|\*$/g, '').toUpperCase() || null,
    taxClass: rate.taxClass?.toLowerCase() === 'standard' ? null : rate.taxClass || null,
    rate: normalizePercent(rate.rate),
    shipping: rate.shipping,
  }
}

/** Returns settings in the spelling that orders are compared with. What it can't read stays, for `findSettingsErrors`. */
export function normalizeSettings(settings: CheckoutSettings): CheckoutSettings {
  const country = settings.country?.toUpperCase() || null
  return {
    ...settings,
    country,
    region: settings.region || null,
    timeZone: findTimeZone(settings.timeZone) ?? settings.timeZone,
    shippingRates: settings.shippingRates.map((rate) => ({
      ...rate,
      name: rate.name.replace(/\s+/g, ' '),
      countries: [...new Set(rate.countries.map((code) => code.toUpperCase()))],
    })),
    taxRates: settings.taxRates.map(normalizeTaxRate),
  }
}
