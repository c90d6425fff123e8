import type { ListColumn } from './arrays.ts'
import { statusCode, type ProductColumns } from './columns.ts'
import type { ProductQuery, ScopeFilter } from './product-query.ts'
import type { StringPool } from './string-pool.ts'

type Filters = Pick<
  ProductQuery,
  'scope' | 'category' | 'tag' | 'vendor' | 'status' | 'minPrice' | 'maxPrice'
>

/** One bit per filter that a product can fail. A row id that has no product, is out of scope, or was not found by a search fails `status`. */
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
  const { scope } = filters
  if (scope !== undefined && 'handles' in scope) markUnchosen(misses, columns.findIds(scope.handles))
  if (scope !== undefined && 'filter' in scope) markOutOfScope(misses, columns, scope.filter)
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

function markUnchosen(misses: Uint8Array, chosen: readonly number[]): void {
  const before = misses.slice()
  misses.fill(filterBits.status)
  for (const id of chosen) misses[id] = before[id]!
}

/** Returns, for each code of the pool, 1 if its text is among `names`. */
function toCodeSet(pool: StringPool, names: readonly string[]): Uint8Array {
  const codes = new Uint8Array(pool.texts.length)
  for (const name of names) {
    const code = pool.find(name) ?? -1
    if (code >= 0) codes[code] = 1
  }
  return codes
}

function markOutOfScope(misses: Uint8Array, columns: ProductColumns, filter: ScopeFilter): void {
  const { categories, vendors, tags, minPrice, maxPrice } = filter
  if (categories.length > 0) markNotAmong(misses, columns.category, toCodeSet(columns.categories, categories))
  if (vendors.length > 0) markNotAmong(misses, columns.vendor, toCodeSet(columns.vendors, vendors))
  if (tags.length > 0) markNoneAmong(misses, columns.tags, toCodeSet(columns.tagNames, tags))
  if (minPrice !== null || maxPrice !== null)
    markOutside(
      misses,
      filterBits.status,
      columns.prices,
      minPrice ?? 0,
      maxPrice ?? Number.POSITIVE_INFINITY,
    )
}

function markNotAmong(misses: Uint8Array, column: Int32Array, codes: Uint8Array): void {
  for (let id = 0; id < misses.length; id += 1) if (codes[column[id]!] !== 1) misses[id] = filterBits.status
}

function markNoneAmong(misses: Uint8Array, { starts, ends, values }: ListColumn, codes: Uint8Array): void {
  for (let id = 0; id < misses.length; id += 1) {
    if (misses[id] === filterBits.status) continue
    let found = 0
    for (let at = starts[id]!, end = ends[id]!; at < end; at += 1) found |= codes[values[at]! | 0]!
    if (found === 0) misses[id] = filterBits.status
  }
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
export function filtersKey({ scope, status, category, tag, vendor, minPrice, maxPrice }: Filters): string {
  return JSON.stringify([scope?.key, status, category, tag, vendor, minPrice, maxPrice])
}
