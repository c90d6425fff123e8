/** The rules of returns: which units a customer can return, and which return a refund or an exchange settles. */

import type { z } from 'zod'
import { formatInstant, parseInstant } from '#node/core/log/outcome.ts'
import { getLatest, listEvents } from '#node/shop/orders/ledger/events.ts'
import { isCardPurchase } from '#node/shop/orders/ledger/gift-cards.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'
import { countReturnable } from '#node/shop/orders/ledger/units.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { isPickup } from '#node/shop/orders/shipments/fulfillment.ts'
import { listShipments, sumByLine, type Shipment } from '#node/shop/orders/shipments/shipments.ts'
import { dayMs } from '#util/durations.ts'
import { ascending, sumBy } from '#util/lists.ts'
import type { returnItemSchema, Withdrawal } from './withdrawal.ts'
import type { WithdrawalTable } from './withdrawals-table.ts'

type ReturnItem = z.infer<typeof returnItemSchema>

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
  return parseInstant(start) + (deliveryDays + 1 + days) * dayMs
}

/** Returns the items with the units that no credit has settled yet, without those that have none. */
export function listUnsettled(items: readonly ReturnItem[] = []): ReturnItem[] {
  return items
    .map((item) => ({ ...item, quantity: item.quantity - sumBy(item.credits, ({ quantity }) => quantity) }))
    .filter(({ quantity }) => quantity > 0)
}

/** Returns how many shipped units of each line were neither refunded nor exchanged. */
function countKept(order: OrderRecord): number[] {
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
    if (endedMs && parseInstant(one.receivedAt) > endedMs && one.return && !one.return.isDeclined)
      for (const { line, quantity } of one.return.items) recent[line] = Math.max(0, recent[line]! - quantity)
  return countUnrequested(order, withdrawals).map((units, line) =>
    isOffered && order.lines[line]!.requiresShipping !== false ? Math.min(units, recent[line]!) : 0,
  )
}

/**
 * Settles an order's returns with the units that its latest history entry has credited, and takes back the
 * units of voided credits. A return is resolved while all its units are settled. If several returns name a
 * line, those that have asked for what staff did come first, and then the oldest.
 * @param replacements The new items, if the entry is an exchange.
 */
export function settleReturns(
  table: WithdrawalTable,
  before: OrderRecord,
  after: OrderRecord,
  atMs: number,
  replacements: OrderRecord['lines'] = [],
): void {
  // Leave out a return that staff have closed with unsettled units.
  const returns = table
    .listOfOrder(after.id)
    .filter((one) => one.return && (one.resolvedAt === null || listUnsettled(one.return.items).length === 0))
  if (returns.length === 0) return
  const kept = countKept(after)
  const credited = countKept(before).map((units, line) => units - (kept[line] ?? 0))
  const isAsked = ({ exchangeFor }: ReturnItem): boolean =>
    exchangeFor ? replacements.some(({ variant }) => variant === exchangeFor) : replacements.length === 0
  const countAsked = (one: Withdrawal): number =>
    sumBy(listUnsettled(one.return!.items).filter(isAsked), ({ line, quantity }) =>
      Math.min(quantity, credited[line]!),
    )
  for (const one of returns.sort(ascending(countAsked)).reverse()) {
    const items = one.return!.items.map((item) => {
      const credits = item.credits.filter(({ entry }) => !listEvents(after)[entry]!.isVoided)
      const quantity = Math.min(credited[item.line]!, listUnsettled([item])[0]?.quantity ?? 0)
      if (quantity > 0) {
        credits.push({ entry: getLatest(after).index, quantity })
        credited[item.line]! -= quantity
      }
      return { ...item, credits }
    })
    const resolvedAt = listUnsettled(items).length === 0 ? formatInstant(atMs) : null
    if (JSON.stringify(items) !== JSON.stringify(one.return!.items))
      table.update({ ...one, return: { items }, resolvedAt })
  }
}
