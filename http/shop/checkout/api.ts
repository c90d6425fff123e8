import { shopper, JsonResult } from '#http/core/routes/endpoint.ts'
import { idempotencyKey } from '#http/core/routes/input.ts'
import { keyHeader } from '#http/core/routes/request-schemas.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { requireContact } from '#http/shop/orders/order-contact.ts'
import { orderBody, orderResponse } from '#http/shop/orders/schemas.ts'
import { getShopperSerializer, withHowToPay } from '#http/shop/orders/serializers.ts'
import { invalidField } from '#util/field-errors.ts'
import { placeOrder, refusalProblems } from './actions.ts'

/** The endpoint that places an order. */
export const checkoutRoutes = [
  shopper.post('/api/orders', {
    summary: 'Place an order for the cart, once per Idempotency-Key',
    cost: costs.order,
    isTranslated: true,
    headers: keyHeader.required(),
    body: orderBody,
    responses: { 201: orderResponse, 202: orderResponse },
    problems: [
      'no-home',
      'no-primary',
      'outcome-unknown',
      ...refusalProblems,
      'key-reused',
      'overloaded',
      'disk-full',
    ],
    handler: async ({ shop, context, user, body }) => {
      const key = idempotencyKey(context)
      if (key === undefined)
        throw invalidField('Idempotency-Key', 'missing', 'an order needs an Idempotency-Key')
      const contact = body.contact && (await requireContact({ shop, user, key }, body.contact))
      const order = await placeOrder({ shop, context, user, key }, { ...body, contact })
      const status = order.status === 'pending' ? 202 : 201
      const serialized = getShopperSerializer(shop)(order, shop.node.catalog.currency())
      const headers = { Location: `/api/orders/${order.id}` }
      return new JsonResult(withHowToPay(shop, order, serialized), headers, status)
    },
  }),
]
