import { z } from '@hono/zod-openapi'
import { getAmountDue } from '../../../../node/shop/orders/ledger.ts'
import { paymentMethodSchema, type PaymentMethod } from '../../../../node/shop/orders/payment-methods.ts'
import { isSoukError, SoukError } from '../../../../node/util/errors.ts'
import type { FieldError } from '../../../../node/util/field-errors.ts'
import type { UserId } from '../../../../node/util/ids.ts'
import type { AppContext } from '../../../core/context.ts'
import { anybody } from '../../../core/routes/endpoint.ts'
import { invalidRequest } from '../../../core/routes/input.ts'
import { moneyResponse, orderResponse } from '../../../core/routes/response-schemas.ts'
import { serializeOrder, serializeMoney } from '../../../core/routes/serializers.ts'
import { findOrderByKey } from '../../orders/order-contact.ts'
import { isCurrentLink } from '../../orders/order-links.ts'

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

const methodResponse = z
  .object({
    id: z.enum(paymentMethodSchema.options).describe('The `paymentMethod` of an order'),
    name: z.string().describe('In the shop’s language'),
    description: z.string().describe('Plain text with line breaks'),
  })
  .openapi('PaymentMethod')

/** Describes a method to a shopper who has yet to order. Bank details come with the order, when there is a reference. */
export function describeMethod(
  { i18n, payments }: AppContext,
  id: PaymentMethod,
): z.output<typeof methodResponse> {
  const own = id === 'on-delivery' ? payments.settings().value.onDelivery.instructions : ''
  return { id, name: i18n.t(`pay.method.${id}`), description: own || i18n.t(`pay.about.${id}`) }
}

/**
 * Checks that the shop offers a method for the user's cart, and returns the default method. The retry of an order passes, even
 * if the shop has disabled its method since.
 * @throws `invalid-request`, `no-primary`
 */
export async function requireOfferedMethod(
  shop: AppContext,
  user: UserId,
  key: string,
  method: PaymentMethod | undefined,
): Promise<PaymentMethod | undefined> {
  const { payments, node } = shop
  const cart = (method ?? payments.listMethods()[0]) === 'on-delivery' ? await node.carts.view(user) : null
  // An empty cart gets its own error later.
  const methods = payments.listMethods(
    cart === null || cart.items.length === 0 || node.quotes.requiresShipping(cart),
  )
  if (method === undefined || methods.includes(method) || (await findOrderByKey(shop, user, key)) !== null)
    return methods[0]
  const message = payments.listMethods().includes(method)
    ? 'needs an item that is shipped'
    : 'must be one of GET /api/payment-methods'
  throw invalidRequest('the shop does not offer this payment method', [{ path: 'paymentMethod', message }])
}

/** Returns whether an error rejects an order's payment method. */
export function isMethodRefusal(error: unknown): boolean {
  const errors = (isSoukError(error) ? error.data['errors'] : undefined) as FieldError[] | undefined
  return errors?.some(({ path }) => path === 'paymentMethod') ?? false
}

/** The endpoints for the shop's payment methods, and for the payment page to resolve its signed reference. */
export const paymentRoutes = [
  anybody.get('/api/payment-methods', {
    summary: 'List the payment methods that an order can choose. The first is the default',
    responses: { 200: z.object({ methods: z.array(methodResponse) }) },
    handler: ({ shop }) =>
      shop.responses.json({ methods: shop.payments.listMethods().map((id) => describeMethod(shop, id)) }),
  }),
  anybody.get('/api/payments/{reference}', {
    summary: 'Get the payment for the `reference` that the payment page received',
    responses: { 200: paymentResponseSchema },
    problems: ['not-found', 'no-primary'],
    handler: async ({ shop, context }) => {
      const { orderLinks, node } = shop
      const claims = orderLinks.verify(context.req.param('reference') ?? '')
      const order = claims?.scope === 'payment' ? (await node.orders.get(claims.id)).order : null
      if (claims === null || order === null || !isCurrentLink(claims, order))
        throw new SoukError('not-found', 'this payment reference is invalid or has expired')
      const currency = node.catalog.currency()
      return shop.responses.json({
        ...visibleOrderSchema.parse(serializeOrder(order, currency)),
        order: order.id,
        due: serializeMoney(getAmountDue(order), currency),
        ...orderLinks.returnUrls(order),
      })
    },
  }),
]
