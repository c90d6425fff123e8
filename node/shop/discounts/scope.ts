/**
 * Decides which lines a discount covers. It reads only rows of the catalog and of the collections, never the
 * search index, which may lag behind them.
 */

import type { Product } from '#node/shop/catalog/product.ts'
import type { CatalogRows } from '#node/shop/catalog/rows.ts'
import { findFormerPrice } from '#node/shop/catalog/variant.ts'
import {
  collectionRecords,
  createFilterTest,
  type CollectionSummary,
} from '#node/shop/collections/collection.ts'
import { toProductId } from '#node/shop/records/product-ids.ts'
import type { RecordRows } from '#node/shop/records/records-table.ts'
import { normalize } from '#node/shop/search/text/characters.ts'
import type { Handle, VariantId } from '#util/ids.ts'
import type { AppliedDiscount } from './discount.ts'

/** The tables that decide what a discount covers. Every node has them. */
export type ScopeRows = Pick<CatalogRows, 'products' | 'variants'> & Pick<RecordRows, 'records'>

/** A variant at a price in minor units. Without a price, it has the catalog's. */
export type ScopeLine = { readonly variant: VariantId; readonly unitPrice?: number | undefined }

/**
 * Matches runs of Latin, Greek, Cyrillic, punctuation, kana and full-width characters. Every code point in
 * these ranges is already assigned, so no new Unicode version changes their case or their normal form.
 */
const settledRuns = new RegExp(
  String.raw`[\0-\u0377\u0384-\u038a\u038c\u038e-\u03a1\u03a3-\u052f\u1e00-\u1eff\u2000-\u2064` +
    String.raw`\u3041-\u3096\u3099-\u30ff\uff01-\uff9f]+`,
  'g',
)

/**
 * Normalizes a name like the collection's page does, but only the characters in `settledRuns`. The result is
 * then the same on every node, whatever its Unicode version.
 */
function normalizeSettled(name: string): string {
  return name.replace(settledRuns, (run) => normalize(run))
}

function isInAny({ records }: ScopeRows, product: Product, collections: readonly string[]): boolean {
  const { kind } = collectionRecords
  const chosen = records.listNaming(kind, toProductId(records, product.handle))
  const matches = createFilterTest(product, normalizeSettled)
  return collections.some((handle) => {
    const stored = JSON.parse(records.getJson(kind, handle) ?? 'null') as CollectionSummary | null
    return stored?.filter ? matches(stored.filter) : chosen.some(({ id }) => id === handle)
  })
}

/**
 * Returns the variants of the lines that a discount does not cover. With `excludesReduced`, that includes
 * each line that costs less than its variant's regular price.
 * @param products The products that were already read. Share it between discounts, to parse each product once.
 */
export function listExcluded(
  rows: ScopeRows,
  { collections, excludesReduced }: Pick<AppliedDiscount, 'collections' | 'excludesReduced'>,
  lines: readonly ScopeLine[],
  products = new Map<Handle, Product | null>(),
): VariantId[] {
  if (collections === undefined && excludesReduced !== true) return []
  const read = (handle: Handle): Product | null => rows.products.get(handle)
  const isExcluded = ({ variant: id, unitPrice }: ScopeLine): boolean => {
    const handle = rows.variants.get(id)?.handle
    const product = handle === undefined ? null : products.getOrInsertComputed(handle, read)
    const variant = product?.variants.find((one) => one.id === id)
    if (variant === undefined) return true
    // Test the collections against this variant alone. A collection with a price filter lists a product if
    // any variant is in the range, but the discount covers only the variants in that range.
    if (collections && !isInAny(rows, { ...product!, variants: [variant] }, collections)) return true
    const regular = findFormerPrice(variant) ?? variant.price
    return excludesReduced === true && (unitPrice ?? variant.price.amount) < regular.amount
  }
  return [...new Set(lines.filter(isExcluded).map(({ variant }) => variant))]
}

/**
 * Returns the discount with `excluded` set to the variants of `lines` that it does not cover. Returns null if
 * it covers none of the lines.
 */
export function applyToLines(
  rows: ScopeRows,
  discount: AppliedDiscount,
  lines: readonly ScopeLine[],
): AppliedDiscount | null {
  const excluded = listExcluded(rows, discount, lines)
  if (excluded.length === 0) return discount
  return lines.every(({ variant }) => excluded.includes(variant)) ? null : { ...discount, excluded }
}
