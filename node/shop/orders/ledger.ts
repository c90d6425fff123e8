/** Derives an order's status, money and returned units from its history. */

import {
  computeCredit,
  computeRemainder,
  requestAll,
  type Credit,
  type Remainder,
} from '../quotes/credits.ts'
import type { Quote } from '../quotes/quote.ts'
import { sum } from '../quotes/rounding.ts'
import { computeTotals } from '../quotes/totals.ts'
import {
  orderStatusSchema,
  type HistoryEntry,
  type OrderPayment,
  type OrderRecord,
  type OrderStatus,
} from './order.ts'
import { countShipped, hasShipment, isShipment, sumByLine } from './shipments.ts'

/** The fields of an order from which its ledger follows. */
export type LedgerOrder = Pick<OrderRecord, 'total' | 'lines' | 'quote' | 'history'>

/** An order's money, in minor units. */
export type Ledger = {
  readonly status: OrderStatus
  readonly paid: number
  readonly refunded: number
  /** Refunds that were requested and have no outcome yet. They can't be refunded again, but are not in `balance`. */
  readonly refunding: number
  readonly credited: number
  /** total − credited − paid + refunded. Above 0 the shopper owes money, and below 0 the shop does. */
  readonly balance: number
  /** The payments of 0 that are not refunded. Only a free order has them, and they are counted because no sum shows them. */
  readonly zeroPayments: number
}

/** A history entry, with the status before it and the ledger after it. */
type Step = Ledger & {
  readonly entry: HistoryEntry
  readonly before: OrderStatus
}

/** Returns whether money has arrived or goods have left. Until then, anybody may have placed the order in any name, for free. */
export function isPaidOrShipped(order: LedgerOrder): boolean {
  return (
    getLedger(order).paid > 0 ||
    order.history.some((entry) => isShipment(entry) || (entry.status === 'shipped' && entry.by !== 'system'))
  )
}

/** Returns whether staff have created an order, and so vouch for its contact. */
export function isByStaff({ history }: Pick<OrderRecord, 'history'>): boolean {
  return history[0]?.by === 'admin'
}

/** Returns the entries from an order's latest edit on, which are those that refer to its current lines. */
export function listCurrentEntries({ history }: Pick<OrderRecord, 'history'>): HistoryEntry[] {
  return history.slice(Math.max(0, findLatestEdit(history)))
}

function findLatestEdit(history: readonly HistoryEntry[]): number {
  return history.findLastIndex(({ status }) => status === 'edited')
}

/** Returns whether an order with this status has yet to ship. */
export function isOpenStatus(status: OrderStatus): boolean {
  return status === 'placed' || status === 'paid'
}

/** Returns whether an order with this status counts as a sale: it was placed, and is neither canceled nor refunded. */
export function isSale(status: OrderStatus): boolean {
  return isOpenStatus(status) || status === 'shipped'
}

/** Returns whether a change of status ends an order that has not fully shipped. The units that have not left are then given back. */
export function isAborted(before: OrderStatus, after: OrderStatus): boolean {
  return isOpenStatus(before) && (after === 'cancelled' || after === 'refunded')
}

function countUnits(lines: readonly { readonly quantity: number }[]): number {
  return sum(lines.map(({ quantity }) => quantity))
}

/** Returns the status after a payment, credit or refund. A payment changes only the status `placed`. */
function settleStatus(order: LedgerOrder, step: Omit<Step, 'status'>, isEmptied: boolean): OrderStatus {
  const { entry, before, paid, refunded, credited, balance, zeroPayments } = step
  const isAllCredited = credited === order.total
  if (entry.status === 'refunded' && isAllCredited && paid === refunded && zeroPayments === 0)
    return 'refunded'
  if (isOpenStatus(before) && isAllCredited && isEmptied) return 'cancelled'
  if (before === 'paid' && entry.isChargeback === true && balance > 0) return 'placed'
  return before === 'placed' && balance <= 0 && (order.total > 0 || entry.status === 'paid') ? 'paid' : before
}

const statuses = new Set<string>(orderStatusSchema.options)

/** Returns whether a history entry is named after a status of the order. */
function isStatus(name: HistoryEntry['status']): name is OrderStatus {
  return statuses.has(name)
}

/** Returns whether an entry's credit or refund can cancel or settle an order. */
function isSettling({ status, isChargeback }: HistoryEntry): boolean {
  return isChargeback === true || ['credited', 'refunded', 'refund-requested', 'edited'].includes(status)
}

