/**
 * What all reports of a payment provider have in common. One log entry updates both the order's payment record
 * and the order itself.
 */

import type { EntryPosition } from '#node/core/log/commands.ts'
import type { ApplyOutcome } from '#node/core/log/outcome.ts'
import { succeeded } from '#node/core/module.ts'
import { bySystem } from '#node/shop/orders/changes/entries.ts'
import { appendEntry } from '#node/shop/orders/changes/related-orders.ts'
import type { HistoryEntry, EntryKind } from '#node/shop/orders/ledger/entry.ts'
import { sumCards } from '#node/shop/orders/ledger/gift-cards.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { putInReview, withHold } from '#node/shop/orders/ledger/holds.ts'
import { listVoidable } from '#node/shop/orders/ledger/references.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { reportChange } from '#node/shop/orders/placing/insert.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { isLater, type Refund, type Session, type PaymentRecord } from './payment.ts'
import type { PaymentRows } from './payments-table.ts'

/** Creates the history entry for a payment, refund or chargeback that the provider has reported. */
export function byProvider<Kind extends EntryKind>(
  kind: Kind,
  amount: number,
  reference: string | null,
  atMs: number,
) {
  return { ...bySystem(kind, atMs), amount, ...(reference !== null && { reference }) }
}

/**
 * Stores an order's payment record with its next revision, and returns the command result `true`, which means
 * that something changed.
 */
export function store(
  tables: PaymentRows,
  record: PaymentRecord,
  before: OrderRecord,
): ApplyOutcome<boolean> {
  tables.payments.put({ ...record, revision: (record.revision ?? 0) + 1, changedMs: tables.clusterTimeMs() })
  const after = tables.orders.get(record.order)!
  return succeeded(true, getRevision(after) > getRevision(before) ? reportChange(after) : undefined)
}

/**
 * Returns whether a refund or chargeback that a provider reports may duplicate one that staff recorded by
 * hand. Unless staff used the provider's id, only they can tell for sure. A refund by staff matches if it has
 * the same amount besides its gift cards. A chargeback by staff matches whatever its amount, because they may
 * have included the fee.
 */
function mayBeDuplicate(order: OrderRecord, entry: HistoryEntry): boolean {
  if (entry.kind !== 'refunded' && entry.kind !== 'refund-requested' && entry.kind !== 'charged-back')
    return false
  if ('request' in entry) return false
  return listVoidable(order).some((event) => {
    const { kind, amount, reference } = event
    if (kind === 'paid') return false
    const isChargeback = kind === 'charged-back'
    // An entry with the same reference is a possible duplicate, unless both are chargebacks. For those,
    // `planChargeback` books only the difference, so nothing is counted twice.
    if (reference === entry.reference) return !(isChargeback && entry.kind === 'charged-back')
    return isChargeback || amount - sumCards(event) === entry.amount
  })
}

/**
 * Appends an entry that the provider has reported to an order's history.
 *
 * After a restore, the shop reads the provider's events again, and may find some that were already handled in
 * the lost data. During that time, a reported entry puts an order from before the restore back into review,
 * even if staff have released it. That way no email or document is sent twice.
 */
export function appendReport(
  tables: PaymentRows,
  order: OrderRecord,
  entry: HistoryEntry,
  source: Partial<Pick<Session, 'gateway' | 'provider'>> | undefined,
  position: EntryPosition,
): void {
  const { orders, payments } = tables
  const index = payments.catchUpIndex(source?.gateway ?? '')
  const isOld =
    index !== null && (orders.getHead(order.id)!.index <= index || orders.review.hasIntent(order.id))
  const named = { ...entry, ...omitUndefined({ name: source?.provider }) }
  const held = mayBeDuplicate(order, entry) ? withHold(order, 'possible-duplicate', true) : order
  appendEntry(tables, isOld ? putInReview(held) : held, named, position)
}

type Progress = Pick<Session | Refund, 'status' | 'turn' | 'reason'>

/**
 * Returns whether a provider's report is newer than the stored state of a session or refund. It is if the
 * status has advanced, or if the session or refund now waits for another party or for another reason.
 */
export function supersedes(report: Progress, known: Progress): boolean {
  if (report.status !== known.status) return isLater(report.status, known.status)
  const isWaiting = known.status === 'processing' || known.status === 'pending'
  return isWaiting && (report.turn !== known.turn || report.reason !== known.reason)
}

/** Returns a session or a refund without what it was waiting for. */
export function omitWait<Known extends Progress>({ turn: _turn, reason: _reason, ...rest }: Known) {
  return rest
}
