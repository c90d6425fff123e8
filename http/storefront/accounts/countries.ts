/** Country codes, their localized names and their postal conventions. */

import { html, raw } from 'hono/html'
import type { HtmlEscapedString } from 'hono/utils/html'
import type { I18n } from '../../i18n/messages.ts'
import type { Html } from '../../ui/layout.ts'

/** All ISO 3166-1 alpha-2 country codes. `Intl` can translate these codes but cannot list them. */
const codes =
  `AD AE AF AG AI AL AM AO AQ AR AS AT AU AW AX AZ BA BB BD BE BF BG BH BI BJ BL BM BN BO BQ BR BS BT BV BW BY BZ CA CC CD CF CG
  CH CI CK CL CM CN CO CR CU CV CW CX CY CZ DE DJ DK DM DO DZ EC EE EG EH ER ES ET FI FJ FK FM FO FR GA GB GD GE GF GG GH GI GL
  GM GN GP GQ GR GS GT GU GW GY HK HM HN HR HT HU ID IE IL IM IN IO IQ IR IS IT JE JM JO JP KE KG KH KI KM KN KP KR KW KY KZ LA
  LB LC LI LK LR LS LT LU LV LY MA MC MD ME MF MG MH MK ML MM MN MO MP MQ MR MS MT MU MV MW MX MY MZ NA NC NE NF NG NI NL NO NP
  NR NU NZ OM PA PE PF PG PH PK PL PM PN PR PS PT PW PY QA RE RO RS RU RW SA SB SC SD SE SG SH SI SJ SK SL SM SN SO SR SS ST SV
  SX SY SZ TC TD TF TG TH TJ TK TL TM TN TO TR TT TV TW TZ UA UG UM US UY UZ VA VC VE VG VI VN VU WF WS YE YT ZA ZM ZW`.split(
    /\s+/,
  )
const codeSet = new Set(codes)
/** Countries whose addresses need a state or province. */
const withRegion = new Set('AR AU BR CA CN IN IT JP MX MY US'.split(' '))
/** Countries without postal codes (Universal Postal Union). */
const withoutPostalCode = new Set(
  `AE AG AO AW BF BI BJ BO BS BW BZ CD CF CG CI CK CM DJ DM ER FJ GD GM GQ GY HK KI KM KN KP LC ML MO MR MW NR NU QA RW SB SC SL
  SR SS ST SY TD TG TK TL TO TV TZ UG VU WS YE ZW`.split(/\s+/),
)
/** Countries that write the postal code after the city. */
const cityFirst = new Set('AU BR CA GB IE IN NZ US'.split(' '))

/** Returns whether `code` is an ISO 3166-1 alpha-2 country code. */
export function isCountry(code: string): boolean {
  return codeSet.has(code)
}

/** Returns whether addresses in `country` have a postal code. */
export function hasPostalCode(country: string): boolean {
  return !withoutPostalCode.has(country)
}

/** Returns whether `country` writes the city before the postal code. */
export function isCityFirst(country: string): boolean {
  return cityFirst.has(country)
}

/** The countries in one locale. */
type LocalCountries = {
  /** The country that the locale implies. */
  readonly home: string
  readonly names: ReadonlyMap<string, string>
  /** An `<option>` per country, in the alphabetical order of the names. */
  readonly options: string
}

/** Rendering the 249 options takes longer than the rest of the checkout page. */
const localCountries = new WeakMap<I18n, LocalCountries>()

function localizeCountries({ locale, locales }: I18n): LocalCountries {
  const region = new Intl.Locale(locale).maximize().region ?? ''
  const names = new Intl.DisplayNames(locales, { type: 'region' })
  const { compare } = new Intl.Collator(locales)
  const pairs = codes.map((code) => [code, names.of(code) ?? code] as const)
  const sorted = pairs.toSorted(([, one], [, other]) => compare(one, other))
  const options = sorted.map(
    ([code, name]) =>
      html`<option value="${code}" ${raw(withRegion.has(code) ? 'class="with-region"' : '')}>
        ${name}
      </option>` as HtmlEscapedString,
  )
  return { home: isCountry(region) ? region : 'US', names: new Map(sorted), options: options.join('') }
}

function getCountries(i18n: I18n): LocalCountries {
  return localCountries.getOrInsertComputed(i18n, localizeCountries)
}

/** Returns the country implied by the shop's locale, or `US` if it implies none. */
export function defaultCountry(i18n: I18n): string {
  return getCountries(i18n).home
}

/** Returns a country's name in the shop's language, or `code` itself if it is unknown. */
export function countryName(i18n: I18n, code: string): string {
  return getCountries(i18n).names.get(code) ?? code
}

/** Renders an `<option>` per country. The CSS shows the region field only for options of class `with-region`. */
export function countryOptions(i18n: I18n, chosen: string): Html {
  const { options } = getCountries(i18n)
  return raw(isCountry(chosen) ? options.replace(`value="${chosen}"`, '$& selected') : options)
}