function replay(order: LedgerOrder): Step[] {
  const { total } = order
  const units = countUnits(order.lines)
  let [paid, refunded, refunding, credited, zeroPayments, returnedUnits] = [0, 0, 0, 0, 0, 0]
  let status: OrderStatus = 'pending'
  const reopened = order.history.findLastIndex((entry) => entry.status === 'reopened')
  const edited = findLatestEdit(order.history)
  return order.history.map((stored, index) => {
    // Of the time before an edit, only the money counts.
    const entry =
      index < edited ? { ...stored, credit: undefined, amount: stored.amount || undefined } : stored
    const { amount = 0, credit } = entry
    // An expiry that was undone has no effect, so a payment after it counts like any other.
    const name = entry.status === 'cancelled' && index < reopened ? 'changed' : entry.status
    const before = status
    if (name === 'paid') paid += amount
    if (name === 'refunded') refunded += amount
    if (name === 'refund-requested') refunding += amount
    if (entry.wasPending === true) refunding -= amount
    else if (name === 'refund-failed') refunded -= amount
    if (entry.amount === 0) zeroPayments += name === 'paid' ? 1 : -1
    credited = name === 'cancelled' || name === 'refused' ? total : credited + (credit?.total ?? 0)
    returnedUnits += countUnits(credit?.lines ?? [])
    const balance = total - credited - paid + refunded
    const step = { entry, before, paid, refunded, refunding, credited, balance, zeroPayments }
    const isEmptied = returnedUnits === units && !hasShipment({ history: order.history.slice(0, index) })
    if (index < edited) status = 'placed'
    else if (name === 'paid' || isSettling(entry)) status = settleStatus(order, step, isEmptied)
    else if (name === 'shipment-cancelled')
      status = balance <= 0 && total + zeroPayments > 0 ? 'paid' : 'placed'
    else if (isStatus(name)) status = name
    return { ...step, status }
  })
}

/** Returns the status that the latest credit, refund or reopening led to by canceling or settling the order, or else null. */
export function findImpliedStatus(order: LedgerOrder): 'cancelled' | 'paid' | null {
  if (order.history.at(-1)?.status === 'reopened') return getLedger(order).status === 'paid' ? 'paid' : null
  if (!order.history.slice(-1).some(isSettling)) return null
  const { before, status } = replay(order).at(-1)!
  return status !== before && (status === 'cancelled' || status === 'paid') ? status : null
}

/** Returns the sum of the credits that an order's history stores, which a cancellation's is not. */
export function sumCredits(order: Pick<OrderRecord, 'history'>): number {
  return sum(listCurrentEntries(order).map(({ credit }) => credit?.total ?? 0))
}

/** Returns what was paid, refunded and credited, and what is owed. */
export function getLedger(order: LedgerOrder): Ledger {
  const { entry: _entry, before: _before, ...ledger } = replay(order).at(-1)!
  return ledger
}

/** Returns the ledger as it will be once the requested refunds have succeeded. New refunds are planned against it. */
export function getExpectedLedger(order: LedgerOrder): Ledger {
  const ledger = getLedger(order)
  const { refunded, refunding, balance } = ledger
  return { ...ledger, refunded: refunded + refunding, refunding: 0, balance: balance + refunding }
}

/** Returns the payment state that a ledger implies, or undefined if the shop holds no money and has refunded none. */
export function toPaymentState(ledger: Ledger): OrderPayment | undefined {
  const { status, paid, refunded, credited, balance, zeroPayments } = ledger
  if (balance < 0 || zeroPayments > (isSale(status) ? 1 : 0)) return 'refund-due'
  if (zeroPayments > 0) return 'paid'
  if (paid === refunded)
    return balance === 0 && (refunded > 0 || status === 'refunded') ? 'refunded' : undefined
  if (balance > 0) return 'partially-paid'
  return refunded > 0 && credited > 0 ? 'partially-refunded' : 'paid'
}

/** Returns what an exchange has of the payments for the order that it replaces, in minor units. */
export function sumTransferred({ exchangeFor, history }: OrderRecord): number {
  const entries = history.filter(
    ({ exchange }) => exchange !== undefined && exchange.order === exchangeFor?.order,
  )
  return sum(entries.map(({ status, amount = 0 }) => (status === 'paid' ? amount : -amount)))
}

/** Returns whether an order is `refunded` only because its money has paid for an exchange. */
export function isExchanged({ status, history }: OrderRecord): boolean {
  const last = history.findLast((entry) => entry.status === 'refunded')
  return status === 'refunded' && last?.exchange !== undefined && last.credit !== undefined
}

/** Returns what the shopper still has to pay for a placed or shipped order, and otherwise 0. */
export function getAmountDue(order: LedgerOrder): number {
  const { status, balance } = getLedger(order)
  return status === 'placed' || status === 'shipped' ? Math.max(0, balance) : 0
}

/** Returns whether an order still awaits payment. An order with a total of 0 never does. */
export function isUnpaid(order: LedgerOrder): boolean {
  return getAmountDue(order) > 0
}

/** Returns whether an order is canceled because it was not paid in time. */
export function isExpired({ status, history }: Pick<OrderRecord, 'status' | 'history'>): boolean {
  return status === 'cancelled' && history.findLast((entry) => entry.status === status)?.by === 'system'
}

