/**
 * Derives an order's status, balance and returned units by replaying its history. A **credit** lowers what
 * the customer owes, and a **refund** pays money back. For example, crediting a returned $30 shirt of a paid
 * order makes the balance −$30, and the refund brings it back to 0.
 */

import {
  orderStatusSchema,
  type HistoryEntry,
  type OrderPayment,
  type OrderRecord,
  type OrderStatus,
} from '#node/shop/orders/order.ts'
import {
  countOvershipped,
  countShipped,
  hasShipment,
  isShipment,
  isUnshipping,
  sumByLine,
} from '#node/shop/orders/shipments/shipments.ts'
import {
  computeCredit,
  computeRemainder,
  requestAll,
  type Credit,
  type Remainder,
} from '#node/shop/quotes/credits.ts'
import type { Quote } from '#node/shop/quotes/quote.ts'
import { computeTotals } from '#node/shop/quotes/totals.ts'
import { sumBy } from '#util/lists.ts'
import { isInReview } from './holds.ts'

/** The fields of an order from which its ledger is computed. */
export type LedgerOrder = Pick<OrderRecord, 'total' | 'lines' | 'quote' | 'history'>

/** An order's money, in minor units. */
export type Ledger = {
  readonly status: OrderStatus
  /**
   * The sum of the payments that were not voided. Like `refunded`, it includes offsets, which only move money
   * between an order and its exchanges. `getCashLedger` leaves those out.
   */
  readonly paid: number
  readonly refunded: number
  /**
   * Refunds that were requested at a gateway and have no outcome yet. This money can't be refunded again, but
   * `balance` does not include it yet.
   */
  readonly refunding: number
  readonly credited: number
  /**
   * The debt that the shop has written off. A later payment reduces it: after a $30 write-off and a late $10
   * payment, it is $20.
   */
  readonly writtenOff: number
  /**
   * total − credited − paid + refunded − writtenOff. Above 0 the shopper owes money, and below 0 the shop.
   */
  readonly balance: number
  /**
   * The number of payments of 0 that were not refunded. Only a free order has such payments. They are
   * counted, because they don't show in any sum.
   */
  readonly zeroPayments: number
}

/** A history entry, with the status before it, and the ledger and the items after it. */
type Step = Ledger & {
  readonly entry: HistoryEntry
  readonly index: number
  readonly items: Pick<OrderRecord, 'total' | 'lines'>
  readonly before: OrderStatus
}

/**
 * Returns whether an order was paid at least in part, or has shipped. Until then its contact can't be
 * trusted, because anybody can place an unpaid order in any name.
 */
export function isPaidOrShipped(order: LedgerOrder): boolean {
  return (
    getLedger(order).paid > 0 ||
    order.history.some((entry) => isShipment(entry) || (entry.status === 'shipped' && entry.by !== 'system'))
  )
}

/** Returns whether staff created an order. Its contact is then trusted. */
export function isByStaff({ history }: Pick<OrderRecord, 'history'>): boolean {
  return history[0]?.by === 'admin'
}

/**
 * Returns a history without the credits, write-offs and `returned` units that were voided. Voiding a credit
 * also voids the arrival of its units, because the customer has them again. Every entry keeps its index.
 */
export function omitVoided(history: HistoryEntry[]): HistoryEntry[] {
  const voided = history.flatMap(({ voids }) => voids ?? [])
  if (voided.length === 0) return history
  return history.map((entry, index) => {
    if (!voided.includes(index) && !voided.includes(entry.returnOf ?? -1)) return entry
    const { credit: _credit, awaited: _awaited, returned: _returned, ...rest } = entry
    return entry.status === 'written-off' ? { status: 'voided', at: entry.at, by: entry.by } : rest
  })
}

/**
 * Returns the history entries since the last edit that replaced the order's lines, without voided credits and
 * write-offs. Only these entries' line indexes refer to the current `lines`.
 */
