/** The countries of addresses, in the language of the shop. */
import { html, raw } from 'hono/html'
import type { Html } from '../page/layout.ts'
import type { Words } from '../words/words.ts'

/** ISO 3166-1. JavaScript knows their names, but has no list of them. */
const codes =
  `AD AE AF AG AI AL AM AO AQ AR AS AT AU AW AX AZ BA BB BD BE BF BG BH BI BJ BL BM BN BO BQ BR BS BT BV BW BY BZ CA CC CD CF CG
  CH CI CK CL CM CN CO CR CU CV CW CX CY CZ DE DJ DK DM DO DZ EC EE EG EH ER ES ET FI FJ FK FM FO FR GA GB GD GE GF GG GH GI GL
  GM GN GP GQ GR GS GT GU GW GY HK HM HN HR HT HU ID IE IL IM IN IO IQ IR IS IT JE JM JO JP KE KG KH KI KM KN KP KR KW KY KZ LA
  LB LC LI LK LR LS LT LU LV LY MA MC MD ME MF MG MH MK ML MM MN MO MP MQ MR MS MT MU MV MW MX MY MZ NA NC NE NF NG NI NL NO NP
  NR NU NZ OM PA PE PF PG PH PK PL PM PN PR PS PT PW PY QA RE RO RS RU RW SA SB SC SD SE SG SH SI SJ SK SL SM SN SO SR SS ST SV
  SX SY SZ TC TD TF TG TH TJ TK TL TM TN TO TR TT TV TW TZ UA UG UM US UY UZ VA VC VE VG VI VN VU WF WS YE YT ZA ZM ZW`.split(
    /\s+/,
  )
const known = new Set(codes)
/** Their mail finds no house without a state or a province. */
const withRegion = new Set('AR AU BR CA CN IN IT JP MX MY US'.split(' '))
/** Their mail has no postal codes (Universal Postal Union). */
const withoutPostalCode = new Set(
  `AE AG AO AW BF BI BJ BO BS BW BZ CD CF CG CI CK CM DJ DM ER FJ GD GM GQ GY HK KI KM KN KP LC ML MO MR MW NR NU QA RW SB SC SL
  SR SS ST SY TD TG TK TL TO TV TZ UG VU WS YE ZW`.split(/\s+/),
)
/** They write the postal code behind the city. */
const cityFirst = new Set('AU BR CA GB IE IN NZ US'.split(' '))

export function isCountry(code: string): boolean {
  return known.has(code)
}

export function hasPostalCode(country: string): boolean {
  return !withoutPostalCode.has(country)
}

export function isCityFirst(country: string): boolean {
  return cityFirst.has(country)
}

/** The country whose language the shop speaks: most of its shoppers live there. */
export function homeCountry({ locale }: Words): string {
  const region = new Intl.Locale(locale).maximize().region ?? ''
  return isCountry(region) ? region : 'US'
}

type Names = { readonly names: Intl.DisplayNames; readonly sorted: readonly (readonly [string, string])[] }
const namesOf = new WeakMap<Words, Names>()

function namesIn(words: Words): Names {
  const made = namesOf.get(words)
  if (made !== undefined) return made
  const names = new Intl.DisplayNames(words.locales, { type: 'region' })
  const { compare } = new Intl.Collator(words.locales)
  const sorted = codes
    .map((code) => [code, names.of(code) ?? code] as const)
    .toSorted(([, one], [, other]) => compare(one, other))
  const fresh = { names, sorted }
  namesOf.set(words, fresh)
  return fresh
}

export function countryName(words: Words, code: string): string {
  return isCountry(code) ? (namesIn(words).names.of(code) ?? code) : code
}

/** Styles show the field for a region only with countries that need one. */
export function countryOptions(words: Words, chosen: string): Html {
  return html`${namesIn(words).sorted.map(([code, name]) => {
    const more = `${withRegion.has(code) ? ' class="with-region"' : ''}${code === chosen ? ' selected' : ''}`
    return html`<option value="${code}" ${raw(more)}>${name}</option>`
  })}`
}
