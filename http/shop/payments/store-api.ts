import { z } from '@hono/zod-openapi'
import { getAmountDue } from '../../../node/shop/orders/ledger/ledger.ts'
import { paymentMethodSchema } from '../../../node/shop/orders/payment-methods.ts'
import { SoukError } from '../../../node/util/errors.ts'
import { invalidField } from '../../../node/util/field-errors.ts'
import type { AppRequest } from '../../core/context.ts'
import { anybody } from '../../core/routes/endpoint.ts'
import { readBody } from '../../core/routes/input.ts'
import { moneyResponse, serializeMoney } from '../../core/routes/money.ts'
import { writeProblems } from '../../core/routes/problems.ts'
import { pickFields, responseObject } from '../../core/routes/response-schemas.ts'
import { costs } from '../../core/server/rate-limits/costs.ts'
import { isCurrentLink, getOrderLinks } from '../orders/order-links.ts'
import { toPublicOrder } from '../orders/public-order.ts'
import { orderResponse } from '../orders/schemas.ts'
import { serializeOrder } from '../orders/serializers.ts'
import { describeMethod } from './actions.ts'

/** The response schema of a payment method. */
export const methodResponse = responseObject('PaymentMethod', {
  id: z.enum(paymentMethodSchema.options).describe('The `paymentMethod` of an order'),
  name: z.string().describe('In the shop’s language'),
  description: z.string().describe('Plain text with line breaks'),
  gateways: z
    .array(z.object({ id: z.string(), name: z.string(), brands: z.array(z.string()) }))
    .optional()
    .describe('The choices for `online`. Add `&gateway=ID` to an order’s `paymentUrl`, or that page asks'),
})

const visibleOrderSchema = orderResponse.pick({
  number: true,
  status: true,
  lines: true,
  pricesIncludeTax: true,
  discount: true,
  shipping: true,
  tax: true,
  total: true,
  current: true,
})
const paymentResponseSchema = visibleOrderSchema
  .extend({
    order: z.string().describe('The order’s id, for reporting the payment'),
    due: moneyResponse.describe('The amount to pay now: the total, less credits and earlier payments'),
    paidUrl: z.string().describe('Where to redirect the shopper after a payment'),
    unpaidUrl: z.string().describe('Where to redirect the shopper without a payment'),
  })
  .openapi('Payment')

/** An event embeds its object, which can be larger than other JSON bodies. */
const eventSizeBytesMax = 512 * 1024

async function receiveWebhook({ shop, context }: AppRequest, gateway: string) {
  const body = (await readBody(context)).toString()
  // A browser may send this request, and its session is not for a gateway.
  const { cookie: _cookie, ...headers } = context.req.header()
  await shop.node.gateways.receiveWebhook(gateway, { headers, body })
  return { received: true }
}

/**
 * The endpoints for the shop's payment methods, for the payment page, and for the webhooks of
 * providers, which any node takes.
 */
export const paymentRoutes = [
  anybody.get('/api/payment-methods', {
    summary: 'List the payment methods that the shop has. A cart’s quote lists those that can take it',
    cost: costs.local,
    responses: { 200: z.object({ methods: z.array(methodResponse) }) },
    handler: ({ shop }) => ({
      methods: shop.node.payments.listMethods().map((id) => describeMethod(shop, id)),
    }),
  }),
  anybody.get('/api/payments/{reference}', {
    summary: 'Get the payment for the `reference` that the payment page received',
    cost: costs.remote,
    responses: { 200: paymentResponseSchema },
    problems: ['not-found', 'no-primary'],
    handler: async ({ shop, context }) => {
      const { node } = shop
      const orderLinks = getOrderLinks(shop)
      const claims = orderLinks.verify(context.req.param('reference') ?? '')
      const order =
        claims?.scope === 'payment' ? toPublicOrder((await node.orders.get(claims.id)).order) : null
      if (claims === null || order === null || !isCurrentLink(claims, order))
        throw new SoukError('not-found', 'this payment reference is invalid or has expired')
      const currency = node.catalog.currency()
      return {
        ...pickFields(visibleOrderSchema, serializeOrder(order, currency)),
        order: order.id,
        due: serializeMoney(getAmountDue(order), currency),
        ...orderLinks.returnUrls(order),
      }
    },
  }),
  anybody.post('/api/stripe/webhook', {
    summary: 'Receive an event from Stripe. Only Stripe calls it',
    cost: costs.remote,
    headers: z.object({ 'Stripe-Signature': z.string().describe('Stripe’s signature of the body') }),
    body: z.record(z.string(), z.unknown()).describe('A snapshot event'),
    // The signature covers the body's exact bytes.
    isBodyRaw: true,
    bodySizeBytesMax: eventSizeBytesMax,
    responses: { 200: z.object({ received: z.literal(true) }) },
    problems: ['not-found', ...writeProblems, 'overloaded'],
    handler: async (request) => {
      if (!request.context.req.header('stripe-signature')) throw invalidField('Stripe-Signature', 'missing')
      return await receiveWebhook(request, 'stripe')
    },
  }),
  anybody.post('/api/gateways/{gateway}/webhook', {
    summary: 'Receive an event from the provider of a gateway, such as `paypal`. Only that provider calls it',
    cost: costs.remote,
    body: z.record(z.string(), z.unknown()).describe('As the provider defines it'),
    bodyTypes: ['application/json', 'application/x-www-form-urlencoded'],
    isBodyRaw: true,
    bodySizeBytesMax: eventSizeBytesMax,
    responses: { 200: z.object({ received: z.literal(true) }) },
    problems: ['not-found', ...writeProblems, 'overloaded'],
    handler: (request) => receiveWebhook(request, request.context.req.param('gateway') ?? ''),
  }),
]
