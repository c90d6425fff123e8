import { decodeCursor, encodeCursor, type CursorPosition } from '#node/core/sqlite/cursor.ts'
import { isFurther } from '#node/shop/currency/conversion.ts'
import { pageLengthMax } from '#util/batches.ts'
import type { ProductColumns } from './columns.ts'
import { filtersKey, selectIds } from './filters.ts'
import type { ProductPage, ProductQuery, ProductScope, ProductSort } from './product-query.ts'
import type { ProductRanking } from './ranking.ts'
import { findRelated, type RelatedQuery } from './related.ts'
import { ResultCache } from './result-cache.ts'
import { TopK, compareTexts } from './sorting.ts'
import { narrowsVariants } from './variant-filter.ts'

type ListCache = ResultCache<Int32Array>

/** Creates the cache of each query's full result, which serves the requests for the query's later pages. */
export function createListCache(): ListCache {
  return new ResultCache((ids) => ids.byteLength)
}

/**
 * The sorted index and the direction that each sort order uses. Relevance and manual order have no index:
 * their results are selected from a list in handle order, so that handles break ties.
 */
const sorts = {
  relevance: { key: 'handle', isDescending: false },
  manual: { key: 'handle', isDescending: false },
  title: { key: 'title', isDescending: false },
  price: { key: 'price', isDescending: false },
  '-price': { key: 'price', isDescending: true },
  newest: { key: 'created', isDescending: true },
} as const satisfies { readonly [S in ProductSort]: object }

/**
 * A multiplier above the length of any title key, so that the score always outweighs the title's length in a
 * sort key.
 */
const titleSpan = 128

/** Returns the sort key of a match: the best score first, and then the shortest title. */
function toRelevanceKey({ titleLength }: ProductColumns, scores: Uint16Array, id: number): number {
  return titleLength[id]! - (scores[id]! >> 1) * titleSpan
}

/**
 * Returns the function that gives a product's sort key, for the orders that have no index. Otherwise returns
 * null.
 */
function findSortKey(
  columns: ProductColumns,
  sort: ProductSort,
  scope: ProductScope | undefined,
  scores: Uint16Array | undefined,
): ((id: number) => number) | null {
  if (sort === 'relevance' && scores !== undefined) return (id) => toRelevanceKey(columns, scores, id)
  if (sort !== 'manual' || scope === undefined || !('handles' in scope)) return null
  const positions = new Map(scope.handles.map((handle, position) => [handle, position]))
  return (id) => positions.get(columns.getHandle(id)) ?? 0
}

/**
 * Returns the first `limit` of `ids`, sorted by `getKey`, that come after the cursor position. `ids` must be
 * in handle order, which breaks ties.
 *
 * `getBound` is an optional shortcut. It is cheaper than `getKey`, and returns the best key that the product
 * could have, so products that can't make the page are skipped.
 */
function selectFirst(
  columns: ProductColumns,
  getKey: (id: number) => number,
  ids: Int32Array,
  after: CursorPosition | null,
  limit: number,
  isDescending: boolean,
  getBound: ((id: number) => number) | null,
): number[] {
  const sign = isDescending ? -1 : 1
  const keys = new Float64Array(ids.length)
  const best = new TopK(limit, (a, b) => sign * (keys[a]! - keys[b]! || a - b))
  const afterKey = after === null ? -sign * Infinity : Number(after.key)
  for (let step = 0; step < ids.length; step += 1) {
    // Visit the products in the direction of the sort order. A product with an equal key then never displaces
    // one that was already selected.
    const at = isDescending ? ids.length - 1 - step : step
    const { threshold } = best
    if (getBound !== null && threshold !== null && sign * (getBound(ids[at]!) - keys[threshold]!) > 0)
      continue
    keys[at] = getKey(ids[at]!)
    const order = keys[at]! - afterKey || compareTexts(columns.getHandle(ids[at]!), after!.id)
    if (sign * order > 0) best.add(at)
  }
  return best.toArray().map((at) => ids[at]!)
}

