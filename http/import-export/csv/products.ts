/** Converts CSV rows to catalog changes. Product fields without a column in the file are left unchanged. */

import type {
  ProductChange,
  ProductFields,
  ProductPatch,
  ProductStatus,
} from '../../../node/shop/catalog/product.ts'
import { variantTitle, type Variant } from '../../../node/shop/catalog/variant.ts'
import { SoukError } from '../../../node/util/errors.ts'
import { formatCount } from '../../../node/util/format-count.ts'
import { omitUndefined } from '../../../node/util/id-schemas.ts'
import { isCleanText, parseHandle, parseSku, type Handle, type Sku } from '../../../node/util/ids.ts'
import { priceAmountMax } from '../../../node/util/money.ts'
import { importProductsMax } from '../../common/limits.ts'
import { parsePrice } from '../../common/price.ts'
import { deriveOptions } from '../product-input.ts'
import type { Spool } from '../spool.ts'
import { noOptionName, noOptionValue, optionNameColumn, optionValueColumn, type Header } from './columns.ts'
import type { CsvFile } from './records.ts'

/** An input line that was skipped, and why. */
export type RejectedLine = { readonly line: number; readonly reason: string }
/** Called for each rejected line. */
export type OnReject = (rejected: RejectedLine) => void
/** A product change and the input line on which it starts. */
export type LineChange = { readonly change: ProductChange; readonly line: number }

/** Looks up a product's current state, so that custom variant titles can be preserved. */
export type ProductLookup = (handle: Handle) => ProductFields | null

/** A temporary file for CSV rows. The import writes and counts the rows, then rereads and groups them by product. */
export type RowSpool = Pick<Spool, 'appendLine' | 'lines'>

/** An error in one CSV line. The import skips the product that the line belongs to, and continues. */
class LineError extends Error {
  readonly line: number
  constructor(line: number, reason: string) {
    super(reason)
    this.line = line
  }
}

class Row {
  readonly header: Header
  readonly line: number
  readonly fields: readonly string[]

  constructor(header: Header, line: number, fields: readonly string[]) {
    this.header = header
    this.line = line
    this.fields = fields
  }

  /** Returns undefined if the file has no such column. */
  get(column: string): string | undefined {
    return this.header.get(this.fields, column)
  }

  text(column: string): string {
    return (this.get(column) ?? '').trim()
  }

  /** Why the line is malformed, or null if it is well-formed. */
  get error(): string | null {
    const { width } = this.header
    if (this.fields.length !== width)
      return `the line has ${formatCount(this.fields.length, 'field')}, the header has ${width}`
    return this.fields.every(isCleanText) ? null : 'the line contains a NUL character'
  }
}

type Group = { readonly handle: Handle; readonly rows: readonly [Row, ...Row[]] }
type ReadContext = {
  readonly currency: string
  readonly digits: number
  readonly current: ProductLookup
}

/** The most characters that a CSV import buffers for products whose rows have not all been read yet. */
const bufferedLengthMax = 64 * 1024 * 1024

function readHandle(row: Row): Handle {
  const raw = row.text('Handle')
  try {
    return parseHandle(raw)
  } catch {
    const reason = raw === '' ? 'the handle is empty' : `"${raw.slice(0, 60)}" is not a valid handle`
    throw new LineError(row.line, reason)
  }
}

/** Runs `read`. On a LineError it rejects the line and returns null. */
function orReject<T>(reject: OnReject, read: () => T): T | null {
  try {
    return read()
  } catch (error) {
    if (!(error instanceof LineError)) throw error
    reject({ line: error.line, reason: error.message })
    return null
  }
}

/** Pass 1: spools all rows and counts them per product. */
async function countRows(
  { header, records }: CsvFile,
  rows: RowSpool,
  reject: OnReject,
): Promise<Map<Handle, number>> {
  const counts = new Map<Handle, number>()
  for await (const { line, fields } of records) {
    const handle = orReject(reject, () => readHandle(new Row(header, line, fields)))
    if (handle === null) continue
    if (counts.size >= importProductsMax && !counts.has(handle))
      throw new SoukError('too-large', `an import can have at most ${importProductsMax} products`)
    counts.set(handle, (counts.get(handle) ?? 0) + 1)
    await rows.appendLine(JSON.stringify([handle, line, fields]))
  }
  return counts
}

