/** Converts one sheet of an .xlsx workbook to rows of text. Only the worker thread imports this file. */

import { buffer } from 'node:stream/consumers'
import { strFromU8, zipSync } from 'fflate'
import { formatValue, readXlsx, type CellValue, type Sheet } from 'hucre'
import { fromBufferPromise } from 'yauzl'
import { SoukError, isSoukError } from '#util/errors.ts'
import { sheetCellsMax, unpackedSizeBytesMax } from './limits.ts'
import { prepareRelationships, prepareSheet } from './sheet-xml.ts'
import { missingResult, unreadable, type CellValues } from './table.ts'

/**
 * The names of a workbook's sheets, and the rows of the one that was read, or null if staff must choose. Each
 * batch is a JSON array of `Row`'s arguments, so that the main thread can parse a little at a time.
 */
export type SheetRows = { readonly sheets: string[]; readonly batches: string[] | null }

const entriesMax = 10_000
const batchLengthMin = 64 * 1024

function prepare(path: string, part: Buffer): Buffer {
  if (/workbook\.xml\.rels$/i.test(path)) return prepareRelationships(part)
  return /worksheets\/[^/]+\.xml$/i.test(path) ? prepareSheet(part) : part
}

/**
 * Returns the archive's XML parts, by their paths. The library would unpack gigabytes, whereas yauzl
 * stops at the size that an entry declares.
 */
async function unpack(bytes: Buffer): Promise<{ [path: string]: Uint8Array }> {
  const archive = await fromBufferPromise(bytes)
  const parts: { [path: string]: Uint8Array } = {}
  let sizeBytes = 0
  for await (const entry of archive.eachEntry()) {
    if (!/\.(?:xml|rels)$/i.test(entry.fileName)) continue
    sizeBytes += entry.uncompressedSize
    if (sizeBytes > unpackedSizeBytesMax || archive.entryCount > entriesMax) throw tooLarge()
    const part = await buffer(await archive.openReadStreamPromise(entry))
    parts[entry.fileName] = prepare(entry.fileName, part)
  }
  return parts
}

function tooLarge(): SoukError {
  return new SoukError('too-large', 'the workbook is too large; save it as CSV UTF-8')
}

const plain = new Intl.NumberFormat('en', { useGrouping: false, maximumSignificantDigits: 15 })

/** Writes a number as spreadsheet programs do: with 15 digits, which hides the error of binary fractions. */
function writeNumber(value: number): string {
  const text = String(value)
  // A code of more than 15 digits has lost its last ones. The exponent shows that to `readCode`.
  if (Math.abs(value) >= 1e15) return value.toExponential().toUpperCase()
  return text.length <= 15 && !text.includes('e') ? text : plain.format(value)
}

/**
 * Returns a cell's text as it is displayed, and its value if it is a number. A date is written in ISO 8601.
 */
function convert(value: CellValue, format = 'General'): [text: string, value?: string] {
  if (value instanceof Date) {
    const time = new Date(Math.round(value.getTime() / 1_000) * 1_000).toJSON() ?? '#VALUE!'
    return [time.replace(/(?:T00:00:00)?\.000Z$/, '')]
  }
  if (typeof value === 'boolean') return [value ? 'TRUE' : 'FALSE']
  if (typeof value !== 'number') return [value ?? '']
  const exact = writeNumber(value)
  if (/^(?:General|@)$/i.test(format) || exact.includes('E')) return [exact, exact]
  const isPercentage = format.replace(/"[^"]*"|\\./g, '').includes('%')
  // The library drops a currency such as `[$€-407]`, but keeps a text in quotes.
  const shown = formatValue(value, format.replace(/\[\$([^\]-]{1,10})[^\]]{0,20}\]/g, '"$1"')).trim()
  if (isPercentage) return [shown, `${writeNumber(value * 100)}%`]
  // People give a barcode a number format to get rid of its exponent. The format's marks are no part of it.
  return [/^\d{8,}$/.test(exact) && /^[1-9][\d,]*(?:\.0+)?$/.test(shown) ? exact : shown, exact]
}

