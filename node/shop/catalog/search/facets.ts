import type { FacetCount, PriceBand, ProductFacets, ProductQuery } from '../queries.ts'
import type { StringPool, ProductColumns } from './columns.ts'
import { filtersKey, filterBits, computeFilterMisses } from './filters.ts'
import type { ProductRanking } from './ranking.ts'

/** Maximum values listed per facet. A shop may have thousands of tags. */
const namesMax = 50
const bandsMax = 5
/** Results cached until the catalog changes. Each has at most about 150 values. */
const cacheEntriesMax = 256

class FacetCounter {
  readonly #columns: ProductColumns
  readonly category: Int32Array
  readonly vendor: Int32Array
  readonly tag: Int32Array

  constructor(columns: ProductColumns) {
    this.#columns = columns
    this.category = new Int32Array(columns.categories.texts.length)
    this.vendor = new Int32Array(columns.vendors.texts.length)
    this.tag = new Int32Array(columns.tagNames.texts.length)
  }

  /** Counts a product toward every facet if it passes all filters, or toward one facet if it fails only that filter. */
  count(id: number, misses: number): void {
    const { category, vendor, tags } = this.#columns
    if (misses === 0 || misses === filterBits.category) add(this.category, category[id] ?? 0)
    if (misses === 0 || misses === filterBits.vendor) add(this.vendor, vendor[id] ?? 0)
    if (misses === 0 || misses === filterBits.tag) for (const tag of tags[id] ?? []) add(this.tag, tag)
  }
}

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
    const known = this.#cache.get(key)
    if (known !== undefined) return known
    const facets = this.#count(query)
    this.#cache.set(key, facets)
    return facets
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
    const counter = new FacetCounter(this.#columns)
    const misses = computeFilterMisses(this.#columns, query)
    const ranking = this.#ranking.search(query)
    const isFound = (id: number): boolean => ranking === null || ranking.scores[id] !== 0
    for (let id = 0; id < this.#columns.end; id += 1) if (isFound(id)) counter.count(id, misses[id] ?? 0)
    const { categories, vendors, tagNames } = this.#columns
    return {
      category: listFacetValues(categories, counter.category, query.category),
      vendor: listFacetValues(vendors, counter.vendor, query.vendor),
      tag: listFacetValues(tagNames, counter.tag, query.tag),
      price: computePriceFacet(
        this.#prices((id) => isFound(id) && (misses[id] === 0 || misses[id] === filterBits.price)),
      ),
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

/** Returns the top facet values by count, then name, plus the selected value. Empty values are skipped. */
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
