import { defineModule } from '../../core/module.ts'
import { initialCurrency } from '../../util/currencies.ts'
import { settingsModule } from '../settings/module.ts'
import { CatalogService } from './catalog.ts'
import { HistoryTable } from './history-table.ts'
import { ImportFinder } from './import-finder.ts'
import { ProductTable } from './products-table.ts'
import { CatalogReplicator } from './replicator.ts'
import { VersionTable } from './versions-table.ts'
import {
  catalogDigestRpc,
  catalogPullRpc,
  catalogTopic,
  importJobsRpc,
  importPreviewedRpc,
} from './messages.ts'
import { changeCatalog } from './commands.ts'

/** Products and search. The primary broadcasts each catalog version to every node. */
export const catalogModule = defineModule({
  name: 'catalog',
  needs: [settingsModule],
  rows: ({ connection, meta }) => ({
    products: new ProductTable(connection),
    versions: new VersionTable(connection, meta),
    history: new HistoryTable(connection),
  }),
  rpcs: [catalogDigestRpc, catalogPullRpc, importJobsRpc, importPreviewedRpc],
  topics: [catalogTopic],
  commands: [changeCatalog],
  create: (core, { settings }) => {
    const catalogReplicator = new CatalogReplicator(core)
    const catalog = new CatalogService({
      ...core,
      settings,
      feed: catalogReplicator,
      currency: () => core.members.currency() ?? initialCurrency(core.nodeConfig.currency),
    })
    const { scrubber } = catalogReplicator
    core.catalogHooks.attach({
      waitForVersion: (version) => catalog.waitForVersion(version),
      problem: () => scrubber.problem(),
      reportCorruption: (reason) => scrubber.damaged(reason),
    })
    return { catalogReplicator, catalog, imports: new ImportFinder(core) }
  },
})
