/**
 * The text input for the regions and postal codes that a shipping rate is limited to, or that it excludes.
 */

import type { FormValues } from '#http/core/ui/forms/fields.ts'
import { Invalid, type Input } from '#http/core/ui/forms/input.ts'
import type { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { findRegion } from '#http/shop/addresses/regions.ts'
import { getAddressRules } from '#http/shop/addresses/rules.ts'
import { type Place, rangeMark } from '#node/shop/quotes/places.ts'
import { isCountry } from '#util/countries.ts'
import { countryName, findOnlyCountry, listCountryChoices, regionName } from './places.ts'

const textLengthMax = 10_000

/**
 * Parses a text as a region of `country`, or as a postal code, prefix or range. Two codes of equal length
 * with a hyphen between them, such as `25980-25999`, are a range. Returns null if the text is none of these.
 */
function parsePart(country: string, text: string): Place | null {
  const region = findRegion(country, text)?.code ?? null
  // Take the text as a region unless it is all digits. Some countries have numeric region codes, such as `13`
  // for Tokyo, but here a number always means a postal code.
  if (region !== null && !/^\d+$/.test(text)) return { country, region, postalCodes: null }
  const [, first = '', last = ''] = /^(\S+)\s*[-–…]\s*(\S+)$/.exec(text) ?? []
  const isRange = first !== '' && (first.length === last.length || /[–…]/.test(text))
  const { pattern = '', examples = [] } = getAddressRules(country).postalCode ?? {}
  const hasLetters = /[A-Z]/.test(pattern)
  if (!/\d/.test(text) && !(hasLetters && /^[a-z]{1,2}\*?$/i.test(text))) return null
  const codes = isRange ? `${first}${rangeMark}${last}` : text
  const hasHyphens = examples.some((example) => example.includes('-'))
  return { country, region: null, postalCodes: hasHyphens ? codes.replaceAll('-', '') : codes }
}

/**
 * Parses one entry of a list of places: a region (`Alaska`), a postal code (`27498`), a range
 * (`25980...25999`) or a whole country. A region or code needs a country prefix, as in `US: Alaska`, unless
 * `countries` has just one country. Returns null if the entry is not recognized.
 */
function parsePlace(entry: string, countries: readonly string[]): Place | null {
  const findCountry = (name: string): string | undefined =>
    isCountry(name.toUpperCase())
      ? name.toUpperCase()
      : listCountryChoices().find(([, label]) => label.toLowerCase() === name.toLowerCase())?.[0]
  const [, prefix, rest = ''] = /^([^:]+):(.+)$/.exec(entry) ?? []
  const country = prefix === undefined ? findOnlyCountry(countries) : findCountry(prefix.trim())
  const part = country === undefined ? null : parsePart(country, prefix === undefined ? entry : rest.trim())
  const whole = part === null && prefix === undefined ? findCountry(entry) : undefined
  return whole === undefined ? part : { country: whole, region: null, postalCodes: null }
}

/**
 * Formats a place as staff type and read it, such as `US: Alaska`. With `isImplied`, the country prefix is
 * omitted.
 */
export function formatPlace({ country, region, postalCodes }: Place, isImplied = false): string {
  const part = postalCodes ?? (region === null ? null : regionName(country, region))
  if (part === null) return countryName(country)
  return isImplied ? part : `${country}: ${part}`
}

/** Returns the input of a list of places. `readCountries` returns the countries of the rate. */
export function placeListInput(
  input: InputTypes,
  label: string,
  hint: string,
  readCountries: (typed: FormValues) => string[],
): Input<Place[]> {
  const parse = (text: string, typed: FormValues): Place[] | Invalid => {
    const countries = readCountries(typed)
    const entries = text
      .split(/[\n,;]/)
      .map((entry) => entry.trim())
      .filter(Boolean)
    const places = entries.map((entry) => parsePlace(entry, countries))
    const unknown = entries[places.indexOf(null)]
    if (unknown === undefined) return places as Place[]
    const advice = findOnlyCountry(countries) ? '' : ` ${t('Begin with its country, as in “US: Alaska”.')}`
    return new Invalid(t('“{text}” is no region, postal code or country.', { text: unknown }) + advice)
  }
  const format = (places: Place[]): string => places.map((place) => formatPlace(place)).join('\n')
  return input.text(label, { rows: 3, lengthMax: textLengthMax, hint }).default('').convert(parse, format)
}
