import { z } from '@hono/zod-openapi'
import { instructionsLengthMax } from '../../../../node/shop/orders/payment-methods.ts'
import { responseObject } from '../../../core/routes/response-schemas.ts'
import { singletonEndpoints } from '../../../core/routes/setting-endpoints.ts'

const methodBody = z
  .strictObject({
    enabled: z.boolean(),
    instructions: z
      .string()
      .trim()
      .max(instructionsLengthMax)
      .default('')
      .describe('Plain text for the order page, the confirmation and the invoice. Bank transfer requires it'),
  })
  .default({ enabled: false, instructions: '' })
const methodResponse = z.object({ enabled: z.boolean(), instructions: z.string() })

/** The endpoints for the manual payment methods. Only operators write them, because they say where the money goes. */
export const paymentMethodRoutes = singletonEndpoints('/api/admin/payment-methods', {
  get: { permission: 'catalog:read', summary: 'Get the settings for bank transfer and payment on delivery' },
  put: {
    permission: 'system',
    summary: 'Replace the settings for bank transfer and payment on delivery. An omitted method is disabled',
  },
  body: z.strictObject({ bankTransfer: methodBody, onDelivery: methodBody }),
  response: responseObject('PaymentSettings', { bankTransfer: methodResponse, onDelivery: methodResponse }),
  read: ({ node }) => node.payments.settings(),
  write: async ({ shop, body }, ifMatch) => ({
    value: body,
    revision: await shop.node.payments.configure(body, ifMatch),
  }),
})
