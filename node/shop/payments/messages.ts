import { z } from 'zod'
import { query } from '../../core/log/reads.ts'
import { rpc } from '../../core/network/messages.ts'
import { orderIdSchema } from '../../util/id-schemas.ts'
import { orderRecordSchema } from '../orders/order.ts'
import { backlogSchema, connectionSchema, stripeIdSchema, stripeRecordSchema } from './payment.ts'

const orderStateSchema = z.object({
  order: orderRecordSchema,
  record: stripeRecordSchema,
  isOverdue: z.boolean(),
})
/** A placed order without personal data, its record, and whether its payment deadline has passed. */
export type OrderState = z.infer<typeof orderStateSchema>

/** Reads an order's state by its id or that of a payment. The result is null if there is no such order. */
export const orderStateQuery = query('stripe-order', {
  level: 1,
  request: z.union([z.object({ order: orderIdSchema }), z.object({ payment: stripeIdSchema })]),
  response: orderStateSchema.nullable(),
})

/** Reads the work that is left. */
export const backlogQuery = query('stripe-backlog', {
  level: 1,
  request: z.object({}),
  response: backlogSchema,
})

/** Requests the state of a member's connection to Stripe. */
export const connectionRpc = rpc('stripe', { request: z.object({}), response: connectionSchema })
