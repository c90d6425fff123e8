import type { Connection } from '#node/core/sqlite/connection.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { variantsMax, type Variant } from '#node/shop/catalog/variant.ts'
import type { Translate } from '#util/text-contexts.ts'
import type { ProductColumns } from './columns.ts'
import { computeFilterMisses, filtersKey } from './filters.ts'
import type { TextIndex } from './index/text-index.ts'
import { createVariantMatcher, type VariantMatcher } from './matched-variant.ts'
import type { ProductPage, ProductQuery } from './product-query.ts'
import { ResultCache } from './result-cache.ts'
import type { Synonyms } from './synonyms.ts'
import { TextSearch, type Ranking } from './text-search.ts'
import { Thesaurus } from './thesaurus.ts'
import { VariantFilter, narrowsVariants } from './variant-filter.ts'

/** Maximum search results cached until the catalog changes. Each takes two bytes per product. */
const rankingsMax = 32

/** Creates the cache of search results. */
export function createRankingCache(): ResultCache<Ranking> {
  return new ResultCache(({ scores }) => scores.byteLength, rankingsMax)
}

/** Sorts the cheapest variants first, and of those the ones with an image. */
function compareOffers(a: Variant, b: Variant): number {
  return a.price.amount - b.price.amount || Number(a.image === null) - Number(b.image === null)
}

/** Runs and caches searches. */
export class ProductRanking {
  readonly #connection: Connection
  readonly #columns: ProductColumns
  readonly #index: TextIndex
  readonly #translate: Translate
  readonly #rankings: ResultCache<Ranking>
  /**
   * Caches the latest result of `filter`, because a page's product list and its facets need the same result.
   */
  #filtered: { readonly key: string; readonly misses: Uint8Array } = { key: '', misses: new Uint8Array(0) }
  #synonyms: Synonyms = []
  #thesaurus: Thesaurus | null = null

  constructor(
    connection: Connection,
    columns: ProductColumns,
    index: TextIndex,
    rankings: ResultCache<Ranking>,
    translate: Translate = (text) => text,
  ) {
    this.#translate = translate
    this.#connection = connection
    this.#columns = columns
    this.#index = index
    this.#rankings = rankings
  }

