/** The rules for making, correcting and canceling shipments: no unit ships twice, and none that was credited (P25). */

import { countUnshipped, hasParcel } from './fulfillment.ts'
import { isInReview } from './holds.ts'
import { countReturnable, isOpenStatus, isSale } from './ledger.ts'
import type { OrderChange, Plan, Rejection } from './order-change.ts'
import type { HistoryEntry, OrderRecord, Tracking } from './order.ts'
import {
  isShipment,
  listAllShipments,
  listShipments,
  listTrackingNumbers,
  sumByLine,
  type Shipment,
} from './shipments.ts'

/** Returns the number of the shipment whose tracking a change corrects. A shipped order's last one needs only a revision. */
function findCorrected(change: OrderChange, order: OrderRecord): number | undefined {
  const { shipmentNumber, shipment, revision } = change
  if (shipmentNumber !== undefined) return shipmentNumber ?? undefined
  const isImplied = order.status === 'shipped' && shipment !== undefined && revision !== undefined
  return isImplied ? listShipments(order).at(-1)?.number : undefined
}

function findLive(order: OrderRecord, number: number | null | undefined): Shipment | Rejection {
  const problem = 'the order has no such shipment, or it was canceled'
  return listShipments(order).find((shipment) => shipment.number === number) ?? { problem }
}

function planNew({ lines: named, ignoreHolds }: OrderChange, order: OrderRecord): Plan | Rejection {
  if (!isOpenStatus(order.status)) return { problem: `an order that is ${order.status} can't become shipped` }
  // In review, a shipment is the record of a parcel that has left already.
  if (order.holds !== undefined && !isInReview(order) && ignoreHolds !== true)
    return { problem: `the order is on hold: ${order.holds.join(', ')}`, path: 'ignoreHolds' }
  const unshipped = countUnshipped(order)
  const left = [...unshipped]
  for (const [index, { line, quantity }] of (named ?? []).entries()) {
    const max = left[line]
    if (max === undefined)
      return { problem: `the order has no line ${line}`, path: `lines.${index}.line`, max: left.length - 1 }
    if (quantity > max)
      return {
        problem: `at most ${max} of line ${line} are left to ship`,
        path: `lines.${index}.quantity`,
        max,
      }
    left[line] = max - quantity
  }
  const lines = (named === undefined ? unshipped : sumByLine(order, named))
    .map((quantity, line) => ({ line, quantity }))
    .filter(({ quantity }) => quantity > 0)
  if (lines.length === 0)
    return named === undefined ? {} : { problem: 'a shipment needs at least one unit', path: 'lines' }
  const isLast = named === undefined || left.every((units) => units === 0)
  return { status: isLast ? 'shipped' : 'partially-shipped', lines }
}

function planCancellation({ shipmentNumber }: OrderChange, order: OrderRecord): Plan | Rejection {
  const shipment = findLive(order, shipmentNumber)
  if ('problem' in shipment) return shipment
  // Shipping closes an order, which completes an erasure.
  if (order.status === 'shipped' && order.contact === undefined)
    return { problem: 'the order has no contact, or it was erased, so it could not ship again' }
  const returnable = countReturnable(order)
  return shipment.lines.every(({ line, quantity }) => quantity <= returnable[line]!)
    ? { shipment: shipment.number }
    : { problem: 'items of this shipment were returned or refunded, so it can’t be canceled' }
}

/** Plans a change to `shipped` or `shipment-cancelled`, or returns why it is not allowed. */
export function planShipment(change: OrderChange, order: OrderRecord): Plan | Rejection {
  if (change.to === 'shipment-cancelled') return planCancellation(change, order)
  const number = findCorrected(change, order)
  if (number === undefined) return planNew(change, order)
  const shipment = findLive(order, number)
  return 'problem' in shipment ? shipment : { status: 'changed', shipment: number }
}

function describeTracking(tracking: Tracking): string {
  return JSON.stringify([tracking.carrier, listTrackingNumbers(tracking)])
}

/** Returns whether an order's shipments already are as a change wants them. */
export function isShipmentUnchanged(change: OrderChange, order: OrderRecord): boolean {
  const find = (number?: number | null) =>
    listAllShipments(order).find((shipment) => shipment.number === number)
  if (change.to === 'shipment-cancelled') return find(change.shipmentNumber)?.isCancelled === true
  if (change.to !== 'shipped' || !isSale(order.status)) return false
  const corrected = find(findCorrected(change, order))
  // An integration may report every paid order as shipped.
  if (corrected === undefined)
    return order.status === 'shipped' && !hasParcel(order) && !change.shipmentNumber
  return !corrected.isCancelled && describeTracking(corrected) === describeTracking(change.shipment ?? {})
}

/** Returns the order with the tracking of the shipment that its latest history entry makes or corrects. */
export function withTracking(order: OrderRecord, entry: HistoryEntry, given: Tracking = {}): OrderRecord {
  const number = isShipment(entry) ? listAllShipments(order).length : entry.shipment
  if (number === undefined) return order
  const { tracking: { [number]: _before, ...others } = {}, ...rest } = order
  const tracking = Object.keys(given).length === 0 ? others : { ...others, [number]: given }
  return Object.keys(tracking).length === 0 ? rest : { ...rest, tracking }
}

/** Returns why the units that a change names can't come back from a shipment, or null. */
export function checkReturn({ lines = [] }: OrderChange, order: OrderRecord): Rejection | null {
  const left = countReturnable(order)
  for (const [index, { line, quantity }] of lines.entries()) {
    const max = left[line] ?? 0
    if (quantity > max)
      return { problem: `at most ${max} of line ${line} have shipped`, path: `lines.${index}.quantity`, max }
    left[line] = max - quantity
  }
  return null
}
