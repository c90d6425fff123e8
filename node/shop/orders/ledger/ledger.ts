/**
 * Derives an order's status and balance by replaying its history. A **credit** lowers what the customer owes,
 * and a **refund** pays money back. For example, crediting a returned $30 shirt of a paid order makes the
 * balance −$30, and the refund brings it back to 0.
 */

import { sumBy } from 'es-toolkit/math'
import {
  orderStatusSchema,
  type HistoryEntry,
  type OrderPayment,
  type OrderRecord,
  type OrderStatus,
} from '#node/shop/orders/order.ts'
import { hasShipment, isUnshipping } from '#node/shop/orders/shipments/shipments.ts'
import { listEventsOf, listEvents, type HasHistory, type HistoryEvent } from './events.ts'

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

/**
 * A history entry without any voided credit, with the status before it, and the ledger and items after it.
 */
type Step = Ledger & {
  readonly entry: HistoryEntry
  readonly index: number
  readonly items: Pick<OrderRecord, 'total' | 'lines'>
  readonly before: OrderStatus
}

function replacesLines({ status, keepsLines }: HistoryEntry): boolean {
  return status === 'edited' && !keepsLines
}

/**
 * Returns the index of the last edit that replaced the order's lines, or 0. Only from there on do the
 * entries' line indexes refer to the current `lines`.
 */
export function findFirstCurrent({ history }: HasHistory): number {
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
  return sumBy(lines, (line) => line.quantity)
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
  // items are free because of a discount code, so that the order's whole total is credited. An open order
  // needs `keepsLines`, because an entry without it has already released the order's stock.
  const isPassing =
    entry.exchange && (before === 'shipped' || entry.keepsLines) && creditedUnits < countUnits(items.lines)
  const isAllRefunded = name === 'refunded' && paid === refunded && zeroPayments === 0
  // A canceled order gives its gift cards their share back by itself, and still counts as canceled or expired.
  if (before === 'cancelled' && entry.giftCards !== undefined && entry.by === 'system') return before
  if (isAllCredited && isAllRefunded && !isPassing) return 'refunded'
  if (name !== 'paid' && name !== 'refunded' && isStatus(name)) return name
  if (!isOpenStatus(before) && !isUnshipping(listEvents(order)[index]!)) return before
  const isEmptied = isCrediting(entry) && isAllCredited && creditedUnits === countUnits(items.lines)
  if (isEmptied && !hasShipment(order, index)) return 'cancelled'
  return balance <= 0 && items.total + zeroPayments + paid > 0 ? 'paid' : 'placed'
}

type Sum = 'paid' | 'refunded' | 'refunding' | 'writtenOff'
/** The kinds of events that can have an amount of money. */
type MoneyKind<Event = HistoryEvent> = Event extends { kind: infer Kind }
  ? 'amount' extends keyof Event
    ? Kind
    : never
  : never

/**
 * The sum to which each kind of event adds its amount, with its sign. A new kind with an `amount` does not
 * compile until it is listed here.
 */
const postings: { readonly [kind in MoneyKind]: readonly [Sum, 1 | -1] } = {
  paid: ['paid', 1],
  'payment-voided': ['paid', -1],
  // An offset that the order gives is negative, and counts as a refund instead.
  offset: ['paid', 1],
  exchanged: ['refunded', 1],
  'refund-requested': ['refunding', 1],
  'refund-failed': ['refunding', -1],
  'refund-withdrawn': ['refunding', -1],
  refunded: ['refunded', 1],
  'refund-reversed': ['refunded', -1],
  'refund-voided': ['refunded', -1],
  'charged-back': ['refunded', 1],
  'chargeback-reversed': ['refunded', -1],
  'chargeback-voided': ['refunded', -1],
  'written-off': ['writtenOff', 1],
}

