import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { asAdmin, fetchFrom, openShop, startShop, type TestNode, type Json } from '#test/fixtures/shop.ts'
import { cases } from '#test/harness/settings.ts'
import { exportWorkbook, importWorkbook, withoutNotes } from './importing-shop.ts'

const currencies = ['USD', 'JPY', 'BHD']
const word = fc
  .oneof(
    fc.string({ unit: 'grapheme', minLength: 1, maxLength: 12 }),
    fc.stringMatching(/^['=@+0-9a-]{1,3}$/),
    fc.constantFrom('1/2', '10.0', '95%', 'true', 'May 5', "'1/2", '0,5 l', '"a"', '"a", b'),
    fc.constantFrom('_x0041_', '#N/A', '4-Mar', '00982', '4006381333931', '4.1E+12', '\uFFFF'),
  )
  .map((text) => text.replaceAll('\0', '').trim() || 'x')
const free = fc
  .string({
    unit: fc.constantFrom('a', 'é', '"', ',', '\n', '\r', '\r\n', ' ', ';', '<b>', '漢', '=', "'", '\t'),
    maxLength: 30,
  })
  .filter((text) => text.isWellFormed())
const tag = word.map((text) => text.replaceAll(',', ' ').trim() || 'x')
const metadata = fc.option(fc.record({ shelf: word }), { nil: undefined })
const names = fc.uniqueArray(
  fc.constantFrom('Size', 'Colour', 'Cut, of cloth', 'Größe', 'Title', '=1', '2'),
  {
    maxLength: 4,
  },
)
const code = fc.option(
  fc.oneof(word, fc.constantFrom('A', '007', "'007", '4E+12', '4006381333931', '="1"')),
  { freq: 2 },
)
const amount = fc.integer({ min: 0, max: 1_000_000_000 })
/** Few values, so that variants often have the same ones. */
const value = fc.oneof(word, fc.constantFrom('S', '08', '-1'), fc.constant('S'))
const variant = fc.record({
  sku: code,
  barcode: code,
  title: fc.option(word, { nil: undefined, freq: 2 }),
  values: fc.tuple(value, value, value, value),
  price: amount,
  compareAtPrice: fc.option(amount),
  image: fc.option(word),
  weightGrams: fc.option(fc.integer({ min: 0, max: 1_000_000_000 })),
  metadata,
  taxable: fc.boolean(),
  requiresShipping: fc.boolean(),
  taxClass: fc.option(fc.constantFrom('reduced', 'Standard', 'parent', '=7, "x"', '07')),
  unitPriceMeasurement: fc.option(
    fc.record({
      quantityValue: fc.constantFrom(0.001, 1.125, 250, 1_000_000),
      quantityUnit: fc.constantFrom('l', 'floz', 'm3'),
      referenceValue: fc.constantFrom(1, 100),
      referenceUnit: fc.constantFrom('ml', 'cl'),
    }),
  ),
})
const shape = fc.record({
  title: word,
  description: free,
  vendor: word,
  category: word,
  tags: fc.uniqueArray(tag, { maxLength: 3 }),
  status: fc.constantFrom('active', 'draft', 'archived'),
  seoTitle: free,
  seoDescription: free,
  names,
  metadata,
  variants: fc.array(variant, { minLength: 1, maxLength: 4 }),
  images: fc.array(
    fc.record({ src: value, alt: free, focalPoint: fc.constantFrom(undefined, { x: 0, y: 75 }) }),
    { maxLength: 5 },
  ),
})
type Shape = typeof shape extends fc.Arbitrary<infer Value> ? Value : never

function buildProduct({ names: options, variants, ...rest }: Shape, currency: string) {
  return {
    ...rest,
    variants: variants.map(({ values, price, compareAtPrice, ...attributes }) => ({
      ...attributes,
      options: Object.fromEntries(options.map((name, at) => [name, values[at]])),
      price: { amount: price, currency },
      compareAtPrice: compareAtPrice === null ? null : { amount: compareAtPrice, currency },
    })),
  }
}

/** Removes what differs between shops: versions, timestamps, variant ids, and the notes that name the shop. */
function unstamped(lines: string): string {
  return withoutNotes(lines).replace(/"catalogVersion":\d+,"updatedAt":"[^"]*"|"id":"var_\w+"/g, '')
}

async function exported(app: TestNode, format = 'csv'): Promise<string> {
  return (await fetchFrom(app, `/api/admin/export?format=${format}`, { headers: asAdmin })).text
}

async function load(app: TestNode, body: string, format = 'csv'): Promise<Json> {
  const type = format === 'csv' ? 'text/csv' : 'application/jsonl'
  return (await fetchFrom(app, '/api/admin/import', { body, type, headers: asAdmin })).json
}

test('importing an export reproduces the catalog in an empty shop, and changes nothing in the original shop', async () => {
  await fc.assert(
    fc.property(
      fc.array(shape, { minLength: 1, maxLength: 16 }),
      fc.constantFrom(...currencies),
      async (shapes, currency) => {
        const shops = await Promise.all(
          [1, 2, 3, 4].map((seed) => openShop({ seed, nodeConfig: { currency } })),
        )
        const [source, target, third, fourth] = shops.map(({ app }) => app) as [
          TestNode,
          TestNode,
          TestNode,
          TestNode,
        ]
        const products = shapes.map((one, index) => ({
          handle: `p${index}`,
          ...buildProduct(one, currency),
        }))
        const created = { created: shapes.length, rejected: [] }
        const unchanged = { unchanged: shapes.length, rejected: [] }
        expect(
          await load(source, products.map((one) => JSON.stringify(one)).join('\n'), 'jsonl'),
        ).toMatchObject(created)
        const file = await exported(source)
        expect(await load(target, file)).toMatchObject(created)
        expect(unstamped(await exported(target))).toBe(unstamped(file))
        expect(unstamped(await exported(target, 'jsonl'))).toBe(unstamped(await exported(source, 'jsonl')))
        expect(await load(source, file)).toMatchObject(unchanged)
        const workbook = await exportWorkbook(source)
        expect(await importWorkbook(fourth, workbook)).toMatchObject(created)
        expect(unstamped(await exported(fourth, 'jsonl'))).toBe(unstamped(await exported(source, 'jsonl')))
        expect(await importWorkbook(source, workbook)).toMatchObject(unchanged)
        const lines = await exported(source, 'jsonl')
        expect(await load(third, lines, 'jsonl')).toMatchObject(created)
        expect(unstamped(await exported(third, 'jsonl'))).toBe(unstamped(lines))
        expect(await load(source, lines, 'jsonl')).toMatchObject(unchanged)
        expect(await exported(source, 'jsonl')).toBe(lines)
        // Each product gets the values of the next, and the old files undo none of that.
        const rotated = products.map(({ handle }, at) => ({
          ...products[(at + 1) % products.length],
          handle,
        }))
        for (const { handle, ...json } of rotated)
          await fetchFrom(source, `/api/admin/products/${handle}`, { method: 'PUT', headers: asAdmin, json })
        expect(await load(source, file)).toMatchObject(unchanged)
        await Promise.all(shops.map(({ close }) => close()))
      },
    ),
    { numRuns: cases(40) },
  )
})

test('a product with 2,048 variants round-trips', async () => {
  const [{ app: source }, { app: target }] = await Promise.all([startShop(), startShop({ seed: 2 })])
  const variants = Array.from({ length: 2_048 }, (_, index) => ({
    sku: index % 2 === 0 ? null : 'SAME',
    options: { Width: `W${index % 64}`, Length: `L${index >> 7}` },
    price: { amount: index, currency: 'USD' },
  }))
  await load(source, JSON.stringify({ handle: 'blind', title: 'Blind', variants }), 'jsonl')
  const file = await exported(source)
  expect(await load(source, file)).toMatchObject({ unchanged: 1 })
  expect(await load(target, file)).toMatchObject({ created: 1 })
  expect(unstamped(await exported(target))).toBe(unstamped(file))
  const tooMany = await load(target, `${file}${file.split('\n').at(-2)}\n`)
  expect(tooMany['rejected']).toEqual([{ line: 2, reason: expect.stringContaining('2049 variants') }])
})

test('no input crashes the import', async () => {
  const cell = fc.oneof(
    free,
    fc.constantFrom('Handle', 'Title', 'Variant Price', '1.00', 'a', '"', 'Option1 Name', 'Option1 Value'),
  )
  const file = fc
    .array(
      fc.array(cell, { maxLength: 6 }).map((cells) => cells.join(',')),
      { maxLength: 8 },
    )
    .map((rows) => rows.join('\n'))
  const { app } = await startShop()
  await fc.assert(
    fc.property(fc.boolean(), file, async (headed, text) => {
      const body = headed ? `Handle,Title,Variant Price,Option1 Name,Option1 Value\n${text}` : text
      const { status } = await fetchFrom(app, '/api/admin/import', {
        body,
        type: 'text/csv',
        headers: asAdmin,
      })
      expect([200, 400]).toContain(status)
    }),
    { numRuns: cases(300) },
  )
})
