/** A streaming CSV reader (RFC 4180) that detects the delimiter and tracks line numbers. */

import { finished } from 'node:stream/promises'
import { setImmediate } from 'node:timers/promises'
import { CsvError, parse } from 'csv-parse'
import type { SoukError } from '#util/errors.ts'
import { nested, withValues, type Message } from '#util/message.ts'
import type { TableChoice } from './choices.ts'
import { decodeFile, readHead, type ByteSource, type DecodedFile } from './encoding.ts'
import { findHeader, linesAboveMax } from './find-header.ts'
import { Header, Row, unreadable } from './table.ts'

/**
 * A CSV file that is being read: its parsed header, and its non-empty rows. `rows` can be iterated only once.
 */
export type CsvFile = Pick<DecodedFile, 'guess'> & {
  readonly header: Header
  /** The number of lines above the header that are not empty, and that are not read. */
  readonly linesAbove: number

  /**
   * True if a spreadsheet program had saved each line as a single cell, and the reader has split those cells
   * into columns again.
   */
  readonly wasWrapped: boolean
  readonly rows: AsyncIterable<Row>
  /**
   * Returns whether the row that begins at `line` is the file's last row and lacks a final line break, which
   * suggests a truncated file. Call it only for a row that has been read.
   */
  readonly isUnterminated: (line: number) => boolean
}

/** How to read a file: what staff have chosen, and what the importer knows. */
export type ReadOptions = TableChoice & {
  /** The titles of all columns that the importer knows. They tell the header from the lines above it. */
  readonly titles?: readonly string[]
  /** True if a cell of a CSV file may have quotes in it, as in `="007"`. */
  readonly allowsQuotes?: boolean
}

/** The length limit of a CSV record. It leaves space for a description with embedded images. */
const recordLengthMax = 8_000_000
/** The most columns of a file, as in a spreadsheet. */
const columnsMax = 16_384
/**
 * CSV bytes parsed per event loop tick. It is small, because csv-parse is slow on lines with a wrong column
 * count.
 */
const bytesPerTick = 4_096

const delimiters = [',', ';', '\t', '|']
const tooManyCells: Message = 'the row has too many cells; delete some'
const quoteAdvice = 'put the whole cell in quotes, and write each quote inside it twice'
const parseErrors: Readonly<Record<string, Message>> = {
  CSV_QUOTE_NOT_CLOSED: 'a quote is never closed; close it, or export the file again if it was cut off',
  CSV_INVALID_CLOSING_QUOTE: withValues('text follows a closing quote; {advice}', {
    advice: nested(quoteAdvice),
  }),
  INVALID_OPENING_QUOTE: withValues('a quote is in the middle of a cell; {advice}', {
    advice: nested(quoteAdvice),
  }),
  CSV_MAX_RECORD_SIZE: withValues(
    'the row has more than {count} characters; close its quotes, or shorten it',
    { count: recordLengthMax },
  ),
}

type Dialect = { readonly delimiter: string; readonly headerLine: number; readonly allowsQuotes?: boolean }

/** Matches a record that is not empty. A quoted cell may have line breaks. */
const recordPattern = /(?:(?<=^|[,;\t|])"[^"]*(?:""[^"]*)*"|[^\r\n])+/gm
const quotedText = /"[^"]*"/g

function detectDelimiter(record: string): string {
  const unquoted = record.replace(quotedText, '')
  const counts = delimiters.map((delimiter) => unquoted.split(delimiter).length)
  return delimiters[counts.indexOf(Math.max(...counts))]!
}

/**
 * Finds the header in the start of a UTF-8 file, with its delimiter and its position in bytes. Each line is
 * split at its own delimiter, because a title above the header may have none or another.
 */
