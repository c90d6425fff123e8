/** Derives an order's status, money and returned units from its history. */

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

/** The fields of an order from which its ledger follows. */
export type LedgerOrder = Pick<OrderRecord, 'total' | 'lines' | 'quote' | 'history'>

/** An order's money, in minor units. */
export type Ledger = {
  readonly status: OrderStatus
  /** Without voided payments. Like `refunded`, it includes the offsets of exchanges; see `getCashLedger`. */
  readonly paid: number
  readonly refunded: number
  /**
   * Refunds that were requested and have no outcome yet. They can't be refunded again, but are not in
   * `balance`.
   */
  readonly refunding: number
  readonly credited: number
  /** What the shop has given up, as far as it is still owed. Money that arrives later takes its place. */
  readonly writtenOff: number
  /**
   * total − credited − paid + refunded − writtenOff. Above 0 the shopper owes money, and below 0 the shop.
   */
  readonly balance: number
  /**
   * The payments of 0 that are not refunded. Only a free order has them, and they are counted because no sum
   * shows them.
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
 * Returns whether money has arrived or goods have left. Until then, anybody may have placed the order in any
 * name, for free.
 */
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

/** Returns a history without the credits and the write-offs that were voided. Every entry keeps its index. */
export function omitVoided(history: HistoryEntry[]): HistoryEntry[] {
  const voided = history.flatMap(({ voids }) => voids ?? [])
  if (voided.length === 0) return history
  return history.map((entry, index) => {
    if (!voided.includes(index)) return entry
    const { credit: _credit, ...rest } = entry
    return entry.status === 'written-off' ? { status: 'voided', at: entry.at, by: entry.by } : rest
  })
}

/** Returns the entries that refer to an order's current lines, without what was voided. */
export function listCurrentEntries({ history }: Pick<OrderRecord, 'history'>): HistoryEntry[] {
  return omitVoided(history).slice(findFirstCurrent(history))
}

/** Returns whether an entry is an edit by which a related order has changed the prices (`repricing.ts`). */
export function isRepricing({ status, by }: HistoryEntry): boolean {
  return status === 'edited' && by === 'system'
}

/** Returns whether an entry is an edit that is no repricing. */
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
 * Returns whether a change of status ends an order that has not fully shipped. The units that have not left
 * are then given back.
 */
export function isAborted(before: OrderStatus, after: OrderStatus): boolean {
  return isOpenStatus(before) && (after === 'cancelled' || after === 'refunded')
}

function countUnits(lines: readonly { readonly quantity: number }[]): number {
  return sumBy(lines, ({ quantity }) => quantity)
}

const statuses = new Set<string>(orderStatusSchema.options)

/** Returns whether a history entry is named after a status of the order. */
function isStatus(name: HistoryEntry['status']): name is OrderStatus {
  return statuses.has(name)
}

/** Returns whether an entry's credit or refund can end an order. */
function isCrediting({ status }: HistoryEntry): boolean {
  return ['credited', 'refunded', 'refund-requested', 'edited'].includes(status)
}

/** Returns the status after a step. An open order's status follows from its balance alone. */
function deriveStatus(order: LedgerOrder, step: Omit<Step, 'status'>, creditedUnits: number): OrderStatus {
  const { entry, index, items, before, paid, refunded, credited, balance, zeroPayments } = step
  const { status: name } = entry
  const isAllCredited = credited === items.total
  // An offset may pass through an order whose remaining items a code has made free.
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

function replay(order: LedgerOrder): Step[] {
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
    // A cancellation that was undone has no effect, so the money after it counts like any other.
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
    // What a payment or a credit has replaced of a write-off is used up, so a new debt needs a new one.
    writtenOff = isOpenStatus(status) ? 0 : Math.min(writtenOff, Math.max(0, balance))
    return { ...step, status, writtenOff, balance: balance - writtenOff }
  })
}

/** Returns the steps that refer to an order's current lines. */
function replayCurrent(order: LedgerOrder): Step[] {
  return replay(order).slice(findFirstCurrent(order.history))
}

