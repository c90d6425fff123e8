/** Unit prices, such as €19.60/kg. The measurement is Shopify's `unitPriceMeasurement`. */

import { z } from 'zod'

/**
 * Each unit's kind and exact size, as a multiple of 1 ng, 0.1 pl, 1 µm or 1 µm². Pints and gallons are those
 * of the US.
 */
const units = {
  mg: ['weight', 1_000_000n],
  g: ['weight', 1_000_000_000n],
  kg: ['weight', 1_000_000_000_000n],
  oz: ['weight', 28_349_523_125n],
  lb: ['weight', 453_592_370_000n],
  ml: ['volume', 10_000_000_000n],
  cl: ['volume', 100_000_000_000n],
  l: ['volume', 10_000_000_000_000n],
  m3: ['volume', 10_000_000_000_000_000n],
  floz: ['volume', 295_735_295_625n],
  pt: ['volume', 4_731_764_730_000n],
  qt: ['volume', 9_463_529_460_000n],
  gal: ['volume', 37_854_117_840_000n],
  mm: ['length', 1_000n],
  cm: ['length', 10_000n],
  m: ['length', 1_000_000n],
  in: ['length', 25_400n],
  ft: ['length', 304_800n],
  yd: ['length', 914_400n],
  m2: ['area', 1_000_000_000_000n],
  ft2: ['area', 92_903_040_000n],
  item: ['count', 1n],
} as const

/** A unit of weight, volume, length, area or count. */
export type Unit = keyof typeof units
/** All units, grouped by kind. */
export const unitNames = Object.keys(units) as Unit[]
/** An amount of a unit, with at most three decimals. */
export type Measure = { readonly value: number; readonly unit: Unit }

/**
 * The largest allowed quantity or reference value, and the largest ratio of reference to quantity. The limit
 * keeps unit prices within the safe integer range.
 */
const valueMax = 1_000_000

/** Returns whether a number is a valid quantity: above 0, up to a million, with at most three decimals. */
function isQuantity(value: number): boolean {
  return value > 0 && value <= valueMax && Math.round(value * 1_000) / 1_000 === value
}

/** Returns a measure's size in thousandths of its kind's smallest unit. */
function toSize(value: number, unit: Unit): bigint {
  return BigInt(Math.round(value * 1_000)) * units[unit][1]
}

/** The fields of a measurement. A schema built from them must also be refined with `checkMeasurement`. */
export const measurementShape = {
  quantityValue: z
    .number()
    .refine(isQuantity, 'must be from 0.001 to 1,000,000, with at most three decimals')
    .describe('From 0.001 to 1,000,000, with at most three decimals'),
  quantityUnit: z.enum(unitNames),
  referenceValue: z.int('must be a whole number').min(1, 'must be at least 1').max(valueMax),
  referenceUnit: z.enum(unitNames),
}
/**
 * How much a variant contains (the quantity), and the amount for which its unit price is shown (the
 * reference).
 */
export type Measurement = z.infer<z.ZodObject<typeof measurementShape>>

/**
 * Adds a validation issue if the reference has a different kind of unit than the quantity (such as liters and
 * grams), or is more than a million times as large.
 */
export function checkMeasurement(measurement: Measurement, context: z.RefinementCtx): void {
  if (context.issues.length > 0) return
  const { quantityValue, quantityUnit, referenceValue, referenceUnit } = measurement
  const [kind] = units[quantityUnit]
  const report = (field: string, message: string): void =>
    context.addIssue({ code: 'custom', path: [field], message })
  if (units[referenceUnit][0] !== kind)
    report('referenceUnit', `must be a unit of ${kind}, like the quantity`)
  else if (toSize(referenceValue, referenceUnit) > toSize(quantityValue, quantityUnit) * BigInt(valueMax))
    report('referenceValue', 'must be at most a million times the quantity')
}

export const measurementSchema = z.object(measurementShape).superRefine(checkMeasurement)

/**
 * Returns the price of the reference amount in minor units, rounded half up. `amount` is the price of the
 * quantity.
 */
export function computeUnitPrice(amount: number, measurement: Measurement): number {
  const quantity = toSize(measurement.quantityValue, measurement.quantityUnit)
  const reference = toSize(measurement.referenceValue, measurement.referenceUnit)
  return Number((2n * BigInt(amount) * reference + quantity) / (2n * quantity))
}

/** Returns a measure's value in another unit of the same kind, in floating point. */
export function convertMeasure({ value, unit }: Measure, to: Unit): number {
  return Number(toSize(value, unit)) / Number(toSize(1, to))
}

const usualReferences: { readonly [unit in Unit]?: Unit } = {
  mg: 'kg',
  g: 'kg',
  ml: 'l',
  cl: 'l',
  mm: 'm',
  cm: 'm',
}

/**
 * Builds a measurement from a quantity and a reference amount. The reference defaults to 1 kg, 1 l or 1 m for
 * metric quantities, and otherwise to 1 of the quantity's own unit.
 */
export function toMeasurement(
  quantity: Measure,
  reference: Measure = { value: 1, unit: usualReferences[quantity.unit] ?? quantity.unit },
): Measurement {
  return {
    quantityValue: quantity.value,
    quantityUnit: quantity.unit,
    referenceValue: reference.value,
    referenceUnit: reference.unit,
  }
}