export function listCurrentEntries({ history }: Pick<OrderRecord, 'history'>): HistoryEntry[] {
  return omitVoided(history).slice(findFirstCurrent(history))
}

/**
 * Returns whether an entry is a repricing: an automatic edit of the order's prices, caused by a change of a
 * related order (`repricing.ts`).
 */
export function isRepricing({ status, by }: HistoryEntry): boolean {
  return status === 'edited' && by === 'system'
}

/** Returns whether an entry is an edit by staff, as opposed to an automatic repricing. */
export function isStaffEdit({ status, by }: HistoryEntry): boolean {
  return status === 'edited' && by !== 'system'
}

function replacesLines({ status, keepsLines }: HistoryEntry): boolean {
  return status === 'edited' && keepsLines !== true
}

function findFirstCurrent(history: readonly HistoryEntry[]): number {
  return Math.max(0, history.findLastIndex(replacesLines))
}

/** Returns whether an order with this status has yet to ship. */
export function isOpenStatus(status: OrderStatus): boolean {
  return status === 'placed' || status === 'paid'
}

/**
 * Returns whether an order with this status counts as a sale: it was placed, and is neither canceled nor
 * refunded.
 */
export function isSale(status: OrderStatus): boolean {
  return isOpenStatus(status) || status === 'shipped'
}

/**
 * Returns whether a change of status cancels or refunds an order that has not fully shipped. Its unshipped
 * units are then released.
 */
export function isAborted(before: OrderStatus, after: OrderStatus): boolean {
  return isOpenStatus(before) && (after === 'cancelled' || after === 'refunded')
}

function countUnits(lines: readonly { readonly quantity: number }[]): number {
  return sumBy(lines, ({ quantity }) => quantity)
}

const statuses = new Set<string>(orderStatusSchema.options)

/**
 * Returns whether a history entry's `status` is also an order status, such as `paid`, and not just a kind of
 * entry, such as `edited`.
 */
function isStatus(name: HistoryEntry['status']): name is OrderStatus {
  return statuses.has(name)
}

/** Returns whether an entry's credit or refund can end an order. */
function isCrediting({ status }: HistoryEntry): boolean {
  return ['credited', 'refunded', 'refund-requested', 'edited'].includes(status)
}

/**
 * Returns the order's status after a history entry. Whether an open order is `placed` or `paid` depends only
 * on its balance.
 */
function deriveStatus(order: LedgerOrder, step: Omit<Step, 'status'>, creditedUnits: number): OrderStatus {
  const { entry, index, items, before, paid, refunded, credited, balance, zeroPayments } = step
  const { status: name } = entry
  const isAllCredited = credited === items.total
  // Money that moves to an exchange is stored as a refund. Such an entry must not make a shipped order
  // `refunded` while the customer still has some of its items. Without this check it would, if the remaining
  // items are free because of a discount code, so that the order's whole total is credited.
  const isPassing =
    entry.exchange !== undefined && before === 'shipped' && creditedUnits < countUnits(items.lines)
  const isAllRefunded = name === 'refunded' && paid === refunded && zeroPayments === 0
  if (isAllCredited && isAllRefunded && !isPassing) return 'refunded'
  if (name !== 'paid' && name !== 'refunded' && isStatus(name)) return name
  if (!isOpenStatus(before) && !isUnshipping(entry)) return before
  const isEmptied = isCrediting(entry) && isAllCredited && creditedUnits === countUnits(items.lines)
  if (isEmptied && !hasShipment({ history: order.history.slice(0, index) })) return 'cancelled'
  return balance <= 0 && items.total + zeroPayments + paid > 0 ? 'paid' : 'placed'
}

