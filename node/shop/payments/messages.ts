import { z } from 'zod'
import { query } from '#node/core/log/reads.ts'
import { rpc } from '#node/core/network/messages.ts'
import { orderRecordSchema } from '#node/shop/orders/order.ts'
import { orderIdSchema } from '#util/id-schemas.ts'
import {
  backlogSchema,
  gatewayIdSchema,
  nodeGatewaysSchema,
  providerIdSchema,
  paymentRecordSchema,
} from './payment.ts'

const orderStateSchema = z.object({
  order: orderRecordSchema,
  record: paymentRecordSchema,
  isOverdue: z.boolean(),
})
/** A placed order without personal data, its payment record, and whether its payment deadline has passed. */
export type OrderState = z.infer<typeof orderStateSchema>

/** Reads an order's state by its id or that of a payment. The result is null if there is no such order. */
export const orderStateQuery = query('payment-order', {
  level: 1,
  request: z.union([
    z.object({ order: orderIdSchema }),
    z.object({ gateway: gatewayIdSchema, payment: providerIdSchema }),
  ]),
  response: orderStateSchema.nullable(),
})

/** Reads the backlog: the payments, refunds and disputes that are pending or need attention. */
export const backlogQuery = query('payment-backlog', {
  level: 1,
  request: z.object({}),
  response: backlogSchema,
})

/** Requests the state of a member's gateways. */
export const connectionRpc = rpc('gateways', { request: z.object({}), response: nodeGatewaysSchema })
