import { z } from '@hono/zod-openapi'
import { instructionsLengthMax, type PaymentSettings } from '../../../../node/shop/orders/payment-methods.ts'
import type { SettingValue } from '../../../../node/shop/settings/setting.ts'
import type { AppContext } from '../../../core/context.ts'
import { administrator } from '../../../core/routes/endpoint.ts'
import { responseObject } from '../../../core/routes/response-schemas.ts'
import { readIfMatch, replaceSpec, toEtagHeader } from '../../../core/routes/versions.ts'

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
const settingsResponse = responseObject('PaymentSettings', {
  bankTransfer: methodResponse,
  onDelivery: methodResponse,
})

function toResponse({ responses }: AppContext, { value, revision }: SettingValue<PaymentSettings>): Response {
  return responses.json(value, 200, toEtagHeader(revision))
}

/** The endpoints for the manual payment methods. Only operators write them, because they say where the money goes. */
export const paymentMethodRoutes = [
  administrator('catalog:read').get('/api/admin/payment-methods', {
    summary: 'Get the settings for bank transfer and payment on delivery',
    responses: { 200: settingsResponse },
    handler: ({ shop }) => toResponse(shop, shop.node.payments.settings()),
  }),
  administrator('system').put('/api/admin/payment-methods', {
    ...replaceSpec,
    summary: 'Replace the settings for bank transfer and payment on delivery. An omitted method is disabled',
    body: z.strictObject({ bankTransfer: methodBody, onDelivery: methodBody }),
    responses: { 200: settingsResponse },
    handler: async ({ shop, context, body: value }) =>
      toResponse(shop, { value, revision: await shop.node.payments.configure(value, readIfMatch(context)) }),
  }),
]
