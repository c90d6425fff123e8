/** Countries and regions with their English names. */

import { otherCountries } from '../../../../node/shop/quotes/places.ts'
import { countryCodes } from '../../../../node/util/countries.ts'
import { memberStates } from '../../../../node/util/european-union.ts'
import { capitalize } from '../../../core/ui/admin-components.ts'
import type { Choice } from '../../../core/ui/forms/fields.ts'
import { findRegion, listRegions } from '../../addresses/regions.ts'
import { getAddressRules } from '../../addresses/rules.ts'

/** The member states of the European Union. */
export const euCountries: ReadonlySet<string> = new Set(memberStates)

/** Created on first use, so that a node loads its locale data only if it serves the admin. */
let names: Intl.DisplayNames | undefined
/** How many countries a summary names before it counts the rest. */
const namedMax = 5

/** Returns the English name of a country. */
export function englishName(country: string): string {
  names ??= new Intl.DisplayNames('en', { type: 'region' })
  return names.of(country) ?? country
}

/** Returns countries by their codes and names, in alphabetical order. */
export function listCountryChoices(countries: Iterable<string> = countryCodes): Choice[] {
  const choices = [...countries].map((code): Choice => [code, englishName(code)])
  return choices.sort((one, other) => one[1].localeCompare(other[1], 'en'))
}

/** Returns a country's regions by their codes and names, in alphabetical order. */
export function listRegionChoices(country: string): Choice[] {
  const choices = listRegions(country).map(({ code, name }): Choice => [code, name])
  return choices.sort((one, other) => one[1].localeCompare(other[1], 'en'))
}

/** Returns the name of a region. */
export function regionName(country: string, region: string): string {
  return findRegion(country, region)?.name ?? region
}

/** Returns what a country calls its regions, such as "State". */
export function regionLabel(country: string): string {
  const label = getAddressRules(country).labels.region
  return label === 'do_si' ? 'Province' : capitalize(label)
}

/** Summarizes countries, such as "European Union, Norway, Switzerland". `home` is the shop's own. */
export function describeCountries(countries: readonly string[], home: string | null): string {
  const chosen = new Set(countries)
  const hasOthers = chosen.delete(otherCountries)
  const missing = [...euCountries.difference(chosen)]
  const isEu = missing.every((country) => country === home)
  const single = listCountryChoices(isEu ? chosen.difference(euCountries) : chosen).map(([, name]) => name)
  const named = single.length > namedMax + 1 ? single.slice(0, namedMax) : single
  const parts = [
    ...(isEu ? [missing.length === 0 ? 'European Union' : 'Rest of the EU'] : []),
    ...named,
    ...(named === single ? [] : [`${single.length - namedMax} more`]),
    ...(hasOthers ? ['all other countries'] : []),
  ]
  return capitalize(parts.join(', '))
}
