import type { ProductQuery } from '../queries.ts'
import type { ListColumn } from './arrays.ts'
import { statusCode, type ProductColumns } from './columns.ts'

type Filters = Pick<ProductQuery, 'category' | 'tag' | 'vendor' | 'status' | 'minPrice' | 'maxPrice'>

/** One bit per filter that a product can fail. A row id that has no product, or that a search did not find, fails `status`. */
export const filterBits = { status: 1, category: 2, vendor: 4, tag: 8, price: 16 } as const

/**
 * Returns, per product row id, the bit mask of the filters that it fails. `scores` is null without a search. Each column is
 * scanned by its own function, which V8 optimizes sooner than one long function.
 */
export function computeFilterMisses(
  columns: ProductColumns,
  filters: Filters,
  scores: Uint16Array | null,
): Uint8Array {
  const misses = new Uint8Array(columns.end)
  if (scores !== null) markNotFound(misses, scores)
  markStatus(misses, columns.status, statusCode(filters.status))
  markMismatches(misses, filterBits.category, columns.category, columns.categories.find(filters.category))
  markMismatches(misses, filterBits.vendor, columns.vendor, columns.vendors.find(filters.vendor))
  const tag = columns.tagNames.find(filters.tag)
  if (tag !== null) markOutside(misses, filterBits.tag, columns.tags, tag, tag)
  const { minPrice = 0, maxPrice = Number.POSITIVE_INFINITY } = filters
  if (filters.minPrice !== undefined || filters.maxPrice !== undefined)
    markOutside(misses, filterBits.price, columns.prices, minPrice, maxPrice)
  return misses
}

function markStatus(misses: Uint8Array, status: Uint8Array, wanted: number): void {
  for (let id = 0; id < misses.length; id += 1)
    if (status[id] === 0 || (wanted !== 0 && status[id] !== wanted)) misses[id] = filterBits.status
}

function markNotFound(misses: Uint8Array, scores: Uint16Array): void {
  for (let id = 0; id < misses.length; id += 1) misses[id] = +(scores[id] === 0) * filterBits.status
}

function markMismatches(misses: Uint8Array, bit: number, column: Int32Array, wanted: number | null): void {
  if (wanted === null) return
  for (let id = 0; id < misses.length; id += 1) if (column[id] !== wanted) misses[id]! |= bit
}

/** Marks the products that have no value within the bounds. */
function markOutside(misses: Uint8Array, bit: number, column: ListColumn, min: number, max: number): void {
  for (let id = 0; id < misses.length; id += 1)
    if (misses[id] !== filterBits.status && !column.hasBetween(id, min, max)) misses[id]! |= bit
}

/** Returns the ids, in ascending order, that do not fail `status`. Only they can count toward a facet. */
export function selectFound(misses: Uint8Array): Int32Array {
  const ids = new Int32Array(misses.length)
  const { status } = filterBits
  let count = 0
  for (let id = 0; id < misses.length; id += 1) {
    ids[count] = id
    count += +((misses[id]! & status) === 0)
  }
  return ids.subarray(0, count)
}

/** Returns the `ids` that pass all filters, except perhaps the one with `ignoredBit`. */
export function selectIds(ids: Int32Array, misses: Uint8Array, ignoredBit = 0): Int32Array {
  const selected = new Int32Array(ids.length)
  let count = 0
  // Without a branch, which the CPU would often mispredict.
  for (let at = 0; at < ids.length; at += 1) {
    const id = ids[at]!
    selected[count] = id
    count += +((misses[id]! & ~ignoredBit) === 0)
  }
  return selected.subarray(0, count)
}

/** Returns the cache key of a set of filters. */
export function filtersKey({ status, category, tag, vendor, minPrice, maxPrice }: Filters): string {
  return JSON.stringify([status, category, tag, vendor, minPrice, maxPrice])
}
