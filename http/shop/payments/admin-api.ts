import { z } from '@hono/zod-openapi'
import { sumBy } from 'es-toolkit/math'
import { mapValues } from 'es-toolkit/object'
import type { AppContext } from '#http/core/context.ts'
import { administrator } from '#http/core/routes/endpoint.ts'
import { moneyResponse, encode } from '#http/core/routes/money.ts'
import { lookupProblems } from '#http/core/routes/problems.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { singletonEndpoints } from '#http/core/routes/setting-endpoints.ts'
import { pathPayment } from '#http/shop/orders/payment/refunds.ts'
import { orderChangeSpec, pathOrder } from '#http/shop/orders/schemas.ts'
import { respondWithCurrent } from '#http/shop/orders/serializers.ts'
import { bankAccountSchema } from '#node/shop/currency/bank-account.ts'
import { instructionsLengthMax } from '#node/shop/orders/payment-methods.ts'
import {
  connectionSchema,
  disputeSchema,
  getChargedBack,
  nodeGatewaysSchema,
  turnSchema,
} from '#node/shop/payments/payment.ts'
import { countryCodes } from '#util/countries.ts'
import type { OrderId } from '#util/ids.ts'
import { preparePaymentSettings } from './settings.ts'

const source = { gateway: z.string(), provider: z.string().describe('The name of the gateway’s provider') }
const wait = {
  turn: turnSchema.optional().describe('Who must act next, if the provider says so'),
  reason: z.string().optional().describe('As the provider gives it'),
}
const orderField = z.object({
  ...source,
  ...wait,
  order: z.string(),
  number: z.string(),
  amount: moneyResponse,
})
const ordersField = z.array(orderField)

const unmatchedField = z.object({
  ...source,
  payment: z.string(),
  session: z.string(),
  order: z.string(),
  amount: moneyResponse,
  isConfirmed: z.boolean().describe('False if the shop could not ask whether it was paid'),
})

const backlogField = z
  .object({
    openOrders: z.int().describe('Orders with an open session or refund, up to 10,000 for each gateway'),
    pendingRefunds: ordersField,
    failedRefunds: ordersField.describe('Orders that still owe the money of a failed refund'),
    openDisputes: ordersField,
    unclearPayments: ordersField.describe(
      'Orders on hold because of money that the provider has not explained',
    ),
    waitingPayments: ordersField.describe('Payments that the merchant must accept or review at the provider'),
    testPayments: ordersField.describe('Payments in test mode that are not refunded'),
    unmatchedPayments: z
      .array(unmatchedField)
      .describe('The oldest 100 payments whose order or gateway is gone, until they are settled'),
  })
  .nullable()
  .describe('Null if no voter responded. Each list has the latest 100 orders')

const statusResponse = responseObject('GatewayStatus', {
  nodes: z.array(z.object(nodeGatewaysSchema.shape)).describe('The nodes that responded'),
  backlog: backlogField,
})

const stripeStatusResponse = responseObject('StripeStatus', {
  nodes: z
    .array(
      z.object({
        ...nodeGatewaysSchema.omit({ gateways: true }).shape,
        mode: connectionSchema.shape.mode.nullable(),
        hasWebhookSecret: z.boolean(),
        ...connectionSchema.pick({ lastWebhookAt: true, problems: true }).shape,
        unmatchedPayments: z.array(z.string()).describe('The ids in `backlog.unmatchedPayments`'),
      }),
    )
    .describe('The nodes that responded'),
  backlog: backlogField,
})

