/** Converts a CSV file of any supported format to catalog changes, in two passes. */

import { setImmediate } from 'node:timers/promises'
import type { ImportTally, LineChange } from '#features/imports/batches.ts'
import { selectByOrigin, selectEditedCells } from '#features/imports/export-edits.ts'
import { selectStock } from '#features/imports/exported-stock.ts'
import { markOrigins, type Clusters } from '#features/imports/exported-values.ts'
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
import { createOldUrlReader } from '#features/imports/formats/old-urls.ts'
import { checkCount } from '#features/imports/limits.ts'
import type { Spool } from '#features/imports/spool.ts'
import type { Warn } from '#features/imports/warnings.ts'
import { quote } from '#http/core/csv/cells.ts'
import { createCurrencyReader } from '#http/core/csv/currencies.ts'
import { createRepeatCheck } from '#http/core/csv/find-header.ts'
import type { Table } from '#http/core/csv/open.ts'
import { checkRow, LineError, Row, type RowArguments } from '#http/core/csv/table.ts'
import type { Currency } from '#util/currencies.ts'
import { SoukError } from '#util/errors.ts'
import type { Handle } from '#util/ids.ts'
import { nested, withValues } from '#util/message.ts'
import { collectIgnored } from './ignored.ts'
import { keepVariantOrder, toPatch, trackUnreadableStock } from './patch.ts'
import { ValueReader, type FileValues } from './values.ts'

/**
 * A temporary file for CSV rows. The import writes and counts the rows, then rereads and groups them by
 * product.
 */
export type RowSpool = Pick<Spool, 'appendLine' | 'lines'>

/** What a CSV import needs to know about the shop and the request. */
export type CsvOptions = FormatContext &
  Clusters & {
    readonly currency: Currency
    readonly deletesVariants: boolean
    /** Whether the unedited cells of Souk's own export apply too. */
    readonly restores: boolean
    /** Asks whether the shop's values stay if an export from before a restore has other values. */
    readonly keepsShop: (product: { handle: Handle; line: number }) => boolean
  }

type SpooledRow = [RowOwner, RowArguments, language?: string]

/** The most characters that a CSV import buffers for products whose rows have not all been read yet. */
const bufferedLengthMax = 64 * 1024 * 1024
/**
 * How many references from variation rows to their parent products are resolved between yields to the event
 * loop.
 */
const referencesPerTick = 10_000

/** A file that is being imported. */
type CsvImport = CsvOptions &
  FileValues & {
    readonly tally: ImportTally
    readonly reader: FormatReader
    readonly readOldPaths: ReturnType<typeof createOldUrlReader>
    readonly ignored: ReturnType<typeof collectIgnored>
    /** The columns of which no value is imported. */
    readonly unreadColumns: readonly number[]
  }

function findHandle(reader: FormatReader, owner: RowOwner): Handle | undefined {
  return typeof owner === 'string' ? owner : (reader.findParent?.(owner.parent) ?? owner.fallback)
}

/**
 * Pass 1: spools all rows, learns the notation of numbers and dates, and returns the number of rows per
 * product.
 */
async function countRows({ table, reader, tally }: CsvImport, spool: RowSpool): Promise<Map<Handle, number>> {
  const { header, rows, numbers, dates } = table
  const counts = new Map<Handle, number>()
  const references = new Map<string, number>()
  const selected: AsyncIterable<FileRow> = reader.selectRows?.(rows, tally.warnings) ?? rows
  const repeatsHeader = createRepeatCheck(header)
  for await (const row of selected) {
    if (repeatsHeader(row)) continue
    numbers.observe(row, reader.numberColumns)
    dates.observe(row, reader.dateColumns)
    let owner: RowOwner
    try {
      owner = reader.identify(row)
    } catch (error) {
      tally.rejectLine(error)
      continue
    }
    if (typeof owner === 'string') counts.set(owner, (counts.get(owner) ?? 0) + 1)
    else {
      const reference = JSON.stringify(owner)
      references.set(reference, (references.get(reference) ?? 0) + 1)
    }
    checkCount(Math.max(counts.size, references.size))
    await spool.appendLine(JSON.stringify([owner, row.toArguments(), row.language]))
  }
  let resolved = 0
  for (const [reference, count] of references) {
    const handle = findHandle(reader, JSON.parse(reference) as ParentReference)
    if (handle !== undefined) counts.set(handle, (counts.get(handle) ?? 0) + count)
    if ((resolved += 1) % referencesPerTick === 0) await setImmediate()
  }
  return counts
}

