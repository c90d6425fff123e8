/** Records what a provider reports about the refunds of a payment, and books their outcomes. */

import type { EntryPosition } from '#node/core/log/commands.ts'
import type { ApplyOutcome } from '#node/core/log/outcome.ts'
import { succeeded } from '#node/core/module.ts'
import type { HistoryEntry } from '#node/shop/orders/ledger/entry.ts'
import { listEventsOf } from '#node/shop/orders/ledger/events.ts'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { findReported } from '#node/shop/orders/ledger/references.ts'
import { planReportedCredit } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderId } from '#util/ids.ts'
import { findSession, isReversal, type Refund, type RefundReport, type PaymentRecord } from './payment.ts'
import type { PaymentRows } from './payments-table.ts'
import { appendReport, byProvider, omitWait, store, supersedes } from './reports.ts'

/** The body of `payment.refunds`. */
export type RefundsBody = { order: OrderId; payment: string; refunds: RefundReport[] }

/** Returns the record with the new states of a payment's refunds, or null if the reports change nothing. */
export function mergeRefunds(
  record: PaymentRecord,
  { payment, refunds: reports }: RefundsBody,
): PaymentRecord | null {
  const session = findSession(record, payment)
  if (session === undefined) return null
  const refunds = [...record.refunds]
  for (const report of reports) {
    const isRequest = (one: Refund): boolean =>
      one.payment === payment && one.status === 'requested' && one.token === report.token
    const isSame = (one: Refund): boolean =>
      one.payment === payment && one.id !== null && one.id === report.id
    const known = refunds.find(isSame) ?? refunds.find(isRequest)
    // Add an unknown refund, unless its id is already recorded as a dispute or a dispute's reversal. A
    // provider may list a chargeback among the refunds too, and it must count only once.
    const isDisputed = (id: string) => isReversal(record, id) || record.disputes.some((one) => one.id === id)
    if (known === undefined && report.id !== null && !isDisputed(report.id))
      refunds.push({ ...report, payment, recorded: null, request: null })
    else if (known !== undefined && supersedes(report, known))
      refunds[refunds.indexOf(known)] = {
        ...omitWait(known),
        ...report,
        amount: known.amount,
        token: known.token,
      }
  }
  if (session.hasListedRefunds && refunds.every((one, index) => one === record.refunds[index])) return null
  const sessions = record.sessions.map((one) => (one === session ? { ...one, hasListedRefunds: true } : one))
  return { ...record, sessions, refunds }
}

/** Returns the index of the entry that has requested a pending refund. One that began at the gateway has its id. */
export function findRequest(order: OrderRecord, { id, request }: Refund): number | null {
  return (
    request?.entry ??
    listEventsOf(order, 'refund-requested').findLast((one) => one.reference === id)?.index ??
    null
  )
}

/**
 * Returns the history entry that books a refund's new status on its order, or null if there is nothing to
 * book yet.
 */
function planEntry(order: OrderRecord, refund: Refund, atMs: number): HistoryEntry | null {
  const { id, amount, status, recorded } = refund
  if (status === 'requested' || status === recorded) return null
  if (recorded === 'succeeded') {
    const reverses = findReported(order, 'refunded', id)?.index
    return { ...byProvider('refund-reversed', amount, id, atMs), reverses }
  }
  if (recorded === 'pending') {
    const index = findRequest(order, refund)
    if (status === 'failed') return { ...byProvider('refund-failed', amount, id, atMs), request: index }
    // Copy the `restock` choice from the refund's request. A full refund ends an open order only now that it
    // has succeeded, so this entry decides whether the units are restocked.
    const restock = listEventsOf(order, 'refund-requested').find((one) => one.index === index)?.restock
    return { ...byProvider('refunded', amount, id, atMs), request: index, restock }
  }
  const entry = byProvider(status === 'pending' ? 'refund-requested' : 'refunded', amount, id, atMs)
  const { paid, refunded, refunding } = getLedger(order)
  // Don't book a refund from the provider's dashboard yet, if it and the shop's pending refunds together
  // exceed what was paid. For example, $30 were paid, the shop has requested a $20 refund, and $15 are
  // refunded in the dashboard. How much of the $15 is goodwill depends on whether the $20 refund succeeds.
  const isAhead = refunding > 0 && amount > paid - refunded - refunding
  return status === 'failed' || isAhead ? null : { ...entry, credit: planReportedCredit(amount, order) }
}

/** Records the states of a payment's refunds, each change once. Returns whether anything changed. */
export function applyRefunds(
  tables: PaymentRows,
  body: RefundsBody,
  position: EntryPosition,
): ApplyOutcome<boolean> {
  const record = mergeRefunds(tables.payments.get(body.order), body)
  if (record === null) return succeeded(false)
  const before = tables.orders.get(body.order)!
  const settle = (refund: Refund): Refund => {
    const order = tables.orders.get(body.order)!
    const entry = planEntry(order, refund, position.atMs)
    if (entry === null || refund.status === 'requested') return refund
    appendReport(tables, order, entry, findSession(record, refund.payment), position)
    return { ...refund, recorded: refund.status }
  }
  // Book failed refunds first, so that the shop owes their money again. A refund that staff made in the
  // provider's dashboard instead then settles that debt, and is not credited as additional goodwill.
  const refunds = record.refunds
    .map((refund) => (refund.status === 'failed' ? settle(refund) : refund))
    .map(settle)
  return store(tables, { ...record, refunds }, before)
}
