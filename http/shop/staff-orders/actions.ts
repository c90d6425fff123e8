import type { Draft } from '../../../node/shop/staff-orders/draft.ts'
import { invalidField } from '../../../node/util/field-errors.ts'
import type { AppContext } from '../../core/context.ts'

/**
 * Returns a draft with a payment method: by default the first that the shop offers for its total.
 * @throws `invalid-request` for a method that the shop does not offer
 */
export function withPaymentMethod<Given extends Draft>({ node }: AppContext, draft: Given): Given {
  const { paymentMethod = node.payments.listMethods({ total: draft.total })[0] } = draft
  if (paymentMethod !== undefined && !node.payments.listMethods().includes(paymentMethod))
    throw invalidField('paymentMethod', 'must be one of GET /api/payment-methods')
  return { ...draft, paymentMethod }
}