/** Pass 2: yields each product's change once all of its rows are read. */
async function* readProducts(
  csv: CsvImport,
  spool: RowSpool,
  counts: ReadonlyMap<Handle, number>,
): AsyncGenerator<LineChange> {
  const buffered = new Map<Handle, { rows: FileRow[]; length: number }>()
  let bufferedLength = 0
  for await (const text of spool.lines()) {
    const [owner, stored, language] = JSON.parse(text) as SpooledRow
    const row = Object.assign(new Row(...stored), { language })
    const handle = findHandle(csv.reader, owner)
    if (handle === undefined) {
      const parent = quote((owner as ParentReference).parent)
      const reason = withValues("the variation's parent {parent} is not in the file", { parent })
      // `selectRows` has warned of a translation whose original is missing.
      if (!language) csv.tally.reject({ line: row.line, reason })
      continue
    }
    const group = buffered.getOrInsert(handle, { rows: [], length: 0 })
    group.rows.push(row)
    group.length += text.length
    bufferedLength += text.length
    if (bufferedLength > bufferedLengthMax)
      throw new SoukError('too-large', 'the rows of a product are too far apart: sort the file by product')
    if (group.rows.length < (counts.get(handle) ?? 1)) continue
    buffered.delete(handle)
    bufferedLength -= group.length
    const byLanguage = Map.groupBy(group.rows, (one) => one.language ?? '') as Map<string, [Row, ...Row[]]>
    const rows = byLanguage.get('')
    byLanguage.delete('')
    const found = rows && readProduct(csv, handle, rows, byLanguage, counts)
    if (found) yield found
  }
}

/**
 * Reads the rows that translate a product. They take the same path as the product's own rows, so their
 * texts get the same conversions. Warns and returns null if the rows are faulty.
 */
function readCopy(csv: CsvImport, handle: Handle, rows: Rows): ProductCopy | null {
  const { table, reader, tally } = csv
  const { line } = rows[0]
  const before = csv.current(handle)
  // Only the texts of a translated row are used, so warn only when a text is cut.
  const ignore = (): void => undefined
  const warnOfCut: Warn = (code, cut) => {
    const message = withValues('In translations: {warning}', { warning: nested(cut) })
    if (code === 'shortened') tally.warnings.add(code, message, { handle, line })
  }
  try {
    for (const row of rows) {
      const reason = checkRow(table, row)
      if (reason !== null) throw row.toError(reason)
    }
    const values = new ValueReader(csv, ignore, ignore)
    const product = reader.read(rows, values, before)
    values.checkErrorValues(rows)
    return {
      rows,
      product,
      fields: toPatch(product, before, { line, warn: warnOfCut, deletesVariants: false }),
    }
  } catch (error) {
    if (!(error instanceof LineError)) throw error
    const message = withValues('Translations were left out: {reason}', { reason: nested(error.reason) })
    tally.warnings.add('unsupported', message, { handle, line: error.line })
    return null
  }
}

/**
 * Returns the product's change, or rejects its faulty lines and returns null. `copies` has the rows that
 * translate the product, by language.
 */
