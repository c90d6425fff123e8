/** Records disputes, with their holds and chargebacks. */

import type { EntryPosition } from '#node/core/log/commands.ts'
import type { ApplyOutcome } from '#node/core/log/outcome.ts'
import { succeeded } from '#node/core/module.ts'
import { updateHold } from '#node/shop/orders/changes/marks.ts'
import type { HistoryEntry } from '#node/shop/orders/ledger/entry.ts'
import { isCardPurchase } from '#node/shop/orders/ledger/gift-cards.ts'
import { findReported } from '#node/shop/orders/ledger/references.ts'
import { sumChargedBack } from '#node/shop/orders/ledger/voids.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderId } from '#util/ids.ts'
import { applyRefunds } from './apply-refunds.ts'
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
import { appendReport, byProvider, store } from './reports.ts'

/** The body of `payment.disputes`: all that the provider now shows of a payment's disputes. */
export type DisputesBody = {
  order: OrderId
  /**
   * The payment that the report is about. Its recorded `unclear` disputes are removed unless `disputes` has
   * them again.
   */
  payment?: string | undefined
  disputes: Dispute[]
  /**
   * The payment's refunds. They are booked in the same log entry, so that a hold does not end before the
   * refund that settled the dispute is booked.
   */
  refunds?: RefundReport[] | undefined
  /**
   * The payment record's revision from before the provider was asked. The report is ignored if the record has
   * changed since. If it is absent, the report is always applied.
   */
  revision?: number | undefined
}

/**
 * A dispute that a notice (a webhook or a provider's event) refers to, with whatever state the notice
 * includes.
 */
export type NamedDispute = Pick<Dispute, 'id' | 'payment' | 'amount'> & Partial<Dispute>

/**
 * The id prefix of a pseudo-dispute: a movement of money that the gateway can't explain. Unlike a real
 * dispute, it is removed once the gateway no longer reports it.
 */
const unexplainedPrefix = 'unclear-'
/**
 * The sequence in which webhooks and provider events may advance a dispute's status. They can arrive out of
 * order, so they never move the status back. `won` is last, because an appeal can turn a loss into a win.
 */
const noticeStatuses: readonly Dispute['status'][] = ['open', 'lost', 'won']
const disputedFailure = 'not sent, because a dispute may have returned this money'

/**
 * Adds the disputes that the shop knows of, but that are missing from the provider's list, for example
 * because the API key may not read disputes. Such a dispute becomes `unclear`, unless a webhook or event
 * (`named`) supplies its state. An `unclear` dispute puts the order on hold and blocks refunds, until staff
 * have looked it up.
 * @param listed The provider's list, or null if it can't be read.
 */
export function addUnshown(listed: Dispute[] | null, recorded: Dispute[], named?: NamedDispute): Dispute[] {
  const isUnexplained = ({ id }: Dispute): boolean => id.startsWith(unexplainedPrefix)
  const shown = listed ?? recorded.filter(isUnexplained)
  const toUnclear = (dispute: NamedDispute): Dispute => ({
    ...dispute,
    status: 'unclear',
    reason: dispute.id,
  })
  const unresolved = recorded.filter((one) => isUnresolved(one) && !isUnexplained(one))
  const others = new Map(unresolved.map((dispute) => [dispute.id, toUnclear(dispute)]))
  if (named !== undefined) {
    const { id, status, reason = '' } = named
    const known = recorded.find((item) => item.id === id)
    const before = noticeStatuses.indexOf(known?.status ?? 'open')
    if (status !== undefined && noticeStatuses.indexOf(status) >= before)
      others.set(id, { ...named, status, reason })
    else if (known === undefined) others.set(id, toUnclear(named))
  }
  for (const { id } of shown) others.delete(id)
  return [...shown, ...others.values()]
}

/** Serializes disputes for comparison. The result does not depend on the order of their fields. */
function serialize(disputes: readonly Dispute[]): string {
  return JSON.stringify(disputes, Object.keys(disputeSchema.shape))
}

function mergeDispute(known: Dispute | undefined, report: Dispute): Dispute {
  if (known !== undefined && (report.updatedMs ?? Infinity) < (known.updatedMs ?? 0)) return known
  // Keep the ids of the dispute's reversals (the transfers back to the payer) that were reported earlier. A
  // provider may stop listing a reversal with its dispute, and that money must not then be booked again as a
  // refund. Only the status `refunded` clears these ids.
  const earlier = report.status === 'refunded' ? [] : (known?.reversals ?? [])
  const reversals = [...new Set([...earlier, ...(report.reversals ?? [])])].slice(0, reversalsMax)
  const before = known === undefined ? 0 : getChargedBack(known)
  return { ...report, reversals, chargedBack: report.status === 'unclear' ? before : getChargedBack(report) }
}

