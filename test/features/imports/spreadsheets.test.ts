/** Files that went through a spreadsheet program, and exports that will. */

import { parse } from 'csv-parse/sync'
import { expect, test } from 'vitest'
import { ValueReader } from '#features/imports/csv/values.ts'
import { openTable } from '#http/core/csv/open.ts'
import { LineError, Row } from '#http/core/csv/table.ts'
import { asAdmin } from '#test/fixtures/shop.ts'
import { initialCurrency } from '#util/currencies.ts'
import { listWarnings, startImportingShop } from './importing-shop.ts'

test('a file imports the same whatever its delimiter, Unicode encoding, lines before the header, or empty rows and columns', async () => {
  const { load, product } = await startImportingShop()
  const file =
    'Handle;Title;Published;Variant Price;Variant Taxable\r\ncup;"Tässchen, 杯";WAHR;1.299,50;FAUX\r\n'
  const tabs = file.replaceAll(';', '\t')
  const files = [
    `\uFEFFsep=;\r\n${file}`,
    `Table 1\n\n${file}`,
    `${file.replaceAll('\r', ';;\r')};;;;\r\n ;\r\n`,
    file.replace('FAUX', 'FAUX;;'),
    tabs.replaceAll('\r\n', '\r'),
    Buffer.from(`\uFEFF${tabs}`, 'utf16le'),
    Buffer.from(tabs, 'utf16le').swap16(),
  ]
  await load(file)
  expect(product('cup')).toMatchObject({
    title: 'Tässchen, 杯',
    variants: [{ price: { amount: 129_950 }, taxable: false }],
  })
  for (const other of files)
    expect(await load(other)).toMatchObject({
      created: 0,
      updated: 0,
      unchanged: 1,
      rejected: [],
      catalogVersion: 1,
    })
})

test('a file in a legacy encoding such as windows-1252 is decoded correctly, and a warning names the detected encoding', async () => {
  const { load, product } = await startImportingShop()
  const titles = [
    ['windows-1252', 'Größe 5 € – Übertopf', '4772f6df6520352080209620dc626572746f7066'],
    ['windows-1252', 'Crème brûlée à l’œuf', '4372e86d65206272fb6ce96520e0206c929c7566'],
    ['windows-1250', 'Żółta łyżka', 'aff3b3746120b379bf6b61'],
    ['windows-1250', 'Příliš žlutý kůň', '50f8ed6c699a209e6c7574fd206bf9f2'],
    ['windows-1251', 'Красная чашка', 'caf0e0f1ede0ff20f7e0f8eae0'],
    ['windows-1253', 'Κόκκινη κούπα καφές', 'cafceaeae9ede720eaeffdf0e120eae1f6ddf2'],
    ['windows-1254', 'Kırmızı çay bardağı', '4bfd726dfd7afd20e76179206261726461f0fd'],
    ['macintosh', 'Größe Übertopf', '47729aa7652086626572746f7066'],
    ['shift_jis', '抹茶のカップ', '9695928382cc834a83628376'],
    ['gbk', '有机茉莉绿茶', 'd3d0bbfadcd4c0f2c2ccb2e8'],
    ['shift_jis', '色々なカップ', '9046815882c8834a83628376'],
    ['shift_jis', 'シャツ① 綿100％', '83568383836387402096c83130308193'],
    ['shift_jis', 'ﾀｵﾙ 今治 ギフト', 'c0b5d9208da18ea120834d83748367'],
    ['big5', '有機茉莉綠茶 茶杯', 'a6b3bef7ad5bb2fabaf1aff920aff9aa4d'],
    ['gbk', '【新品】纯棉衬衫 100％', 'a1bed0c2c6b7a1bfb4bfc3deb3c4c9c020313030a3a5'],
    ['euc-kr', '녹차 컵', 'b3ecc2f720c4c5'],
  ] as const
  for (const [encoding, title, hex] of titles) {
    const report = await load(
      Buffer.concat([Buffer.from('Handle,Price,Title\na,1,'), Buffer.from(hex, 'hex')]),
    )
    expect(product('a').title).toEqual(title)
    expect(listWarnings(report)).toEqual(expect.stringContaining(encoding))
  }
})

test.each([
  [
    'USD',
    ['12,5', '1 299,00', '1\u202f299,00', '1’299.50', '1,29,999.00', '.5', '12,-'],
    [1_250, 129_900, 129_900, 129_950, 12_999_900, 50, 1_200],
    0,
  ],
  ['USD', ['$5', '5,50 €', 'Rs. 5', '5.00 USD', '١٢٫٥'], [500, null, null, 500, 1_250], 2],
  ['USD', ['-1', '1e3', '12. Mai', '1.2.2026', '12 50', '5%', '1,2,3'], Array(7).fill(null), 0],
  ['USD', ['1.299', '9,50'], [129_900, 950], 0],
  ['USD', ['1.299', '9.50'], [null, 950], 0],
  ['USD', ['1,500'], [null], 0],
  ['JPY', ['1,500'], [1_500], 0],
  ['JPY', ['\\980', '\\1,500'], [980, 1_500], 2],
  ['BHD', ['1.500', '0.250'], [1_500, 250], 0],
])('the %s prices %j are read as %j', async (code, cells, amounts, warningsCount) => {
  const table = await openTable(Buffer.from('Price'), {})
  const row = new Row(2, cells)
  table.numbers.observe(row, [...cells.keys()])
  let count = 0
  const file = {
    table,
    currency: initialCurrency(code),
    timeZone: 'UTC',
    taxClasses: [],
    listCurrencies: () => [],
    sellsGiftCards: false,
    ambiguities: new Map(),
  }
  const values = new ValueReader(
    file,
    () => void (count += 1),
    () => undefined,
  )
  const read = (column: number) => {
    try {
      return values.price(row, column)?.amount
    } catch (error) {
      if (error instanceof LineError) return null
      throw error
    }
  }
  expect(cells.map((_, column) => read(column))).toEqual(amounts)
  expect(count).toEqual(warningsCount)
})

