import { stringify } from 'csv-stringify/sync'
import { expect, test } from 'vitest'
import { addParagraphs } from '#features/imports/formats/woocommerce-text.ts'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { listWarnings, startImportingShop } from './importing-shop.ts'

type Cells = { readonly [title: string]: string | number }

function toCsv(...rows: Cells[]): string {
  return stringify(rows, { header: true, columns: [...new Set(rows.flatMap(Object.keys))] })
}

function attribute(number: number, name: string, values: string): Cells {
  return { [`Attribute ${number} name`]: name, [`Attribute ${number} value(s)`]: values }
}

function variation(color: string, size: string, more: Cells): Cells {
  return {
    Type: 'variation',
    Parent: 'id:7',
    ...attribute(1, 'Color', color),
    ...attribute(2, 'Size', size),
    ...more,
  }
}

test('WooCommerce variations become variants even before their parent row, while disabled, unpriced and orphaned ones are skipped', async () => {
  const { load, product } = await startImportingShop()
  const report = await load(
    toCsv(
      variation('Red', '', { 'Regular price': 10, SKU: 'RED', Images: 'https://x.example/red.jpg' }),
      {
        ID: 7,
        Type: 'variable',
        SKU: 'TEE',
        Name: 'Tee',
        'Weight (lbs)': '.5',
        'Tax status': 'none',
        ...attribute(1, 'Color', 'Red, Blue'),
        ...attribute(2, 'Size', '1\\,5, 2'),
        ...attribute(3, 'Fabric', 'Wool, Silk & <more>'),
      },
      variation('Red', '2', { 'Regular price': 12, Parent: 'TEE', 'Weight (lbs)': 1 }),
      variation('Blue', '2', { 'Regular price': 1, Published: 0 }),
      variation('Blue', '1\\,5', {}),
      variation('Blue', '2', { 'Regular price': 1, Parent: 'id:8' }),
    ),
  )
  expect(product('tee')).toMatchObject({
    attributes: [{ name: 'Fabric', values: ['Wool', 'Silk & <more>'] }],
    variants: [
      {
        title: 'Red / 1,5',
        sku: 'RED',
        weightGrams: 227,
        taxable: false,
        image: 'https://x.example/red.jpg',
      },
      { title: 'Red / 2', sku: null, weightGrams: 454, price: { amount: 1_200 } },
    ],
  })
  expect(report).toMatchObject({ rejected: [{ line: 7 }], ignoredValues: { SKU: 1 } })
  expect(listWarnings(report)).toMatch(/any value.* tee\n.*disabled or have no price.* tee/)
})

test('a sale price applies only between its dates', async () => {
  const { load, prices, product } = await startImportingShop()
  const dates = [
    ['', ''],
    ['2001-01-01 0:00:00', '31.12.2999'],
    ['', '1/2/2001'],
    ['2999-01-01', ''],
    ['soon', ''],
    ['', '13/2/2998'],
  ]
  const rows = dates.map(([start = '', end = ''], index) => ({
    Name: `p${index}`,
    'Regular price': '9,995',
    'Sale price': '5,50',
    'Date sale price starts': start,
    'Date sale price ends': end,
  }))
  const report = await load(toCsv(...rows))
  expect(rows.flatMap(({ Name }) => prices(Name))).toEqual([550, 550, 1_000, 1_000, 1_000, 550])
  expect(listWarnings(report)).toMatch(/rounded.*\n.*apply today.* p2,p4\n.*not a date.* p4$/)
  expect(['p0', 'p1', 'p5'].map((handle) => product(handle).variants[0]!.saleEndsAt)).toEqual([
    null,
    '3000-01-01T00:00:00.000Z',
    '2998-02-14T00:00:00.000Z',
  ])
  expect(product('p3').variants[0]!.scheduledSale).toMatchObject({ price: { amount: 550 }, endsAt: null })
  await load(toCsv({ ...rows[3]!, 'Regular price': '10', 'Sale price': '', 'Date sale price starts': '' }))
  expect(product('p3').variants[0]).not.toHaveProperty('scheduledSale')
})