/** Returns the state of an order after each entry of its history. */
export function replay(order: LedgerOrder): Step[] {
  const history = omitVoided(order.history)
  const versions = [...history.flatMap(({ previous }) => previous ?? []), order]
  const reopened = history.findLastIndex(({ status }) => status === 'reopened')
  let paid = 0
  let refunded = 0
  let refunding = 0
  let credited = 0
  let writtenOff = 0
  let zeroPayments = 0
  let creditedUnits = 0
  let status: OrderStatus = 'pending'
  return history.map((stored, index) => {
    // Replay a cancellation that was later undone by `reopened` as a neutral entry. Payments and refunds
    // after it then count like those of any open order.
    const entry: HistoryEntry =
      stored.status === 'cancelled' && index < reopened ? { ...stored, status: 'changed' } : stored
    const { status: name, amount = 0, credit } = entry
    if (name === 'edited') {
      versions.shift()
      zeroPayments = 0
    }
    if (replacesLines(entry)) [credited, creditedUnits] = [0, 0]
    const items = versions[0]!
    if (name === 'paid') paid += amount
    if (name === 'payment-voided') paid -= amount
    if (name === 'refunded') refunded += amount
    if (name === 'refund-requested') refunding += amount
    if (name === 'written-off') writtenOff += amount
    if (entry.wasPending === true) refunding -= amount
    else if (name === 'refund-failed') refunded -= amount
    if (entry.amount === 0) zeroPayments += name === 'paid' || name === 'refund-failed' ? 1 : -1
    credited = name === 'cancelled' || name === 'refused' ? items.total : credited + (credit?.total ?? 0)
    creditedUnits += countUnits(credit?.lines ?? [])
    const balance = items.total - credited - paid + refunded
    const sums = { paid, refunded, refunding, credited, writtenOff: 0, balance, zeroPayments }
    const step = { entry, index, items, before: status, ...sums }
    status = deriveStatus(order, step, creditedUnits)
    // Shrink the write-off to what is still owed. The part that a later payment or credit has covered does
    // not come back, so a new debt needs a new write-off.
    writtenOff = isOpenStatus(status) ? 0 : Math.min(writtenOff, Math.max(0, balance))
    return { ...step, status, writtenOff, balance: balance - writtenOff }
  })
}

/** Replays the history, and returns the steps since the last edit that replaced the order's lines. */
function replayCurrent(order: LedgerOrder): Step[] {
  return replay(order).slice(findFirstCurrent(order.history))
}

/**
 * Returns `cancelled` or `paid` if the latest entry gave the order that status as a side effect, and null
 * otherwise. For example, a credit for the unpaid rest makes an order `paid`.
 */
export function findImpliedStatus(order: LedgerOrder): 'cancelled' | 'paid' | null {
  const { entry, before, status } = replay(order).at(-1)!
  const isNew =
    entry.status === 'reopened' || entry.voids !== undefined || (isOpenStatus(before) && status !== before)
  return isNew && status !== entry.status && (status === 'cancelled' || status === 'paid') ? status : null
}

/**
 * Returns the credits stored in an order's history, without voided ones. A cancellation stores no credit, so
 * use `listCredits` to include it.
 * @param revision If given, only the first `revision` history entries are read.
 */
export function listStoredCredits({ history }: Pick<OrderRecord, 'history'>, revision?: number): Credit[] {
  const entries = omitVoided(history).slice(findFirstCurrent(history), revision)
  return entries.flatMap(({ credit }) => credit ?? [])
}

/** Returns the sum of an order's stored credits. */
export function sumCredits(order: Pick<OrderRecord, 'history'>): number {
  return sumBy(listStoredCredits(order), ({ total }) => total)
}

/** Returns an order's total after its edits, but before its other credits. */
export function getEditedTotal({ total, history }: LedgerOrder): number {
  return total - sumBy(history, ({ status, credit }) => (status === 'edited' ? (credit?.total ?? 0) : 0))
}

/** Returns what was paid, refunded and credited, and what is owed. */
export function getLedger(order: LedgerOrder): Ledger {
  const { entry: _entry, index: _index, items: _items, before: _before, ...ledger } = replay(order).at(-1)!
  return ledger
}

/**
 * Returns the ledger as it will be once the requested refunds have succeeded. New refunds are planned against
 * it.
 */