const recordFields = {
  sessions: z.array(
    z.object({
      ...source,
      id: z.string(),
      amount: moneyResponse,
      isLive: z.boolean(),
      status: z.enum(['open', 'processing', 'paid', 'failed', 'expired']),
      payment: z.string().nullable().describe('The provider’s id of the payment'),
      ...wait,
    }),
  ),
  refunds: z.array(
    z.object({
      id: z.string().nullable().describe('Null until the provider has created the refund'),
      payment: z.string(),
      amount: moneyResponse,
      status: z.enum(['requested', 'pending', 'succeeded', 'failed']),
      failure: z.string().nullable(),
      ...wait,
      isRecorded: z.boolean().describe('Whether the order’s history has it'),
    }),
  ),
  disputes: z.array(
    z.object({
      id: z.string(),
      payment: z.string(),
      amount: moneyResponse,
      status: z
        .enum(disputeSchema.shape.status.options)
        .describe('`refunded`: settled by an agreed refund. `unclear`: nothing is booked for it yet'),
      reason: z.string(),
      chargedBack: moneyResponse.describe('What it has taken, without holds, fees and refunds'),
      turn: wait.turn,
      isRefundable: z.boolean().optional().describe('Whether the provider allows a refund while it is open'),
    }),
  ),
}
const recordResponse = responseObject('OrderPayments', recordFields)

function filterByGateway<Item extends { gateway: string }>(items: readonly Item[], only?: string): Item[] {
  return items.filter(({ gateway }) => gateway === (only ?? gateway))
}

/**
 * Returns each node's gateway connections, and the payments, refunds and disputes that need attention. `only`
 * limits the latter to one gateway.
 */
async function readStatus({ node }: AppContext, only?: string) {
  const { nodes, backlog: all } = await node.gateways.status()
  if (all === null) return { nodes, backlog: null }
  const { openOrders, unmatchedPayments, refundedSoon: _refundedSoon, ...orderLists } = all
  const resolve = (code = node.currency.own().code) => node.currency.resolve(code)
  const backlog = {
    openOrders: sumBy(filterByGateway(openOrders, only), ({ count }) => count),
    ...mapValues(orderLists, (items) =>
      filterByGateway(items, only).map((item) => encode(orderField, item, resolve(item.currency))),
    ),
    unmatchedPayments: filterByGateway(unmatchedPayments, only).map((item) =>
      encode(unmatchedField, item, resolve(item.currency)),
    ),
  }
  return { nodes, backlog }
}

/** Returns an order's payment sessions, refunds and disputes. `only` limits them to one gateway. */
async function readRecord({ node }: AppContext, id: OrderId, only?: string) {
  const { order } = await node.orders.get(id)
  const record = (await node.gateways.find(order.id)) ?? { sessions: [], refunds: [], disputes: [] }
  const sessions = filterByGateway(record.sessions, only)
  const isOwn = ({ payment }: { payment: string }): boolean => sessions.some((one) => one.payment === payment)
  const body = {
    sessions,
    refunds: record.refunds.filter(isOwn).map((one) => ({ ...one, isRecorded: one.recorded !== null })),
    disputes: record.disputes.filter(isOwn).map((one) => ({ ...one, chargedBack: getChargedBack(one) })),
  }
  return encode(recordResponse, body, node.currency.resolve(order.currency))
}