/** Returns the record with the present states of a payment's disputes, or null if nothing changes. */
export function mergeDisputes(record: PaymentRecord, body: DisputesBody): PaymentRecord | null {
  const merged = new Map(record.disputes.map((dispute) => [dispute.id, dispute]))
  for (const report of body.disputes) {
    // Skip a dispute whose id is already recorded as a refund. A provider may list the same reversal as both,
    // and it must count only once.
    if (record.refunds.some(({ id }) => id === report.id)) continue
    merged.set(report.id, mergeDispute(merged.get(report.id), report))
  }
  const all = [...merged.values()]
  const disputes = all.filter((dispute) => {
    const isGone = dispute.payment === body.payment && body.disputes.every(({ id }) => id !== dispute.id)
    const isExplained = isGone && dispute.status === 'unclear' && getChargedBack(dispute) === 0
    // Drop an `unclear` dispute that is no longer reported, and has taken no money. Also drop a dispute whose
    // id another dispute now lists among its `reversals`, because both describe the same money.
    return !isExplained && !isReversal({ disputes: all.filter((one) => one !== dispute) }, dispute.id)
  })
  return serialize(disputes) === serialize(record.disputes) ? null : { ...record, disputes }
}

/**
 * Returns the history entry that books the difference between what a dispute has taken and the chargebacks
 * that the order already has for it. Returns null if there is no difference.
 */
function planChargeback(order: OrderRecord, dispute: Dispute, atMs: number): HistoryEntry | null {
  const { id, status, reversals = [] } = dispute
  const taken = getChargedBack(dispute)
  // Book nothing while the dispute is unclear, or is open and has taken nothing. Staff may already have
  // recorded the loss under the dispute's id, and booking the difference would reverse their entry.
  if (status === 'unclear' || (status === 'open' && taken === 0)) return null
  const booked = sumChargedBack(order, [id, ...reversals])
  if (taken === booked) return null
  if (taken > booked) return byProvider('charged-back', taken - booked, id, atMs)
  const reverses = findReported(order, 'charged-back', id)?.index
  return { ...byProvider('chargeback-reversed', booked - taken, id, atMs), reverses }
}

/**
 * Returns a fingerprint of the disputes that put an order on hold, or '' if there are none. After staff have
 * ended the hold, it returns only if this fingerprint changes.
 */
function describeHold({ disputes }: PaymentRecord): string {
  const holding = disputes.filter(({ status }) => status !== 'won' && status !== 'refunded')
  return holding.map(({ id, status }) => `${id} ${status}`).join()
}

/** Returns whether a payment of an order has a dispute that holds the order. */
export function hasDispute({ payments }: PaymentRows, order: OrderId): boolean {
  return describeHold(payments.get(order)) !== ''
}

/**
 * Returns a failure report for each unsent refund of a payment, if a dispute has since taken the payment's
 * money or may take it. Staff requested the refund without knowing of the dispute. Sending it could pay the
 * customer twice, because a provider may accept a partial refund on top of a partial chargeback.
 */
function stopRefunds(known: PaymentRecord, { disputes, refunds }: PaymentRecord, payment: string) {
  const isAtRisk = disputes.some((dispute) => {
    if (dispute.payment !== payment) return false
    const before = known.disputes.find((item) => item.id === dispute.id)
    if (getChargedBack(dispute) > (before === undefined ? 0 : getChargedBack(before))) return true
    if (dispute.status === 'open') return !dispute.isRefundable
    return dispute.status !== 'won' && dispute.status !== before?.status
  })
  const queued = refunds.filter((one) => one.payment === payment && one.status === 'requested' && !one.isSent)
  return isAtRisk ? queued.map((refund) => toFailure(refund, disputedFailure)) : []
}

/**
 * Records the states of disputes and books their chargebacks. The order is on hold unless all its disputes
 * are won or refunded. Returns whether anything changed.
 *
 * The report is ignored if the order's payment record has changed since `revision`, because the record may
 * then be newer than the report.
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
  const { giftCards, read } = tables.orders
  const isDisputed = (order: OrderId): boolean =>
    (order === id ? describeHold(record) !== '' : hasDispute(tables, order)) ||
    giftCards?.isHeld(read(order)) === true
  const isNew = describeHold(record) !== '' && describeHold(record) !== describeHold(known)
  // Start the hold before booking anything, and end it only afterward. Otherwise a chargeback could close the
  // order, or the order could be released for shipping before a refund is booked.
  if (isNew) updateHold(tables, id, 'disputed', isDisputed, position.index)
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
  if (isCardPurchase(before)) giftCards?.holdPaidOrders(id, isNew, position.index)
  return store(tables, tables.payments.get(id), before)
}
