import type { FacetCount, PriceBand, ProductFacets, ProductQuery } from '../queries.ts'
import type { StringPool, ProductColumns } from './columns.ts'
import { filtersKey, filterBits, computeFilterMisses } from './filters.ts'
import type { ProductRanking } from './ranking.ts'

/** Maximum values listed per facet. A shop may have thousands of tags. */
const namesMax = 50
const bandsMax = 5
/** Maximum facet results cached until the catalog changes. Each has at most about 150 values. */
const cacheEntriesMax = 256

/** Computes and caches the facets of product queries. */
export class ProductFacetCounts {
  readonly #columns: ProductColumns
  readonly #ranking: ProductRanking
  readonly #cache = new Map<string, ProductFacets>()
  #generation = -1

  constructor(columns: ProductColumns, ranking: ProductRanking) {
    this.#columns = columns
    this.#ranking = ranking
  }

  compute(query: ProductQuery): ProductFacets {
    this.#columns.refresh()
    if (this.#generation !== this.#columns.generation || this.#cache.size >= cacheEntriesMax) {
      this.#cache.clear()
      this.#generation = this.#columns.generation
    }
    const key = JSON.stringify([query.q?.trim() ?? '', query.nearest, filtersKey(query)])
    return this.#cache.getOrInsertComputed(key, () => this.#count(query))
  }

  /** Returns the categories of active products, sorted by name. */
  categories(): FacetCount[] {
    this.#columns.refresh()
    const { categories, category, end } = this.#columns
    const counts = new Int32Array(categories.texts.length)
    const misses = computeFilterMisses(this.#columns, { status: 'active' })
    for (let id = 0; id < end; id += 1) if (misses[id] === 0) add(counts, category[id] ?? 0)
    return categories.texts
      .map((name, code) => ({ name, count: counts[code] ?? 0 }))
      .filter(({ name, count }) => name !== '' && count > 0)
      .sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  #count(query: ProductQuery): ProductFacets {
    const { end, category, categories, vendor, vendors, tags, tagNames } = this.#columns
    const byCategory = new Int32Array(categories.texts.length)
    const byVendor = new Int32Array(vendors.texts.length)
    const byTag = new Int32Array(tagNames.texts.length)
    const misses = computeFilterMisses(this.#columns, query)
    const ranking = this.#ranking.search(query)
    /** A match counts toward a facet if it passes all filters, or fails only that facet's own filter. */
    const isCounted = (id: number, filterBit: number): boolean =>
      (misses[id] === 0 || misses[id] === filterBit) && ranking?.scores[id] !== 0
    for (let id = 0; id < end; id += 1) {
      if (isCounted(id, filterBits.category)) add(byCategory, category[id] ?? 0)
      if (isCounted(id, filterBits.vendor)) add(byVendor, vendor[id] ?? 0)
      if (isCounted(id, filterBits.tag)) for (const tag of tags[id] ?? []) add(byTag, tag)
    }
    return {
      category: listFacetValues(categories, byCategory, query.category),
      vendor: listFacetValues(vendors, byVendor, query.vendor),
      tag: listFacetValues(tagNames, byTag, query.tag),
      price: computePriceFacet(this.#prices((id) => isCounted(id, filterBits.price))),
    }
  }

  /** Returns the prices in ascending order, using the price index instead of sorting. */
  #prices(isCounted: (id: number) => boolean): Float64Array {
    const { price, orders } = this.#columns
    const prices = new Float64Array(orders.price.ids.length)
    let count = 0
    for (const id of orders.price.ids) if (isCounted(id)) prices[count++] = price[id] ?? 0
    return prices.subarray(0, count)
  }
}

function add(counts: Int32Array, code: number): void {
  counts[code] = (counts[code] ?? 0) + 1
}

/** Returns a facet's most frequent values (ties by name), plus the value that the query selects. Skips empty ones. */
function listFacetValues(
  { texts }: StringPool,
  counts: Int32Array,
  chosen: string | undefined,
): FacetCount[] {
  const all = texts.flatMap((name, code) => {
    const count = counts[code] ?? 0
    return name === '' || (count === 0 && name !== chosen) ? [] : [{ name, count }]
  })
  all.sort((a, b) => b.count - a.count || (a.name < b.name ? -1 : 1))
  const top = all.slice(0, namesMax)
  if (chosen === undefined || chosen === '' || top.some(({ name }) => name === chosen)) return top
  return [...top, all.find(({ name }) => name === chosen) ?? { name: chosen, count: 0 }]
}

/** Rounds to 1, 1.5, 2, 2.5 … 9.5 times a power of ten. */
function roundPrice(amount: number): number {
  const step = Math.max(1, 10 ** Math.floor(Math.log10(Math.max(1, amount))) / 2)
  return Math.round(amount / step) * step
}

/** Splits ascending prices into bands of roughly equal product counts, with rounded bounds. */
function computePriceFacet(prices: Float64Array): ProductFacets['price'] {
  const min = prices[0]
  const max = prices.at(-1)
  if (min === undefined || max === undefined) return null
  const limits = new Set<number>()
  for (let part = 1; part < bandsMax; part += 1) {
    const bound = roundPrice(prices[Math.floor((prices.length * part) / bandsMax)] ?? min)
    if (bound > min && bound <= max) limits.add(bound)
  }
  const edges = [min, ...limits, max + 1]
  const bands: PriceBand[] = []
  let begin = 0
  for (const [index, minPrice] of edges.slice(0, -1).entries()) {
    const next = edges[index + 1] ?? max + 1
    let end = begin
    while (end < prices.length && (prices[end] ?? 0) < next) end += 1
    if (end > begin) bands.push({ minPrice, maxPrice: next - 1, count: end - begin })
    begin = end
  }
  return { min, max, bands }
}
