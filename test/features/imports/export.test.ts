/** What the product export does so that it comes back unchanged from a spreadsheet program. */

import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { attributeColumnsMax } from '#features/imports/limits.ts'
import { escapeText, excelCellLengthMax, unescapeText } from '#http/core/csv/cells.ts'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { cases } from '#test/harness/settings.ts'
import { listWarnings, startImportingShop } from './importing-shop.ts'

describe('the apostrophe', () => {
  const values =
    "1/2|10.0|95%|12E3|1.50|1,5|007|1 1/2|3-4|12:30|5 pm|$5|5 €|(5)|1.000|1'000|true|Falsch|May 5|DEC-25|" +
    '3. März|1 janv. 2027|Sunday, May 2, 2027|2027-01-31|2027-01-31T08:00:00|4006381333931|=A1|-1| 12'

  test('precedes each text that a spreadsheet program reads as a value', () => {
    for (const text of values.split('|')) expect(escapeText(text)).toBe(`'${text}`)
  })

  test('precedes no other text', () => {
    const texts =
      "42|0|E27|0,5 l|S-000001|#1001|May|yes|Sand|SUN-01|'90s|'s-Hertogenbosch|2027-01-31T08:00:00+01:00"
    for (const text of texts.split('|')) expect(escapeText(text)).toBe(text)
  })

  test('is removed again, and no apostrophe of the text is', async () => {
    const text = fc.string({
      unit: fc.constantFrom("'", "'", '=', '0', '1', '.', ' ', 'e', 'May', 'true', 's'),
    })
    await fc.assert(
      fc.property(text, (one) => {
        expect(unescapeText(escapeText(one))).toBe(one)
      }),
      { numRuns: cases(2_000) },
    )
  })
})

async function startWith(products: object[], currency = 'USD') {
  const shop = await startImportingShop(currency)
  const variants = [{ price: { amount: 1_125, currency } }]
  const lines = products.map((one, at) => JSON.stringify({ handle: `p${at}`, title: 'P', variants, ...one }))
  expect(await shop.load(lines.join('\n'), '', 'application/jsonl')).toMatchObject({
    created: products.length,
  })
  return shop
}

test('a number with three decimals gets a fourth, so that its point is not taken to group thousands', async () => {
  const variants = [1_125, 50].map((amount) => ({ title: `V${amount}`, price: { amount, currency: 'BHD' } }))
  expect(await (await startWith([{ variants }], 'BHD')).exported()).toMatch(/,1\.1250,.*,0\.0500,/s)
})

test('a description stays as it is if a spreadsheet program has changed its line breaks, or has cut it', async () => {
  const long = 'x'.repeat(40_000)
  const { load, exported } = await startWith([{ description: 'a\r\nb' }, { description: long }])
  const saved = (await exported()).replace('\r\n', '\n').replace(long, long.slice(0, excelCellLengthMax))
  expect(await load(saved)).toMatchObject({ unchanged: 2 })
})

test('a text that looks converted causes no warning if the product already has it', async () => {
  const { load, exported } = await startWith([{ attributes: [{ name: 'Day', values: ['4-Mar'] }] }])
  expect(listWarnings(await load(await exported()))).toBe('')
})

test('a cell of metadata changes the keys that it names, and an invalid cell changes none', async () => {
  const { load, product } = await startWith([{ metadata: { a: '1', b: '2', c: '3' } }])
  await load('Handle,Product Metadata\np0,"{""a"":""9"",""b"":null}"\n')
  expect(listWarnings(await load('Handle,Product Metadata\np0,a=1\n'))).toContain('JSON')
  expect(product('p0').metadata).toEqual({ a: '9', c: '3' })
})

test('the export has as many attribute columns as an import reads, and is refused with advice beyond that', async () => {
  const products = Array.from({ length: attributeColumnsMax / 50 }, (_, at) => ({
    attributes: Array.from({ length: 50 }, (_name, index) => ({
      name: `Name ${at} ${index}`,
      values: ['x'],
    })),
  }))
  const { app, load, exported } = await startWith(products)
  expect(await load(await exported())).toMatchObject({ unchanged: products.length, rejected: [] })
  await load('Handle,Title,Price,More (product.metafields.souk.more)\nmore,More,1,x\n')
  const { status, json } = await fetchFrom(app, '/api/admin/export', { headers: asAdmin })
  expect([status, json['detail']]).toEqual([409, expect.stringContaining('JSON Lines')])
})
