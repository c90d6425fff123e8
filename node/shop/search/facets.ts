import { sumBy } from 'es-toolkit/math'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import { findLowestPrice, priceVariant } from '#node/shop/currency/prices.ts'
import type { ListColumn } from './arrays.ts'
import type { ProductColumns } from './columns.ts'
import { filtersKey, filterBits, computeFilterMisses, selectFound, selectIds } from './filters.ts'
import type {
  FacetCount,
  OptionFacet,
  PriceBand,
  ProductFacets,
  ProductQuery,
  VariantFacets,
} from './product-query.ts'
import type { ProductRanking } from './ranking.ts'
import { ResultCache } from './result-cache.ts'
import { TopK, compareTexts } from './sorting.ts'
import type { StringPool } from './string-pool.ts'
import { computeVariantFacets, isNameUsed, listUsed } from './variant-facets.ts'
import { VariantFilter, filtersVariants, narrowsVariants, variantBits } from './variant-filter.ts'

/** Maximum values listed per facet. A shop may have thousands of tags. */
const namesMax = 50
/** The number of price bands. `countBands` is unrolled for exactly this number, so change both together. */
const bandsMax = 5
/**
 * When a query filters variants, the bounds of the price bands are computed from a sample of this many
 * products.
 */
const sampledProductsMax = 500
/** Maximum facet results cached until the catalog changes. */
const cacheEntriesMax = 256
/** The estimated memory of a facet result, which has at most about 600 values. */
const resultSizeBytes = 30_000

/**
 * `misses` has, per row id, the bit mask of the filters that the product fails. `ids` are the products that
 * can count toward a facet (see `selectFound`).
 */
type Found = { readonly misses: Uint8Array; readonly ids: Int32Array }

type FacetCache = ResultCache<ProductFacets | VariantFacets>

/** Creates the cache of computed facets. */
export function createFacetCache(): FacetCache {
  return new ResultCache(() => resultSizeBytes, cacheEntriesMax)
}

/** Computes and caches the facets of product queries. */
export function createProductFacetCounts(
  columns: ProductColumns,
  ranking: ProductRanking,
  cache: FacetCache,
) {
  function getCached<T extends ProductFacets | VariantFacets>(
    query: ProductQuery,
    otherInputs: unknown,
    compute: () => T,
  ): T {
    const key = JSON.stringify([otherInputs, ranking.getKey(query), filtersKey(columns, query)])
    return cache.get(columns, key, compute) as T
  }

  /**
   * Counts the products for each facet value. A product counts toward a facet if it passes all filters, or
   * fails only that facet's own filter. So selecting one vendor still shows the counts of the other vendors.
   */
  function count(query: ProductQuery): ProductFacets {
    const { category, categories, vendor, vendors, tagNames } = columns
    const misses = ranking.filter(query)
    const found = { misses, ids: selectFound(misses) }
    const byCategory = countValues(categories, category, found, filterBits.category)
    const byVendor = countValues(vendors, vendor, found, filterBits.vendor)
    return {
      category: listFacetValues(categories, byCategory, query.category),
      vendor: listFacetValues(vendors, byVendor, query.vendor),
      tag: listFacetValues(tagNames, countTags(columns, found), query.tag),
      price: computePriceFacet(columns, found, query),
    }
  }

  return {
    compute(query: ProductQuery): ProductFacets {
      columns.refresh()
      return getCached(query, null, () => count(query))
    },

    /**
     * Returns the facets for option values and availability. They are separate from `compute`, because they
     * always depend on stock levels, and few callers need them. See `computeVariantFacets` for `names`.
     */
    computeForVariants(query: ProductQuery, names: readonly string[] = []): VariantFacets {
      columns.refresh()
      const version = columns.soldOut.versions[narrowsVariants(query) ? 'variants' : 'products']
      return getCached(query, [version, names], () =>
        computeVariantFacets(columns, query, ranking.filter(query), names),
      )
    },

    /** Returns the most used options or attributes of all products, each with its most used values. */
    listUsed(kind: 'options' | 'attributes'): OptionFacet[] {
      columns.refresh()
      return listUsed(columns, kind)
    },

    isNameUsed(name: string): boolean {
      columns.refresh()
      return isNameUsed(columns, name)
    },

    /** Returns the categories of active products, sorted by name. */
    categories(): FacetCount[] {
      columns.refresh()
      const { categories, category } = columns
      const misses = computeFilterMisses(columns, { status: 'active' }, null)
      const counts = countValues(categories, category, { misses, ids: selectFound(misses) }, 0)
      mergeSpellings(categories, counts)
      return categories.texts
        .map((name, code) => ({ name, count: counts[code] ?? 0 }))
        .filter(({ name, count }) => name !== '' && count > 0)
        .sort((a, b) => (a.name < b.name ? -1 : 1))
    },
  }
}

