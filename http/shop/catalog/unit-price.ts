/** Units as people write them, and unit prices in the API. */

import { z } from '@hono/zod-openapi'
import { serializeMoney } from '#http/core/routes/money.ts'
import { findUnit } from '#http/core/values/units.ts'
import {
  checkMeasurement,
  computeUnitPrice,
  measurementShape,
  unitNames,
  type Measurement,
  type Unit,
} from '#node/shop/catalog/unit-price.ts'
import type { Currency } from '#util/currencies.ts'

const symbols: { readonly [unit in Unit]?: string } = { m2: 'm²', m3: 'm³', ft2: 'ft²', floz: 'fl oz' }

/** Returns the symbol of a unit, such as `m²`. */
export function formatUnit(unit: Unit): string {
  return symbols[unit] ?? unit
}

/** Returns the unit of a unit price that a symbol or name stands for, in any case, or undefined. */
export function parseUnit(text: string): Unit | undefined {
  const symbol = findUnit(text)
  return unitNames.find((unit) => unit === symbol)
}

/** A variant's measurement in a request or a response. */
export const measurementField = z
  .strictObject(measurementShape)
  .superRefine(checkMeasurement)
  .nullable()
  .describe('How much the variant contains, and the amount for which its unit price is shown')

/** Serializes the unit price of something that costs `amount`. Returns undefined without a measurement. */
export function serializePricePerUnit(amount: number, measurement: Measurement | null, currency: Currency) {
  if (measurement === null) return undefined
  const { referenceValue, referenceUnit } = measurement
  const price = serializeMoney(computeUnitPrice(amount, measurement), currency)
  return { price, referenceValue, referenceUnit }
}
