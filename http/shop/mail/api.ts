import { z } from '@hono/zod-openapi'
import { administrator } from '#http/core/routes/endpoint.ts'
import { lookupProblems } from '#http/core/routes/problems.ts'
import { emailField, requestObject } from '#http/core/routes/request-schemas.ts'
import { responseObject, createListSchema } from '#http/core/routes/response-schemas.ts'
import { settingEndpoints } from '#http/core/routes/setting-endpoints.ts'
import { serializeDelivery } from '#http/shop/events/schemas.ts'
import { defaultMailLimits, mailLimitMax, mailSetting } from '#node/shop/mail/mail.ts'
import { mailProblems } from '#node/shop/mail/status.ts'
import {
  audienceField,
  type Preview,
  eventIdField,
  requireMail,
  inlineAttachments,
  pathMail,
} from './actions.ts'

const timestamp = z.iso.datetime()
const limitField = z.int().min(1).max(mailLimitMax).optional()
const problemField = z.enum(mailProblems).nullable()

const settingFields = {
  senderAddress: emailField.nullable().describe('The From address. Emails wait until it is set'),
  merchantAddress: emailField.nullable().describe('Gets a copy of new orders and withdrawals'),
  unverifiedPerAddressMax: limitField.describe(
    'The most emails to one address: per day about unpaid orders, and per hour about accounts. ' +
      `Default: ${defaultMailLimits.unverifiedPerAddressMax}`,
  ),
  unverifiedPerHourMax: limitField.describe(
    'The most emails per hour about unpaid orders, and as many about accounts. ' +
      `Default: ${defaultMailLimits.unverifiedPerHourMax}`,
  ),
}

const deliveryResponse = responseObject('MailDelivery', {
  at: timestamp,
  event: z.string().nullable().describe('The `id` of the event; null for a test'),
  type: z.string(),
  subject: z.string().describe('What the event is about, such as the order id'),
  audience: audienceField,
  problem: problemField.describe('Null if the SMTP server accepted the email'),
  status: z.int().nullable().describe('The SMTP reply code; null if there was no reply'),
  node: z.string().describe('The node that made the attempt'),
  durationMs: z.number(),
  answer: z.string().describe('The start of the reply without email addresses, or the error'),
})

const queueResponse = z.object({
  audience: audienceField,
  waiting: z.int().describe('Queued emails. More may wait in the feed'),
  oldestAt: timestamp.nullable(),
  failingSince: timestamp.nullable(),
  failed: z.array(z.object({ event: z.string(), at: timestamp })).describe('The latest undeliverable emails'),
})

const statusResponse = responseObject('MailStatus', {
  enabled: z.boolean().describe('True from the first start of a node with an SMTP server'),
  problem: problemField.describe('Why emails are waiting'),
  nodes: z.array(z.object({ node: z.string(), hasSmtp: z.boolean() })),
  queues: z.array(queueResponse).describe('Empty while email is off, or the primary is unreachable'),
  deliveries: z.array(deliveryResponse),
})

const summaryResponse = responseObject('MailSummary', {
  event: z.string(),
  audience: audienceField,
  type: z.string(),
  at: timestamp.describe('The time of the event'),
  to: z.string(),
  subject: z.string(),
})

function serializeSummary({ event, audience, mail }: Preview): z.input<typeof summaryResponse> {
  const { number, type, at } = event
  return { event: String(number), audience, type, at, to: mail.to, subject: mail.subject }
}

/** The endpoints that configure email, and show and resend emails. */
export const mailRoutes = [
  administrator('customers:read').get('/api/admin/mail', {
    summary: 'Get the state of email delivery, with recent attempts',
    response: statusResponse,
    handler: async ({ shop }) => {
      const { isOn, problem, nodes, queues, deliveries } = await shop.node.mail.status()
      return {
        enabled: isOn,
        problem,
        nodes,
        queues: queues.map(({ audience, state: { waiting, oldestAt, failingSince, givenUp } }) => {
          const failed = givenUp.map(({ event, at }) => ({ event: String(event), at }))
          return { audience, waiting, oldestAt, failingSince, failed }
        }),
        deliveries: deliveries.map(serializeDelivery),
      }
    },
  }),
  ...settingEndpoints('/api/admin/mail/settings', mailSetting, {
    get: {
      permission: 'customers:read',
      summary: 'Get the sender’s and the merchant’s email address, and the limits',
    },
    put: {
      permission: 'system',
      isSensitive: true,
      summary: 'Set the sender’s and the merchant’s email address, and the limits',
      problems: ['precondition-failed', 'no-primary', 'outcome-unknown'],
    },
    name: 'MailSettings',
    fields: settingFields,
  }),
  administrator('system').post('/api/admin/mail/test', {
    summary: 'Send a test email from this node, and wait up to a minute for the SMTP server',
    body: requestObject('TestMail', { to: emailField }),
    response: deliveryResponse,
    problems: [],
    handler: async ({ shop, body: { to } }) =>
      serializeDelivery(await shop.node.mail.test(to, shop.branding.brand.name)),
  }),
  administrator('system').post('/api/admin/mail/discard', {
    summary: 'Discard the waiting and failed emails. Without an SMTP server, this turns email off',
    response: 'Discarded',
    handler: ({ shop }) => shop.node.mail.discard(),
  }),
  administrator('customers:read').get('/api/admin/mail/messages', {
    summary: 'List the emails of past events, newest first, whether or not they were sent',
    query: z.object({ cursor: eventIdField.optional().describe('`next` of the previous page') }),
    response: createListSchema(summaryResponse),
    problems: ['no-primary'],
    handler: async ({ shop, query: { cursor } }) => {
      const { items, next } = await shop.node.mail.previews.list(cursor ? Number(cursor) : undefined)
      return { items: items.map(serializeSummary), next: next?.toString() ?? null }
    },
  }),
  administrator('customers:read').get('/api/admin/mail/messages/{event}/{audience}', {
    summary:
      'Render an email as it would be sent now. Emails about accounts need the role `owner` or `operator`',
    response: summaryResponse.extend({ text: z.string(), html: z.string() }),
    problems: lookupProblems,
    handler: async ({ shop, context, staff }) => {
      const preview = await requireMail(shop, context, staff)
      return { ...serializeSummary(preview), text: preview.mail.text, html: inlineAttachments(preview.mail) }
    },
  }),
  administrator('orders:write').post('/api/admin/mail/messages/{event}/{audience}/resend', {
    summary: 'Queue an email again, with the same Message-ID',
    response: 'Queued',
    handler: ({ shop, context }) => shop.node.mail.resend(...pathMail(context)),
  }),
]
