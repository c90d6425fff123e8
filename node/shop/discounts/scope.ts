/**
 * Decides which lines a discount covers. It reads only rows of the catalog and of the collections, never the
 * search index, which may lag behind them.
 */

import type { Product } from '#node/shop/catalog/product.ts'
import type { CatalogRows } from '#node/shop/catalog/rows.ts'
import { findFormerPrice } from '#node/shop/catalog/variant.ts'
import {
  collectionRecords,
  createFilterIndex,
  type CollectionSummary,
} from '#node/shop/collections/collection.ts'
import type { SellingCurrency } from '#node/shop/currency/conversion.ts'
import { priceVariant } from '#node/shop/currency/prices.ts'
import { toProductId } from '#node/shop/records/product-ids.ts'
import type { RecordRows } from '#node/shop/records/records-table.ts'
import { normalize } from '#node/shop/search/text/characters.ts'
import type { VariantId } from '#util/ids.ts'
import type { CatalogAmount, OrderAmount } from '#util/money.ts'
import type { AppliedDiscount, DiscountFields } from './discount.ts'

/** The tables that decide what a discount covers. Every node has them. */
export type ScopeRows = Pick<CatalogRows, 'products'> & Pick<RecordRows, 'records'>

/** A variant at a price in minor units. Without a price, it has the catalog's. */
export type ScopeLine = { readonly variant: VariantId; readonly unitPrice?: OrderAmount | undefined }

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

/** What decides whether a discount covers a line. */
type Item = {
  /**
   * The product with only the line's variant. A collection with a price filter lists a product if any variant
   * is in the range, but a discount covers only the variants in that range.
   */
  readonly product: Product
  readonly isReduced: boolean
}

/** Returns an item for each line, or null if the line's variant was deleted. */
function readItems(
  { products }: ScopeRows,
  lines: readonly ScopeLine[],
  currency?: SellingCurrency,
): (Item | null)[] {
  return lines.map(({ variant: id, unitPrice }) => {
    const product = products.getForLine(id)
    if (product === null) return null
    const variant = product.variants[0]!
    const regular = findFormerPrice(variant) ?? variant.price
    const { isGiftCard } = product
    const toShown = (price: CatalogAmount) => priceVariant({ price, isGiftCard }, { currency })
    return { product, isReduced: (unitPrice ?? toShown(variant.price.amount)) < toShown(regular.amount) }
  })
}

/** The filters of the collections that have been read, by handle. Null means that a collection has none. */
export type FilterCache = Map<string, CollectionSummary['filter']>

/** Returns, by the handle of each collection that has chosen any of the products, the set of those. */
function groupByChoice({ records }: ScopeRows, products: readonly (Product | null)[]): Map<string, bigint> {
  const groups = new Map<string, bigint>()
  for (const [index, product] of products.entries()) {
    if (product === null) continue
    for (const { id } of records.listNaming(collectionRecords.kind, toProductId(records, product.handle)))
      groups.set(id, (groups.get(id) ?? 0n) | (1n << BigInt(index)))
  }
  return groups
}

/**
 * Returns a function that finds the items that are in a collection, as a set that has the bit `1n << index`
 * for each. It reads each collection once.
 */
function createMemberFinder(rows: ScopeRows, items: readonly (Item | null)[], filters: FilterCache) {
  const products = items.map((item) => item && item.product)
  const found = new Map<string, bigint>()
  let findMatches: ReturnType<typeof createFilterIndex> | undefined
  let chosen: ReadonlyMap<string, bigint> | undefined
  const readFilter = (handle: string): CollectionSummary['filter'] => {
    const json = rows.records.getJson(collectionRecords.kind, handle)
    return json ? ((JSON.parse(json) as CollectionSummary).filter ?? null) : null
  }
  const find = (handle: string): bigint => {
    const filter = filters.getOrInsertComputed(handle, readFilter)
    if (filter) return (findMatches ??= createFilterIndex(products, normalizeSettled))(filter)
    return (chosen ??= groupByChoice(rows, products)).get(handle) ?? 0n
  }
  return (handle: string): bigint => found.getOrInsertComputed(handle, find)
}

