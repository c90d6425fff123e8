/** The order state machine: the transitions that are allowed next, and an order with a new entry. */

import { sum } from 'es-toolkit/math'
import {
  describeImpossibleChange,
  checkUnits,
  type OrderChange,
  type Plan,
  type Rejection,
} from '#node/shop/orders/changes/order-change.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderItems, OrderStatus } from '#node/shop/orders/parts.ts'
import { omitPersonalData } from '#node/shop/orders/personal-data.ts'
import { awaitsPickup, isPickup } from '#node/shop/orders/shipments/fulfillment.ts'
import { planReturn, withAwaited } from '#node/shop/orders/shipments/returns.ts'
import { checkReturn, checkUncollected, planShipment } from '#node/shop/orders/shipments/shipment-rules.ts'
import { hasShipment, sumByLine } from '#node/shop/orders/shipments/shipments.ts'
import {
  computeCredit,
  requestAll,
  valueKept,
  type Credit,
  type CreditRequest,
  type Remainder,
} from '#node/shop/quotes/credits.ts'
import { sumGross } from '#node/shop/quotes/totals.ts'
import type { ErrorData } from '#util/errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { withValues, type Message } from '#util/message.ts'
import { orderTotalMax } from '#util/money.ts'
import { getEditedTotal, getQuote, getRemainder } from './credits.ts'
import { withPlanned, extendHistory } from './decide.ts'
import type { HistoryEntry } from './entry.ts'
import { findLatest, listEventsOf, listEvents } from './events.ts'
import { sumCardPayments } from './gift-cards.ts'
import { withHold } from './holds.ts'
import {
  getCashLedger,
  getExpectedLedger,
  getLedger,
  isOpenStatus,
  isSale,
  isPaidWithZero,
  toPaymentState,
  listPayments,
  type Ledger,
} from './ledger.ts'
import { canReopen, isUndoneExchange } from './lifecycle.ts'
import { countReturnable, isFullyCredited, addUpUnits, countPlaces } from './places.ts'
import { planEntryVoid, planMoneyVoid, sumChargedBack } from './voids.ts'

/** The most changes per order, which stops an API client that is stuck in a loop. */
export const changesMax = 100
/** The error message for a change of an order that has reached its limit on changes. */
export const tooManyChanges = withValues('an order has at most {count} changes', { count: changesMax })
/**
 * The higher limit for a change that undoes another change, so that an order at `changesMax` can still be
 * corrected.
 */
const undoneChangesMax = changesMax + 20
/**
 * The highest limit, for changes that record something that has already happened, such as a payment, and for
 * those that end an order. Refunding a whole payment has no limit.
 */
const unavoidableChangesMax = 2 * changesMax
/** An order can't be edited once its history is longer than this, in characters of JSON. */
const historyLengthMax = 1_000_000
/**
 * The most that is recorded as paid for an order, in minor units. Even the largest order may be paid twice.
 */
const paidMax = 2 * orderTotalMax

/** Counts the changes to which the limits apply. A customer can't use them up with requests for returns. */
export function countChanges(order: OrderRecord): number {
  return listEvents(order).filter((event) => !('claim' in event)).length
}

/** Returns the order with another history, and the fields that derive from it. */
function withHistory(order: OrderRecord, history: OrderRecord['history']): OrderRecord {
  const { payment: _payment, awaitsReturn: _awaitsReturn, awaitsPickup: _awaitsPickup, ...rest } = order
  const read = { ...order, history }
  const ledger = getLedger(read)
  const derived = omitUndefined({
    status: ledger.status,
    payment: toPaymentState(ledger),
    awaitsReturn: countPlaces(read).awaited.some(Boolean) || undefined,
    awaitsPickup: awaitsPickup(read) || undefined,
  })
  return withHold({ ...rest, ...derived, history }, 'credited', isFullyCredited(read))
}

/**
 * Returns the order with more history entries, and with the fields that derive from its history. This decides the
 * entries' effects.
 */
export function withEntry(order: OrderRecord, ...entries: HistoryEntry[]): OrderRecord {
  let { history } = order
  for (const entry of entries)
    history = extendHistory(history === order.history ? order : { ...order, history }, entry)
  return withHistory(order, history)
}

/** Returns the entry that records a planned change. `made` says when, and by whom. */
export function toEntry(
  change: OrderChange,
  plan: Plan,
  made: Pick<HistoryEntry, 'at' | 'by'> = { at: '', by: 'admin' },
): HistoryEntry {
  const { to, reference, restock, store } = change
  return { kind: to, ...made, reference, restock, store, ...plan } as HistoryEntry
}

