/** Product files and lists as merchants save and type them. */

import { stringify } from 'csv-stringify/sync'
import { describe, expect, test } from 'vitest'
import { workbookType } from '#http/core/csv/choices.ts'
import { createWorkbook, dateCell, type WorkbookCell } from '#test/fixtures/workbook.ts'
import { listWarnings, startImportingShop } from './importing-shop.ts'

const catalog = `Handle,Title,Option1 Name,Option1 Value,SKU,Price,Quantity
scarf-grey,Wool scarf,,,SC-1,20,1
hat,Hat,Size,S,HAT-1,20,1
hat,,,M,HAT-2,20,1
`

async function startShop() {
  const shop = await startImportingShop()
  await shop.load(catalog)
  return shop
}

/** A cell of a sample: text, a number or a day. */
type Cell = string | number | { readonly day: string }
type Sample = readonly (readonly Cell[])[]

/** Returns a sample as clean CSV, and then in the other ways in which people save it. */
function spell(sample: Sample): (string | Buffer)[] {
  const convert = <Out>(number: (value: number) => Out, date: (day: string) => Out) =>
    sample.map((row) =>
      row.map((cell) =>
        typeof cell === 'string' ? cell : typeof cell === 'number' ? number(cell) : date(cell.day),
      ),
    )
  const inLocale = (locale: string, dateStyle: 'short' | 'medium' | 'long') =>
    convert(
      (value) => value.toLocaleString(locale, { minimumFractionDigits: 2 }),
      (day) => new Date(day).toLocaleDateString(locale, { dateStyle, timeZone: 'UTC' }),
    )
  const above = [['Price list, net'], ['Supplier', 'ACME'], []]
  const typed = convert<WorkbookCell>((value) => ({ value, format: '#,##0' }), dateCell)
  return [
    stringify(convert(String, String)),
    stringify([...above, ...convert(String, (day) => `${day}T00:00:00`)]),
    stringify([...above, ...inLocale('de', 'medium')], { delimiter: ';' }),
    stringify(inLocale('en-US', 'short'), { delimiter: '\t' }),
    stringify(inLocale('en-GB', 'short')),
    stringify(inLocale('fr', 'long'), { delimiter: '|' }),
    createWorkbook({ Sheet1: [...above, ...typed] }),
    createWorkbook({ Sheet1: inLocale('de', 'medium') }),
  ]
}

const [start, end] = [{ day: '2098-04-05' }, { day: '2098-04-21' }]
const scheduledSale = {
  price: { amount: 99_950 },
  startsAt: '2098-04-05T00:00:00.000Z',
  endsAt: '2098-04-22T00:00:00.000Z',
}

test.each<[string, Sample, object]>([
  [
    'Shopify’s products',
    [
      [
        'Handle',
        'Title',
        'Published',
        'Variant SKU',
        'Variant Price',
        'Variant Inventory Qty',
        'Scheduled Sale Price',
        'Scheduled Sale Start',
        'Scheduled Sale End',
      ],
      ['bag', 'Bag', 1, 'BAG', 1_299.5, 1_200, 999.5, start, end],
    ],
    { status: 'active', variants: [{ price: { amount: 129_950 }, scheduledSale }] },
  ],
  [
    'WooCommerce’s products',
    [
      [
        'ID',
        'Type',
        'SKU',
        'Name',
        'Published',
        'Regular price',
        'Stock',
        'Sale price',
        'Date sale price starts',
        'Date sale price ends',
      ],
      ['7', 'simple', 'BAG', 'Bag', 1, 1_299.5, 1_200, 999.5, start, end],
    ],
    { status: 'active', variants: [{ price: { amount: 129_950 }, scheduledSale }] },
  ],
  [
    'a list of prices, costs and stock',
    [
      ['SKU', 'Price', 'Cost', 'Quantity', 'Comment'],
      ['bag', 1_299.5, 7.25, 1_200, 'new supplier'],
    ],
    { variants: [{ sku: 'BAG', price: { amount: 129_950 }, cost: { amount: 725 } }] },
  ],
  [
    'Shopify’s inventory',
    [
      ['Handle', 'SKU', 'Location', 'Available'],
      ['bag', 'BAG', 'Shop', 1_200],
    ],
    { variants: [{ sku: 'BAG' }] },
  ],
])(
  '%s give the same result as a workbook, below titles, and in other notations',
  async (_, sample, expected) => {
    const { load, product, exported } = await startImportingShop()
    await load('Handle,Title,SKU,Price,Status\nbag,Bag,BAG,1,draft\n')
    const [clean, ...others] = spell(sample)
    expect(await load(clean!)).toMatchObject({ updated: 1, stockUpdated: 1, rejected: [] })
    expect(product('bag')).toMatchObject(expected)
    expect(await exported()).toContain(',1200,')
    for (const file of others) {
      const report = await load(file, '', typeof file === 'string' ? 'text/csv' : workbookType)
      expect(report, String(file)).toMatchObject({ unchanged: 1, rejected: [] })
      expect(listWarnings(report), String(file)).not.toContain('not kept')
    }
  },
)

