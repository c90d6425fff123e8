/** Converts a CSV file of any supported format to catalog changes, in two passes. */

import { setImmediate } from 'node:timers/promises'
import type { ImportTally, LineChange } from '#features/imports/batches.ts'
import { selectStock } from '#features/imports/exported-stock.ts'
import { openFormat } from '#features/imports/formats/detect.ts'
import type {
  FileProduct,
  FileRow,
  FormatContext,
  FormatReader,
  ParentReference,
  ProductCopy,
  RowOwner,
  Rows,
} from '#features/imports/formats/format.ts'
import { OldUrlReader } from '#features/imports/formats/old-urls.ts'
import type { Spool } from '#features/imports/spool.ts'
import type { Warn } from '#features/imports/warnings.ts'
import { quote } from '#http/core/csv/cells.ts'
import { createRepeatCheck } from '#http/core/csv/find-header.ts'
import { importProductsMax } from '#http/core/csv/limits.ts'
import type { Table } from '#http/core/csv/open.ts'
import { checkRow, LineError, Row, type CellValues } from '#http/core/csv/table.ts'
import type { Currency } from '#util/currencies.ts'
import { SoukError } from '#util/errors.ts'
import type { Handle } from '#util/ids.ts'
import { nested, withValues } from '#util/message.ts'
import { addTo } from '#util/numbers.ts'
import { createCurrencyCheck } from './currencies.ts'
import { IgnoredValues } from './ignored.ts'
import { keepVariantOrder, toPatch } from './patch.ts'
import { ValueReader, type FileValues } from './values.ts'

/**
 * A temporary file for CSV rows. The import writes and counts the rows, then rereads and groups them by
 * product.
 */
export type RowSpool = Pick<Spool, 'appendLine' | 'lines'>

/** What a CSV import needs to know about the shop and the request. */
export type CsvOptions = FormatContext & { readonly currency: Currency; readonly deletesVariants: boolean }

type SpooledRow = [RowOwner, line: number, cells: string[], values: CellValues | null, language?: string]

/** The most characters that a CSV import buffers for products whose rows have not all been read yet. */
const bufferedLengthMax = 64 * 1024 * 1024
/**
 * How many references from variation rows to their parent products are resolved between yields to the event
 * loop.
 */
const referencesPerTick = 10_000

class CsvImport {
  readonly #file: Table
  readonly #options: CsvOptions
  readonly #tally: ImportTally
  readonly #reader: FormatReader
  readonly #values: FileValues
  readonly #oldUrls: OldUrlReader
  readonly #ignored = new IgnoredValues()
  /** The columns of which no value is imported. */
  readonly #unreadColumns: readonly number[]