/** Returns an order's lines and their prices. */
export function pickItems({ lines, requiresShipping, total, quote }: OrderItems): OrderItems {
  return { lines, total, ...omitUndefined({ requiresShipping, quote }) }
}

/** Returns the order with other lines and their prices. */
export function withItems(
  { quote: _quote, requiresShipping: _requiresShipping, ...order }: OrderRecord,
  items: OrderItems,
): OrderRecord {
  return { ...order, ...items }
}

/** Returns the order as of its first `revision` history entries, without personal data. */
export function getOrderAtRevision(order: OrderRecord, revision: number): OrderRecord {
  const edit = listEventsOf(order, 'edited', 'repriced').find(({ index }) => index >= revision)
  const items = omitPersonalData(edit === undefined ? order : withItems(order, edit.previous))
  // An order of the old shape needs its mark to tell a waiting pickup from one that nobody could collect.
  const wasWaiting = isPickup(order) && addUpUnits(order, revision).atCounter.some(Boolean)
  return withHistory({ ...items, awaitsPickup: wasWaiting || undefined }, order.history.slice(0, revision))
}

/**
 * Returns the order as it was right after it was placed or last edited by staff. It therefore still has the
 * items that were credited since.
 */
export function getOrdered(order: OrderRecord): OrderRecord {
  return getOrderAtRevision(order, (findLatest(order, 'edited')?.index ?? 0) + 1)
}

/** Returns whether a change specifies lines or shipping, as opposed to only an amount. */
export function namesGoods({
  lines = [],
  shipping = false,
  shippingAmount,
}: Omit<OrderChange, 'to'>): boolean {
  return lines.length > 0 || shipping || shippingAmount !== undefined
}

/**
 * Returns the units to credit of each line: the `named` units, and the unshipped gifts if the customer is left
 * without any paid goods. Otherwise the order would stay open, and its gift would ship alone.
 */
export function withGifts(order: OrderRecord, { quantities }: Remainder, named: number[]): number[] {
  const paid = order.lines.flatMap((one, line) => (one.isGift || one.requiresShipping === false ? [] : line))
  const isLast = paid.some((line) => named[line]) && paid.every((line) => named[line] === quantities[line])
  if (!isLast || !isOpenStatus(order.status)) return named
  const shipped = countReturnable(order)
  return named.map((units, line) => (order.lines[line]!.isGift && !shipped[line] ? quantities[line]! : units))
}

/**
 * Validates a change's `lines`, and returns the units and the amount to credit for each line of the order.
 */
function readLines(change: OrderChange, order: OrderRecord, remainder: Remainder) {
  const { lines = [] } = change
  const rejection = checkUnits(lines, remainder.quantities)
  if (rejection !== null) return rejection
  const empty = lines.findIndex(({ quantity, amount }) => quantity === 0 && amount === undefined)
  if (empty >= 0) return { problem: 'a line needs a quantity or an amount', path: `lines.${empty}` }
  const named = sumByLine(order, lines)
  const quantities = withGifts(order, remainder, named)
  const reductions = order.lines.map(() => 0)
  const values = valueKept(getQuote(order), remainder, quantities)
  for (const [index, { line, amount = 0 }] of lines.entries()) {
    const max = values[line]! - reductions[line]!
    if (amount > max)
      return {
        problem: withValues('at most {max} minor units are left of line {line}', { max, line }),
        path: `lines.${index}.amount`,
        max,
      }
    reductions[line]! += amount
  }
  return { quantities, reductions }
}

/**
 * Returns whether a change credits shipped units of an order that is still open. A fully shipped order needs
 * no such flag, because each of its credited units is a return.
 */
function isReturn(change: OrderChange, { status }: OrderRecord): boolean {
  return change.isReturn === true && isOpenStatus(status) && (change.lines ?? []).length > 0
}

