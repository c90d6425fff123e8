import type { ProductQuery } from '../queries.ts'
import { statusCode, type ProductColumns } from './columns.ts'

type Filters = Pick<ProductQuery, 'category' | 'tag' | 'vendor' | 'status' | 'minPrice' | 'maxPrice'>

/** One bit per filter that a product can fail. A row id that has no product fails `status`. */
export const filterBits = { status: 1, category: 2, vendor: 4, tag: 8, price: 16 } as const

/** Returns, per product row id, the bit mask of the filters that it fails. Scans column by column, for speed. */
export function computeFilterMisses(columns: ProductColumns, filters: Filters): Uint8Array {
  const { end, status, category, vendor, tags, price } = columns
  const misses = new Uint8Array(end)
  const wanted = statusCode(filters.status)
  for (let id = 0; id < end; id += 1)
    if (status[id] === 0 || (wanted !== 0 && status[id] !== wanted)) misses[id] = filterBits.status
  markMismatches(misses, filterBits.category, category, columns.categories.find(filters.category))
  markMismatches(misses, filterBits.vendor, vendor, columns.vendors.find(filters.vendor))
  const tag = columns.tagNames.find(filters.tag)
  if (tag !== null)
    for (let id = 0; id < end; id += 1) if (tags[id]?.includes(tag) !== true) misses[id]! |= filterBits.tag
  const { minPrice = 0, maxPrice = Number.POSITIVE_INFINITY } = filters
  if (filters.minPrice !== undefined || filters.maxPrice !== undefined)
    for (let id = 0; id < end; id += 1)
      if (price[id]! < minPrice || price[id]! > maxPrice) misses[id]! |= filterBits.price
  return misses
}

function markMismatches(misses: Uint8Array, bit: number, column: Int32Array, wanted: number | null): void {
  if (wanted === null) return
  for (let id = 0; id < misses.length; id += 1) if (column[id] !== wanted) misses[id]! |= bit
}

/** Returns the cache key of a set of filters. */
export function filtersKey({ status, category, tag, vendor, minPrice, maxPrice }: Filters): string {
  return JSON.stringify([status, category, tag, vendor, minPrice, maxPrice])
}
