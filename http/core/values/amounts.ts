/** Reads amounts of money, such as prices, payments and balances. */

import type { Currency } from '#util/currencies.ts'
import { isCurrency, namesCurrency } from './currencies.ts'
import { isRefusal, readNumber, refuseSign, type Refusal, type Written } from './numbers.ts'

/**
 * Matches floating-point error in the digits after the minor unit, as in 12.340000000000002 or 19.989999771.
 * Such amounts come from programs that compute in binary.
 */
const floatingPointNoise = /^(?:0000|9999)\d\d/

/** An amount in minor units. It `isRounded` if it has lost more than floating-point error. */
export type Amount = { readonly amount: number; readonly isRounded: boolean }

type Options = {
  /** The largest amount, in minor units. */
  readonly max: number
  /** Whether the amount is a change, and so may have a sign. */
  readonly isSigned?: boolean
  /** Whether extra decimal places are rounded off, instead of refused. */
  readonly rounds?: boolean
}

/** Reads an amount in `currency`. A sign, code or name of any other currency is refused. */
export function readAmount(
  written: Written,
  { code, digits }: Currency,
  { max, isSigned = false, rounds = false }: Options,
): Amount | Refusal {
  const { titleUnit } = written
  // A price may be that of a kilogram or of a box. A share, a change or a number of thousands is no price.
  if (titleUnit !== undefined && /^(?:[^\p{L}\p{Sc}]|thousand|tsd|tausend)/iu.test(titleUnit))
    return { refused: 'title', unit: titleUnit }
  // In a currency without minor units, 1,500 has only one reading that is an amount.
  const number = readNumber(written, { reading: digits < 3 ? 'thousands' : 'decimals', isSure: digits === 0 })
  if (isRefusal(number)) return number
  const { whole, fraction, unit } = number
  const isZero = !/[^0]/.test(whole + fraction)
  // Zero is the same amount in every currency.
  if (unit !== '' && !namesCurrency(unit, code) && !(isZero && isCurrency(unit)))
    return { refused: 'unit', unit }
  const excess = fraction.slice(digits)
  const isNoise = floatingPointNoise.test(excess)
  const isRounded = /[^0]/.test(excess) && !isNoise
  const amount = Number(whole + fraction.slice(0, digits).padEnd(digits, '0')) + Number(/^[5-9]/.test(excess))
  // A calculation whose result is 0 may leave its error on either side of 0.
  const signRefusal = isSigned || (amount === 0 && isNoise) ? undefined : refuseSign(number)
  if (signRefusal !== undefined) return signRefusal
  if (isRounded && !rounds) return { refused: 'decimals' }
  if (amount > max) return { refused: 'large' }
  return { amount: number.sign === '-' ? 0 - amount : amount, isRounded }
}