/** Validates the lines and the shipping that a change credits, and converts them to a `CreditRequest`. */
function readGoods(change: OrderChange, order: OrderRecord, remainder: Remainder): CreditRequest | Rejection {
  const { shipping = false, shippingAmount, alreadyCredited = false, fee = 0 } = change
  const lines = readLines(change, order, remainder)
  if ('problem' in lines) return lines
  const rejection = isReturn(change, order) ? checkReturn(change, order) : null
  if (rejection !== null) return rejection
  const max = sum(remainder.shipping)
  if (shipping && !remainder.hasShipping)
    return { problem: 'the order has no shipping left to credit', path: 'shipping' }
  if ((shippingAmount ?? 0) > max)
    return {
      problem: withValues('at most {max} minor units are left of the shipping', { max }),
      path: 'shippingAmount',
      max,
    }
  if (alreadyCredited && !namesGoods(change))
    return { problem: 'name the lines or the shipping that the earlier amount was for', path: 'lines' }
  if (alreadyCredited && sumGross(remainder.unassigned) === 0)
    return {
      problem: 'there is no earlier credit of a plain amount to assign to these items',
      path: 'alreadyCredited',
    }
  return { ...lines, shipping: shipping ? max : (shippingAmount ?? null), amount: 0, fee, alreadyCredited }
}

/**
 * Validates a change's lines, shipping and fee. Returns a rejection, or a function that computes the credit
 * for them plus an additional `amount`.
 */
export function prepareCredit(
  change: OrderChange,
  order: OrderRecord,
): ((amount: number) => Credit) | Rejection {
  const remainder = getRemainder(order)
  const request = readGoods(change, order, remainder)
  if ('problem' in request) return request
  const { fee = 0 } = change
  const createCredit = (amount: number): Credit =>
    computeCredit(getQuote(order), remainder, { ...request, amount })
  // Allow a restocking fee only for units that have shipped. Otherwise the fee could keep an unshipped order
  // open, with nothing left to ship.
  if (fee > 0 && isOpenStatus(order.status) && !isReturn(change, order))
    return { problem: 'a fee can be kept only after the order has shipped', path: 'fee' }
  const max = fee === 0 ? 0 : (createCredit(0).fee ?? 0)
  if (fee <= max) return createCredit
  return {
    problem: withValues('the fee is at most {max} minor units: the value of the items', { max }),
    path: 'fee',
    max,
  }
}

function planCredit(change: OrderChange, order: OrderRecord): Plan | Rejection {
  const { amount = 0 } = change
  if (!namesGoods(change) && amount === 0) return { problem: 'a credit needs lines, shipping or an amount' }
  const createCredit = prepareCredit(change, order)
  if ('problem' in createCredit) return createCredit
  const credit = createCredit(amount)
  const max = credit.total - createCredit(0).total
  if (amount <= max) return { credit }
  return {
    problem: withValues('at most {max} minor units can be credited: the rest of the order’s value', { max }),
    path: 'amount',
    max,
  }
}

/**
 * Plans a refund for which no amount, lines or shipping were given. If a refund is due, it pays that back,
 * but at most one payment's worth. Otherwise it refunds and credits the whole order.
 */
function planWholeRefund(order: OrderRecord, ledger: Ledger): Plan {
  const { paid, refunded, balance } = ledger
  const payments = listPayments(order).map((payment) => payment.amount)
  if (toPaymentState(ledger) === 'refund-due')
    return { amount: Math.min(Math.abs(balance), Math.max(getEditedTotal(order), ...payments)) }
  const remainder = getRemainder(order)
  return { amount: paid - refunded, credit: computeCredit(getQuote(order), remainder, requestAll(remainder)) }
}

/**
 * Returns the rejection of a refund that exceeds `max`, which is what the shop still holds, in minor units.
 */
export function rejectRefund(max: number): Rejection {
  return {
    problem: withValues('at most {max} minor units can be refunded: what was paid and not yet refunded', {
      max,
    }),
    path: 'amount',
    max,
  }
}

/** Returns the amount and credit of a refund, or why it is not allowed. It ignores the limit on changes. */
export function planRefund(change: OrderChange, order: OrderRecord): Plan | Rejection {
  const ledger = getExpectedLedger(order)
  const { paid, refunded, balance, writtenOff } = ledger
  const max = Math.max(0, paid - refunded)
  const isWhole = change.amount === undefined && !namesGoods(change)
  if ((max === 0 && !(isWhole && isPaidWithZero(ledger))) || (change.amount ?? 0) > max)
    return rejectRefund(max)
  const createCredit = prepareCredit(change, order)
  if ('problem' in createCredit) return createCredit
  if (isWhole) return planWholeRefund(order, ledger)
  // Compute what the shop owes after the credit, counting a written-off debt as still open. For example, a
  // $30 credit on an order with $20 written off leaves only $10 to refund.
  const due = createCredit(0).total - balance - writtenOff
  const amount = change.amount ?? due
  if (amount <= 0)
    return { problem: 'no refund is due for these items; credit them without a refund', path: 'lines' }
  const goodwill = computeGoodwill(amount, due)
  return goodwill === 0 && !namesGoods(change) ? { amount } : { amount, credit: createCredit(goodwill) }
}

