/**
 * Reads Shopify's inventory export: a row for each variant and location, or a column for each location. It
 * changes only the stock and the customs data.
 */

import { sumBy } from 'es-toolkit/math'
import type { ValueReader } from '#features/imports/csv/values.ts'
import { normalizeTitle, unreadable, type Header, type Row } from '#http/core/csv/table.ts'
import type { ProductFields } from '#node/shop/catalog/product.ts'
import { singleVariantTitle, type Variant } from '#node/shop/catalog/variant.ts'
import { stockQuantityMax } from '#node/shop/stock/stock.ts'
import type { VariantId } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import type { CsvFormat, FileProduct, FormatContext, Rows, Shelves } from './format.ts'
import { deriveHandle, identifyBySku, readKey } from './names.ts'
import { getOptionTitles } from './shopify-columns.ts'
import { readHandle } from './shopify-handles.ts'

/**
 * One layout of the export has a column per location, titled with the location's name. This matches the
 * titles in that layout that are not locations.
 */
const otherTitles = /^(?:binname|incoming.*|variant.*|option\d.*|barcode|)$/

function findColumns(header: Header) {
  const state = (title: string) => header.keep(`${title} (not editable)`, title)
  header.keep('Title')
  const columns = {
    handle: header.keep('Handle'),
    sku: header.keep('SKU'),
    optionValues: [0, 1, 2].map((index) => getOptionTitles(index).map((title) => header.keep(title))[1]),
    customsCode: header.keep('HS Code'),
    originCountry: header.keep('COO'),
    location: header.keep('Location'),
    available: state('Available'),
    committed: state('Committed'),
    unavailable: state('Unavailable'),
    onHand: header.keep('On hand (current)', 'On hand'),
    newOnHand: header.keep('On hand (new)'),
  }
  const hasStates =
    (columns.available ?? columns.onHand ?? columns.newOnHand ?? columns.location) !== undefined
  const locations = header.titles
    .filter(
      (title, column) => !hasStates && !header.isKept(column) && !otherTitles.test(normalizeTitle(title)),
    )
    .map((title) => header.keep(title))
  if ((columns.available ?? columns.onHand ?? columns.newOnHand ?? locations[0]) === undefined)
    throw unreadable('it is Shopify’s inventory export without quantities; export all inventory states')
  return { ...columns, locations }
}

type Reading = {
  readonly columns: ReturnType<typeof findColumns>
  readonly values: ValueReader
  readonly header: Header
  readonly findStock: FormatContext['findStock']
}

/**
 * Returns the number of units for sale at each location in a row. An invalid cell gives NaN, and an empty
 * cell gives undefined.
 */
function readUnits({ columns, values }: Reading, row: Row): (number | undefined)[] {
  const read = (column: number | undefined): number | undefined => {
    if (!row.isFilled(column)) return undefined
    return row.text(column)?.toLowerCase() === 'not stocked'
      ? 0
      : (values.quantity(row, column, columns.locations.length > 0) ?? Number.NaN)
  }
  if (columns.locations.length > 0) return columns.locations.map(read)
  const available = read(columns.available)
  const counted = read(columns.newOnHand)
  if (counted === undefined && available !== undefined) return [available]
  // Compute the units for sale from the "On hand" count. That count includes units that are already sold or
  // damaged, so subtract those.
  const onHand = counted ?? read(columns.onHand)
  const current = read(columns.onHand)
  const reserved =
    available === undefined || current === undefined
      ? (read(columns.committed) ?? 0) + (read(columns.unavailable) ?? 0)
      : current - available
  return [onHand === undefined ? undefined : onHand - reserved]
}

/** Returns the units of a row in each stock. `isOnHand` says that they include those of Souk's open orders. */
function readLocations(reading: Reading, row: Row) {
  const { columns, header, findStock } = reading
  const isByColumn = columns.locations.length > 0
  const isOnHand = !isByColumn && (row.isFilled(columns.newOnHand) || !row.isFilled(columns.available))
  return readUnits(reading, row).flatMap((units, at) => {
    if (units === undefined) return []
    const name = isByColumn ? header.describe(columns.locations[at]) : row.text(columns.location)
    const stock = name && findStock ? findStock(name) : {}
    return stock === null ? [] : [{ store: stock.store, units, isOnHand }]
  })
}

/**
 * Returns a function that finds the existing variant that a row refers to: by its option values, or else by a
 * SKU that is unique within the product.
 */
