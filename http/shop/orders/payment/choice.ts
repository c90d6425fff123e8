/** The other payment methods that a shopper can choose for an unpaid order. */

import type { AppContext } from '#http/core/context.ts'
import { getAmountToPay } from '#node/shop/orders/ledger/due.ts'
import { findLatest } from '#node/shop/orders/ledger/events.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { hasParcel, needsDelivery } from '#node/shop/orders/shipments/fulfillment.ts'
import { choiceProblem, maySwitchTo, type OtherMethod } from '#node/shop/payments/choice.ts'
import { conflict } from '#util/errors.ts'

/**
 * Returns the methods to which an order's shopper can switch: those that the checkout would offer for the
 * order. The list is empty unless the shopper has tried to pay online.
 */
export function listOtherMethods({ node }: AppContext, order: OrderRecord): OtherMethod[] {
  const { payments, quotes } = node
  const hasTried =
    payments.getMethod(order) === 'online' || findLatest(order, 'payment-failed', 'method-changed')
  if (!hasTried) return []
  const { name, address, country } = order.contact ?? {}
  const hasRecipient = [name, address].every((text) => /[\p{L}\p{N}]/u.test(text ?? ''))
  const offered = payments.listMethods({
    total: getAmountToPay(order),
    currency: order.currency,
    requiresShipping: hasParcel(order) && hasRecipient,
    country: (needsDelivery(order) ? country : undefined) ?? quotes.checkoutSettings.country,
  })
  return offered.filter((method) => method !== 'online').filter((method) => maySwitchTo(order, method))
}

/**
 * Switches an order to another payment method, for its shopper. Idempotent.
 * @throws `conflict` unless `listOtherMethods` has the method; `no-primary`, `outcome-unknown`
 */
export async function chooseMethod(shop: AppContext, order: OrderRecord, method: OtherMethod): Promise<void> {
  if (order.paymentMethod === method) return
  if (!listOtherMethods(shop, order).includes(method)) throw conflict(choiceProblem, { status: order.status })
  await shop.node.gateways.chooseMethod(order.id, method)
}