describe('a list without handles', () => {
  test('changes the variants with its SKUs in any letter case, and no title or SKU', async () => {
    const { load, product, prices } = await startShop()
    const report = await load(
      'SKU,Title,Price,Comment\nSC-1,Wool scarf,25.50,x\nhat-2,"Hat, M",9,\nNEW,Mitten,5,\n',
    )
    expect(report).toMatchObject({
      created: 1,
      updated: 2,
      rejected: [],
      ignoredColumns: ['Title', 'Comment'],
    })
    expect([prices('scarf-grey'), prices('hat'), prices('mitten')]).toEqual([[2_550], [2_000, 900], [500]])
    expect(product('hat')).toMatchObject({ title: 'Hat', variants: [{ sku: 'HAT-1' }, { sku: 'HAT-2' }] })
  })

  test('rejects an unknown SKU that would replace another, but adds a variant or a first SKU', async () => {
    const { load, product, prices } = await startShop()
    await load('Handle,Title,SKU,Price\nmug,Mug,MUG,1\ncup,Cup,,1\njug,Jug,JUG,1\n')
    const { rejected } = await load('SKU,Title,Price\nX-1,mug,2\nX-2,Hat,2\nX-3,Cup,2\n,Jug,2\n')
    expect(rejected).toEqual([
      { line: 2, reason: expect.stringMatching(/"X-1".*product "Mug".*column Handle/) },
      { line: 3, reason: expect.stringContaining('product "Hat"') },
    ])
    expect(['mug', 'cup', 'jug'].map(prices)).toEqual([[100], [200], [200]])
    const head = 'SKU,Title,Option1 Name,Option1 Value,Price\n'
    expect((await load(`${head}X-4,Hat,Size,M,3\n`)).rejected).toHaveLength(1)
    expect((await load(`${head}X-5,Hat,Size,L,3\n`)).rejected).toEqual([])
    expect(product('hat').variants.map(({ sku }) => sku)).toEqual(
      expect.arrayContaining(['HAT-1', 'HAT-2', 'X-5']),
    )
  })

  test('prefers the exact SKU, and rejects one that fits several variants or none', async () => {
    const { load, prices } = await startShop()
    await load('Handle,Title,SKU,Price\ncap,Cap,Hat-1,1\n')
    const { rejected } = await load('Prices\n\nSKU,Title,Price\nHat-1,Cap,2\nhat-1,Hat,3\nNONE,,4\n')
    expect(rejected).toEqual([
      { line: 5, reason: expect.stringContaining('several variants') },
      { line: 6, reason: 'no variant has the SKU "NONE"' },
    ])
    expect([prices('cap'), prices('hat')]).toEqual([[200], [2_000, 2_000]])
  })
})

test('prices that a column or a title states in another currency are rejected', async () => {
  const { load, prices } = await startShop()
  const inEuros = (line: number) => ({ line, reason: expect.stringMatching(/in "(?:EUR|€)", but .* USD/) })
  const report = await load('SKU,Price,Currency\nSC-1,3,EUR\nHAT-1,4,usd\nHAT-2,5,$\n')
  expect(report.rejected).toEqual([inEuros(2)])
  expect(report.ignoredColumns ?? []).toEqual([])
  for (const [titles, query] of [['Price (EUR)'], ['Price €'], ['EK EUR', '?columns=cost=2']])
    expect((await load(`SKU,${titles}\nSC-1,3\n`, query)).rejected).toEqual([inEuros(2)])
  expect([prices('scarf-grey'), prices('hat')]).toEqual([[2_000], [400, 500]])
  for (const file of ['SKU,Price (USD)\nSC-1,6\n', 'SKU,Quantity,Currency\nSC-1,7,EUR\n'])
    expect(await load(file)).toMatchObject({ updated: 1, rejected: [] })
  expect(prices('scarf-grey')).toEqual([600])
})

