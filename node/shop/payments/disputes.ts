/** Records disputes, with their holds and chargebacks. */

import type { EntryPosition } from '../../core/log/commands.ts'
import type { ApplyOutcome } from '../../core/log/outcome.ts'
import { succeeded } from '../../core/module.ts'
import type { LogIndex, OrderId } from '../../util/ids.ts'
import { setHold } from '../orders/apply-change.ts'
import { listExchanges, reclaimTransfers } from '../orders/exchanges.ts'
import { hasHold } from '../orders/holds.ts'
import { getExpectedLedger } from '../orders/ledger.ts'
import type { HistoryEntry, OrderRecord } from '../orders/order.ts'
import { appendReport, byStripe, store } from './apply.ts'
import { isLater, type Dispute, type StripeRecord } from './payment.ts'
import type { PaymentRows } from './stripe-table.ts'

/** Returns the record with the new states of disputes, or null if the reports change nothing. */
export function mergeDisputes(record: StripeRecord, reports: readonly Dispute[]): StripeRecord | null {
  const disputes = new Map(record.disputes.map((dispute) => [dispute.id, dispute]))
  const news = reports.filter(
    ({ id, status }) => !disputes.has(id) || isLater(status, disputes.get(id)!.status),
  )
  for (const report of news) disputes.set(report.id, report)
  return news.length === 0 ? null : { ...record, disputes: [...disputes.values()] }
}

/** Returns the entry with which a lost dispute takes its money back, or with which a late win returns it. */
function planChargeback(
  order: OrderRecord,
  { id, status, amount }: Dispute,
  atMs: number,
): HistoryEntry | null {
  const taken = order.history.find(({ isChargeback, reference }) => isChargeback && reference === id)
  if (taken !== undefined)
    return { ...byStripe('refund-failed', taken.amount!, id, atMs), isChargeback: true }
  // Staff may have recorded the loss already.
  const { paid, refunded } = getExpectedLedger(order)
  const left = Math.min(amount, paid - refunded)
  return status === 'lost' && left > 0
    ? { ...byStripe('refunded', left, id, atMs), isChargeback: true }
    : null
}

/** Holds an order unless its disputes are won, and with it the exchanges that its money has paid for. */
function updateHolds(tables: PaymentRows, { order: id, disputes }: StripeRecord, index: LogIndex): void {
  const order = tables.orders.get(id)!
  const first = order.exchangeFor && tables.orders.get(order.exchangeFor.order)
  const isHeld = disputes.some(({ status }) => status !== 'won') || (!!first && hasHold(first, 'disputed'))
  setHold(tables, id, 'disputed', isHeld, index)
  for (const exchange of listExchanges(order)) updateHolds(tables, tables.stripe.get(exchange), index)
}

/** Records the states of disputes with their chargebacks, and holds the order unless all are won. Returns whether anything changed. */
export function applyDisputes(
  tables: PaymentRows,
  { order: id, disputes }: { order: OrderId; disputes: Dispute[] },
  position: EntryPosition,
): ApplyOutcome<boolean> {
  const [before, known] = [tables.orders.get(id), tables.stripe.get(id)]
  const record = mergeDisputes(known, disputes)
  if (before === null || record === null) return succeeded(false)
  updateHolds(tables, record, position.index)
  for (const dispute of record.disputes.filter((one) => !known.disputes.includes(one))) {
    const order = reclaimTransfers(tables, id, dispute.status === 'lost' ? dispute.amount : 0, position)
    const entry = planChargeback(order, dispute, position.atMs)
    if (entry !== null) appendReport(tables, order, entry, position)
  }
  return store(tables, record, before)
}