export function getExpectedLedger(order: LedgerOrder): Ledger {
  const ledger = getLedger(order)
  const { refunded, refunding, balance } = ledger
  return { ...ledger, refunded: refunded + refunding, refunding: 0, balance: balance + refunding }
}

/**
 * Returns the ledger with only the money that really moved, as on a bank statement. Offsets between an order
 * and its exchanges are taken out of `paid` and `refunded`, and are returned in `offset`. That is negative if
 * the order gave more than it received.
 */
export function getCashLedger(order: LedgerOrder, ledger = getLedger(order)): Ledger & { offset: number } {
  const sumOffsets = (name: HistoryEntry['status']): number =>
    sumBy(order.history, ({ status, exchange, amount = 0 }) => (exchange && status === name ? amount : 0))
  const received = sumOffsets('paid')
  const given = sumOffsets('refunded')
  const { paid, refunded } = ledger
  return { ...ledger, paid: paid - received, refunded: refunded - given, offset: received - given }
}

/**
 * Returns whether a payment of 0 settles a free order. That ends if the shop pays out more than it has
 * received, for example if a payment by mistake is both refunded and charged back.
 */
export function isPaidWithZero({ zeroPayments, paid, refunded }: Ledger): boolean {
  return zeroPayments > 0 && paid >= refunded
}

/**
 * Returns the payment state that a ledger implies, or undefined if the shop holds no money and has refunded
 * none.
 */
export function toPaymentState(ledger: Ledger): OrderPayment | undefined {
  const { status, paid, refunded, credited, writtenOff, balance, zeroPayments } = ledger
  if (balance < 0) return 'refund-due'
  if (isPaidWithZero(ledger)) return zeroPayments > (isSale(status) ? 1 : 0) ? 'refund-due' : 'paid'
  if (writtenOff > 0 && balance === 0) return 'written-off'
  if (paid < refunded && !isSale(status)) return 'repayment-due'
  if (paid <= refunded)
    return balance === 0 && (refunded > 0 || status === 'refunded') ? 'refunded' : undefined
  if (balance > 0) return 'partially-paid'
  return refunded > 0 && credited > 0 ? 'partially-refunded' : 'paid'
}

/** Returns an exchange's offset: how much of it is paid by the original order, in minor units. */
export function sumOffset({ exchangeFor, history }: OrderRecord): number {
  const entries = history.filter(
    ({ exchange }) => exchange !== undefined && exchange.order === exchangeFor?.order,
  )
  return sumBy(entries, ({ status, amount = 0 }) => (status === 'paid' ? amount : -amount))
}

/**
 * Returns whether an order has the status `refunded` only because all its items were exchanged. Its money
 * then went to the exchange, and not back to the customer.
 */