/**
 * Returns the part of a refund that exceeds what the shop owes (`due`). That part is goodwill, and must also
 * be credited. For example, refunding $5 of a fully paid order also credits $5. Without the credit, the
 * customer would owe those $5 again.
 *
 * If the customer still owes money (`due` is negative), the refund only returns a partial payment, and
 * credits nothing.
 */
function computeGoodwill(refund: number, due: number): number {
  return due < 0 ? 0 : Math.max(0, refund - due)
}

/** Returns the amount of an order's chargebacks that the customer has not paid again since. */
function sumUnpaidChargebacks(order: OrderRecord): number {
  return listEventsOf(order, 'charged-back', 'chargeback-reversed', 'chargeback-voided', 'paid').reduce(
    (owed, { kind, amount }) => (kind === 'charged-back' ? owed + amount : Math.max(0, owed - amount)),
    0,
  )
}

/**
 * Returns the credit for a refund that a payment provider has already made, if it needs one. The refund is recorded
 * in full, even if it exceeds what was paid for the order.
 */
export function planReportedCredit(amount: number, order: OrderRecord): Credit | undefined {
  const { balance, writtenOff } = getExpectedLedger(order)
  // Compute the goodwill as if there were no unpaid chargebacks. The credit is then the same whether the shop
  // learns of a chargeback before or after this refund.
  const goodwill = computeGoodwill(amount, sumUnpaidChargebacks(order) - balance - writtenOff)
  const request = { quantities: [], shipping: null, amount: goodwill }
  const credit = computeCredit(getQuote(order), getRemainder(order), request)
  return credit.total === 0 ? undefined : credit
}

/**
 * Plans a chargeback: money that the customer's bank has taken back, by default all the money that was paid. Earlier
 * refunds don't lower the limit, because the bank ignores them.
 */
function planChargeback({ amount }: OrderChange, order: OrderRecord): Plan | Rejection {
  const max = Math.max(0, getCashLedger(order).paid - sumCardPayments(order) - sumChargedBack(order))
  if (max > 0 && (amount ?? max) <= max) return { amount: amount ?? max }
  return {
    problem: withValues('at most {max} minor units can be charged back: what was paid', { max }),
    path: 'amount',
    max,
  }
}

/**
 * Plans to write off what the customer still owes for an order that is no longer open. Its documents and its
 * tax don't change.
 */
function planWriteOff(order: OrderRecord): Plan | Rejection {
  const { balance } = getLedger(order)
  return balance > 0 ? { amount: balance } : { problem: 'nothing is due for the order' }
}

function planCancellation({ voidsReturn }: OrderChange, { exchangeFor }: OrderRecord): Plan | Rejection {
  if (!voidsReturn) return {}
  return exchangeFor ? { voidsReturn } : { problem: 'the order is not an exchange', path: 'voidsReturn' }
}

/** Plans to reopen a canceled order. If its parcel has left (`hasLeft`), fewer things prevent that. */
function planReopening({ hasLeft }: OrderChange, order: OrderRecord): Plan | Rejection {
  // Don't reopen an undone exchange. No returned items would pay for the exchange, so the customer would be
  // asked for its full price.
  if (!hasLeft && isUndoneExchange(order))
    return { problem: 'the exchange was undone; exchange the items of the first order again' }
  // Don't reopen while a refund is in progress. The order would count as paid and could ship, although its
  // money is on the way back to the customer.
  if (!hasLeft && getLedger(order).refunding > 0)
    return { problem: 'a refund of the order is still in progress' }
  const { status } = getLedger(withPlanned(order, { kind: 'reopened' }))
  return isOpenStatus(status)
    ? {}
    : { problem: 'the order can’t be reopened, because all of it was credited and refunded' }
}

function planPayment(change: OrderChange, order: OrderRecord): Plan | Rejection {
  const { paid, balance } = getLedger(order)
  const amount = change.amount ?? (balance > 0 ? balance : getEditedTotal(order))
  const max = Math.max(0, paidMax - paid)
  return amount <= max
    ? { amount, ...omitUndefined({ receivedOn: change.receivedOn }) }
    : {
        problem: withValues('the payments of an order are at most {max} minor units', { max: paidMax }),
        path: 'amount',
        max,
      }
}

