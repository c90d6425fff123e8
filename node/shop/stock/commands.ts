import { sumBy } from 'es-toolkit/math'
import { z } from 'zod'
import { command, failed, succeeded } from '#node/core/module.ts'
import { applyCatalogChange } from '#node/shop/catalog/apply.ts'
import { watchProducts } from '#node/shop/catalog/audit.ts'
import { catalogOptionsShape, restoreResult, shrinkResult } from '#node/shop/catalog/commands.ts'
import { catalogChangeItemsMax, fullTitle, type CatalogChangeResult } from '#node/shop/catalog/product.ts'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import { diffValues, describeBatch } from '#util/audit.ts'
import { withValues } from '#util/message.ts'
import type { StockRows } from './stock-table.ts'
import {
  importedProductSchema,
  stockChangeSchema,
  stockChangesMax,
  stockQuantityMax,
  type StockChange,
  type StockLevel,
} from './stock.ts'

function applyChange(before: StockLevel | null, change: StockChange): StockLevel | null {
  if (change.isTracked === false) return null
  return {
    quantity: (change.quantity ?? before?.quantity ?? 0) + (change.delta ?? 0),
    allowsOversell: change.allowsOversell ?? before?.allowsOversell ?? false,
  }
}

function meetsPreconditions(
  { expectedQuantity, mustBeTracked }: StockChange,
  quantity: number | null,
): boolean {
  if (mustBeTracked && quantity === null) return false
  return expectedQuantity === undefined || expectedQuantity === quantity
}

type StoredLevels = { readonly levels: ([quantity: number, allowsOversell: number] | null)[] }

/**
 * Changes the stock of some variants: all of them, or none. The result is their new stock, in the same order.
 */
export const updateStock = command('stock.update', {
  level: 1,
  body: z.object({ changes: z.array(stockChangeSchema).min(1).max(stockChangesMax) }),
  isRepeatableForDay: true,
  apply({ stock, variants }: StockRows, { changes }, { index }) {
    const unknown = changes
      .map((change) => change.variant)
      .filter((variant) => variants.get(variant) === null)
    if (unknown.length > 0)
      return failed('not-found', withValues('no variant has the id {id}', { id: unknown[0]! }), {
        variants: unknown,
      })
    if (new Set(changes.map((change) => change.variant)).size < changes.length)
      return failed('invalid-request', 'a stock update names each variant once')
    const conflicts = changes.flatMap((change) => {
      const quantity = stock.get(change.variant)?.quantity ?? null
      return meetsPreconditions(change, quantity) ? [] : [{ variant: change.variant, quantity }]
    })
    if (conflicts.length > 0)
      return failed('precondition-failed', 'the stock has changed since you read it', { conflicts })
    const levels = changes.map((change) => applyChange(stock.get(change.variant), change))
    if (
      changes.some(
        ({ delta }, at) => delta !== undefined && Math.abs(levels[at]?.quantity ?? 0) > stockQuantityMax,
      )
    )
      return failed(
        'conflict',
        withValues('a quantity would exceed {count} units', { count: stockQuantityMax }),
      )
    for (const [at, { variant }] of changes.entries()) stock.set(variant, levels[at] ?? null, index)
    return succeeded(levels)
  },
  shrink: (levels): StoredLevels => ({
    levels: levels.map((level) => level && [level.quantity, Number(level.allowsOversell)]),
  }),
  restore: (_rows, { levels }) =>
    levels.map((level) => level && { quantity: level[0], allowsOversell: level[1] === 1 }),
  audit({ stock, variants }, { changes }) {
    const before = changes.map(({ variant }) => stock.get(variant))
    return () => {
      const fields = changes.flatMap(({ variant }, index) => {
        const info = variants.get(variant)!
        const name = info.sku ?? fullTitle(info)
        return diffValues({ [name]: before[index] }, { [name]: stock.get(variant) })
      })
      if (fields.length === 0) return []
      return [{ action: 'stock.updated', subject: '', changes: fields }]
    }
  },
})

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
    const source = { importId, nowMs: rows.clusterTimeMs() }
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
