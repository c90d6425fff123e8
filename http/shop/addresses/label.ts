/** Formats an address as its country's postal service expects it. */

import type { Address } from '#util/postal-address.ts'
import { normalizePostalCode } from './postal-codes.ts'
import { findRegion } from './regions.ts'
import { getAddressRules, placeholders } from './rules.ts'

/**
 * The countries whose labels show the region's code instead of its name. The codes of other countries, such
 * as `13` for Tokyo, mean nothing to a carrier.
 */
const withRegionCodes = new Set(['AU', 'BR', 'CA', 'IT', 'US'])
const otherScript = /(?![\p{sc=Latin}\p{sc=Common}])\p{L}/u

function formatRegion(country: string, text: string, isLatin: boolean): string {
  const region = findRegion(country, text)
  if (region === null) return text
  if (withRegionCodes.has(country)) return region.code
  return isLatin ? region.name : region.localName
}

/**
 * Replaces the placeholders (such as `%C` for the city) in one line of an address format. If a field is
 * empty, the text before its placeholder, such as a comma or `CH-`, is omitted too.
 */
function fillLine(line: string, values: Address, gap: string): string {
  if (!line.includes('%')) return line
  let filled = ''
  for (const { 1: before = '', 2: letter = '', index } of line.matchAll(/([^%]*)%([A-Z])/g)) {
    const name = letter === 'N' ? 'name' : placeholders[letter]
    const value = name === undefined ? '' : (values[name]?.trim() ?? '')
    if (value === '') continue
    if (filled !== '') filled += before || gap
    else if (index === 0) filled += before
    filled += value
  }
  return filled
}

/**
 * Returns the lines of an address without its country. An address in Latin letters gets the country's Latin
 * layout.
 */
export function formatLabel(given: Address): string[] {
  const { country = '', address = '', city = '', region = '', postalCode = '' } = given
  const { fields, latinFormat, localFormat } = getAddressRules(country)
  const isLatin = !otherScript.test(`${address}${city}`)
  const values = {
    ...given,
    region: formatRegion(country, region, isLatin),
    postalCode: normalizePostalCode(country, postalCode) ?? postalCode,
  }
  const format = isLatin ? latinFormat : localFormat
  // If the country's format has no place for a postal code, append a line for it. The API accepts any fields
  // for an address without a country, so a stored address may still have a postal code.
  const lines = `${format}${fields.includes('postalCode') ? '' : '%n%Z'}`.split('%n')
  return lines
    .flatMap((line) => fillLine(line, values, isLatin ? ' ' : '').split('\n'))
    .map((line) => line.trim())
    .filter((line) => line !== '')
}
