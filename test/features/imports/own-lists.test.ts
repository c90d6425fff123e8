/** Lists that a merchant or a supplier has written. */

import { describe, expect, test } from 'vitest'
import { shopifyFields } from '#features/imports/formats/shopify-columns.ts'
import { createWorkbook } from '#test/fixtures/workbook.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { listWarnings, startImportingShop } from './importing-shop.ts'

describe('a supplier’s list', () => {
  const texts = { title: 'Scarf', description: 'Soft', vendor: 'Ada', category: 'Wool', tags: ['warm'] }
  async function start() {
    const shop = await startImportingShop()
    await shop.load(
      'Handle,Title,Description,Vendor,Type,Tags,SKU,Price\nscarf,Scarf,Soft,Ada,Wool,warm,SC,5\n',
    )
    return shop
  }
  /** Returns what the preview's form sends: a column, or none, for every field. */
  const toForm = (columns: Record<string, number>): string =>
    `?kind=products&columns=${Object.keys(shopifyFields)
      .map((name) => `${name}=${columns[name] ?? ''}`)
      .join()}`

  test.each([
    ['SKU,Description,Cost\nSC,SCARF GRY,9', '', ['Description']],
    ['SKU,Description,Cost\nSC,,9', '', []],
    ['SKU,Title,Quantity\nSC,SCARF,9', '', ['Title']],
    ['SKU,Name,Description,Price\nSC,Scarf,GRY,9', '', ['Description']],
    ['SKU,Vendor,Category,Tags,Stock\nSC,ACME,TEX,x,9', '', ['Vendor', 'Category', 'Tags']],
    ['SKU,Name,Color,Price\nSC,Scarf,GRY,9', '', ['Color']],
    ['SKU,Name,Type,Status,Price\nSC,Scarf,Accessories,active,9', '', ['Type']],
    ['SKU,Name,Type,Published,Price (USD)\nSC,Scarf,Accessories,TRUE,9', '', ['Type']],
    ['SKU,Name,Type,Status,Stock\nSC,Scarf,Accessories,active,9', '', ['Type']],
    [
      'Artikelnummer,Beschreibung,Preis\nSC,GRY,9',
      toForm({ sku: 1, description: 2, price: 3 }),
      ['Beschreibung'],
    ],
    ['Handle,Name,Price\nscarf,SCARF GRY,9', '', ['Name']],
    ['SKU,Description,Cost\nSC,GRY,9', toForm({ sku: 1, description: 2, cost: 3 }), ['Description']],
  ])('%j changes the variant, and no text (%#)', async (file, query, ignored) => {
    const { load, product } = await start()
    const report = await load(file, query)
    expect(report).toMatchObject({ updated: 1, rejected: [] })
    expect(report.ignoredColumns ?? []).toEqual(ignored)
    expect(product('scarf')).toMatchObject({ ...texts, status: 'active', options: [] })
  })

  test.each([
    ['Handle,SKU,Description,Cost\nscarf,SC,New,9', ''],
    ['Variant SKU,Body (HTML),Variant Price\nSC,New,9', ''],
    ['SKU,Description\nSC,New', ''],
    ['SKU,Description,Cost\nSC,New,9', '?columns=description=Description'],
    ['SKU,Text,Cost\nSC,New,9', toForm({ sku: 1, description: 2, cost: 3 })],
  ])('%j changes the description on purpose (%#)', async (file, query) => {
    const { load, product } = await start()
    await load(file, query)
    expect(product('scarf').description).toBe('New')
  })
})

