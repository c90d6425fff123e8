/** Countries and regions with their names in the admin's language. */

import { capitalize } from '#http/core/ui/admin-components.ts'
import type { Choice } from '#http/core/ui/forms/fields.ts'
import { getAdminLanguage, t } from '#http/core/ui/i18n/admin.ts'
import { getBuiltInMessages } from '#http/core/ui/i18n/messages.ts'
import { findRegion, listRegions } from '#http/shop/addresses/regions.ts'
import { getAddressRules } from '#http/shop/addresses/rules.ts'
import { memberStates } from '#node/shop/quotes/european-union.ts'
import { otherCountries } from '#node/shop/quotes/places.ts'
import { countryCodes } from '#util/countries.ts'

/** The member states of the European Union. */
export const euCountries: ReadonlySet<string> = new Set(memberStates)

/**
 * A cache of country names by language. Each is created on first use, so that a node loads the locale data
 * only if it serves admin pages.
 */
const names = new Map<string, Intl.DisplayNames>()
/** How many countries a summary names before it counts the rest. */
const namedMax = 5

/** Returns the name of a country in the admin's language. */
export function countryName(country: string): string {
  const create = (language: string) => new Intl.DisplayNames(language, { type: 'region' })
  return names.getOrInsertComputed(getAdminLanguage(), create).of(country) ?? country
}

function sortByName(choices: Choice[]): Choice[] {
  return choices.sort(([, one], [, other]) => one.localeCompare(other, getAdminLanguage()))
}

/** Returns the code and name of each country, sorted by name. */
export function listCountryChoices(countries: Iterable<string> = countryCodes): Choice[] {
  return sortByName([...countries].map((code) => [code, countryName(code)]))
}

/** Returns the code and name of each region of a country, sorted by name. */
export function listRegionChoices(country: string): Choice[] {
  return sortByName(listRegions(country).map(({ code, name }) => [code, name]))
}

/** Returns the name of a region. */
export function regionName(country: string, region: string): string {
  return findRegion(country, region)?.name ?? region
}

/** Returns what a country calls its regions, such as "State". */
export function regionLabel(country: string): string {
  const label = getAddressRules(country).labels.region
  return getBuiltInMessages(getAdminLanguage())[`address.${label === 'do_si' ? 'province' : label}`]
}

/** Joins the phrases that are present with commas, and capitalizes the result. */
export function formatPhrases(phrases: readonly (string | false | null | undefined)[]): string {
  return capitalize(phrases.filter(Boolean).join(', '))
}

/** Returns the country if the list stands for exactly one. */
export function findOnlyCountry([first, ...others]: readonly string[]): string | undefined {
  return others.length === 0 && first !== otherCountries ? first : undefined
}

/**
 * Summarizes a list of countries, such as "European Union, Norway, Switzerland". `home` is the shop's own
 * country. If it is the only EU member state missing, the summary says "Rest of the EU".
 */
export function describeCountries(countries: readonly string[], home: string | null): string {
  const chosen = new Set(countries)
  const hasOthers = chosen.delete(otherCountries)
  const missing = [...euCountries.difference(chosen)]
  const isEu = missing.every((country) => country === home)
  const single = listCountryChoices(isEu ? chosen.difference(euCountries) : chosen).map(([, name]) => name)
  const named = single.length > namedMax + 1 ? single.slice(0, namedMax) : single
  return formatPhrases([
    isEu && (missing.length === 0 ? t('European Union') : t('Rest of the EU')),
    ...named,
    named !== single && t('{count} more', { count: single.length - namedMax }),
    hasOthers && t('all other countries'),
  ])
}
