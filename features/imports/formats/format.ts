/** The interface between the import and the reader of one CSV format. */

import type { ValueReader } from '#features/imports/csv/values.ts'
import type { FileKind } from '#features/imports/schemas.ts'
import type { Column, Header, Row } from '#http/core/csv/table.ts'
import type { ProductFields, ProductPatch } from '#node/shop/catalog/product.ts'
import type { VariantPatch } from '#node/shop/catalog/variant.ts'
import type { ImportedStock } from '#node/shop/stock/stock.ts'
import type { Handle, Sku } from '#util/ids.ts'

/** Returns a product as it is before the import. */
export type ProductLookup = (handle: Handle) => ProductFields | null

/**
 * A variant as a file describes it. An empty `title` stands for the option values. A null `stock` changes
 * none.
 */
export type FileVariant = {
  readonly line: number
  readonly patch: VariantPatch
  readonly stock: ImportedStock | null
}

/** A product as a file describes it. What the file does not say is undefined. */
export type FileProduct = {
  readonly fields: Omit<ProductPatch, 'variants' | 'options' | 'images'>
  readonly images: ProductFields['images']
  readonly optionNames: readonly string[]
  readonly variants: readonly FileVariant[]
  /** The canonical paths at which the old shop may have had the product, and which no standard URL covers. */
  readonly oldPaths?: readonly string[]
  /** The row that describes the product itself. The default is its first. */
  readonly mainRow?: Row
  /** True if the file lacks the product's first row. */
  readonly isContinuation?: boolean
}

/** A reference to a row that may come later. If the file lacks that row, the product is `fallback`. */
export type ParentReference = { readonly parent: string; readonly fallback?: Handle | undefined }

/** A row's product. */
export type RowOwner = Handle | ParentReference

/** The rows of one product, in file order. */
export type Rows = readonly [Row, ...Row[]]

/** Reads the rows of one file. Its methods throw `LineError` to reject a product. */
export type FormatReader = {
  readonly priceColumns: readonly Column[]
  /** Called once for each row, in file order, before any product is read. */
  readonly identify: (row: Row) => RowOwner
  /** Resolves a reference once all rows are identified. */
  readonly findParent?: (reference: string) => Handle | undefined
  /** Reads a product from all of its rows. */
  readonly read: (rows: Rows, values: ValueReader, before: ProductFields | null) => FileProduct
}

/** What a reader may know about the shop. */
export type FormatContext = {
  readonly current: ProductLookup
  /** Returns the products of up to two variants with this SKU. */
  readonly findBySku: (sku: Sku) => readonly Handle[]
  readonly nowMs: number
  /** Which reader the header is for. */
  readonly kind: FileKind
  /** True if staff have chosen the kind or the columns, so that other columns say nothing of the format. */
  readonly isChosen: boolean
  readonly timeZone: string
}

/** A CSV format. Returns null if the header is not of this format. */
export type CsvFormat = (header: Header, context: FormatContext) => FormatReader | null
