import { z } from '@hono/zod-openapi'
import { invalidField } from '../../../../node/util/field-errors.ts'
import { anybody, writeProblems } from '../../../core/routes/endpoint.ts'
import { readBody } from '../../../core/routes/input.ts'
import { costs } from '../../../core/server/rate-limits/costs.ts'

/** An event embeds its object, which can be larger than other JSON bodies. */
const eventSizeBytesMax = 512 * 1024

/** The endpoint to which Stripe sends its events. Any node takes them. */
export const stripeWebhookRoutes = [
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
    handler: async ({ shop, context }) => {
      const body = await readBody(context)
      const signature = context.req.header('stripe-signature') ?? ''
      if (signature === '') throw invalidField('Stripe-Signature', 'missing')
      await shop.node.stripe.receiveWebhook(body, signature)
      return { received: true }
    },
  }),
]
