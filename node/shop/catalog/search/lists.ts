import { decodeCursor, encodeCursor } from '../../../core/sqlite/cursor.ts'
import type { SearchFallback, ProductPage, ProductQuery, ProductSort } from '../queries.ts'
import type { ProductColumns } from './columns.ts'
import { filtersKey, computeFilterMisses } from './filters.ts'
import type { ProductRanking } from './ranking.ts'
import type { SortedIndex } from './sorting.ts'

/** Capacity of the list cache. */
const cacheSizeBytesMax = 8 * 1024 * 1024
/** Estimated overhead of a cache entry, so that empty results count toward the capacity. */
const emptyListSizeBytes = 1_000

const sorts = {
  title: { key: 'title', isDescending: false },
  price: { key: 'price', isDescending: false },
  '-price': { key: 'price', isDescending: true },
  newest: { key: 'created', isDescending: true },
} as const satisfies { readonly [S in Exclude<ProductSort, 'relevance'>]: object }

/** All results of a query, sorted by `order`. */
type List = {
  readonly ids: Int32Array
  readonly order: SortedIndex<string> | SortedIndex<number>
  readonly nearest: SearchFallback | null
}

/** Lists and searches products. Keyset pagination keeps pages stable while the catalog changes. */
export class ProductLists {
  readonly #columns: ProductColumns
  readonly #ranking: ProductRanking
  /** Caches each query's full result for requests of its later pages, until the catalog changes. */
  readonly #lists = new Map<string, List>()
  #cacheSizeBytes = 0
  #generation = -1

  constructor(columns: ProductColumns, ranking: ProductRanking) {
    this.#columns = columns
    this.#ranking = ranking
  }

  /** Loads the next batch of products into memory. Returns false when none are left to load. */
  prepare(): boolean {
    return this.#columns.prepare()
  }

  /** Returns a page of products. @throws SoukError `invalid-request` for a cursor from another list. */
  page(query: ProductQuery): ProductPage {
    const isSearch = query.q !== undefined && query.q.trim() !== ''
    // Relevance is undefined without a search text.
    const sort = query.sort === 'relevance' && !isSearch ? 'title' : query.sort
    const name = `${isSearch ? 'search' : 'list'}:${sort}`
    const keyType = sort === 'title' ? 'string' : 'number'
    const after = query.cursor === undefined ? null : decodeCursor(name, keyType, query.cursor)
    const { ids, order, nearest } = this.#list(query, sort)
    const isDescending = sort !== 'relevance' && sorts[sort].isDescending
    const found = order.page(ids, after, query.limit + 1, isDescending)
    const shown = found.slice(0, query.limit)
    const last = shown.at(-1)
    return {
      items: this.#columns.getTexts(shown),
      total: ids.length,
      next:
        last === undefined || found.length === shown.length
          ? null
          : encodeCursor(name, order.getPosition(last)),
      nearest,
    }
  }

  /** Returns up to `count` handles of active products in title order, starting at offset `first`. */
  handles(first: number, count: number): string[] {
    const { ids, order } = this.#list({ status: 'active', sort: 'title', limit: 1 }, 'title')
    return Array.from(ids.subarray(first, first + count), (id) => order.getPosition(id).id)
  }

  #list(query: ProductQuery, sort: ProductSort): List {
    this.#columns.refresh()
    if (this.#generation !== this.#columns.generation || this.#cacheSizeBytes > cacheSizeBytesMax) {
      this.#lists.clear()
      this.#cacheSizeBytes = 0
      this.#generation = this.#columns.generation
    }
    const order = sort === 'relevance' ? 'relevance' : sorts[sort].key
    const key = JSON.stringify([order, query.q ?? '', query.nearest, filtersKey(query)])
    const known = this.#lists.get(key)
    if (known !== undefined) return known
    const list = this.#find(query, order)
    this.#lists.set(key, list)
    this.#cacheSizeBytes += emptyListSizeBytes + key.length + list.ids.byteLength
    return list
  }

  #find(query: ProductQuery, by: 'relevance' | keyof ProductColumns['orders']): List {
    const ranking = this.#ranking.search(query)
    const { title } = this.#columns.orders
    const order = by === 'relevance' ? (ranking?.order ?? title) : this.#columns.orders[by]
    const misses = computeFilterMisses(this.#columns, query)
    const ids = new Int32Array(order.ids.length)
    let count = 0
    for (const id of order.ids) if (misses[id] === 0 && ranking?.scores[id] !== 0) ids[count++] = id
    return { ids: ids.slice(0, count), order, nearest: ranking?.nearest ?? null }
  }
}
