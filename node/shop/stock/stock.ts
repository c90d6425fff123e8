import { z } from 'zod'
import { fullTitle, productChangeSchema, productStatusSchema } from '#node/shop/catalog/product.ts'
import type { VariantInfo } from '#node/shop/catalog/queries.ts'
import { variantReferenceShape, variantsMax } from '#node/shop/catalog/variant.ts'
import { handleSchema, skuSchema, text, variantIdSchema } from '#util/id-schemas.ts'
import type { VariantId } from '#util/ids.ts'
import { storeIdSchema } from './stores.ts'

/** The largest quantity that staff can set, add or subtract. */
export const stockQuantityMax = 1_000_000_000
/** The most variants in one stock update. */
export const stockChangesMax = 500
/**
 * Stock is low at this quantity and below. Shoppers see the quantity only if it is low. The SQL index
 * `stock_low` hard-codes the same number.
 */
export const lowQuantityMax = 5

/** A quantity that staff set, add or subtract. */
export const stockQuantitySchema = z.int().min(-stockQuantityMax).max(stockQuantityMax)

/** Units that were counted, delivered or moved. */
export const stockUnitsSchema = z.int().min(0).max(stockQuantityMax)
/** The length limit of the reference of a count, a delivery or a move, in characters. */
export const stockReferenceLengthMax = 100

export const stockLevelSchema = z.object({
  /** The units that can still be ordered. It is negative if the variant is oversold. */
  quantity: z.int(),
  /** Whether the variant still sells when nothing is left. */
  allowsOversell: z.boolean(),
})
/** The stock of a tracked variant. A variant without one is not tracked, and always sells. */
export type StockLevel = z.infer<typeof stockLevelSchema>

export const stockChangeSchema = z.object({
  variant: variantIdSchema,
  /**
   * False stops tracking the variant's stock. Any other change starts tracking, by default with a quantity of
   * 0 and without overselling.
   */
  isTracked: z.boolean().optional(),
  quantity: stockQuantitySchema.optional(),
  /** A change to the quantity. Unlike setting `quantity`, it does not overwrite concurrent orders. */
  delta: stockQuantitySchema.optional(),
  allowsOversell: z.boolean().optional(),
  /** Precondition (compare-and-set): the current quantity, or null for a variant that is not tracked. */
  expectedQuantity: z.int().nullable().optional(),
  /** Precondition: the variant is tracked already. */
  mustBeTracked: z.boolean().optional(),
  /** The store whose quantity changes. Tracking and overselling belong to the variant. */
  store: storeIdSchema.optional(),
  /** A count: sets the quantity to these units less the committed ones. */
  onHand: stockUnitsSchema.optional(),
  /** Precondition (compare-and-set): the current units on hand, or null for a variant that is not tracked. */
  expectedOnHand: z.int().nullable().optional(),
})
/** A change to the stock of one variant. */
export type StockChange = z.infer<typeof stockChangeSchema>

/**
 * A quantity that staff entered in an export, and that an import has applied. `round` tells a variant's
 * exports apart: it is 0 at first, and grows when an edit of the current round is applied.
 */
export const stockEditSchema = z.object({ round: z.int().min(0), quantity: z.int() })
/** A quantity that staff entered in an export, and that an import has applied. */
export type StockEdit = z.infer<typeof stockEditSchema>

/** A variant's stock after a change. */
export type UpdatedLevel = StockLevel & Pick<VariantStock, 'committed'>

/** A variant with its stock, which is null if it is not tracked. */
export const variantStockSchema = z.object({
  variant: variantIdSchema,
  level: stockLevelSchema.nullable(),
  /**
   * The units that open orders have yet to ship. Absent until an upgrade is finalized and they are added up.
   */
  committed: z.int().optional(),
})
/** A variant with its stock. */
export type VariantStock = z.infer<typeof variantStockSchema>

/** A variant whose precondition failed, with its current quantity, which is null if it is not tracked. */
export type StockConflict = {
  readonly variant: VariantId
  readonly quantity: number | null
  readonly store?: string | undefined
  /** Set if the change was a count. */
  readonly onHand?: number | null
}

/**
 * Returns the units on the shelf, or null if the variant is not tracked or its committed units are not known.
 */
export function countOnHand({ level, committed }: Pick<VariantStock, 'level' | 'committed'>): number | null {
  return level === null || committed === undefined ? null : level.quantity + committed
}

/** A variant with its stock and its names. `title` includes the product's title. */
export const stockItemSchema = variantStockSchema.extend({
  sku: skuSchema.nullable(),
  handle: handleSchema,
  title: text(),
  status: productStatusSchema,
})
/** A variant with its stock and its names. */
export type StockItem = z.infer<typeof stockItemSchema>

/** Returns a variant with its stock and its names. */
export function toStockItem(info: Omit<VariantInfo, 'image' | 'price'>, level: StockLevel | null): StockItem {
  const { id, sku, handle, status } = info
  return { variant: id, level, sku, handle, title: fullTitle(info), status }
}

