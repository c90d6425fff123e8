/** A product file's cells reach the shared readers with their titles, their formats and the shop's time zone. */

import { expect, test } from 'vitest'
import { initialCheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { createWorkbook, type WorkbookCell } from '#test/fixtures/workbook.ts'
import { listWarnings, startImportingShop } from './importing-shop.ts'

async function importCells(cells: { [title: string]: WorkbookCell }, columns = '', isWorkbook = false) {
  const shop = await startImportingShop()
  await shop.app.node.quotes.configure({ ...initialCheckoutSettings, timeZone: 'Europe/Berlin' })
  const all = { Title: 'Tea', Price: 5, ...cells }
  const rows = [Object.keys(all), Object.values(all)]
  const file = isWorkbook ? createWorkbook({ A: rows }) : rows.map((row) => `${row.join()}\n`).join('')
  const report = await shop.load(file, `?kind=products&columns=${columns}`)
  return { ...shop, report, variant: shop.product('tea')?.variants[0] }
}

test.each([
  [{ 'Weight (kg)': 1.5 }, 'grams=3', { weightGrams: 1_500 }],
  [{ 'Weight (kg)': 1.5 }, '', { weightGrams: 1_500 }],
  [{ Mass: { value: 1.5, format: '0.0 "kg"' } }, 'grams=3', { weightGrams: 1_500 }],
  [{ Mass: 2, 'Weight unit': 'lb' }, 'grams=3', { weightGrams: 907 }],
  [{ 'Variant Grams': 200, 'Variant Weight Unit': 'kg' }, '', { weightGrams: 200 }],
  [{ 'HS Code': { value: 940_521, format: '0.00' } }, '', { customsCode: '940521' }],
  [{ 'HS Code': '901210000' }, '', { customsCode: '901210000' }],
  [{ Barcode: '4006381333931.0' }, '', { barcode: '4006381333931' }],
  [{ 'Release date': '2028-01-24T23:00:00Z' }, '', { releaseDate: '2028-01-25' }],
  [{ 'Available from': '2028-03-25' }, 'releaseDate=3', { releaseDate: '2028-03-25' }],
  [{ 'Tax class': 'Standard rate' }, '', { taxClass: null }],
])('a workbook with %j and the columns "%s" gives %j', async (cells, columns, expected) => {
  const { variant, report } = await importCells(cells, columns, true)
  expect(variant).toMatchObject(expected)
  expect(listWarnings(report)).toBe('')
})

test.each([
  [{ Mass: 1.5 }, 'grams=3', 'weightGrams', 'a weight in a known unit'],
  [{ 'HS Code': 901_210_000 }, '', 'customsCode', 'may be 0901210000 without its zero'],
  [{ 'HS Code': '90121.0' }, '', 'customsCode', 'a code of 6 digits'],
  [{ 'Release date': '0027-03-05' }, '', 'releaseDate', 'a date such as'],
] as const)(
  '%j is left out with a warning, in both types of file',
  async (cells, columns, field, warning) => {
    for (const isWorkbook of [true, false]) {
      const { variant, report } = await importCells(cells, columns, isWorkbook)
      expect(variant![field] ?? null).toBeNull()
      expect(listWarnings(report)).toContain(warning)
    }
  },
)

test.each(['Stock +/-', 'Stock %', 'Cost %'])(
  'a column with the title %s rejects its product',
  async (title) => {
    const { report } = await importCells({ [title]: 5 })
    expect(report).toMatchObject({
      created: 0,
      rejected: [{ reason: expect.stringContaining('title says') }],
    })
  },
)

test('a negative stock in a file is a quantity, and a plus sign changes nothing', async () => {
  const { load, exported } = await importCells({ SKU: 'tea', Stock: '17 pcs' })
  expect(listWarnings(await load('SKU,Stock\ntea,+5\n'))).toContain('without a plus sign')
  expect(await exported()).toContain(',shopify,17,')
  await load('SKU,Stock\ntea,-2\n')
  expect(await exported()).toContain(',shopify,-2,')
})

test('an exported customs code of nine digits is imported again', async () => {
  const { exported } = await importCells({ 'HS Code': '9012.10.000' })
  const other = await startImportingShop()
  await other.load(await exported())
  expect(other.product('tea').variants[0]!.customsCode).toBe('901210000')
})

test('a damaged workbook is refused without the words of the library that reads it', async () => {
  const { load } = await startImportingShop()
  const { detail } = await load(createWorkbook({ A: [['SKU']] }).subarray(0, -30))
  expect(detail).toBe("the file can't be imported: the workbook is damaged; save it again")
})
