/** Derives an order's shipments from its history. */

import type { HistoryEntry } from '#node/shop/orders/ledger/entry.ts'
import { findLatest, listEvents, type HistoryEvent } from '#node/shop/orders/ledger/events.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { Tracking } from './tracking.ts'

type Order = Pick<OrderRecord, 'lines' | 'history' | 'quote' | 'tracking'>
/** Units of the order's line with the index `line`. */
export type LineUnits = { readonly line: number; readonly quantity: number }

/** A parcel, or the goods that were put aside for pickup. */
export type Shipment = Tracking & {
  /** Counts the order's shipments from 1, including the canceled ones. */
  readonly number: number
  readonly at: string
  readonly lines: readonly LineUnits[]
  /**
   * The units in the shipment that should not have shipped, because they were credited or had shipped
   * already.
   */
  readonly overshipped?: readonly LineUnits[]
  readonly isCancelled: boolean
  /** For a pickup: when the customer collected the goods. */
  readonly collectedAt?: string
}

/**
 * Returns whether an event records a shipment. An order that has nothing to send becomes `shipped`
 * without one.
 */
export function isShipment(event: HistoryEvent) {
  return 'lines' in event
}

/** Returns whether an event takes back a shipment, or only the units in it that were overshipped. */
export function isShipmentUndo(event: HistoryEvent) {
  return event.kind === 'shipment-cancelled' || event.kind === 'overshipment-restocked'
}

/**
 * Returns whether an event leaves the order with units to ship again, by canceling a shipment or
 * voiding a credit.
 */
export function isUnshipping(event: HistoryEvent | HistoryEntry): boolean {
  return event.kind === 'shipment-cancelled' || 'isUnshipping' in event
}

/**
 * Returns all shipments of an order, oldest first.
 * @param revision If given, only the first `revision` events are read. The functions below pass it on.
 */
export function listAllShipments(order: Order, revision?: number): Shipment[] {
  const events = listEvents(order).slice(0, revision)
  const undoingsByNumber = Map.groupBy(events.filter(isShipmentUndo), ({ shipment }) => shipment)
  const pickups = events.filter(({ kind }) => kind === 'collected')
  return events.filter(isShipment).map(({ shipment: number, index, at, lines, overshipped }) => {
    const undoings = undoingsByNumber.get(number) ?? []
    const isCancelled = undoings.some((event) => lines.length === 0 || isUnshipping(event))
    const isOut = overshipped !== undefined && (isCancelled || undoings.length === 0)
    const pickup = !isCancelled && pickups.find((event) => event.index > index)
    return {
      number,
      at,
      lines,
      ...(isOut && { overshipped }),
      isCancelled,
      ...(pickup && { collectedAt: pickup.at }),
      ...order.tracking?.[number],
    }
  })
}

/** Returns the shipments that are not canceled, oldest first. */
export function listShipments(order: Order, revision?: number): Shipment[] {
  return listAllShipments(order, revision).filter(({ isCancelled }) => !isCancelled)
}

/**
 * Returns whether an order has a shipment that is not canceled. A shipment with only overshipped units does
 * not count.
 */
export function hasShipment(order: Order, revision?: number): boolean {
  return listShipments(order, revision).some(({ lines }) => lines.length > 0)
}

/** Returns the sum of the units in all `lists`, for each of the order's lines. */
export function sumByLine(
  { lines }: Pick<OrderRecord, 'lines'>,
  ...lists: (readonly LineUnits[])[]
): number[] {
  const sums = lines.map(() => 0)
  for (const units of lists) for (const { line, quantity } of units) sums[line]! += quantity
  return sums
}

/** Converts a count for each line to a list of units, without the lines whose count is not above 0. */
export function toLineUnits(counts: readonly number[]): LineUnits[] {
  return counts.flatMap((quantity, line) => (quantity > 0 ? { line, quantity } : []))
}

/** Returns how many units of each line are in shipments that are not canceled. A return does not lower it. */
export function countShipped(order: Order, revision?: number): number[] {
  return sumByLine(order, ...listShipments(order, revision).map((shipment) => shipment.lines))
}

/** Returns all units in a shipment, with those that were overshipped. */
export function listContents({ lines, overshipped = [] }: Shipment): LineUnits[] {
  return [...lines, ...overshipped]
}

/** Returns when the last of an order's goods were shipped, or null if some have not shipped yet. */
export function findShippedAt(order: Order): string | null {
  const last = findLatest(order, 'shipped', 'ready', 'completed')
  if (last === undefined || listEvents(order).slice(last.index).some(isUnshipping)) return null
  return (listShipments(order).at(-1) ?? last).at
}

/** Returns all tracking numbers of a shipment. */
export function listTrackingNumbers({ tracking, additionalTracking = [] }: Tracking): string[] {
  return tracking === undefined ? additionalTracking : [tracking, ...additionalTracking]
}
