/** Reads numbers that have a unit: weights, and measures such as 500 ml. */

import {
  isRefusal,
  parseNumeral,
  readNumber,
  refuseSign,
  toNumber,
  type Refusal,
  type Written,
} from './numbers.ts'
import { findUnit, type UnitSymbol } from './units.ts'

const gramsPerUnit: { readonly [unit in UnitSymbol]?: number } = {
  mg: 0.001,
  g: 1,
  dag: 10,
  kg: 1_000,
  t: 1_000_000,
  oz: 28.349523125,
  lb: 453.59237,
}
/** In these units, three decimal places are common, and thousands are not. */
const largeUnits: ReadonlySet<UnitSymbol> = new Set(['kg', 't', 'oz', 'lb', 'l', 'gal', 'm', 'm2', 'm3'])

/**
 * Reads a number with its unit. That is the unit beside the number, or else the one in the column's title, or
 * else `otherwise`, such as the text of a column of units.
 */
export function readMeasure(written: Written, otherwise = ''): { value: number; unit: UnitSymbol } | Refusal {
  const numeral = parseNumeral(written.text)
  if (numeral === null) return { refused: 'malformed' }
  const stated = numeral.unit || (written.titleUnit ?? otherwise)
  const unit = findUnit(stated)
  if (unit === undefined) return { refused: 'unit', unit: stated }
  const isLarge = largeUnits.has(unit)
  const number = readNumber(written, isLarge ? { reading: 'decimals', isSure: true } : undefined)
  return isRefusal(number) ? number : (refuseSign(number) ?? { value: toNumber(number), unit })
}

/**
 * Reads a weight like `readMeasure`, and rounds it to whole grams. If nothing states a unit, a whole number is
 * in grams, and 1.5 is refused, because it is more likely in kilograms or pounds.
 */
export function readWeight(written: Written, otherwise?: string): number | Refusal {
  const measure = readMeasure(written, otherwise ?? 'g')
  if (isRefusal(measure)) return measure
  const factor = gramsPerUnit[measure.unit]
  if (factor === undefined) return { refused: 'unit', unit: measure.unit }
  const isAssumed = (written.titleUnit ?? otherwise) === undefined && parseNumeral(written.text)!.unit === ''
  if (isAssumed && !Number.isInteger(measure.value)) return { refused: 'decimals' }
  return Math.round(measure.value * factor)
}