function countValues(
  { texts }: StringPool,
  column: Int32Array,
  { misses, ids }: Found,
  ownBit: number,
): Int32Array {
  const counts = new Int32Array(texts.length)
  for (let at = 0; at < ids.length; at += 1)
    if ((misses[ids[at]!]! & ~ownBit) === 0) counts[column[ids[at]!]!]! += 1
  return counts
}

function countTags({ tags, tagNames }: ProductColumns, { misses, ids }: Found): Int32Array {
  const counts = new Int32Array(tagNames.texts.length)
  const { starts, ends, values } = tags
  const others = ~filterBits.tag
  for (let index = 0; index < ids.length; index += 1) {
    const id = ids[index]!
    if ((misses[id]! & others) !== 0) continue
    for (let at = starts[id]!, end = ends[id]!; at < end; at += 1) counts[values[at]! | 0]! += 1
  }
  return counts
}

/**
 * Merges the counts of names that differ only in case, such as "Acme" and "ACME". The most frequent spelling
 * gets the total. Ties go by name, so that all nodes agree.
 */
function mergeSpellings({ texts, spellings }: StringPool, counts: Int32Array): void {
  for (const codes of spellings.values()) {
    const [best] = codes.toSorted((a, b) => counts[b]! - counts[a]! || compareTexts(texts[a]!, texts[b]!))
    const total = sumBy(codes, (code) => counts[code]!)
    for (const code of codes) counts[code] = code === best ? total : 0
  }
}

/**
 * Returns a facet's most frequent values (ties by name), plus the value that the query selects. Skips empty
 * ones.
 */
function listFacetValues(pool: StringPool, counts: Int32Array, chosen: string | undefined): FacetCount[] {
  const { texts } = pool
  mergeSpellings(pool, counts)
  const best = new TopK(namesMax, (a, b) => counts[b]! - counts[a]! || compareTexts(texts[a]!, texts[b]!))
  for (let code = 0; code < counts.length; code += 1)
    if (counts[code]! > 0 && texts[code] !== '') best.add(code)
  const chosenCodes = chosen === undefined ? [] : pool.find(chosen)
  const top = best
    .toArray()
    .map((code) => ({ name: chosenCodes.includes(code) ? chosen! : texts[code]!, count: counts[code]! }))
  if (chosen === undefined || chosen === '' || top.some(({ name }) => name === chosen)) return top
  return [...top, { name: chosen, count: Math.max(0, ...chosenCodes.map((code) => counts[code]!)) }]
}

/** Rounds to 1, 1.5, 2, 2.5 … 9.5 times a power of ten. */
function roundPrice(amount: number): number {
  const step = Math.max(1, 10 ** Math.floor(Math.log10(Math.max(1, amount))) / 2)
  return Math.round(amount / step) * step
}

/**
 * Splits the prices into bands with rounded bounds, so that about as many products have their lowest price in
 * each.
 */
