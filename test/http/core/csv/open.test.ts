import { strFromU8, strToU8, unzipSync, zipSync } from 'fflate'
import { describe, expect, test, vi } from 'vitest'
import { parseBoolean } from '#http/core/csv/cells.ts'
import type { TableChoice } from '#http/core/csv/choices.ts'
import { DateReader } from '#http/core/csv/dates.ts'
import { describeDoubt, NumberReader } from '#http/core/csv/numbers.ts'
import { listNotices, listOfferedSheets, openTable } from '#http/core/csv/open.ts'
import { readAllRows } from '#http/core/csv/small-table.ts'
import { missingResult, Row } from '#http/core/csv/table.ts'
import { toInstant } from '#http/core/values/dates.ts'
import { isRefusal, readNumber, toNumber } from '#http/core/values/numbers.ts'
import { createWorkbook, dateCell } from '#test/fixtures/workbook.ts'
import { formatMessage } from '#util/message.ts'

async function read(file: string | Uint8Array, choice: TableChoice = {}) {
  const titles = ['SKU', 'Price', 'Title', 'Stock', 'Email']
  const table = await openTable(Buffer.from(file), { ...choice, titles })
  return { ...table, rows: await Array.fromAsync(table.rows) }
}

describe('the header', () => {
  test.each([
    ['Price list,\nValid from 1 March,\n,\nSKU,Price\nboot,1\n', 4],
    ['Prices, net;\nSupplier;ACME\nSKU;Price\nboot;1\n', 3],
    ['\uFEFFsep=;\r\n12" pans\r\n\r\nSKU;Price\r\nboot;1', 4],
    ['"Two\nlines"\nDate,2028-03-01\nSKU,Price\nboot,1', 4],
    ['Stock\nNr\tMenge\nboot\t1', 2],
    ['Newsletter\n\nEmail\nboot', 3],
    ['Nr,Option,Preis\nboot,Title,1', 1],
    ['Nr,Option\nboot,Title', 1],
    ['a@example.com\nboot,b@example.com', 1],
  ])('of %j is in line %i, and rows keep their lines', async (file, line) => {
    const { header, rows } = await read(file)
    expect([header.line, rows[0]!.line, rows[0]!.text(0)]).toEqual([line, line + 1, 'boot'])
  })

  test('lists the columns that are not read, and a notice says that lines above it were skipped', async () => {
    const table = await openTable(Buffer.from('List\nSKU,Comment,\n'), { titles: ['SKU'] })
    table.header.keep('SKU')
    expect(table.header.listIgnored()).toEqual(['Comment'])
    expect(listNotices(table, true).map((notice) => formatMessage(notice))).toEqual([
      expect.stringContaining('line 2'),
    ])
  })
})

describe('a workbook', () => {
  test('has amounts and dates as values, and codes and percentages as displayed', async () => {
    const cells = [
      { value: 1067, format: '00000' },
      { value: 0.19, format: '0%' },
      { value: 1.299, format: '#,##0.00 "€"' },
      4006381333931,
      0.1 + 0.2,
      dateCell('2028-04-05'),
      dateCell('2028-04-05T08:30', 'm/d/yy h:mm'),
      true,
    ]
    const { header, rows, numbers } = await read(
      createWorkbook({ A: [['List'], [], ['SKU', 'Price'], cells, ['x']] }),
    )
    expect([header.line, ...rows.map(({ line }) => line)]).toEqual([3, 4, 5])
    expect(rows[0]!.cells.join('|')).toBe(
      '01067|19%|1.30 €|4006381333931|0.3|2028-04-05|2028-04-05T08:30:00|TRUE',
    )
    expect(rows[1]!.text(1)).toBe('')
    expect(readNumber(numbers.toWritten(rows[0]!, 1))).toMatchObject({ whole: '19', unit: '%' })
    expect(readNumber(numbers.toWritten(rows[0]!, 2))).toMatchObject({
      whole: '1',
      fraction: '299',
      unit: '€',
    })
  })

  test('with several sheets is refused until one is chosen, but empty and hidden sheets don’t count', async () => {
    const sheets = { Empty: [], Old: [['SKU'], ['a']], New: [['SKU'], ['b']] }
    const file = createWorkbook(sheets)
    expect(await read(file).catch(listOfferedSheets)).toEqual(['Old', 'New'])
    await expect(read(file, { sheet: 'Other' })).rejects.toThrow('choose one of')
    expect((await read(file, { sheet: 'New' })).rows[0]!.cells).toEqual(['b'])
    expect((await read(createWorkbook(sheets, ['New']))).rows[0]!.cells).toEqual(['a'])
  })

  test('that a library wrote has no results, even if they are 0, and is refused as a small table', async () => {
    const sheets = { A: [['SKU'], [{ formula: '1+1', result: 0 }]] }
    const readSmall = async (file: Buffer) => await readAllRows(await openTable(file, {}), 10)
    expect(await readSmall(createWorkbook(sheets))).toMatchObject([{ cells: ['0'] }])
    await expect(readSmall(createWorkbook(sheets, [], [], true))).rejects.toThrow(/line 2.*no saved result/)
  })

  test('has no result in a cell that only shares the formula of another cell, unless one was saved', async () => {
    const file = createWorkbook({
      A: [
        ['SKU', 'Price'],
        ['boot', { formula: '1+1', shared: { ref: 'B2:B4' } }],
        ['hat', { formula: '', shared: {} }],
        ['cap', { formula: '', shared: {}, result: 2 }],
      ],
    })
    const { rows } = await read(file)
    expect(rows.map(({ cells }) => cells[1])).toEqual([missingResult, missingResult, '2'])
  })

  test('that is cut off, empty or too large is refused', async () => {
    const file = createWorkbook({ A: [['SKU']] })
    await expect(read(file.subarray(0, -30))).rejects.toThrow('damaged')
    await expect(read(createWorkbook({ A: [] }))).rejects.toThrow('empty')
    const large = Buffer.from(zipSync({ 'xl/workbook.xml': new Uint8Array(100) }))
    large.writeUInt32LE(200 * 1024 * 1024, large.indexOf('PK\x01\x02') + 24)
    await expect(read(large)).rejects.toMatchObject({ code: 'too-large' })
  })
})

