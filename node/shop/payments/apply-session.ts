/** Records what a provider reports about a payment session, and books its payment. */

import type { EntryPosition } from '#node/core/log/commands.ts'
import type { ApplyOutcome } from '#node/core/log/outcome.ts'
import { succeeded } from '#node/core/module.ts'
import { bySystem } from '#node/shop/orders/changes/entries.ts'
import { noSuchOrder } from '#node/shop/orders/changes/outcome.ts'
import { restartDeadline } from '#node/shop/orders/changes/reopening.ts'
import { getAmountToPay } from '#node/shop/orders/ledger/due.ts'
import { listEventsOf } from '#node/shop/orders/ledger/events.ts'
import { getAmountDue, isUnpaid } from '#node/shop/orders/ledger/ledger.ts'
import { findByReference } from '#node/shop/orders/ledger/references.ts'
import {
  changesMax,
  planTransition,
  withEntry,
  countChanges,
} from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { Currency } from '#util/currencies.ts'
import type { OrderId } from '#util/ids.ts'
import {
  hasOldAddress,
  isActive,
  isCurrent,
  type Session,
  type SessionReport,
  type PaymentRecord,
} from './payment.ts'
import type { PaymentRows } from './payments-table.ts'
import { appendReport, byProvider, omitWait, store, supersedes } from './reports.ts'
import { roundPayment } from './rounding.ts'

/** The maximum number of expired and failed payment sessions that are stored per order. */
const endedSessionsMax = 5

/**
 * Returns whether a payment session is still valid for its order: the order can be paid online, and the
 * session has the order's current address and amount due, which may be rounded. Any other session is called
 * unwanted, and must be ended.
 */
export function isWanted(
  session: Pick<Session, 'amount' | 'isAbandoned' | 'addressIndex'>,
  order: OrderRecord,
  isOverdue: boolean,
  currency: Currency,
): boolean {
  const isPayable = !isOverdue && !order.isPaymentProcessing && order.paymentMethod !== 'on-delivery'
  const due = getAmountToPay(order)
  const isOutdated =
    ![due, roundPayment(due, currency)].includes(session.amount) || hasOldAddress(session, order)
  return isPayable && !session.isAbandoned && !isOutdated
}

/** Returns the record with a session's new state, or null if the report changes nothing. */
export function mergeSession(
  record: PaymentRecord,
  report: SessionReport,
  nowMs: number,
): PaymentRecord | null {
  const { sessions, sessionCount } = record
  const known = sessions.find(({ id, gateway }) => id === report.id && gateway === report.gateway)
  if (known !== undefined) {
    if (!supersedes(report, known)) return null
    const merged = { ...omitWait(known), ...report }
    return { ...record, sessions: sessions.map((one) => (one === known ? merged : one)) }
  }
  if (report.status === 'expired' || (report.status === 'open' && sessions.some(isCurrent))) return null
  const pruned = sessions
    .filter((one) => one.status !== 'paid' && !isActive(one))
    .slice(0, 1 - endedSessionsMax)
  const added = { ...report, createdMs: nowMs, hasListedRefunds: false }
  const kept = sessions.filter((one) => !pruned.includes(one))
  return { ...record, sessionCount: sessionCount + 1, sessions: [...kept, added] }
}

/**
 * Returns whether a report says that a payment has failed on which the shopper was relying, such as a direct
 * debit. A voucher that the shopper never paid does not count, because that is an abandoned payment.
 */
function isLateFailure({ sessions }: PaymentRecord, { id, gateway, status, turn }: SessionReport): boolean {
  const known = sessions.find((one) => one.id === id && one.gateway === gateway)
  // If the shop never saw the payment processing, as during an outage, only the report can tell.
  const wasUnderWay = known?.status === 'processing' ? known.turn !== 'shopper' : turn === 'provider'
  return status === 'failed' && wasUnderWay
}

/**
 * Records that a delayed payment has failed, so that the shopper is told. The order's first failure also
 * restarts its deadline. Later ones don't, or failing debits could reserve stock forever.
 */
function recordFailure(
  tables: PaymentRows,
  order: OrderRecord,
  session: SessionReport,
  position: EntryPosition,
) {
  const entry = bySystem('payment-failed', position.atMs)
  let { payBy } = order
  if (payBy !== undefined && listEventsOf(order, 'payment-failed').length === 0) {
    tables.deadlines.delete(order.id)
    payBy = restartDeadline(tables, withEntry(order, entry), position.atMs).payBy
  }
  appendReport(tables, { ...order, payBy }, entry, session, position)
  tables.orders.appendEvent(tables.orders.read(order.id), 'payment-failed')
}

/**
 * Books a session's payment. If the session has the rounded amount due, it first credits the rest, so that
 * the order is paid in full, and its invoice has the amount that was paid.
 */
function recordPayment(
  tables: PaymentRows,
  order: OrderRecord,
  session: SessionReport,
  position: EntryPosition,
) {
  const { gateway, amount, payment } = session
  const due = getAmountDue(order)
  const isRounded = amount < due && amount === roundPayment(due, tables.currency.resolve(order.currency))
  const plan = isRounded && planTransition({ to: 'credited', amount: due - amount }, order)
  let credited = order
  if (plan && 'credit' in plan) {
    appendReport(
      tables,
      order,
      { ...bySystem('credited', position.atMs), credit: plan.credit! },
      { gateway },
      position,
    )
    credited = tables.orders.read(order.id)
  }
  appendReport(tables, credited, byProvider('paid', amount, payment, position.atMs), session, position)
}

/**
 * Records the state of a payment session, and books its payment once. An open session is recorded only if the
 * order still wants it. Returns whether anything changed.
 */
export function applySession(
  tables: PaymentRows,
  { order: id, session }: { order: OrderId; session: SessionReport },
  position: EntryPosition,
): ApplyOutcome<boolean> {
  const before = tables.orders.get(id)
  if (before === null || before.number === null) return noSuchOrder
  const nowMs = tables.clusterTimeMs()
  const stored = tables.payments.get(id)
  const record = mergeSession(stored, session, nowMs)
  const isUnwanted =
    session.status === 'open' &&
    !isWanted(
      session,
      before,
      tables.deadlines.hasPassed(id, tables.calendarMs()),
      tables.currency.resolve(before.currency),
    )
  if (record === null || isUnwanted) return succeeded(false)
  const { isPaymentProcessing, isShopperActionNeeded, ...order } = before
  const processing = record.sessions.findLast(({ status }) => status === 'processing')
  const marked: OrderRecord = {
    ...order,
    ...(processing && { isPaymentProcessing: true }),
    ...(processing?.turn === 'shopper' && { isShopperActionNeeded: true }),
  }
  const hasSameMarks =
    marked.isPaymentProcessing === isPaymentProcessing &&
    marked.isShopperActionNeeded === isShopperActionNeeded
  // Don't book the payment again if staff have already recorded it by hand, under the provider's id.
  const known = findByReference(order, { to: 'paid', reference: session.payment ?? undefined })
  const isRecorded = known.index >= 0 && !known.isUndone
  const hasFailed = isLateFailure(stored, session) && isUnpaid(order) && countChanges(order) < changesMax
  if (session.status === 'paid' && !isRecorded) recordPayment(tables, marked, session, position)
  else if (hasFailed) recordFailure(tables, marked, session, position)
  else if (!hasSameMarks) tables.orders.update(marked, position.index, 'changed')
  tables.deadlines.hold(id, record.sessions.some(isActive))
  if (session.status === 'paid') tables.unmatched.settleSession(session.id, session.provider)
  return store(tables, record, before)
}
