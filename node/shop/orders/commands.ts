import { z } from 'zod'
import { command } from '../../core/log/commands.ts'
import { tagSchema } from '../../util/id-schemas.ts'
import type { OrderId } from '../../util/ids.ts'
import {
  applyOrderChange,
  applyOrderPlace,
  applyOrderRefuse,
  applyOrderShip,
  applyOrderStatus,
  getOrderAtRevision,
  findPlaceResult,
} from './apply.ts'
import {
  changeBody,
  orderIntentSchema,
  orderRecordSchema,
  shipBody,
  statusBody,
  type OrderRecord,
} from './order.ts'
import type { OrderRows } from './orders-table.ts'

const placeBody = z.object({ intent: orderIntentSchema })
const placeResult = orderRecordSchema.extend({ tags: z.array(tagSchema) })

/** Places or refuses an order. It is idempotent per order id, forever. */
export const placeOrder = command('order.place', {
  level: 1,
  body: placeBody,
  result: placeResult,
  apply: (rows: OrderRows, { intent }, position) => applyOrderPlace(rows, intent, position),
  derive: (rows, { intent }) => findPlaceResult(rows, intent.id),
})

/**
 * Refuses an order, given an excerpt of its intent with a sold, repriced or unavailable item. The result is null if the
 * state machine finds no such item.
 */
export const refuseOrder = command('order.refuse', {
  level: 9,
  body: placeBody,
  result: placeResult.nullable(),
  apply: (rows: OrderRows, { intent }, position) => applyOrderRefuse(rows, intent, position),
  derive: (rows, { intent }) => findPlaceResult(rows, intent.id),
})

/**
 * Keeps a command's deduplication record small: stores only the order id and the length of its history, and rebuilds the
 * result from those on a retry.
 */
const resultByReference = {
  result: orderRecordSchema,
  shrink: ({ id, history }: OrderRecord) => ({ order: id, statuses: history.length }),
  restore(rows: OrderRows, stored: { order: OrderId; statuses: number }): OrderRecord | null {
    const order = rows.orders.get(stored.order)
    return order === null ? null : getOrderAtRevision(order, stored.statuses)
  },
}

/** Applies a transition to an order. */
export const changeOrder = command('order.change', {
  level: 8,
  body: changeBody,
  apply: applyOrderChange,
  ...resultByReference,
})

/** All commands of orders. */
export const orderCommands = [
  placeOrder,
  refuseOrder,
  changeOrder,
  command('order.status', { level: 1, body: statusBody, apply: applyOrderStatus, ...resultByReference }),
  command('order.ship', { level: 7, body: shipBody, apply: applyOrderShip, ...resultByReference }),
]