test('a SKU or barcode that a spreadsheet rounded to scientific notation causes a warning, and does not replace the stored value', async () => {
  const { load, product } = await startImportingShop()
  await load('Handle,Title,Price,SKU,Barcode\na,A,1,"=""007""",4006381333931\n')
  const report = await load('Handle;Price;SKU;Barcode\na;2;1E+15;4,00638E+12\n')
  expect(product('a').variants).toMatchObject([
    { sku: '007', barcode: '4006381333931', price: { amount: 200 } },
  ])
  expect(listWarnings(report)).toMatch(/rounded values in "SKU".* a\n.*"Barcode".* a/)
})

test('a file in which a spreadsheet put each whole line into the first column is repaired, with correct line numbers in errors', async () => {
  const { load, product } = await startImportingShop()
  const padded =
    'Handle,Title,Description,Price;\r\n"a,A,""x, y&amp";" z";\r\n;\r\n"end"",1";\r\nb,B,,none;\r\n'
  const report = await load(padded)
  expect(product('a').description).toBe('x, y&amp; z\n\nend')
  expect(report).toMatchObject({ created: 1, rejected: [{ line: 5 }] })
  expect(listWarnings(report)).toContain('first column')
  await load('Handle,Title,Price\r\n"c,""C, large"",1"\r\n')
  await load('"Name,""Regular price"""\r\nD,1\r\n')
  expect(product('c').title).toBe('C, large')
  expect(product('d').title).toBe('D')
  for (const file of ['Title,Price\n"E, ""F""",1\n', 'Title;Price\n"G, H";1\n'])
    expect(await load(file)).toEqual(expect.not.objectContaining({ warnings: expect.anything() }))
})

test('the import rejects text that a spreadsheet turned into "#NAME?", and warns of a date such as "4-Mar"', async () => {
  const { load } = await startImportingShop()
  const rows = ['a,#NAME?,S', 'b,B,4-Mar', 'c,C,03. Apr', 'd,#1 Dad,3-4', 'e,E,2-Decks']
  const report = await load(
    `Price,Option1 Name,Handle,Title,Option1 Value\n1,Size,${rows.join('\n1,Size,')}\n`,
  )
  expect(listWarnings(report)).toMatch(/text for a date\. b,c$/)
  expect(report.rejected).toEqual([{ line: 2, reason: expect.stringContaining('error value #NAME?') }])
})

test('a row with fewer cells than the header is accepted with a warning, unless the file ends in the middle of it', async () => {
  const { load } = await startImportingShop()
  const report = await load('Handle,Title,Price,Vendor\na,A,129\nb,B,12')
  expect(report).toMatchObject({ created: 1, rejected: [{ line: 3 }] })
  expect(listWarnings(report)).toMatch(/fewer cells.* a/)
})

test('a malformed file is rejected with the line, the column and advice, and changes nothing', async () => {
  const { load, app } = await startImportingShop()
  const start = 'Handle,Title,Price\r\na,"Ä\r\nÖ",1\r\n'
  const files = [
    [`${start}b,12" Pan,1\r\n`, 4, 2, 'write each quote inside it twice'],
    [`${start}b,"12" Pan",1\r\n`, 4, 2, 'write each quote inside it twice'],
    [`${start}b,B,"1\r\n\r\n`, 4, 3, 'close it'],
    [Buffer.concat([Buffer.from(`${start}b,B`), Buffer.from([0xff])]), 4, 2, 'save the file as CSV UTF-8'],
    ['Handle,Title,title\n', 1, 3, 'delete one'],
  ] as const
  for (const [file, line, column, advice] of files) {
    const detail = expect.stringMatching(`line ${line}, column ${column} .*${advice}`)
    expect(await load(file)).toMatchObject({ status: 400, line, column, detail })
  }
  expect(app.node.catalog.version()).toBe(0)
})

test('a CSV export has a byte order mark, and escapes cells that a spreadsheet would treat as formulas or numbers', async () => {
  const { app, load, exported } = await startImportingShop()
  const variants = [
    { sku: '00982', barcode: '4006381333931', options: { '+': '08' }, price: { amount: 1, currency: 'USD' } },
  ]
  const product = { handle: '-a', title: '=1+1', vendor: '@x', category: "'90s", tags: ['a;=1'], variants }
  await load(JSON.stringify(product), '', 'application/jsonl')
  const file = await exported()
  expect(parse(file)[1]).toEqual(
    expect.arrayContaining(["'-a", "'=1+1", "'@x", "'90s", "'+", "'08", "'00982", "'4006381333931"]),
  )
  expect(file).toContain('"a;=1"')
  const response = await app.app.fetch(new Request(`${app.url}/api/admin/export`, { headers: asAdmin }))
  expect(Buffer.from(await response.bytes()).toString('hex', 0, 3)).toBe('efbbbf')
})