/** The variants of which no unit is in stock. Those that are backordered still sell. */
export type OutOfStock = ReadonlyMap<VariantId, 'sold-out' | 'backordered'>

/** The filters that select tracked variants. */
export const trackedFilterSchema = z.enum(['tracked', 'low', 'sold-out'])
/** A filter that selects tracked variants. `low` includes the sold-out and the oversold ones. */
export type TrackedFilter = z.infer<typeof trackedFilterSchema>

export const importedStockSchema = z.union([
  /** The variant is not tracked. */
  z.literal('untracked'),
  /**
   * The variant can be ordered, but the file has no quantity. Tracking stops only if the variant is sold out.
   */
  z.literal('available'),
  z.object({
    /** Only a quantity starts tracking. */
    quantity: stockQuantitySchema.optional(),
    allowsOversell: z.boolean().optional(),
    /** Set if staff entered the quantity in an export of this round. */
    round: stockEditSchema.shape.round.optional(),
  }),
])
/** The stock that an imported file specifies for one variant. */
export type ImportedStock = z.infer<typeof importedStockSchema>

/**
 * The stock of each variant in a product change, in the same order. Null leaves a variant's stock as it is.
 */
export const importedStocksSchema = z.array(importedStockSchema.nullable()).max(variantsMax)
export const importedProductSchema = z.object({
  change: productChangeSchema,
  stock: importedStocksSchema.optional(),
  /**
   * Preconditions of `stock`, in the same order: the variant's quantity, null if it is not tracked, or `*`
   * for any. A variant that fails its precondition keeps its stock.
   */
  expectedQuantities: z
    .array(z.union([z.int(), z.null(), z.literal('*')]))
    .max(variantsMax)
    .optional(),
})
/** A product change with the stock of the variants that it names. */
export type ImportedProduct = z.infer<typeof importedProductSchema>

/** Returns the edit in `imported`, or null if its quantity does not come from an export. */
export function toStockEdit(imported: ImportedStock | null): StockEdit | null {
  if (imported === null || typeof imported === 'string') return null
  const { round, quantity } = imported
  return round === undefined || quantity === undefined ? null : { round, quantity }
}

/**
 * Removes the quantity from `imported` if it is one of the `applied` edits. The same file is then being
 * imported again, and nobody has counted again. Otherwise it returns `imported` itself.
 */
export function omitApplied(imported: ImportedStock, applied: readonly StockEdit[]): ImportedStock {
  if (typeof imported === 'string') return imported
  const isApplied = applied.some(
    ({ round, quantity }) => round === imported.round && quantity === imported.quantity,
  )
  return isApplied ? { allowsOversell: imported.allowsOversell } : imported
}

/** Returns a variant's stock after an import. */
export function applyImportedStock(before: StockLevel | null, imported: ImportedStock): StockLevel | null {
  if (imported === 'untracked') return null
  if (imported === 'available') return canSell(before) ? before : null
  const { quantity = before?.quantity, allowsOversell = before?.allowsOversell ?? false } = imported
  return quantity === undefined ? null : { quantity, allowsOversell }
}

/**
 * Returns the stock with which a new variant starts, given that of its product's earlier variants. If those
 * are all tracked, so is the new variant, with no units. It may be oversold if they all may.
 */
export function getInitialLevel(earlier: readonly (StockLevel | null)[]): StockLevel | null {
  if (earlier.length === 0 || earlier.includes(null)) return null
  return { quantity: 0, allowsOversell: earlier.every((level) => level?.allowsOversell) }
}

/** Returns whether two levels are equal. */
export function isSameLevel(one: StockLevel | null, other: StockLevel | null): boolean {
  return one?.quantity === other?.quantity && one?.allowsOversell === other?.allowsOversell
}

/**
 * A variant of which an order wants more units than are left. `available` is null unless the stock is low, so
 * that large stocks stay secret.
 */
export const shortageSchema = z.object({
  ...variantReferenceShape,
  requested: z.int(),
  available: z.int().nullable(),
})
/** A variant of which an order wants more than is left. */
export type Shortage = z.infer<typeof shortageSchema>

/** Returns whether `quantity` units can be ordered. */
export function canSell(level: StockLevel | null, quantity = 1): boolean {
  return level === null || level.allowsOversell || level.quantity >= quantity
}

/** Returns whether a variant is about to sell out. */
export function isLow(level: StockLevel | null): boolean {
  return canSell(level) && !canSell(level, lowQuantityMax + 1)
}

/**
 * Returns the units in stock, at least 0, of a variant that may be oversold. Returns null for any other
 * variant.
 */
export function getBackorderThreshold(level: StockLevel | null): number | null {
  return level?.allowsOversell ? Math.max(0, level.quantity) : null
}

/**
 * Returns how many of `quantity` units are on backorder, because they exceed `inStock`. Returns 0 if
 * `inStock` is null.
 */
export function countBackordered(inStock: number | null, quantity: number): number {
  return inStock === null ? 0 : Math.max(0, quantity - inStock)
}
