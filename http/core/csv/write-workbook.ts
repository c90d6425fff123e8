/** Converts a CSV export to an .xlsx workbook, so that both formats have one definition of their columns. */

import { Readable } from 'node:stream'
import { parse } from 'csv-parse'
import { sumBy } from 'es-toolkit/math'
import { mayLackZero, readBarcode } from '#http/core/values/codes.ts'
import { conflict } from '#util/errors.ts'
import { withValues } from '#util/message.ts'
import { excelCellLengthMax, isFormulaError, looksConverted, quote, unescapeText } from './cells.ts'
import { sheetCellsMax, unpackedSizeBytesMax, workbookSizeBytesMax } from './limits.ts'

/**
 * How a column is stored, if not as plain text. A `code` has the format Text, so that a program also keeps
 * the zeros of a 00982 that staff type.
 */
export type ColumnKind = 'number' | 'code'

/** The most bytes of XML around a cell's text. */
const cellMarkupBytesMax = 84
const tooLarge = 'the workbook would be too large to import; export fewer rows, or CSV'

/** Removes the apostrophe that protects a text in a CSV file, unless an import needs it to read the text. */
function toText(cell: string, kind: ColumnKind | undefined): string {
  const text = unescapeText(cell)
  const isCodeMisread = kind === 'code' && (readBarcode(text) !== text || mayLackZero(text))
  return text.startsWith("'") || isFormulaError(text) || looksConverted(text) || isCodeMisread ? cell : text
}

function toValue(cell: string, kind: ColumnKind | undefined): string | number | null {
  if (cell === '') return null
  if (kind === 'number' && /^-?\d{1,11}(?:\.\d{1,4})?$/.test(cell)) return Number(cell)
  // A workbook spells a character as `_x000D_`. The library does that neither for the underscore of a text
  // with that spelling, nor for the two characters that XML lacks.
  return toText(cell, kind).replaceAll(
    /_(?=x[\dA-F]{4}_)|[\uFFFE\uFFFF]/gi,
    (character) => `_x${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}_`,
  )
}

/** Returns an upper bound of the size of a cell's XML, in which `&` takes 5 bytes and a control character 7. */
function measureCell(cell: string): number {
  if (cell === '') return 0
  return cellMarkupBytesMax + Buffer.byteLength(cell) + 6 * (cell.match(/[&<>\p{Cc}]|_x/giu)?.length ?? 0)
}

/**
 * Returns the chunks of a workbook with one sheet, which has the rows of `csv`. They are held in memory, so
 * that a workbook that no import would take is refused before its download begins. A text is never stored as
 * a formula.
 * @throws `conflict` if the workbook exceeds a limit of the import, or a text is too long for a cell
 */
export async function toWorkbook(
  csv: AsyncIterable<Uint8Array>,
  sheet: string,
  getKind: (title: string) => ColumnKind | undefined,
): Promise<Uint8Array[]> {
  const { writeXlsxStream } = await import('hucre/xlsx')
  const parser = Readable.from(csv).compose(parse({ bom: true, relax_column_count: true }))
  const records = parser.iterator() as AsyncIterableIterator<string[]>
  const titles = (await records.next()).value as string[]
  const kinds = titles.map(getKind)
  let cellsCount = titles.length
  let sizeBytes = 0
  async function* rows() {
    for await (const cells of records) {
      if (cells.some(({ length }) => length > excelCellLengthMax))
        throw conflict(
          withValues('{name} has a text that is too long for a cell of a workbook; export CSV instead', {
            name: quote(cells[0]!),
          }),
        )
      cellsCount += cells.length
      for (const [at, cell] of cells.entries())
        sizeBytes += measureCell(kinds[at] === 'code' ? cell || ' ' : cell)
      if (cellsCount > sheetCellsMax || sizeBytes > unpackedSizeBytesMax) throw conflict(tooLarge)
      yield cells.map((cell, at) => toValue(cell, kinds[at]))
    }
  }
  const columns = titles.map((title, at) => ({
    header: String(toValue(title, undefined)),
    width: Math.min(40, Math.max(14, title.length + 2)),
    ...(kinds[at] === 'code' && { numFmt: '@' }),
  }))
  try {
    const chunks = await Array.fromAsync(
      writeXlsxStream(rows(), { name: sheet, columns, freezePane: { rows: 1 } }),
    )
    if (sumBy(chunks, ({ length }) => length) > workbookSizeBytesMax) throw conflict(tooLarge)
    return chunks
  } finally {
    parser.destroy()
  }
}
