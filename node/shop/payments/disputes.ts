/** Records disputes, with their holds and chargebacks. */

import type { EntryPosition } from '../../core/log/commands.ts'
import type { ApplyOutcome } from '../../core/log/outcome.ts'
import { succeeded } from '../../core/module.ts'
import type { OrderId } from '../../util/ids.ts'
import { updateHold } from '../orders/changes/marks.ts'
import type { HistoryEntry, OrderRecord } from '../orders/order.ts'
import { appendReport, byProvider, store } from './apply.ts'
import {
  findSession,
  isLater,
  isReversal,
  reversalsMax,
  type Dispute,
  type PaymentRecord,
} from './payment.ts'
import type { PaymentRows } from './payments-table.ts'

/** Returns the record with the new states of disputes, or null if the reports change nothing. */
export function mergeDisputes(record: PaymentRecord, reports: readonly Dispute[]): PaymentRecord | null {
  const disputes = new Map(record.disputes.map((dispute) => [dispute.id, dispute]))
  const merge = (report: Dispute): Dispute | null => {
    const known = disputes.get(report.id)
    // A provider may list a reversal among the refunds too. It counts as what was recorded first.
    if (known === undefined)
      return isReversal(record, report.id) || record.refunds.some(({ id }) => id === report.id)
        ? null
        : report
    const { reversals: before = [] } = known
    const reversals = [...new Set([...before, ...(report.reversals ?? [])])].slice(0, reversalsMax)
    // Only a report that is not late knows of further money, so its status counts even after a win.
    if (reversals.length > before.length) return { ...report, reversals }
    return isLater(report.status, known.status) ? { ...report, reversals } : null
  }
  const news = reports.flatMap((report) => merge(report) ?? [])
  for (const report of news) disputes.set(report.id, report)
  return news.length === 0 ? null : { ...record, disputes: [...disputes.values()] }
}

/**
 * Returns the entry with which a lost dispute takes its money back, in full, or with which a late win returns
 * it.
 */
function planChargeback(
  order: OrderRecord,
  { id, status, amount }: Dispute,
  atMs: number,
): HistoryEntry | null {
  // Staff may have recorded the loss under the dispute's id.
  const last = order.history.findLast(({ isChargeback, reference }) => isChargeback && reference === id)
  if (last?.status === 'refunded')
    return status === 'won'
      ? { ...byProvider('refund-failed', last.amount!, id, atMs), isChargeback: true }
      : null
  return status === 'lost' && amount > 0
    ? { ...byProvider('refunded', amount, id, atMs), isChargeback: true }
    : null
}

/**
 * Records the states of disputes with their chargebacks, and holds the order unless all are won. Returns
 * whether anything changed.
 */
export function applyDisputes(
  tables: PaymentRows,
  { order: id, disputes }: { order: OrderId; disputes: Dispute[] },
  position: EntryPosition,
): ApplyOutcome<boolean> {
  const before = tables.orders.get(id)
  const known = tables.payments.get(id)
  const record = mergeDisputes(known, disputes)
  if (before === null || record === null) return succeeded(false)
  const isDisputed = (order: OrderId): boolean =>
    (order === id ? record : tables.payments.get(order)).disputes.some(({ status }) => status !== 'won')
  // The hold covers the entries: a chargeback must not close the order, nor a release precede a refund that
  // is due.
  if (isDisputed(id)) updateHold(tables, id, 'disputed', isDisputed, position.index)
  for (const dispute of record.disputes.filter((one) => !known.disputes.includes(one))) {
    const order = tables.orders.get(id)!
    const entry = planChargeback(order, dispute, position.atMs)
    if (entry !== null) appendReport(tables, order, entry, findSession(record, dispute.payment), position)
  }
  if (!isDisputed(id)) updateHold(tables, id, 'disputed', isDisputed, position.index)
  return store(tables, record, before)
}