/**
 * Returns whether a change is a full refund: it names no amount or items, or its amount is all the money that
 * is left. That can happen only once per payment.
 */
function isWholeRefund(change: OrderChange, order: OrderRecord): boolean {
  if (change.to !== 'refunded') return false
  const { paid, refunded } = getLedger(order)
  return change.amount === undefined ? !namesGoods(change) : change.amount === paid - refunded
}

/** Returns why an order's history is too long for another edit, or null. */
export function findSizeProblem(order: OrderRecord): Message | null {
  if (countChanges(order) >= changesMax) return tooManyChanges
  return JSON.stringify(order.history).length > historyLengthMax
    ? 'the order is too large for another edit'
    : null
}

function isWithinLimit(change: OrderChange, order: OrderRecord): boolean {
  const isUnavoidable = [
    'paid',
    'charged-back',
    'payment-voided',
    'cancelled',
    'written-off',
    'return-received',
    'return-waived',
  ].includes(change.to)
  const isUndo = ['reopened', 'voided', 'refund-voided', 'shipment-cancelled'].includes(change.to)
  const max = isUnavoidable || change.hasLeft ? unavoidableChangesMax : isUndo ? undoneChangesMax : changesMax
  return countChanges(order) < max || isWholeRefund(change, order)
}

/** Plans a change to `credited` or `refunded`, and what it means for the units that have shipped. */
function planCrediting(change: OrderChange, order: OrderRecord): Plan | Rejection {
  const { to, awaitsReturn, restock } = change
  if (awaitsReturn && restock)
    return { problem: 'items that are still awaited can’t be restocked', path: 'restock' }
  const money = to === 'credited' ? planCredit(change, order) : planRefund(change, order)
  if ('problem' in money) return money
  if (change.isUncollected) return checkUncollected(change, order) ?? { ...money, isUncollected: true }
  const plan: Plan = isReturn(change, order) ? { ...money, isReturn: true } : money
  return awaitsReturn ? withAwaited(order, { ...plan, ...omitUndefined({ restock }) }) : plan
}

/** Returns the amount and credit of a transition, or why it is not allowed. */
export function planTransition(change: OrderChange, order: OrderRecord): Plan | Rejection {
  const { to, reference } = change
  const { status, number } = order
  const isMoney = number !== null && reference !== undefined
  const isPossible = {
    paid: isMoney,
    refunded: isMoney,
    'charged-back': isMoney,
    'payment-voided': isMoney,
    'refund-voided': isMoney,
    'written-off': number !== null && !isOpenStatus(status),
    voided: number !== null,
    'return-received': true,
    'return-waived': true,
    shipped: number !== null,
    'shipment-cancelled': number !== null,
    cancelled: isOpenStatus(status),
    // Allow crediting items of a `refunded` order. If it was refunded as a plain amount, the customer may
    // still send the items back.
    credited: isSale(status) || (status === 'refunded' && namesGoods(change)),
    reopened: canReopen(order),
  }[to]
  if (!isPossible)
    return {
      problem: describeImpossibleChange(status, to),
    }
  if (to === 'cancelled' && hasShipment(order))
    return { problem: 'part of the order has shipped; credit the rest, or cancel its shipments first' }
  if (!isWithinLimit(change, order)) return { problem: tooManyChanges }
  if (to === 'cancelled') return planCancellation(change, order)
  if (to === 'reopened') return planReopening(change, order)
  if (to === 'shipped' || to === 'shipment-cancelled') return planShipment(change, order)
  if (to === 'paid') return planPayment(change, order)
  if (to === 'charged-back') return planChargeback(change, order)
  if (to === 'payment-voided' || to === 'refund-voided') return planMoneyVoid(change, order)
  if (to === 'voided') return planEntryVoid(change.entry ?? 0, order)
  if (to === 'written-off') return planWriteOff(order)
  if (to === 'return-received' || to === 'return-waived') return planReturn(change, order)
  return planCrediting(change, order)
}

/** Returns the data of the `conflict` error that reports a rejection. */
export function toErrorData({ problem, path, max }: Rejection, status: OrderStatus): ErrorData {
  const errors = path === undefined ? undefined : [{ path, message: problem }]
  return { status, ...omitUndefined({ errors, max }) }
}