export function isExchanged({ status, history }: OrderRecord): boolean {
  const last = omitVoided(history).findLast((entry) => entry.status === 'refunded')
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

/** Returns whether an order can be reopened: it was placed, and is now canceled or expired. */
export function canReopen({ number, history }: OrderRecord): boolean {
  const last = history.findLast(({ status }) => status === 'cancelled' || status === 'reopened')
  return number !== null && last?.status === 'cancelled'
}

/** Returns whether an order is an exchange that was canceled, and whose customer keeps the original items. */
export function isUndoneExchange(order: OrderRecord): boolean {
  return (
    canReopen(order) && order.history.findLast(({ status }) => status === 'cancelled')!.voidsReturn === true
  )
}

/**
 * Returns whether an open order should no longer ship: either all its items are credited, or its whole total
 * is credited and a refund is due.
 */
export function isFullyCredited(order: LedgerOrder): boolean {
  if (order.history.every(({ credit }) => credit === undefined)) return false
  const { status, credited, balance } = getLedger(order)
  return (
    isOpenStatus(status) &&
    ((credited === order.total && balance < 0) || listShippedLines(order).length === 0)
  )
}

/**
 * Returns whether an order can expire for lack of payment. It must be `placed`, have no payment except voided
 * ones, and never have had a shipment, not even a canceled one.
 */
export function canExpire({ status, history }: OrderRecord): boolean {
  const count = (name: HistoryEntry['status']): number => history.filter((one) => one.status === name).length
  return status === 'placed' && count('paid') === count('payment-voided') && !history.some(isShipment)
}

/** Returns the time at which an order expires without a payment, or null if it can't. */
export function getDeadline(order: OrderRecord): string | null {
  return order.isPaymentProcessing !== true && canExpire(order) ? (order.payBy ?? null) : null
}

/** Returns the time at which an order that is paid on delivery expires unless staff confirm it, or null. */
export function getConfirmationDeadline(order: OrderRecord): string | null {
  return canExpire(order) && !isInReview(order) ? (order.confirmBy ?? null) : null
}

/**
 * Returns a placed order's quote. An order without tax, shipping and discount code stores none, so its quote
 * is computed from its lines.
 */
export function getQuote({ quote, lines }: Pick<OrderRecord, 'quote' | 'lines'>): Quote {
  if (quote !== undefined) return quote
  const untaxed = lines.map(({ unitPrice, quantity }) => ({ unitPrice, quantity, rate: '0' }))
  return {
    ...computeTotals({ pricesIncludeTax: false, lines: untaxed }),
    discountCode: null,
    shippingMethod: null,
  }
}

/**
 * Returns an order's credits, oldest first. If the order was canceled or refunded before it fully shipped,
 * they include a computed credit for everything that remained.
 */
export function listCredits(order: LedgerOrder): Credit[] {
  const quote = getQuote(order)
  const credits: Credit[] = []
  for (const { entry, before, status } of replayCurrent(order)) {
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

/**
 * Counts, for each line, the units that were `credited`, the credited units that were `removed` before
 * shipping while the order stayed open, and the units that were `restocked`.
 */
function countCredited(order: LedgerOrder) {
  const counts = order.lines.map(({ quantity }) => ({ quantity, credited: 0, removed: 0, restocked: 0 }))
  for (const { entry, index, items, before, status } of replayCurrent(order)) {
    const isEnd = isAborted(before, status)
    if (!isEnd && entry.credit === undefined) continue
    const shipped = countShipped({ ...order, history: order.history.slice(0, index) })
    for (const [line, named] of sumByLine(order, entry.credit?.lines ?? []).entries()) {
      const count = counts[line]!
      const left =
        (items.lines[line]?.quantity ?? 0) - Math.max(count.credited, count.removed + shipped[line]!)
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

/**
 * Returns how many units of each line have gone back into stock, minus the units that were shipped in excess
 * of the order.
 */
export function countRestocked(order: LedgerOrder): number[] {
  const overshipped = countOvershipped(order)
  const arrivals = listCurrentEntries(order).filter(
    ({ status, restock }) => status === 'return-received' && restock,
  )
  const arrived = sumByLine(
    order,
    arrivals.flatMap(({ returned = [] }) => returned),
  )
  return countCredited(order).map(({ restocked }, line) => restocked + arrived[line]! - overshipped[line]!)
}

/** Returns how many units of each line have shipped, and were not returned. */
export function countReturnable(order: LedgerOrder): number[] {
  const shipped = countShipped(order)
  return countCredited(order).map(({ credited, removed }, line) =>
    Math.max(0, shipped[line]! - credited + removed),
  )
}

/**
 * Returns how many units of each line have shipped or are still to ship. Units that were credited before they
 * shipped don't count.
 */
export function countFulfillable(order: LedgerOrder): number[] {
  return countCredited(order).map(({ quantity, removed }) => quantity - removed)
}

/**
 * Returns the lines with the quantities that have shipped or are still to ship. Lines without any such units
 * are left out.
 */
export function listShippedLines(order: LedgerOrder): OrderRecord['lines'] {
  return countFulfillable(order).flatMap((quantity, line) =>
    quantity > 0 ? { ...order.lines[line]!, quantity } : [],
  )
}
