import { z } from '@hono/zod-openapi'
import { isUnpaid } from '../../../node/shop/orders/order.ts'
import type { Endpoint } from '../endpoint.ts'
import { anybody } from '../endpoint.ts'
import { moneyResponse, orderResponse } from '../../common/response-schemas.ts'
import { serializeOrder, serializeMoney } from '../../common/serializers.ts'

const visibleOrderSchema = orderResponse.pick({ number: true, status: true, lines: true, total: true })
const paymentResponseSchema = visibleOrderSchema
  .extend({
    order: z.string().openapi({ description: 'Its id, by which a payment program says that it is paid' }),
    due: moneyResponse.openapi({ description: 'The amount to pay now: the total, or 0' }),
    paidUrl: z.string().openapi({ description: 'Where the shopper goes after a payment, heard of or not' }),
    unpaidUrl: z.string().openapi({ description: 'Where the shopper goes without one' }),
  })
  .openapi('Payment')

/** The endpoint with which the payment integration resolves a signed reference to the order and the amount due. */
export const paymentRoutes: readonly Endpoint[] = [
  anybody.get('/api/payments/{reference}', {
    summary: 'The payment behind the reference in the address of the payment page',
    responses: { 200: paymentResponseSchema },
    problems: ['not-found', 'no-primary'],
    handler: async ({ shop, context }) => {
      const { payments, node } = shop
      const id = payments.resolveReference(context.req.param('reference') ?? '')
      const { order } = await node.orders.get(id)
      const currency = node.catalog.currency()
      return shop.responses.json({
        ...visibleOrderSchema.parse(serializeOrder(order, currency)),
        order: id,
        due: serializeMoney(isUnpaid(order) ? order.total : 0, currency),
        paidUrl: payments.returnUrl(id, '?new=true&paying=1'),
        unpaidUrl: payments.returnUrl(id, '?new=true'),
      })
    },
  }),
]
