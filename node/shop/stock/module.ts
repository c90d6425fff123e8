import { z } from 'zod'
import { defineModule } from '#node/core/module.ts'
import { parseProduct } from '#node/shop/catalog/canonical.ts'
import { productEventTypes } from '#node/shop/catalog/history-table.ts'
import { catalogModule } from '#node/shop/catalog/module.ts'
import { variantIdSchema } from '#util/id-schemas.ts'
import type { Handle, VariantId } from '#util/ids.ts'
import { AvailabilityTable, availabilityChanges } from './availability-table.ts'
import { importProducts } from './commands.ts'
import { countStock } from './counts.ts'
import { receiveDelivery } from './deliveries.ts'
import { StockService } from './service.ts'
import { setStores } from './set-stores.ts'
import { StockTable, stockEventTypes } from './stock-table.ts'
import { stockItemSchema } from './stock.ts'
import { parseStockKey } from './units.ts'
import { updateStock } from './updates.ts'

/** Stock. The log entry that places an order also takes its units. */
export const stockModule = defineModule({
  name: 'stock',
  needs: [catalogModule],
  tables: {
    stock: 'voters',
    stock_edits: 'voters',
    store_stock: 'voters',
    stock_committed: 'voters',
    stock_history: 'voters',
    stock_deliveries: 'voters',
    availability: 'every-node',
  },
  migrations: {
    shop: [
      `CREATE TABLE stock (
        variant TEXT PRIMARY KEY,
        quantity INTEGER NOT NULL,
        allows_oversell INTEGER NOT NULL,
        import_id INTEGER,
        imported_at_ms INTEGER
      ) WITHOUT ROWID;
      CREATE INDEX stock_low ON stock (variant) WHERE quantity <= 5;
      CREATE INDEX stock_sold_out ON stock (variant) WHERE quantity <= 0 AND allows_oversell = 0;
      CREATE TABLE availability (
        variant TEXT PRIMARY KEY,
        is_sold_out INTEGER NOT NULL,
        sold_out_index INTEGER NOT NULL,
        backorder_threshold INTEGER,
        is_low INTEGER NOT NULL,
        revision INTEGER NOT NULL
      ) WITHOUT ROWID;
      CREATE INDEX availability_by_revision ON availability (revision);`,
      {
        level: 4,
        additive: `CREATE TABLE stock_edits (
          variant TEXT NOT NULL,
          round INTEGER NOT NULL,
          quantity INTEGER NOT NULL,
          PRIMARY KEY (variant, round)
        ) WITHOUT ROWID`,
      },
      {
        level: 5,
        additive: `ALTER TABLE availability ADD COLUMN stores TEXT NOT NULL DEFAULT '';
          CREATE TABLE store_stock (
            variant TEXT NOT NULL, store TEXT NOT NULL, quantity INTEGER NOT NULL, PRIMARY KEY (variant, store)
          ) WITHOUT ROWID;
          CREATE TABLE stock_committed (
            variant TEXT NOT NULL, store TEXT NOT NULL, units INTEGER NOT NULL, PRIMARY KEY (variant, store)
          ) WITHOUT ROWID;
          CREATE TABLE stock_history (
            variant TEXT NOT NULL, number INTEGER NOT NULL, at_ms INTEGER NOT NULL, store TEXT NOT NULL,
            delta INTEGER NOT NULL, quantity INTEGER, json TEXT NOT NULL,
            PRIMARY KEY (variant, number)
          ) WITHOUT ROWID;
          CREATE TABLE stock_deliveries (
            reference TEXT PRIMARY KEY COLLATE NOCASE, day TEXT NOT NULL, hash TEXT NOT NULL
          ) WITHOUT ROWID;`,
      },
      {
        level: 5,
        additive: `CREATE INDEX store_stock_by_store ON store_stock (store);
          CREATE INDEX stock_committed_in_stores ON stock_committed (store) WHERE store != '' AND units > 0;`,
      },
    ],
  },
  rows: (database, rows) => {
    const availability = new AvailabilityTable(database)
    const appendEvent = rows.events.createAppender(stockEventTypes)
    return { availability, stock: new StockTable(database, availability, rows, appendEvent) }
  },
  changes: [availabilityChanges],
  commands: [updateStock, importProducts, countStock, receiveDelivery, setStores],
  observe({ stock }, { actor }) {
    stock.causes.actor = actor?.name
    return null
  },
  events: {
    types: [...stockEventTypes, ...productEventTypes],
    payload: {
      /** The variant with its current stock. Absent if it was deleted. */
      stock: stockItemSchema,
      /** For an event about a product: its variants that are sold out, if any. */
      soldOut: z.array(variantIdSchema),
      /** For an event about a product: its variants that still sell although none are in stock, if any. */
      backordered: z.array(variantIdSchema),
    },
    load: ({ stock, availability, products }, { type, subject }) => {
      if (type.startsWith('stock.')) return { stock: stock.listItems([subject as VariantId])[0] }
      if (type === 'store-stock.updated') {
        const { variant, store } = parseStockKey(subject)
        return { stock: stock.listItems([variant], store)[0] }
      }
      const product = availability.newestIndex() === 0 ? null : products.text(subject as Handle)
      const variants = product === null ? [] : parseProduct(product).variants
      const ids = variants.map((variant) => variant.id)
      const soldOut = ids.filter((id) => availability.isSoldOut(id))
      const backordered = ids.filter((id) => availability.getBackorderThreshold(id) === 0)
      return { ...(soldOut.length > 0 && { soldOut }), ...(backordered.length > 0 && { backordered }) }
    },
  },
  create: (core, { catalog }) => ({ stock: new StockService(core, catalog) }),
})
