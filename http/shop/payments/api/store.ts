import { z } from '@hono/zod-openapi'
import { getAmountDue } from '../../../../node/shop/orders/ledger.ts'
import { SoukError } from '../../../../node/util/errors.ts'
import { anybody } from '../../../core/routes/endpoint.ts'
import { moneyResponse, serializeMoney } from '../../../core/routes/money.ts'
import { pickFields } from '../../../core/routes/response-schemas.ts'
import { costs } from '../../../core/server/rate-limits/costs.ts'
import { isCurrentLink, getOrderLinks } from '../../orders/order-links.ts'
import { orderResponse } from '../../orders/schemas.ts'
import { serializeOrder } from '../../orders/serializers.ts'
import { methodResponse, describeMethod } from '../actions.ts'

const visibleOrderSchema = orderResponse.pick({
  number: true,
  status: true,
  lines: true,
  pricesIncludeTax: true,
  discount: true,
  shipping: true,
  tax: true,
  total: true,
})
const paymentResponseSchema = visibleOrderSchema
  .extend({
    order: z.string().describe('The order’s id, for reporting the payment'),
    due: moneyResponse.describe('The amount to pay now: the total, less credits and earlier payments'),
    paidUrl: z.string().describe('Where to redirect the shopper after a payment'),
    unpaidUrl: z.string().describe('Where to redirect the shopper without a payment'),
  })
  .openapi('Payment')

/** The endpoints for the shop's payment methods, and for the payment page to resolve its signed reference. */
export const paymentRoutes = [
  anybody.get('/api/payment-methods', {
    summary: 'List the payment methods that an order can choose. The first is the default',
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
      const order = claims?.scope === 'payment' ? (await node.orders.get(claims.id)).order : null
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
]
