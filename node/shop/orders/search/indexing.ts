import { z } from 'zod'
import { startBatchJob } from '#node/core/log/batch-job.ts'
import { command, succeeded } from '#node/core/module.ts'
import type { OrderContext, OrderRows } from '#node/shop/orders/orders-table.ts'

/** Indexes the next batch of orders. */
export const indexOrders = command('orders.index', {
  level: 1,
  body: z.object({}),
  // A restored shop indexes what its backup lacks.
  isHousekeeping: () => true,
  // A repeat only indexes the next batch, so no result is stored.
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
