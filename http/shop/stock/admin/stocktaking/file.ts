/** Reads the file of a count, a delivery or a move. A row that can't be used is named, and never guessed. */

import type { AppContext } from '#http/core/context.ts'
import { quote } from '#http/core/csv/cells.ts'
import type { ColumnFields } from '#http/core/csv/columns.ts'
import { createRepeatCheck } from '#http/core/csv/find-header.ts'
import { describeDoubt } from '#http/core/csv/numbers.ts'
import type { Table } from '#http/core/csv/open.ts'
import { listIgnored, readAllRows } from '#http/core/csv/small-table.ts'
import { checkRow, LineError, unreadable, type Header, type Row } from '#http/core/csv/table.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { dropZeroDecimals, readBarcode, readFreeCode } from '#http/core/values/codes.ts'
import { isRefusal } from '#http/core/values/numbers.ts'
import { readQuantity } from '#http/core/values/quantities.ts'
import { loadCodes, type CodeFinder } from '#http/shop/catalog/codes.ts'
import type { VariantInfo } from '#node/shop/catalog/queries.ts'
import { stockQuantityMax } from '#node/shop/stock/stock.ts'
import type { VariantId } from '#util/ids.ts'
import { withValues, type Message } from '#util/message.ts'
import { splitByLocation } from './locations.ts'
import { parseNote, sheetTitles } from './sheet.ts'
import { stocktakingLimits, type Entry, type Task, type TaskKind } from './tasks.ts'

const codeFields = {
  sku: {
    label: msg('SKU'),
    titles:
      'SKU,Variant SKU,Article number,Item number,Artikelnummer,Artikelnr,Art-Nr,Code,Item,Artikel'.split(
        ',',
      ),
  },
  barcode: {
    label: msg('Barcode'),
    titles: 'Barcode,Variant Barcode,EAN,EAN13,EAN Code,GTIN,UPC,ISBN,Strichcode'.split(','),
  },
}
const unitTitles = 'Quantity,Qty,Units,Pieces,Menge,Anzahl,Stück,Stückzahl'
const countedTitles = `Counted,Count,Gezählt,Ist,Istbestand,On hand (new),On hand,Stock,Bestand,${unitTitles}`
const deliveredTitles = `Received,Delivered,Shipped,Quantity shipped,Geliefert,Liefermenge,${unitTitles}`

/** Returns the fields for which staff can choose a column. */
export function listFileFields(kind: TaskKind): ColumnFields {
  const titles = (kind === 'count' ? countedTitles : deliveredTitles).split(',')
  return { ...codeFields, quantity: { label: msg('Quantity'), titles } }
}

/** What a file or a list of codes says. */
export type Reading = {
  readonly entries: Entry[]
  /** The lines that are skipped. */
  readonly problems: { readonly line: number; readonly reason: Message }[]
  /** The variants that may be in those lines. They were counted, so they are not offered as missing. */
  readonly doubtful: Set<VariantId>
  /** The time of the newest export that the file's rows come from. */
  exportedAt?: string
  /** Set if a quantity has two readings, between which the choice of the decimal mark decides. */
  isAmbiguous?: boolean
}

/** @throws `invalid-request` */
function findColumns(header: Header, kind: TaskKind) {
  const [sku, barcode, quantity] = Object.values(listFileFields(kind)).map(({ titles }) =>
    header.keep(titles),
  )
  const variant = header.keep(sheetTitles.variant)
  if ((sku ?? barcode ?? variant) === undefined)
    throw unreadable('choose the column of the SKU or the barcode')
  const note = kind === 'count' ? header.keep(sheetTitles.note) : undefined
  if (quantity === undefined) throw unreadable('choose the column of the quantity')
  // In an export, `On Hand` is no count. It would be taken for one if the column `Counted` were deleted.
  const shown = note === undefined ? undefined : header.keep(sheetTitles.onHand)
  if (shown === quantity) throw unreadable('choose the column of the quantity')
  if (note !== undefined) for (const title of Object.values(sheetTitles)) header.keepFirst(title)
  return { sku, barcode, quantity, variant, note, shown }
}

type FileContext = {
  readonly shop: AppContext
  readonly task: Task
  readonly table: Table
  readonly columns: ReturnType<typeof findColumns>
  readonly codes: CodeFinder
}

function describeMiss(code: string, found: readonly VariantInfo[]): Message {
  return found.length === 0
    ? withValues('no variant has the code {code}', { code: quote(code) })
    : withValues('several variants have the code {code}', { code: quote(code) })
}

/** Lists the variants that a row may mean. People put SKUs and barcodes into either column. */
function listCandidates({ shop, columns, codes }: FileContext, row: Row): readonly VariantInfo[] {
  const id = row.text(columns.variant)
  const byId = id ? shop.node.catalog.variant(id as VariantId) : null
  const sku = readFreeCode(row.textOrEmpty(columns.sku))
  if (byId !== null && (!sku || sku === byId.sku)) return [byId]
  const barcode = readBarcode(row.textOrEmpty(columns.barcode))
  const first = (...finds: (() => readonly VariantInfo[])[]) =>
    finds
      .values()
      .map((find) => find())
      .find(({ length }) => length > 0) ?? []
  const bySku = sku
    ? first(
        () => codes.bySku(sku),
        () => codes.bySku(dropZeroDecimals(sku)),
        () => codes.byBarcode(readBarcode(sku) ?? sku),
      )
    : []
  const byBarcode = barcode
    ? first(
        () => codes.byBarcode(barcode),
        () => codes.bySku(barcode),
      )
    : []
  const named = [byId ? [byId] : [], bySku, byBarcode].filter(({ length }) => length > 0)
  const agreed = named[0]?.filter((one) => named.every((list) => list.some((other) => other.id === one.id)))
  return agreed?.length ? agreed : named.flat()
}

