/** The rules of returns: which units a customer can name, and which request a credit settles. */

import type { z } from 'zod'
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
function countKept(order: OrderRecord): number[] {
  return countReturnable(order).map((units) => (isSale(order.status) ? units : 0))
}

/** Returns how many units of each line the customer has, and no open return among `withdrawals` names. */
export function countUnnamed(order: OrderRecord, withdrawals: readonly Withdrawal[]): number[] {
  const open = withdrawals.flatMap((one) => (one.resolvedAt === null ? listUnsettled(one.return?.items) : []))
  const named = sumByLine(order, open)
  return countKept(order).map((units, line) => units - named[line]!)
}

/**
 * Returns how many units of each line a new return can name at `nowMs`, if the merchant offers returns for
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
  // A return from after the last period that has ended can only have named units that are still in time.
  const endedMs = shipments.findLast(({ endMs }) => endMs < nowMs)?.endMs
  for (const one of withdrawals)
    // oxlint-disable-next-line no-restricted-globals -- This reads no clock.
    if (endedMs && Date.parse(one.receivedAt) > endedMs && one.return && !one.return.isDeclined)
      for (const { line, quantity } of one.return.items) recent[line] = Math.max(0, recent[line]! - quantity)
  return countUnnamed(order, withdrawals).map((units, line) =>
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
    const row = table.getRow(one.id)!
    const request = JSON.stringify({ items })
    const resolvedAtMs = listUnsettled(items).length === 0 ? Math.floor(atMs) : null
    if (request !== row.request) table.update({ ...row, request, resolvedAtMs })
  }
}