test('WooCommerce’s private, hidden and external products become drafts, and grouped products are rejected', async () => {
  const { load, product } = await startImportingShop()
  const rows = [
    { Type: 'simple, downloadable, virtual' },
    { Published: 0 },
    { Published: "'-1" },
    { 'Visibility in catalog': 'hidden' },
    { Type: 'external' },
    { Type: 'grouped' },
  ]
  const report = await load(
    toCsv(...rows.map((row, index) => ({ Name: `p${index}`, 'Regular price': 1, Published: 1, ...row }))),
  )
  expect(product('p0')).toMatchObject({ status: 'active', variants: [{ requiresShipping: false }] })
  expect([1, 2, 3, 4].map((index) => product(`p${index}`).status)).toEqual(Array(4).fill('draft'))
  expect(report.rejected).toEqual([{ line: 7, reason: expect.stringContaining('grouped') }])
  expect(listWarnings(report)).toMatch(/hidden.* p3\nExternal.* p4/)
})

test('WooCommerce’s escaped names, descriptions, category lists and image lists are decoded', async () => {
  const { load, product } = await startImportingShop()
  await load(
    toCsv({
      Name: 'Salt &amp; Pepper',
      'Regular price': 1,
      Description: 'One\r\\nTwo \\\\n\\n\\n<ul>\\n<li>Three</li>\\n</ul>',
      Categories: 'Home, Home > Pots\\, Pans, Gifts',
      Images: 'https://x.example/w_1,h_2/a.jpg, https://x.example/b.jpg,https://x.example/c.jpg',
      'GTIN, UPC, EAN, or ISBN': '0123',
      Brands: 'Acme',
    }),
  )
  expect(product('salt-pepper')).toMatchObject({
    title: 'Salt & Pepper',
    description: '<p>One<br>\nTwo \\n</p>\n<ul>\n<li>Three</li>\n</ul>',
    category: 'Pots, Pans',
    tags: ['Gifts'],
    vendor: 'Acme',
    images: [{ src: 'https://x.example/w_1,h_2/a.jpg' }, {}, {}],
    variants: [{ barcode: '0123' }],
  })
})

test('a line break inside a tag of a WooCommerce description does not break the tag', async () => {
  const { load, product } = await startImportingShop()
  await load('ID,Name,Regular price,Description\n1,Mug,1,"See <a\\nhref=""/care"">care</a>\\nfirst"\n')
  expect(product('mug')).toMatchObject({ description: '<p>See <a href="/care">care</a><br>\nfirst</p>' })
})

test.each([
  ['One\n\nTwo<hr>Three\nFour', '<p>One</p>\n<p>Two</p><hr>Three<br>\nFour'],
  ['One<br>\nTwo\n<DIV>Three</DIV>\nFour', '<p>One<br>\nTwo\n</p><DIV>Three</DIV>\nFour'],
  ['<!-- wp:list -->\n<p>One</p>\n<!-- /wp:list -->', '<!-- wp:list -->\n<p>One</p>\n<!-- /wp:list -->'],
  ['1 < 2 &amp; 3\n<b', '<p>1 < 2 &amp; 3<br>\n<b</p>'],
  ['<img alt="a > b\nc">\nOne', '<p><img alt="a > b c"><br>\nOne</p>'],
  ['<img alt="<p>">\nOne', '<p><img alt="<p>"><br>\nOne</p>'],
  ['One\n<nav-icon></nav-icon>', '<p>One<br>\n<nav-icon></nav-icon></p>'],
  ['<!-- One\n\nTwo -->\nThree', '<!-- One  Two -->\nThree'],
])('the lines of the description %j become %j', (text, html) => {
  expect(addParagraphs(text)).toBe(html)
})

