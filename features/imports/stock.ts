/** Parses the stock levels in an import, and previews a batch with the changes of its stock. */

import { z } from '@hono/zod-openapi'
import type { Edit } from '#features/languages/node/entries.ts'
import { languagesModule } from '#features/languages/node/module.ts'
import type { AppContext } from '#http/core/context.ts'
import {
  productDefaults,
  type CatalogChangeResult,
  type CatalogHistoryEntry,
  type Product,
  type ProductChange,
  type ProductPatch,
} from '#node/shop/catalog/product.ts'
import { matchVariants } from '#node/shop/catalog/variant-matching.ts'
import { describeVariant, type VariantPatch } from '#node/shop/catalog/variant.ts'
import {
  applyImportedStock,
  getInitialLevel,
  type ImportedProduct,
  isSameLevel,
  omitApplied,
  type StockEdit,
  type StockLevel,
  stockQuantitySchema,
  toStockEdit,
} from '#node/shop/stock/stock.ts'
import type { StoreId } from '#node/shop/stock/stores.ts'
import { type FieldChange, fieldChange, fieldChangesMax, limitChanges } from '#util/audit.ts'
import type { Handle, VariantId } from '#util/ids.ts'
import { truncate } from '#util/unicode.ts'

/** The stock of a variant in JSON Lines. Null means that it is not tracked. */
export const stockField = z
  .strictObject({ quantity: stockQuantitySchema, allowsOversell: z.boolean().optional() })
  .nullish()

/** The warning of a preview about the products in `alreadyCounted`. */
export const alreadyCountedWarning =
  'An earlier import has already set these quantities from this export, so the stock stays as it is. If you have counted again, enter the quantities in a new export.'

/** The result of a batch. A dry run also has the differences of each product. */
export type BatchResult = CatalogChangeResult & {
  readonly history?: readonly (Pick<CatalogHistoryEntry, 'handle' | 'change' | 'fields'> & {
    title: string
  })[]
  /** Only in a preview: the translated texts that the batch would edit. */
  readonly textEdits?: readonly Edit[]
  /** Only in a preview: the products with an edited quantity that an earlier import has applied. */
  readonly alreadyCounted?: readonly Handle[]
  /** Only in a preview: the state of the shop on which each change was tried. */
  readonly seen?: readonly Seen[]
}

/** A product as a preview saw it. */
export type Seen = {
  /** Null for a new product. */
  readonly product: Pick<Product, 'handle' | 'catalogVersion'> | null
  /**
   * The stock of each variant in the change. It is undefined if the variant is new, or its stock was not
   * read.
   */
  readonly levels: readonly (StockLevel | null | undefined)[]
}

type Levels = ReadonlyMap<VariantId | undefined, StockLevel | null>

function formatLevel(level: StockLevel | null): string {
  if (level === null) return 'not tracked'
  return `${level.quantity}${level.allowsOversell ? ', with overselling' : ''}`
}

function toField(variant: VariantPatch, name: string): string {
  return `variants.${truncate(describeVariant(variant), 180)}.${name}`
}

/** Lists the status and the prices of a new product, which the change history omits. */
function listNewFields({ status = productDefaults.status, variants = [] }: ProductPatch): FieldChange[] {
  const prices = variants.slice(0, fieldChangesMax + 1).flatMap((variant) =>
    (['price', 'compareAtPrice'] as const).flatMap((name) => {
      const money = variant[name]
      return money ? fieldChange(toField(variant, name), null, `${money.amount} ${money.currency}`) : []
    }),
  )
  return [fieldChange('status', null, status), ...prices]
}

/**
 * Compares the stock of an imported product with that of the product in the catalog, which it reads at once.
 */