const isFilled = (value: CellValue): boolean =>
  value !== null && (typeof value !== 'string' || /\S/.test(value))

/**
 * Marks the formulas that no program has calculated. Libraries save them without a result, or with the
 * result 0 in a workbook that `asksToRecalculate`.
 */
function markMissingResults({ rows, cells }: Sheet, asksToRecalculate: boolean): void {
  for (const [address, { formula, value }] of cells ?? []) {
    if (formula === undefined || (value !== null && !(asksToRecalculate && value === 0))) continue
    const [row, column] = address.split(',').map(Number)
    rows[row!]![column!] = missingResult
  }
}

/** Repeats a cell that is merged across rows in each of them, except in rows that have nothing else. */
function repeatMerged({ rows, cells, merges = [] }: Sheet): void {
  const hasContent = rows.map((row) => row.some(isFilled))
  let count = 0
  for (const { startRow, endRow, startCol } of merges) {
    const value = rows[startRow]?.[startCol] ?? null
    const details = cells?.get(`${startRow},${startCol}`)
    for (let index = startRow + 1; index <= endRow && index < rows.length; index++) {
      if (++count > sheetCellsMax) throw tooLarge()
      if (!hasContent[index]) continue
      rows[index]![startCol] = value
      if (details !== undefined) cells!.set(`${index},${startCol}`, details)
    }
  }
}

function toBatches(sheet: Sheet): string[] {
  repeatMerged(sheet)
  const batches: string[] = []
  let batch = ''
  let count = 0
  let sizeBytes = 0
  for (const [index, row] of sheet.rows.entries()) {
    const width = row.findLastIndex(isFilled) + 1
    if (width === 0) continue
    if ((count += width) > sheetCellsMax) throw tooLarge()
    // Many cells can share one long text, which the workbook stores once and the batches repeat.
    for (const cell of row)
      if (typeof cell === 'string' && (sizeBytes += Buffer.byteLength(cell)) > unpackedSizeBytesMax)
        throw tooLarge()
    const values: CellValues = {}
    const cells = row.slice(0, width).map((cell, column) => {
      if (typeof cell === 'string') return cell
      const details = typeof cell === 'number' ? sheet.cells?.get(`${index},${column}`) : undefined
      const [text, value] = convert(cell, details?.style?.numFmt)
      if (value !== undefined) values[column] = value
      return text
    })
    batch += `,${JSON.stringify([index + 1, cells, values])}`
    if (batch.length < batchLengthMin) continue
    batches.push(batch)
    batch = ''
  }
  return [...batches, batch].map((rows) => `[${rows.slice(1)}]`)
}

/**
 * Reads the sheet with the name `chosen`, or else the only visible sheet that is not empty.
 * @throws `invalid-request` or `too-large`
 */
export async function readSheet(bytes: Buffer, chosen: string | undefined): Promise<SheetRows> {
  const visible: string[] = []
  try {
    const parts = await unpack(bytes)
    const { sheets } = await readXlsx(zipSync(parts, { level: 0 }), {
      readStyles: true,
      sheets({ name, hidden, veryHidden }) {
        if (!hidden && !veryHidden) visible.push(name)
        return chosen ? name === chosen : !hidden && !veryHidden
      },
    })
    const settings = strFromU8(parts['xl/workbook.xml'] ?? new Uint8Array())
    for (const sheet of sheets) markMissingResults(sheet, /fullCalcOnLoad="(?:1|true)"/.test(settings))
    const filled = sheets.filter(({ rows }) => rows.some((row) => row.some(isFilled)))
    if (filled.length > 1) return { sheets: filled.map(({ name }) => name), batches: null }
    if (chosen && filled.length === 0) return { sheets: visible, batches: null }
    return { sheets: chosen ? visible : [], batches: filled.flatMap(toBatches) }
  } catch (error) {
    if (isSoukError(error)) throw error
    // The library has no type of error for a grid that exceeds its limit.
    if (/ cells\), over the \d+ limit/.test(String(error))) throw tooLarge()
    throw unreadable('the workbook is damaged; save it again')
  }
}
