/** Decides in the log whether a session is captured, abandoned or given up. */

import type { EntryPosition } from '#node/core/log/commands.ts'
import type { ApplyOutcome } from '#node/core/log/outcome.ts'
import { succeeded } from '#node/core/module.ts'
import { isInReview } from '#node/shop/orders/ledger/holds.ts'
import type { OrderId } from '#util/ids.ts'
import { applySession, isWanted } from './apply-session.ts'
import { isActive, sessionReportSchema, type PaymentRecord, type Session } from './payment.ts'
import type { PaymentRows } from './payments-table.ts'
import { store } from './reports.ts'

/** Identifies a session in a command. */
export type SessionKey = { order: OrderId; gateway: string; session: string }

/**
 * How long after the log has permitted a capture that capture may still reach the provider. A call takes at
 * most 20 seconds.
 */
const captureLifetimeMs = 2 * 60_000
/** The most sessions of an order that may still be paid. */
const activeSessionsMax = 10

function find({ payments }: PaymentRows, { order, gateway, session: id }: SessionKey) {
  const record = payments.get(order)
  const session = record.sessions.find((one) => one.id === id && one.gateway === gateway)
  const change = (fields: Partial<Session>): PaymentRecord => ({
    ...record,
    sessions: record.sessions.map((one) => (one === session ? { ...one, ...fields } : one)),
  })
  return { record, session, change }
}

/** Returns whether a capture that the log has permitted may still take the money. */
export function isCapturing({ captureMs }: Session, nowMs: number): boolean {
  return captureMs !== undefined && nowMs - captureMs < captureLifetimeMs
}

/**
 * Permits one attempt to capture a session's money, if the session is still valid for its order (`isWanted`).
 * Permission is refused while the order is in review after a restore, because the order may have been paid in
 * the data that the restore lost.
 */
export function applyCapture(tables: PaymentRows, key: SessionKey): ApplyOutcome<boolean> {
  const { record, session, change } = find(tables, key)
  if (session?.status !== 'open') return succeeded(false)
  const order = tables.orders.get(key.order)
  const isOverdue = tables.deadlines.hasPassed(key.order, tables.calendarMs())
  if (
    order === null ||
    isInReview(order) ||
    !isWanted(session, order, isOverdue, tables.currency.resolve(order.currency))
  )
    return succeeded(false)
  const nowMs = tables.clusterTimeMs()
  // Keep `changedMs` on a retry. The poller waits longer the older that time is, so resetting it would
  // prevent the backoff.
  const changedMs = session.captureMs === undefined ? nowMs : record.changedMs
  tables.payments.put({ ...change({ captureMs: nowMs }), changedMs })
  return succeeded(true)
}

/** Marks an open session as unwanted, unless its capture may be under way. Returns whether it is marked. */
export function applyAbandonment(tables: PaymentRows, key: SessionKey): ApplyOutcome<boolean> {
  const { record, session, change } = find(tables, key)
  const nowMs = tables.clusterTimeMs()
  if (session?.status !== 'open' || isCapturing(session, nowMs)) return succeeded(false)
  if (record.sessions.filter(isActive).length >= activeSessionsMax) return succeeded(false)
  tables.payments.put({ ...change({ isAbandoned: true }), changedMs: nowMs })
  return succeeded(true)
}

/**
 * Stops waiting for a session whose outcome the shop can't find out. An active session counts as expired, so
 * its order can expire too. It may have been paid, so it is listed as an unmatched payment until staff have
 * looked it up at the provider.
 */
export function applyGivingUp(
  tables: PaymentRows,
  key: SessionKey,
  position: EntryPosition,
): ApplyOutcome<boolean> {
  const { session, change } = find(tables, key)
  const { order } = key
  const before = tables.orders.get(order)
  if (session === undefined || before === null) return succeeded(false)
  if (session.status === 'paid') return store(tables, change({ hasListedRefunds: true }), before)
  if (!isActive(session)) return succeeded(false)
  const { id, gateway, provider, amount } = session
  const payment = session.payment ?? id
  const currency = before.conversion?.code
  tables.unmatched.add({
    gateway,
    provider,
    payment,
    session: id,
    order,
    amount,
    currency,
    isConfirmed: false,
  })
  const expired = sessionReportSchema
    .omit({ turn: true, reason: true })
    .parse({ ...session, status: 'expired' })
  return applySession(tables, { order, session: expired }, position)
}