function compareStock({ node }: AppContext, { change, stock = [], storeChanges = [] }: MergedProduct) {
  const previous = change.previousHandle && node.catalog.product(change.previousHandle)
  const product = previous || node.catalog.product(change.handle)
  const patches = change.fields.variants ?? []
  const earlier = product?.variants ?? []
  const matches = matchVariants(patches, earlier)
  const needsLevels = stock.length > 0 || matches.includes(undefined)
  const compare = (levels: Levels, edits: ReadonlyMap<VariantId | undefined, readonly StockEdit[]>) => {
    const initial = getInitialLevel(earlier.map(({ id }) => levels.get(id) ?? null))
    let stockUpdated = 0
    let isAlreadyCounted = false
    const fields = patches.flatMap((patch, at): FieldChange[] => {
      const match = matches[at]
      const given = stock[at] ?? null
      const imported = given && omitApplied(given, edits.get(match?.id ?? patch.id) ?? [])
      // A variant that is created with an id may have stock from before its deletion.
      const before = match ? (levels.get(match.id) ?? null) : (levels.get(patch.id) ?? initial)
      const after = imported === null ? before : applyImportedStock(before, imported)
      if (imported !== given && toStockEdit(given)?.quantity !== before?.quantity) isAlreadyCounted = true
      if (!isSameLevel(before, after)) stockUpdated += 1
      else if (match !== undefined || after === null) return []
      const field = toField({ ...match, ...patch, sku: patch.sku ?? match?.sku ?? null }, 'stock')
      return [{ field, before: match ? formatLevel(before) : null, after: formatLevel(after) }]
    })
    for (const { at, store, before, quantity } of storeChanges) {
      const field = toField({ ...matches[at], sku: matches[at]?.sku ?? null }, 'stock')
      const name = node.stock.listStores().find(({ id }) => id === store)?.name ?? store
      fields.push({ field, before: `${name}: ${before}`, after: `${name}: ${quantity}` })
      stockUpdated += 1
    }
    const seen: Seen = { product, levels: matches.map((match) => match && levels.get(match.id)) }
    return { fields, stockUpdated, isAlreadyCounted, seen, title: product?.title }
  }
  const restored = patches.filter((_, at) => matches[at] === undefined)
  const ids = needsLevels ? [...earlier, ...restored].flatMap(({ id }) => id ?? []) : []
  return { ids, editedIds: stock.some((one) => toStockEdit(one) !== null) ? ids : [], compare }
}

/**
 * Previews a batch without changing anything. Only the voters store stock quantities, so the current
 * quantities are read from a voter.
 * @throws `no-primary`
 */
export async function previewBatch(
  shop: AppContext,
  products: readonly MergedProduct[],
): Promise<BatchResult> {
  const { version, outcomes, history } = shop.node.catalog.preview(products.map((product) => product.change))
  const textEdits = shop.node.servicesOf(languagesModule).textEdits.listLast()
  const comparisons = products.map((product) => compareStock(shop, product))
  const current = await shop.node.stock.getLevels(comparisons.flatMap(({ ids }) => ids))
  const levels = new Map(current.map(({ variant, level }) => [variant, level]))
  const edits = await shop.node.stock.listEdits(comparisons.flatMap(({ editedIds }) => editedIds))
  const compared = comparisons.map(({ compare }) => compare(levels, edits))
  const entries = new Map(history.map((item) => [item.handle, item]))
  return {
    version,
    textEdits,
    alreadyCounted: products.flatMap(({ change }, at) =>
      compared[at]!.isAlreadyCounted ? change.handle : [],
    ),
    seen: compared.map(({ seen }) => seen),
    outcomes: outcomes.map((one, at) =>
      one.outcome === 'rejected' ? one : { ...one, stockUpdated: compared[at]!.stockUpdated },
    ),
    history: products.flatMap(({ change }, at) => {
      const { handle } = change
      const entry = entries.get(handle)
      const { fields: stock, title = handle } = compared[at]!
      if (outcomes[at]?.outcome === 'rejected' || (entry === undefined && stock.length === 0)) return []
      const own = entry?.change === 'created' ? listNewFields(change.fields) : (entry?.fields ?? [])
      const fields = limitChanges([...own, ...stock])
      return [{ handle, title: change.fields.title ?? title, change: entry?.change ?? 'updated', fields }]
    }),
  }
}

/** The only kind of change that imports and bulk edits make. */
export type MergeChange = Extract<ProductChange, { op: 'merge' }>
/** Such a change, with the stock that it sets. */
export type MergedProduct = Readonly<
  ImportedProduct & { change: MergeChange; storeChanges?: readonly StoreChange[] }
>
/** A new quantity in a store. `at` is the variant's position in its product's change. */
export type StoreChange = Readonly<{
  at: number
  variant: VariantId
  store: StoreId
  before: number
  quantity: number
}>
