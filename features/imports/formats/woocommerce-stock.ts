/** Reads the stock in a WooCommerce export. */

import type { Row } from '#http/core/csv/table.ts'
import type { VariantPatch } from '#node/shop/catalog/variant.ts'
import type { ImportedStock } from '#node/shop/stock/stock.ts'
import type { FileVariant } from './format.ts'
import type { WooReading } from './woocommerce-columns.ts'

const statuses = { instock: true, outofstock: false, backorder: true, onbackorder: true }
const soldOut = { quantity: 0, allowsOversell: false }

/**
 * Reads the `In stock?` column. For a product whose quantity WooCommerce does not track, this column is the
 * only stock information.
 */
function readStatus({ columns, values }: WooReading, row: Row): ImportedStock | null {
  const isInStock = values.boolean(row, columns.inStock, statuses)
  if (isInStock === undefined) return null
  return isInStock ? 'available' : soldOut
}

function usesParent({ columns }: WooReading, row: Row): boolean {
  return row.text(columns.stock)?.toLowerCase() === 'parent'
}

function warnOfSharing({ values }: WooReading): void {
  values.warn(
    'unsupported',
    'Souk counts stock for each variant, so a quantity that several variants share was not kept. They sell without a limit until you enter their stock.',
  )
}

/**
 * Reads the stock in one row. `isShared` means that several variants draw on the row's quantity, which Souk
 * can't represent. Those variants are then imported as sold out if the quantity is used up, and otherwise as
 * available, with a warning.
 */
export function readStock(reading: WooReading, row: Row, isShared = false): ImportedStock | null {
  const { columns, values } = reading
  if (usesParent(reading, row)) {
    const status = readStatus(reading, row)
    if (status !== soldOut) warnOfSharing(reading)
    return status
  }
  const quantity = values.quantity(row, columns.stock)
  if (quantity === undefined) return readStatus(reading, row)
  const allowsOversell = values.boolean(row, columns.backorders, { notify: true })
  if (!isShared) return { quantity, allowsOversell }
  if (quantity <= 0 && !allowsOversell) return soldOut
  warnOfSharing(reading)
  return 'available'
}

/** A variant, with the WooCommerce variation row that it came from. One row can produce several variants. */
export type Variation = { readonly row: Row; readonly patch: VariantPatch }

/**
 * Returns a product's variants with their stock. A variation without a quantity of its own uses the quantity
 * in the `parent` row, if that row has one.
 */
export function withStock(reading: WooReading, parent: Row, variants: readonly Variation[]): FileVariant[] {
  const { columns, values } = reading
  const isManaged = parent.isFilled(columns.stock)
  const findSource = (row: Row): Row =>
    isManaged && (usesParent(reading, row) || !row.isFilled(columns.stock)) ? parent : row
  const groups = Map.groupBy(variants, ({ row }) => findSource(row))
  if (!groups.has(parent)) values.ignore(parent, columns.stock)
  const stocks = new Map([...groups].map(([row, { length }]) => [row, readStock(reading, row, length > 1)]))
  return variants.map(({ row, patch }) => ({
    line: row.line,
    patch,
    stock: stocks.get(findSource(row)) ?? null,
    stockLine: findSource(row).line,
  }))
}
