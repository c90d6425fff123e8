/** Records disputes, with their holds and chargebacks. */

import type { EntryPosition } from '#node/core/log/commands.ts'
import type { ApplyOutcome } from '#node/core/log/outcome.ts'
import { succeeded } from '#node/core/module.ts'
import { updateHold } from '#node/shop/orders/changes/marks.ts'
import type { HistoryEntry, OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderId } from '#util/ids.ts'
import { indexBy, sumBy } from '#util/lists.ts'
import { appendReport, applyRefunds, byProvider, store } from './apply.ts'
import {
  disputeSchema,
  findSession,
  getChargedBack,
  isReversal,
  isUnresolved,
  reversalsMax,
  toFailure,
  type Dispute,
  type PaymentRecord,
  type RefundReport,
} from './payment.ts'
import type { PaymentRows } from './payments-table.ts'

/** The body of `payment.disputes`: all that the provider now shows of a payment's disputes. */
export type DisputesBody = {
  order: OrderId
  /** Its `unclear` disputes end unless they are reported again. */
  payment?: string | undefined
  disputes: Dispute[]
  /** Its refunds. A hold must not end before the refund that has settled its dispute is booked. */
  refunds?: RefundReport[] | undefined
  /** The record's revision from before the provider was asked. Without one, the report counts anyway. */
  revision?: number | undefined
}

/** A dispute that a notice names, with as much of its state as the notice has. */
export type NamedDispute = Pick<Dispute, 'id' | 'payment' | 'amount'> & Partial<Dispute>

/** Starts the id of money that no dispute explains. Unlike a dispute, it is gone once it is not reported. */
const unexplainedPrefix = 'unclear-'
/** Notices may be reordered, so their statuses only advance. An appeal can turn a loss into a win. */
const noticeStatuses: readonly Dispute['status'][] = ['open', 'lost', 'won']
const disputedFailure = 'not sent, because a dispute may have returned this money'

/**
 * Adds the disputes that a provider does not show, as to a key without the permission. Unless a notice has
 * their state, they are `unclear`, which holds the order and bars refunds until staff have looked them up.
 * @param listed Null if the list itself can't be read.
 */
export function addUnshown(listed: Dispute[] | null, recorded: Dispute[], named?: NamedDispute): Dispute[] {
  const isUnexplained = ({ id }: Dispute): boolean => id.startsWith(unexplainedPrefix)
  const shown = listed ?? recorded.filter(isUnexplained)
  const toUnclear = (dispute: NamedDispute): Dispute => {
    return { ...dispute, status: 'unclear', reason: dispute.id }
  }
  const unresolved = recorded.filter((one) => isUnresolved(one) && !isUnexplained(one))
  const others = new Map(unresolved.map((dispute) => [dispute.id, toUnclear(dispute)]))
  if (named !== undefined) {
    const { id, status, reason = '' } = named
    const known = recorded.find((one) => one.id === id)
    const before = noticeStatuses.indexOf(known?.status ?? 'open')
    if (status !== undefined && noticeStatuses.indexOf(status) >= before)
      others.set(id, { ...named, status, reason })
    else if (known === undefined) others.set(id, toUnclear(named))
  }
  for (const { id } of shown) others.delete(id)
  return [...shown, ...others.values()]
}

/** The result does not depend on the order of the fields. */
function serialize(disputes: readonly Dispute[]): string {
  return JSON.stringify(disputes, Object.keys(disputeSchema.shape))
}

function mergeDispute(known: Dispute | undefined, report: Dispute): Dispute {
  if (known !== undefined && (report.updatedMs ?? Infinity) < (known.updatedMs ?? 0)) return known
  // A provider may forget a reversal, which must not turn it into a refund. Only saying so does.
  const earlier = report.status === 'refunded' ? [] : (known?.reversals ?? [])
  const reversals = [...new Set([...earlier, ...(report.reversals ?? [])])].slice(0, reversalsMax)
  const before = known === undefined ? 0 : getChargedBack(known)
  return { ...report, reversals, chargedBack: report.status === 'unclear' ? before : getChargedBack(report) }
}