test('WooCommerce products with the same name get distinct handles, and a later file with only one of them updates the right product', async () => {
  const { load, prices } = await startImportingShop()
  await load('ID,Name,Regular price\n1,Mug,1\n2,Mug,2\n')
  await load('ID,Name,Regular price\n2,Mug,3\n')
  expect(prices('mug')).toEqual([100])
  expect(prices('mug-2')).toEqual([300])
})

test('translated column titles are recognized by name, or by their position in a complete export', async () => {
  const { load, product } = await startImportingShop()
  await load(
    'Typ;Artikelnummer;Name;Veröffentlicht;Gewicht (kg);Regulärer Preis\nsimple;T;Tasse;1;1.250;7,50\n',
  )
  expect(product('tasse').variants).toMatchObject([{ sku: 'T', weightGrams: 1_250, price: { amount: 750 } }])
  const titles = Array.from({ length: 43 }, (_, at) => `kolumna ${'x'.repeat(at)}`)
  Object.assign(titles, {
    0: 'ID',
    18: 'Waga (g)',
    19: 'D (cm)',
    20: 'S (cm)',
    21: 'W (cm)',
    36: 'Adres URL',
  })
  titles.splice(39, 4, 'Nazwa atrybutu 1', 'Wartości atrybutu 1', 'Atrybut 1 widoczny', 'Atrybut 1 globalny')
  const toRow = (cells: Cells) => titles.map((_, at) => cells[at] ?? '')
  const parent = toRow({
    0: 1,
    1: 'variable',
    3: 'Kubek',
    4: 1,
    18: 300,
    26: 'Kuchnia',
    39: 'Kolor',
    40: 'Biały',
  })
  await load(
    stringify([titles, parent, toRow({ 1: 'variation', 25: 9, 32: 'id:1', 39: 'Kolor', 40: 'Biały' })]),
  )
  expect(product('kubek')).toMatchObject({
    category: 'Kuchnia',
    variants: [{ options: { Kolor: 'Biały' }, weightGrams: 300, price: { amount: 900 } }],
  })
})

test('a variation’s tax class "parent" inherits the product’s class, and is left unchanged if the file lacks the parent row', async () => {
  const { app, load, product } = await startImportingShop()
  const classes = () => product('tee').variants.map(({ taxClass }) => taxClass)
  const parent = { ID: 7, Type: 'variable', Name: 'Tee', 'Tax class': 'reduced-rate' }
  const rows = ['parent', '', 'zero-rate', 'standard'].map((name, index) =>
    variation('Red', `${index}`, { SKU: `T${index}`, 'Regular price': 10, 'Tax class': name }),
  )
  expect(listWarnings(await load(toCsv(parent, ...rows)))).toMatch(
    /"reduced-rate".* tee\n.*"zero-rate".* tee$/,
  )
  expect(classes()).toEqual(['reduced-rate', null, 'zero-rate', null])
  const row = (SKU: string, name: string) => ({
    Type: 'variation',
    SKU,
    'Regular price': 9,
    'Tax class': name,
  })
  await load(toCsv(row('T0', 'parent'), row('T1', 'x'.repeat(61)), row('T2', '')))
  expect(classes()).toEqual(['reduced-rate', null, null, null])

  const { text } = await fetchFrom(app, '/api/admin/export?format=jsonl', { headers: asAdmin })
  const other = await startImportingShop()
  await other.load(text, '', 'application/jsonl')
  expect(other.product('tee').variants).toEqual(product('tee').variants)
})

test('a variation is left out if its product no longer lists its value', async () => {
  const { load, product } = await startImportingShop()
  const parent = {
    ID: 7,
    Type: 'variable',
    Name: 'Jacket',
    ...attribute(1, 'Color', 'Red'),
    ...attribute(2, 'Size', 'M, S'),
  }
  const rows = ['S', 'm', 'L'].map((size) => variation('Red', size, { 'Regular price': 20 }))
  expect(listWarnings(await load(toCsv(parent, ...rows)))).toMatch(/does not list.* jacket$/)
  expect(product('jacket').variants.map(({ title }) => title)).toEqual(['Red / S', 'Red / m'])
})

