/** The rules of returns: which units a customer can return, and until when. */

import type { z } from 'zod'
import { isCardPurchase } from '#node/shop/orders/ledger/gift-cards.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'
import { countReturnable } from '#node/shop/orders/ledger/units.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { isPickup } from '#node/shop/orders/shipments/fulfillment.ts'
import { listShipments, sumByLine, type Shipment } from '#node/shop/orders/shipments/shipments.ts'
import { dayMs } from '#util/durations.ts'
import { sumBy } from '#util/lists.ts'
import type { returnItemSchema, Withdrawal } from './withdrawal.ts'

/** An item of a stored return. */
export type ReturnItem = z.infer<typeof returnItemSchema>

/**
 * Returns when a period of `days` ends for a shipment. The period begins on the day after the customer has got
 * the goods. For a parcel, that day is estimated with the shipping method's longest delivery time. For a pickup
 * that was not collected, the result is NaN, which is neither before nor after any time.
 */
export function findPeriodEndMs(
  order: OrderRecord,
  { at, collectedAt = '' }: Pick<Shipment, 'at' | 'collectedAt'>,
  days: number,
): number {
  const [start, deliveryDays = 0] = isPickup(order)
    ? [collectedAt]
    : [at, order.quote?.shippingMethod?.deliveryDays?.max]
  // oxlint-disable-next-line no-restricted-globals -- This reads no clock.
  return Date.parse(start) + (deliveryDays + 1 + days) * dayMs
}

/** Returns the items with the units that no credit has settled yet, without those that have none. */
export function listUnsettled(items: readonly ReturnItem[] = []): ReturnItem[] {
  return items
    .map((item) => ({ ...item, quantity: item.quantity - sumBy(item.credits, ({ quantity }) => quantity) }))
    .filter(({ quantity }) => quantity > 0)
}

/** Returns how many shipped units of each line were neither refunded nor exchanged. */
export function countKept(order: OrderRecord): number[] {
  return countReturnable(order).map((units) => (isSale(order.status) ? units : 0))
}

/** Returns how many units of each line the customer has, less those in the open returns among `withdrawals`. */
export function countUnrequested(order: OrderRecord, withdrawals: readonly Withdrawal[]): number[] {
  const open = withdrawals.flatMap((one) => (one.resolvedAt === null ? listUnsettled(one.return?.items) : []))
  const requested = sumByLine(order, open)
  return countKept(order).map((units, line) => units - requested[line]!)
}

/**
 * Returns how many units of each line a new return can include at `nowMs`, if the merchant offers returns for
 * `days`. `withdrawals` are those of the order.
 */
export function countOffered(
  order: OrderRecord,
  withdrawals: readonly Withdrawal[],
  days: number,
  nowMs: number,
): number[] {
  const isOffered = days > 0 && order.contact?.email && !order.erasure && !isCardPurchase(order)
  const shipments = listShipments(order).map((one) => ({ ...one, endMs: findPeriodEndMs(order, one, days) }))
  const recent = sumByLine(
    order,
    shipments.flatMap(({ endMs, lines }) => (nowMs <= endMs ? lines : [])),
  )
  // `recent` has the units of the shipments whose period is still running. A return that was requested after the
  // other shipments' periods had ended must have been for such units, so subtract it.
  const endedMs = shipments.findLast(({ endMs }) => endMs < nowMs)?.endMs
  for (const one of withdrawals)
    // oxlint-disable-next-line no-restricted-globals -- This reads no clock.
    if (endedMs && Date.parse(one.receivedAt) > endedMs && one.return && !one.return.isDeclined)
      for (const { line, quantity } of one.return.items) recent[line] = Math.max(0, recent[line]! - quantity)
  return countUnrequested(order, withdrawals).map((units, line) =>
    isOffered && order.lines[line]!.requiresShipping !== false ? Math.min(units, recent[line]!) : 0,
  )
}
