/** Reads the tax rates of a file, and of the text that staff type or paste into the editor. */

import { CsvError, parse } from 'csv-parse/sync'
import type { AppContext } from '#http/core/context.ts'
import { quote } from '#http/core/csv/cells.ts'
import { parseChoices } from '#http/core/csv/columns.ts'
import { DateReader } from '#http/core/csv/dates.ts'
import { openTable, type Table } from '#http/core/csv/open.ts'
import { listIgnored, readAllRows, type FileChoice } from '#http/core/csv/small-table.ts'
import { Header, Row } from '#http/core/csv/table.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { invalidField } from '#util/field-errors.ts'
import {
  hasNumber,
  isComplete,
  nameColumns,
  openTitled,
  readUntitled,
  taxFields,
  type Line,
} from './columns.ts'
import { heads, type Readers } from './lines.ts'
import { forEachInTurns, readRates, requireFewRows, rowsMax, type TaxTable } from './read.ts'

/** The size limit of a tax table. */
export const tableSizeBytesMax = 8 * 1024 * 1024

/** A file of tax rates, with all its rows. If it has no titles, `header` is its first row too. */
export type TaxFile = Table & { readonly all: readonly Row[]; readonly choice: FileChoice }

/** The most headers in one table. */
const headersMax = 1_000

/** Rows, and the header above them. Rows without a header are read by the order of their cells. */
type Block = { readonly header: Header | null; readonly rows: Row[] }

/**
 * Opens a file of tax rates.
 * @throws `invalid-request`, `too-large`
 */
export async function openTaxFile(bytes: Buffer, choice: FileChoice): Promise<TaxFile> {
  const titles = Object.values(taxFields).flatMap((field) => field.titles)
  const table = await openTable(bytes, { ...choice, titles, allowsQuotes: true })
  const all = await readAllRows(table, rowsMax)
  const header = nameColumns(table.header, all[0], choice.columns)
  return { ...table, header, choice, all: hasNumber(header.titles) ? [table.header.toRow(), ...all] : all }
}

/**
 * Splits rows at each further header. People join several exports in one file, or paste a table below the
 * rates that they have.
 */
async function splitBlocks(first: Header | null, rows: readonly Row[]): Promise<Block[]> {
  const blocks: Block[] = [{ header: first, rows: [] }]
  await forEachInTurns(rows.entries(), ([index, row]) => {
    const mayBeHeader = blocks.length <= headersMax && !hasNumber(row.cells)
    const header = mayBeHeader ? nameColumns(new Header(row.cells, row.line), rows[index + 1]) : null
    if (header !== null && isComplete(header)) blocks.push({ header, rows: [] })
    else blocks.at(-1)!.rows.push(row)
  })
  return blocks
}

function createReaders({ node, i18n }: AppContext, dates: DateReader): Readers {
  return { dates, timeZone: i18n.timeZone, taxClasses: node.quotes.taxClasses() }
}

async function readBlocks(
  blocks: readonly Block[],
  readers: Readers,
  field: string,
): Promise<TaxTable & { ignored: string[] }> {
  const lines: Line[] = []
  const ignored = new Set<string>()
  for (const { header, rows } of blocks) {
    const read = header === null ? readUntitled : openTitled(header)
    await forEachInTurns(rows, (row) => lines.push(read(row, readers.dates)))
    for (const title of header === null ? [] : listIgnored(header, rows)) ignored.add(title)
  }
  return { ...(await readRates(lines, readers, field)), ignored: [...ignored].slice(0, 100) }
}

/**
 * Refuses a table that has no column for the first day, but a future day in a column that is not read. Its
 * rates would otherwise apply at once.
 */
async function requireNoFutureDay({ header, rows }: Block, dates: DateReader, today: string, field: string) {
  if (header === null || header.has(...taxFields.firstDay.titles)) return
  await forEachInTurns(rows, (row) => {
    for (const column of row.cells.keys()) {
      const date = header.isKept(column) ? null : dates.read(row, column)
      const readings = date === null ? [] : 'readings' in date ? date.readings : [date]
      if (!readings.some(({ day }) => day > today)) continue
      const message = t(
        'The column {title} has a future date in line {line}. Choose the column of the first day, or confirm that there is none',
        { title: quote(header.describe(column)), line: row.line },
      )
      throw invalidField(field, message, message)
    }
  })
}

/**
 * Returns the validated rates of a file, and the titles of the columns that it ignores.
 * @param field The field that errors name.
 * @throws `invalid-request`
 */
export async function readTaxFile(shop: AppContext, file: TaxFile, field: string) {
  const { header, all, choice } = file
  const chosen = parseChoices(choice.columns)
  const isUntitled = hasNumber(header.titles) && !chosen.values().some(Boolean)
  if (!isUntitled && !isComplete(header)) {
    const message = 'choose the columns of the country and the rate'
    throw invalidField('columns', message, message)
  }
  const blocks = await splitBlocks(isUntitled ? null : header, all)
  const table = await readBlocks(blocks, createReaders(shop, file.dates), field)
  const today = new Date(shop.now()).toISOString().slice(0, 10)
  if (!chosen.has('firstDay'))
    for (const block of blocks) await requireNoFutureDay(block, file.dates, today, field)
  return table
}

/**
 * Returns the cells of a line of the editor. The delimiter is detected for each line, because staff may paste
 * rows from a spreadsheet below existing rows that use another delimiter.
 */
function splitLine(line: string): string[] {
  const delimiter = /[\t,;]/.exec(line)?.[0] ?? ','
  try {
    return line.includes('"') ? parse(line, { delimiter, relax_quotes: true })[0]! : line.split(delimiter)
  } catch (error) {
    if (error instanceof CsvError) return [line]
    throw error
  }
}

/**
 * Returns the validated rates of the editor's text. The editor's own titles are skipped, so that rows in
 * WooCommerce's order can be pasted below them.
 * @throws `invalid-request`, also for a column that would be ignored, because the editor has no preview
 */
export async function readTaxText(shop: AppContext, text: string, field: string): Promise<TaxTable> {
  const rows: Row[] = []
  let line = 0
  await forEachInTurns(text.matchAll(/([^\r\n]*)(?:\r\n?|\n|$)/g), ([, content = '']) => {
    requireFewRows(++line, field)
    const cells = /^(?:[\s,;]*|sep=.)$/.test(content) ? [] : splitLine(content)
    if (!cells.every((cell, column) => cell.trim() === heads[column])) rows.push(new Row(line, cells))
  })
  const readers = createReaders(shop, new DateReader())
  const { ignored, ...table } = await readBlocks(await splitBlocks(null, rows), readers, field)
  if (ignored.length === 0) return table
  const values = { title: quote(ignored[0]!) }
  throw invalidField(field, t('Souk does not know the column {title}. Rename or delete it', values))
}
