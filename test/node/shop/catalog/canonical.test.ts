/** The stored form of a product. Nodes compare its hash, so it must be the same in every release. */

import { expect, test, vi } from 'vitest'
import {
  decodeProduct,
  encodeFields,
  encodeProduct,
  readPriceHistories,
} from '#node/shop/catalog/canonical.ts'
import type { StoredProduct } from '#node/shop/catalog/product.ts'
import { findMissingField } from '#util/json.ts'

const usd = (amount: number) => ({ amount, currency: 'USD' })
const stamps = { catalogVersion: 3, updatedAt: '2026-01-01T00:00:00.000Z' }
const texts = { handle: 'tea', title: 'Tea', description: '', vendor: '', category: '', tags: [] }
const variant = { id: 'tin', sku: null, title: '', options: {}, price: usd(900) }

/** Products as 1.0.0-rc.4 stores them. Don't add a later field to them. */
const plain = { ...texts, images: [], status: 'active', options: [], variants: [variant], ...stamps }
const full = {
  ...texts,
  images: [{ src: '/tea.jpg', alt: '', focalPoint: { x: 0, y: 20 } }],
  status: 'draft',
  options: [
    { name: 'Size', values: ['L'] },
    { name: 'Color', values: ['Red'] },
  ],
  variants: [
    {
      ...variant,
      options: { Size: 'L', Color: 'Red' },
      compareAtPrice: usd(0),
      saleEndsAt: '2090-02-01T00:00:00.000Z',
      image: '/tin.jpg',
      barcode: '1',
      weightGrams: 0,
      taxable: false,
      requiresShipping: false,
      taxClass: 'reduced',
      unitPriceMeasurement: { quantityValue: 250, quantityUnit: 'g', referenceValue: 1, referenceUnit: 'kg' },
      scheduledSale: { price: usd(700), startsAt: '2091-01-01T00:00:00.000Z', endsAt: null },
      metadata: { shelf: '9' },
      priorPrice: usd(1_500),
      priceHistory: [[1_500, 1]],
    },
  ],
  seoTitle: 'Buy tea',
  seoDescription: 'Fresh',
  metadata: { supplier: 'Kyoto' },
  imageCopies: [['hash', '/copy.jpg']],
  ...stamps,
}

/** Parses JSON, and reverses the keys of each object. */
function parseReversed(text: string): StoredProduct {
  return JSON.parse(text, (_, value: unknown) =>
    value?.constructor === Object ? Object.fromEntries(Object.entries(value).toReversed()) : value,
  ) as StoredProduct
}

test.for(Object.entries({ plain, full }))(
  'a %s product is stored as in 1.0.0-rc.4, whatever the order of its keys',
  ([, product]) => {
    const text = JSON.stringify(product)
    const stored = parseReversed(text)
    const encoded = encodeProduct(decodeProduct(stored), stored.imageCopies, readPriceHistories(stored))
    expect(JSON.stringify(encoded)).toBe(text)
  },
)

test('encoding copies a variant’s options only if they are out of order', () => {
  const countCopies = (stored: StoredProduct): number =>
    encodeProduct(decodeProduct(stored)).variants.filter(
      ({ options }, at) => options !== stored.variants[at]!.options,
    ).length
  const text = JSON.stringify(full)
  expect(countCopies(JSON.parse(text) as StoredProduct)).toBe(0)
  expect(countCopies(parseReversed(text))).toBe(1)
})

test('the search for unknown fields does not walk through a variant’s options', () => {
  const stored = JSON.parse(JSON.stringify(full)) as StoredProduct
  using entries = vi.spyOn(Object, 'entries')
  expect(findMissingField(stored, encodeFields(stored))).toBeNull()
  expect(entries.mock.calls.filter(([object]) => object === stored.variants[0]!.options)).toEqual([])
})

test('the search for unknown fields does not walk through the values of a product’s options', () => {
  const stored = JSON.parse(JSON.stringify(full)) as StoredProduct
  using entries = vi.spyOn(Object, 'entries')
  expect(findMissingField(stored, encodeFields(stored))).toBeNull()
  expect(entries.mock.calls.filter(([object]) => object === stored.options[0]!.values)).toEqual([])
})
