import { z } from '@hono/zod-openapi'
import { subscriberSchema } from '#features/subscribers/node/subscriber.ts'
import { subscribersOf } from '#features/subscribers/service.ts'
import type { AppContext } from '#http/core/context.ts'
import { queryTextLengthMax } from '#http/core/limits.ts'
import { administrator } from '#http/core/routes/endpoint.ts'
import { pathParameter } from '#http/core/routes/input.ts'
import { encode, moneyResponse } from '#http/core/routes/money.ts'
import { pageQuery, requestObject } from '#http/core/routes/request-schemas.ts'
import { createListSchema, responseObject, timeField } from '#http/core/routes/response-schemas.ts'
import { mapPage } from '#http/core/routes/responses.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { addressSchema } from '#util/postal-address.ts'
import { examinedOrdersMax, type Customer } from './node/customer.ts'
import { noteResponse, serializeNote } from './notes.ts'
import { customersOf } from './service.ts'

/** The query of the list of customers. */
export const customersQuery = pageQuery.extend({
  q: z
    .string()
    .min(1)
    .max(queryTextLengthMax)
    .optional()
    .describe(
      'Words that must each be part of one order’s contact, or of the account. ' +
        'A short or empty page may still have a `next`',
    ),
})

const subscriptionSchema = subscriberSchema.pick({
  status: true,
  source: true,
  wording: true,
  requestedAt: true,
  confirmedAt: true,
  unsubscribedAt: true,
})

const recordsResponse = createListSchema(
  responseObject('PersonalRecord', {
    list: z.string().describe('The names of the extension and of its list, such as `reviews:reviews`'),
    value: z.record(z.string(), z.unknown()),
  }),
)
const recordsBody = requestObject('PersonalRecordsRequest', {
  email: z.string().trim().min(3).max(254),
  cursor: z
    .string()
    .regex(/^o[\da-f]{32}$/)
    .optional()
    .describe('The `next` of the previous page'),
})

async function readRecords({ node: { records } }: AppContext, email: string, cursor?: string) {
  const { items } = await records.listPersonal(email, cursor)
  const last = items.at(-1)?.id
  const hasMore = last !== undefined && (await records.listPersonal(email, last)).items.length > 0
  return {
    items: items.map(({ kind, json }) => ({ list: kind, value: JSON.parse(json) as unknown })),
    next: hasMore ? last : null,
  }
}

const customerResponse = responseObject('Customer', {
  id: z.string().describe('The id of one of the orders, or of the account. Any other of these ids works too'),
  email: z
    .string()
    .nullable()
    .describe('Null if the orders have none. Their name and address then identify them'),
  name: z.string().nullable(),
  account: z
    .object({
      id: z.string(),
      createdAt: timeField,
      isEmailVerified: z.boolean(),
      hasPassword: z.boolean().describe('False for an imported customer who has not set one yet'),
    })
    .nullable(),
  orderCount: z.int(),
  spent: moneyResponse.describe('The totals of the orders, less what was canceled or credited'),
  paid: moneyResponse.describe('The part of `spent` that the customer has paid'),
  amountDue: moneyResponse.describe('What the customer owes'),
  refundDue: moneyResponse.describe('What the shop owes the customer'),
  isComplete: z.boolean().describe(`False if the figures cover only the latest ${examinedOrdersMax} orders`),
  lastOrder: z.object({ id: z.string(), at: timeField }).nullable(),
  addresses: z.array(addressSchema).describe('Newest first. A list has only the first'),
  notes: z.array(noteResponse).describe('Newest first. A list has none'),
  group: z
    .string()
    .optional()
    .describe('The id of the customer group that lists the address. A list has none'),
  subscriber: subscriptionSchema
    .optional()
    .describe('What the mailing list has about the address. A list has none'),
  records: recordsResponse
    .optional()
    .describe('The first page of what extensions store about the address, if anything. A list has none'),
})

function serializeCustomer({ node }: AppContext, customer: Customer) {
  return encode(
    customerResponse,
    { ...customer, email: customer.email || null, notes: customer.notes.map(serializeNote) },
    node.catalog.currency(),
  )
}

/** The endpoints that read customers. */
export const customerRoutes = [
  administrator('customers:read').get('/api/admin/customers', {
    summary: 'List the customers with an order, latest order first, and then the other accounts',
    query: customersQuery,
    response: createListSchema(customerResponse),
    problems: ['no-primary', 'overloaded'],
    handler: async ({ shop, query }) =>
      mapPage(await customersOf(shop).list(omitUndefined(query)), (customer) =>
        serializeCustomer(shop, customer),
      ),
  }),
  administrator('customers:read').get('/api/admin/customers/{id}', {
    summary: 'Get the customer of an order or an account. GET /api/admin/orders?email= lists the orders',
    response: customerResponse,
    problems: ['not-found', 'no-primary', 'overloaded'],
    handler: async ({ shop, context }) => {
      const customer = await customersOf(shop).get(pathParameter(context, 'id'))
      if (customer.email === '') return serializeCustomer(shop, customer)
      const subscriber = await subscribersOf(shop).find(customer.email)
      const records = await readRecords(shop, customer.email)
      const group = await shop.node.groups.findForAddress(customer.email)
      return {
        ...serializeCustomer(shop, customer),
        ...(group && { group: group.id }),
        ...(records.items.length > 0 && { records }),
        ...(subscriber && { subscriber: subscriptionSchema.parse(subscriber) }),
      }
    },
  }),
  administrator('customers:read').post('/api/admin/personal-records/search', {
    summary:
      'List what extensions store about an email address, also those that were removed. Changes nothing',
    body: recordsBody,
    response: recordsResponse,
    problems: ['no-primary'],
    handler: ({ shop, body }) => readRecords(shop, body.email, body.cursor),
  }),
]
