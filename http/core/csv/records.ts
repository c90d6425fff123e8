/** A streaming CSV reader (RFC 4180) that detects the delimiter and tracks line numbers. */

import { finished } from 'node:stream/promises'
import { setImmediate } from 'node:timers/promises'
import { CsvError, parse } from 'csv-parse'
import { nested, withValues, type Message } from '#util/message.ts'
import { decodeFile, readHead, type ByteSource, type DecodedFile } from './encoding.ts'
import { Header, Row, unreadable } from './table.ts'

/**
 * A CSV file that is being read: its parsed header, and its non-empty rows. `rows` can be iterated only once.
 */
export type CsvFile = Pick<DecodedFile, 'guess'> & {
  readonly header: Header
  readonly delimiter: string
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
const quoteAdvice = 'put the whole cell in quotes, and write each quote inside it twice'
const parseErrors: { readonly [code: string]: Message } = {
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

/**
 * Finds the header line and its delimiter. The header may be preceded by Excel's `sep=;` line, by empty
 * lines, or by the table name that Apple Numbers writes.
 */
function detectDialect(head: string): Dialect {
  const lines = head.split(/\r\n|\n|\r/, 20)
  const declared = /^"?sep=([^"])/i.exec(lines[0] ?? '')?.[1]
  const countCells = (line: string): number =>
    line.split(/[,;\t|]/).filter((cell) => /[^\s"]/.test(cell)).length
  const isHeader = (line: string): boolean => countCells(line) > 1 && /\b(handle|title|sku|id)\b/i.test(line)
  const [first = 0, second = 0] = [...lines.keys()].filter(
    (index) => countCells(lines[index] ?? '') > 0 && (index > 0 || declared === undefined),
  )
  const index = countCells(lines[first] ?? '') === 1 && isHeader(lines[second] ?? '') ? second : first
  const unquoted = (lines[index] ?? '').replace(/"[^"]*"/g, '')
  const counts = delimiters.map((delimiter) => unquoted.split(delimiter).length)
  return {
    delimiter: declared ?? delimiters[counts.indexOf(Math.max(...counts))] ?? ',',
    headerLine: index + 1,
  }
}

/** Counts the lines of a record. csv-parse's own count is unusable: it counts a quoted CRLF twice. */
function countLines(cells: readonly string[]): number {
  let count = 1
  for (const cell of cells) if (cell !== '') count += cell.match(/\r\n?|\n/g)?.length ?? 0
  return count
}

/**
 * Splits a file into rows. It yields to the event loop regularly, because blocking would stop Raft
 * heartbeats.
 */
class RowParser {
  /** The line on which the last row begins, if the file does not end with a line break. Otherwise 0. */
  unterminatedLine = 0
  readonly #file: DecodedFile
  readonly #dialect: Dialect
  readonly #found: Row[] = []
  #titles: readonly string[] | undefined
  #line = 1
  #lastLine = 0

  constructor(file: DecodedFile, dialect: Dialect) {
    this.#file = file
    this.#dialect = dialect
  }

  #add(cells: string[]): null {
    const line = (this.#lastLine = this.#line)
    this.#line += countLines(cells)
    if (line < this.#dialect.headerLine || cells.every((cell) => cell.trim() === '')) return null
    this.#titles ??= cells
    this.#found.push(new Row(line, cells))
    return null
  }

  #fail(why: Message, line: number, column: number): never {
    throw unreadable(why, { line, column: column + 1, title: this.#titles?.[column]?.trim() ?? '' })
  }

  #take(): Row[] {
    const rows = this.#found.splice(0)
    for (const { line, cells } of rows) {
      if (cells.length > columnsMax) this.#fail('the row has too many cells; delete some', line, columnsMax)
      const damaged = this.#file.isDamaged ? cells.findIndex((cell) => cell.includes('\uFFFD')) : -1
      if (damaged !== -1)
        this.#fail('a character is not valid UTF-8; retype it, and save the file as CSV UTF-8', line, damaged)
    }
    return rows
  }

  async *rows(): AsyncGenerator<Row> {
    const parser = parse({
      bom: true,
      delimiter: this.#dialect.delimiter,
      relax_column_count: true,
      relax_quotes: this.#dialect.allowsQuotes === true,
      max_record_size: recordLengthMax,
      record_delimiter: ['\r\n', '\n', '\r'],
      on_record: (cells: string[]) => this.#add(cells),
    })
    const ended = finished(parser.resume())
    // Avoids an unhandled rejection; `ended` is awaited below.
    ended.catch(() => undefined)
    let lastByte = 0
    for await (const chunk of this.#file.read()) {
      if (parser.destroyed) break
      lastByte = chunk.at(-1) ?? lastByte
      for (let at = 0; at < chunk.length && !parser.destroyed; at += bytesPerTick) {
        parser.write(chunk.subarray(at, at + bytesPerTick))
        await setImmediate()
        yield* this.#take()
      }
    }
    parser.end()
    try {
      await ended
    } catch (error) {
      if (!(error instanceof CsvError)) throw error
      this.#fail(parseErrors[error.code] ?? error.message, this.#line, Number(error['index']))
    }
    if (lastByte !== 10 && lastByte !== 13) this.unterminatedLine = this.#lastLine
    yield* this.#take()
  }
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
    for await (const { line, cells } of new RowParser(file, { delimiter: ';', headerLine: 1 }).rows()) {
      const text = cells.slice(0, cells.findLastIndex(Boolean) + 1).join(';')
      yield Buffer.from(`${'\n'.repeat(line - next)}${text}\n`)
      next = line + countLines(cells)
    }
  }
  return { ...file, read }
}

/**
 * Reads the header, and returns it with an iterator over the other rows. With `allowsQuotes`, a cell may have
 * quotes in it, as in `="007"`.
 * @throws `invalid-request` for a malformed file, here or during iteration
 */
export async function readCsv(source: ByteSource, { allowsQuotes = false } = {}): Promise<CsvFile> {
  const file = await decodeFile(source)
  const head = new TextDecoder().decode(await readHead(file.read))
  const wasWrapped = isWrapped(head)
  const dialect = wasWrapped ? { delimiter: ',', headerLine: 1 } : detectDialect(head)
  const parser = new RowParser(wasWrapped ? unwrap(file) : file, { ...dialect, allowsQuotes })
  const rows = parser.rows()
  const first = await rows.next()
  if (first.done === true) throw unreadable('it is empty')
  return {
    header: new Header(first.value.cells, first.value.line),
    delimiter: dialect.delimiter,
    guess: file.guess,
    wasWrapped,
    rows,
    isUnterminated: (line) => line === parser.unterminatedLine,
  }
}
