import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { administrator, anybody, tagged, textResponse } from '#http/core/routes/endpoint.ts'
import { pathParameter } from '#http/core/routes/input.ts'
import { writeProblems } from '#http/core/routes/problems.ts'
import { emailField, pageQuery, requestObject } from '#http/core/routes/request-schemas.ts'
import { createListSchema, responseObject } from '#http/core/routes/response-schemas.ts'
import { mapPage } from '#http/core/routes/responses.ts'
import { settingEndpoints } from '#http/core/routes/setting-endpoints.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { getWording, isListOffered, requestSubscription } from './actions.ts'
import { exportQuery, exportSubscribers } from './export.ts'
import { subscriberStatuses, subscribersPerPageMax, wordingLengthMax } from './node/subscriber.ts'
import { mailingListSchema, mailingListSetting, serializeSubscriber, subscriberResponse } from './schemas.ts'
import { subscribersOf } from './service.ts'

const path = '/api/admin/subscribers'

/** The query of the list of subscribers. */
export const subscribersQuery = pageQuery.extend({
  status: z.enum(subscriberStatuses).default('subscribed'),
  email: z.string().max(254).optional().describe('Finds one address, whatever its status'),
  cursor: z
    .string()
    .regex(/^\d{1,15}$/)
    .optional(),
})

/** Returns a page of subscribers, newest first. */
export async function listSubscribers(shop: AppContext, query: z.output<typeof subscribersQuery>) {
  const { status, email, cursor, limit } = query
  if (email)
    return {
      items: [await subscribersOf(shop).find(email)].filter((item) => item !== null),
      next: null,
    }
  const { items, next } = await subscribersOf(shop).list({
    status,
    limit,
    cursor: cursor ? Number(cursor) : undefined,
  })
  return { items, next: next?.toString() ?? null }
}

const importBody = requestObject('SubscriberImport', {
  wording: z.string().trim().min(1).max(wordingLengthMax).describe('How these people have agreed'),
  subscribers: z
    .array(
      z.strictObject({
        email: emailField,
        status: exportQuery.shape.status,
        confirmedAt: z.iso.datetime({ offset: true }).nullable().default(null),
      }),
    )
    .max(subscribersPerPageMax),
})
const importResponse = responseObject('SubscriberImportResult', {
  subscribed: z.int(),
  unsubscribed: z.int(),
  unchanged: z.int(),
  left: z.int().describe('Not subscribed, because they have unsubscribed earlier'),
  erased: z.int().describe('Skipped, because their data was erased'),
})

/** The endpoints of the mailing list. */
export const subscriberRoutes = [
  ...tagged('users', [
    anybody.get('/api/mailing-list', {
      summary: 'Get whether the shop offers a mailing list, and the text to show with its form',
      cost: costs.local,
      isTranslated: true,
      response: responseObject('MailingListOffer', { isOffered: z.boolean(), wording: z.string() }),
      handler: ({ shop }) => ({ isOffered: isListOffered(shop), wording: getWording(shop) }),
    }),
    anybody.post('/api/subscriptions', {
      summary: 'Email an address the link that subscribes it. The response is the same for every address',
      cost: costs.remote,
      isTranslated: true,
      body: requestObject('Subscription', { email: emailField }),
      response: 'Accepted',
      problems: ['not-found', 'too-many-requests', ...writeProblems],
      handler: (request) => requestSubscription(request, request.body.email, 'api'),
    }),
  ]),
  ...settingEndpoints('/api/admin/mailing-list', mailingListSetting, {
    get: { permission: 'settings:read', summary: 'Get whether the mailing list is on' },
    put: { permission: 'settings:write', summary: 'Turn the mailing list on or off' },
    name: 'MailingList',
    fields: mailingListSchema.shape,
  }),
  administrator('customers:read').get(path, {
    summary: 'List the subscribers of one status, newest first',
    query: subscribersQuery,
    response: createListSchema(subscriberResponse),
    problems: ['no-primary'],
    handler: async ({ shop, query }) => mapPage(await listSubscribers(shop, query), serializeSubscriber),
  }),
  administrator('customers:read').get(`${path}/export`, {
    summary: 'Export the subscribers as CSV, each with the link that unsubscribes it',
    query: exportQuery,
    response: textResponse('text/csv'),
    problems: ['no-primary'],
    handler: (request) => exportSubscribers(request, request.query.status),
  }),
  administrator('customers:write').post(`${path}/import`, {
    summary:
      'Import addresses without emailing them. One that has left or was erased is never subscribed. Idempotent',
    body: importBody,
    response: importResponse,
    handler: ({ shop, body }) => {
      const addresses = body.subscribers.map(({ email, status, confirmedAt: at }) => ({
        email,
        isSubscribed: status === 'subscribed',
        confirmedAt: at && new Date(at).toISOString(),
      }))
      return subscribersOf(shop).import(addresses, body.wording)
    },
  }),
  administrator('customers:write').post(`${path}/{id}/unsubscribe`, {
    summary: 'Unsubscribe an address. Idempotent',
    response: 'Unsubscribed',
    handler: ({ shop, context }) => subscribersOf(shop).unsubscribe(pathParameter(context, 'id')),
  }),
]
