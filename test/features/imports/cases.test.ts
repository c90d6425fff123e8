/** Invented files with the structure of real shops' exports. */

import { readFileSync } from 'node:fs'
import { parse } from 'csv-parse/sync'
import { expect, test } from 'vitest'
import { fetchFrom, guest, type TestNode } from '#test/fixtures/shop.ts'
import { startImportingShop } from './importing-shop.ts'

function read(name: string): string {
  return readFileSync(new URL(`../../cases/import/${name}.csv`, import.meta.url), 'utf8')
}

/**
 * Imports a case into an empty shop. Checks that its dry run reports the same, and also says how the prices
 * are taken.
 */
async function importCase(name: string) {
  const shop = await startImportingShop()
  const { diff: _diff, catalogVersion: _version, ...preview } = await shop.load(read(name), '?dryRun=true')
  const report = await shop.load(read(name))
  expect(preview.warnings?.pop()?.message).toContain('Prices are taken as')
  expect({ warnings: [], ...report }).toEqual({ ...preview, rejected: [], catalogVersion: 1 })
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

test('imported stock levels appear unchanged in the export', async () => {
  const { report, column } = await importCase('sold-out')
  expect(report.ignoredValues).toBeUndefined()
  expect(report.stockUpdated).toBe(3)
  expect(await column('Variant Inventory Tracker')).toEqual(['shopify', 'shopify', 'shopify', ''])
  expect(await column('Variant Inventory Qty')).toEqual(['0', '1', '0', '0'])
})

test('the imported fields of variants, and a metafield, appear in the export', async () => {
  const { report, column } = await importCase('unread-columns')
  expect(report.ignoredValues).toBeUndefined()
  expect(await column('Fabric (product.metafields.souk.fabric)')).toEqual(['', 'Wool', ''])
  expect(await column('Variant Compare At Price')).toEqual(['', '39.00', ''])
  expect(await column('Variant Grams')).toEqual(['900', '420', ''])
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
])(
  'a price list (%s) that omits variants deletes them only with `deleteVariants`, and reports how many',
  async (type, file) => {
    const { load, prices, product } = await importCase('price-list.before')
    expect(await load(file, '', type)).toMatchObject({ updated: 1, variantsKept: 2 })
    expect(await load(file, '?deleteVariants=true&dryRun=true', type)).toMatchObject({ variantsDeleted: 2 })
    expect(prices('stone-jar')).toEqual([1_000, 1_500, 1_900])
    expect(await load(file, '?deleteVariants=true', type)).toMatchObject({ updated: 1, variantsDeleted: 2 })
    expect(product('stone-jar').options).toEqual([{ name: 'Size', values: ['Medium'] }])
  },
)

test('each variant’s own image is imported and exported', async () => {
  const { column } = await importCase('variant-pictures')
  expect(await column('Variant Image')).toEqual([1, 2, 3].map((n) => `https://pictures.example/hat-${n}.jpg`))
})

test('the apostrophe that spreadsheets put before a numeric SKU is removed on import', async () => {
  const { app, product } = await importCase('apostrophe-sku')
  expect(product('brass-knob').variants[0]?.sku).toBe('00982')
  expect((await addToCart(app, { sku: '40417' })).json['items']).toMatchObject([{ handle: 'brass-hook' }])
  expect((await fetchFrom(app, '/api/products?q=40417')).json['items']).toMatchObject([
    { handle: 'brass-hook' },
  ])
})

test('a file with Shopify’s current column titles is imported', async () => {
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

test('descriptions retain their HTML, and the import warns of markup that pages won’t show', async () => {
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

test('variants without a SKU get none, and a cart item keeps its title after an import deletes its variant', async () => {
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

test('the import warns of products whose options are linked to Shopify metafields', async () => {
  const { report } = await importCase('linked-options')
  expect(report.warnings).toMatchObject([
    { code: 'linked-options', products: [{ handle: 'paper-kite' }] },
    { code: 'assumption' },
  ])
})

test('a WooCommerce export is imported with its variations, sale prices and statuses', async () => {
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
  'a Turkish WooCommerce export is recognized when its external URL column is titled %s',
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
