/** Completes the orders of pre-ordered downloads once the catalog has released them. */

import { z } from 'zod'
import { command, succeeded } from '#node/core/module.ts'
import { isUnpaid } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderContext, OrderRows } from '#node/shop/orders/orders-table.ts'
import { isReadyToComplete, listUndeliverable } from '#node/shop/orders/shipments/fulfillment.ts'
import { minuteMs } from '#util/durations.ts'
import { orderIdSchema } from '#util/id-schemas.ts'
import { repeatingTask, yieldToEventLoop } from '#util/timing.ts'
import { bySystem } from './entries.ts'
import { appendEntry } from './related-orders.ts'

/**
 * Returns whether an order waits for nothing but a release. It checks the payment itself, because
 * `isReadyToComplete` doesn't for an order that has a shipment.
 */
function isReady({ variants }: OrderRows, order: OrderRecord | null): order is OrderRecord {
  if (order === null || order.holds || isUnpaid(order) || !isReadyToComplete(order)) return false
  return listUndeliverable(order, (variant) => Boolean(variants.get(variant))).length === 0
}

/** Completes an order that has only waited for a release. The proposer has checked the day. Idempotent. */
export const completeOrder = command('order.complete', {
  level: 4,
  body: z.object({ id: orderIdSchema }),
  apply(rows: OrderRows, { id }, position) {
    const order = rows.orders.get(id)
    return succeeded(
      null,
      isReady(rows, order)
        ? appendEntry(rows, order, bySystem('completed', position.atMs), position).effect
        : undefined,
    )
  },
})

/** While this node is the primary, completes each order that is paid, not on hold, and released. */
export function completeReleased(
  context: OrderContext,
  awaitsDownload: (order: OrderRecord) => boolean,
): void {
  const { clock, failedItems, log, shop } = context
  const complete = async (): Promise<void> => {
    for (const id of log.mayRunJobs() ? shop.orders.facts.listPreordered() : []) {
      await yieldToEventLoop(clock)
      await failedItems.attemptAsync(`order.complete: ${id}`, async () => {
        const order = shop.orders.get(id)
        if (isReady(shop, order) && !awaitsDownload(order)) await log.submit(completeOrder, { id })
      })
    }
  }
  repeatingTask(context, minuteMs, complete, 'failed to complete released pre-orders; retrying')
}
