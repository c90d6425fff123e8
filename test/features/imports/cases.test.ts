/** Invented files with the structure of real shops' exports. */

import { readFileSync } from 'node:fs'
import { parse } from 'csv-parse/sync'
import { expect, test } from 'vitest'
import { fetchFrom, guest, type TestNode } from '#test/fixtures/shop.ts'
import { startImportingShop } from './importing-shop.ts'

function read(name: string): string {
  return readFileSync(new URL(`../../cases/import/${name}.csv`, import.meta.url), 'utf8')
}

/** Imports a case into an empty shop, and checks that its dry run reports the same. */
async function importCase(name: string) {
  const shop = await startImportingShop()
  const { diff: _diff, catalogVersion: _version, ...preview } = await shop.load(read(name), '?dryRun=true')
  const report = await shop.load(read(name))
  expect(report).toEqual({ ...preview, rejected: [], catalogVersion: 1 })
  const column = async (title: string) =>
    parse<Record<string, string>>(await shop.exported(), { columns: true }).map((row) => row[title])
  return { ...shop, report, column }
}

async function addToCart(app: TestNode, json: object) {
  const { token } = await guest(app)
  const headers = { 'idempotency-key': 'k' }
  return {
    token,
    ...(await fetchFrom(app, '/api/cart/items', { token, headers, json: { ...json, quantity: 1 } })),
  }
}

test('variants that share a SKU are sold separately', async () => {
  const { app, report, product, column } = await importCase('shared-sku')
  expect(report.created).toBe(2)
  const carts = await Promise.all(
    product('harbour-clog').variants.map(({ id }) => addToCart(app, { variant: id })),
  )
  expect(carts.map(({ json }) => json['items'])).toMatchObject(
    [6_400, 6_400, 6_900].map((amount) => [{ sku: 'CLOG-7', unitPrice: { amount } }]),
  )
  expect(await column('Variant SKU')).toEqual(['CLOG-7', 'CLOG-7', 'CLOG-7', 'LACE-1'])
})

test('stock is kept, and comes back in the export', async () => {
  const { report, column } = await importCase('sold-out')
  expect(report.ignoredValues).toBeUndefined()
  expect(report.stockUpdated).toBe(3)
  expect(await column('Variant Inventory Tracker')).toEqual(['shopify', 'shopify', 'shopify', ''])
  expect(await column('Variant Inventory Qty')).toEqual(['0', '1', '0', '0'])
})

test('the attributes of variants come back in the export, and other columns are counted', async () => {
  const { report, column } = await importCase('unread-columns')
  expect(report.ignoredValues).toEqual({
    'Cost per item': 2,
    'Fabric (product.metafields.shopify.fabric)': 1,
  })
  expect(await column('Variant Compare At Price')).toEqual(['', '39.00', ''])
  expect(await column('Variant Grams')).toEqual(['900', '420', '0'])
  expect(await column('Variant Barcode')).toEqual(["'2000000000022", "'2000000000015", ''])
  expect(await column('Variant Requires Shipping')).toEqual(['TRUE', 'TRUE', 'FALSE'])
  expect(await column('SEO Title')).toEqual(['', 'Warm felt slippers', ''])
  expect(await column('SEO Description')).toEqual(['', 'Made of thick wool felt.', ''])
})

test.each([
  ['text/csv', read('price-list')],
  [
    'application/jsonl',
    '{"handle":"stone-jar","variants":[{"sku":"JAR-M","price":{"amount":1500,"currency":"USD"}}]}',
  ],
])('a price list as %s deletes variants only if asked, and counts them', async (type, file) => {
  const { load, prices, product } = await importCase('price-list.before')
  expect(await load(file, '', type)).toMatchObject({ updated: 1, variantsKept: 2 })
  expect(await load(file, '?deleteVariants=true&dryRun=true', type)).toMatchObject({ variantsDeleted: 2 })
  expect(prices('stone-jar')).toEqual([1_000, 1_500, 1_900])
  expect(await load(file, '?deleteVariants=true', type)).toMatchObject({ updated: 1, variantsDeleted: 2 })
  expect(product('stone-jar').options).toEqual([{ name: 'Size', values: ['Medium'] }])
})

test('each variant has its own image', async () => {
  const { column } = await importCase('variant-pictures')
  expect(await column('Variant Image')).toEqual([1, 2, 3].map((n) => `https://pictures.example/hat-${n}.jpg`))
})

