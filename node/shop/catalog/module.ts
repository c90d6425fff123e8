import { defineModule } from '../../core/module.ts'
import { currencyModule } from '../currency/module.ts'
import { settingsModule } from '../settings/module.ts'
import { CatalogService } from './catalog.ts'
import { changeCatalog } from './commands.ts'
import { HistoryTable } from './history-table.ts'
import { ImportFinder } from './import-finder.ts'
import {
  catalogDigestRpc,
  catalogPullRpc,
  catalogTopic,
  importJobsRpc,
  importPreviewedRpc,
} from './messages.ts'
import { ProductTable } from './products-table.ts'
import { CatalogReplicator } from './replicator.ts'
import { ProductColumns } from './search/columns.ts'
import { ProductFacetCounts } from './search/facets.ts'
import { ProductLists } from './search/lists.ts'
import { ProductRanking } from './search/ranking.ts'

/** Products and search. The primary broadcasts each catalog version to every node. */
export const catalogModule = defineModule({
  name: 'catalog',
  needs: [currencyModule, settingsModule],
  rpcs: [catalogDigestRpc, catalogPullRpc, importJobsRpc, importPreviewedRpc],
  topics: [catalogTopic],
  commands: [changeCatalog],
  tables: {
    // The generic scrubber skips `products`, because `CatalogScrubber` checks them against the catalog digest.
    products: { scope: 'every-node', catalog: 'source', scrub: false },
    variants: { scope: 'every-node', catalog: 'derived' },
    product_search: { scope: 'every-node', catalog: 'derived' },
    catalog_history: 'voters',
  },
  meta: {},
  rows: ({ connection }) => {
    const products = new ProductTable(connection)
    const columns = new ProductColumns(connection, products)
    const ranking = new ProductRanking(connection, columns)
    const lists = new ProductLists(columns, ranking)
    const facets = new ProductFacetCounts(columns, ranking)
    return { products, history: new HistoryTable(connection), ranking, lists, facets }
  },
  digest: null,
  counters: {
    catalog_broadcasts_total: 'Catalog versions that this node broadcast.',
    catalog_versions_applied_total: 'Catalog versions applied, from the log or a broadcast.',
    catalog_pulls_total: 'Times that this node pulled missing catalog versions.',
    catalog_divergences_total: 'Catalog digest mismatches.',
    catalog_repairs_total: 'Times that this node replaced its diverged catalog with a snapshot.',
    catalog_alarms_total:
      'Times that the catalog diverged again after a repair. An operator must investigate.',
  },
  create: (core, { currency, settings }) => {
    const catalogReplicator = new CatalogReplicator(core)
    const catalog = new CatalogService({
      ...core,
      settings,
      replicator: catalogReplicator,
      currency: currency.get,
    })
    const { scrubber } = catalogReplicator
    core.catalogHooks.attach({
      waitForVersion: (version) => catalog.waitForVersion(version),
      problem: () => scrubber.problem(),
      reportCorruption: (reason) => scrubber.markDamaged(reason),
    })
    return { catalogReplicator, catalog, imports: new ImportFinder(core) }
  },
})