/** Lists and searches products. Keyset pagination keeps pages stable while the catalog changes. */
export function createProductLists(columns: ProductColumns, ranking: ProductRanking, cache: ListCache) {
  /** Returns all results of a query, in the order of an index. */
  function list(query: ProductQuery, order: keyof ProductColumns['orders']): Int32Array {
    columns.refresh()
    const key = JSON.stringify([order, ranking.getKey(query), filtersKey(columns, query)])
    return cache.get(columns, key, () => selectIds(columns.orders[order].ids, ranking.filter(query)).slice())
  }

  return {
    /** Loads the next batch of products into memory. Returns false when none are left to load. */
    prepare: (isTimeUp?: () => boolean): boolean => columns.prepare(isTimeUp),

    /**
     * Returns a page of products.
     * @throws SoukError `invalid-request` for a cursor from another list.
     */
    page(query: ProductQuery): ProductPage {
      const isSearch = query.q !== undefined && query.q.trim() !== ''
      // Sort by title if relevance is requested without a search text, because there are no scores then.
      const sort = query.sort === 'relevance' && !isSearch ? 'title' : query.sort
      const name = `${isSearch ? 'search' : 'list'}:${sort}`
      const keyType = sort === 'title' ? 'string' : 'number'
      const after = query.cursor === undefined ? null : decodeCursor(name, keyType, query.cursor)
      const { key, isDescending } = sorts[sort]
      // The price index can't be used if only some variants match, because it sorts by each product's
      // cheapest variant, which may not be among them. The lowest matching price is then computed per
      // product. So is the price with an added tax, because the index has the entered prices.
      const isByMatchingPrice =
        key === 'price' && (isSearch || narrowsVariants(query) || query.addedTax !== undefined)
      const ids = list(query, isByMatchingPrice ? 'handle' : key)
      const ranked = ranking.search(query)
      const getKey = isByMatchingPrice
        ? ranking.createPriceFinder(query)
        : findSortKey(columns, sort, query.scope, ranked?.scores)
      const getBound = (id: number): number =>
        isDescending ? columns.variants.getPrices(query.addedTax).getMax(id) : columns.price[id]!
      const order = columns.orders[key]
      const found =
        getKey === null
          ? order.page(ids, after, query.limit + 1, isDescending)
          : selectFirst(
              columns,
              getKey,
              ids,
              after,
              query.limit + 1,
              isDescending,
              // An entered price is no lower bound of a converted one.
              isByMatchingPrice && !isFurther(query.addedTax?.currency) ? getBound : null,
            )
      const getPosition = (id: number): CursorPosition =>
        getKey === null ? order.getPosition(id) : { key: getKey(id), id: columns.getHandle(id) }
      const items = columns.getTexts(found.slice(0, query.limit), pageLengthMax)
      const shown = found.slice(0, items.length)
      const last = shown.at(-1)
      return {
        items,
        total: ids.length,
        next:
          last === undefined || found.length === shown.length ? null : encodeCursor(name, getPosition(last)),
        nearest: ranked?.nearest ?? null,
        matchingVariants: ranking.matchVariants(query, shown, items),
      }
    },

    /** Returns up to `count` handles of active products in title order, starting at offset `first`. */
    handles(first: number, count: number): string[] {
      const ids = list({ status: 'active', sort: 'title', limit: 1 }, 'title')
      return Array.from(ids.subarray(first, first + count), (id) => columns.getHandle(id))
    },

    /**
     * Returns the handles of related products. It uses the columns as they are, without loading pending
     * changes.
     */
    related: (product: RelatedQuery): string[] => findRelated(columns, product),

    /** A value that changes whenever loading rows may have changed a result of `related`. */
    get relatedVersion(): string {
      const { changeCount, isConsistent, soldOut } = columns
      return `${changeCount} ${isConsistent} ${soldOut.versions.products}`
    },
  }
}

/** The object that `createProductLists` returns. */
export type ProductLists = ReturnType<typeof createProductLists>
