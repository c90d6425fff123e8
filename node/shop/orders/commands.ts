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

/** Refuses an order if the evidence (see `findEvidence`) holds. The result is null if it does not. */
export const refuseOrder = command('order.refuse', {
  level: 9,
  body: placeBody,
  result: placeResult.nullable(),
  apply: (rows: OrderRows, { intent }, position) => applyOrderRefuse(rows, intent, position),
  derive: (rows, { intent }) => findPlaceResult(rows, intent.id),
})

/** Stores a result as a reference: the order as of its first `statuses` history entries. */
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
