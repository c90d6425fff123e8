/** Reads a sheet of an .xlsx workbook as a table. */

import { setImmediate } from 'node:timers/promises'
import { SoukError } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { withValues } from '#util/message.ts'
import { readAtMost } from '#util/streams.ts'
import { truncate } from '#util/unicode.ts'
import { callThread } from './call-thread.ts'
import { quote } from './cells.ts'
import type { ByteSource } from './encoding.ts'
import { findHeader, linesAboveMax } from './find-header.ts'
import { workbookSizeBytesMax } from './limits.ts'
import type { CsvFile, ReadOptions } from './records.ts'
import type { SheetRows } from './sheet.ts'
import { Header, Row, unreadable, type RowArguments } from './table.ts'

const offeredSheetsMax = 100

async function* parseRows(batches: readonly string[]): AsyncGenerator<Row> {
  for (const batch of batches) {
    for (const row of JSON.parse(batch) as RowArguments[]) yield new Row(...row)
    await setImmediate()
  }
}

function askForSheet(sheets: readonly string[]): SoukError {
  const message = withValues('choose one of the workbook’s sheets: {names}', { names: sheets.map(quote) })
  return new SoukError('invalid-request', message, {
    ...invalidField('sheet', message).source.data,
    sheets: [...sheets],
  })
}

/**
 * Reads the header, and returns it with the other rows and the sheets among which staff can choose.
 * @throws `invalid-request` or `too-large`
 */
export async function readWorkbook(
  source: ByteSource,
  { sheet, titles = [] }: ReadOptions,
): Promise<CsvFile & { readonly sheets: readonly string[] }> {
  const workbook = await readAtMost(source(), workbookSizeBytesMax)
  if (workbook === null) throw new SoukError('too-large', 'the workbook is too large; save it as CSV UTF-8')
  const read = await callThread<SheetRows>({ workbook, sheet })
  const { batches } = read
  const sheets = read.sheets.slice(0, offeredSheetsMax).map((name) => truncate(name, 100))
  if (batches === null) throw askForSheet(sheets)
  const start: Row[] = []
  for await (const row of parseRows(batches)) if (start.push(row) > linesAboveMax) break
  const linesAbove = findHeader(
    start.map(({ cells }) => cells),
    titles,
  )
  const first = start[linesAbove]
  if (first === undefined) throw unreadable('it is empty')
  const { line, cells, values } = first
  // A workbook stores no empty cells, so give the header and each row the width of the table.
  const width = Math.max(...start.slice(linesAbove).map((row) => row.cells.length))
  const pad = (short: readonly string[]) => short.concat(Array(Math.max(0, width - short.length)).fill(''))
  async function* rows(): AsyncGenerator<Row> {
    for await (const row of parseRows(batches!))
      if (row.line > line) yield new Row(row.line, pad(row.cells), row.values)
  }
  return {
    header: new Header(pad(cells), line, undefined, values),
    rows: rows(),
    linesAbove,
    sheets,

    guess: null,
    wasWrapped: false,
    isUnterminated: () => false,
  }
}
