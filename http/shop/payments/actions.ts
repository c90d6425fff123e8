import type { PaymentMethod } from '../../../node/shop/orders/payment-methods.ts'
import type { AppContext } from '../../core/context.ts'

/**
 * Describes a method to a shopper who has yet to order. Bank details come with the order, when there is a
 * reference.
 */
export function describeMethod({ i18n, node }: AppContext, id: PaymentMethod) {
  const own = id === 'on-delivery' ? node.payments.settings().value.onDelivery.instructions : ''
  return { id, name: i18n.t(`pay.method.${id}`), description: own || i18n.t(`pay.about.${id}`) }
}
