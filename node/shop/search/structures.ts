/** Builds the in-memory structures that are derived from the `products` table, for one language. */

import type { Connection } from '#node/core/sqlite/connection.ts'
import type { AvailabilityTable } from '#node/shop/stock/availability-table.ts'
import { ProductColumns } from './columns.ts'
import { ProductFacetCounts } from './facets.ts'
import { TextIndex } from './index/text-index.ts'
import { ProductLists } from './lists.ts'
import { ProductRanking } from './ranking.ts'
import type { ProductSource } from './source.ts'

/** The structures for lists, facets and searches in one language. */
export type SearchStructures = ReturnType<typeof createStructures>

/** Creates empty structures, which load the products of `source` when they are first used. */
export function createStructures(
  connection: Connection,
  source: ProductSource,
  availability: AvailabilityTable,
) {
  const productColumns = new ProductColumns(connection, source, availability)
  const textIndex = new TextIndex(connection, source)
  const ranking = new ProductRanking(connection, productColumns, textIndex, source.translate)
  const lists = new ProductLists(productColumns, ranking)
  return {
    productColumns,
    textIndex,
    ranking,
    lists,
    facets: new ProductFacetCounts(productColumns, ranking),
  }
}
