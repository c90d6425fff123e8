/** Fills in the staff's forms of a refund and an exchange for a return. */

import { sum, sumBy } from 'es-toolkit/math'
import type { FormValues } from '#http/core/ui/forms/fields.ts'
import { formatRevision } from '#http/shop/orders/serializers.ts'
import { prefills } from '#http/shop/orders/slots.ts'
import { getRemainder } from '#node/shop/orders/ledger/credits.ts'
import { listExchanges } from '#node/shop/orders/ledger/exchanges.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { listUnsettled } from './node/returns.ts'
import type { Withdrawal } from './node/withdrawal.ts'
import { listOfOrder } from './returns.ts'

/** Returns the fields that fill in the forms of the refund and the exchange with a return's unsettled units. */
function listFields(order: OrderRecord, one: Withdrawal) {
  const items = listUnsettled(one.return!.items)
  const exchanged = items.filter(({ exchangeFor }) => exchangeFor)
  // If only exchanges are left, offer to refund those instead, because a size may have sold out.
  const refunded = items.filter(({ exchangeFor }) => !exchangeFor || exchanged.length === items.length)
  // Select the shipping if the customer keeps nothing, not even a replacement.
  const isAll =
    listExchanges(order).every(({ isVoided }) => isVoided) &&
    sumBy(refunded, ({ quantity }) => quantity) === sum(getRemainder(order).quantities)
  const exchange = exchanged.map(({ line, quantity, exchangeFor }) => ({
    [`returned-${line}`]: `${quantity}`,
    [`variant-${line}`]: exchangeFor!,
    [`quantity-${line}`]: `${quantity}`,
  }))
  const refund = refunded.map(({ line, quantity }) => ({
    [`quantity-${line}`]: `${quantity}`,
    isReturn: 'true',
    shipping: `${isAll}`,
  }))
  return { exchange, refund }
}

/**
 * Fills in a form for the open return that the URL names, while the order has the URL's `revision`. Otherwise
 * Back or an old tab would offer to credit the same items again. With `arrived`, staff say that the parcel is here.
 */
export const returnPrefill = prefills.fill({
  async read({ shop, context }, order, form) {
    const query = context.req.query()
    if (query['revision'] !== formatRevision(shop, order)) return {}
    const one = (await listOfOrder(shop, order)).find((item) => item.id === query['return'])
    const lines = one?.return && one.resolvedAt === null ? listFields(order, one)[form] : []
    // A primary of the previous release would refuse a change that names its return.
    const isNamed = lines.length > 0 && shop.node.supports({ level: 5 })
    // Items that have arrived are not awaited. If one is said to be damaged, none goes on sale unless staff say so.
    const arrived = lines.length > 0 &&
      (one!.return!.arrivedAt !== undefined || query['arrived'] === 'true') && {
        restock: `${!listUnsettled(one!.return!.items).some(({ reason }) => reason === 'damaged')}`,
      }
    return Object.assign(isNamed ? { settles: one!.id } : {}, arrived, ...lines) as FormValues
  },
})
