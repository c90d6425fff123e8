import { roles } from '#http/core/auth/roles.ts'
import { shopper, shopperOrAdministrator, JsonResult } from '#http/core/routes/endpoint.ts'
import { requestObject } from '#http/core/routes/request-schemas.ts'
import { staleHeader } from '#http/core/routes/response-schemas.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { requireOrder } from '#http/shop/orders/actions.ts'
import { chooseMethod } from '#http/shop/orders/payment/choice.ts'
import {
  pathOrder,
  ordersQuery,
  orderResponse,
  orderReadResponse,
  orderListResponse,
} from '#http/shop/orders/schemas.ts'
import { serializeForShopper, toOrderPageResponse, toOrderResponse } from '#http/shop/orders/serializers.ts'
import { isOpenStatus } from '#node/shop/orders/ledger/ledger.ts'
import { otherMethodSchema } from '#node/shop/payments/choice.ts'
import { omitUndefined } from '#util/id-schemas.ts'

/** The endpoints with which a shopper reads and cancels orders, and chooses how to pay them. */
export const orderRoutes = [
  shopper.get('/api/orders', {
    summary: 'List the user’s orders, newest first',
    cost: costs.orderList,
    query: ordersQuery,
    response: orderListResponse,
    responseHeaders: staleHeader,
    problems: ['no-primary', 'no-home'],
    handler: async ({ shop, user, query }) => {
      const page = await shop.node.orders.list({
        user,
        includesMatchedByEmail: true,
        ...omitUndefined(query),
      })
      return toOrderPageResponse({ shop }, page)
    },
  }),
  shopperOrAdministrator('orders:read').get('/api/orders/{id}', {
    summary: 'Get an order of the user. Staff can get any order',
    cost: costs.remote,
    response: orderReadResponse,
    responseHeaders: staleHeader,
    problems: ['not-found', 'no-primary', 'no-home'],
    handler: async ({ shop, context, user }) => {
      const found = await requireOrder(shop, user, pathOrder(context))
      if (user !== null) return toOrderResponse({ shop }, found)
      return toOrderResponse({ shop, staff: shop.auth.requireStaff(context, roles) }, found)
    },
  }),
  shopper.put('/api/orders/{id}/payment-method', {
    summary: 'Choose another payment method, after an online payment has failed or was abandoned',
    cost: costs.accountChange,
    body: requestObject('PaymentMethodChoice', { paymentMethod: otherMethodSchema }),
    response: orderReadResponse,
    handler: async ({ shop, context, user, body }) => {
      const read = () => requireOrder(shop, user, pathOrder(context))
      await chooseMethod(shop, (await read()).order, body.paymentMethod)
      return toOrderResponse({ shop }, await read())
    },
  }),
  shopper.post('/api/orders/{id}/cancel', {
    summary: 'Cancel an order that has not shipped. If it is being packed, ask the shop to (202)',
    cost: costs.accountChange,
    response: orderResponse,
    otherResponses: { 202: orderResponse },
    handler: async ({ shop, context, user }) => {
      const order = await shop.node.orders.cancel(user, pathOrder(context))
      return new JsonResult(serializeForShopper(shop, order), {}, isOpenStatus(order.status) ? 202 : 200)
    },
  }),
]
