/** The length of a page counts what is sent, and a shopper who meets a limit keeps the page. */

import { describe, expect, test, vi } from 'vitest'
import { queryTextLengthMax } from '#http/core/limits.ts'
import { catalogVersionSizeBytesMax } from '#node/shop/catalog/apply.ts'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import { RecordsTable } from '#node/shop/records/records-table.ts'
import { optionValuesMax } from '#node/shop/search/product-query.ts'
import { setLanguages, translate } from '#test/fixtures/languages.ts'
import { asAdmin, fetchFrom, shareStockedShop, startShop, type TestNode } from '#test/fixtures/shop.ts'
import { pageLengthMax } from '#util/batches.ts'
import { price, put, withOption, write } from './attribute-shop.ts'

const names = (length: number) => Array.from({ length }, (_, at) => `n${String(at).padStart(2, '0')}`)
/** 360 kB of attributes. */
const attributes = names(9).map((name) => ({ name, values: names(20).map((one) => one.padEnd(2_000, 'x')) }))

/** Reads all pages of a list, and returns the values of one field, with the length of each page. */
async function readAll(app: TestNode, path: string, field: string, limit = '&limit=200') {
  const values: unknown[] = []
  const lengths: number[] = []
  for (let cursor: string | null = ''; cursor !== null;) {
    const query: string = `${limit}${cursor && `&cursor=${encodeURIComponent(cursor)}`}`
    const { json, text } = await fetchFrom(app, path + query, { headers: asAdmin })
    values.push(...json['items']!.map((item) => item[field]))
    lengths.push(text.length)
    cursor = json['next'] as string | null
  }
  return { values, pages: lengths.length, longest: Math.max(...lengths) }
}

describe('a page ends at its length limit, and the next page continues it', () => {
  test('if the products have the attributes of their vendor', async () => {
    const { app } = await startShop()
    await write(app, 'PUT', 'vendors/Acme', { attributes })
    for (const name of names(15)) await put(app, name, {}, { vendor: 'Acme' })
    const { values, pages, longest } = await readAll(app, '/api/products?vendor=Acme', 'handle')
    expect({ values, pages }).toEqual({ values: names(15), pages: 2 })
    expect(longest).toBeLessThan(pageLengthMax)
  })

  test('if the translations are long', async () => {
    const { app } = await startShop()
    for (const name of names(50)) await put(app, name, {}, { description: 'Short' })
    await setLanguages(app, { fr: true })
    await translate(app, 'fr', { Short: 'x'.repeat(100_000) })
    const { values, pages, longest } = await readAll(app, '/api/products?language=fr', 'handle')
    expect({ values, pages }).toEqual({ values: names(50), pages: 2 })
    expect(longest).toBeLessThan(pageLengthMax)
  })

  test('if the products have very many short texts to translate', async () => {
    const { app } = await startShop()
    const many = names(50).map((name) => ({ name, values: names(20) }))
    for (const name of names(12)) await put(app, name, {}, { attributes: many })
    await setLanguages(app, { fr: true })
    expect((await readAll(app, '/api/products?', 'handle')).pages).toBe(1)
    const { values, pages } = await readAll(app, '/api/products?language=fr', 'handle')
    expect({ values, pages }).toEqual({ values: names(12), pages: 2 })
  })

  test('in the list of collections', async () => {
    const { app } = await startShop()
    for (const name of names(50))
      await write(app, 'PUT', `collections/${name}`, { title: name, description: 'Short', products: [] })
    await setLanguages(app, { fr: true })
    await translate(app, 'fr', { Short: 'x'.repeat(100_000) })
    const { values, pages, longest } = await readAll(app, '/api/collections?language=fr', 'handle', '')
    expect({ values, pages }).toEqual({ values: names(50), pages: 2 })
    expect(longest).toBeLessThan(pageLengthMax)
    expect((await fetchFrom(app, '/api/collections?cursor=gone')).status).toBe(400)
  })

  test('in the list of vendors', async () => {
    const { app } = await startShop()
    for (const name of names(15)) await write(app, 'PUT', `vendors/${name}`, { attributes })
    const { values, pages, longest } = await readAll(app, '/api/admin/vendors?', 'name')
    expect({ values, pages }).toEqual({ values: names(15), pages: 2 })
    expect(longest).toBeLessThan(pageLengthMax)
  })

  test('in the list of texts to translate', async () => {
    const { app } = await startShop()
    for (const name of names(50)) await put(app, name, {}, { description: name.padEnd(100_000, 'x') })
    await setLanguages(app, { fr: true })
    const { values, pages } = await readAll(app, '/api/admin/languages/fr/texts?kind=products', 'place')
    expect({ texts: new Set(values).size, pages }).toEqual({ texts: 100, pages: 2 })
  })
})

