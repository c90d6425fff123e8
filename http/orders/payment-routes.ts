/** The endpoints for the program behind the payment page. */
import { z } from '@hono/zod-openapi'
import { isUnpaid } from '../../node/orders/order.ts'
import type { Endpoint } from '../endpoint.ts'
import { anybody } from '../endpoint.ts'
import { moneyDocument, orderDocument } from '../kit/documents.ts'
import { orderDocumentOf, serializeMoney } from '../kit/views.ts'

const known = orderDocument.pick({ number: true, status: true, lines: true, total: true })
const paymentDocument = known
  .extend({
    order: z.string().openapi({ description: 'Its id, by which a payment program says that it is paid' }),
    due: moneyDocument.openapi({ description: 'The amount to pay now: the total, or 0' }),
    paidUrl: z.string().openapi({ description: 'Where the shopper goes after a payment, heard of or not' }),
    unpaidUrl: z.string().openapi({ description: 'Where the shopper goes without one' }),
  })
  .openapi('Payment')

export const paymentRoutes: readonly Endpoint[] = [
  anybody.get('/api/payments/{reference}', {
    summary: 'The payment behind the reference in the address of the payment page',
    answers: { 200: paymentDocument },
    problems: ['not-found', 'no-primary'],
    handler: async ({ shop, context }) => {
      const { payments, replica } = shop
      const id = payments.orderOf(context.req.param('reference') ?? '')
      const { order } = await replica.orders.get(id)
      const currency = replica.catalog.currency()
      return shop.answers.json({
        ...known.parse(orderDocumentOf(order, currency)),
        order: id,
        due: serializeMoney(isUnpaid(order) ? order.total : 0, currency),
        paidUrl: payments.returnUrl(id, '?new=true&paying=1'),
        unpaidUrl: payments.returnUrl(id, '?new=true'),
      })
    },
  }),
]
