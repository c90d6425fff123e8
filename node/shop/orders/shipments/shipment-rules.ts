/**
 * The rules for recording, correcting and canceling shipments. No unit may ship twice or after it was
 * credited, unless staff record that the parcel has already left (guarantee P25 in
 * docs/internals/guarantees.md).
 */

import {
  describeImpossibleChange,
  checkUnits,
  type OrderChange,
  type Plan,
  type Rejection,
} from '#node/shop/orders/changes/order-change.ts'
import { findErasure } from '#node/shop/orders/erased-customer.ts'
import { withPlanned } from '#node/shop/orders/ledger/decide.ts'
import { getLatest } from '#node/shop/orders/ledger/events.ts'
import { hasHold, isInReview, describeHolds } from '#node/shop/orders/ledger/holds.ts'
import { isOpenStatus, isSale } from '#node/shop/orders/ledger/ledger.ts'
import { countReturnable, countPlaces } from '#node/shop/orders/ledger/places.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { withValues } from '#util/message.ts'
import { countUnshipped, hasParcel, isFullyShipped, isPickup } from './fulfillment.ts'
import {
  countShipped,
  listAllShipments,
  listShipments,
  listTrackingNumbers,
  sumByLine,
  toLineUnits,
  type Shipment,
} from './shipments.ts'
import type { Tracking } from './tracking.ts'

/**
 * Returns the number of the shipment whose tracking a change corrects, or undefined for a new shipment. For a
 * fully shipped order, a change with tracking and a `revision` corrects the last shipment.
 */
function findCorrected(change: OrderChange, order: OrderRecord): number | undefined {
  const { shipmentNumber, shipment, revision } = change
  if (shipmentNumber !== undefined) return shipmentNumber ?? undefined
  const isImplied = isFullyShipped(order) && shipment && revision !== undefined
  return isImplied ? listShipments(order).at(-1)?.number : undefined
}

function findLive(order: OrderRecord, number: number | null | undefined): Shipment | Rejection {
  const problem = 'the order has no such shipment, or it was canceled'
  return listShipments(order).find((shipment) => shipment.number === number) ?? { problem }
}

/**
 * Returns the units of each line that a new shipment has by default: all that are still to ship. If there are
 * none, but the parcel has already left (`hasLeft`), it has all ordered units that never shipped.
 */
export function countShippedByDefault(order: OrderRecord, hasLeft: boolean): number[] {
  const unshipped = countUnshipped(order)
  if (!hasLeft || unshipped.some((units) => units > 0)) return unshipped
  const shipped = countShipped(order)
  const { overshipped } = countPlaces(order)
  return order.lines.map(({ quantity, requiresShipping }, line) =>
    requiresShipping === false ? 0 : Math.max(0, quantity - shipped[line]! - overshipped[line]!),
  )
}

/**
 * Returns the maximum units of each line for a new shipment. If the parcel has already left (`hasLeft`), that
 * is the whole ordered quantity.
 */
export function countShippable(order: OrderRecord, hasLeft: boolean): number[] {
  if (!hasLeft) return countUnshipped(order)
  return order.lines.map(({ quantity, requiresShipping }) => (requiresShipping === false ? 0 : quantity))
}

function planNew(change: OrderChange, order: OrderRecord): Plan | Rejection {
  const { lines: named, shipment = {}, ignoreHolds, hasLeft = false } = change
  if (!isOpenStatus(order.status) && !hasLeft)
    return {
      problem: describeImpossibleChange(order.status, 'shipped'),
      path: 'hasLeft',
    }
  // Allow no override of the hold `unverified-buyer`. Otherwise a packer, who may not end that hold, could ship
  // the order, and so could an integration that always sends `ignoreHolds`.
  if (hasHold(order, 'unverified-buyer') && !hasLeft)
    return { problem: 'the order is on hold until staff have checked its buyer', path: 'holds' }
  // Refuse to ship an order that is on hold, unless staff override the hold. An order in review after a
  // restore is exempt, because staff are then re-entering a parcel that has already left.
  if (order.holds && !isInReview(order) && !ignoreHolds && !hasLeft)
    return {
      problem: describeHolds(order),
      path: 'ignoreHolds',
    }
  const unshipped = countUnshipped(order)
  const rejection = checkUnits(named ?? [], countShippable(order, hasLeft), (max, line) =>
    withValues('at most {max} of line {line} are left to ship', { max, line }),
  )
  if (rejection !== null) return rejection
  const units = named === undefined ? countShippedByDefault(order, hasLeft) : sumByLine(order, named)
  const lines = toLineUnits(units.map((count, line) => Math.min(count, unshipped[line]!)))
  const overshipped = toLineUnits(units.map((count, line) => count - unshipped[line]!))
  // Without units, the change completes an open order. After the last parcel, refuse it if it has tracking,
  // because that would be lost.
  if (lines.length + overshipped.length === 0)
    return !named &&
      isOpenStatus(order.status) &&
      !(isFullyShipped(order) && Object.keys(shipment).length > 0)
      ? { kind: 'completed' }
      : { problem: 'a shipment needs at least one unit', path: 'lines' }
  const isLast = units.every((count, line) => count >= unshipped[line]!)
  const name = isPickup(order) ? 'ready' : 'shipped'
  const kind = lines.length === 0 ? 'overshipped' : isLast ? name : (`partially-${name}` as const)
  return {
    kind,
    shipment: listAllShipments(order).length + 1,
    lines,
    ...(overshipped.length > 0 && { overshipped }),
  }
}

