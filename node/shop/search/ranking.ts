import type { Connection } from '../../core/sqlite/connection.ts'
import { LruMap } from '../../util/lru.ts'
import type { Product } from '../catalog/product.ts'
import { variantsMax, type Variant } from '../catalog/variant.ts'
import type { ProductColumns } from './columns.ts'
import { computeFilterMisses, filtersKey } from './filters.ts'
import type { TextIndex } from './index/text-index.ts'
import { VariantMatcher } from './matched-variant.ts'
import type { ProductPage, ProductQuery } from './product-query.ts'
import type { Synonyms } from './synonyms.ts'
import { TextSearch, type Ranking } from './text-search.ts'
import { Thesaurus } from './thesaurus.ts'
import { VariantFilter } from './variant-filter.ts'

/** Maximum search results cached until the catalog changes. Each takes two bytes per product. */
const rankingsMax = 32

/** Runs and caches searches. */
export class ProductRanking {
  readonly #connection: Connection
  readonly #columns: ProductColumns
  readonly #index: TextIndex
  readonly #rankings = new LruMap<string, Ranking>(rankingsMax)
  #generation = -1
  /** The latest result of `filter`, because the list and the facets of a page need the same. */
  #filtered: { readonly key: string; readonly misses: Uint8Array } = { key: '', misses: new Uint8Array(0) }
  #synonyms: Synonyms = []
  #thesaurus: Thesaurus | null = null

  constructor(connection: Connection, columns: ProductColumns, index: TextIndex) {
    this.#connection = connection
    this.#columns = columns
    this.#index = index
  }

  /** Replaces the synonyms. The caller must increment the product generation to invalidate cached results. */
  setSynonyms(synonyms: Synonyms): void {
    if (synonyms !== this.#synonyms) this.#thesaurus = null
    this.#synonyms = synonyms
  }

  /** Returns the cache key of a query's search, which holds for one generation of the columns. */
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
    if (this.#generation !== this.#columns.generation) {
      this.#rankings.clear()
      this.#generation = this.#columns.generation
    }
    const key = this.getKey({ q: typed, nearest })
    const ranking = this.#rankings.get(key) ?? this.#rank(typed, nearest)
    this.#rankings.set(key, ranking)
    return ranking
  }

  /**
   * Returns the filters, including the search, that each product fails. The caller must refresh the columns
   * first.
   */
  filter(query: ProductQuery): Uint8Array {
    const key = JSON.stringify([
      this.#columns.generation,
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

  /**
   * Returns the variants that a search or an option filter names among a page of products, given as row ids
   * and JSON.
   */
  matchVariants(
    query: ProductQuery,
    ids: readonly number[],
    texts: readonly string[],
  ): ProductPage['matchedVariants'] {
    const ranking = this.search(query)
    const matcher = ranking && new VariantMatcher(ranking, this.#index.dictionary)
    const listPassing = query.options?.length ? this.#createVariantSelector(query) : null
    const entries = ids.flatMap((id, at) => {
      const isNamed = ranking !== null && ranking.scores[id]! % 2 === 1
      if (!isNamed && listPassing === null) return []
      const product = JSON.parse(texts[at]!) as Product
      const variants = listPassing?.(id, product) ?? product.variants
      const named = isNamed ? matcher!.find({ ...product, variants }, query) : null
      const variant = named ?? (listPassing && variants[0]?.id)
      return variant ? [[product.handle, variant] as const] : []
    })
    return Object.fromEntries(entries)
  }

  /** Returns a function that lists a product's variants that pass the filters, the available ones first. */
  #createVariantSelector(query: ProductQuery): (id: number, product: Product) => Variant[] {
    const filter = new VariantFilter(this.#columns, query)
    const misses = new Int32Array(variantsMax)
    return (id, { variants }) => {
      filter.test(id, misses)
      const soldOut = new Set(this.#columns.soldOut.positions.get(id))
      const passing = [...variants.keys()].filter((at) => misses[at] === 0)
      return passing.sort((a, b) => +soldOut.has(a) - +soldOut.has(b)).map((at) => variants[at]!)
    }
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
    // A word that is not indexed yet must not be corrected.
    const ranking = search.rank(false)
    ranking.scores.fill(0, this.#index.checkedEnd)
    return { ...ranking, nearest: { q: typed, fits: 'partial' } }
  }
}