describe('a list that a merchant writes', () => {
  const head = 'Name,SKU,Size,Color,Price,Stock\n'
  const beanies = `${head}Beanie,B-1,S,Red,19,4\nBeanie,B-2,M,Red,19,6\nBeanie,B-3,M,Blue,21,2\n`
  const size = { name: 'Size', values: ['S', 'M'] }
  const color = { name: 'Color', values: ['Red', 'Blue'] }

  test.each([
    ['as CSV', beanies, ''],
    ['as a workbook', createWorkbook({ A: beanies.split('\n').map((line) => line.split(',')) }), ''],
    ['with Title', beanies.replace('Name', 'Title'), ''],
    ['with the name only once', beanies.replace(/Beanie(?=,B-[23])/g, ''), ''],
    ['with the name in another letter case', beanies.replace('Beanie,B-2', 'beanie,B-2'), ''],
    ['with a value in another letter case', beanies.replace('M,Red', 'M,red'), ''],
    ['with other titles', beanies.replace(head, 'Product,Article number,Size,Color,Price,In stock\n'), ''],
    ['with German titles', beanies.replace(head, 'Artikel,Art.-Nr.,Size,Color,Preis ($),Bestand\n'), ''],
    ['with a sale price', beanies.replace('Stock', 'Stock,Sale price').replace(/(?<=\d)\n/g, ',9\n'), ''],
    ['without SKUs', beanies.replace(/SKU,|B-\d,/g, ''), ''],
    ['with chosen columns', beanies, '?columns=title=1,option1Value=Size,option2Value=Color'],
  ])('gives one product with variants %s, and changes nothing a second time', async (_, file, query) => {
    const { load, product, prices } = await startImportingShop()
    expect(await load(file, query)).toMatchObject({ created: 1, rejected: [], stockUpdated: 3 })
    expect(product('beanie').options).toEqual([size, color])
    expect(prices('beanie')).toEqual([1_900, 1_900, 2_100])
    expect(await load(file, query)).toMatchObject({ unchanged: 1, rejected: [] })
  })

  test('can begin as the template, and its preview has the status of each new product', async () => {
    const { app, load } = await startImportingShop()
    const { text } = await (await AdminClient.at(app)).get('/admin/import/template')
    const report = await load(`${text}Cap,C,S,Red,5,1,,Warm\r\nMug,M,,,4,1,draft,\r\n`, '?dryRun=true')
    expect(report.ignoredColumns).toBeUndefined()
    expect(report.diff?.map(({ fields }) => fields.find(({ field }) => field === 'status')?.after)).toEqual([
      'active',
      'draft',
    ])
  })

  test.each([
    ['Name,Price,Active\nCap,5,no', { status: 'draft' }],
    ['Name,Price,Gewicht (kg)\nCap,5,1.5', { variants: [{ weightGrams: 1_500 }] }],
    ['Name,Price,Weight limit (kg)\nCap,5,100', { variants: [{ weightGrams: null }] }],
    ['Name,Price,Weight in kg\nCap,5,2', { variants: [{ weightGrams: 2_000 }] }],
    ['Name,Price,Weight,Weight unit\nCap,5,2,kg', { variants: [{ weightGrams: 2_000 }] }],
  ])('reads %j', async (file, expected) => {
    const { load, product } = await startImportingShop()
    await load(file)
    expect(product('cap')).toMatchObject(expected)
  })

  test.each([
    ['Name,SKU,Preis (CHF)\nCap,C,5', 'the prices are in "CHF"'],
    ['Name,SKU,Price per 100,Stock\nCap,C,5,1', 'choose the columns of its title and its price'],
  ])('says why %j adds no product', async (file, reason) => {
    const { load } = await startImportingShop()
    expect((await load(file)).rejected).toMatchObject([{ reason: expect.stringContaining(reason) }])
  })

  test('warns of rows with one name that become several products', async () => {
    const { load } = await startImportingShop()
    const report = await load('Name,Material,Price\nRing,Gold,100\nRing,Silver,50\nMug,Clay,5\n')
    expect(listWarnings(report)).toMatch(/became separate products.* ring-2$/)
  })

  test('names an option after any chosen column, and lets products use different columns', async () => {
    const { load, product } = await startImportingShop()
    await load('Name,Size,Scent,Price\nSoap,,Rose,3\nSoap,,Pine,3\nMug,,,4\n', '?columns=option2Value=Scent')
    expect(product('soap').options).toEqual([{ name: 'Scent', values: ['Rose', 'Pine'] }])
    expect(product('mug').options).toEqual([])
  })

  test('adds a variant, while the variants with known SKUs keep their options', async () => {
    const { load, product } = await startImportingShop()
    await load(beanies)
    const file = 'Name,SKU,size,Colour,Price\nBeanie,B-1,M,Red,18\nBeanie,B-4,L,Red,22\n'
    expect(await load(file)).toMatchObject({ updated: 1, rejected: [] })
    expect(
      product('beanie').variants.map(({ sku, title, price }) => `${sku} ${title} ${price.amount}`),
    ).toEqual(['B-1 S / Red 1800', 'B-2 M / Red 1900', 'B-3 M / Blue 2100', 'B-4 L / Red 2200'])
  })

  test.each([
    [`${head}Cap,C-1,S,,5,1\nCap,C-2,S,,5,1`, 'the variant "S" is also in line 2'],
    [`${head}Cap,C-1,S,,5,1\nCap,C-2,s,,5,1`, 'the variant "S" is also in line 2'],
    ['Handle,Title,Option1 Name,Option1 Value,Price\ncap,Cap,Size,S,5\ncap,,,S,6', 'also in line 2'],
    [`${head}Cap,C-1,S,Red,5,1\nCap,C-2,M,,5,1`, 'other options than the one in line 2'],
  ])('rejects variants that shoppers could not tell apart: %j', async (file, reason) => {
    const { load } = await startImportingShop()
    expect(await load(file)).toMatchObject({
      created: 0,
      rejected: [{ line: 3, reason: expect.stringContaining(reason) }],
    })
  })

  test.each([
    ...['plenty', '+5', '2.5', '#N/A'].map((cell) => `Name,Price,Stock\nCap,5,${cell}`),
    'Name,Regular price,In stock?,Stock\nCap,5,1,plenty',
    'Type,SKU,Name,Regular price,Stock,Parent,Attribute 1 name,Attribute 1 value(s)\n' +
      'variable,C,Cap,,plenty,,Size,S\nvariation,C-S,Cap,5,,C,Size,S',
  ])('gives a new variant the stock 0 if its quantity can’t be read: %j', async (file) => {
    const { load, exported } = await startImportingShop()
    expect(listWarnings(await load(file))).toContain('have the stock 0')
    expect(await exported()).toContain(',shopify,0,deny,')
  })
})