test('a chosen encoding applies, but never to valid UTF-8, however late its first accent comes', async () => {
  const text = `SKU\n${'a\n'.repeat(40_000)}ä\n`
  const choice = { encoding: 'windows-1251' } as const
  expect((await read(text, choice)).rows.at(-1)!.cells).toEqual(['ä'])
  expect((await read(Buffer.from('SKU\nä', 'latin1'), choice)).rows[0]!.cells).toEqual(['д'])
})

test.each<[string[], unknown[], TableChoice?]>([
  [
    ['12.000', '0.000'],
    [12, 0],
  ],
  [
    ['12.000', '9,50', '-1 200'],
    [12_000, 9.5, -1_200],
  ],
  [
    ['1,299', '1,000,000'],
    [1_299, 1_000_000],
  ],
  [
    ['12.000', '5', 'x'],
    ['"12.000" can mean 12 or 12000; choose the file’s decimal mark', 5, null],
  ],
  [
    ['1.500', '9.50', '9,50'],
    [expect.stringContaining('1.5 or 1500'), 9.5, 9.5],
  ],
  [['12.000', '1,500'], [12_000, 1.5], { decimalMark: 'comma' }],
])('the numbers %j are read as %j', (cells, expected, choice) => {
  const [numbers, row] = [new NumberReader(choice), new Row(1, cells)]
  numbers.observe(row, [...cells.keys()])
  const found = cells.map((cell, column) => {
    const number = readNumber(numbers.toWritten(row, column))
    if (!isRefusal(number)) return toNumber(number)
    const doubt = describeDoubt(number, cell)
    return doubt && formatMessage(doubt)
  })
  expect(found).toEqual(expected)
})

test('a number follows its own column before the others', () => {
  const rows = [new Row(2, ['9,50', '12.000']), new Row(3, ['1.200', '0.000'])]
  const numbers = new NumberReader()
  for (const row of rows) numbers.observe(row, [0, 1])
  expect([
    readNumber(numbers.toWritten(rows[0]!, 1)),
    readNumber(numbers.toWritten(rows[1]!, 0)),
  ]).toMatchObject([{ whole: '12' }, { whole: '1200' }])
})