function createMatcher(
  { columns }: Reading,
  { options, variants }: ProductFields,
): (row: Row) => Variant | undefined {
  const toKey = (values: readonly (string | undefined)[]): string =>
    JSON.stringify(values.filter((value) => value && value !== singleVariantTitle))
  const byOptions = Map.groupBy(variants, ({ options }) => toKey(Object.values(options)))
  const bySku = Map.groupBy<string | null, Variant>(variants, ({ sku }) => sku)
  const byLowercaseSku = Map.groupBy(variants, ({ sku }) => sku?.toLowerCase())
  const byHandle = options.map(({ values }) => {
    const groups = [...Map.groupBy(values, (value) => deriveHandle(value))]
    return new Map(groups.map(([handle, equal]) => [handle, equal.length === 1 ? equal[0] : handle]))
  })
  return (row) => {
    const values = columns.optionValues.map((column) => row.text(column))
    // Also compare the option values in handle form. If an option is linked to a Shopify metafield, the catalog
    // has "Sky blue" or `sky-blue` where the inventory export has "Sky Blue".
    const toLinked = (value: string | undefined, at: number) =>
      !value || options[at]?.values.includes(value)
        ? value
        : (byHandle[at]?.get(deriveHandle(value)) ?? value)
    const candidates = [
      byOptions.get(toKey(values)),
      bySku.get(readKey(row, columns.sku)),
      byLowercaseSku.get(readKey(row, columns.sku).toLowerCase()),
      byOptions.get(toKey(values.map(toLinked))),
    ]
    return candidates.find((group) => group?.length === 1)?.[0]
  }
}

function readProduct(reading: Reading, rows: Rows, before: ProductFields | null): FileProduct {
  const { columns, values } = reading
  if (before === null) throw rows[0].toError('there is no such product; import the products first')
  const groups = Map.groupBy(rows, createMatcher(reading, before))
  const unknown = groups.get(undefined)
  if (unknown?.length === rows.length) throw rows[0].toError('the product has no such variant')
  if (unknown !== undefined)
    values.warn(
      'unsupported',
      'Lines name variants that their products lack. Their quantities were not kept.',
    )
  const onHand: VariantId[] = []
  const stores: NonNullable<Shelves['stores']>[number][] = []
  // List all of the product's variants, including those that the file omits. Otherwise an import with
  // `deleteVariants` would delete the omitted variants.
  const variants = before.variants.map((variant) => {
    const own = groups.get(variant) ?? []
    const repeated = Map.groupBy(own, (row) => row.text(columns.location))
      .values()
      .find(({ length }) => length > 1)
    if (repeated !== undefined)
      throw repeated[1]!.toError(
        withValues('this variant and location are also in line {line}', { line: repeated[0]!.line }),
      )
    let stock: { quantity: number } | null = null
    const located = own.flatMap((row) => readLocations(reading, row))
    for (const [store, parts] of Map.groupBy(located, (part) => part.store)) {
      if (parts.length > 1)
        values.warn('assumption', 'The units of several locations were added up to one stock.')
      const units = sumBy(parts, (part) => part.units)
      if (Math.abs(units) > stockQuantityMax) throw own[0]!.toError('the quantity is too large')
      if (Number.isNaN(units)) continue
      const isOnHand = parts.some((part) => part.isOnHand)
      if (store !== undefined) stores.push({ variant: variant.id, store, units, isOnHand })
      else stock = { quantity: units }
      if (store === undefined && isOnHand) onHand.push(variant.id)
    }
    // Keep the customs data that the file leaves empty, because a count of the stock should not erase any.
    const { customsCode, originCountry } = own[0] ? values.customs(own[0], columns) : {}
    const patch = {
      id: variant.id,
      customsCode: customsCode ?? undefined,
      originCountry: originCountry ?? undefined,
    }
    return { line: (own[0] ?? rows[0]).line, patch, stock }
  })
  return {
    fields: {},
    images: [],
    optionNames: [],
    variants,
    shelves: { meaning: 'available', onHand, stores },
    isContinuation: true,
  }
}

/** The format of Shopify's inventory export, in all three of its layouts. */
export const shopifyInventory: CsvFormat = (header, context) => {
  const hasStates = header.has(
    'Available',
    'Available (not editable)',
    'On hand',
    'On hand (current)',
    'On hand (new)',
  )
  const isInventory = (header.has('HS Code') && header.has('COO')) || (header.has('Location') && hasStates)
  if (!isInventory || !header.has('Handle') || header.has('Variant Price', 'Price', 'Body (HTML)'))
    return null
  const columns = findColumns(header)
  const identify = (row: Row) => {
    const text = row.text(columns.handle)
    return text ? readHandle(row, text) : identifyBySku(context, row, columns.sku)
  }
  const { available, committed, unavailable, onHand, newOnHand, locations } = columns
  return {
    numberColumns: [available, committed, unavailable, onHand, newOnHand, ...locations],
    dateColumns: [],
    identify,
    read: (rows, values, before) =>
      readProduct({ columns, values, header, findStock: context.findStock }, rows, before),
  }
}