test.each([
  ['USD', 'Price', '5 CHF'],
  ['USD', 'Price', '"5,00 €"'],
  ['USD', 'Cost', 'Fr. 5'],
  ['USD', 'Compare-at price', 'CA$30'],
  ['EUR', 'Regular price', '$5'],
  ['EUR', 'Price', '5 kr'],
])('a shop in %s rejects the %s %s', async (currency, title, cell) => {
  const { load, prices } = await startImportingShop(currency)
  await load(catalog)
  expect(await load(`SKU,${title}\nSC-1,${cell}\n`)).toMatchObject({
    updated: 0,
    rejected: [{ line: 2, reason: expect.stringContaining(`but the shop’s currency is ${currency}`) }],
  })
  expect(prices('scarf-grey')).toEqual([2_000])
})

test.each([
  ['CHF', 'Fr. 5.–'],
  ['CHF', 'SFr 5'],
  ['CAD', 'C$5'],
  ['CAD', '$5'],
  ['USD', 'US$5'],
  ['SEK', '5 kr'],
  ['PLN', '5 zł'],
  ['INR', 'Rs. 5'],
  ['TRY', '5 TL'],
  ['JPY', '\\500'],
  ['JPY', '500円'],
])('a shop in %s takes the price %s', async (currency, cell) => {
  const { load, prices } = await startImportingShop(currency)
  await load(`Handle,Title,Price\nmug,Mug,${cell}\n`)
  expect(prices('mug')).toEqual([500])
})

test('an error value is not stored as text, unless an apostrophe marks it as text', async () => {
  const { load, product, exported } = await startShop()
  const rows = ['a,#N/A,V,1,', 'b,B,#BEZUG!,1,', 'c,#SALE!,V,1,#REF!', "d,D,'#N/A,1,"]
  const { rejected } = await load(['Handle,Title,Vendor,Price,Comment', ...rows].join('\n'))
  expect(rejected).toEqual([
    { line: 2, reason: expect.stringContaining('"Title" has the error value #N/A') },
    { line: 3, reason: expect.stringContaining('"Vendor" has the error value #BEZUG!') },
  ])
  expect([product('c').title, product('d').vendor]).toEqual(['#SALE!', '#N/A'])
  expect(await load(await exported())).toMatchObject({ updated: 0, rejected: [] })
  expect(await load('SKU,Title,Price\nSC-1,#N/A,3\n')).toMatchObject({
    updated: 1,
    ignoredColumns: ['Title'],
  })
})

test('a quantity with three decimals follows the file’s other numbers or the choice, and is else rejected', async () => {
  const { load, exported } = await startShop()
  const file = 'SKU;Quantity\nSC-1;12.000\n'
  expect((await load(file)).rejected).toEqual([{ line: 2, reason: expect.stringContaining('12 or 12000') }])
  await load(`${file}HAT-1;0.000\n`)
  expect(await exported()).toContain(',12,')
  await load(file, '?decimalMark=comma')
  expect(await exported()).toContain(',12000,')
})

test('a sale whose dates have two readings is left out with a warning that names them, until staff choose', async () => {
  const { load, product } = await startImportingShop()
  const file = 'Name,Regular price,Sale price,Date sale price ends\nPot,20,15,05/04/2098 23:59\n'
  expect(listWarnings(await load(file))).toMatch(/"Date sale price ends".*2098-04-05 or 2098-05-04/)
  expect(product('pot').variants).toMatchObject([{ price: { amount: 2_000 } }])
  await load(file, '?dateOrder=month-first')
  expect(product('pot').variants).toMatchObject([
    { price: { amount: 1_500 }, saleEndsAt: '2098-05-05T00:00:00.000Z' },
  ])
})

test('a WooCommerce product whose Published can’t be read is a draft, with a warning', async () => {
  const { load, product } = await startImportingShop()
  const report = await load('Name,Published,Regular price\nJug,1.0,20.0\nPot,-1.0,1\nCup,perhaps,1\n')
  expect(['jug', 'pot', 'cup'].map((handle) => product(handle).status)).toEqual(['active', 'draft', 'draft'])
  expect(listWarnings(report)).toMatch(/"Published".* cup$/)
})

