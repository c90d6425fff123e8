/** Reads percentages and exchange rates as exact decimal text, such as `8.875`. */

import {
  isRefusal,
  readNumber,
  refuseSign,
  toDecimalText,
  type Decimal,
  type Refusal,
  type Written,
} from './numbers.ts'

/** A percentage. `hasPercentSign` tells 0.19% from a fraction that may stand for 19%. */
export type Percent = {
  readonly percent: string
  readonly sign: Decimal['sign']
  readonly hasPercentSign: boolean
}

/**
 * Reads a percentage. It has no thousands, so `8.875` and `8,875` mean the same everywhere.
 * @param isSigned Whether the percentage is a change, and so may have a sign.
 */
export function readPercent(
  { text, titleUnit = '%' }: Omit<Written, 'settle'>,
  isSigned = false,
): Percent | Refusal {
  if (titleUnit !== '%') return { refused: 'title', unit: titleUnit }
  const number = readNumber({ text, settle: () => 'decimals' })
  if (isRefusal(number)) return number
  const { sign, unit } = number
  if (unit !== '' && unit !== '%') return { refused: 'unit', unit }
  const signRefusal = isSigned ? undefined : refuseSign(number)
  return signRefusal ?? { percent: toDecimalText(number), sign, hasPercentSign: unit === '%' }
}

/** Reads an exchange rate. Most have decimals, but 17,500 rupiahs for a euro is a rate too. */
export function readExchangeRate(written: Written): string | Refusal {
  const number = readNumber(written, { reading: 'decimals' })
  if (isRefusal(number)) return number
  if (number.unit !== '') return { refused: 'unit', unit: number.unit }
  return refuseSign(number) ?? toDecimalText(number)
}