test('the apostrophe before a SKU is not part of it', async () => {
  const { app, product } = await importCase('apostrophe-sku')
  expect(product('brass-knob').variants[0]?.sku).toBe('00982')
  expect((await addToCart(app, { sku: '40417' })).json['items']).toMatchObject([{ handle: 'brass-hook' }])
  expect((await fetchFrom(app, '/api/products?q=40417')).json['items']).toMatchObject([
    { handle: 'brass-hook' },
  ])
})

test('Shopify’s current headers', async () => {
  const { product, prices } = await importCase('new-headers')
  expect(prices('linen-apron')).toEqual([3_400, 3_800])
  expect(prices('oven-cloth')).toEqual([950])
  expect(product('linen-apron')).toMatchObject({
    status: 'active',
    category: 'Aprons',
    description: '<p>With two pockets.</p>',
    images: [{ alt: 'From the front' }, { alt: 'From the back' }],
    variants: [{ compareAtPrice: { amount: 4_200 }, weightGrams: 210 }, { options: { Size: 'Long' } }],
  })
  expect(product('oven-cloth')).toMatchObject({ status: 'draft', options: [] })
})

test('descriptions keep their markup, and what pages can’t show is named', async () => {
  const { app, report, load } = await importCase('description-media')
  expect(report.warnings).toBeUndefined()
  expect((await fetchFrom(app, '/products/floor-mat')).text).toContain('<sup>2</sup>')
  expect((await load('Handle,Body (HTML)\nfloor-mat,<script>1</script>\n')).warnings).toEqual([
    {
      code: 'markup',
      message: expect.stringContaining('script'),
      count: 1,
      products: [{ handle: 'floor-mat', line: 2 }],
    },
  ])
})

test('no SKU is made up, and the line of a deleted variant keeps its title', async () => {
  const { app, column, load, product } = await importCase('no-sku')
  expect(await column('Variant SKU')).toEqual(['', '', ''])
  const { token } = await addToCart(app, { variant: product('wool-throw').variants[0]?.id })
  expect(await load(read('no-sku').replace('Grey', 'Gray'), '?deleteVariants=true')).toMatchObject({
    variantsDeleted: 1,
  })
  expect((await fetchFrom(app, '/api/cart', { token })).json['items']).toMatchObject([
    { title: 'Wool Throw – Slate Grey', forSale: false },
  ])
})

test('products with linked options are named', async () => {
  const { report } = await importCase('linked-options')
  expect(report.warnings).toMatchObject([{ code: 'linked-options', products: [{ handle: 'paper-kite' }] }])
})

test('WooCommerce’s export', async () => {
  const { report, product, prices } = await importCase('woocommerce')
  expect(report.created).toBe(3)
  expect(product('enamel-kettle')).toMatchObject({
    description: '<p>For any stove.</p>\n<p>Enamel on steel.</p>',
    category: 'Kettles',
    tags: ['enamel'],
    images: [{}, {}],
    variants: [
      { sku: 'kettle-cream', title: 'Cream', price: { amount: 3_900 }, compareAtPrice: { amount: 4_500 } },
      { sku: null, title: 'Moss', price: { amount: 4_500 }, compareAtPrice: null },
    ],
  })
  expect(prices('cork-trivet')).toEqual([750])
  expect(prices('copper-ladle')).toEqual([2_100])
  expect(product('cork-trivet').status).toBe('active')
  expect(product('copper-ladle').status).toBe('draft')
})

test.each(['Harici URL', 'Harici adres'])(
  'WooCommerce’s Turkish export, with the title %s',
  async (title) => {
    const { load, app } = await startImportingShop()
    expect(await load(read('woocommerce-turkish').replace('Harici URL', title))).toMatchObject({
      created: 2,
      rejected: [],
    })
    const variants = [...app.node.catalog.allProducts()].flatMap((product) => product.variants)
    expect(variants).toMatchObject([
      { price: { amount: 2_450 }, compareAtPrice: null },
      { price: { amount: 3_500 }, compareAtPrice: { amount: 4_000 } },
    ])
    expect(await app.node.stock.getLevels([variants[0]!.id])).toMatchObject([{ level: { quantity: 4 } }])
  },
)