function locateHeader(head: Buffer, titles: readonly string[]) {
  const bomLength = head.toString('hex', 0, 3) === 'efbbbf' ? 3 : 0
  const text = head.toString('latin1', bomLength)
  // Excel's first line may name the delimiter.
  const declared = /^"?sep=([^"\r\n])/i.exec(text)?.[1]
  const records = text
    .matchAll(recordPattern)
    .filter(({ 0: record, index }) => /[^\s",;|]/.test(record) && (index > 0 || declared === undefined))
    .take(linesAboveMax + 1)
    .map(({ 0: bytes, index }) => {
      const record = Buffer.from(bytes, 'latin1').toString()
      const delimiter = declared ?? detectDelimiter(record)
      const cells = record.replace(quotedText, (cell) => cell.slice(1, -1).replaceAll(delimiter, ' '))
      return { index, delimiter, cells: cells.split(delimiter) }
    })
    .toArray()
  const linesAbove = findHeader(
    records.map((record) => record.cells),
    titles,
  )
  const { index = text.length, delimiter = ',' } = records[linesAbove] ?? {}
  return { linesAbove, delimiter, offset: bomLength + index, headerLine: countLines([text.slice(0, index)]) }
}

/** Returns a file without its first bytes. */
function skip(file: DecodedFile, sizeBytes: number): DecodedFile {
  async function* read(): AsyncGenerator<Buffer> {
    let position = 0
    for await (const chunk of file.read()) {
      yield chunk.subarray(Math.max(0, sizeBytes - position))
      position += chunk.length
    }
  }
  return { ...file, read }
}

/** Counts the lines of a record. csv-parse's own count is unusable: it counts a quoted CRLF twice. */
function countLines(cells: readonly string[]): number {
  let count = 1
  for (const cell of cells) if (cell !== '') count += cell.match(/\r\n?|\n/g)?.length ?? 0
  return count
}

/**
 * Splits a file into rows. It yields to the event loop regularly, because blocking would stop Raft
 * heartbeats. If the file does not end with a line break, `onUnterminated` gets the first line of its last row.
 */
async function* parseRows(
  file: DecodedFile,
  { delimiter, headerLine, allowsQuotes = false }: Dialect,
  onUnterminated?: (line: number) => void,
): AsyncGenerator<Row> {
  const found: Row[] = []
  let titles: readonly string[] | undefined
  let nextLine = headerLine
  let lastLine = 0
  const add = (cells: string[]): null => {
    lastLine = nextLine
    nextLine += countLines(cells)
    if (cells.every((cell) => cell.trim() === '')) return null
    titles ??= cells
    found.push(new Row(lastLine, cells))
    return null
  }
  const toError = (why: Message, line: number, column: number): SoukError =>
    unreadable(why, { line, column: column + 1, title: titles?.[column]?.trim() ?? '' })
  const take = (): Row[] => {
    for (const { line, cells } of found) {
      if (cells.length > columnsMax) throw toError(tooManyCells, line, columnsMax)
      const damaged = file.isDamaged ? cells.findIndex((cell) => cell.includes('\uFFFD')) : -1
      if (damaged !== -1)
        throw toError(
          'a character is not valid UTF-8; retype it, and save the file as CSV UTF-8',
          line,
          damaged,
        )
    }
    return found.splice(0)
  }

  const parser = parse({
    bom: true,
    delimiter,
    relax_column_count: true,
    relax_quotes: allowsQuotes,
    max_record_size: recordLengthMax,
    // That limit counts no delimiters. So put all excess columns into one cell, instead of into millions.
    ignore_last_delimiters: columnsMax + 1,
    record_delimiter: ['\r\n', '\n', '\r'],
    on_record: add,
  })
  const ended = finished(parser.resume())
  // Avoids an unhandled rejection; `ended` is awaited below.
  ended.catch(() => undefined)
  let lastByte = 0
  for await (const chunk of file.read()) {
    if (parser.destroyed) break
    lastByte = chunk.at(-1) ?? lastByte
    for (let at = 0; at < chunk.length && !parser.destroyed; at += bytesPerTick) {
      parser.write(chunk.subarray(at, at + bytesPerTick))
      await setImmediate()
      yield* take()
    }
  }
  parser.end()
  try {
    await ended
  } catch (error) {
    if (!(error instanceof CsvError)) throw error
    const column = Number(error['index'])
    const why = column < columnsMax ? parseErrors[error.code] : tooManyCells
    throw toError(why ?? 'the line is not valid CSV; save the file again as CSV UTF-8', nextLine, column)
  }
  if (lastByte !== 10 && lastByte !== 13) onUnterminated?.(lastLine)
  yield* take()
}

/**
 * Detects a comma-separated file that was opened and saved by a spreadsheet program that expects semicolons.
 * Such a program pads the lines with semicolons, and wraps whole lines in quotes.
 */
function isWrapped(head: string): boolean {
  const lines = head.split(/\r\n|\n|\r/)
  const [header = ''] = lines
  if (!/^[^,;\t|]*,[^;\t]*;*$/.test(header)) return false
  const isEnclosed = (line: string): boolean =>
    /^"[^",]+,/.test(line) && /^"[^"]*"(?:;|$)/.test(`"${line.slice(1).replaceAll('""', '')}`)
  return header.endsWith(';') || lines.some(isEnclosed)
}

/** Undoes the damage that `isWrapped` detects. Each restored line keeps its original line number. */
function unwrap(file: DecodedFile): DecodedFile {
  async function* read(): AsyncGenerator<Buffer> {
    let next = 1
    for await (const { line, cells } of parseRows(file, { delimiter: ';', headerLine: 1 })) {
      const text = cells.slice(0, cells.findLastIndex(Boolean) + 1).join(';')
      yield Buffer.from(`${'\n'.repeat(line - next)}${text}\n`)
      next = line + countLines(cells)
    }
  }
  return { ...file, read }
}

/**
 * Reads the header, and returns it with an iterator over the other rows.
 * @throws `invalid-request` for a malformed file, here or during iteration
 */
export async function readCsv(
  source: ByteSource,
  { allowsQuotes = false, encoding, titles = [] }: ReadOptions = {},
): Promise<CsvFile> {
  const whole = await decodeFile(source, encoding)
  const head = await readHead(whole.read)
  const { offset, linesAbove, ...found } = locateHeader(head, titles)
  const file = skip(whole, offset)
  const wasWrapped = isWrapped(head.toString('utf8', offset))
  const dialect = { ...found, ...(wasWrapped && { delimiter: ',' }), allowsQuotes }
  let unterminatedLine = 0
  const rows = parseRows(wasWrapped ? unwrap(file) : file, dialect, (line) => (unterminatedLine = line))
  const first = await rows.next()
  if (first.done) throw unreadable('it is empty')
  return {
    header: new Header(first.value.cells, first.value.line),
    linesAbove,

    guess: file.guess,
    wasWrapped,
    rows,
    isUnterminated: (line) => line === unterminatedLine,
  }
}