/** Pass 2: yields each product once all of its rows are read, in order of first appearance. */
async function* groupRows(
  header: Header,
  rows: RowSpool,
  counts: ReadonlyMap<Handle, number>,
): AsyncGenerator<Group> {
  const buffered = new Map<Handle, { rows: Row[]; length: number }>()
  let bufferedLength = 0
  for await (const text of rows.lines()) {
    const [handle, line, fields] = JSON.parse(text) as [Handle, number, string[]]
    const group = buffered.getOrInsert(handle, { rows: [], length: 0 })
    group.rows.push(new Row(header, line, fields))
    group.length += text.length
    bufferedLength += text.length
    for (const [first, { rows: found, length }] of buffered) {
      if (found.length < (counts.get(first) ?? 1)) break
      buffered.delete(first)
      bufferedLength -= length
      yield { handle: first, rows: found as [Row, ...Row[]] }
    }
    if (bufferedLength > bufferedLengthMax)
      throw new SoukError(
        'too-large',
        'the rows of a product are too far apart: sort the file by its Handle column',
      )
  }
}

function readStatus(row: Row): ProductStatus | undefined {
  const status = row.get('Status')?.trim().toLowerCase()
  const published = row.get('Published')?.trim().toLowerCase()
  if (status === undefined && published === undefined) return undefined
  if (!['active', 'draft', 'archived', '', undefined].includes(status))
    throw new LineError(row.line, `"${status?.slice(0, 40)}" is not a valid status`)
  if (!['true', 'false', '', undefined].includes(published))
    throw new LineError(row.line, `Published must be TRUE or FALSE, not "${published?.slice(0, 40)}"`)
  if (status === 'archived') return 'archived'
  return status === 'draft' || published === 'false' ? 'draft' : 'active'
}

function parseTags(text: string): string[] {
  const tags = text.split(',').map((tag) => tag.trim())
  return [...new Set(tags.filter((tag) => tag !== ''))]
}

/** Reads the product-level fields from a product's first row. */
function productFields(row: Row): ProductPatch {
  const title = row.get('Title')?.trim()
  const tags = row.get('Tags')
  if (title === '') throw new LineError(row.line, 'the title is empty')
  return omitUndefined({
    title,
    description: row.get('Body (HTML)'),
    vendor: row.get('Vendor')?.trim(),
    category: row.get('Type')?.trim(),
    tags: tags === undefined ? undefined : parseTags(tags),
    status: readStatus(row),
  })
}

function readImages(rows: readonly Row[]): ProductFields['images'] {
  const images = rows.map((row) => ({ src: row.text('Image Src'), alt: row.get('Image Alt Text') ?? '' }))
  return images.filter(({ src }) => src !== '')
}

/** Returns the option names by position. Shopify writes them only in the first row. */
function optionNames(rows: readonly [Row, ...Row[]]): Map<number, string> {
  const names = rows[0].header.options.map((position) => {
    const given = rows.map((row) => row.text(optionNameColumn(position)))
    return [position, given.find((name) => name !== '') ?? ''] as const
  })
  return new Map(names.filter(([, name]) => name !== ''))
}

/** Returns whether the row describes a variant. A row without a SKU, price or option value only adds an image. */
function isVariantRow(row: Row): boolean {
  const columns = ['Variant SKU', 'Variant Price', ...row.header.options.map(optionValueColumn)]
  return columns.some((column) => row.text(column) !== '')
}

function readOptions(names: ReadonlyMap<number, string>, row: Row): { [name: string]: string } {
  const options: { [name: string]: string } = {}
  for (const position of row.header.options) {
    const value = row.text(optionValueColumn(position))
    if (value === '') continue
    const name = names.get(position)
    if (name === undefined) throw new LineError(row.line, `option ${position} has a value but no name`)
    if (['__proto__', 'constructor', 'prototype'].includes(name) || name in options)
      throw new LineError(row.line, `"${name.slice(0, 60)}" can't be the name of option ${position}`)
    options[name] = value
  }
  return options
}

