import { z } from '@hono/zod-openapi'
import type { AppRequest } from '#http/core/context.ts'
import { getCurrency } from '#http/core/currencies.ts'
import { anybody } from '#http/core/routes/endpoint.ts'
import { pathParameter, readBody } from '#http/core/routes/input.ts'
import { writeProblems } from '#http/core/routes/problems.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { paymentMethodSchema } from '#node/shop/orders/payment-methods.ts'
import { invalidField } from '#util/field-errors.ts'
import { describeMethod } from './actions.ts'

/** The response schema of a payment method. */
export const methodResponse = responseObject('PaymentMethod', {
  id: paymentMethodSchema.describe('The `paymentMethod` of an order'),
  name: z.string().describe('In the shop’s own language, or in that of `language`'),
  description: z.string().describe('Plain text with line breaks'),
  gateways: z
    .array(z.object({ id: z.string(), name: z.string(), brands: z.array(z.string()) }))
    .optional()
    .describe('The choices for `online`. Add `&gateway=ID` to an order’s `paymentUrl`, or that page asks'),
})

/**
 * The size limit for a provider's webhook. An event embeds the whole payment or refund that it is about, so
 * it can be larger than other JSON bodies.
 */
const eventSizeBytesMax = 512 * 1024
const webhookSpec = {
  // Pass the body on unparsed, because the provider's signature covers its exact bytes.
  isBodyRaw: true,
  bodySizeBytesMax: eventSizeBytesMax,
  response: z.object({ received: z.literal(true) }),
  problems: ['not-found', ...writeProblems, 'overloaded'],
} as const

async function receiveWebhook({ shop, context }: AppRequest, gateway: string) {
  const body = (await readBody(context)).toString()
  // Drop the Cookie header before passing the request to the gateway. A browser could be made to send this
  // request, and the gateway's code must not see its session cookie.
  const { cookie: _cookie, ...headers } = context.req.header()
  await shop.node.gateways.receiveWebhook(gateway, { headers, body })
  return { received: true }
}

/**
 * The endpoints that list the shop's payment methods, and that receive webhooks from payment providers. Any
 * node can handle a webhook.
 */
export const paymentRoutes = [
  anybody.get('/api/payment-methods', {
    summary:
      'List the payment methods that the shop has in a currency. A cart’s quote lists those that can take it',
    cost: costs.local,
    isTranslated: true,
    response: z.object({ methods: z.array(methodResponse) }),
    handler: ({ shop }) => {
      const purchase = { currency: getCurrency(shop).code }
      return {
        methods: shop.node.payments.listMethods(purchase).map((id) => describeMethod(shop, id, purchase)),
      }
    },
  }),
  anybody.post('/api/stripe/webhook', {
    summary: 'Receive an event from Stripe. Only Stripe calls it',
    cost: costs.remote,
    headers: z.object({ 'Stripe-Signature': z.string().describe('Stripe’s signature of the body') }),
    body: z.record(z.string(), z.unknown()).describe('A snapshot event'),
    ...webhookSpec,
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
    ...webhookSpec,
    handler: (request) => receiveWebhook(request, pathParameter(request.context, 'gateway')),
  }),
]