/** Returns whether an order has expired and is not deleted, and nothing of a late payment was refunded. */
export function canReopen(order: OrderRecord): boolean {
  if (order.isDeleted === true) return false
  return isExpired(order) && order.history.findLast(({ status }) => status !== 'paid')?.status === 'cancelled'
}

/** Returns whether an open order has nothing left to ship, or will end once the money that is due is refunded. */
export function isFullyCredited(order: LedgerOrder): boolean {
  if (order.history.every(({ credit }) => credit === undefined)) return false
  const { status, credited, balance } = getLedger(order)
  return (
    isOpenStatus(status) &&
    ((credited === order.total && balance < 0) || listShippedLines(order).length === 0)
  )
}

/** Returns whether an order can expire. Any payment or shipment ends that, even if it is refunded or canceled. */
export function canExpire({ status, history }: OrderRecord): boolean {
  return status === 'placed' && history.every((entry) => entry.status !== 'paid' && !isShipment(entry))
}

/** Returns the time at which an order expires, or null if it can't. */
export function getDeadline(order: OrderRecord): string | null {
  return order.isPaymentProcessing !== true && canExpire(order) ? (order.payBy ?? null) : null
}

/** Returns a placed order's quote. For an order without rates and code, that is the sum of its lines. */
export function getQuote({ quote, lines }: Pick<OrderRecord, 'quote' | 'lines'>): Quote {
  if (quote !== undefined) return quote
  const untaxed = lines.map(({ unitPrice, quantity }) => ({ unitPrice, quantity, rate: '0' }))
  return {
    ...computeTotals({ pricesIncludeTax: false, lines: untaxed }),
    discountCode: null,
    shippingMethod: null,
  }
}

/** Returns an order's credits, oldest first. The entry that ends an order before it ships also credits all that remains. */
export function listCredits(order: LedgerOrder): Credit[] {
  const quote = getQuote(order)
  const credits: Credit[] = []
  for (const { entry, before, status } of replay(order)) {
    if (entry.credit !== undefined) credits.push(entry.credit)
    if (!isAborted(before, status)) continue
    const remainder = computeRemainder(quote, credits)
    const rest = computeCredit(quote, remainder, requestAll(remainder))
    if (rest.lines.length > 0 || rest.shipping !== null) credits.push(rest)
  }
  return credits
}

/** Returns the units, the shipping and the amounts that can still be credited. */
export function getRemainder(order: LedgerOrder): Remainder {
  return computeRemainder(getQuote(order), listCredits(order))
}

/** Counts each line's units that were credited, those of them that were `removed` from an order that went on, and those restocked. */
function countCredited(order: LedgerOrder) {
  const counts = order.lines.map(({ quantity }) => ({ quantity, credited: 0, removed: 0, restocked: 0 }))
  for (const [index, { entry, before, status }] of replay(order).entries()) {
    const isEnd = isAborted(before, status)
    if (!isEnd && entry.credit === undefined) continue
    const shipped = countShipped({ ...order, history: order.history.slice(0, index) })
    for (const [line, named] of sumByLine(order, entry.credit?.lines ?? []).entries()) {
      const count = counts[line]!
      const left = count.quantity - Math.max(count.credited, count.removed + shipped[line]!)
      const unshipped = isOpenStatus(before) ? left : 0
      const returned = entry.isReturn ? named : Math.max(0, named - unshipped)
      const dropped = isEnd ? unshipped : named - returned
      count.credited = isEnd ? count.quantity : count.credited + named
      count.removed += isEnd ? 0 : dropped
      count.restocked += (entry.restock === false ? 0 : dropped) + (entry.restock === true ? returned : 0)
    }
  }
  return counts
}

/** Returns how many units of each line were returned or canceled. */
export function countReturned(order: LedgerOrder): number[] {
  return countCredited(order).map(({ credited }) => credited)
}

/** Returns how many units of each line have gone back into stock. */
export function countRestocked(order: LedgerOrder): number[] {
  return countCredited(order).map(({ restocked }) => restocked)
}

/** Returns how many units of each line have shipped, and were not returned. */
export function countReturnable(order: LedgerOrder): number[] {
  const shipped = countShipped(order)
  return countCredited(order).map(({ credited, removed }, line) =>
    Math.max(0, shipped[line]! - credited + removed),
  )
}

/** Returns how many units of each line go or went to the customer: those that were not credited before they shipped. */
export function countFulfillable(order: LedgerOrder): number[] {
  return countCredited(order).map(({ quantity, removed }) => quantity - removed)
}

/** Returns the lines of which units go or went to the customer, with those units. */
export function listShippedLines(order: LedgerOrder): OrderRecord['lines'] {
  return countFulfillable(order).flatMap((quantity, line) =>
    quantity > 0 ? { ...order.lines[line]!, quantity } : [],
  )
}