describe('dates', () => {
  function readDates(cells: string[], choice?: TableChoice) {
    const [dates, row] = [new DateReader(choice), new Row(1, cells)]
    dates.observe(row, [...cells.keys()])
    return cells
      .map((_, column) => dates.read(row, column))
      .map(
        (one) => one && ('ambiguity' in one ? formatMessage(one.ambiguity) : toInstant(one, 'Europe/Berlin')),
      )
  }

  test('with one reading are read in any spelling, in the shop’s time zone unless they have an offset', () => {
    const days =
      '25.03.2028|25.3.28|2028/03/25|3/25/2028|20280325|25 March 2028|Sat, Mar 25th, 2028|25. März 2028|25-Mar-28|25 de marzo de 2028|2028年3月25日'
    for (const day of days.split('|')) expect(readDates([day]), day).toEqual(['2028-03-24T23:00:00.000Z'])
    const times =
      '2028-03-25 20:00|2028-03-25T20:00:00|3/25/28 8:00 PM|2028-03-25T19:00:00.000Z|2028-03-25 14:00:00 -0500'
    for (const time of times.split('|')) expect(readDates([time]), time).toEqual(['2028-03-25T19:00:00.000Z'])
    for (const text of ['31.02.2028', 'March 2028', '2028-03-25 25:00', '0000-00-00', '46000', 'soon'])
      expect(readDates([text]), text).toEqual([null])
  })

  test('with two readings follow the choice or the file’s other dates, or else get a message with both', () => {
    const [april, may] = ['2028-04-04T22:00:00.000Z', '2028-05-03T22:00:00.000Z']
    expect(readDates(['05/04/2028', '21/04/2028'])[0]).toBe(april)
    expect(readDates(['05/04/2028', '04/21/2028'])[0]).toBe(may)
    expect(readDates(['05.04.2028'])).toEqual([april])
    expect(readDates(['05/04/2028'], { dateOrder: 'month-first' })).toEqual([may])
    expect(readDates(['05/04/2028'])[0]).toContain('2028-04-05 or 2028-05-04')
  })
})

test('a yes-or-no value may be a whole number with decimals', () => {
  expect(['1.0', '0,00', 'Ja', '1.5'].map(parseBoolean)).toEqual([true, false, true, undefined])
})

test.each([
  ['empty', ''],
  ['quoted', '"a"'],
])('a row of too many %s cells is refused before all are split', async (_, cell) => {
  using trims = vi.spyOn(String.prototype, 'trim')
  await expect(read(`SKU,Price\n${'boot,1\n'.repeat(20_000)}${`${cell},`.repeat(100_000)}`)).rejects.toThrow(
    /column 16385.*too many cells/,
  )
  expect(trims.mock.calls.length).toBeLessThan(100_000)
})

describe('a workbook’s cells', () => {
  /** Returns a workbook with a header and the row "boot", followed by the XML `rest`. */
  function withXml(rest: string): Uint8Array {
    const parts = unzipSync(createWorkbook({ A: [['SKU', 'Price'], ['boot']] }))
    const path = 'xl/worksheets/sheet1.xml'
    const xml = strFromU8(parts[path]!).replace('</row></sheetData>', `${rest}</row></sheetData>`)
    return zipSync({ ...parts, [path]: strToU8(xml) })
  }
  const lastRow = '</row><row r="1048576">'

  test.each(['<c r="XFD1048576" s="0"/>', '<c s="0" r="XFD1048576"></c>'])(
    'don’t count toward the size if they are empty, like %s',
    async (cell) =>
      expect((await read(withXml(lastRow + cell))).rows).toMatchObject([{ cells: ['boot', ''] }]),
  )

  test.each([
    ['<c r="B2" t="str"><f>A2</f></c>', missingResult],
    ['<c r="B2" t="str" s="0"><f t="shared" si="0"/></c>', missingResult],
    ['<c r="B2" t="str"><f>A2</f><v></v></c>', ''],
    ['<c r="B2" t="str"><f>A2</f><v>Größe</v></c><c r="C2"/>', 'Größe'],
  ])('have a result only if one was saved: %s', async (cell, expected) => {
    expect((await read(withXml(cell))).rows[0]!.cells[1] ?? '').toBe(expected)
  })

  test('are read although another tab has only a chart', async () => {
    const parts = unzipSync(createWorkbook({ Chart: [], A: [['SKU'], ['boot']] }))
    const path = 'xl/_rels/workbook.xml.rels'
    const links = strFromU8(parts[path]!).replace(
      'worksheet" Target="worksheets',
      'chartsheet" Target="chartsheets',
    )
    const chart = strToU8('<chartsheet><sheetViews><sheetView/></sheetViews><drawing/></chartsheet>')
    const file = zipSync({ ...parts, [path]: strToU8(links), 'xl/chartsheets/sheet1.xml': chart })
    expect((await read(file)).rows).toMatchObject([{ cells: ['boot'] }])
  })

  test('are not called too large if the node is too busy to read them', async () => {
    vi.spyOn(AbortSignal, 'timeout').mockReturnValueOnce(AbortSignal.abort())
    await expect(read(withXml(''))).rejects.toMatchObject({ code: 'overloaded' })
  })

  test('are too large if they lie far apart, or repeat a long text too often', async () => {
    const note = 'x'.repeat(32_000)
    const repeated = createWorkbook({ A: [['SKU'], ...Array.from({ length: 5_000 }, () => [note, note])] })
    for (const file of [withXml(`${lastRow}<c r="XFD1048576"><v>1</v></c>`), repeated])
      await expect(read(file)).rejects.toMatchObject({ code: 'too-large' })
  })
})
