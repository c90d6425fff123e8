import { z } from 'zod'
import { rpc } from '../../core/network/messages.ts'
import { text } from '../../util/id-schemas.ts'
import { deliverySchema, webhookNamePattern, webhookStateSchema, webhooksMax } from './webhook.ts'

/** Delivery attempts that a node retains in memory per webhook. */
export const recentDeliveriesMax = 30

/** Requests the state of all webhooks (null unless the member is the primary), and its recent deliveries to `name`. */
export const webhookReportRpc = rpc('webhooks', {
  request: z.object({ name: text().regex(webhookNamePattern).nullable() }),
  response: z.object({
    states: z
      .array(z.object({ name: text(), state: webhookStateSchema }))
      .max(webhooksMax)
      .nullable(),
    deliveries: z.array(deliverySchema).max(recentDeliveriesMax),
  }),
})