function readProduct(
  csv: CsvImport,
  handle: Handle,
  rows: Rows,
  copies: ReadonlyMap<string, Rows>,
  inFile: ReadonlyMap<Handle, number>,
): LineChange | null {
  const { table, reader, tally, ignored, current, deletesVariants, restores } = csv
  let isMalformed = false
  for (const row of rows) {
    const reason = checkRow(table, row)
    if (reason !== null) tally.reject({ line: row.line, reason })
    isMalformed ||= reason !== null
  }
  if (isMalformed) return null
  const { line } = rows[0]
  ignored.beginProduct({ handle, line })
  for (const row of rows) for (const column of csv.unreadColumns) ignored.add(row, column)
  const warnings: Parameters<Warn>[] = []
  const warn: Warn = (code, message) => void warnings.push([code, message])
  if (rows.some(({ cells }) => table.header.titles[cells.length]))
    warn('assumption', 'Lines have fewer cells than the header. The missing ones were taken to be the last.')
  const before = current(handle)
  try {
    const values = new ValueReader(csv, warn, ignored.add)
    const whole = keepVariantOrder(
      trackUnreadableStock(reader.read(rows, values, before), before, values),
      before,
    )
    values.checkErrorValues(rows)
    const product = selectByOrigin(
      whole,
      { before, ...markOrigins(csv, handle), restores, warn },
      () => csv.keepsShop({ handle, line }),
      (comparison) => selectEditedCells(whole, comparison),
    )
    if (product === null) return tally.leaveAlone({ handle, line }, warnings)
    const fields = toPatch(product, before, { line, warn, deletesVariants })
    // Only an existing variant has an id in the patch. A new variant gets all of its stock.
    const stock = product.variants.map(({ stock: given, exportedStock }, at) =>
      exportedStock ? selectStock(given, exportedStock, !fields.variants?.[at]?.id) : given,
    )
    const stockLines = product.variants.map((variant) => variant.line)
    const isTaken = (one: Handle): boolean => inFile.has(one) || current(one) !== null
    const listOldPaths = ({ mainRow = rows[0], oldPaths: guesses = [] }: FileProduct): string[] =>
      csv.readOldPaths(mainRow, handle, guesses, isTaken)
    const oldPaths = listOldPaths(product)
    const translations = [...copies].flatMap(([language, copyRows]) => {
      const copy = readCopy(csv, handle, copyRows)
      if (copy === null) return []
      oldPaths.push(...listOldPaths(copy.product))
      const entries = reader.pairTexts!(handle, { rows, product, fields }, copy, warn)
      return [{ language, handle, line: copyRows[0].line, isNew: before === null, entries }]
    })
    for (const [code, message] of warnings) tally.warnings.add(code, message, { handle, line })
    const { shelves = {} } = whole
    return {
      line,
      change: { op: 'merge', handle, fields },
      stock,
      stockLines,
      shelves,
      oldPaths,
      translations,
    }
  } catch (error) {
    return tally.rejectLine(error)
  }
}

/**
 * Yields one change per product, and reports rejected lines and ignored values to `tally`. A product is
 * accepted or rejected as a whole.
 * @throws `invalid-request` before the first change if the file can't be read, or `too-large`
 */
export async function* readCsvProducts(
  table: Table,
  spool: RowSpool,
  options: CsvOptions,
  tally: ImportTally,
): AsyncGenerator<LineChange> {
  const { header } = table
  const ignored = collectIgnored()
  const csv: CsvImport = {
    ...options,
    table,
    tally,
    ignored,
    reader: openFormat(header, options),
    readOldPaths: createOldUrlReader(header, options.kind, ignored.add),
    listCurrencies: createCurrencyReader(table),
    ambiguities: new Map(),
    // The steps above have marked the columns that are imported.
    unreadColumns: [...header.titles.keys()].filter((column) => !header.isKept(column)),
  }
  yield* readProducts(csv, spool, await countRows(csv, spool))
  tally.addIgnored(header, ignored.cellCounts, ignored.list(header))
}
