/**
 * Tracks the items that a customer was credited for, but has yet to send back. Such an **awaited return** is
 * only a promise, so its units stay out of stock until staff record that they have arrived.
 */

import {
  checkUnits,
  type OrderChange,
  type Plan,
  type Rejection,
} from '#node/shop/orders/changes/order-change.ts'
import { withCredit } from '#node/shop/orders/ledger/current.ts'
import { listEventsOf, listEvents } from '#node/shop/orders/ledger/events.ts'
import type { LedgerOrder } from '#node/shop/orders/ledger/history.ts'
import { countReturnable, countPlaces } from '#node/shop/orders/ledger/places.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { sumByLine, toLineUnits } from './shipments.ts'

/**
 * Returns the awaited returns of an order, oldest first. `entry` is the index of the history entry that has
 * credited the items, and `lines` are the units that are still awaited.
 */
export function listAwaitedReturns(order: LedgerOrder) {
  return listEvents(order).flatMap((event) => {
    if (!('awaited' in event) || event.isVoided) return []
    const settled = sumByLine(
      order,
      listEventsOf(order, 'return-received', 'return-waived').flatMap(({ returnOf, isVoided, returned }) =>
        returnOf === event && !isVoided ? returned : [],
      ),
    )
    const lines = toLineUnits(sumByLine(order, event.awaited!).map((units, line) => units - settled[line]!))
    return lines.length === 0
      ? []
      : { entry: event.index, lines, exchange: event.kind === 'exchanged' ? event.exchange : undefined }
  })
}

/**
 * Adds the `awaited` units to the plan of a credit, and returns that plan. Those are the credited units that
 * have left in a shipment. If all of them are still at the counter, the plan restocks them instead.
 */
export function withAwaited(order: OrderRecord, plan: Plan): Plan {
  const credited = withCredit(order, plan.credit, plan.isReturn)
  const kept = countReturnable(credited)
  const awaited = toLineUnits(countReturnable(order).map((units, line) => units - kept[line]!))
  if (awaited.length === 0) return plan
  const { withCustomer } = countPlaces(order)
  const hasLeft = countPlaces(credited).withCustomer.some((units, line) => units < withCustomer[line]!)
  return hasLeft ? { ...plan, awaited } : { restock: true, ...plan }
}

/**
 * Plans to record that units of an awaited return have arrived, or will never arrive. By default, the change
 * covers all that is left of the order's oldest awaited return.
 */
export function planReturn(change: OrderChange, order: OrderRecord): Plan | Rejection {
  const found = listAwaitedReturns(order).find(({ entry }) => entry === (change.entry ?? entry))
  if (found === undefined) return { problem: 'the order awaits no such return' }
  const named = change.lines ?? found.lines
  const rejection = checkUnits(named, sumByLine(order, found.lines))
  if (rejection !== null) return rejection
  const returned = toLineUnits(sumByLine(order, named))
  return returned.length === 0
    ? { problem: 'select the items that come back', path: 'lines' }
    : { returnOf: found.entry, returned }
}
