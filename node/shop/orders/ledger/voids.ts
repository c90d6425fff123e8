/**
 * The rules for voiding (undoing) what staff recorded by mistake: a payment, a refund, a chargeback, a credit
 * or a write-off.
 */

import { sumBy } from 'es-toolkit/math'
import type { OrderChange, Plan, Rejection } from '#node/shop/orders/changes/order-change.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { countUnshipped } from '#node/shop/orders/shipments/fulfillment.ts'
import type { Credit } from '#node/shop/quotes/credits.ts'
import { sumGross } from '#node/shop/quotes/totals.ts'
import { withPlanned } from './decide.ts'
import { getCredit, listEvents, getAmount, type EventOf, type HistoryEvent, listEventsOf } from './events.ts'
import { listEntries } from './history.ts'
import { getCashLedger, getExpectedLedger, getLedger, isSale } from './ledger.ts'
import { canReopen } from './lifecycle.ts'
import { countPlaces } from './places.ts'
import { findVoidable } from './references.ts'

/**
 * Returns whether a credit was reduced, because earlier credits had already covered part of its value.
 */
function isShortened(credit: Credit | undefined): boolean {
  return credit?.unassigned?.some(({ net, tax }) => net + tax < 0) ?? false
}

/**
 * Returns whether a later event depends on a credit, so that the credit can't be voided. An edit by
 * staff does, and so does a credit for the same line or for the shipping.
 */
function dependsOn(event: HistoryEvent, { lines, shipping }: Credit): boolean {
  const credit = getCredit(event)
  if (event.kind === 'edited') return true
  if (credit === undefined) return false
  const own = new Set(lines.map(({ line }) => line))
  const sharesLine = credit.lines.some(({ line }) => own.has(line))
  return sharesLine || (credit.shipping !== null && shipping !== null)
}

/**
 * Plans to void the credit, the write-off or the `returned` units in the history entry at `index`, or returns
 * why that is not allowed.
 */
export function planEntryVoid(index: number, order: OrderRecord): Plan | Rejection {
  const [event, ...later] = listEvents(order).slice(index)
  const { writtenOff, refunding } = getLedger(order)
  if (event?.isVoided === false && 'returned' in event) return { kind: 'return-awaited', voids: index }
  if (event?.isVoided === false && event.kind === 'written-off' && writtenOff > 0)
    return { kind: 'write-off-voided', voids: index }
  const credit = event && getCredit(event)
  if (credit === undefined || event!.kind === 'edited')
    return { problem: 'this history entry has no credit or write-off that can be voided' }
  if (refunding > 0) return { problem: 'a refund of the order is still in progress' }
  // A credit can't be voided if a later history entry depends on it. The check is looser if the credit is for
  // items returned in an exchange, because the customer has simply kept those items. Only a later credit that
  // was reduced because of earlier credits then prevents the void.
  const isNeeded = later.some((one) =>
    event!.kind === 'exchanged'
      ? sumGross(getCredit(one)?.unassigned ?? []) < 0
      : isShortened(getCredit(one)) || dependsOn(one, credit),
  )
  const needed = { problem: 'this credit can’t be voided, because a later change of the order depends on it' }
  if (isNeeded) return needed
  const kind = event!.kind === 'exchanged' ? 'return-voided' : 'credit-voided'
  const { removed = [] } = listEntries(order)[index]!.effects?.units ?? {}
  const isUnshipping = order.lines.some((one, line) => one.requiresShipping !== false && removed[line])
  const plan = { kind, voids: index, ...(isUnshipping && { isUnshipping }) } as const
  const voided = withPlanned(order, plan)
  if (!isSale(getLedger(voided).status)) return needed
  const earlier = countUnshipped(order)
  const { overshipped } = countPlaces(order)
  const shipsTwice = countUnshipped(voided).some(
    (units, line) => units > earlier[line]! && overshipped[line]! > 0,
  )
  return shipsTwice
    ? { problem: 'restock the overshipped items first, and record their parcel again afterward' }
    : plan
}

/**
 * Returns whether a refund's credit must stay when the refund is voided. It must if another refund has paid
 * out the same credit, or if the order is canceled, which credits everything anyway.
 */
function isCreditNeeded(order: OrderRecord, amount: number): boolean {
  const { balance, writtenOff } = getExpectedLedger(order)
  return canReopen(order) || balance + writtenOff - sumChargedBack(order) >= amount
}

/**
 * Returns what banks have taken back of an order's payments, in minor units.
 * @param references If given, only the chargebacks with one of these references count.
 */
export function sumChargedBack(order: OrderRecord, references?: readonly unknown[]): number {
  const chargebacks = listEventsOf(order, 'charged-back', 'chargeback-reversed', 'chargeback-voided').filter(
    ({ reference }) => references?.includes(reference) ?? true,
  )
  return sumBy(chargebacks, ({ kind, amount }) => (kind === 'charged-back' ? amount : -amount))
}

/** Returns whether money has gone back to the customer, and all of it by chargebacks. */
export function isOnlyChargedBack(order: OrderRecord): boolean {
  const chargedBack = sumChargedBack(order)
  return chargedBack > 0 && chargedBack >= getLedger(order).refunded
}

function planRefundVoid(
  event: EventOf<'refunded' | 'charged-back'>,
  order: OrderRecord,
  keepsCredit: boolean,
): Plan | Rejection {
  const { index, amount } = event
  if (event.kind === 'charged-back') return { kind: 'chargeback-voided', amount, reverses: index }
  const { giftCards } = event
  const plan = { kind: 'refund-voided', amount, reverses: index, ...(giftCards && { giftCards }) } as const
  // Void the credit of the refund's latest record. A payment provider's report of the same amount is another
  // record of the refund. The first record keeps its credit, because only that credit names the returned
  // items.
  const latest = listEvents(order).findLastIndex(
    (one) => getCredit(one) && (one.index === index || (one.by === 'system' && getAmount(one) === amount)),
  )
  if (keepsCredit || latest < index || isCreditNeeded(order, amount)) return plan
  const undone = planEntryVoid(latest, order)
  return 'problem' in undone ? { ...undone, path: 'keepsCredit' } : { ...undone, ...plan }
}

/** Plans the void of a payment, a refund or a chargeback. Voiding a refund also voids its credit. */
export function planMoneyVoid(change: OrderChange, order: OrderRecord): Plan | Rejection {
  const event = findVoidable(order, change)
  if (event === undefined)
    return { problem: 'staff have recorded no such payment or refund for this order', path: 'reference' }
  if (event.kind !== 'paid') return planRefundVoid(event, order, change.keepsCredit === true)
  const { amount } = event
  const { paid, refunded } = getCashLedger(order, getExpectedLedger(order))
  const isKept = amount === 0 ? getLedger(order).zeroPayments > 0 : amount <= paid - refunded
  return isKept
    ? { amount, reverses: event.index }
    : { problem: 'this payment was refunded; void the refund, or record a chargeback' }
}
