import { z } from 'zod'
import { startBatchJob } from '#node/core/log/batch-job.ts'
import { command, succeeded } from '#node/core/module.ts'
import type { OrderContext, OrderRows } from '#node/shop/orders/orders-table.ts'
import { stocksLevel } from '#node/shop/stock/stores.ts'

/** Adds the next batch of open orders from an earlier feature level to the committed units. */
export const fillCommitted = command('orders.fill-committed', {
  level: stocksLevel,
  body: z.object({}),
  // A restore that loses this entry loses no data, because the restored shop fills those orders again.
  isHousekeeping: () => true,
  // Store no result for deduplication. A repeated command only fills the next batch.
  derive: () => null,
  apply: ({ orders }: OrderRows) => {
    orders.commitments.fillBatch()
    return succeeded(null)
  },
})

/** While this node is the primary, fills the orders from an earlier feature level. */
export function startFillingCommitted(context: OrderContext): void {
  const { log, shop } = context
  startBatchJob(context, {
    isDue: () => log.supports(fillCommitted) && shop.orders.commitments.hasUnfilled(),
    runBatch: () => log.submit(fillCommitted, {}),
    failureMessage: 'failed to add up the units of earlier open orders; retrying',
  })
}