test('an export whose prices all have three decimals is rejected until staff choose the decimal mark', async () => {
  const { load, prices } = await startImportingShop('EUR')
  const file = toCsv({ ID: 1, Type: 'simple', Name: 'Net', 'Regular price': '8,403' })
  expect((await load(file)).rejected).toEqual([{ line: 2, reason: expect.stringContaining('8.403 or 8403') }])
  await load(file, '?decimalMark=comma')
  expect(prices('net')).toEqual([840])
})

test('Germanized’s unit price is kept, and a variation inherits the measures that it lacks', async () => {
  const { load, product } = await startImportingShop()
  const parent = { ID: 7, Type: 'variable', Name: 'Tea', Unit: 'kg', 'Unit base': 1, 'Unit product': '0.25' }
  const rows = ['', '1.125'].map((amount, at) =>
    variation('Green', `${at}`, { 'Regular price': '4,50', 'Unit product': amount }),
  )
  await load(toCsv(parent, ...rows))
  expect(product('tea').variants.map(({ unitPriceMeasurement }) => unitPriceMeasurement)).toEqual(
    [0.25, 1.125].map((quantityValue) => ({
      quantityValue,
      quantityUnit: 'kg',
      referenceValue: 1,
      referenceUnit: 'kg',
    })),
  )
})

test('a plugin’s GTIN is the barcode where WooCommerce’s own is empty', async () => {
  const { load, product } = await startImportingShop()
  const report = await load(
    'Name,"GTIN, UPC, EAN, or ISBN",Regular price,GTIN\na,,1,11\nb,22,1,\nc,33,1,44\n',
  )
  expect(['a', 'b', 'c'].map((handle) => product(handle).variants[0]!.barcode)).toEqual(['11', '22', '33'])
  expect(report.ignoredDetails).toMatchObject([{ column: 'GTIN', values: [{ value: '44' }] }])
})

test.each([
  ['2998-01-03 20:00:00', '2998-01-05 23:59:59', '2998-01-03T20:00', '2998-01-06T00:00'],
  ['2998-01-03 0:00:00', '2998-01-03 6:30:00', '2998-01-03T00:00', '2998-01-03T06:30'],
  ['2998-01-03 8:00 PM', '2998-01-05 0:00:00', '2998-01-03T20:00', '2998-01-06T00:00'],
])('a sale from %s to %s keeps its times', async (start, end, startsAt, endsAt) => {
  const { load, product } = await startImportingShop()
  await load(
    toCsv({
      Name: 'a',
      'Regular price': 9,
      'Sale price': 5,
      'Date sale price starts': start,
      'Date sale price ends': end,
    }),
  )
  expect(product('a').variants[0]!.scheduledSale).toMatchObject({
    startsAt: `${startsAt}:00.000Z`,
    endsAt: `${endsAt}:00.000Z`,
  })
})

test('a WooCommerce variation has its own customs data, or else its parent’s', async () => {
  const { load, product } = await startImportingShop()
  const customs = { 'Meta: _hs_code': '61091000', 'Meta: _manufacture_country': 'PT' }
  await load(
    toCsv(
      {
        ID: 7,
        Type: 'variable',
        Name: 'Tee',
        ...attribute(1, 'Color', 'Red'),
        ...attribute(2, 'Size', 'S, M'),
        ...customs,
      },
      variation('Red', 'S', { 'Regular price': 10 }),
      variation('Red', 'M', { 'Regular price': 10, 'Meta: _manufacture_country': 'TR' }),
    ),
  )
  expect(product('tee').variants).toMatchObject([
    { customsCode: '61091000', originCountry: 'PT' },
    { customsCode: '61091000', originCountry: 'TR' },
  ])
})