/**
 * Returns the status that the latest entry led to by canceling or settling the order, if it is not named
 * after it.
 */
export function findImpliedStatus(order: LedgerOrder): 'cancelled' | 'paid' | null {
  const { entry, before, status } = replay(order).at(-1)!
  const isNew =
    entry.status === 'reopened' || entry.voids !== undefined || (isOpenStatus(before) && status !== before)
  return isNew && status !== entry.status && (status === 'cancelled' || status === 'paid') ? status : null
}

/**
 * Returns the credits that an order's history stores, which a cancellation's is not.
 * @param revision Limits them to those in this many entries.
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
 * Returns a ledger as a bank statement has it. What is offset between the orders of an exchange is
 * not in `paid` and `refunded`, but in `offset`, which is negative if the order gave more than it received.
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
 * Returns the payment state that a ledger implies, or undefined if the shop holds no money and has refunded
 * none.
 */
export function toPaymentState(ledger: Ledger): OrderPayment | undefined {
  const { status, paid, refunded, credited, writtenOff, balance, zeroPayments } = ledger
  if (balance < 0 || zeroPayments > (isSale(status) ? 1 : 0)) return 'refund-due'
  if (zeroPayments > 0) return 'paid'
  if (writtenOff > 0 && balance === 0) return 'written-off'
  if (paid < refunded && !isSale(status)) return 'repayment-due'
  if (paid <= refunded)
    return balance === 0 && (refunded > 0 || status === 'refunded') ? 'refunded' : undefined
  if (balance > 0) return 'partially-paid'
  return refunded > 0 && credited > 0 ? 'partially-refunded' : 'paid'
}

/** Returns how much of an exchange the order that it replaces pays for, in minor units. */
export function sumOffset({ exchangeFor, history }: OrderRecord): number {
  const entries = history.filter(
    ({ exchange }) => exchange !== undefined && exchange.order === exchangeFor?.order,
  )
  return sumBy(entries, ({ status, amount = 0 }) => (status === 'paid' ? amount : -amount))
}

/** Returns whether an order is `refunded` only because its money has paid for an exchange. */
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

/** Returns whether an order that was placed has a cancellation or an expiry that can be undone. */
export function canReopen({ number, history }: OrderRecord): boolean {
  const last = history.findLast(({ status }) => status === 'cancelled' || status === 'reopened')
  return number !== null && last?.status === 'cancelled'
}

/**
 * Returns whether an open order has nothing left to ship, or will end once the money that is due is refunded.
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
 * Returns whether an order can expire. A shipment ends that even if it is canceled, and a payment unless it
 * is voided.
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

/**
 * Returns an order's credits, oldest first. The entry that ends an order before it ships also credits all
 * that remains.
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
 * Counts each line's units that were credited, those of them that were `removed` from an order that went on,
 * and those restocked.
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

/** Returns how many units of each line have gone back into stock, less those that were overshipped. */
export function countRestocked(order: LedgerOrder): number[] {
  const overshipped = countOvershipped(order)
  return countCredited(order).map(({ restocked }, line) => restocked - overshipped[line]!)
}

/** Returns how many units of each line have shipped, and were not returned. */
export function countReturnable(order: LedgerOrder): number[] {
  const shipped = countShipped(order)
  return countCredited(order).map(({ credited, removed }, line) =>
    Math.max(0, shipped[line]! - credited + removed),
  )
}

/**
 * Returns how many units of each line go or went to the customer: those that were not credited before they
 * shipped.
 */
export function countFulfillable(order: LedgerOrder): number[] {
  return countCredited(order).map(({ quantity, removed }) => quantity - removed)
}

/** Returns the lines of which units go or went to the customer, with those units. */
export function listShippedLines(order: LedgerOrder): OrderRecord['lines'] {
  return countFulfillable(order).flatMap((quantity, line) =>
    quantity > 0 ? { ...order.lines[line]!, quantity } : [],
  )
}