/** Adds an event's money to the sums. `wasPending` says whether a refund completes an earlier request. */
function post(sums: Record<Sum, number>, event: HistoryEvent, wasPending: boolean): void {
  // Ask the kind, and not only the field. A planned credit may have the `amount` of its refund.
  if (!('amount' in event && event.kind in postings)) return
  if (event.kind === 'written-off' && event.isVoided) return
  const { kind, amount = 0 } = event
  const [sum, sign] = kind === 'offset' && amount < 0 ? (['refunded', -1] as const) : postings[kind]
  sums[sum] += sign * amount
  if (kind === 'refunded' && wasPending) sums.refunding -= amount
}

function computeSteps(order: LedgerOrder): Step[] {
  const { history } = order
  const events = listEvents(order)
  const versions = [...history.flatMap(({ previous }) => previous ?? []), order]
  const reopened = history.findLastIndex(({ status }) => status === 'reopened')
  const money = { paid: 0, refunded: 0, refunding: 0, writtenOff: 0 }
  let credited = 0
  let zeroPayments = 0
  let creditedUnits = 0
  let status: OrderStatus = 'pending'
  return history.map((stored, index) => {
    // Replay a cancellation that was later undone by `reopened` as a neutral entry. Payments and refunds
    // after it then count like those of any open order.
    const isUndone = stored.status === 'cancelled' && index < reopened
    const { isVoided } = events[index]!
    const entry: HistoryEntry = isUndone
      ? { ...stored, status: 'changed' }
      : isVoided
        ? { ...stored, credit: undefined }
        : stored
    const { status: name, credit } = entry
    if (name === 'edited') {
      versions.shift()
      zeroPayments = 0
    }
    if (replacesLines(entry)) [credited, creditedUnits] = [0, 0]
    const items = versions[0]!
    post(money, events[index]!, entry.wasPending === true)
    const { paid, refunded, refunding } = money
    if (entry.amount === 0) zeroPayments += name === 'paid' || name === 'refund-failed' ? 1 : -1
    credited = name === 'cancelled' || name === 'refused' ? items.total : credited + (credit?.total ?? 0)
    creditedUnits += countUnits(credit?.lines ?? [])
    const balance = items.total - credited - paid + refunded
    const sums = { paid, refunded, refunding, credited, writtenOff: 0, balance, zeroPayments }
    const step = { entry, index, items, before: status, ...sums }
    status = deriveStatus(order, step, creditedUnits)
    // Shrink the write-off to what is still owed. The part that a later payment or credit has covered does
    // not come back, so a new debt needs a new write-off.
    const writtenOff = isOpenStatus(status) ? 0 : Math.min(money.writtenOff, Math.max(0, balance))
    money.writtenOff = writtenOff
    return { ...step, status, writtenOff, balance: balance - writtenOff }
  })
}

/** The steps of each order that is still in memory. A change copies an order, and never mutates it. */
const replayed = new WeakMap<LedgerOrder, readonly Step[]>()

/** Returns the state of an order after each entry of its history. */
export function replay(order: LedgerOrder): readonly Step[] {
  return replayed.getOrInsertComputed(order, computeSteps)
}

/** Replays the history, and returns the steps since the last edit that replaced the order's lines. */
export function replayCurrent(order: LedgerOrder): Step[] {
  return replay(order).slice(findFirstCurrent(order))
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

/** Returns an order's payments, including voided ones and the offsets that the order has received. */
export function listPayments(order: HasHistory) {
  return listEventsOf(order, 'paid', 'offset').filter(({ amount }) => amount >= 0)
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

/** Returns what the shopper still has to pay for a placed or shipped order, and otherwise 0. */
export function getAmountDue(order: LedgerOrder): number {
  const { status, balance } = getLedger(order)
  return status === 'placed' || status === 'shipped' ? Math.max(0, balance) : 0
}

/** Returns whether an order still awaits payment. An order with a total of 0 never does. */
export function isUnpaid(order: LedgerOrder): boolean {
  return getAmountDue(order) > 0
}
