/** Normalizes typed checkout settings, and checks the rules that their schema can't express. */

import { isCountry } from '#util/countries.ts'
import { toFieldErrors, type FieldError } from '#util/field-errors.ts'
import { nested, withValues } from '#util/message.ts'
import { normalizePercent } from '#util/money.ts'
import { Temporal } from '#util/temporal.ts'
import { checkoutSettingsSchema, hasRates, type CheckoutSettings } from './checkout-settings.ts'
import { otherCountries, rangeMark, type Place } from './places.ts'
import { sumPercents } from './rounding.ts'
import { shippingClassesSchema, type ShippingClass, type ShippingClasses } from './shipping-classes.ts'
import { isLimitedIn, type ShippingRate } from './shipping.ts'
import { isLocal, taxRateSchema, toTaxRateKey, type TaxRate } from './tax-rate.ts'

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
  yield {
    path,
    message: withValues('{country} is not a country code{hint}', { country, hint: nested(hint) }),
  }
}

function* checkPlace(
  prefix: string,
  { country, region }: Pick<CheckoutSettings, 'country' | 'region'>,
): Generator<FieldError> {
  if (country !== null) yield* checkCountry(`${prefix}country`, country)
  if (region !== null && country === null) yield { path: `${prefix}region`, message: 'needs a country' }
}

function* checkPlaces(rate: ShippingRate, list: 'only' | 'except'): Generator<FieldError> {
  for (const [index, place] of (rate[list] ?? []).entries()) {
    const path = `${list}.${index}`
    const [first = '', last = first] = place.postalCodes?.split(rangeMark) ?? []
    yield* checkCountry(`${path}.country`, place.country)
    if (
      !rate.countries.includes(place.country) &&
      (list === 'only' || !rate.countries.includes(otherCountries))
    )
      yield {
        path: `${path}.country`,
        message: withValues('{country} is not among the rate’s countries', { country: place.country }),
      }
    if (list === 'only' && (place.region ?? place.postalCodes) === null)
      yield { path, message: 'must have a region or postal codes' }
    if (first.length !== last.length || first > last)
      yield {
        path: `${path}.postalCodes`,
        message: withValues('the range {range} must rise, and its ends must have the same length', {
          range: String(place.postalCodes),
        }),
      }
  }
}

/**
 * Returns the areas that a shipping rate covers, to detect overlapping rates: each whole country, and each
 * region or range of postal codes in `only`.
 */
function listAreas(rate: ShippingRate): string[] {
  const parts = (rate.only ?? []).map(({ country, region, postalCodes }) =>
    [country, region, postalCodes].filter(Boolean).join(' '),
  )
  return [...rate.countries.filter((country) => !isLimitedIn(rate, country)), ...parts]
}

function* checkShippingRate(rate: ShippingRate, earlier: readonly ShippingRate[]): Generator<FieldError> {
  const weights = toWeights(rate)
  const subtotals = toSubtotals(rate)
  for (const [index, country] of rate.countries.entries())
    if (country !== otherCountries) yield* checkCountry(`countries.${index}`, country)
  yield* checkPlaces(rate, 'only')
  yield* checkPlaces(rate, 'except')
  if (weights[0] > weights[1])
    yield { path: 'weightGramsMax', message: 'must be above the lower weight limit' }
  if (subtotals[0] > subtotals[1])
    yield { path: 'subtotalBelow', message: 'must be above the lowest order value' }
  if (rate.deliveryDays !== null && rate.deliveryDays.min > rate.deliveryDays.max)
    yield { path: 'deliveryDays.max', message: 'must be at least the shortest delivery time' }
  if (earlier.some(({ name, pickup }) => name === rate.name && pickup?.store !== rate.pickup?.store))
    yield {
      path: 'name',
      message: 'another rate with this name takes its items from another stock; choose another name',
    }
  const areas = new Set(listAreas(rate))
  const shared = earlier
    .values()
    .filter(({ name }) => name.toLowerCase() === rate.name.toLowerCase())
    .filter((other) => intersects(weights, toWeights(other)) && intersects(subtotals, toSubtotals(other)))
    .flatMap(listAreas)
    .find((area) => areas.has(area))
  if (shared === undefined) return
  const place = shared === otherCountries ? nested('all other countries') : shared
  yield {
    path: 'countries',
    message: withValues(
      'overlaps another “{name}” rate for {place}; change the name, weight or order value of one',
      { name: rate.name, place },
    ),
  }
}

/** Yields the errors of a tax rate that its schema accepts. */
export function* checkTaxRate(rate: TaxRate): Generator<FieldError> {
  const isExempt = rate.rate === '0' && rate.taxClass === null
  if (rate.country !== otherCountries) yield* checkPlace('', rate)
  else if (isLocal(rate)) yield { path: 'country', message: 'a region, postal code or city needs a country' }
  if (rate.parts !== undefined && sumPercents(rate.parts) !== rate.rate)
    yield {
      path: 'parts',
      message: withValues('the named taxes must add up to {rate}%', { rate: rate.rate }),
    }
  if (rate.exemption !== undefined && !isExempt)
    yield { path: 'exemption', message: 'only a standard rate of 0% has a reason for no tax' }
  if (rate.exemption?.reason === 'other' && rate.exemption.note === '')
    yield { path: 'exemption.note', message: 'enter the reason as invoices should give it' }
  if (rate.deductsHomeTax && !isExempt)
    yield { path: 'deductsHomeTax', message: 'your own tax can come off only with a standard rate of 0%' }
}

