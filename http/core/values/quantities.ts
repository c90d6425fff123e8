/** Reads whole numbers, such as units in stock or days. */

import { isRefusal, readNumber, toNumber, type Decimal, type Refusal, type Written } from './numbers.ts'
import { findUnit } from './units.ts'

/** A whole number with the sign that was written. Only the caller knows whether a sign asks for a change. */
export type Quantity = { readonly quantity: number; readonly sign: Decimal['sign'] }

/**
 * Reads a whole number.
 * @param countsItems Whether a unit such as `pcs` is allowed. Any other unit is always refused.
 */
export function readQuantity(written: Written, countsItems = true): Quantity | Refusal {
  if (written.titleUnit !== undefined) return { refused: 'title', unit: written.titleUnit }
  const number = readNumber(written, { reading: 'thousands' })
  if (isRefusal(number)) return number
  const { unit } = number
  if (unit !== '' && !(countsItems && findUnit(unit) === 'item')) return { refused: 'unit', unit }
  if (/[^0]/.test(number.fraction)) return { refused: 'decimals' }
  return { quantity: toNumber(number), sign: number.sign }
}