/** The admin endpoints about payment gateways. None of them makes a request to a payment provider. */
export const gatewayRoutes = [
  administrator('finances:read').get('/api/admin/gateways', {
    summary: 'Get each node’s payment gateways, and the refunds, disputes and payments that need attention',
    response: statusResponse,
    handler: ({ shop }) => readStatus(shop),
  }),
  administrator('finances:read').get('/api/admin/orders/{id}/gateways', {
    summary: 'Get an order’s sessions, refunds and disputes at all gateways, oldest first',
    response: recordResponse,
    problems: lookupProblems,
    handler: ({ shop, context }) => readRecord(shop, pathOrder(context)),
  }),
  administrator('finances:read').get('/api/admin/stripe', {
    summary:
      'Get each node’s connection to Stripe, and the refunds, disputes and payments that need attention',
    response: stripeStatusResponse,
    handler: async ({ shop }) => {
      const { nodes, backlog } = await readStatus(shop, 'stripe')
      const unmatchedPayments = (backlog?.unmatchedPayments ?? []).map(({ payment }) => payment)
      const connections = nodes.map(({ gateways, ...node }) => {
        const own = gateways.find((gateway) => gateway.gateway === 'stripe')
        const { mode = null, acceptsWebhooks = false, lastWebhookAt = null, problems = [] } = own ?? {}
        return {
          ...node,
          mode,
          hasWebhookSecret: acceptsWebhooks,
          lastWebhookAt,
          problems,
          unmatchedPayments,
        }
      })
      return { nodes: connections, backlog }
    },
  }),
  administrator('finances:read').get('/api/admin/orders/{id}/stripe', {
    summary: 'Get an order’s Checkout sessions, refunds and disputes at Stripe, oldest first',
    response: responseObject('StripeOrder', recordFields),
    problems: lookupProblems,
    handler: ({ shop, context }) => readRecord(shop, pathOrder(context), 'stripe'),
  }),
  administrator('payments:write').post('/api/admin/orders/{id}/refunds/withdraw', {
    summary: 'Withdraw the order’s refunds that were not sent to the provider yet. Their money is due again',
    response: orderChangeSpec.response,
    handler: async (request) => {
      await request.shop.node.refunds.withdraw(pathOrder(request.context), request.staff.name)
      return await respondWithCurrent(request)
    },
  }),
  ...['gateways', 'stripe'].map((name) =>
    administrator('payments:write').post(`/api/admin/${name}/unmatched-payments/{payment}/settle`, {
      summary: 'Take a payment without an order off the list, after you have refunded it or sent its goods',
      response: 'Settled',
      problems: ['not-found', 'no-primary', 'outcome-unknown'],
      handler: ({ shop, context, staff }) =>
        shop.node.gateways.settleUnmatched(pathPayment(context), staff.name),
    }),
  ),
]

const methodFields = {
  enabled: z.boolean(),
  instructions: z
    .string()
    .trim()
    .max(instructionsLengthMax)
    .default('')
    .describe(
      'Plain text for the order page, the confirmation and the invoice. ' +
        'Bank transfer requires it or `account`',
    ),
}
const accountBody = z.strictObject({
  holder: z.string().trim().min(1).max(70),
  iban: z.string().max(50).describe('Spaces are ignored'),
  bic: z.string().max(20).default(''),
  bank: z.string().trim().max(100).default(''),
})
const countriesField = z
  .array(z.string())
  .min(1)
  .max(countryCodes.length)
  .optional()
  .describe('ISO 3166-1 codes. Without them, the method is offered for every country')
const disabled = { enabled: false, instructions: '' }
const methodResponse = z.object({ enabled: z.boolean(), instructions: z.string() })

/**
 * The endpoints for the settings of bank transfer and payment on delivery. Changing the settings needs the
 * `system` permission, because they include the bank account that shoppers pay into.
 */
export const paymentMethodRoutes = singletonEndpoints('/api/admin/payment-methods', {
  get: { permission: 'catalog:read', summary: 'Get the settings for bank transfer and payment on delivery' },
  put: {
    permission: 'system',
    isSensitive: true,
    summary: 'Replace the settings for bank transfer and payment on delivery. An omitted method is disabled',
  },
  body: z.strictObject({
    bankTransfer: z.strictObject({ ...methodFields, account: accountBody.optional() }).default(disabled),
    onDelivery: z.strictObject({ ...methodFields, countries: countriesField }).default(disabled),
  }),
  response: responseObject('PaymentSettings', {
    bankTransfer: methodResponse.extend({ account: bankAccountSchema.optional() }),
    onDelivery: methodResponse.extend({ countries: countriesField }),
  }),
  read: ({ node }) => node.payments.settings(),
  write: async ({ shop, body }, ifMatch) => {
    const value = preparePaymentSettings(body)
    return { value, revision: await shop.node.payments.configure(value, ifMatch) }
  },
})
