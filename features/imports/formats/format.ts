/** The interface between the import and the reader of one CSV format. */

import type { ValueReader } from '#features/imports/csv/values.ts'
import type { ExportedStock } from '#features/imports/exported-stock.ts'
import type { ExportedValues } from '#features/imports/exported-values.ts'
import type { FileKind } from '#features/imports/schemas.ts'
import type { Warn, Warnings } from '#features/imports/warnings.ts'
import type { EntryChange } from '#features/languages/write.ts'
import type { Column, Header, Row } from '#http/core/csv/table.ts'
import type { ProductFields, ProductPatch } from '#node/shop/catalog/product.ts'
import type { VariantPatch } from '#node/shop/catalog/variant.ts'
import type { ImportedStock } from '#node/shop/stock/stock.ts'
import type { StoreId } from '#node/shop/stock/stores.ts'
import type { Handle, Sku, VariantId } from '#util/ids.ts'

/** Returns a product as it is before the import. */
type ProductLookup = (handle: Handle) => ProductFields | null

/**
 * A variant as an import file describes it. An empty `patch.title` means that the title is derived from the
 * option values. A null `stock` leaves the stock unchanged.
 */
export type FileVariant = {
  readonly line: number
  readonly patch: VariantPatch
  readonly stock: ImportedStock | null
  /** The line that has the variant's stock, if that is not `line`. */
  readonly stockLine?: number
  /** The stock when Souk exported the file. */
  readonly exportedStock?: ExportedStock | undefined
  /** The other values when Souk exported the file. */
  readonly exportedValues?: ExportedValues | undefined
}

/** What a file says of a product's quantities, beyond their numbers. */
export type Shelves = {
  /** Whether they include the units of open orders. It is absent if the file doesn't say. */
  readonly meaning?: 'on-hand' | 'available' | undefined
  /** The variants whose quantity in the main stock includes those units, whatever `meaning` is. */
  readonly onHand?: readonly VariantId[]
  readonly stores?: readonly Readonly<{
    variant: VariantId
    store: StoreId
    units: number
    isOnHand: boolean
  }>[]
}

/**
 * A product as an import file describes it. Fields that the file omits are undefined. `fields.attributes`
 * has only the attributes that the file names, and one without values is to be removed.
 */
export type FileProduct = {
  readonly fields: Omit<ProductPatch, 'variants' | 'options' | 'images'>
  readonly images: ProductFields['images']
  readonly optionNames: readonly string[]
  readonly variants: readonly FileVariant[]
  readonly shelves?: Shelves
  /**
   * Normalized URL paths at which the previous shop may have served the product, apart from the standard URLs
   * that need no stored redirect.
   */
  readonly oldPaths?: readonly string[]
  /** True if the product had several categories, of which all but one have become tags. */
  readonly hasSeveralCategories?: boolean
  /** The row that describes the product itself. The default is its first. */
  readonly mainRow?: Row
  /**
   * True if the file lacks the row with the product's own fields, such as its title, and so only adds to an
   * existing product.
   */
  readonly isContinuation?: boolean
}

/**
 * A row's reference to its parent product's row, which may come later in the file. If the file lacks the
 * parent row, the row belongs to the product `fallback`.
 */
export type ParentReference = { readonly parent: string; readonly fallback?: Handle | undefined }

/** The product that a row belongs to: its handle, or a reference to the parent row. */
export type RowOwner = Handle | ParentReference

/** A row of a file. A row with a `language` translates another row, and changes no product. */
export type FileRow = Row & { readonly language?: string | undefined }

/** A product in one language. `fields` has its texts as the catalog stores them. */
export type ProductCopy = {
  readonly rows: Rows
  readonly product: FileProduct
  readonly fields: ProductPatch
}

/** The rows of one product, in file order. */
export type Rows = readonly [Row, ...Row[]]

/** Reads the rows of one file. Its methods throw `LineError` to reject a product. */
export type FormatReader = {
  /** The columns whose cells show the file's decimal mark, and its order of day and month. */
  readonly numberColumns: readonly Column[]
  readonly dateColumns: readonly Column[]
  /** Yields the rows to import, if these are not all rows of the file. It may also refuse the whole file. */
  readonly selectRows?: (rows: AsyncIterable<Row>, warnings: Warnings) => AsyncIterable<FileRow>
  /** Called once for each selected row, in file order, before any product is read. */
  readonly identify: (row: FileRow) => RowOwner
  /** Resolves a reference once all rows are identified. */
  readonly findParent?: (reference: string) => Handle | undefined
  /** Reads a product from all of its rows. */
  readonly read: (rows: Rows, values: ValueReader, before: ProductFields | null) => FileProduct
  /** Returns the texts of a product with their translations in `copy`. Required if rows have a `language`. */
  readonly pairTexts?: (handle: Handle, main: ProductCopy, copy: ProductCopy, warn: Warn) => EntryChange[]
}

/** The information about the shop and the import request that a format's reader can use. */
export type FormatContext = {
  readonly current: ProductLookup
  /**
   * Returns the handles of the products that have a variant with this SKU, or else with this SKU in another
   * letter case. It returns at most two, which is enough to detect an ambiguous SKU.
   */
  readonly findBySku: (sku: Sku) => readonly Handle[]
  /** Returns the stock that a location of the file is, or null to leave it out. By default, it is the main stock. */
  readonly findStock?: (location: string) => { readonly store?: StoreId | undefined } | null
  readonly nowMs: number
  /** The kind of file, which selects the reader. */
  readonly kind: FileKind
  /**
   * True if staff chose the file's kind or columns by hand. The header is then not used to detect an
   * unsupported format.
   */
  readonly isChosen: boolean
  /** The fields whose columns staff have chosen. See `listChosenFields`. */
  readonly chosenFields?: readonly string[]
  readonly timeZone: string
  /** The classes that the shop's tax rates have. */
  readonly taxClasses: readonly string[]
  /** Whether the merchant has confirmed how gift cards are taxed. */
  readonly sellsGiftCards?: boolean
  readonly hasShippingClasses?: boolean
  /** The shop's own language. */
  readonly locale: string
  /** The language that staff chose for a file with several languages, in lowercase. */
  readonly language?: string | undefined
  /** The metafields that staff chose to import. See `listMetafields`. */
  readonly metafields?: string | undefined
}

/** A CSV format. Returns null if the header is not of this format. */
export type CsvFormat = (header: Header, context: FormatContext) => FormatReader | null
