/**
 * Refuses orders for sold-out variants after a linearizable read, without a log entry. In a flash sale, the
 * many orders that come too late then put no load on the log.
 */

import { z } from 'zod'
import type { OrderIntent } from '#crdt/types.ts'
import { query } from '#node/core/module.ts'
import { orderRecordSchema, type OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderContext } from '#node/shop/orders/orders-table.ts'
import { shortageSchema } from '#node/shop/stock/stock.ts'
import { hasErrorCode, SoukError } from '#util/errors.ts'
import type { LogIndex } from '#util/ids.ts'
import { findShortages } from './cart-checks.ts'
import { findIntentStore } from './intent-stock.ts'
import { orderIntentSchema } from './intent.ts'

const stockQuery = query('order-stock', {
  level: 1,
  request: orderIntentSchema.pick({ id: true, lines: true }),
  response: z.object({
    order: orderRecordSchema.nullable(),
    shortages: z.array(shortageSchema),
    availabilityIndex: z.int(),
  }),
})

/** Serves the query of `checkSoldOut` while this node is a voter. */
export function handleSoldOutQuery({ log, shop }: OrderContext): void {
  log.handleQuery(stockQuery, ({ id, lines }) => ({
    order: shop.orders.get(id),
    shortages: findShortages(shop, lines, Infinity),
    availabilityIndex: shop.availability.newestIndex(),
  }))
}

/** Returns the lines that an intent takes from the main stock. A store's shortage is refused in the log. */
function listMainLines({ shop }: OrderContext, intent: OrderIntent): OrderIntent['lines'][number][] {
  return intent.lines.filter(({ variant }) => findIntentStore(shop, intent, variant) === undefined)
}

/**
 * Returns whether this node expects the log to refuse the intent, because a variant is or recently was sold
 * out.
 */
export function mayBeSoldOut(context: OrderContext, intent: OrderIntent): boolean {
  const { availability } = context.shop
  const knownIndex = intent.terms.availabilityIndex
  return listMainLines(context, intent).some(
    ({ variant }) => availability.isSoldOut(variant) || availability.hasChangedSince(variant, knownIndex),
  )
}

/**
 * Asks the voters whether an intent's variants are sold out. Returns the order if it is already committed,
 * because it may have bought the last unit itself.
 * @throws `out-of-stock` if a variant is sold out; `no-primary`; or, if nothing is sold out, an error from
 * which `readAvailabilityIndex` reads the index to retry the request with
 */
export async function checkSoldOut(
  context: OrderContext,
  intent: OrderIntent,
  timeoutMs: number,
): Promise<OrderRecord> {
  const { order, shortages, availabilityIndex } = await context.log.query(
    stockQuery,
    { id: intent.id, lines: listMainLines(context, intent) },
    { timeoutMs },
  )
  if (order !== null) return order
  // Report only the variants with a low stock. This refusal places no order, so anybody could otherwise use
  // it to measure a large stock for free.
  const few = shortages.filter(({ available }) => available !== null)
  if (few.some(({ available }) => available === 0))
    throw new SoukError('out-of-stock', 'some items are sold out', { shortages: few })
  throw new SoukError('precondition-failed', 'the stock has changed', { availabilityIndex })
}

/**
 * If `checkSoldOut` threw this error because nothing is sold out after all, returns the voters' availability
 * index, with which to retry the order. Otherwise returns null.
 */
export function readAvailabilityIndex(error: unknown): LogIndex | null {
  const index = hasErrorCode(error, 'precondition-failed') ? error.data['availabilityIndex'] : null
  return typeof index === 'number' ? index : null
}
