import { variantsMax } from '#node/shop/catalog/variant.ts'
import type { ListColumn } from './arrays.ts'
import { statusCode, type ProductColumns } from './columns.ts'
import type { ProductQuery, ScopeFilter } from './product-query.ts'
import type { StringPool } from './string-pool.ts'
import {
  VariantFilter,
  filtersVariants,
  narrowsVariants,
  variantBits,
  type VariantFilters,
} from './variant-filter.ts'

type Filters = VariantFilters &
  Pick<
    ProductQuery,
    'scope' | 'category' | 'tag' | 'tagHandles' | 'untaxed' | 'vendor' | 'status' | 'currency'
  >

/**
 * One bit per filter that a product can fail. A row id that has no product, is out of scope, or was not found
 * by a search fails `status`.
 */
export const filterBits = { status: 1, category: 2, vendor: 4, tag: 8, price: 16, variant: 32 } as const

/**
 * Returns, per product row id, the bit mask of the filters that it fails. `scores` is null without a search.
 * Each column is scanned by its own function, which V8 optimizes sooner than one long function.
 */
export function computeFilterMisses(
  columns: ProductColumns,
  filters: Filters,
  scores: Uint16Array | null,
): Uint8Array {
  const misses = new Uint8Array(columns.end)
  if (scores !== null) markNotFound(misses, scores)
  markStatus(misses, columns.status, statusCode(filters.status))
  const { scope } = filters
  if (scope !== undefined && 'handles' in scope) markUnchosen(misses, columns.findIds(scope.handles))
  if (scope !== undefined && 'filter' in scope) markOutOfScope(misses, columns, scope.filter)
  if (filters.untaxed) markTaxed(misses, columns.untaxed)
  const { categories, vendors, tagNames } = columns
  for (const handle of filters.tagHandles ?? [])
    markNoneAmong(misses, filterBits.status, columns.tags, toCodeSet(tagNames, tagNames.findByHandle(handle)))
  const { category, vendor, tag } = filters
  if (category !== undefined)
    markNotAmong(misses, filterBits.category, columns.category, selectNames(categories, [category]))
  if (vendor !== undefined)
    markNotAmong(misses, filterBits.vendor, columns.vendor, selectNames(vendors, [vendor]))
  if (tag !== undefined) markNoneAmong(misses, filterBits.tag, columns.tags, selectNames(tagNames, [tag]))
  const { minPrice = 0, maxPrice = Infinity } = filters
  const isPriced = filters.minPrice !== undefined || filters.maxPrice !== undefined
  const { available, ...others } = filters
  if (available && !narrowsVariants(others)) markSoldOut(misses, columns)
  else if (available !== undefined || filters.options?.length || (isPriced && filtersVariants(filters)))
    markVariants(misses, new VariantFilter(columns, filters))
  else if (isPriced)
    markOutside(misses, filterBits.price, columns.variants.getPrices(filters.addedTax), minPrice, maxPrice)
  return misses
}

function markSoldOut(misses: Uint8Array, { soldOut, variants }: ProductColumns): void {
  for (let id = 0; id < misses.length; id += 1)
    if (soldOut.isSoldOut(variants, id)) misses[id]! |= filterBits.variant
}

/**
 * Marks the products that have no variant that passes the filter. If some variant fails only the price range,
 * the product gets just the `price` bit, so that it still counts toward the price facet.
 */
function markVariants(misses: Uint8Array, filter: VariantFilter): void {
  const variantMisses = new Int32Array(variantsMax)
  for (let id = 0; id < misses.length; id += 1) {
    if ((misses[id]! & filterBits.status) !== 0) continue
    let least: number = variantBits.availability
    for (let at = filter.test(id, variantMisses) - 1; at >= 0; at -= 1)
      least = Math.min(least, variantMisses[at]!)
    if (least !== 0) misses[id]! |= least === variantBits.price ? filterBits.price : filterBits.variant
  }
}

function markStatus(misses: Uint8Array, status: Uint8Array, wanted: number): void {
  for (let id = 0; id < misses.length; id += 1)
    if (status[id] === 0 || (wanted !== 0 && status[id] !== wanted)) misses[id] = filterBits.status
}

function markNotFound(misses: Uint8Array, scores: Uint16Array): void {
  for (let id = 0; id < misses.length; id += 1) misses[id] = +(scores[id] === 0) * filterBits.status
}