function* checkTaxRates(rates: readonly TaxRate[]): Generator<FieldError> {
  const seen = new Set<string>()
  for (const [index, rate] of rates.entries()) {
    const key = toTaxRateKey(rate)
    for (const { path, message } of checkTaxRate(rate)) yield { path: `taxRates.${index}.${path}`, message }
    if ((rate.firstDay === undefined) !== (rate.startsAt === undefined))
      yield { path: `taxRates.${index}.firstDay`, message: 'needs a valid time zone' }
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
  // Accept only names such as `Europe/Berlin`. Temporal would also accept a fixed offset, which has no
  // daylight saving time, or a whole timestamp.
  if (!/^[A-Za-z][\w+/-]*$/.test(name)) return null
  try {
    const { timeZoneId } = Temporal.Instant.fromEpochMilliseconds(0).toZonedDateTimeISO(name)
    return timeZoneId.length === name.length ? timeZoneId : null
  } catch {
    return null
  }
}

/**
 * Returns the errors of normalized settings. The state machine must not call this, because the known time
 * zones and regions differ between runtimes.
 */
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

function* checkShippingClass(
  { id, name, routes }: ShippingClass,
  earlier: ShippingClass[],
): Generator<FieldError> {
  const twice = (text: string) => withValues('“{name}” is listed twice', { name: text })
  if (earlier.some((other) => other.id === id)) yield { path: 'id', message: twice(id) }
  if (earlier.some((other) => other.name.toLowerCase() === name.toLowerCase()))
    yield { path: 'name', message: 'another shipping class has this name' }
  const seen = new Set<string>()
  for (const [index, { method, countries }] of routes.entries())
    for (const [at, country] of countries.entries()) {
      const path = `routes.${index}.countries.${at}`
      const key = `${method}: ${country}`
      if (country !== otherCountries) yield* checkCountry(path, country)
      if (seen.has(key)) yield { path, message: twice(key) }
      seen.add(key)
    }
}

/** Returns the errors of shipping classes. A route may name any method, because extensions add some. */
export function findShippingClassErrors(value: ShippingClasses): FieldError[] {
  const { error } = shippingClassesSchema.safeParse(value)
  if (error !== undefined) return toFieldErrors(error)
  const { classes, reservedMethods } = value
  const errors: FieldError[] = []
  for (const [index, one] of classes.entries())
    for (const { path, message } of checkShippingClass(one, classes.slice(0, index)))
      errors.push({ path: `classes.${index}.${path}`, message })
  for (const [index, name] of reservedMethods.entries())
    if (!classes.some(({ routes }) => routes.some(({ method }) => method === name)))
      errors.push({
        path: `reservedMethods.${index}`,
        message: withValues('no class has a route with “{name}”, so nobody could use it', { name }),
      })
  return errors
}

/**
 * Normalizes typed postal codes: in capitals, without spaces, and without a trailing `*`. Other shop systems
 * write a prefix as `100*`.
 */
function normalizePostalCodes(typed: string | null): string | null {
  return typed?.replace(/\s|\*$/g, '').toUpperCase() || null
}

function normalizePlace({ country, region, postalCodes }: Place): Place {
  return {
    country: country.toUpperCase(),
    region: region || null,
    postalCodes: normalizePostalCodes(postalCodes),
  }
}

/**
 * Returns a tax rate in canonical spelling, such as with its country in capitals. Invalid values are left
 * unchanged.
 */
export function normalizeTaxRate(rate: TaxRate): TaxRate {
  const { city, parts, exemption, deductsHomeTax, firstDay } = rate
  return {
    country: rate.country.toUpperCase(),
    region: rate.region || null,
    postalPrefix: normalizePostalCodes(rate.postalPrefix),
    ...(city && { city }),
    taxClass: rate.taxClass?.toLowerCase() === 'standard' ? null : rate.taxClass || null,
    rate: normalizePercent(rate.rate),
    ...(parts && { parts: parts.map((part) => ({ ...part, rate: normalizePercent(part.rate) })) }),
    shipping: rate.shipping,
    ...(exemption && { exemption }),
    ...(deductsHomeTax && { deductsHomeTax }),
    ...(firstDay && { firstDay }),
  }
}

/** Returns the instant at which a day (`YYYY-MM-DD`) begins in a time zone. No command may call this. */
export function findDayStart(day: string, timeZone: string): string {
  return Temporal.PlainDate.from(day)
    .toZonedDateTime(timeZone)
    .toInstant()
    .toString({ fractionalSecondDigits: 3 })
}

/** Adds the instant at which a scheduled rate starts, unless its day or the time zone is invalid. */
function withStart(rate: TaxRate, timeZone: string | null): TaxRate {
  const day = taxRateSchema.shape.firstDay.safeParse(rate.firstDay).data
  if (day === undefined || timeZone === null) return rate
  return { ...rate, startsAt: findDayStart(day, timeZone) }
}

/**
 * Returns settings in canonical spelling, such as with countries in capitals. Invalid values are left
 * unchanged, so that `findSettingsErrors` reports them.
 */
export function normalizeSettings(settings: CheckoutSettings): CheckoutSettings {
  const country = settings.country?.toUpperCase() || null
  const timeZone = findTimeZone(settings.timeZone)
  return {
    ...settings,
    country,
    region: settings.region || null,
    postalCode: settings.postalCode || null,
    timeZone: timeZone ?? settings.timeZone,
    shippingRates: settings.shippingRates.map(({ only = [], except = [], ...rate }) => ({
      ...rate,
      ...(only.length > 0 && { only: only.map(normalizePlace) }),
      ...(except.length > 0 && { except: except.map(normalizePlace) }),
      name: rate.name.replace(/\s+/g, ' '),
      countries: [...new Set(rate.countries.map((code) => code.toUpperCase()))],
    })),
    taxRates: settings.taxRates.map((rate) => withStart(normalizeTaxRate(rate), timeZone)),
  }
}
