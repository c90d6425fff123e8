import { defineModule } from '#node/core/module.ts'
import { currencyModule } from '#node/shop/currency/module.ts'
import { eventsModule } from '#node/shop/events/module.ts'
import { recordsModule } from '#node/shop/records/module.ts'
import { keepProductId } from '#node/shop/records/product-ids.ts'
import { settingsModule } from '#node/shop/settings/module.ts'
import { text } from '#util/id-schemas.ts'
import type { Handle } from '#util/ids.ts'
import { mayHaveShippingClass, needsNoShipping } from './canonical.ts'
import { CatalogService } from './catalog.ts'
import { writeCatalog } from './commands.ts'
import { CopyRequestTable } from './copy-requests-table.ts'
import { HistoryTable, productEventTypes } from './history-table.ts'
import { createImportFinder } from './import-finder.ts'
import { LastImportTable } from './last-imports-table.ts'
import { catalogPullRpc, catalogTopic, importJobsRpc, importPreviewedRpc } from './messages.ts'
import { ProductTable } from './products-table.ts'
import { observeProductRenames } from './renames.ts'
import { CatalogReplicator } from './replicator.ts'
import { endDueSales } from './sale-expiry.ts'
import { VariantTable } from './variants-table.ts'

/** Products and their variants. The primary broadcasts each catalog version to every node. */
export const catalogModule = defineModule({
  name: 'catalog',
  needs: [currencyModule, recordsModule, settingsModule, eventsModule],
  rpcs: [catalogPullRpc, importJobsRpc, importPreviewedRpc],
  topics: [catalogTopic],
  commands: [writeCatalog],
  tables: {
    // The scrubber, which detects damaged rows by comparing nodes, compares only these columns. A non-voter
    // numbers its rows and computes their sort keys itself, so the other columns may differ from the voters'.
    products: { scope: 'every-node', catalog: 'source', scrub: ['handle', 'json'] },
    variants: { scope: 'every-node', catalog: 'derived' },
    // The scrubber (the background check for damaged rows) skips this table. It only holds labels that no
    // command reads, so a damaged row is no reason to halt a node.
    former_variants: { scope: 'every-node', catalog: 'derived', scrub: false },
    catalog_history: 'voters',
    image_copy_requests: 'voters',
    last_imports: 'voters',
  },
  migrations: {
    shop: [
      `CREATE TABLE products (
        id INTEGER PRIMARY KEY,
        handle TEXT NOT NULL UNIQUE,
        title_key TEXT NOT NULL,
        category TEXT NOT NULL,
        vendor TEXT NOT NULL,
        status TEXT NOT NULL,
        price INTEGER NOT NULL,
        created_version INTEGER NOT NULL,
        tags TEXT NOT NULL,
        sale_ends_at TEXT,
        row_hash INTEGER NOT NULL,
        json TEXT NOT NULL
      );
      CREATE INDEX products_hashes ON products (id, row_hash, created_version);
      CREATE INDEX products_by_sale_end ON products (sale_ends_at) WHERE sale_ends_at IS NOT NULL;
      CREATE INDEX products_without_shipping ON products (status) WHERE ${needsNoShipping};
      CREATE TABLE variants (
        id TEXT PRIMARY KEY,
        sku TEXT,
        handle TEXT NOT NULL,
        title TEXT NOT NULL,
        variant_title TEXT NOT NULL,
        image TEXT,
        price INTEGER NOT NULL,
        status TEXT NOT NULL,
        position INTEGER NOT NULL
      ) WITHOUT ROWID;
      CREATE INDEX variants_by_sku ON variants (sku, status) WHERE sku IS NOT NULL;
      -- Only voters have the history of product changes: the log carries it, and the broadcast carries only
      -- products.
      CREATE TABLE catalog_history (id INTEGER PRIMARY KEY, handle TEXT NOT NULL, json TEXT NOT NULL);
      CREATE INDEX catalog_history_by_handle ON catalog_history (handle, id);
      CREATE TABLE image_copy_requests (id INTEGER PRIMARY KEY, at_ms INTEGER NOT NULL,
        handles TEXT NOT NULL);
      CREATE TABLE former_variants (
        id INTEGER PRIMARY KEY,
        variant TEXT NOT NULL UNIQUE,
        sku TEXT,
        title TEXT NOT NULL
      );
      CREATE INDEX former_variants_by_sku ON former_variants (sku) WHERE sku IS NOT NULL;`,
      { level: 5, additive: 'CREATE TABLE last_imports (handle TEXT PRIMARY KEY, json TEXT NOT NULL)' },
      {
        level: 5,
        additive: `CREATE INDEX products_with_class ON products (status) WHERE ${mayHaveShippingClass}`,
      },
    ],
  },
  runningDigest: new URL('./digest.ts', import.meta.url),
  rows: (database, { events }) => {
    const variants = new VariantTable(database)
    return {
      products: new ProductTable(database, variants),
      variants,
      history: new HistoryTable(database, events.createAppender(productEventTypes)),
      copyRequests: new CopyRequestTable(database),
      lastImports: new LastImportTable(database),
    }
  },
  events: {
    types: productEventTypes,
    payload: {
      /** The product's current stored JSON. Absent if it was deleted. */
      product: text(),
    },
    load: ({ products }, { subject }) => ({ product: products.text(subject as Handle) }),
  },
  counters: {
    catalog_broadcasts_total: 'Catalog versions that this node broadcast.',
    catalog_broadcasts_applied_total: 'Catalog versions that this non-voter applied from a broadcast.',
    catalog_versions_applied_total: 'Catalog versions applied, from the log, a broadcast or a pull.',
    catalog_pulls_total: 'Times that this node pulled missing catalog versions.',
    catalog_divergences_total: 'Catalog digest mismatches.',
  },
  // When a product's handle changes, move the product's internal id to the new handle. Stored lists such as
  // collections refer to products by that id, so a renamed product stays in them.
  observe: (rows, command) =>
    observeProductRenames(command, (from, to, index) => keepProductId(rows, from, to, index)),
  create: (core, { currency }) => {
    const catalogReplicator = new CatalogReplicator(core)
    const catalog = new CatalogService({ ...core, replicator: catalogReplicator, currency: currency.get })
    core.catalogHooks.attach({ waitForVersion: (version) => catalog.waitForVersion(version) })
    const saleExpiry = { start: () => endDueSales(core) }
    return { catalogReplicator, catalog, saleExpiry, imports: createImportFinder(core) }
  },
})