describe('a shopper keeps the list, and gets a sentence', () => {
  const getShop = shareStockedShop()
  const read = (query: string) => fetchFrom(getShop().app, `/products?${query}`)
  const select = (count: number) =>
    ['M', ...names(count - 1)].map((value) => `option=Size:${value}`).join('&')

  test('for a filter value too many', async () => {
    expect((await read(select(optionValuesMax))).text).not.toContain('You can select up to')
    const { status, text } = await read(select(optionValuesMax + 1))
    expect(status).toBe(200)
    expect(text).toContain('You can select up to 28 filter values.')
    expect(text).toContain('/products/shirt')
  })

  test('and the value that is left out is the one that was clicked last', async () => {
    const { app } = await startShop()
    for (const name of ['a', 'b', 'z']) await put(app, name, {}, withOption('Size', name))
    const readBoxes = async (query: string) => {
      const { text } = await fetchFrom(app, `/products?${query}`)
      const boxes = text.matchAll(/"checkbox" name="(\w+)" value="Size:([abz])" (checked)?/g)
      return [...boxes].map((box) => box.slice(1).join(' ').trim()).sort()
    }
    const full = [...names(optionValuesMax - 1), 'z'].map((value) => `option=Size:${value}`).join('&')
    expect(await readBoxes(full)).toEqual(['excess a', 'excess b', 'option z checked'])
    expect(await readBoxes(`excess=Size:a&${full}`)).toEqual(await readBoxes(full))
    expect(await readBoxes('excess=Size:a&option=Size:z')).toContain('option a checked')
  })

  test('for a long search, also if the limit is within an emoji', async () => {
    const { status, text } = await read(
      `q=${encodeURIComponent(`${'shirt'.padEnd(queryTextLengthMax - 1)}😀`)}`,
    )
    expect(status).toBe(200)
    expect(text).toContain('Your search was shortened to 200 characters.')
    expect(text).toContain('/products/shirt')
  })
})

test('a step of the feed reads only one product with long attributes', async () => {
  const { app } = await startShop()
  for (const name of names(4)) await put(app, name, {}, { attributes })
  using reads = vi.spyOn(app.node.catalog, 'allProductJson')
  expect((await fetchFrom(app, '/feeds/google.xml')).text.match(/<item>/g)).toHaveLength(4)
  expect(reads.mock.calls.flat()).toEqual(['', ...names(4)])
})

test('the export of the largest product can be imported', async () => {
  const { app } = await startShop()
  const variants = Array.from({ length: variantsMax }, (_, at) => ({
    price,
    options: { Size: String(at).padEnd(255, 'x') },
    sku: String(at).padEnd(115, 'x'),
  }))
  await put(app, 'large', {}, { variants })
  const [stored = ''] = app.node.catalog.allProductJson('')
  expect(stored.length).toBeGreaterThan(0.97 * catalogVersionSizeBytesMax)
  for (const [format, type] of Object.entries({ jsonl: 'application/jsonl', csv: 'text/csv' })) {
    const { text: body } = await fetchFrom(app, `/api/admin/export?format=${format}`, { headers: asAdmin })
    const { json, text } = await fetchFrom(app, '/api/admin/import', { headers: asAdmin, body, type })
    expect(json, text.slice(0, 500)).toMatchObject({ unchanged: 1 })
  }
})

test('products share one reading of a promotion’s collection until it changes', async () => {
  // The test's node binds the methods of its tables when it starts.
  using reads = vi.spyOn(RecordsTable.prototype, 'getJson')
  const { app } = await startShop()
  for (const name of names(3)) await put(app, name, {}, { category: 'Socks' })
  const collect = (category: string) =>
    write(app, 'PUT', 'collections/chosen', { title: 'Chosen', filter: { categories: [category] } })
  await collect('Hats')
  const promotion = { automatic: true, title: 'Sock week', value: { type: 'multi-buy', buy: 3, pay: 2 } }
  await write(app, 'PUT', 'discounts/SOCKS', { ...promotion, collections: ['chosen'] })
  const read = async (name: string) => (await fetchFrom(app, `/products/${name}`)).text
  expect(await read('n00')).not.toContain('Sock week')
  const countReads = () => reads.mock.calls.filter(([kind]) => kind === 'collections').length
  await collect('Socks')
  reads.mockClear()
  expect(await read('n00')).toContain('Sock week')
  const afterFirst = countReads()
  expect(afterFirst).toBeGreaterThan(0)
  for (const name of ['n01', 'n02']) expect(await read(name)).toContain('Sock week')
  expect(countReads()).toBe(afterFirst)
})