/** Returns, by the handle of each product, the set of its items. */
function groupByHandle(items: readonly (Item | null)[]): Map<string, bigint> {
  const groups = new Map<string, bigint>()
  for (const [index, item] of items.entries())
    if (item) groups.set(item.product.handle, (groups.get(item.product.handle) ?? 0n) | (1n << BigInt(index)))
  return groups
}

type Limits = Pick<DiscountFields, 'collections' | 'products' | 'exceptCollections' | 'excludesReduced'>

/** Decides which of a cart's lines each discount covers. */
export type Scope<Line> = {
  /**
   * Returns the lines that a discount covers. With `excludesReduced`, it covers no line that costs less than
   * its variant's regular price.
   */
  readonly listCovered: (limits: Limits) => readonly Line[]
  /** Returns the variants of the lines that a discount does not cover. */
  readonly listExcluded: (limits: Limits) => VariantId[]
  /**
   * Returns the discount with `excluded` set to the variants that it does not cover. Returns null if it
   * covers none of the lines.
   */
  readonly apply: (discount: AppliedDiscount) => AppliedDiscount | null
}

/**
 * Creates the scope of some lines, which is valid until the rows change. It reads each product and each
 * collection once, however many discounts list that collection. The lines' prices are in `currency`. Scopes
 * of the same rows can share their `filters`.
 */
export function createScope<Line extends ScopeLine>(
  rows: ScopeRows,
  lines: readonly Line[],
  currency?: SellingCurrency,
  filters: FilterCache = new Map(),
): Scope<Line> {
  rows.products.preload(lines)
  let read: readonly (Item | null)[] | undefined
  let findMembers: ((handle: string) => bigint) | undefined
  let byHandle: ReadonlyMap<string, bigint> | undefined
  const listCovered = ({
    collections,
    products,
    exceptCollections,
    excludesReduced,
  }: Limits): readonly Line[] => {
    const isForAll = collections === undefined && products === undefined
    if (isForAll && exceptCollections === undefined && !excludesReduced) return lines
    const items = (read ??= readItems(rows, lines, currency))
    let members = isForAll ? (1n << BigInt(lines.length)) - 1n : 0n
    findMembers ??= createMemberFinder(rows, items, filters)
    for (const handle of collections ?? []) members |= findMembers(handle)
    for (const handle of products ?? []) members |= (byHandle ??= groupByHandle(items)).get(handle) ?? 0n
    for (const handle of exceptCollections ?? []) members &= ~findMembers(handle)
    const digits = members.toString(2)
    return lines.filter((_line, index) => {
      const item = items[index]
      const isListed = digits[digits.length - 1 - index] === '1'
      return item && isListed && !(excludesReduced && item.isReduced)
    })
  }
  const listUncovered = (limits: Limits): VariantId[] => {
    const covered = new Set(listCovered(limits))
    return [...new Set(lines.filter((line) => !covered.has(line)).map(({ variant }) => variant))]
  }
  const apply = (discount: AppliedDiscount): AppliedDiscount | null => {
    const excluded = new Set(listUncovered(discount))
    if (excluded.size === 0) return discount
    return lines.every(({ variant }) => excluded.has(variant))
      ? null
      : { ...discount, excluded: [...excluded] }
  }
  return { listCovered, listExcluded: listUncovered, apply }
}

/**
 * Returns the variants of the lines that one discount does not cover. For several discounts, use
 * `createScope`.
 */
export function listExcluded(
  rows: ScopeRows,
  limits: Limits,
  lines: readonly ScopeLine[],
  currency?: SellingCurrency,
): VariantId[] {
  return createScope(rows, lines, currency).listExcluded(limits)
}
