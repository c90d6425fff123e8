/** The VAT ID of a buyer. It is printed on the invoice, and does not change the tax. */

import { toPlainText } from '#http/core/values/plain-text.ts'
import { isCountry } from '#util/countries.ts'

/**
 * Normalizes a VAT ID: converts it to uppercase, removes separators, and prepends `country` if it has no
 * country prefix. Returns null if the result doesn't have the form of a VAT ID.
 */
export function normalizeVatId(typed: string, country = ''): string | null {
  const text = toPlainText(typed)
    .toUpperCase()
    .replaceAll(/[\s./-]/g, '')
  // Add the country as a prefix unless the ID already has one. The VAT prefixes of Greece (`EL`) and Northern
  // Ireland (`XI`) are not country codes.
  const hasPrefix = isCountry(text.slice(0, 2)) || /^(EL|XI)/.test(text)
  const vatId = (hasPrefix ? text : country + text).replace(/^GR/, 'EL')
  return /^[A-Z]{2}(?=.*\d)[A-Z\d+*&Ñ]{2,28}$/.test(vatId) ? vatId : null
}

/**
 * Returns whether a VAT ID looks mistyped, because it breaks its country's format or has a wrong check digit.
 *
 * Countries issue new ranges of numbers, which the patterns of the jsvat library reject
 * (test/findings/jsvat-new-ranges.sh). So an ID is not suspect if it fails the patterns, but would match one
 * after replacing a single digit or letter.
 */
export async function isVatIdSuspect(vatId: string | undefined): Promise<boolean> {
  if (vatId === undefined) return false
  const { checkVAT, countries } = await import('jsvat')
  const { isSupportedCountry, isValid } = checkVAT(vatId, countries)
  if (!isSupportedCountry || isValid) return false
  const patterns = countries.flatMap(({ rules }) => rules.regex)
  const hasFormat = (text: string): boolean => patterns.some((pattern) => pattern.test(text))
  const neighbors = Array.from(vatId.slice(2), (character, at) =>
    (/\d/.test(character) ? ['0', '1'] : ['A']).map(
      (other) => vatId.slice(0, at + 2) + other + vatId.slice(at + 3),
    ),
  )
  return hasFormat(vatId) || !neighbors.flat().some(hasFormat)
}
