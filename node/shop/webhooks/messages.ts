import { z } from 'zod'
import { rpc } from '#node/core/network/messages.ts'
import {
  deliverySchema,
  readerStateSchema,
  recentDeliveriesMax,
  responseSchema,
} from '#node/shop/events/delivery/delivery.ts'
import { defineSenderRpcs } from '#node/shop/events/delivery/senders.ts'
import { text } from '#util/id-schemas.ts'
import { webhookNamePattern, webhooksMax } from './webhook.ts'

/**
 * Asks a member for its recent deliveries to the webhook `name`, and for the delivery state of all webhooks.
 * Only the primary has that state; other members return null.
 */
export const webhookReportRpc = rpc('webhook-report', {
  request: z.object({ name: text().regex(webhookNamePattern).nullable() }),
  response: z.object({
    states: z
      .array(z.object({ name: text(), state: readerStateSchema }))
      .max(webhooksMax)
      .nullable(),
    deliveries: z.array(deliverySchema).max(recentDeliveriesMax),
    /** The member's newest delivery to each webhook. */
    newest: z
      .array(z.object({ name: text(), delivery: deliverySchema }))
      .max(webhooksMax)
      .optional(),
  }),
})

const nameSchema = z.object({ name: text().regex(webhookNamePattern) })

/** Asks the primary up to which event a webhook's current run has nothing left to send. */
export const webhookPositionRpc = rpc('webhook-position', {
  request: nameSchema,
  response: z.object({ run: text(), finishedCursor: z.int().nonnegative() }),
})

/** Asks the primary to end the backoffs of a webhook. The response counts its pending events. */
export const webhookRetryRpc = rpc('webhook-retry', {
  request: nameSchema,
  response: z.object({ waiting: z.int().nonnegative() }),
})

/** The RPCs by which other members send webhook requests for the primary. */
export const webhookSenderRpcs = defineSenderRpcs('webhook', responseSchema)