/** Returns the record with the present states of a payment's disputes, or null if nothing changes. */
export function mergeDisputes(record: PaymentRecord, body: DisputesBody): PaymentRecord | null {
  const merged = indexBy(record.disputes, 'id')
  for (const report of body.disputes) {
    // A provider may list a reversal among the refunds too. It counts as what was recorded first.
    if (record.refunds.some(({ id }) => id === report.id)) continue
    merged.set(report.id, mergeDispute(merged.get(report.id), report))
  }
  const all = [...merged.values()]
  const disputes = all.filter((dispute) => {
    const isGone = dispute.payment === body.payment && body.disputes.every(({ id }) => id !== dispute.id)
    const isExplained = isGone && dispute.status === 'unclear' && getChargedBack(dispute) === 0
    // A reversal that was recorded by itself becomes a part of the dispute that names it.
    return !isExplained && !isReversal({ disputes: all.filter((one) => one !== dispute) }, dispute.id)
  })
  return serialize(disputes) === serialize(record.disputes) ? null : { ...record, disputes }
}

/** Returns the entry for the difference between what a dispute has taken and what its order has booked. */
function planChargeback({ history }: OrderRecord, dispute: Dispute, atMs: number): HistoryEntry | null {
  const { id, status, reversals = [] } = dispute
  const taken = getChargedBack(dispute)
  // Staff may have recorded the loss under one of these ids, even before the provider has reported it.
  if (status === 'unclear' || (status === 'open' && taken === 0)) return null
  const entries = history.filter(
    ({ isChargeback, reference = '' }) => isChargeback && (reference === id || reversals.includes(reference)),
  )
  const booked = sumBy(entries, (entry) => (entry.status === 'refunded' ? 1 : -1) * entry.amount!)
  if (taken === booked) return null
  const name = taken > booked ? 'refunded' : 'refund-failed'
  return { ...byProvider(name, Math.abs(taken - booked), id, atMs), isChargeback: true }
}

/** Describes the disputes that hold an order. A hold that staff have ended returns only if this changes. */
function describeHold({ disputes }: PaymentRecord): string {
  const holding = disputes.filter(({ status }) => status !== 'won' && status !== 'refunded')
  return holding.map(({ id, status }) => `${id} ${status}`).join()
}

/**
 * Returns a failure for each queued refund whose payment a dispute has since taken, or may take. Staff did
 * not know that, and a provider may make a partial refund on top of a partial chargeback.
 */
function stopRefunds(known: PaymentRecord, { disputes, refunds }: PaymentRecord, payment: string) {
  const isAtRisk = disputes.some((dispute) => {
    if (dispute.payment !== payment) return false
    const before = known.disputes.find(({ id }) => id === dispute.id)
    if (getChargedBack(dispute) > (before === undefined ? 0 : getChargedBack(before))) return true
    if (dispute.status === 'open') return dispute.isRefundable !== true
    return dispute.status !== 'won' && dispute.status !== before?.status
  })
  const queued = refunds.filter((one) => one.payment === payment && one.status === 'requested' && !one.isSent)
  return isAtRisk ? queued.map((refund) => toFailure(refund, disputedFailure)) : []
}

/**
 * Records the states of disputes with their chargebacks, and holds the order unless all are won or refunded.
 * Returns whether anything changed. Nothing does if another report has come between, which may be newer.
 */
export function applyDisputes(
  tables: PaymentRows,
  body: DisputesBody,
  position: EntryPosition,
): ApplyOutcome<boolean> {
  const { order: id, payment, refunds, revision } = body
  const before = tables.orders.get(id)
  const known = tables.payments.get(id)
  const record = mergeDisputes(known, body)
  const isOvertaken = revision !== undefined && revision !== (known.revision ?? 0)
  if (before === null || record === null || isOvertaken) return succeeded(false)
  const isDisputed = (order: OrderId): boolean =>
    describeHold(order === id ? record : tables.payments.get(order)) !== ''
  // The hold covers the entries: a chargeback must not close the order, nor a release precede a refund that
  // is due.
  if (isDisputed(id) && describeHold(record) !== describeHold(known))
    updateHold(tables, id, 'disputed', isDisputed, position.index)
  for (const dispute of record.disputes) {
    const order = tables.orders.get(id)!
    const entry = planChargeback(order, dispute, position.atMs)
    if (entry !== null) appendReport(tables, order, entry, findSession(record, dispute.payment), position)
  }
  tables.payments.put(record)
  if (payment !== undefined && refunds !== undefined) {
    const stopped = stopRefunds(known, record, payment)
    applyRefunds(tables, { order: id, payment, refunds: [...refunds, ...stopped] }, position)
  }
  if (!isDisputed(id)) updateHold(tables, id, 'disputed', isDisputed, position.index)
  return store(tables, tables.payments.get(id), before)
}