  constructor(file: Table, options: CsvOptions, tally: ImportTally) {
    this.#file = file
    this.#options = options
    this.#tally = tally
    this.#reader = openFormat(file.header, options)
    this.#oldUrls = new OldUrlReader(file.header, options.kind, this.#ignored.add)
    this.#values = {
      table: file,
      currency: options.currency,
      checkCurrency: createCurrencyCheck(file.header, options.currency.code),
      timeZone: options.timeZone,
      sellsGiftCards: options.sellsGiftCards ?? false,
      ambiguities: new Map(),
    }
    this.#unreadColumns = [...file.header.titles.keys()].filter((column) => !file.header.isKept(column))
  }

  /** Runs `read`. On a LineError it rejects the line and returns null. */
  #orReject<T>(read: () => T): T | null {
    try {
      return read()
    } catch (error) {
      if (!(error instanceof LineError)) throw error
      this.#tally.reject({ line: error.line, reason: error.reason })
      return null
    }
  }

  /**
   * Pass 1: spools all rows, learns the notation of numbers and dates, and returns the number of rows per
   * product.
   */
  async countRows(spool: RowSpool): Promise<Map<Handle, number>> {
    const { rows, numbers, dates } = this.#file
    const { numberColumns, dateColumns, identify, selectRows } = this.#reader
    const counts = new Map<Handle, number>()
    const references = new Map<string, number>()
    const selected: AsyncIterable<FileRow> = selectRows?.(rows, this.#tally.warnings) ?? rows
    const repeatsHeader = createRepeatCheck(this.#file.header)
    for await (const row of selected) {
      if (repeatsHeader(row)) continue
      numbers.observe(row, numberColumns)
      dates.observe(row, dateColumns)
      const owner = this.#orReject(() => identify(row))
      if (owner === null) continue
      if (typeof owner === 'string') addTo(counts, owner, 1)
      else {
        const key = JSON.stringify(owner)
        addTo(references, key, 1)
      }
      if (Math.max(counts.size, references.size) > importProductsMax)
        throw new SoukError(
          'too-large',
          withValues('an import can have at most {count} products', { count: importProductsMax }),
        )
      await spool.appendLine(JSON.stringify([owner, row.line, row.cells, row.values ?? null, row.language]))
    }
    let resolved = 0
    for (const [reference, count] of references) {
      const handle = this.#resolve(JSON.parse(reference) as ParentReference)
      if (handle !== undefined) addTo(counts, handle, count)
      resolved += 1
      if (resolved % referencesPerTick === 0) await setImmediate()
    }
    return counts
  }

  /** Pass 2: yields each product's change once all of its rows are read. */
  async *readProducts(spool: RowSpool, counts: ReadonlyMap<Handle, number>): AsyncGenerator<LineChange> {
    const buffered = new Map<Handle, { rows: FileRow[]; length: number }>()
    let bufferedLength = 0
    for await (const text of spool.lines()) {
      const [owner, line, cells, values, language] = JSON.parse(text) as SpooledRow
      // Skip a translation whose original is missing. `selectRows` has warned of it.
      if (language && this.#resolve(owner as ParentReference) === undefined) continue
      const handle =
        typeof owner === 'string' ? owner : this.#orReject(() => this.#requireParent(owner, line))
      if (handle === null) continue
      const group = buffered.getOrInsert(handle, { rows: [], length: 0 })
      group.rows.push(Object.assign(new Row(line, cells, values ?? undefined), { language }))
      group.length += text.length
      bufferedLength += text.length
      if (bufferedLength > bufferedLengthMax)
        throw new SoukError('too-large', 'the rows of a product are too far apart: sort the file by product')
      if (group.rows.length < (counts.get(handle) ?? 1)) continue
      buffered.delete(handle)
      bufferedLength -= group.length
      const byLanguage = Map.groupBy(group.rows, (row) => row.language ?? '') as Map<string, [Row, ...Row[]]>
      const rows = byLanguage.get('')
      byLanguage.delete('')
      const found = rows && this.#readProduct(handle, rows, byLanguage, counts)
      if (found) yield found
    }
  }

  #resolve({ parent, fallback }: ParentReference): Handle | undefined {
    return this.#reader.findParent?.(parent) ?? fallback
  }

  #requireParent(reference: ParentReference, line: number): Handle {
    const handle = this.#resolve(reference)
    if (handle !== undefined) return handle
    throw new LineError(
      line,
      withValues("the variation's parent {parent} is not in the file", { parent: quote(reference.parent) }),
    )
  }

  /**
   * Reads the rows that translate a product. They take the same path as the product's own rows, so their
   * texts get the same conversions. Warns and returns null if the rows are faulty.
   */
  #readCopy(handle: Handle, rows: Rows): ProductCopy | null {
    const { line } = rows[0]
    const before = this.#options.current(handle)
    // Only the texts of a translated row are used, so warn only when a text is cut.
    const ignore = (): void => undefined
    const warnOfCut: Warn = (code, cut) => {
      const message = withValues('In translations: {warning}', { warning: nested(cut) })
      if (code === 'shortened') this.#tally.warnings.add(code, message, { handle, line })
    }
    try {
      for (const row of rows) {
        const reason = checkRow(this.#file, row)
        if (reason !== null) throw row.toError(reason)
      }
      const values = new ValueReader(this.#values, ignore, ignore)
      const product = this.#reader.read(rows, values, before)
      values.checkErrorValues(rows)
      return {
        rows,
        product,
        fields: toPatch(product, before, { line, warn: warnOfCut, deletesVariants: false }),
      }
    } catch (error) {
      if (!(error instanceof LineError)) throw error
      const message = withValues('Translations were left out: {reason}', { reason: nested(error.reason) })
      this.#tally.warnings.add('unsupported', message, { handle, line: error.line })
      return null
    }
  }

  /**
   * Returns the product's change, or rejects its faulty lines and returns null. `copies` has the rows that
   * translate the product, by language.
   */
  #readProduct(
    handle: Handle,
    rows: Rows,
    copies: ReadonlyMap<string, Rows>,
    inFile: ReadonlyMap<Handle, number>,
  ): LineChange | null {
    let isMalformed = false
    for (const row of rows) {
      const reason = checkRow(this.#file, row)
      if (reason !== null) this.#tally.reject({ line: row.line, reason })
      isMalformed ||= reason !== null
    }
    if (isMalformed) return null
    const { current, deletesVariants } = this.#options
    const { header } = this.#file
    const { read } = this.#reader
    const { line } = rows[0]
    this.#ignored.beginProduct({ handle, line })
    for (const row of rows) for (const column of this.#unreadColumns) this.#ignored.add(row, column)
    const warnings: Parameters<Warn>[] = []
    const warn: Warn = (code, message) => void warnings.push([code, message])
    if (rows.some(({ cells }) => header.titles[cells.length]))
      warn(
        'assumption',
        'Lines have fewer cells than the header. The missing ones were taken to be the last.',
      )
    const before = current(handle)
    return this.#orReject((): LineChange => {
      const values = new ValueReader(this.#values, warn, this.#ignored.add)
      const product = keepVariantOrder(read(rows, values, before), before)
      values.checkErrorValues(rows)
      const fields = toPatch(product, before, { line, warn, deletesVariants })
      // Only an existing variant has an id in the patch. A new variant gets all of its stock.
      const stock = product.variants.map(({ stock: given, exportedStock }, at) =>
        exportedStock ? selectStock(given, exportedStock, !fields.variants?.[at]?.id) : given,
      )
      const stockLines = product.variants.map((variant) => variant.line)
      const isTaken = (one: Handle): boolean => inFile.has(one) || current(one) !== null
      const listOldPaths = ({ mainRow = rows[0], oldPaths: guesses = [] }: FileProduct): string[] =>
        this.#oldUrls.read(mainRow, handle, guesses, isTaken)
      const oldPaths = listOldPaths(product)
      const translations = [...copies].flatMap(([language, copyRows]) => {
        const copy = this.#readCopy(handle, copyRows)
        if (copy === null) return []
        oldPaths.push(...listOldPaths(copy.product))
        const entries = this.#reader.pairTexts!(handle, { rows, product, fields }, copy, warn)
        return [{ language, handle, line: copyRows[0].line, isNew: before === null, entries }]
      })
      for (const [code, message] of warnings) this.#tally.warnings.add(code, message, { handle, line })
      return { line, change: { op: 'merge', handle, fields }, stock, stockLines, oldPaths, translations }
    })
  }

  reportIgnored(): void {
    const { header } = this.#file
    this.#tally.addIgnored(header, this.#ignored.cellCounts, this.#ignored.list(header))
  }
}

/**
 * Yields one change per product, and reports rejected lines and ignored values to `tally`. A product is
 * accepted or rejected as a whole.
 * @throws `invalid-request` before the first change if the file can't be read, or `too-large`
 */
export async function* readCsvProducts(
  file: Table,
  spool: RowSpool,
  options: CsvOptions,
  tally: ImportTally,
): AsyncGenerator<LineChange> {
  const csv = new CsvImport(file, options, tally)
  yield* csv.readProducts(spool, await csv.countRows(spool))
  csv.reportIgnored()
}
