import { expect, test } from 'vitest'
import {
  computeUnitPrice,
  measurementSchema,
  toMeasurement,
  type Measurement,
  type Unit,
} from '#node/shop/catalog/unit-price.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { handle, merge, variant } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'

function measure(text: string): Measurement {
  const [value, unit, , reference, referenceUnit] = text.split(' ')
  return toMeasurement(
    { value: Number(value), unit: unit as Unit },
    { value: Number(reference), unit: referenceUnit as Unit },
  )
}

test.each([
  [490, '250 g per 1 kg', 1_960],
  [999, '0.75 l per 100 ml', 133],
  [1, '2 item per 1 item', 1],
  [1, '2.001 kg per 1 kg', 0],
  // In floating point, 7 / 0.56 is just below 12.5.
  [7, '0.56 l per 1 l', 13],
  [0, '1 g per 1 kg', 0],
  [1e9, '1 mg per 1 kg', 1e15],
  [1e9, '16 oz per 1 lb', 1e9],
  [1e9, '1 kg per 1 lb', 453_592_370],
  [1e9, '128 floz per 1 gal', 1e9],
  [1e9, '2 pt per 1 qt', 1e9],
  [1e9, '4 qt per 1 gal', 1e9],
  [1e9, '1 l per 1 gal', 3_785_411_784],
  [1e9, '1 m3 per 100 cl', 1e6],
  [1e9, '36 in per 1 yd', 1e9],
  [1e9, '100 cm per 1 ft', 304_800_000],
  [1e9, '25.4 mm per 1 in', 1e9],
  [1e9, '1 m2 per 1 ft2', 92_903_040],
])('a price of %i for %s gives the unit price %i', (amount, text, expected) => {
  expect(computeUnitPrice(amount, measurementSchema.parse(measure(text)))).toBe(expected)
})

test.each([
  ['0 g per 1 kg', 'quantityValue'],
  ['1.0001 g per 1 kg', 'quantityValue'],
  ['1e300 g per 1 kg', 'quantityValue'],
  ['1 stone per 1 kg', 'quantityUnit'],
  ['1 g per 0.5 kg', 'referenceValue'],
  ['1 mg per 2 kg', 'referenceValue'],
  ['1 g per 1 l', 'referenceUnit'],
])('the measurement %s is rejected with an error at the field %s', (text, field) => {
  expect(measurementSchema.safeParse(measure(text)).error?.issues).toMatchObject([{ path: [field] }])
})

test('a variant’s unit price measurement is replicated to a non-voter', async () => {
  const unitPriceMeasurement = measure('62.5 g per 1 kg')
  const cluster = await stockedCluster(4)
  const { api } = cluster.hosts.find(({ parts }) => parts.stores.shop.replicationMode() !== 'log') as Host
  await cluster.changeCatalog(
    merge('tea', { title: 'Tea', variants: [{ ...variant('TEA'), unitPriceMeasurement }] }),
  )
  expect(api.catalog.product(handle('tea'))?.variants[0]).toMatchObject({ unitPriceMeasurement })
})
