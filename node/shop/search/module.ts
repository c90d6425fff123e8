import { defineModule } from '#node/core/module.ts'
import { catalogModule } from '#node/shop/catalog/module.ts'
import { settingsModule } from '#node/shop/settings/module.ts'
import { stockModule } from '#node/shop/stock/module.ts'
import type { CacheStorage } from './cache/file.ts'
import { ProductColumns } from './columns.ts'
import { ProductFacetCounts } from './facets.ts'
import { TextIndex } from './index/text-index.ts'
import { ProductLists } from './lists.ts'
import { ProductRanking } from './ranking.ts'
import { type SearchRows, SearchService } from './search.ts'

/** Product lists, facets and full-text search, from each node's memory. */
export const searchModule = defineModule({
  name: 'search',
  needs: [settingsModule, catalogModule, stockModule],
  rows: ({ connection }, { products, availability }): SearchRows => {
    const columns = new ProductColumns(connection, products, availability)
    const textIndex = new TextIndex(connection, products)
    const ranking = new ProductRanking(connection, columns, textIndex)
    const lists = new ProductLists(columns, ranking)
    return {
      productColumns: columns,
      textIndex,
      ranking,
      lists,
      facets: new ProductFacetCounts(columns, ranking),
    }
  },
  create: (core, { settings }, { cacheStorage }: { readonly cacheStorage: CacheStorage }) => ({
    search: new SearchService(core, settings, cacheStorage),
  }),
})
