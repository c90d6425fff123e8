import type { Context } from 'hono'
import type { PaymentMethod } from '../../../node/shop/orders/payment-methods.ts'
import { stripeIdSchema } from '../../../node/shop/payments/payment.ts'
import { isSoukError } from '../../../node/util/errors.ts'
import { type FieldError, invalidField } from '../../../node/util/field-errors.ts'
import type { AppContext } from '../../core/context.ts'
import { pathId } from '../../core/routes/input.ts'
import { findOrderByKey, type Attempt } from '../orders/order-contact.ts'

/** Describes a method to a shopper who has yet to order. Bank details come with the order, when there is a reference. */
export function describeMethod({ i18n, node }: AppContext, id: PaymentMethod) {
  const own = id === 'on-delivery' ? node.payments.settings().value.onDelivery.instructions : ''
  return { id, name: i18n.t(`pay.method.${id}`), description: own || i18n.t(`pay.about.${id}`) }
}

/**
 * Checks that the shop offers a method for the user's cart, and returns the default method. The retry of an order passes, even
 * if the shop has disabled its method since.
 * @throws `invalid-request`, `no-primary`
 */
export async function requireOfferedMethod(attempt: Attempt, method: PaymentMethod | undefined) {
  const { node } = attempt.shop
  const cart =
    (method ?? node.payments.listMethods()[0]) === 'on-delivery' ? await node.carts.view(attempt.user) : null
  // An empty cart gets its own error later.
  const isShipped = cart === null || cart.items.length === 0 || node.quotes.requiresShipping(cart)
  const methods = node.payments.listMethods(isShipped)
  if (method === undefined || methods.includes(method) || (await findOrderByKey(attempt)) !== null)
    return methods[0]
  const message = node.payments.listMethods().includes(method)
    ? 'needs an item that is shipped'
    : 'must be one of GET /api/payment-methods'
  throw invalidField('paymentMethod', message, 'the shop does not offer this payment method')
}

/** Returns whether an error rejects an order's payment method. */
export function isMethodRefusal(error: unknown): boolean {
  const errors = (isSoukError(error) ? error.data['errors'] : undefined) as FieldError[] | undefined
  return errors?.some(({ path }) => path === 'paymentMethod') ?? false
}

/** Returns the id of the payment in the path. @throws `not-found` if it is malformed. */
export function pathPayment(context: Context): string {
  return pathId(context, 'payment', (raw) => stripeIdSchema.parse(raw), 'payment')
}
