import {
  orderIntentSchema,
  orderStepSchema,
  paymentLevel,
  referenceLengthMax,
  refusalLevel,
  shipmentSchema,
  staffNameLengthMax,
} from './order.ts'
import { z } from 'zod'
import { orderIdSchema, text, userIdSchema } from '../kit/id-schemas.ts'
import type { OrderId } from '../kit/ids.ts'
import type { BodiesOf, CommandRules } from '../log/commands.ts'
import {
  applyOrderChange,
  applyOrderPlace,
  applyOrderRefuse,
  applyOrderShip,
  applyOrderStatus,
  asOf,
  placedBefore,
} from './decide.ts'
import type { OrderRecord } from './order.ts'
import type { OrderRows } from './orders-table.ts'

const bodies = {
  'order.place': z.object({ intent: orderIntentSchema }),
  /** `intent` is only the evidence against an order (refusals.ts). */
  'order.refuse': z.object({ intent: orderIntentSchema }),
  'order.status': z.object({
    order: orderIdSchema,
    status: z.enum(['shipped', 'cancelled']),
    by: z.enum(['user', 'admin']),
    /** The shopper who asks. With it, an order can be cancelled that the log has not seen yet. */
    user: userIdSchema.optional(),
  }),
  'order.ship': z.object({
    order: orderIdSchema,
    /** The status that the administrator saw. */
    seen: z.enum(['placed', 'shipped']),
    shipment: shipmentSchema,
  }),
  /** Stands for both above once every member's program knows it. */
  'order.change': z.object({
    order: orderIdSchema,
    to: orderStepSchema,
    /** The shopper who asks, and may only cancel: also an order that the log has not seen yet. */
    user: userIdSchema.optional(),
    /** The name of an administrator or a key. */
    by: text().max(staffNameLengthMax).optional(),
    reference: text().max(referenceLengthMax).optional(),
    revision: z.int().min(0).optional(),
    shipment: shipmentSchema.optional(),
  }),
}

declare module '../log/commands.ts' {
  interface Commands extends BodiesOf<typeof bodies> {}
}

/** A kept result: the order with its first so many changes of status. Orders stay for ever. */
type Kept = { readonly order: OrderId; readonly statuses: number }

const keptStatuses = {
  keep: (value: unknown): Kept => {
    const { id, history } = value as OrderRecord
    return { order: id, statuses: history.length }
  },
  restore: (rows: OrderRows, { order: id, statuses }: Kept): OrderRecord | null => {
    const order = rows.orders.get(id)
    return order === null ? null : asOf(order, statuses)
  },
}

export const orderCommands: CommandRules<keyof typeof bodies, OrderRows> = {
  'order.place': {
    level: 1,
    body: bodies['order.place'],
    decide: (rows, { intent }, { atMs, index }) => applyOrderPlace(rows, intent, atMs, index),
    decided: (rows, { intent }) => placedBefore(rows, intent.id),
  },
  'order.refuse': {
    level: refusalLevel,
    body: bodies['order.refuse'],
    decide: (rows, { intent }, { atMs, index }) => applyOrderRefuse(rows, intent, atMs, index),
    decided: (rows, { intent }) => placedBefore(rows, intent.id),
  },
  'order.status': {
    level: 1,
    body: bodies['order.status'],
    decide: (rows, body, { atMs, index }) => applyOrderStatus(rows, body, atMs, index),
    ...keptStatuses,
  },
  'order.ship': {
    level: 7,
    body: bodies['order.ship'],
    decide: (rows, body, { atMs, index }) => applyOrderShip(rows, body, atMs, index),
    ...keptStatuses,
  },
  'order.change': {
    level: paymentLevel,
    body: bodies['order.change'],
    decide: (rows, body, { atMs, index }) => applyOrderChange(rows, body, atMs, index),
    ...keptStatuses,
  },
}