function hasNoOptions(names: ReadonlyMap<number, string>, options: readonly object[]): boolean {
  const values = options.flatMap((one) => Object.values(one) as string[])
  return (
    [...names.values()].every((name) => name === noOptionName) &&
    values.every((value) => value === noOptionValue)
  )
}

function readPrice({ digits, currency }: ReadContext, row: Row): Variant['price'] | undefined {
  const text = row.get('Variant Price')
  if (text === undefined) return undefined
  if (text.trim() === '') throw new LineError(row.line, 'the price is missing')
  const amount = parsePrice(text, digits)
  if (typeof amount === 'string') throw new LineError(row.line, amount)
  if (amount > priceAmountMax) throw new LineError(row.line, 'the price is too high')
  return { amount, currency }
}

/** Returns the row's SKU. If that column is empty, builds a SKU from the handle and the option values. */
function readSku(handle: Handle, row: Row, options: { [name: string]: string }): Sku {
  const raw = row.text('Variant SKU')
  try {
    return parseSku(raw === '' ? [handle, ...Object.values(options)].join('-') : raw)
  } catch {
    throw new LineError(row.line, 'the SKU is not valid')
  }
}

/** Returns a variant title built from the option values, or undefined if the existing variant has a custom title to keep. */
function deriveVariantTitle(known: Variant | undefined, options: Variant['options']): string | undefined {
  const isNamed = known !== undefined && known.title !== '' && known.title !== variantTitle(known.options)
  return isNamed ? undefined : variantTitle(options)
}

function readVariants(
  reading: ReadContext,
  { handle, rows }: Group,
): Pick<ProductPatch, 'variants' | 'options'> {
  const hasOptions = rows[0].header.options.length > 0
  const names = optionNames(rows)
  const variantRows = rows.filter((row, index) => index === 0 || isVariantRow(row))
  const read = variantRows.map((row) => readOptions(names, row))
  const isPlain = hasNoOptions(names, read)
  const before = reading.current(handle)
  const known = new Map(before?.variants.map((variant) => [variant.sku, variant]))
  const variants = variantRows.map((row, index) => {
    const options = isPlain ? {} : (read[index] ?? {})
    const sku = readSku(handle, row, options)
    const title = hasOptions || before === null ? deriveVariantTitle(known.get(sku), options) : undefined
    const price = readPrice(reading, row)
    return omitUndefined({ sku, title, options: hasOptions ? options : undefined, price })
  })
  if (!hasOptions) return { variants }
  return { variants, options: deriveOptions(variants) }
}

/** Returns the product's change, or rejects each of its malformed lines and returns null. */
function readGroup(reading: ReadContext, group: Group, reject: OnReject): LineChange | null {
  const { handle, rows } = group
  const [first] = rows
  const { header, line } = first
  const malformed = rows.flatMap((row) => (row.error === null ? [] : [{ line: row.line, reason: row.error }]))
  for (const rejected of malformed) reject(rejected)
  if (malformed.length > 0) return null
  const hasVariants = header.has('Variant SKU') || header.has('Variant Price') || header.options.length > 0
  return orReject(reject, () => {
    const fields = productFields(first)
    if (header.has('Image Src')) fields.images = readImages(rows)
    if (hasVariants) Object.assign(fields, readVariants(reading, group))
    return { line, change: { op: 'merge', handle, fields } }
  })
}

/**
 * Yields one change per product. A product is accepted or rejected as a whole.
 * @throws `too-large`
 */
export async function* readCsvProducts(
  file: CsvFile,
  rows: RowSpool,
  reading: ReadContext,
  reject: OnReject,
): AsyncGenerator<LineChange> {
  const counts = await countRows(file, rows, reject)
  for await (const group of groupRows(file.header, rows, counts)) {
    const found = readGroup(reading, group, reject)
    if (found !== null) yield found
  }
}
