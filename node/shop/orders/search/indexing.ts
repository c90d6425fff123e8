import { z } from 'zod'
import { startBatchJob } from '#node/core/log/batch-job.ts'
import { command, succeeded } from '#node/core/module.ts'
import type { OrderContext, OrderRows } from '#node/shop/orders/orders-table.ts'

/** Indexes the next batch of orders. */
export const indexOrders = command('orders.index', {
  level: 1,
  body: z.object({}),
  // Indexing is housekeeping, so losing this entry in a restore does not count as losing data. The restored
  // shop simply indexes those orders again.
  isHousekeeping: () => true,
  // Store no result for deduplication. A repeated command is harmless, because it only indexes the next
  // batch.
  derive: () => null,
  apply: ({ orders }: OrderRows) => {
    orders.index.addBatch()
    return succeeded(null)
  },
})

/** While this node is the primary, indexes new orders, and those that an earlier release has stored. */
export function startIndexing(context: OrderContext): void {
  startBatchJob(context, {
    isDue: () => context.shop.orders.index.isDue(),
    runBatch: () => context.log.submit(indexOrders, {}),
    failureMessage: 'failed to index orders; retrying',
  })
}
