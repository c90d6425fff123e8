/** Builds the in-memory structures that are derived from the `products` table. */

import type { Connection } from '#node/core/sqlite/connection.ts'
import type { AvailabilityTable } from '#node/shop/stock/availability-table.ts'
import { createTextCache, ProductColumns } from './columns.ts'
import { createFacetCache, createProductFacetCounts } from './facets.ts'
import { TextIndex } from './index/text-index.ts'
import { createListCache, createProductLists } from './lists.ts'
import { createRankingCache, ProductRanking } from './ranking.ts'
import type { ProductSource } from './source.ts'

/** The structures for lists, facets and searches in one language. */
export type SearchStructures = ReturnType<ReturnType<typeof createStructuresFactory>>

/**
 * Returns a function that creates the empty structures of one language. They load the products of `source`
 * when they are first used. The structures of all languages share their caches, so a language adds only its
 * columns and its index to a node's memory.
 */
export function createStructuresFactory(connection: Connection, availability: AvailabilityTable) {
  const caches = {
    texts: createTextCache(),
    rankings: createRankingCache(),
    lists: createListCache(),
    facets: createFacetCache(),
  }
  let count = 0
  return (source: ProductSource) => {
    const productColumns = new ProductColumns((count += 1), connection, source, availability, caches.texts)
    const textIndex = new TextIndex(connection, source)
    const ranking = new ProductRanking(
      connection,
      productColumns,
      textIndex,
      caches.rankings,
      source.translate,
    )
    return {
      productColumns,
      textIndex,
      ranking,
      lists: createProductLists(productColumns, ranking, caches.lists),
      facets: createProductFacetCounts(productColumns, ranking, caches.facets),
    }
  }
}