function markUnchosen(misses: Uint8Array, chosen: readonly number[]): void {
  const before = misses.slice()
  misses.fill(filterBits.status)
  for (const id of chosen) misses[id] = before[id]!
}

function markTaxed(misses: Uint8Array, untaxed: Uint8Array): void {
  for (let id = 0; id < misses.length; id += 1) if (untaxed[id] === 0) misses[id] = filterBits.status
}

/** Returns, for each code of the pool, 1 if it is among `wanted`. */
function toCodeSet(pool: StringPool, wanted: readonly number[]): Uint8Array {
  const codes = new Uint8Array(pool.texts.length)
  for (const code of wanted) codes[code] = 1
  return codes
}

/** Returns, for each code of the pool, 1 if its text is among `names`, in any case. */
export function selectNames(pool: StringPool, names: readonly string[]): Uint8Array {
  return toCodeSet(
    pool,
    names.flatMap((name) => pool.find(name)),
  )
}

function markOutOfScope(misses: Uint8Array, columns: ProductColumns, filter: ScopeFilter): void {
  const { categories, vendors, tags, minPrice, maxPrice } = filter
  const bit = filterBits.status
  if (categories.length > 0)
    markNotAmong(misses, bit, columns.category, selectNames(columns.categories, categories))
  if (vendors.length > 0) markNotAmong(misses, bit, columns.vendor, selectNames(columns.vendors, vendors))
  if (tags.length > 0) markNoneAmong(misses, bit, columns.tags, selectNames(columns.tagNames, tags))
  if (minPrice !== null || maxPrice !== null)
    markOutside(misses, bit, columns.variants.prices, minPrice ?? 0, maxPrice ?? Infinity)
}

function markNotAmong(misses: Uint8Array, bit: number, column: Int32Array, codes: Uint8Array): void {
  for (let id = 0; id < misses.length; id += 1) if (codes[column[id]!] !== 1) misses[id]! |= bit
}

function markNoneAmong(
  misses: Uint8Array,
  bit: number,
  { starts, ends, values }: ListColumn,
  codes: Uint8Array,
): void {
  for (let id = 0; id < misses.length; id += 1) {
    if (misses[id] === filterBits.status) continue
    let found = 0
    for (let at = starts[id]!, end = ends[id]!; at < end; at += 1) found |= codes[values[at]! | 0]!
    if (found === 0) misses[id]! |= bit
  }
}

/** Marks the products that have no value within the bounds. */
function markOutside(misses: Uint8Array, bit: number, column: ListColumn, min: number, max: number): void {
  for (let id = 0; id < misses.length; id += 1)
    if (misses[id] !== filterBits.status && !column.hasBetween(id, min, max)) misses[id]! |= bit
}

/**
 * Returns the row ids, in ascending order, of the products that fail none of the filters in `bits`. The
 * default selects the products that can count toward a facet: those that pass `status`.
 */
export function selectFound(misses: Uint8Array, bits: number = filterBits.status): Int32Array {
  const ids = new Int32Array(misses.length)
  let count = 0
  for (let id = 0; id < misses.length; id += 1) {
    ids[count] = id
    count += +((misses[id]! & bits) === 0)
  }
  return ids.subarray(0, count)
}

/** Returns the `ids` that pass all filters, except perhaps the one with `ignoredBit`. */
export function selectIds(ids: Int32Array, misses: Uint8Array, ignoredBit = 0): Int32Array {
  const selected = new Int32Array(ids.length)
  let count = 0
  // Write every id, but advance `count` only for those that pass. This avoids an `if`, which the CPU would
  // often mispredict.
  for (let at = 0; at < ids.length; at += 1) {
    const id = ids[at]!
    selected[count] = id
    count += +((misses[id]! & ~ignoredBit) === 0)
  }
  return selected.subarray(0, count)
}

/** Returns the cache key of a set of filters. It is valid only until the columns' `changeCount` changes. */
export function filtersKey({ soldOut }: ProductColumns, filters: Filters): string {
  const { scope, status, category, tag, tagHandles, untaxed, vendor, minPrice, maxPrice } = filters
  const { options, available } = filters
  const variants = [
    minPrice,
    maxPrice,
    filters.addedTax?.key,
    filters.currency,
    options,
    available,
    available !== undefined && soldOut.versions.variants,
  ]
  return JSON.stringify([scope?.key, status, category, tag, tagHandles, untaxed, vendor, variants])
}
