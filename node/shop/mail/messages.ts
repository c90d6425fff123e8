import { z } from 'zod'
import { query } from '#node/core/module.ts'
import { rpc } from '#node/core/network/messages.ts'
import { readerStateSchema, recentDeliveriesMax } from '#node/shop/events/delivery/delivery.ts'
import { defineSenderRpcs } from '#node/shop/events/delivery/senders.ts'
import type { FeedEvent } from '#node/shop/events/event.ts'
import { text } from '#util/id-schemas.ts'
import { audiences } from './mail.ts'
import { mailDeliverySchema, mailResultSchema } from './status.ts'

/**
 * Requests whether a member has an SMTP server, its queues (none unless it is the primary), and its recent
 * attempts.
 */
export const mailReportRpc = rpc('mail-report', {
  request: z.object({}),
  response: z.object({
    node: text().max(100),
    hasSmtp: z.boolean(),
    queues: z
      .array(z.object({ audience: z.enum(audiences), state: readerStateSchema }))
      .max(audiences.length),
    deliveries: z.array(mailDeliverySchema).max(recentDeliveriesMax * audiences.length),
  }),
})

/** The RPCs by which other members render and send emails for the primary. */
export const mailSenderRpcs = defineSenderRpcs('mail', mailResultSchema)

/** Asks the primary to queue an email again. */
export const resendMailRpc = rpc('mail-resend', {
  request: z.object({ event: z.int().min(1), audience: z.enum(audiences) }),
  response: z.object({}),
})

/** Tells the primary that a member has a new SMTP client, so that it ends every backoff. */
export const retryMailRpc = rpc('mail-retry', { request: z.object({}), response: z.object({}) })

/**
 * The most events in one response to the query `mail-events`, so that large orders fit in a network frame.
 */
export const eventsPerQuery = 10

/**
 * Defines the query for the events before a number that may have an email, newest first. `next` is null at
 * the start of the feed.
 */
export function defineMailEventsQuery(event: z.ZodType<FeedEvent>) {
  return query('mail-events', {
    level: 1,
    request: z.object({ before: z.int().min(0), limit: z.int().min(1).max(eventsPerQuery) }),
    response: z.object({ events: z.array(event).max(eventsPerQuery), next: z.int().nullable() }),
  })
}
