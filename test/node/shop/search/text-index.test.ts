/** The text index is a function of the stored products, and its work per step is bounded. */

import * as fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import type { Product } from '#node/shop/catalog/product.ts'
import { descriptionLengthMax } from '#node/shop/search/index/fields.ts'
import { segmentRows } from '#node/shop/search/index/segment.ts'
import { loadLanguage } from '#node/shop/search/text/languages.ts'
import { handle, memoryStores, product, put, variant, type ShopDatabase } from '#test/fixtures/stores.ts'
import { cases } from '#test/harness/settings.ts'

const search = (shop: ShopDatabase, q: string, limit = 50) =>
  shop.lists.page({ q, nearest: true, sort: 'relevance', limit })

const words =
  'kühl kuehl Kühlschrank schrank schränke lamp lamps T-Shirt shirt 1.5 l 绿茶 茶 AB-12 lmap'.split(' ')
const texts = fc
  .array(fc.constantFrom(...words), { minLength: 1, maxLength: 3 })
  .map((some) => some.join(' '))
const names = fc.integer({ min: 1, max: 6 }).map((number) => `p${number}`)
const products = fc
  .record({
    name: names,
    title: texts,
    description: texts,
    code: texts,
    status: fc.constantFrom('active', 'draft'),
  })
  .map(({ name, code, ...more }) =>
    product(name, 1, { ...more, variants: [{ ...variant(name), barcode: code }] }),
  )

test.for(['en', 'de'])(
  'after any sequence of changes, a search index in the language %s gives the same results as a freshly built one',
  async (code) => {
    const language = await loadLanguage(code)
    await fc.assert(
      fc.property(
        fc.array(fc.oneof(products, names), { maxLength: 20 }),
        fc.array(texts),
        (changes, queries) => {
          const changed = memoryStores()
          const fresh = memoryStores()
          for (const { shop } of [changed, fresh]) shop.textIndex.setLanguage(language)
          const last = new Map<string, Product>()
          for (const change of changes) {
            if (typeof change === 'string') {
              changed.shop.transaction((tables) => tables.products.delete(handle(change)))
              last.delete(change)
            } else {
              put(changed.shop, change)
              last.set(change.handle, change)
            }
            changed.shop.textIndex.refresh()
          }
          put(fresh.shop, ...[...last.values()].reverse())
          for (const q of [...queries, 'lamp']) expect(search(changed.shop, q)).toEqual(search(fresh.shop, q))
          expect(changed.shop.textIndex.dictionary.size).toBe(fresh.shop.textIndex.dictionary.size)
          for (const stores of [changed, fresh]) stores.close()
        },
      ),
      { numRuns: cases(30) },
    )
  },
)

test('a large catalog is indexed in steps, and a later change reads only its own row', () => {
  const { shop } = memoryStores()
  const count = segmentRows + 500
  const create = (number: number, title = `Pin ${number}`) =>
    product(`p${number}`, 1, { title, variants: [variant(`SKU-${number}-A`)] })
  put(shop, ...Array.from({ length: count }, (_, number) => create(number)))
  const parse = vi.spyOn(JSON, 'parse')
  expect(shop.textIndex.prepare()).toBe(true)
  expect(parse.mock.calls.length).toBeLessThan(400)
  // One row of the segment that is being built has been read, and one has not.
  put(shop, create(0, 'Needle'), create(1_000, 'Needle'))
  shop.transaction((tables) => [1, 1_001].forEach((number) => tables.products.delete(handle(`p${number}`))))
  const totals = ['pin', 'needle', 'sku', 'sku-2500-a', 'pin 100'].map((q) => search(shop, q).total)
  expect(totals).toEqual([count - 4, 2, count - 2, 1, 9])
  put(shop, create(2_500, 'Needle'))
  parse.mockClear()
  expect(shop.textIndex.prepare()).toBe(false)
  expect(parse).toHaveBeenCalledTimes(1)
  parse.mockRestore()
  expect(search(shop, 'needle').total).toBe(3)
})

test('a prefix that matches thousands of words finds them all, but then the query’s other words no longer match as prefixes', () => {
  const { shop } = memoryStores()
  const toWord = (number: number): string =>
    `co${number.toString(26).replaceAll(/\d/g, (digit) => 'qrstuvwxyz'[+digit]!)}`
  const toText = (first: number): string =>
    Array.from({ length: 400 }, (_, at) => toWord(first + at)).join(' ')
  put(
    shop,
    ...Array.from({ length: 10 }, (_, at) =>
      product(`p${at}`, 1, { title: 'Lampshade', description: toText(400 * at) }),
    ),
  )
  const total = (q: string): number => shop.lists.page({ q, sort: 'relevance', limit: 1 }).total
  expect(['co', 'lampshade co', 'lamp co', 'lamp cor'].map(total)).toEqual([10, 10, 0, 4])
})

test('only the start of a very long description is indexed', () => {
  const { shop } = memoryStores()
  const style = 'x'.repeat(descriptionLengthMax)
  const description = `<p style="${style}">first ${'. '.repeat(descriptionLengthMax)} last</p>`
  put(shop, product('a', 1, { description }))
  expect(search(shop, 'first').total).toBe(1)
  expect(search(shop, 'last').total).toBe(0)
})

test('the search accepts any text in every language', async () => {
  const codes =
    'ar bg da de el es fi fr ga hi hu hy id it lt nb ne nl pt ro ru sa sr sv ta tr uk xx constructor'
  const any = fc.array(fc.oneof(fc.string({ unit: 'binary' }), fc.string(), texts)).map((all) => all.join(''))
  for (const code of codes.split(' ')) {
    const stores = memoryStores()
    stores.shop.textIndex.setLanguage(await loadLanguage(code))
    await fc.assert(
      fc.property(any, (text) => {
        put(stores.shop, product('a', 1, { title: `Lamp ${text}`, description: text }))
        expect(search(stores.shop, `lamp ${text}`).total).toBe(1)
      }),
      { numRuns: cases(10) },
    )
    stores.close()
  }
})
