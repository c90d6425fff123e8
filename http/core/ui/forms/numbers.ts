/** Numbers in admin forms, which follow the shop's locale. */

import type { AppContext } from '#http/core/context.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { formatPrice, getSeparators, parsePrice } from '#http/core/ui/i18n/price.ts'
import type { Currency } from '#util/currencies.ts'
import { truncate } from '#util/unicode.ts'
import { toPlainText } from './typed-text.ts'

/** The shop's currency, and the locale in which forms write its amounts. */
export type AmountFormat = Currency & { readonly locale: string }

/** Returns the shop's current amount format. */
export function getAmountFormat({ node, i18n }: Pick<AppContext, 'node' | 'i18n'>): AmountFormat {
  return { ...node.catalog.currency(), locale: i18n.locale }
}

/**
 * Matches an ambiguous number such as `1.299`, whose separator groups thousands in some locales and starts
 * the decimals in others.
 */
const twoReadings = /^[-+]?[1-9]\d{0,2}([.,])\d{3}$/
/**
 * Matches a number with digit grouping: a sign, groups of three digits (or of two before the last group, as
 * in India), and optional decimals.
 */
const grouped = /^([-+]?)([1-9]\d{0,2}([., '’])(?:\d{2,3}\3){0,5}\d{3})(?:(?!\3)[.,](\d*))?$/
const ungrouped = /^([-+]?)(?=[.,]?\d)(\d*)(?:[.,](\d*))?$/

function clean(typed: string): string {
  return toPlainText(typed).replaceAll('٫', '.').replaceAll('٬', ' ')
}

/**
 * Converts a typed number to decimal text with a point and without grouping. It accepts the notation of any
 * locale, such as `49,90` or `1,299.50`. `locale` matters only for an ambiguous number such as `1.299`, which
 * is 1299 in German. Text that is not a number is returned trimmed.
 */
export function readDecimal(typed: string, locale: string): string {
  const text = clean(typed)
  const mark = twoReadings.exec(text)?.[1]
  const isDecimal = mark !== undefined && mark !== getSeparators(locale).group
  const [, sign, whole, , fraction] = (isDecimal ? null : grouped.exec(text)) ?? []
  const [, plainSign, plainWhole, plainFraction] = ungrouped.exec(text) ?? []
  if (whole !== undefined) return joinDecimal(sign, whole.replace(/\D/g, ''), fraction)
  return plainWhole === undefined ? typed.trim() : joinDecimal(plainSign, plainWhole, plainFraction)
}

function joinDecimal(sign: string | undefined, whole: string, fraction = ''): string {
  return `${sign === '-' ? '-' : ''}${whole || '0'}${fraction === '' ? '' : `.${fraction}`}`
}

/**
 * Like `readDecimal`, for a percentage with an optional `%`. A percentage has no thousands separator, so
 * `8.875` and `8,875` mean the same in every locale.
 */
export function readPercent(typed: string): string {
  return readDecimal(typed.replace(/%\s*$/, '').replace(',', '.'), 'en')
}

/** Writes decimal text with the locale's decimal mark, for the value of an input. */
export function formatDecimal(decimal: string, locale: string): string {
  return decimal.replace('.', getSeparators(locale).decimal)
}

/**
 * Parses a typed amount of money to minor units. Returns an error message if it is invalid.
 *
 * An amount such as `1.299` is ambiguous, and misreading it would be wrong by a factor of 1,000. It is
 * accepted in two cases:
 * - As 1299, if the locale groups digits with that separator, and the currency has fewer than three decimals.
 * - As a decimal, if the separator is the locale's decimal mark, and the currency has at least three
 *   decimals.
 */
export function readAmount(typed: string, locale: string, digits: number): number | string {
  const text = clean(typed.replace(/^\s*\p{Sc}|\p{Sc}\s*$/u, ''))
  const mark = twoReadings.exec(text)?.[1]
  const { decimal, group } = getSeparators(locale)
  if (mark !== undefined && mark !== (digits < 3 ? group : decimal))
    return t('"{text}" is ambiguous', { text })
  const number = readDecimal(text, locale)
  if (!/^\d{1,12}(?:\.\d{1,12})?$/.test(number))
    return t('"{text}" is not a price', { text: truncate(typed.trim(), 40) })
  const amount = parsePrice(number, digits)
  if (typeof amount === 'number') return amount
  return digits === 0 ? t('a price has no decimals') : t('a price has at most {digits} decimals', { digits })
}

/** Formats minor units for the value of an input. */
export function formatAmount(amount: number, locale: string, digits: number): string {
  return formatDecimal(formatPrice(amount, digits), locale)
}

/** Formats minor units for a list. */
export function formatMoney({ i18n, node }: AppContext, amount: number): string {
  return i18n.money(amount, node.catalog.currency().code)
}
