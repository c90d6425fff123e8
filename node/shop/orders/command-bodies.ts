import { z } from 'zod'
import { orderIdSchema, text, userIdSchema } from '../../util/id-schemas.ts'
import { orderStepSchema, referenceLengthMax, shipmentSchema, staffNameLengthMax } from './order.ts'

/** Schema of the body of `order.change`. */
export const changeBody = z.object({
  order: orderIdSchema,
  to: orderStepSchema,
  /** Set if a shopper makes the request. Shoppers can only cancel, even an order that is not in the log yet. */
  user: userIdSchema.optional(),
  /** The name of the administrator or API key. */
  by: text().max(staffNameLengthMax).optional(),
  reference: text().max(referenceLengthMax).optional(),
  revision: z.int().min(0).optional(),
  shipment: shipmentSchema.optional(),
})
/** The body of `order.change`. */
export type ChangeBody = z.infer<typeof changeBody>

/** Schema of the body of `order.status`. */
export const statusBody = z.object({
  order: orderIdSchema,
  status: z.enum(['shipped', 'cancelled']),
  by: z.enum(['user', 'admin']),
  user: userIdSchema.optional(),
})
/** The body of `order.status`, which only old log entries hold. */
export type StatusBody = z.infer<typeof statusBody>

/** Schema of the body of `order.ship`. */
export const shipBody = z.object({
  order: orderIdSchema,
  seen: z.enum(['placed', 'shipped']),
  shipment: shipmentSchema,
})
/** The body of `order.ship`, which only old log entries hold. */
export type ShipBody = z.infer<typeof shipBody>