function computePriceFacet(
  columns: ProductColumns,
  found: Found,
  query: ProductQuery,
): ProductFacets['price'] {
  const ids = selectIds(columns.orders.price.ids, found.misses, filterBits.price)
  if (ids.length === 0) return null
  const isFiltered = filtersVariants(query)
  const prices = isFiltered ? selectPrices(columns, ids, query) : columns.variants.getPrices(query.addedTax)
  // `ids` are sorted by their lowest entered price, which gives the quantiles unless other prices count.
  const sample = isFiltered || query.addedTax ? sampleLowestPrices(prices, ids) : null
  // A shop with gift cards converts through `addedTax`, and its queries have no `currency`.
  const convert = (price: number): number => priceVariant({ price, isGiftCard: false }, query)
  const getQuantile = (band: number): number => {
    const at = Math.floor(((sample ?? ids).length * band) / bandsMax)
    return convert(sample === null ? columns.price[ids[at]!]! : sample[at]!)
  }
  const starts = Array.from({ length: bandsMax }, (_, band) =>
    band === 0 ? 0 : Math.max(getQuantile(0), roundPrice(getQuantile(band))),
  )
  const entered = Float64Array.from(starts, (start) => findLowestPrice(start, query))
  const { counts, ...range } = countBands(prices, found, entered)
  const min = convert(range.min)
  const max = convert(range.max)
  const bands = starts.map((minPrice, band): PriceBand => {
    const count = counts.reduce((sum, one, bits) => ((bits >> band) % 2 === 1 ? sum + one : sum), 0)
    return {
      minPrice: Math.max(min, minPrice),
      maxPrice: Math.min(max, (starts[band + 1] ?? Infinity) - 1),
      count,
    }
  })
  return { min, max, bands: bands.filter(({ count }) => count > 0) }
}

type Prices = Pick<ListColumn, 'starts' | 'ends' | 'values'>

/** Returns the lowest prices of evenly spaced products among `ids`, in ascending order. */
function sampleLowestPrices({ starts, ends, values }: Prices, ids: Int32Array): Float64Array {
  const length = Math.min(ids.length, sampledProductsMax)
  return Float64Array.from({ length }, (_, at) => {
    const id = ids[Math.floor((ids.length * at) / length)]!
    return Math.min(...values.subarray(starts[id], ends[id]))
  }).sort()
}

/**
 * Returns a copy of the price column that has, for each product in `ids`, only the prices of variants that
 * pass the non-price filters. Each such product has at least one passing variant. To keep the column's
 * layout, the prices of failing variants are overwritten with the price of a passing variant.
 */
function selectPrices(columns: ProductColumns, ids: Int32Array, query: ProductQuery): Prices {
  const { records } = columns.variants
  const prices = columns.variants.getPrices(query.addedTax)
  const filter = new VariantFilter(columns, query)
  const misses = new Int32Array(variantsMax)
  const values = prices.values.slice()
  for (let index = 0; index < ids.length; index += 1) {
    const id = ids[index]!
    if (prices.getLength(id) === 1) continue
    const start = records.starts[id]!
    const firstPrice = prices.starts[id]!
    let isFirst = true
    for (let position = filter.test(id, misses) - 1; position >= 0; position -= 1) {
      if (misses[position]! > variantBits.price) continue
      const at = firstPrice + records.values[start + 1 + position * records.values[start]!]!
      if (isFirst) values.fill(prices.values[at]!, firstPrice, prices.ends[id])
      values[at] = prices.values[at]!
      isFirst = false
    }
  }
  return { starts: prices.starts, ends: prices.ends, values }
}

/**
 * Counts the products by the price bands that their variants fall into. `counts` is indexed by a bit mask of
 * bands: `counts[0b101]` is the number of products with prices in exactly the first and the third band. Also
 * returns the lowest and the highest price.
 */
function countBands({ starts, ends, values }: Prices, { misses, ids }: Found, bandStarts: Float64Array) {
  const counts = new Int32Array(1 << bandsMax)
  const second = bandStarts[1]!
  const third = bandStarts[2]!
  const fourth = bandStarts[3]!
  const fifth = bandStarts[4]!
  let min = Infinity
  let max = 0
  const others = ~filterBits.price
  for (let index = 0; index < ids.length; index += 1) {
    const id = ids[index]!
    if ((misses[id]! & others) !== 0) continue
    let bits = 0
    for (let at = starts[id]!, end = ends[id]!; at < end; at += 1) {
      const price = values[at]!
      if (price < min) min = price
      if (price > max) max = price
      bits |= 1 << (+(price >= second) + +(price >= third) + +(price >= fourth) + +(price >= fifth))
    }
    counts[bits]! += 1
  }
  return { counts, min, max }
}
