/** Numbers in admin forms, which follow the shop's locale. */

import type { AppContext } from '#http/core/context.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { formatPrice, getSeparators } from '#http/core/ui/i18n/price.ts'
import { readAmount } from '#http/core/values/amounts.ts'
import { isCurrency } from '#http/core/values/currencies.ts'
import { isRefusal, type Refusal, type Written } from '#http/core/values/numbers.ts'
import { readQuantity } from '#http/core/values/quantities.ts'
import type { Currency } from '#util/currencies.ts'
import { priceAmountMax } from '#util/money.ts'

/** The shop's currency, and the locale in which forms write its amounts. */
export type AmountFormat = Currency & { readonly locale: string }

/** Returns the shop's current amount format. */
export function getAmountFormat({ node, i18n }: Pick<AppContext, 'node' | 'i18n'>): AmountFormat {
  return { ...node.catalog.currency(), locale: i18n.locale }
}

/**
 * Returns a field's text for a reader in `../../values/`. Any locale's notation is accepted, such as `49,90` or
 * `1,299.50`. Misreading `1.299` would be wrong by a factor of 1,000. So that number is accepted only if `locale`
 * gives it the reading that its kind of value usually has.
 */
export function toWritten(text: string, locale: string): Written {
  const { decimal, group } = getSeparators(locale)
  return {
    text: text.trim(),
    settle(mark, usual) {
      const reading = mark === decimal ? 'decimals' : mark === group ? 'thousands' : undefined
      return (usual?.reading ?? reading) === reading ? reading : undefined
    },
  }
}

/** Returns a field's error for a refusal. `expected` says what to enter, for a text of the wrong form. */
export function describeRefusal(refusal: Refusal, text: string, locale: string, expected: string): string {
  if (refusal.refused === 'negative') return t('Must not be negative.')
  if (refusal.refused === 'plus') return t('Enter the number itself, without a plus sign.')
  if (refusal.refused !== 'ambiguous') return expected
  const values = { text: text.trim(), small: formatDecimal(refusal.small, locale), large: refusal.large }
  return t('"{text}" can mean {small} or {large}. Leave out any thousands separator.', values)
}

/** Writes decimal text with the locale's decimal mark, for the value of an input. */
export function formatDecimal(decimal: string, locale: string): string {
  return decimal.replace('.', getSeparators(locale).decimal)
}

/** The limits of a typed amount, in minor units. An amount that `isSigned` is a change. */
export type AmountRange = {
  readonly isPositive?: boolean
  readonly max?: number
  readonly isSigned?: boolean
}

/** Reads a typed amount of money in minor units. Returns an error message if it is invalid. */
export function readTypedAmount(
  text: string,
  format: AmountFormat,
  range: AmountRange = {},
): number | string {
  const { locale, code, digits } = format
  const { isPositive = false, max = priceAmountMax, isSigned = false } = range
  const read = readAmount(toWritten(text, locale), format, { max, isSigned })
  if (!isRefusal(read)) return isPositive && read.amount === 0 ? t('Enter an amount above 0.') : read.amount
  if (read.refused === 'large') return t('Must be at most {max}.', { max: formatAmount(max, locale, digits) })
  if (read.refused === 'decimals')
    return digits === 0 ? t('Enter a whole number.') : t('Enter at most {digits} decimal places.', { digits })
  if (read.refused === 'unit' && isCurrency(read.unit))
    return t('Enter the amount in {code}, not in {unit}.', { code, unit: read.unit })
  const expected = t('Enter an amount such as {example}.', { example: formatAmount(12_999, locale, digits) })
  return describeRefusal(read, text, locale, expected)
}

/** Reads a typed number of units from 0 through `max`. An empty field is 0. Returns null for any other text. */
export function readTypedUnits(text: string, max: number): number | null {
  const read = readQuantity({ text: text.trim() || '0', settle: () => undefined })
  return isRefusal(read) || read.sign !== '' || read.quantity > max ? null : read.quantity
}

/** Reads a typed position in a list, from 1 through `max`. Returns null for any other text. */
export function readTypedPosition(text = '', max = Number.MAX_SAFE_INTEGER): number | null {
  const read = readQuantity({ text: text.trim(), settle: () => undefined }, false)
  return isRefusal(read) || read.sign !== '' || read.quantity < 1 || read.quantity > max
    ? null
    : read.quantity
}

/** Formats minor units for the value of an input. */
export function formatAmount(amount: number, locale: string, digits: number): string {
  return formatDecimal(formatPrice(amount, digits), locale)
}

/** Formats minor units for a list. */
export function formatMoney({ i18n, node }: AppContext, amount: number): string {
  return i18n.money(amount, node.catalog.currency().code)
}
