/** A streaming CSV reader (RFC 4180) that tracks line numbers. */

import { finished } from 'node:stream/promises'
import { setImmediate } from 'node:timers/promises'
import { CsvError, parse } from 'csv-parse'
import { SoukError } from '../../../node/util/errors.ts'
import { createUtf8Decoder } from '../spool.ts'
import { Header } from './columns.ts'

/** One CSV record. `line` is the line on which it begins; the header is on line 1. */
type CsvRecord = { readonly line: number; readonly fields: readonly string[] }
/** A parsed header and the data records, which can be iterated only once. */
export type CsvFile = { readonly header: Header; readonly records: AsyncIterable<CsvRecord> }

/** The length limit of a CSV record. A longer one indicates an unclosed quote, as fields have at most 100,000 characters. */
const recordLengthMax = 2_000_000

/** CSV bytes parsed per event loop tick. It is small, because csv-parse is slow on lines with a wrong column count. */
const bytesPerTick = 4_096

type Parsed = { record: string[]; info: { bytes: number } }

function unreadable(why: string, cause?: unknown): SoukError {
  return new SoukError('invalid-request', `invalid CSV file: ${why}`, {}, { cause })
}

/** Tracks line numbers. csv-parse's own count is unusable: it counts a quoted CRLF twice. */
class LineCounter {
  #bytes: Buffer = Buffer.alloc(0)
  /** The file offset of `#bytes[0]`, which is on line `line`. */
  #offset = 0
  line = 1

  get end(): number {
    return this.#offset + this.#bytes.length
  }

  add(chunk: Buffer): void {
    this.#bytes = Buffer.concat([this.#bytes, chunk])
  }

  /** Advances past the record that ends at offset `end`, which may fall between the CR and LF of a line break. */
  advance(end: number): void {
    const bytes = this.#bytes
    let length = end - this.#offset
    if (bytes[length - 1] === 13 && bytes[length] === 10) length += 1
    for (let at = 0; at < length; at += 1) {
      if (bytes[at] === 10) this.line += 1
      else if (bytes[at] === 13 && bytes[at + 1] !== 10) this.line += 1
    }
    this.#bytes = bytes.subarray(length)
    this.#offset += length
  }
}

/**
 * Parses CSV records, yielding to the event loop regularly. Blocking for seconds on a large file would stop Raft
 * heartbeats.
 */
async function* parseRecords(chunks: AsyncIterable<Buffer>): AsyncGenerator<CsvRecord> {
  let found: Parsed[] = []
  const counter = new LineCounter()
  const requireUtf8 = createUtf8Decoder('the CSV file')
  const parser = parse({
    bom: true,
    info: true,
    relax_column_count: true,
    max_record_size: recordLengthMax,
    record_delimiter: ['\r\n', '\n', '\r'],
  })
  parser.on('data', (record: Parsed) => found.push(record))
  const ended = finished(parser)
  // Avoids an unhandled rejection; `ended` is awaited below.
  ended.catch(() => undefined)
  const numbered = function* (complete: boolean): Generator<CsvRecord> {
    const ready = found
    found = []
    for (const [index, { record, info }] of ready.entries()) {
      // Defer a record that ends with the chunk, because the LF of its CRLF may arrive in the next chunk.
      if (!complete && info.bytes >= counter.end) {
        found = [...ready.slice(index), ...found]
        return
      }
      yield { line: counter.line, fields: record }
      counter.advance(info.bytes)
    }
  }
  for await (const chunk of chunks) {
    if (parser.destroyed) break
    requireUtf8(chunk)
    counter.add(chunk)
    for (let at = 0; at < chunk.length && !parser.destroyed; at += bytesPerTick) {
      parser.write(chunk.subarray(at, at + bytesPerTick))
      await setImmediate()
      yield* numbered(false)
    }
  }
  requireUtf8(null)
  parser.end()
  try {
    await ended
  } catch (error) {
    if (error instanceof CsvError) throw unreadable(error.message, error)
    throw error
  }
  yield* numbered(true)
}

async function* skipEmptyRecords(records: AsyncIterable<CsvRecord>): AsyncGenerator<CsvRecord> {
  for await (const record of records) if (record.fields.some((field) => field !== '')) yield record
}

/**
 * Reads the header and returns it with an iterator over the non-empty records.
 * @throws `invalid-request` for a malformed file, here or during iteration
 */
export async function readCsv(chunks: AsyncIterable<Buffer>): Promise<CsvFile> {
  const records = parseRecords(chunks)
  const first = await records.next()
  if (first.done === true) throw unreadable('it is empty')
  const header = new Header(first.value.fields)
  if (!header.has('Handle')) throw unreadable('it has no Handle column')
  if (header.repeated.length > 0) throw unreadable(`it has the column ${header.repeated[0]} twice`)
  return { header, records: skipEmptyRecords(records) }
}
