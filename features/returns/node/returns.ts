/** The rules of returns: which units a customer can return, and until when. */

import { sumBy } from 'es-toolkit/math'
import type { z } from 'zod'
import type { EntryKind } from '#node/shop/orders/ledger/entry.ts'
import { getLatest, listEvents } from '#node/shop/orders/ledger/events.ts'
import { isCardPurchase } from '#node/shop/orders/ledger/gift-cards.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'
import { countPlaces, countReturnable } from '#node/shop/orders/ledger/places.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { isPickup, isCollected } from '#node/shop/orders/shipments/fulfillment.ts'
import { listShipments, sumByLine, type Shipment } from '#node/shop/orders/shipments/shipments.ts'
import { dayMs } from '#util/durations.ts'
import type { returnItemSchema, Withdrawal } from './withdrawal.ts'

/** An item of a stored return. */
export type ReturnItem = z.infer<typeof returnItemSchema>

/**
 * Returns when a period of `days` ends for a shipment. The period begins on the day after the customer has got
 * the goods. For a parcel, that day is estimated with the shipping method's longest delivery time. For a pickup
 * that was not collected, the result is NaN, which is neither before nor after any time. A pickup from below
 * feature level 4 has no day of its collection, and counts from the day on which it was ready.
 */
export function findPeriodEndMs(
  order: OrderRecord,
  { at, collectedAt }: Pick<Shipment, 'at' | 'collectedAt'>,
  days: number,
): number {
  const [start, deliveryDays = 0] = isPickup(order)
    ? [collectedAt ?? (isCollected(order) ? at : '')]
    : [at, order.quote?.shippingMethod?.deliveryDays?.max]
  // oxlint-disable-next-line no-restricted-globals -- This reads no clock.
  return Date.parse(start) + (deliveryDays + 1 + days) * dayMs
}

/** Returns the items with the units that no credit has settled yet, without those that have none. */
export function listUnsettled(items: readonly ReturnItem[] = []): ReturnItem[] {
  return items
    .map((item) => ({ ...item, quantity: item.quantity - sumBy(item.credits, (credit) => credit.quantity) }))
    .filter(({ quantity }) => quantity > 0)
}

/**
 * Returns how a return has ended, or null while it is open. It is `settled` only if all its units were refunded,
 * credited or exchanged. Otherwise staff have `declined` or `closed` it, or its customer has `cancelled` it.
 */
export function findOutcome({ resolvedAt, return: request }: Withdrawal) {
  if (resolvedAt === null || request === undefined) return null
  if (request.isDeclined) return 'declined'
  if (request.isCancelled) return 'cancelled'
  return listUnsettled(request.items).length === 0 ? 'settled' : 'closed'
}

/** Returns how many units of each line the customer has, and were neither refunded nor exchanged. */
function countKept(order: OrderRecord): number[] {
  const { withCustomer } = countPlaces(order)
  return countReturnable(order).map((units, line) =>
    isSale(order.status) ? Math.min(units, withCustomer[line]!) : 0,
  )
}

/** The kinds of events that settle a return: a refund, a credit and an exchange. */
const settlingKinds = new Set<EntryKind>(['refunded', 'refund-requested', 'credited', 'exchanged'])

/**
 * Returns how many of the customer's units of each line an order's latest event has refunded, credited or
 * exchanged. Any other event settles nothing, even if it lowers the shipped units, as a canceled shipment does.
 * @param before The order before that event.
 */
export function countSettled(before: OrderRecord, after: OrderRecord): number[] {
  const isSettling = settlingKinds.has(getLatest(after).kind)
  const kept = countKept(after)
  return countKept(before).map((units, line) => (isSettling ? units - (kept[line] ?? 0) : 0))
}

/** Returns how many units of each line the open returns among `withdrawals` claim. */
export function countRequested(order: OrderRecord, withdrawals: readonly Withdrawal[]): number[] {
  const open = withdrawals.flatMap((one) => (one.resolvedAt === null ? listUnsettled(one.return?.items) : []))
  return sumByLine(order, open)
}

/**
 * Returns how many units of each line the customer has, less those in the open returns among `withdrawals`. Units
 * that wait at the counter don't count.
 */
export function countUnrequested(order: OrderRecord, withdrawals: readonly Withdrawal[]): number[] {
  const requested = countRequested(order, withdrawals)
  return countKept(order).map((units, line) => units - requested[line]!)
}

/**
 * Returns the shipments whose period of `days` is running at `nowMs`, each with the units of each line that the
 * order's `withdrawals` have `left`.
 */
function listRunning(order: OrderRecord, withdrawals: readonly Withdrawal[], days: number, nowMs: number) {
  const shipments = listShipments(order).map((one) => ({
    endMs: findPeriodEndMs(order, one, days),
    left: sumByLine(order, one.lines),
  }))
  const listAt = (atMs: number) => shipments.filter(({ endMs }) => atMs <= endMs)
  // Stored returns may name the cancellation of a shipment, which has credited nothing.
  const isCredit = ({ entry }: { entry: number }) => listEvents(order)[entry]?.kind !== 'shipment-cancelled'
  // Take each return's units from the oldest shipments whose periods were running when it was requested. A closed
  // return has only its settled units.
  for (const one of withdrawals)
    for (const { line, quantity, credits } of one.return?.items ?? []) {
      let units = one.resolvedAt ? sumBy(credits.filter(isCredit), (credit) => credit.quantity) : quantity
      // oxlint-disable-next-line no-restricted-globals -- This reads no clock.
      for (const { left } of listAt(Date.parse(one.receivedAt))) {
        const taken = Math.min(units, left[line]!)
        left[line]! -= taken
        units -= taken
      }
    }
  return listAt(nowMs)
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
  const running = listRunning(order, withdrawals, days, nowMs)
  return countUnrequested(order, withdrawals).map((units, line) =>
    isOffered && order.lines[line]!.requiresShipping !== false
      ? Math.min(
          units,
          sumBy(running, ({ left }) => left[line]!),
        )
      : 0,
  )
}

/**
 * Returns until when all units of each line that `countOffered` counts can be returned. For a line in several
 * parcels, that is the earliest end of their periods. It is Infinity for a line that has no such units.
 */
export function listDeadlinesMs(
  order: OrderRecord,
  withdrawals: readonly Withdrawal[],
  days: number,
  nowMs: number,
): number[] {
  const running = listRunning(order, withdrawals, days, nowMs)
  return order.lines.map((_, line) =>
    Math.min(...running.flatMap(({ left, endMs }) => (left[line]! > 0 ? endMs : []))),
  )
}
