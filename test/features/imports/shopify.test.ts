import { expect, test } from 'vitest'
import { Warnings } from '#features/imports/warnings.ts'
import { listWarnings, startImportingShop } from './importing-shop.ts'

const head =
  'Handle,Title,Vendor,Status,Option1 Name,Option1 Value,' +
  'Variant SKU,Variant Price,Variant Compare At Price,Image Src'
const hats = `${head}\nhat,Hat,Acme,draft,Size,S,H-S,1,5,s.jpg\nhat,,,,,M,H-M,2,5,m.jpg\nhat,,,,,L,H-L,3,5,\n`

test.each([
  ['a later row of an export', `${head}\nhat,,,,,M,H-M,9,5,m.jpg\n`, [100, 900, 300]],
  ['the first row of an export', `${head}\nhat,Hat,Acme,,Size,S,H-S,9,5,s.jpg\n`, [900, 200, 300]],
  ['empty option and image columns', `${head}\nhat,,,,,,H-L,9,5,\n`, [100, 200, 900]],
  ['option values alone', 'Handle,Option1 Value,Price\nhat,L,9\n', [100, 200, 900]],
])('a price list with %s changes only the price', async (_name, file, amounts) => {
  const { load, product } = await startImportingShop()
  await load(hats)
  const { catalogVersion: _version, updatedAt: _at, variants, ...before } = product('hat')
  expect(await load(file)).toMatchObject({ updated: 1, variantsKept: 2 })
  const repriced = variants.map(({ priorPrice: _prior, ...variant }, at) => ({
    ...variant,
    price: { amount: amounts[at] },
  }))
  expect(product('hat')).toMatchObject({ ...before, variants: repriced })
})

test('an empty cell clears its field, except for the price, the status and the images, which stay unchanged', async () => {
  const { load, product } = await startImportingShop()
  await load(hats)
  const id = product('hat').variants[0]?.id
  await load(`${head}\nhat,Hat,,,Size,S,,,,\nhat,,,,,Medium,H-M,2,5,\nhat,,,,,L,H-L,3,5,\n`)
  expect(product('hat')).toMatchObject({
    vendor: '',
    status: 'draft',
    images: [{}, {}],
    options: [{ name: 'Size', values: ['S', 'Medium', 'L'] }],
    variants: [{ id, sku: null, price: { amount: 100 }, compareAtPrice: null }, { title: 'Medium' }, {}],
  })
})

test('a row is rejected if it identifies its variant only by a SKU that several variants share', async () => {
  const { load, prices } = await startImportingShop()
  await load(hats.replaceAll(/H-./g, 'H'))
  expect((await load('Handle,SKU,Price\nhat,H,9\n')).rejected).toHaveLength(1)
  expect(prices('hat')).toEqual([100, 200, 300])
})

test.each(['Product Category', 'Standard Product Type', 'STANDARDIZED PRODUCT TYPE'])(
  'the column "%s" provides the category of a product that has no product type',
  async (title) => {
    const { load, product } = await startImportingShop()
    const rows = ['a,A,1,Home > Lamps,', 'b,B,1,Home > Lamps,Lanterns', 'c,C,1,Uncategorized,', 'd,D,1,594,']
    const report = await load([`Handle,Title,Price,${title},Custom Product Type`, ...rows].join('\n'))
    expect(['a', 'b', 'c', 'd'].map((handle) => product(handle).category)).toEqual([
      'Lamps',
      'Lanterns',
      '',
      '',
    ])
    expect(report.ignoredValues).toEqual({ [title]: 2 })
  },
)

test('in a file without a handle column, handles are derived from the titles', async () => {
  const { load, prices } = await startImportingShop()
  const rows = ['Men’s Café Cap,Size,S,1', ',,M,2', 'Men’s Café Cap,,L,3', '緑茶,,,4', '緑茶,,,5']
  await load(['Title,Option1 name,Option1 value,Price', ...rows].join('\n'))
  expect(['mens-cafe-cap', '緑茶', '緑茶-2'].map(prices)).toEqual([[100, 200, 300], [400], [500]])
})

test('a product’s rows may be in any order, and its images are sorted by their Image Position', async () => {
  const { load, product } = await startImportingShop()
  const rows = ['a,,,,2.jpg,2', 'b,B,,1,,', 'a,,Other,,3.jpg,10', 'a,A,Acme,1,1.jpg,1']
  const report = await load(['Handle,Title,Vendor,Price,Image Src,Image Position', ...rows].join('\n'))
  expect(product('a')).toMatchObject({
    title: 'A',
    variants: [{}],
    images: ['1', '2', '3'].map((n) => ({ src: `${n}.jpg` })),
  })
  expect(report.ignoredValues).toEqual({ Vendor: 1 })
})

