import { z } from 'zod'
import { startBatchJob } from '#node/core/log/batch-job.ts'
import { command, succeeded } from '#node/core/module.ts'
import { withHold } from '#node/shop/orders/ledger/holds.ts'
import { findOldFault } from '#node/shop/orders/ledger/old-shape/faults.ts'
import type { OrderContext, OrderRows } from '#node/shop/orders/orders-table.ts'
import { factsLevel } from './facts-table.ts'

/**
 * Stores the facts of the next batch of orders from an earlier feature level. Those that an earlier release has
 * left wrong go to staff.
 */
export const fillFacts = command('orders.fill-facts', {
  level: factsLevel,
  body: z.object({}),
  // A restore that loses this entry loses no data, because the restored shop fills those orders again.
  isHousekeeping: () => true,
  // Store no result for deduplication. A repeated command only fills the next batch.
  derive: () => null,
  apply: ({ orders }: OrderRows) => {
    for (const order of orders.facts.fillBatch()) {
      const hold = findOldFault(order)
      if (hold !== undefined) orders.rewrite(withHold(order, hold, true), null)
    }
    return succeeded(null)
  },
})

/** While this node is the primary, fills the orders from an earlier feature level. */
export function startFillingFacts(context: OrderContext): void {
  const { log, shop } = context
  startBatchJob(context, {
    isDue: () => log.supports(fillFacts) && shop.orders.facts.hasUnfilled(),
    runBatch: () => log.submit(fillFacts, {}),
    failureMessage: 'failed to store the facts of earlier orders; retrying',
  })
}