/** @throws LineError unless the row names exactly one variant */
function pickVariant({ columns }: FileContext, row: Row, found: readonly VariantInfo[]): VariantId {
  if (found.length === 1) return found[0]!.id
  const cells = [columns.sku, columns.barcode, columns.variant].flatMap((column) => row.text(column) || [])
  if (cells.length === 0) throw row.toError('the line has no SKU and no barcode')
  if (found.length === 0 && cells.some((cell) => readFreeCode(cell) === null))
    throw row.toError(
      'a spreadsheet program has rounded the code; format its column as text, and enter it again',
    )
  if (found.length > 1 && cells.length > 1) throw row.toError('the codes of the line fit several variants')
  throw row.toError(describeMiss(cells[0]!, found))
}

/** @throws LineError */
function readUnits({ table, columns }: FileContext, row: Row, reading: Reading): number {
  const text = row.textOrEmpty(columns.quantity)
  const read = readQuantity(table.numbers.toWritten(row, columns.quantity, table.header))
  if (!isRefusal(read) && read.sign === '' && read.quantity <= stockQuantityMax) return read.quantity
  if (isRefusal(read) && read.refused === 'ambiguous') reading.isAmbiguous = true
  const doubt = isRefusal(read) ? describeDoubt(read, text) : null
  throw row.toError(
    doubt ?? withValues('{value} is no whole number of units, or has a sign', { value: quote(text) }),
  )
}

/** @throws LineError */
function readNote({ task, columns }: FileContext, row: Row) {
  if (!row.isFilled(columns.note)) return undefined
  const note = parseNote(row.textOrEmpty(columns.note))
  if (note === undefined) throw row.toError('the column On Hand At Export must stay as it was exported')
  if (note.time !== undefined && note.store !== task.store)
    throw row.toError('the line was exported from another stock; choose that stock, or export this one')
  return note
}

/** @throws LineError */
function addRow(file: FileContext, row: Row, reading: Reading): void {
  const { task, table, columns } = file
  const fault = checkRow(table, row)
  if (fault === null && !row.isFilled(columns.quantity)) {
    // Most rows of a count sheet may be empty on purpose. A count in the wrong column is not.
    const was = readNote(file, row)?.onHand
    if (was !== undefined && (!row.isFilled(columns.shown) || Number(row.text(columns.shown)) === was)) return
    if (was !== undefined) throw row.toError('enter the count in the column Counted')
    if ([columns.sku, columns.barcode].some((column) => row.isFilled(column)))
      throw row.toError('the quantity is empty')
    return
  }
  if (fault !== null) throw row.toError(fault)
  const variant = pickVariant(file, row, listCandidates(file, row))
  const note = readNote(file, row)
  reading.entries.push([
    variant,
    readUnits(file, row, reading),
    task.kind === 'count' ? (note?.onHand ?? null) : null,
  ])
  if (note?.time !== undefined && note.time > (reading.exportedAt ?? '')) reading.exportedAt = note.time
}

/**
 * Returns what a file says, and the titles of the columns that it ignores.
 * @throws `invalid-request`
 */
export async function readFile(shop: AppContext, task: Task, table: Table) {
  const columns = findColumns(table.header, task.kind)
  const repeatsHeader = createRepeatCheck(table.header)
  const all = (await readAllRows(table, stocktakingLimits.rows)).filter((row) => !repeatsHeader(row))
  const { rows, problems } = splitByLocation(shop, task, table.header, all)
  for (const row of rows) table.numbers.observe(row, [columns.quantity])
  const file = { shop, task, table, columns, codes: await loadCodes(shop) }
  const reading: Reading = { entries: [], problems, doubtful: new Set() }
  const partial = new Map<VariantId, number>()
  await shop.node.createTimeSlice().map(rows, (row) => {
    try {
      addRow(file, row, reading)
    } catch (error) {
      if (!(error instanceof LineError)) throw error
      reading.problems.push({ line: error.line, reason: error.reason })
      for (const { id } of listCandidates(file, row)) {
        reading.doubtful.add(id)
        if (row.isFilled(columns.quantity)) partial.set(id, row.line)
      }
    }
  })
  // The other rows of such a variant are only a part of its units, so they are no count of it.
  const entries = reading.entries.filter(([variant]) => task.kind !== 'count' || !partial.has(variant))
  for (const variant of new Set(
    entries.length < reading.entries.length ? reading.entries.map(([id]) => id) : [],
  ))
    if (partial.has(variant)) {
      const title = shop.node.catalog.variantLabel(variant).title
      const reason = withValues('so the other lines of {title} are skipped too', { title })
      reading.problems.push({ line: partial.get(variant)!, reason })
    }
  return { reading: { ...reading, entries }, ignored: listIgnored(table.header, rows) }
}

/** Reads a text with the code of one unit on each line, as a scanner types it in a browser without scripts. */
export async function readCodeList(shop: AppContext, text: string): Promise<Reading> {
  const lines = text.split('\n', stocktakingLimits.rows + 1)
  if (lines.length > stocktakingLimits.rows)
    throw unreadable(withValues('it has more than {count} rows; split it', { count: stocktakingLimits.rows }))
  const { byCode } = await loadCodes(shop)
  const reading: Reading = { entries: [], problems: [], doubtful: new Set() }
  await shop.node.createTimeSlice().map(lines, (line, at) => {
    const code = line.trim()
    if (code === '') return
    const found = byCode(code)
    if (found.length === 1) return void reading.entries.push([found[0]!.id, 1, null])
    reading.problems.push({ line: at + 1, reason: describeMiss(code, found) })
    for (const { id } of found) reading.doubtful.add(id)
  })
  return reading
}
