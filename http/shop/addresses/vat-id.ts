/** The VAT ID of a buyer. It is printed on the invoice, and does not change the tax. */

import { isCountry } from '../../../node/util/countries.ts'
import { toPlainText } from '../../core/ui/forms/typed-text.ts'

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
 * Returns whether a VAT ID breaks its country's format or check digit. The rules also fail about 1 in 100
 * valid ones.
 */
export async function isVatIdSuspect(vatId: string | undefined): Promise<boolean> {
  if (vatId === undefined) return false
  const { checkVAT, countries } = await import('jsvat')
  const { isSupportedCountry, isValid } = checkVAT(vatId, countries)
  return isSupportedCountry && !isValid
}