test('the import warns of each product that loses or changes a value', async () => {
  const { load, product } = await startImportingShop()
  const report = await load(
    [
      'Handle,Title,Price,Status,Gift card,Barcodes,Variant Weight,Variant Weight Unit,' +
        'Charge tax,Price / France,Cost per item,',
      'a,A,1,unlisted,,,1.5,lb,FALSE,2,,note',
      'b,B,1,,TRUE,1; 2,heavy,kg,maybe,,,',
      `c,${'C'.repeat(501)},1,,,,,,,,,`,
    ].join('\n'),
  )
  expect(product('a')).toMatchObject({ status: 'draft', variants: [{ weightGrams: 680, taxable: false }] })
  expect(product('b').variants).toMatchObject([{ barcode: '1', weightGrams: null, taxable: true }])
  expect(report.ignoredValues).toEqual({ 'Price / France': 1, 'column 12': 1 })
  expect(listWarnings(report)).toMatch(
    /unlisted.* a\n.*barcode.* b\n.*Weight.* b\n.*Charge tax.* b\nGift.* b\nTitles were cut.* c$/,
  )
})

test('the import and its dry run warn of each product with an image that has no full URL', async () => {
  const { load } = await startImportingShop()
  const file = `Handle,Title,Price,Image Src,Variant Image
a,A,1,a.jpg,
b,B,1,https://cdn.example/b.jpg,/photos/b.jpg
c,C,1,//cdn.example/c.jpg,
`
  const line = JSON.stringify({ handle: 'c', images: [{ src: 'ftp://cdn.example/c.jpg' }] })
  expect(listWarnings(await load(file, '?dryRun=true'))).toMatch(
    /^Images without a full URL.* a,b\nPrices are taken.*$/,
  )
  expect(listWarnings(await load(file, '?copyImages=false'))).toMatch(/^Images without a full URL.* a,b$/)
  expect(listWarnings(await load(line, '', 'application/jsonl'))).toMatch(/^Images without a full URL.* c$/)
})

test('the list of warnings is limited in size, but still counts every affected product', () => {
  const warnings = new Warnings()
  for (let line = 1; line <= 200_000; line += 1)
    warnings.add('markup', `kind ${line % 200}`, { handle: 'h'.repeat(255), line })
  const list = warnings.list()
  expect(list.length).toBe(101)
  expect(list.reduce((sum, { count }) => sum + count, 0)).toBe(200_000)
  expect(JSON.stringify(list).length).toBeLessThan(500_000)
})

test('a file in an unsupported format is rejected with an error that names the format', async () => {
  const { load, app } = await startImportingShop()
  const files = {
    'Shopify’s order': 'Name,Email,Financial Status,Lineitem name\n',
    Magento: 'sku,store_view_code,attribute_set_code,name,price\n',
    BigCommerce: 'Item Type,Product ID,Product Name,Price\n',
    PrestaShop: 'Product ID;Active (0/1);Name *\n',
    Etsy: 'TITLE,DESCRIPTION,PRICE,CURRENCY_CODE,IMAGE1\n',
    Wix: 'handleId,fieldType,name\n',
    Squarespace: 'Product ID [Non Editable],Title,SKU,Price,Sale Price\n',
    'Square export': 'Token,Item Name,Variation Name\n',
    Google: 'id\ttitle\tlink\timage_link\tprice\tsale_price\n',
    Medusa: 'Product Id,Product Handle,Product Title,Variant SKU,Variant Price EUR\n',
    'Settings → Tax': 'Country code,State code,Postcode / ZIP,City,Rate %\n',
    ODS: 'PK\x03\x04....mimetypeapplication/vnd.oasis.opendocument.spreadsheet',
    ZIP: 'PK\x03\x04....products_export_1.csv',
    'is JSON': '[{"title": "A"}]',
    '"a", "b"': 'a,b\n',
  }
  for (const [name, file] of Object.entries(files)) expect((await load(file)).detail).toContain(name)
  expect(app.node.catalog.version()).toBe(0)
})

test('a price with floating-point error, such as 12.340000000000002, is rounded, but a real fraction of a cent is rejected', async () => {
  const { load, prices } = await startImportingShop()
  const cells = ['12.340000000000002', '12.339999999999998', '19.989999771118164', '12.3456', '12.3400001']
  const report = await load(
    `Handle,Title,Variant Price\n${cells.map((cell, at) => `p${at},P,${cell}\n`).join('')}`,
  )
  expect(['p0', 'p1', 'p2'].flatMap(prices)).toEqual([1_234, 1_234, 1_999])
  expect(report.rejected.map(({ line }) => line)).toEqual([5, 6])
  expect(report.warnings).toBeUndefined()
})

test.each([
  ['text/csv', 'Handle,Title,Variant Price,Variant Grams\na,A,1,0.0\n'],
  ['text/csv', 'Name,Regular price,Weight (kg)\nA,1,0\n'],
  [
    'application/jsonl',
    '{"handle":"a","title":"A","variants":[{"price":{"amount":1,"currency":"USD"},"weightGrams":0}]}',
  ],
])('a weight of 0 is no weight (%s, file %#)', async (type, file) => {
  const { load, product } = await startImportingShop()
  await load(file, '', type)
  expect(product('a').variants).toMatchObject([{ weightGrams: null }])
})
