/** The localized names of countries, and the list to choose one from. */

import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { countryCodes, isCountry } from '#util/countries.ts'
import { joinOptions, renderOptions, type RenderedOptions } from './options.ts'

/** The countries in one locale. */
type LocalCountries = {
  /** The country in which the locale's language is most used. */
  readonly likely: string
  readonly names: ReadonlyMap<string, string>
  /** The `<option>` of each country, in the alphabetical order of the names. */
  readonly options: RenderedOptions
}

const localCountries = new WeakMap<I18n, LocalCountries>()

function localizeCountries({ locale, locales }: I18n): LocalCountries {
  const region = new Intl.Locale(locale).maximize().region ?? ''
  const names = new Intl.DisplayNames(locales, { type: 'region' })
  const { compare } = new Intl.Collator(locales)
  const pairs = countryCodes.map((code) => [code, names.of(code) ?? code] as const)
  const sorted = pairs.toSorted(([, one], [, other]) => compare(one, other))
  return { likely: isCountry(region) ? region : 'US', names: new Map(sorted), options: renderOptions(sorted) }
}

function getCountries(i18n: I18n): LocalCountries {
  return localCountries.getOrInsertComputed(i18n, localizeCountries)
}

/** Returns the region of a locale, or else the country in which its language is most used. */
export function likelyCountry(i18n: I18n): string {
  return getCountries(i18n).likely
}

/**
 * Returns the country that an empty form preselects: the shop's country or, if that isn't set, the country of
 * the shop's locale. If that country is not in `offered`, returns the offered country whose name sorts first.
 */
export function defaultCountry(i18n: I18n, offered?: readonly string[]): string {
  const { likely, options } = getCountries(i18n)
  const country = i18n.shopCountry() ?? likely
  if (offered === undefined || offered.includes(country)) return country
  return options.find(([code]) => offered.includes(code))?.[0] ?? country
}

/** Returns a country's name in the shop's language, or `code` itself if it is unknown. */
export function countryName(i18n: I18n, code: string): string {
  return getCountries(i18n).names.get(code) ?? code
}

/** Renders an `<option>` for each country that is `offered`, by default for all. */
export function countryOptions(i18n: I18n, chosen: string, offered?: readonly string[]): Html {
  const codes = offered === undefined ? null : new Set(offered)
  const options = getCountries(i18n).options.filter(([code]) => codes?.has(code) ?? true)
  return joinOptions(options, chosen)
}
