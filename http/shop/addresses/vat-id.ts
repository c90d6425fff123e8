/** The VAT ID of a buyer. It is printed on the invoice, and does not change the tax. */

import { toPlainText } from '#http/core/ui/forms/typed-text.ts'
import { isCountry } from '#util/countries.ts'

/**
 * Returns a VAT ID in capitals and with its prefix, which is that of `country` if it has none. Null if the
 * text can't be one.
 */
export function normalizeVatId(typed: string, country = ''): string | null {
  const text = toPlainText(typed)
    .toUpperCase()
    .replaceAll(/[\s./-]/g, '')
  // Greece and Northern Ireland have prefixes of their own.
  const hasPrefix = isCountry(text.slice(0, 2)) || /^(EL|XI)/.test(text)
  const vatId = (hasPrefix ? text : country + text).replace(/^GR/, 'EL')
  return /^[A-Z]{2}(?=.*\d)[A-Z\d+*&Ñ]{2,28}$/.test(vatId) ? vatId : null
}

/**
 * Returns whether a VAT ID breaks its country's format or check digit. Countries open new ranges of numbers,
 * which jsvat's patterns refuse (findings/jsvat-new-ranges.sh). So one that differs from a pattern only by a
 * digit or letter in the place of another is not suspect.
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
