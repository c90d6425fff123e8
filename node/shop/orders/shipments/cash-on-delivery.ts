/**
 * Computes the cash that carriers collect for an order that is paid on delivery. Each parcel collects what is
 * due when it ships, except what earlier parcels are still collecting. For example, a first parcel is on its
 * way to collect $50, and an edit adds a $100 lamp. The lamp's parcel collects $100, whether or not staff
 * have recorded the $50 by then. All amounts are in minor units.
 */

import { sum } from 'es-toolkit/math'
import { findLatest, listEvents, type Transfer } from '#node/shop/orders/ledger/events.ts'
import { getAmountDue, listSteps } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { listUnshippedLines } from './fulfillment.ts'
import { isShipment, listAllShipments, isShipmentUndo } from './shipments.ts'

/**
 * Returns, for each shipment of an order, the cash that the shipment collects and that staff have not
 * recorded as a payment yet.
 */
function listOutstanding(order: OrderRecord): number[] {
  const shipments = listAllShipments(order)
  // A parcel that shipped before the order got its current payment method collects nothing.
  const methodIndex = findLatest(order, 'method-changed')?.index ?? -1
  let outstanding: number[] = []
  /** The part of each payment that came from each parcel. A voided payment is removed. */
  const remitted = new Map<Transfer, number[]>()
  /** Returns what the parcels would still collect without a payment that has these `parts`. */
  const omitPayment = (parts: readonly number[] = []): number[] =>
    outstanding.map((cash, parcel) => cash + (shipments[parcel]!.isCancelled ? 0 : (parts[parcel] ?? 0)))
  for (const { index, balance } of listSteps(order)) {
    const event = listEvents(order)[index]!
    if (isShipment(event)) outstanding.push(index > methodIndex ? Math.max(0, balance - sum(outstanding)) : 0)
    if (isShipmentUndo(event) && shipments[event.shipment - 1]!.isCancelled)
      outstanding[event.shipment - 1] = 0
    if (event.kind === 'payment-voided') {
      outstanding = omitPayment(remitted.get(event.reverses))
      remitted.delete(event.reverses)
      // Another payment may now equal a parcel's amount, and then came from that parcel. For example, staff
      // record a wrong amount, then the right amount, and only then void the wrong amount.
      for (const [payment, parts] of remitted) {
        const unpaid = omitPayment(parts)
        const match = unpaid.slice(0, parts.length).indexOf(payment.amount)
        if (match < 0) continue
        outstanding = unpaid.with(match, 0)
        remitted.set(payment, parts.map(() => 0).with(match, payment.amount))
      }
    }
    if (event.kind !== 'paid' || event.by !== 'admin') continue
    const parts = dividePayment(event.amount, outstanding, balance)
    remitted.set(event, parts)
    for (const [parcel, part] of parts.entries()) outstanding[parcel]! -= part
  }
  return outstanding
}

/**
 * Returns how much of a payment came from each parcel. Staff don't say where a payment came from, so its
 * amount decides. A payment of exactly one parcel's amount came from that parcel. A payment of exactly what
 * no parcel collects came from the customer directly. Any other payment counts toward the oldest parcels.
 * @param balance The order's balance after the payment.
 */
function dividePayment(amount: number, outstanding: readonly number[], balance: number): number[] {
  const match = outstanding.indexOf(amount)
  if (match < 0 && balance === sum(outstanding)) return []
  let rest = amount
  return outstanding.map((cash, parcel) => {
    const part = parcel < match ? 0 : Math.min(cash, rest)
    rest -= part
    return part
  })
}

/**
 * Returns the cash that the carrier must collect with a shipment. Without the number of a `shipment`, returns
 * what is due and no shipment collects yet, which the next parcel must collect.
 */
export function getAmountToCollect(order: OrderRecord, shipment?: number): number {
  if (order.paymentMethod !== 'on-delivery') return 0
  const outstanding = listOutstanding(order)
  const due = getAmountDue(order)
  return shipment === undefined
    ? Math.max(0, due - sum(outstanding))
    : Math.min(due, outstanding[shipment - 1]!)
}

/**
 * Returns the amount that is due on delivery although no parcel is left to collect it. That happens, for
 * example, if staff void a credit after the last parcel. The customer must pay this amount in another way.
 */
export function getUncollectable(order: OrderRecord): number {
  const amount = getAmountToCollect(order)
  return amount > 0 && listUnshippedLines(order).length === 0 ? amount : 0
}
