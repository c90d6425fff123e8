/** Reads amounts of money, such as prices and balances, without floating-point arithmetic. */

import { parsePrice } from '#http/core/ui/i18n/price.ts'
import type { Currency } from '#util/currencies.ts'
import { withValues, type Message } from '#util/message.ts'
import { priceAmountMax } from '#util/money.ts'
import { quote } from './cells.ts'
import { isCurrency } from './currencies.ts'
import type { Table } from './open.ts'
import type { Column, Row } from './table.ts'

/**
 * Matches floating-point error in the digits after the minor unit, as in 12.340000000000002 or 19.989999771.
 * Such amounts come from programs that compute in binary.
 */
const floatingPointNoise = /^(?:0000|9999)\d\d/

/** An amount in minor units. It `isRounded` if it has lost more than floating-point error. */
export type FileAmount = { readonly amount: number; readonly isRounded: boolean }

/**
 * Returns the amount in a cell, or a message that says why the cell is no price. A negative amount is none. The
 * caller finds the `currency` with `createCurrencyReader`.
 * @param rounds Whether extra decimal places are rounded off, instead of rejected. Those that a workbook's format
 * hides are always rounded off.
 * @throws LineError if the number has two readings
 */
export function readAmount(
  { numbers }: Table,
  row: Row,
  column: Column,
  { digits }: Pick<Currency, 'digits'>,
  rounds = false,
): FileAmount | Message {
  // In a currency without minor units, 1,500 has only one reading that is an amount.
  const number = numbers.read(row, column, digits === 0 ? 'thousands' : undefined)
  if (number !== null && 'ambiguity' in number) throw row.toError(number.ambiguity)
  const shown = row.textOrEmpty(column)
  const text = row.value(column) ?? shown
  const refusal = withValues('{value} is not a price', { value: quote(text) })
  if (number === null || (number.unit !== '' && !isCurrency(number.unit))) return refusal
  const { whole, fraction } = number
  const excess = fraction.slice(digits)
  const isNoise = floatingPointNoise.test(excess)
  const isHidden = text !== shown && (/\d\.(\d+)/.exec(shown)?.[1]?.length ?? 0) <= digits
  const isCut = (rounds || isNoise || isHidden) && /[^0]/.test(excess)
  const parsed = parsePrice(`${whole}.${isCut ? fraction.slice(0, digits) : fraction}`, digits)
  if (typeof parsed === 'string') return number.isNegative ? refusal : parsed
  const amount = parsed + (isCut && Number(fraction[digits]) >= 5 ? 1 : 0)
  // A calculation whose result is 0 may leave its error on either side of 0.
  if (number.isNegative && !(amount === 0 && isCut && isNoise)) return refusal
  return amount > priceAmountMax ? 'the price is too high' : { amount, isRounded: isCut && !isNoise }
}
