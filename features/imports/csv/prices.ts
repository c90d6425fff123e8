/** Converts the numbers of a file to prices, without floating-point arithmetic. */

import type { Warn } from '#features/imports/warnings.ts'
import { quote } from '#http/core/csv/cells.ts'
import type { Decimal } from '#http/core/csv/numbers.ts'
import { parsePrice } from '#http/core/ui/i18n/price.ts'
import { findIsoCurrency, type Currency } from '#util/currencies.ts'
import { withValues, type Message } from '#util/message.ts'
import { priceAmountMax, type Money } from '#util/money.ts'

/**
 * Matches floating-point error in the digits after the minor unit, as in 12.340000000000002 or 19.989999771.
 * Such prices come from programs that compute in binary.
 */
const floatingPointNoise = /^(?:0000|9999)\d\d/
/**
 * Matches a currency symbol or abbreviation. It includes the backslash, because the Japanese and Korean code
 * pages use that byte for the yen and won signs.
 */
const currencySign = /^(?:[A-Z]{0,3}\p{Sc}|\\|kr|zł|kč|ft|lei|лв|руб|р|грн|rs|rp|rm|r|s?fr|tl|円|元|원)$/iu

/** Returns whether a text is a currency's sign, abbreviation or code. */
export function isCurrency(unit: string): boolean {
  return currencySign.test(unit) || findIsoCurrency(unit) !== null
}

/**
 * Returns the price for the `number` in a cell with the `text`, or a message that says why it is none. If
 * `rounds` is set, extra decimal places are rounded off instead of rejected.
 */
export function toPrice(
  { text, number }: { readonly text: string; readonly number: Decimal | null },
  { code, digits }: Currency,
  warn: Warn,
  rounds: boolean,
): Money | Message {
  if (number === null || number.isNegative || (number.unit !== '' && !isCurrency(number.unit)))
    return withValues('{value} is not a price', { value: quote(text) })
  const { whole, fraction } = number
  const excess = fraction.slice(digits)
  const isNoise = floatingPointNoise.test(excess)
  const isRounded = (rounds || isNoise) && /[^0]/.test(excess)
  if (isRounded && !isNoise)
    warn('shortened', withValues('Prices were rounded to {count} decimal places.', { count: digits }))
  const parsed = parsePrice(`${whole}.${isRounded ? fraction.slice(0, digits) : fraction}`, digits)
  if (typeof parsed === 'string') return parsed
  const amount = parsed + (isRounded && Number(fraction[digits]) >= 5 ? 1 : 0)
  return amount > priceAmountMax ? 'the price is too high' : { amount, currency: code }
}