function planCancellation(change: OrderChange, order: OrderRecord): Plan | Rejection {
  const shipment = findLive(order, change.shipmentNumber)
  if ('problem' in shipment) return shipment
  if (shipment.lines.length === 0 || change.onlyOvershipped)
    return {
      kind: 'overshipment-restocked',
      shipment: shipment.number,
      overshipped: [...(shipment.overshipped ?? [])],
    }
  if (!isSale(order.status))
    return {
      problem: describeImpossibleChange(order.status, 'shipment-cancelled'),
    }
  // Refuse to reopen a shipped order that has no contact. If the customer's erasure was pending, shipping the
  // order has deleted the address.
  if (findErasure(order) === 'done')
    return { problem: 'the order has no contact, or it was erased, so it could not ship again' }
  // The units at the counter can't stand in for collected ones, or the reverse.
  const { atCounter, withCustomer } = countPlaces(order)
  const isMixed = listShipments(order).some(({ collectedAt }) => !collectedAt !== !shipment.collectedAt)
  const own = shipment.collectedAt ? withCustomer : atCounter
  const returnable = isMixed ? own : countReturnable(order)
  return shipment.lines.every(({ line, quantity }) => quantity <= returnable[line]!)
    ? { shipment: shipment.number }
    : { problem: 'items of this shipment were returned or refunded, so it can’t be canceled' }
}

/**
 * Rejects canceling a shipment if the customer would then have fewer units than they have asked to return.
 * Returns null otherwise.
 * @param requested The units of each line that open return requests claim.
 */
export function checkRequestedStay(
  order: OrderRecord,
  { number, lines }: Shipment,
  requested: readonly number[],
): Rejection | null {
  if (lines.every(({ line }) => !requested[line])) return null
  const { withCustomer } = countPlaces(withPlanned(order, { kind: 'shipment-cancelled', shipment: number }))
  return lines.some(({ line }) => withCustomer[line]! < requested[line]!)
    ? {
        problem:
          'the customer has asked to return items of this shipment; decline or close that return first',
      }
    : null
}

/** Plans a change to `shipped` or `shipment-cancelled`, or returns why it is not allowed. */
export function planShipment(change: OrderChange, order: OrderRecord): Plan | Rejection {
  if (change.to === 'shipment-cancelled') return planCancellation(change, order)
  const number = findCorrected(change, order)
  if (number === undefined) return planNew(change, order)
  const shipment = findLive(order, number)
  return 'problem' in shipment ? shipment : { kind: 'tracking-changed', shipment: number }
}

/** Returns a text that is equal for equal tracking. */
export function describeTracking(tracking: Tracking): string {
  return JSON.stringify([tracking.carrier, tracking.url, listTrackingNumbers(tracking)])
}

/**
 * Returns whether a change to an order's shipments would have no effect, because the order is already in the
 * requested state.
 */
export function isShipmentUnchanged(change: OrderChange, order: OrderRecord): boolean {
  const find = (number?: number | null) =>
    listAllShipments(order).find((shipment) => shipment.number === number)
  if (change.to === 'shipment-cancelled') {
    const named = find(change.shipmentNumber)
    return (
      named !== undefined && (named.isCancelled || (change.onlyOvershipped === true && !named.overshipped))
    )
  }
  if (change.to !== 'shipped' || !isSale(order.status)) return false
  const corrected = find(findCorrected(change, order))
  // Treat "shipped" as a no-op for an order that completed without a parcel. An integration may report every
  // paid order as shipped, and should get no error for it. But record a parcel that has left with credited goods.
  const isOvershipped = change.hasLeft && countShippable(order, true).some(Boolean)
  if (!corrected)
    return order.status === 'shipped' && !hasParcel(order) && !change.shipmentNumber && !isOvershipped
  return !corrected.isCancelled && describeTracking(corrected) === describeTracking(change.shipment ?? {})
}

/** Returns the order with the tracking of the shipment that its latest event makes or corrects. */
export function withTracking(order: OrderRecord, given: Tracking = {}): OrderRecord {
  const event = getLatest(order)
  if (!('shipment' in event)) return order
  const number = event.shipment
  const { tracking: { [number]: _before, ...others } = {}, ...rest } = order
  const tracking = Object.keys(given).length === 0 ? others : { ...others, [number]: given }
  return Object.keys(tracking).length === 0 ? rest : { ...rest, tracking }
}

/** Rejects a credit that can't take its units off the counter of a pickup. Returns null otherwise. */
export function checkUncollected(change: OrderChange, order: OrderRecord): Rejection | null {
  const { lines = [], isReturn, awaitsReturn } = change
  if (isReturn || awaitsReturn)
    return { problem: 'items that were not collected can’t come back', path: 'isUncollected' }
  return checkUnits(lines, countPlaces(order).atCounter, (max, line) =>
    withValues('at most {max} of line {line} are ready for pickup', { max, line }),
  )
}

/** Rejects a return of more units than have shipped and not been returned yet. Returns null otherwise. */
export function checkReturn({ lines = [] }: OrderChange, order: OrderRecord): Rejection | null {
  return checkUnits(lines, countReturnable(order), (max, line) =>
    withValues('at most {max} of line {line} have shipped', { max, line }),
  )
}