  /** Replaces the synonyms. The caller must call `ProductTable.invalidate` to discard cached results. */
  setSynonyms(synonyms: Synonyms): void {
    if (synonyms !== this.#synonyms) this.#thesaurus = null
    this.#synonyms = synonyms
  }

  /**
   * Returns the cache key of a query's search text. It is valid only until the columns' `changeCount`
   * changes.
   */
  getKey({ q, nearest = false }: Pick<ProductQuery, 'q' | 'nearest'>): string {
    const typed = q?.trim() ?? ''
    if (typed === '') return ''
    this.#index.refresh(nearest)
    return `${this.#index.version} ${this.#index.isOverdue} ${nearest} ${typed}`
  }

  /** Returns the matches, or null for a blank query. The caller must refresh the columns first. */
  search({ q, nearest = false }: Pick<ProductQuery, 'q' | 'nearest'>): Ranking | null {
    const typed = q?.trim() ?? ''
    if (typed === '') return null
    const key = this.getKey({ q: typed, nearest })
    return this.#rankings.get(this.#columns, key, () => this.#rank(typed, nearest))
  }

  /**
   * Returns the filters, including the search, that each product fails. The caller must refresh the columns
   * first.
   */
  filter(query: ProductQuery): Uint8Array {
    const key = JSON.stringify([
      this.#columns.changeCount,
      this.getKey(query),
      filtersKey(this.#columns, query),
    ])
    if (key !== this.#filtered.key)
      this.#filtered = {
        key,
        misses: computeFilterMisses(this.#columns, query, this.search(query)?.scores ?? null),
      }
    return this.#filtered.misses
  }

  /** Returns the variants that match a query among a page of products, given as row ids and JSON. */
  matchVariants(
    query: ProductQuery,
    ids: readonly number[],
    texts: readonly string[],
  ): ProductPage['matchingVariants'] {
    const findMatcher = this.#createMatcherFinder(query)
    const filter = narrowsVariants(query) ? new VariantFilter(this.#columns, query) : null
    const misses = new Int32Array(filter === null ? 0 : variantsMax)
    const entries = ids.flatMap((id, at) => {
      const matcher = findMatcher(id)
      const namesOption = filter?.namesOption(id) === true
      const isNarrowed = misses.subarray(0, filter?.test(id, misses)).some((bits) => bits !== 0)
      if (matcher === null && !isNarrowed && !namesOption) return []
      const { handle, variants } = JSON.parse(texts[at]!) as Product
      const passing = isNarrowed ? variants.filter((_, position) => misses[position] === 0) : variants
      const matching = matcher?.select(handle, passing) ?? passing
      if (matching.length === variants.length && !namesOption) return []
      return [[handle, matching.toSorted(compareOffers).map(({ id }) => id)] as const]
    })
    return Object.fromEntries(entries)
  }

  /**
   * Returns a function that gives a product's lowest price among the variants that match the query. It reads
   * only the in-memory columns, which have no SKUs, so it ignores whether the search text matches a variant's
   * SKU or barcode.
   */
  createPriceFinder(query: ProductQuery): (id: number) => number {
    const { price, variants } = this.#columns
    const { records, pool } = variants
    const prices = variants.getPrices(query.addedTax)
    const findMatcher = this.#createMatcherFinder(query)
    const isFiltered = narrowsVariants(query)
    const filter = new VariantFilter(this.#columns, query)
    const misses = new Int32Array(variantsMax)
    return (id) => {
      const matcher = findMatcher(id)
      let lowest = query.addedTax ? Math.min(...prices.get(id)) : price[id]!
      if (prices.getLength(id) === 1 || (matcher === null && !isFiltered)) return lowest
      const count = filter.test(id, misses)
      const length = records.values[records.starts[id]!]!
      let highestWeight = -1
      for (let position = 0, at = records.starts[id]! + 1; position < count; position += 1, at += length) {
        if (misses[position] !== 0) continue
        const weight = matcher?.weighRecord(pool, records.values, at + 1, at + length) ?? 0
        const amount = prices.values[prices.starts[id]! + records.values[at]!]!
        if (weight < highestWeight || (weight === highestWeight && amount >= lowest)) continue
        highestWeight = weight
        lowest = amount
      }
      return lowest
    }
  }

  /**
   * Returns a function that gives the `VariantMatcher` for a product, or null if the search matched none of
   * the product's option values or codes.
   */
  #createMatcherFinder(query: ProductQuery): (id: number) => VariantMatcher | null {
    const ranking = this.search(query)
    if (ranking === null) return () => null
    const matcher = createVariantMatcher(ranking, this.#index.dictionary, this.#translate)
    return (id) => (ranking.scores[id]! % 2 === 1 ? matcher : null)
  }

  #rank(typed: string, allowsNearMatches: boolean): Ranking {
    const { language } = this.#index.dictionary
    if (this.#thesaurus?.language !== language) this.#thesaurus = new Thesaurus(this.#synonyms, language)
    const handleIds = this.#connection.numbers(
      'SELECT id FROM products WHERE handle = ?',
      typed.toLowerCase(),
    )
    const sources = { columns: this.#columns, index: this.#index, thesaurus: this.#thesaurus, handleIds }
    const search = new TextSearch(sources, typed)
    if (!this.#index.isOverdue) return search.rank(allowsNearMatches)
    // The index is incomplete, so search without spelling correction. A correctly spelled word would
    // otherwise be "corrected" just because it is not indexed yet.
    const ranking = search.rank(false)
    ranking.scores.fill(0, this.#index.checkedEnd)
    return { ...ranking, nearest: { q: typed, fits: 'partial' } }
  }
}