test('a workbook with several sheets is imported once the request names one', async () => {
  const { load, prices } = await startShop()
  const list = (price: number) => [
    ['SKU', 'Price'],
    ['SC-1', price],
  ]
  const file = createWorkbook({ Old: list(1), New: list(2) })
  expect(await load(file, '', workbookType)).toMatchObject({ status: 400, sheets: ['Old', 'New'] })
  await load(file, '?sheet=New', workbookType)
  expect(prices('scarf-grey')).toEqual([200])
})

test('a row of totals is no product, and changes none', async () => {
  const { load, prices } = await startShop()
  const totals = [',Summe,7', 'Total,,7', 'Total,Total,7', ',Total mugs,7', ',,7']
  const report = await load(['SKU,Title,Price', 'SC-1,Scarf,3', ...totals, 'TR,Total Repair,4'].join('\n'))
  expect(report).toMatchObject({ created: 1, updated: 1 })
  expect(report.rejected).toMatchObject(totals.map(() => ({ reason: expect.stringContaining('a total') })))
  expect([prices('scarf-grey'), prices('total-repair')]).toEqual([[300], [400]])
})

test('a repeated header is skipped, and a second table with other titles is refused', async () => {
  const { load, prices } = await startShop()
  const first = 'SKU,Price,Cost\nSC-1,3,1\n\n'
  for (const titles of ['SKU,Cost,Price', 'SKU,Quantity', 'Price,SKU'])
    expect(await load(`${first}${titles}\nHAT-1,4\n`)).toMatchObject({ status: 400, line: 4 })
  expect(prices('scarf-grey')).toEqual([2_000])
  expect(await load(`${first}SKU,Price,Cost\nHAT-1,4,1\n`)).toMatchObject({ updated: 2, rejected: [] })
})

describe('in a workbook', () => {
  async function loadSheet(rows: WorkbookCell[][], merged: string[] = []) {
    const shop = await startImportingShop('EUR')
    await shop.load(catalog)
    const report = await shop.load(createWorkbook({ List: rows }, [], merged), '', workbookType)
    return { ...shop, warnings: listWarnings(report), rejected: report.rejected }
  }

  test('a formula without a saved result rejects its line, unless its column is ignored', async () => {
    const formula = 'B2/2'
    const { product, prices, rejected } = await loadSheet([
      ['SKU', 'Price', 'Cost', 'Margin'],
      ['SC-1', 4, { formula }],
      ['HAT-1', 4, { formula, result: 2 }, { formula }],
      ['HAT-2', 4, { formula, result: '' }],
    ])
    expect(rejected).toEqual([{ line: 2, reason: expect.stringContaining('column 3 has no saved result') }])
    expect([prices('scarf-grey'), prices('hat')]).toEqual([[2_000], [400, 400]])
    expect(product('hat').variants[0]?.cost?.amount).toBe(200)
  })

  test('a cell that is merged across rows applies to each of them', async () => {
    const rows = [['SKU', 'Price'], [], ['HAT-1', { value: 7.001, format: '0.00' }], ['HAT-2']]
    const { prices, rejected } = await loadSheet(rows, ['A1:A2', 'B3:B9'])
    expect([prices('hat'), rejected]).toEqual([[700, 700], []])
  })

  test('a price is rounded if its format hides decimals', async () => {
    const { prices, warnings } = await loadSheet([
      ['SKU', 'Price'],
      ['SC-1', { value: 19.99 * 1.19, format: '#,##0.00\\ [$€-407]' }],
    ])
    expect(prices('scarf-grey')).toEqual([2_379])
    expect(warnings).toContain('rounded')
  })

  test.each(['[$$-409]0.00', '0.00" CHF"', '"Fr. "0.00'])(
    'a price is rejected if its format %s names another currency',
    async (format) => {
      const { rejected } = await loadSheet([
        ['SKU', 'Price'],
        ['SC-1', { value: 5, format }],
      ])
      expect(rejected).toEqual([{ line: 2, reason: expect.stringContaining('currency is EUR') }])
    },
  )

  test('a barcode has no marks of a number format, and is no error of a formula', async () => {
    const { product, warnings } = await loadSheet([
      ['SKU', 'Barcode'],
      ['SC-1', '#N/A'],
      ['HAT-1', { value: 4_006_381_333_931, format: '#,##0' }],
      ['HAT-2', { value: 96_385_074, format: '0.00' }],
    ])
    expect(product('hat').variants).toMatchObject([{ barcode: '4006381333931' }, { barcode: '96385074' }])
    expect(product('scarf-grey').variants[0]?.barcode).toBeFalsy()
    expect(warnings).toContain('"Barcode" that are not a code')
  })
})
