/** What an order waits for, as its shopper reads it. */

import type { AppContext } from '#http/core/context.ts'
import { trackingUrl } from '#http/shop/orders/carriers.ts'
import { getAmountToPay, isWithdrawn } from '#node/shop/orders/ledger/due.ts'
import { hasHold, isInReview } from '#node/shop/orders/ledger/holds.ts'
import { isOpenStatus, isSale, isUnpaid } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { awaitsPickup, isPickup, listUnshippedLines } from '#node/shop/orders/shipments/fulfillment.ts'
import { hasShipment, listShipments } from '#node/shop/orders/shipments/shipments.ts'
import { dayMs } from '#util/durations.ts'
import { describeDelay } from './components.ts'

/** For how long after a shipment tracking it is the shopper's next action. */
const trackedMs = 21 * dayMs

/** Returns whether the shop means to send more goods. It may not while it looks into a request or a problem. */
function hasGoodsToCome(order: OrderRecord): boolean {
  const isDoubtful =
    isWithdrawn(order) ||
    isInReview(order) ||
    hasHold(order, 'cancellation-requested') ||
    hasHold(order, 'credited')
  return isOpenStatus(order.status) && !isDoubtful && listUnshippedLines(order).length > 0
}

/**
 * Returns what an order's goods wait for, or ''. It is empty while they wait for a payment or a release, which
 * have notices of their own.
 */
export function describeGoodsWait(shop: AppContext, order: OrderRecord): string {
  const { i18n, node } = shop
  if (awaitsPickup(order)) return i18n.t('order.awaitsPickup')
  if (!hasGoodsToCome(order) || node.payments.isAwaited(order) || describeDelay(shop, order)) return ''
  return i18n.t(hasShipment(order) ? 'order.preparingRest' : 'order.preparing')
}

/** Returns the labels of the steps that an order has yet to take, in their order. */
export function listUpcoming({ i18n, node }: AppContext, order: OrderRecord): string[] {
  // An order that ships unpaid may not ask for its money before it ships.
  const isOwed = getAmountToPay(order) > 0 || (hasGoodsToCome(order) && isUnpaid(order))
  const payment = isOwed ? [i18n.t('pay.title')] : []
  const handover = i18n.t(isPickup(order) ? 'order.stepPickup' : 'order.stepShipping')
  const goods = hasGoodsToCome(order) || awaitsPickup(order) ? [handover] : []
  return node.payments.isAwaited(order) ? [...payment, ...goods] : [...goods, ...payment]
}

/** Returns the page that tracks an order's latest parcel, or null if it has none, or the parcel has left long ago. */
export function findTrackingUrl({ i18n, now }: AppContext, order: OrderRecord): string | null {
  const latest = listShipments(order).at(-1)
  const isUnderWay = latest !== undefined && isSale(order.status) && now() - Date.parse(latest.at) < trackedMs
  return isUnderWay ? trackingUrl(latest, i18n.locale) : null
}
