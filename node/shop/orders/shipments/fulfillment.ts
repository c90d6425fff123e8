/** Determines which units of an order go into a parcel, and which are on backorder. */

import { findRelease } from '#node/shop/catalog/release-date.ts'
import type { LedgerOrder } from '#node/shop/orders/ledger/history.ts'
import { hasHold } from '#node/shop/orders/ledger/holds.ts'
import { isOpenStatus, isUnpaid, isSale, getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { listShippedLines, countPlaces } from '#node/shop/orders/ledger/places.ts'
import type { OrderRecord, OrderLine } from '#node/shop/orders/order.ts'
import type { QuoteRows } from '#node/shop/quotes/pricing-table.ts'
import type { StockRows } from '#node/shop/stock/stock-table.ts'
import { countBackordered } from '#node/shop/stock/stock.ts'
import type { StoreId } from '#node/shop/stock/stores.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { VariantId } from '#util/ids.ts'
import { hasShipment, listShipments, type LineUnits } from './shipments.ts'

/** The tables that say how and when a variant is delivered. */
type OfferRows = QuoteRows & StockRows

/**
 * Returns the lines with `backordered` set to the units that are not in stock now. If several lines have the
 * same variant, the earlier lines get the stock first. Call this before the order's units are taken from
 * stock. An order from a `store` has no backorder.
 */
export function withBackorders(
  { availability }: OfferRows,
  lines: readonly OrderLine[],
  store: StoreId | undefined,
): OrderLine[] {
  const taken = new Map<OrderLine['variant'], number>()
  return lines.map(({ backordered: _before, ...line }) => {
    if (!isPhysical(line) || store !== undefined) return line
    const { variant, quantity } = line
    const units = (taken.get(variant) ?? 0) + quantity
    taken.set(variant, units)
    const backordered = Math.min(
      quantity,
      countBackordered(availability.getBackorderThreshold(variant), units),
    )
    return backordered === 0 ? line : { ...line, backordered }
  })
}

/**
 * Returns a line with its `shippingClass`, its `releaseDate` if it is a pre-order, and its `catalogPrice` if it is
 * free.
 */
function withCatalogFacts(tables: OfferRows, line: OrderLine, today: string): OrderLine {
  const releaseDate = findRelease(tables.pricing.releaseDate(line.variant), () => today)
  const catalogPrice = (line.unitPrice === 0 && tables.variants.get(line.variant)?.price) || undefined
  const shippingClass = tables.pricing.shippingClass(line.variant)
  const isAdded = releaseDate ?? catalogPrice ?? shippingClass
  return isAdded ? { ...line, ...omitUndefined({ releaseDate, catalogPrice, shippingClass }) } : line
}

/**
 * Returns a new order's lines with what the current catalog and stock say about their delivery, such as
 * `requiresShipping` and `backordered`. That is stored, so later changes to the catalog don't affect the order.
 * `today` comes from `readToday`. Without it, no release date is promised.
 */
export function planFulfillment(
  tables: OfferRows,
  plain: readonly OrderLine[],
  today = '9999',
  store?: StoreId,
): Pick<OrderRecord, 'lines' | 'requiresShipping'> {
  const marked = plain.map((line): OrderLine =>
    tables.pricing.requiresShipping(line.variant) ? line : { ...line, requiresShipping: false },
  )
  const lines = withBackorders(
    tables,
    marked.map((line) => withCatalogFacts(tables, line, today)),
    store,
  )
  return lines.some(isPhysical) ? { lines } : { lines, requiresShipping: false }
}

/** Returns whether a line's units go into a parcel, unlike a download or a service. */
function isPhysical(line: OrderLine): boolean {
  return line.requiresShipping !== false
}

/** Returns how many units of each line have yet to go into a shipment. */
export function countUnshipped(order: OrderRecord): number[] {
  return countPlaces(order).toShip.map((units, line) => (isPhysical(order.lines[line]!) ? units : 0))
}

/** Returns the order's lines that `units` refer to, each with the quantity from `units`. */
export function pickLines({ lines }: OrderRecord, units: readonly LineUnits[]): OrderLine[] {
  return units.flatMap(({ line, quantity }) => (quantity > 0 ? { ...lines[line]!, quantity } : []))
}

/** Returns the lines with the units that have yet to go into a shipment. */
export function listUnshippedLines(order: OrderRecord): OrderLine[] {
  return pickLines(
    order,
    countUnshipped(order).map((quantity, line) => ({ line, quantity })),
  )
}

/**
 * Returns the pre-ordered lines of an open order that need no parcel. Completing the order hands them over, so
 * that has to wait for their release.
 */
export function listPreorderedDownloads(order: OrderRecord): OrderLine[] {
  return listShippedLines(order).filter(
    (line) => line.releaseDate && !isPhysical(line) && isOpenStatus(order.status),
  )
}

/** Returns an open order's pre-ordered downloads whose variants were deleted, so that they can't be delivered. */
export function listUndeliverable(order: OrderRecord, exists: (variant: VariantId) => boolean): OrderLine[] {
  return listPreorderedDownloads(order).filter(({ variant }) => !exists(variant))
}

/**
 * Returns whether an open order has a pre-ordered download that the catalog has yet to release. A deleted
 * variant is never released, so its order waits until staff decide.
 */
export function awaitsDownload(tables: OfferRows, order: OrderRecord, readToday: () => string): boolean {
  return listPreorderedDownloads(order).some(
    ({ variant }) =>
      !tables.variants.get(variant) || findRelease(tables.pricing.releaseDate(variant), readToday),
  )
}

/** Returns the lines that may have to wait for their release. */
export function listUndeliveredLines(order: OrderRecord): OrderLine[] {
  return [...listUnshippedLines(order), ...listPreorderedDownloads(order)]
}

/** Returns whether an open order has a shipment. */
export function isPartiallyShipped(order: OrderRecord): boolean {
  return isOpenStatus(order.status) && hasShipment(order)
}

/** Returns whether an order is `shipped`, or is open after its last parcel because a download has to wait. */
export function isFullyShipped(order: OrderRecord): boolean {
  return order.status === 'shipped' || (isPartiallyShipped(order) && isReadyToComplete(order))
}

/**
 * Returns whether an order has a parcel. It has none if no line needs shipping, or if all its physical goods
 * were credited before they shipped.
 */
export function hasParcel(order: OrderRecord): boolean {
  return order.lines.every(isPhysical) || listShippedLines(order).some(isPhysical)
}

/** Returns whether the customer collects an order. It is then `shipped` once it is ready for pickup. */
export function isPickup({ quote }: OrderRecord): boolean {
  return quote?.shippingMethod?.pickup !== undefined
}

/** Returns whether goods are ready for pickup that were neither collected nor credited. */
export function awaitsPickup(order: LedgerOrder): boolean {
  return countPlaces(order).atCounter.some(Boolean) && isSale(getLedger(order).status)
}

/** Returns whether the customer has collected goods, and no others are ready for pickup. */
export function isCollected(order: OrderRecord): boolean {
  if (!isPickup(order) || awaitsPickup(order)) return false
  return hasCollectedUnits(order) || listShipments(order).some(({ collectedAt }) => collectedAt)
}

function hasCollectedUnits(order: OrderRecord): boolean {
  return countPlaces(order).withCustomer.some((units, line) => units > 0 && isPhysical(order.lines[line]!))
}

/** Returns whether the customer has collected goods, and others are at the counter. */
export function isPartlyCollected(order: OrderRecord): boolean {
  return countPlaces(order).atCounter.some(Boolean) && hasCollectedUnits(order)
}

/** Returns whether an order has a parcel that goes to its address. */
export function needsDelivery(order: OrderRecord): boolean {
  return hasParcel(order) && !isPickup(order)
}

/**
 * Returns whether an open order can become `shipped` without a further parcel. Either it is partially shipped
 * and the rest was credited, or it has nothing to ship and nothing to pay. An order whose buyer staff have
 * yet to check is not completed, because completing it hands over its services and downloads.
 */
export function isReadyToComplete(order: OrderRecord): boolean {
  if (isPartiallyShipped(order)) return listUnshippedLines(order).length === 0
  const isHeld = hasHold(order, 'credited') || hasHold(order, 'unverified-buyer')
  return isOpenStatus(order.status) && !hasParcel(order) && !isUnpaid(order) && !isHeld
}

/** Returns whether an order that has yet to ship has units on backorder. */
export function isBackordered(order: OrderRecord): boolean {
  const isWaiting = (line: OrderLine): boolean => line.backordered !== undefined
  return order.lines.some(isWaiting) && listUnshippedLines(order).some(isWaiting)
}

/** Returns whether the delivery time of an order's shipping method does not apply, because items come later. */
export function isDelayed(order: OrderRecord): boolean {
  const isLate = (line: OrderLine): boolean => (line.backordered ?? line.releaseDate) !== undefined
  return order.lines.some(isLate) && listUndeliveredLines(order).some(isLate)
}

/**
 * Returns whether a shopper needs the consent of staff to cancel an order. That is the case if the order is
 * being packed, has a shipment, or is an exchange. The shopper could otherwise get the money back and keep
 * the goods.
 */
export function needsConsentToCancel(order: OrderRecord): boolean {
  return order.packedAt !== undefined || order.exchangeFor !== undefined || listShipments(order).length > 0
}
