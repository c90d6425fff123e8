import { z } from '@hono/zod-openapi'
import { administrator } from '#http/core/routes/endpoint.ts'
import { idempotencyKey, requireSameAsPath, toSenderKey } from '#http/core/routes/input.ts'
import { writeProblems } from '#http/core/routes/problems.ts'
import { keyHeader, requestObject } from '#http/core/routes/request-schemas.ts'
import { createItemsSchema, responseObject } from '#http/core/routes/response-schemas.ts'
import {
  checkEventFilters,
  parseFeedCursor,
  feedCursorSchema,
  serializeDelivery,
} from '#http/shop/events/schemas.ts'
import type { WebhookView } from '#node/shop/webhooks/webhook.ts'
import { ignoreNotFound } from '#util/errors.ts'
import { requireWebhook, webhookName, webhookBody } from './actions.ts'

const timestamp = z.iso.datetime()

const webhookResponseSchema = responseObject('Webhook', {
  name: z.string(),
  url: z.string(),
  events: z.array(z.string()),
  enabled: z.boolean(),
  disabled: z
    .object({ at: timestamp, why: z.string().nullable().describe('Null if an operator disabled it') })
    .nullable(),
  state: z
    .object({
      waiting: z.int().describe('Events that were sent but not yet accepted'),
      oldestAt: timestamp.nullable().describe('The time of the oldest waiting event'),
      failingSince: timestamp.nullable().describe('When deliveries started to fail'),
      givenUp: z
        .array(z.object({ event: z.string(), at: timestamp }))
        .describe('The latest events that were dropped after three days of retries'),
    })
    .nullable()
    .describe('Null while the primary is unreachable'),
})

const deliveryResponseSchema = responseObject('WebhookDelivery', {
  at: timestamp,
  event: z.string().nullable().describe('The `id` of the event; null for a test'),
  type: z.string(),
  subject: z.string().describe('The order, the account, or the handle of the product'),
  status: z.int().nullable().describe('Null if there was no response'),
  node: z.string().describe('The node that made the attempt'),
  durationMs: z.number(),
  answer: z.string().describe('The start of the response body, or the error'),
})

const secretResponseSchema = responseObject('WebhookSecret', {
  secret: z.string().describe('The signing secret. It is returned only once'),
})

const replayBody = requestObject('WebhookReplay', {
  after: feedCursorSchema.describe(
    'An event `id` or `oldest`. Earlier events that are pending are sent too. Only `latest` discards them',
  ),
})

function serializeWebhook(view: WebhookView): z.input<typeof webhookResponseSchema> {
  const { name, url, events, disabled, state } = view
  const webhook = { name, url, events, enabled: disabled === null, disabled }
  if (state === null) return { ...webhook, state }
  const { waiting, oldestAt, failingSince } = state
  const givenUp = state.givenUp.map(({ event, at }) => ({ event: String(event), at }))
  return { ...webhook, state: { waiting, oldestAt, failingSince, givenUp } }
}

/** The endpoints that manage, test and replay webhooks. */
export const webhookRoutes = [
  administrator('system').get('/api/admin/webhooks', {
    summary: 'List webhooks with their delivery state',
    response: createItemsSchema(webhookResponseSchema),
    handler: async ({ shop }) => ({ items: (await shop.node.webhooks.list()).map(serializeWebhook) }),
  }),
  administrator('system').get('/api/admin/webhooks/{name}', {
    summary: 'Get a webhook with its recent deliveries',
    response: webhookResponseSchema.extend({ deliveries: z.array(deliveryResponseSchema) }),
    handler: async ({ shop, context }) => {
      const found = await requireWebhook(shop, webhookName(context))
      const deliveries = found.deliveries.map(serializeDelivery)
      return { ...serializeWebhook(found), deliveries }
    },
  }),
  administrator('system').put('/api/admin/webhooks/{name}', {
    isSensitive: true,
    summary: 'Create or update a webhook. Names use lowercase letters, digits and dashes',
    body: webhookBody,
    response: webhookResponseSchema,
    otherResponses: { 201: webhookResponseSchema.extend(secretResponseSchema.shape) },
    handler: async ({ shop, context, body }) => {
      const { url, events, enabled } = body
      checkEventFilters(shop, { events }, 'body')
      const name = webhookName(context)
      requireSameAsPath('name', name, body.name)
      const secret = await shop.node.webhooks.save(name, { url, events, isOn: enabled })
      const saved = serializeWebhook(await requireWebhook(shop, name))
      return secret === null ? saved : shop.responses.json({ ...saved, secret }, 201)
    },
  }),
  administrator('system').delete('/api/admin/webhooks/{name}', {
    isSensitive: true,
    summary: 'Delete a webhook. Idempotent',
    response: 'Deleted, or did not exist',
    problems: writeProblems,
    handler: ({ shop, context }) => shop.node.webhooks.delete(webhookName(context)).catch(ignoreNotFound),
  }),
  administrator('system').post('/api/admin/webhooks/{name}/secret', {
    isSensitive: true,
    summary: 'Rotate the signing secret. The old secret also signs for 24 hours',
    headers: keyHeader,
    response: secretResponseSchema,
    handler: async ({ shop, context, staff }) => ({
      secret: await shop.node.webhooks.rotateSecret(
        webhookName(context),
        toSenderKey(staff, idempotencyKey(context)),
      ),
    }),
  }),
  administrator('system').post('/api/admin/webhooks/{name}/replay', {
    summary: 'Redeliver all events after a cursor, with their original ids',
    body: replayBody,
    response: 'The replay has started',
    problems: ['not-found', 'conflict', 'too-old', 'other-timeline', ...writeProblems],
    handler: ({ shop: { node }, context, body }) => {
      const name = webhookName(context)
      const after = parseFeedCursor(body.after)
      return after === 'latest' ? node.webhooks.skipPending(name) : node.webhooks.replay(name, after)
    },
  }),
  administrator('system').post('/api/admin/webhooks/{name}/retry', {
    summary: 'Retry the pending events now, instead of after their backoff',
    response: responseObject('WebhookRetry', { waiting: z.int().describe('How many events are pending') }),
    problems: ['not-found', 'conflict', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop, context }) => ({ waiting: await shop.node.webhooks.retry(webhookName(context)) }),
  }),
  administrator('system').post('/api/admin/webhooks/{name}/test', {
    summary: 'Send a `webhook.test` event, and wait up to 15 seconds for the response',
    response: deliveryResponseSchema,
    problems: ['not-found'],
    handler: async ({ shop, context }) =>
      serializeDelivery(await shop.node.webhooks.test(webhookName(context))),
  }),
]
