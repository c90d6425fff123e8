/** The tax class choices in the selects that change many variants at once. */

import { t } from '#http/core/ui/i18n/admin.ts'

const prefix = 'tax-class:'

/**
 * Returns the value and label of the standard class and each of `taxClasses`, or nothing if there are none.
 */
export function listTaxClassChoices(taxClasses: readonly string[]): [string, string][] {
  if (taxClasses.length === 0) return []
  return ['', ...taxClasses].map((name) => [prefix + name, name || t('Standard')])
}

/**
 * Returns the class that a choice names, which is empty for the standard class. Returns null for any other
 * value.
 */
export function parseTaxClassChoice(value = ''): string | null {
  return value.startsWith(prefix) ? value.slice(prefix.length) : null
}
