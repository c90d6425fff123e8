/** Derives an order's shipments from its history. */

import type { HistoryEntry, OrderRecord, Tracking } from '#node/shop/orders/order.ts'

type Order = Pick<OrderRecord, 'history' | 'tracking'>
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
}

/**
 * Returns whether a history entry records a shipment. An order that has nothing to send becomes `shipped`
 * without one.
 */
export function isShipment({ lines }: HistoryEntry): boolean {
  return lines !== undefined
}

/**
 * Returns whether a history entry leaves the order with units to ship again, by canceling a shipment or
 * voiding a credit.
 */
export function isUnshipping(entry: HistoryEntry): boolean {
  return entry.isUnshipping ?? (entry.status === 'shipment-cancelled' && entry.overshipped === undefined)
}

/** Returns all shipments of an order, oldest first. */
export function listAllShipments({ history, tracking = {} }: Order): Shipment[] {
  return history.filter(isShipment).map(({ at, lines = [], overshipped }, index) => {
    const number = index + 1
    const undoings = history.filter((one) => one.status === 'shipment-cancelled' && one.shipment === number)
    const isCancelled = undoings.some((entry) => lines.length === 0 || isUnshipping(entry))
    const isOut = overshipped !== undefined && (isCancelled || undoings.length === 0)
    return { number, at, lines, ...(isOut && { overshipped }), isCancelled, ...tracking[number] }
  })
}

/** Returns the shipments that are not canceled, oldest first. */
export function listShipments(order: Order): Shipment[] {
  return listAllShipments(order).filter(({ isCancelled }) => !isCancelled)
}

/**
 * Returns whether an order has a shipment that is not canceled. A shipment with only overshipped units does
 * not count.
 */
export function hasShipment(order: Order): boolean {
  return listShipments(order).some(({ lines }) => lines.length > 0)
}

/** Returns the sum of `units` for each of the order's lines. */
export function sumByLine({ lines }: Pick<OrderRecord, 'lines'>, units: readonly LineUnits[]): number[] {
  const sums = lines.map(() => 0)
  for (const { line, quantity } of units) sums[line]! += quantity
  return sums
}

/** Converts a count for each line to a list of units, without the lines whose count is not above 0. */
export function toLineUnits(counts: readonly number[]): LineUnits[] {
  return counts.flatMap((quantity, line) => (quantity > 0 ? { line, quantity } : []))
}

/** Returns how many units of each line are in shipments that are not canceled. A return does not lower it. */
export function countShipped(order: Pick<OrderRecord, 'lines' | 'history'>): number[] {
  return sumByLine(
    order,
    listShipments(order).flatMap(({ lines }) => lines),
  )
}

/**
 * Returns how many units of each line were overshipped: sent although they were credited or had shipped
 * already.
 */
export function countOvershipped(order: Pick<OrderRecord, 'lines' | 'history'>): number[] {
  return sumByLine(
    order,
    listShipments(order).flatMap(({ overshipped = [] }) => overshipped),
  )
}

/** Returns all units in a shipment, with those that were overshipped. */
export function listContents({ lines, overshipped = [] }: Shipment): LineUnits[] {
  return [...lines, ...overshipped]
}

/** Returns when the last of an order's goods were shipped, or null if some have not shipped yet. */
export function findShippedAt(order: Order): string | null {
  const last = order.history.findLast((entry) => entry.status === 'shipped' || isUnshipping(entry))
  return last?.status === 'shipped' ? (listShipments(order).at(-1) ?? last).at : null
}

/** Returns all tracking numbers of a shipment. */
export function listTrackingNumbers({ tracking, additionalTracking = [] }: Tracking): string[] {
  return tracking === undefined ? additionalTracking : [tracking, ...additionalTracking]
}
