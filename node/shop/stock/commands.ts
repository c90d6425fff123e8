import { sumBy } from 'es-toolkit/math'
import { z } from 'zod'
import { command } from '#node/core/module.ts'
import { applyCatalogChange } from '#node/shop/catalog/apply.ts'
import { watchProducts } from '#node/shop/catalog/audit.ts'
import { catalogOptionsShape, restoreResult, shrinkResult } from '#node/shop/catalog/commands.ts'
import { catalogChangeItemsMax, type CatalogChangeResult } from '#node/shop/catalog/product.ts'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import { describeBatch } from '#util/audit.ts'
import type { StockRows } from './stock-table.ts'
import { importedProductSchema } from './stock.ts'

/**
 * Like `catalog.write`, and also sets the stock of the variants of each accepted change. Both happen in one
 * log entry, so no order can buy a new variant before it has its stock. `importId` is the same for all
 * batches and retries of one import, and 0 for the product form.
 */
export const importProducts = command('stock.import', {
  level: 1,
  body: z.object({
    products: z
      .array(importedProductSchema)
      .min(1)
      .max(catalogChangeItemsMax)
      .refine((products) => sumBy(products, ({ stock = [] }) => stock.length) <= variantsMax),
    importId: z.int(),
    ...catalogOptionsShape,
  }),
  isRepeatableForDay: true,
  apply(rows: StockRows, { products, importId, ...options }, { atMs, index }) {
    const source = { importId, nowMs: rows.clusterTimeMs(), by: options.by }
    return applyCatalogChange(
      rows,
      {
        ...options,
        changes: products.map((product) => product.change),
        onAccepted(position, variants) {
          const { stock = [], expectedQuantities = [] } = products[position]!
          const results = variants.map((variant, at) => {
            const imported = stock[at]
            const expected = expectedQuantities[at]
            return imported && rows.stock.import(variant, { imported, expected }, source, index)
          })
          const stockUpdated = results.filter((result) => result === 'changed').length
          const stockSkipped = results.flatMap((result, at) => (result === 'skipped' ? at : []))
          return {
            ...(stockUpdated > 0 && { stockUpdated }),
            ...(stockSkipped.length > 0 && { stockSkipped }),
          }
        },
      },
      { atMs, index },
    )
  },
  shrink: shrinkResult,
  restore: (_rows, stored, { products }) =>
    restoreResult(
      stored,
      products.map((product) => product.change),
    ),
  author: ({ by }) => by,
  // Write one audit entry for the stock of the whole batch, and not one per variant, because an imported file
  // may set the stock of the entire catalog.
  audit(rows, { importId }) {
    const describeProducts = watchProducts(rows)
    const action = importId === 0 ? 'stock.updated' : 'stock.imported'
    return (result) => {
      const { outcomes } = result as CatalogChangeResult
      const count = sumBy(outcomes, ({ stockUpdated = 0 }) => stockUpdated)
      return [...describeProducts(), ...describeBatch(action, 'variants', count)]
    }
  },
})
