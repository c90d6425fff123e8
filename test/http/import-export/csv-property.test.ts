import fc from 'fast-check'
import { expect, test } from 'vitest'
import { asAdmin, fetchFrom, openShop, startShop, type TestNode, type Json } from '../../fixtures/shop.ts'
import { cases } from '../../harness/settings.ts'

const currencies = ['USD', 'JPY', 'BHD']
const word = fc
  .string({ unit: 'grapheme', minLength: 1, maxLength: 12 })
  .map((text) => text.replaceAll('\0', '').trim() || 'x')
const free = fc
  .string({
    unit: fc.constantFrom('a', 'é', '"', ',', '\n', '\r', '\r\n', ' ', ';', '<b>', '漢', '='),
    maxLength: 30,
  })
  .filter((text) => text.isWellFormed())
const tag = word.map((text) => text.replaceAll(',', ' ').trim() || 'x')
const names = fc.uniqueArray(fc.constantFrom('Size', 'Colour', 'Cut, of cloth', 'Größe', 'Title'), {
  maxLength: 3,
})

type Shape = { title: string; names: string[]; values: string[][]; prices: number[]; images: string[] } & {
  [name: string]: unknown
}

const shape: fc.Arbitrary<Shape> = fc.record({
  title: word,
  description: free,
  vendor: word,
  category: word,
  tags: fc.uniqueArray(tag, { maxLength: 3 }),
  status: fc.constantFrom('active', 'draft', 'archived'),
  names,
  values: fc.array(fc.tuple(word, word, word), { minLength: 1, maxLength: 4 }),
  prices: fc.array(fc.integer({ min: 0, max: 1_000_000_000 }), { minLength: 4, maxLength: 4 }),
  images: fc.uniqueArray(word, { maxLength: 5 }),
})

function buildProduct(
  { names: options, values, prices, images, ...rest }: Shape,
  index: number,
  currency: string,
) {
  const variants = values.map((row, position) => ({
    sku: `SKU-${index}-${position}`,
    options: Object.fromEntries(options.map((name, at) => [name, row[at] ?? 'x'])),
    price: { amount: prices[position] ?? 0, currency },
  }))
  return { ...rest, images: images.map((src) => ({ src, alt: `alt of ${src}` })), variants }
}

async function exported(app: TestNode, format = 'csv'): Promise<string> {
  return (await fetchFrom(app, `/api/admin/export?format=${format}`, { headers: asAdmin })).text
}

async function load(app: TestNode, body: string, format = 'csv'): Promise<Json> {
  const type = format === 'csv' ? 'text/csv' : 'application/jsonl'
  return (await fetchFrom(app, '/api/admin/import', { body, type, headers: asAdmin })).json
}

test('export and import round-trip: an empty shop exports the same file, and the source shop is unchanged', async () => {
  await fc.assert(
    fc.asyncProperty(
      fc.array(shape, { minLength: 1, maxLength: 16 }),
      fc.constantFrom(...currencies),
      async (shapes, currency) => {
        const shops = await Promise.all([1, 2, 3].map(() => openShop({ nodeConfig: { currency } })))
        const [source, target, third] = shops.map(({ app }) => app) as [TestNode, TestNode, TestNode]
        const products = shapes.map((one, index) => ({
          handle: `p${index}`,
          ...buildProduct(one, index, currency),
        }))
        const created = { created: shapes.length, rejected: [] }
        const unchanged = { unchanged: shapes.length, rejected: [] }
        expect(
          await load(source, products.map((one) => JSON.stringify(one)).join('\n'), 'jsonl'),
        ).toMatchObject(created)
        const file = await exported(source)
        expect(await load(target, file)).toMatchObject(created)
        expect(await exported(target)).toBe(file)
        expect(await load(source, file)).toMatchObject(unchanged)
        // Unlike CSV, JSON Lines preserves variant titles. Versions and timestamps differ per shop.
        const lines = await exported(source, 'jsonl')
        expect(await load(third, lines, 'jsonl')).toMatchObject(created)
        const unstamped = (text: string): string =>
          text.replace(/"catalogVersion":\d+,"updatedAt":"[^"]*"/g, '"catalogVersion":0')
        expect(unstamped(await exported(third, 'jsonl'))).toBe(unstamped(lines))
        expect(await load(source, lines, 'jsonl')).toMatchObject(unchanged)
        expect(await exported(source, 'jsonl')).toBe(lines)
        await Promise.all(shops.map(({ close }) => close()))
      },
    ),
    { numRuns: cases(40) },
  )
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
    fc.asyncProperty(fc.boolean(), file, async (headed, text) => {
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
