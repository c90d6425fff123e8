import {
  orderIntentSchema,
  orderStepSchema,
  referenceLengthMax,
  shipmentSchema,
  staffNameLengthMax,
} from './order.ts'
import { z } from 'zod'
import { orderIdSchema, text, userIdSchema } from '../../util/id-schemas.ts'
import type { OrderId } from '../../util/ids.ts'
import type { BodiesOf, CommandRules } from '../../core/log/commands.ts'
import {
  applyOrderChange,
  applyOrderPlace,
  applyOrderRefuse,
  applyOrderShip,
  applyOrderStatus,
  getOrderAtRevision,
  placedBefore,
} from './apply.ts'
import type { OrderRecord } from './order.ts'
import type { OrderRows } from './orders-table.ts'

const bodies = {
  'order.place': z.object({ intent: orderIntentSchema }),
  /** `intent` is reduced to the evidence for refusing the order; see `findEvidence`. */
  'order.refuse': z.object({ intent: orderIntentSchema }),
  'order.status': z.object({
    order: orderIdSchema,
    status: z.enum(['shipped', 'cancelled']),
    by: z.enum(['user', 'admin']),
    /** The requesting shopper. Allows cancelling an order that is not in the log yet. */
    user: userIdSchema.optional(),
  }),
  'order.ship': z.object({
    order: orderIdSchema,
    /** Precondition: the status that the administrator saw. */
    seen: z.enum(['placed', 'shipped']),
    shipment: shipmentSchema,
  }),
  /** Replaces `order.status` and `order.ship` once all members support it. */
  'order.change': z.object({
    order: orderIdSchema,
    to: orderStepSchema,
    /** Set if a shopper makes the request. Shoppers can only cancel, even an order that is not in the log yet. */
    user: userIdSchema.optional(),
    /** The name of the administrator or API key. */
    by: text().max(staffNameLengthMax).optional(),
    reference: text().max(referenceLengthMax).optional(),
    revision: z.int().min(0).optional(),
    shipment: shipmentSchema.optional(),
  }),
}

declare module '../../core/log/commands.ts' {
  interface Commands extends BodiesOf<typeof bodies> {}
}

/** A deduplicated result, stored as a reference: the order as of its first `statuses` history entries. */
type StoredResult = { readonly order: OrderId; readonly statuses: number }

const resultByReference = {
  keep: (value: unknown): StoredResult => {
    const { id, history } = value as OrderRecord
    return { order: id, statuses: history.length }
  },
  restore: (rows: OrderRows, { order: id, statuses }: StoredResult): OrderRecord | null => {
    const order = rows.orders.get(id)
    return order === null ? null : getOrderAtRevision(order, statuses)
  },
}

/** The log commands of orders. */
export const orderCommands: CommandRules<keyof typeof bodies, OrderRows> = {
  'order.place': {
    level: 1,
    body: bodies['order.place'],
    apply: (rows, { intent }, { atMs, index }) => applyOrderPlace(rows, intent, atMs, index),
    decided: (rows, { intent }) => placedBefore(rows, intent.id),
  },
  'order.refuse': {
    level: 9,
    body: bodies['order.refuse'],
    apply: (rows, { intent }, { atMs, index }) => applyOrderRefuse(rows, intent, atMs, index),
    decided: (rows, { intent }) => placedBefore(rows, intent.id),
  },
  'order.status': {
    level: 1,
    body: bodies['order.status'],
    apply: (rows, body, { atMs, index }) => applyOrderStatus(rows, body, atMs, index),
    ...resultByReference,
  },
  'order.ship': {
    level: 7,
    body: bodies['order.ship'],
    apply: (rows, body, { atMs, index }) => applyOrderShip(rows, body, atMs, index),
    ...resultByReference,
  },
  'order.change': {
    level: 8,
    body: bodies['order.change'],
    apply: (rows, body, { atMs, index }) => applyOrderChange(rows, body, atMs, index),
    ...resultByReference,
  },
}
