/** Webhooks for programs: making and changing them, what they have sent, and sending it again. */
import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { Fault } from '../../../node/kit/faults.ts'
import {
  urlProblem,
  webhookEventsMax,
  webhookNamePattern,
  webhookUrlLengthMax,
} from '../../../node/webhooks/webhook.ts'
import type { Delivery, WebhookView } from '../../../node/webhooks/webhook.ts'
import type { Endpoint } from '../../endpoint.ts'
import { administrator } from '../../endpoint.ts'
import { placeOf, placeText, wantedType } from '../../feed/document.ts'
import { pathId, requireSameAsPath } from '../../kit/input.ts'
import { pathField, readOnlyField } from '../../kit/schemas.ts'

export const webhookBody = z
  .strictObject({
    url: z
      .string()
      .max(webhookUrlLengthMax)
      .superRefine((url, context) => {
        const message = urlProblem(url)
        if (message !== null) context.addIssue({ code: 'custom', message })
      })
      .openapi({ example: 'https://example.com/souk' }),
    events: z
      .array(wantedType)
      .max(webhookEventsMax)
      .default([])
      .openapi({
        description:
          'Like `order.placed`, or `product` for all of a subject. Empty: everything, also what later releases add',
        example: ['order'],
      }),
    enabled: z.boolean().default(true).openapi({ description: 'Once on again, it goes on where it was' }),
    name: pathField,
    disabled: readOnlyField,
    state: readOnlyField,
    deliveries: readOnlyField,
  })
  .openapi('NewWebhook')

const moment = z.iso.datetime()

const webhookDocument = z
  .object({
    name: z.string(),
    url: z.string(),
    events: z.array(z.string()),
    enabled: z.boolean(),
    disabled: z
      .object({
        at: moment,
        why: z.string().nullable().openapi({ description: 'Null when an operator wanted it' }),
      })
      .nullable(),
    state: z
      .object({
        waiting: z.int().openapi({ description: 'Events that were begun and not accepted yet' }),
        oldestAt: moment.nullable().openapi({ description: 'When the oldest of them happened' }),
        failingSince: moment.nullable().openapi({ description: 'Nothing was accepted since then' }),
        givenUp: z
          .array(z.object({ event: z.string(), at: moment }))
          .openapi({ description: 'The last events that were refused for three days' }),
      })
      .nullable()
      .openapi({ description: 'Null while the primary can’t be asked' }),
  })
  .openapi('Webhook')

const deliveryDocument = z
  .object({
    at: moment,
    event: z.string().nullable().openapi({ description: 'The `id` of the event; null for a test' }),
    type: z.string(),
    subject: z.string().openapi({ description: 'The order, the account, or the handle of the product' }),
    status: z.int().nullable().openapi({ description: 'Null when no answer came' }),
    durationMs: z.number(),
    answer: z.string().openapi({ description: 'How the answer begins, or why there was none' }),
  })
  .openapi('WebhookDelivery')

const secretDocument = z
  .object({ secret: z.string().openapi({ description: 'Checks signatures. It is not shown again' }) })
  .openapi('WebhookSecret')

const replayBody = z
  .strictObject({
    after: placeText.openapi({ description: 'The `id` of an event. `latest` skips all that waits' }),
  })
  .openapi('WebhookReplay')

type WebhookDocument = z.input<typeof webhookDocument>

function documentOf({ off, state, ...webhook }: WebhookView): WebhookDocument {
  const { name, url, events } = webhook
  const document = { name, url, events, enabled: off === null, disabled: off }
  if (state === null) return { ...document, state }
  const { waiting, oldestAt, failingSince } = state
  const givenUp = state.givenUp.map(({ event, at }) => ({ event: String(event), at }))
  return { ...document, state: { waiting, oldestAt, failingSince, givenUp } }
}

function deliveryOf(delivery: Delivery): z.input<typeof deliveryDocument> {
  return { ...delivery, event: delivery.event === null ? null : String(delivery.event) }
}

export function webhookName(context: Context): string {
  return pathId(context, 'name', (raw) => z.string().regex(webhookNamePattern).parse(raw), 'webhook')
}

export function unknownWebhook(): Fault {
  return new Fault('not-found', 'there is no such webhook')
}

const changes = ['conflict', 'no-primary', 'outcome-unknown'] as const

export const webhookRoutes: readonly Endpoint[] = [
  administrator.get('/api/admin/webhooks', {
    summary: 'Programs elsewhere that the shop tells what happens, and how far each is',
    answers: { 200: z.object({ items: z.array(webhookDocument) }) },
    handler: async ({ shop }) =>
      shop.answers.json({ items: (await shop.replica.webhooks.list()).map(documentOf) }),
  }),
  administrator.get('/api/admin/webhooks/{name}', {
    summary: 'One of them, with its last deliveries and their answers',
    answers: { 200: webhookDocument.extend({ deliveries: z.array(deliveryDocument) }) },
    problems: ['not-found'],
    handler: async ({ shop, context }) => {
      const found = await shop.replica.webhooks.find(webhookName(context))
      if (found === null) throw unknownWebhook()
      return shop.answers.json({ ...documentOf(found), deliveries: found.deliveries.map(deliveryOf) })
    },
  }),
  administrator.put('/api/admin/webhooks/{name}', {
    summary:
      'Makes a webhook, which hears of everything from now on, or changes one. Its name has small letters, digits and dashes',
    body: webhookBody,
    answers: { 200: webhookDocument, 201: webhookDocument.extend(secretDocument.shape) },
    problems: ['not-found', ...changes],
    handler: async ({ shop, context, body }) => {
      const { url, events, enabled } = body
      const { webhooks } = shop.replica
      const name = webhookName(context)
      requireSameAsPath('name', name, body.name)
      const secret = await webhooks.save(name, { url, events, isOn: enabled })
      const saved = await webhooks.find(name)
      if (saved === null) throw unknownWebhook()
      const document = documentOf(saved)
      return secret === null ? shop.answers.json(document) : shop.answers.json({ ...document, secret }, 201)
    },
  }),
  administrator.delete('/api/admin/webhooks/{name}', {
    summary: 'Deletes a webhook, also when it is not there',
    answers: { 204: 'Deleted' },
    problems: changes,
    handler: async ({ shop, context }) => {
      await shop.replica.webhooks.delete(webhookName(context))
      return shop.answers.empty(204)
    },
  }),
  administrator.post('/api/admin/webhooks/{name}/secret', {
    summary: 'Makes another secret. For a day the old one signs, too',
    answers: { 200: secretDocument },
    problems: ['not-found', ...changes],
    handler: async ({ shop, context }) =>
      shop.answers.json({ secret: await shop.replica.webhooks.renewSecret(webhookName(context)) }),
  }),
  administrator.post('/api/admin/webhooks/{name}/replay', {
    summary: 'Sends everything after an event once more, under the same ids',
    body: replayBody,
    answers: { 204: 'It begins' },
    problems: ['not-found', 'too-old', 'other-timeline', ...changes],
    handler: async ({ shop, context, body: { after } }) => {
      await shop.replica.webhooks.replay(webhookName(context), placeOf(after))
      return shop.answers.empty(204)
    },
  }),
  administrator.post('/api/admin/webhooks/{name}/test', {
    summary: 'Sends an event `webhook.test` from this node, and waits up to 15 seconds for the answer',
    answers: { 200: deliveryDocument },
    problems: ['not-found'],
    handler: async ({ shop, context }) =>
      shop.answers.json(deliveryOf(await shop.replica.webhooks.test(webhookName(context)))),
  }),
]
