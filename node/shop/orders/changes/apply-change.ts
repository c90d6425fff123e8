/** Applies the command `order.transition`: checks the requested change, and records its history entries. */

import { type EntryPosition } from '#node/core/log/commands.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import { failed } from '#node/core/module.ts'
import type { HistoryEntry } from '#node/shop/orders/ledger/entry.ts'
import { findLatest, listEvents } from '#node/shop/orders/ledger/events.ts'
import { listRelated, sumHeld } from '#node/shop/orders/ledger/exchanges.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { isInReview, withHold } from '#node/shop/orders/ledger/holds.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'
import { canReopen } from '#node/shop/orders/ledger/lifecycle.ts'
import { fitsOldShape } from '#node/shop/orders/ledger/old-shape/encoder.ts'
import { countOutcomes } from '#node/shop/orders/ledger/places.ts'
import { findByReference } from '#node/shop/orders/ledger/references.ts'
import { repriceRestored } from '#node/shop/orders/ledger/repricing.ts'
import { isRetryOf } from '#node/shop/orders/ledger/retries.ts'
import {
  getOrderAtRevision,
  planTransition,
  rejectRefund,
  withEntry,
  toEntry,
} from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { findAccess } from '#node/shop/orders/owner.ts'
import { insert } from '#node/shop/orders/placing/insert.ts'
import { awaitsDownload, needsConsentToCancel } from '#node/shop/orders/shipments/fulfillment.ts'
import { listGiftCredits, listSurplusGifts } from '#node/shop/orders/shipments/gifts.ts'
import {
  checkRequestedStay,
  isShipmentUnchanged,
  withTracking,
} from '#node/shop/orders/shipments/shipment-rules.ts'
import { listShipments } from '#node/shop/orders/shipments/shipments.ts'
import { checkRestocking } from '#node/shop/orders/stock/restocking.ts'
import type { LogIndex, OrderId, UserId } from '#util/ids.ts'
import { withCards } from './card-refunds.ts'
import { billExchange, restoreCredited, planRestoring, voidsCredit } from './credit-voids.ts'
import { createEntry, describeAuthor } from './entries.ts'
import type { Rejection, Plan, TransitionBody } from './order-change.ts'
import { noSuchOrder, reject, checkRevision, toOutcome, type Changed } from './outcome.ts'
import { hasLostContact } from './pending-erasure.ts'
import { reissueIfPaid, checkRepricing } from './reissue.ts'
import { settle, prepareEntry } from './related-orders.ts'
import { checkCustomer, reopen, restartDeadline } from './reopening.ts'
import { checkSettlement, withSettlement } from './settlement.ts'
import { recordChange, storeChange } from './store-change.ts'

/**
 * The error message for a shopper who tries to cancel an order that staff must still review after a restore.
 */
export const inReviewProblem = 'the shop is checking whether this order has shipped; contact it to cancel'

/**
 * Stores a canceled, empty order for a cancellation that reached the log before the order itself. A later
 * `order.place` with that id then counts as a duplicate, and places nothing.
 */
function cancelBeforePlacement(
  tables: OrderRows,
  id: OrderId,
  user: UserId,
  position: EntryPosition,
): Changed {
  const at = formatInstant(position.atMs)
  const empty: OrderRecord = {
    id,
    number: null,
    user,
    status: 'cancelled',
    bodyHash: '',
    currency: tables.currency.code() ?? 'USD',
    lines: [],
    total: 0,
    catalogVersion: tables.versions.current().version,
    createdAt: at,
    history: [],
  }
  insert(tables, withEntry(empty, createEntry('cancelled', { user }, position.atMs)), position.index, [])
  const order = tables.orders.read(id)
  return toOutcome(order, order)
}

/**
 * Detects a repeated request. Returns the original result for a retry, a rejection if the reference was used
 * for something else, or null if the change is new.
 */
function findRepeat(tables: OrderRows, change: TransitionBody, order: OrderRecord): Changed | null {
  const { to, user, revision } = change
  const { status } = order
  const { index, isUndone } = findByReference(order, change)
  // The entry with this reference was undone, for example a voided payment. Record it again only if the
  // request has the order's current revision. Otherwise the request could be a late retry of the original.
  if (isUndone && revision !== getRevision(order))
    return reject(
      {
        problem:
          'this reference was voided, or recorded again, since it was first used; to repeat the change, send the order’s current revision',
        path: 'reference',
      },
      order,
    )
  if (index >= 0 && !isUndone) {
    const problem = 'this reference is already recorded with another amount, other items or other details'
    return isRetryOf(change, order, index, hasLostContact(tables, order))
      ? toOutcome(getOrderAtRevision(order, index + 1), null)
      : reject({ problem, path: 'reference' }, order)
  }
  const isDone =
    (user !== undefined && status === 'cancelled') ||
    isShipmentUnchanged(change, order) ||
    (to === 'reopened' && isSale(status) && findLatest(order, to)) ||
    (to === 'written-off' && order.payment === to) ||
    (to === 'voided' && listEvents(order)[change.entry ?? 0]?.isVoided)
  return isDone ? toOutcome(order, null) : null
}

/**
 * Puts an order on hold because its shopper wants to cancel it. Staff then decide whether to cancel or ship
 * it.
 */
function requestCancellation(tables: OrderRows, before: OrderRecord, index: LogIndex): Changed {
  const after = withHold(before, 'cancellation-requested', true)
  if (after !== before) tables.orders.update(after, index, 'cancellation-requested')
  return toOutcome(after, null)
}

/**
 * Rejects a refund or a voided payment that exceeds the money that the shop has received, and not refunded,
 * for an order and its exchanges together. Checking one order is not enough: returned items can make an
 * exchange look paid, although the original order was never paid.
 */
function checkHeld(
  tables: OrderRows,
  order: OrderRecord,
  { to }: TransitionBody,
  { amount = 0 }: Plan,
): Rejection | null {
  if (to !== 'refunded' && to !== 'payment-voided') return null
  const related = listRelated(tables.orders.read, order)
  const max = Math.max(0, sumHeld(related))
  return related.length === 1 || amount <= max ? null : rejectRefund(max)
}

/** Rejects canceling a shipment whose units an open return request claims. */
function checkRequested({ orders }: OrderRows, order: OrderRecord, { to }: TransitionBody, plan: Plan) {
  // Restocking only the overshipped units leaves the shipment's other units with the customer.
  if (to !== 'shipment-cancelled' || plan.overshipped !== undefined) return null
  const shipment = listShipments(order).find(({ number }) => number === plan.shipment)!
  return checkRequestedStay(order, shipment, orders.returns?.countRequested(order) ?? [])
}

/** Rejects a change that the old shape of entries can't express, while the shop has to write that shape. */
function checkStorable(tables: OrderRows, order: OrderRecord, change: TransitionBody, plan: Plan) {
  const isUndo = change.to === 'reopened' || plan.voids !== undefined
  if (tables.supports({ level: 5 })) return null
  if (plan.receivedOn !== undefined)
    return {
      problem: 'the day can be entered once the upgrade is finalized',
      path: 'receivedOn',
    } satisfies Rejection
  if (!isUndo) return null
  return fitsOldShape(withEntry(order, toEntry(change, plan)), order)
    ? null
    : ({ problem: 'this can be undone once the upgrade is finalized' } satisfies Rejection)
}

/**
 * Returns whether a change should reopen a canceled order: the change reports that the order's parcel has
 * left anyway, and nothing prevents reopening.
 */
function reopensToShip(tables: OrderRows, { to, hasLeft }: TransitionBody, order: OrderRecord): boolean {
  if (to !== 'shipped' || !hasLeft || !canReopen(order)) return false
  const plan = planTransition({ to: 'reopened', hasLeft }, order)
  return !('problem' in plan) && checkCustomer(tables, order) === null
}

/**
 * Reopens a canceled order because its parcel has left. Recording such a parcel must never be refused, so a
 * related order that can't be repriced keeps its price.
 */
function reopenToShip(
  tables: OrderRows,
  reopened: OrderRecord,
  entry: HistoryEntry,
  position: EntryPosition,
): OrderRecord {
  const repriced = repriceRestored(tables.orders.read, [reopened]).filter(
    (order) => order.id === reopened.id || checkRepricing(tables, [order]) === null,
  )
  const { before, after } = prepareEntry(tables, reopened.id, entry, repriced, position)
  const { isDeleted: _isDeleted, ...listed } = after
  return recordChange(tables, before, reopen(tables, before, listed), position)
}

/**
 * Rejects new tracking for an earlier parcel of an erased order. Tracking is personal data, and the order
 * has already closed, so no later change would erase the tracking again.
 */
function checkTracking(tables: OrderRows, order: OrderRecord, { kind }: Plan) {
  return kind === 'tracking-changed' && order.erasure === undefined && hasLostContact(tables, order)
    ? ({ problem: 'the order has no contact, or it was erased', path: 'shipment' } satisfies Rejection)
    : null
}

/**
 * Stores an order's tracking, and returns the order. If a parcel has left for an erased customer, staff need
 * its tracking to get the parcel back. So the erasure becomes pending again until the order closes.
 */
function storeTracking(tables: OrderRows, before: OrderRecord, after: OrderRecord): OrderRecord {
  const isLost = hasLostContact(tables, before)
  if (isLost && (before.tracking ?? after.tracking) === undefined) return after
  tables.orders.setTracking(after)
  if (!isLost) return after
  tables.orders.markErasurePending(after.id)
  return { ...after, erasure: 'pending' }
}

/**
 * Appends the history entry of a planned transition, applies the effects that are specific to it, such as
 * tracking or a new deadline, and stores the order.
 */
function commitTransition(
  tables: OrderRows,
  order: OrderRecord,
  change: TransitionBody,
  plan: Plan,
  repriced: readonly OrderRecord[],
  position: EntryPosition,
): OrderRecord {
  const { to, today = '9999' } = change
  // Completing an order hands over its downloads, so the last parcel must not do that before their release.
  const { kind } = plan
  const isEarly = (kind === 'shipped' || kind === 'ready') && awaitsDownload(tables, order, () => today)
  const made = describeAuthor(change, position.atMs)
  const entry = toEntry(change, isEarly ? { ...plan, kind: `partially-${kind}` } : plan, made)
  let { before, after } =
    to === 'reopened' || plan.voids !== undefined
      ? prepareEntry(tables, order.id, entry, repriced, position)
      : { before: order, after: withEntry(order, entry) }
  if (plan.giftCards !== undefined) tables.orders.giftCards!.book(after, position)
  if (to === 'shipped') after = storeTracking(tables, before, withTracking(after, change.shipment))
  if (to === 'reopened') after = restartDeadline(tables, reopen(tables, before, after), position.atMs)
  if (voidsCredit(before, plan)) after = restoreCredited(tables, before, after, position)
  if (to === 'payment-voided')
    after = reissueIfPaid(tables, restartDeadline(tables, after, position.atMs), position)
  return storeChange(tables, before, withSettlement(tables, before, after, change), position)
}

/** Credits each gift that a restored order and its related orders would otherwise ship twice. */
function creditSurplusGifts(
  tables: OrderRows,
  { order: id, by }: TransitionBody,
  position: EntryPosition,
): void {
  const { read } = tables.orders
  for (const { order, lines } of listSurplusGifts(listRelated(read, read(id)))) {
    const change = { order: order.id, to: 'credited', lines, by } as const
    const plan = planTransition(change, order)
    if (!('problem' in plan)) commitTransition(tables, order, change, plan, [], position)
  }
}

/** Applies a transition to an order. Idempotent per target and `reference`. */
export function applyTransition(tables: OrderRows, change: TransitionBody, position: EntryPosition): Changed {
  const { order: id, to, user, revision } = change
  const before = tables.orders.get(id)
  if (user !== undefined && to !== 'cancelled') return failed('forbidden', 'a shopper may only cancel')
  if (before === null && user !== undefined) return cancelBeforePlacement(tables, id, user, position)
  if (before === null || (user !== undefined && findAccess(tables, before, user) === null)) return noSuchOrder
  const repeat = findRepeat(tables, change, before)
  if (repeat !== null) return repeat
  if (user !== undefined && isInReview(before)) return reject({ problem: inReviewProblem }, before)
  const outdated = checkRevision(before, revision)
  if (outdated !== null) return outdated
  const reopening = createEntry('reopened', change, position.atMs)
  const reopened = reopensToShip(tables, change, before) ? withEntry(before, reopening) : null
  const plan = withCards(tables, before, change, planTransition(change, reopened ?? before))
  if ('problem' in plan) return reject(plan, before)
  if (user !== undefined && needsConsentToCancel(before))
    return requestCancellation(tables, before, position.index)
  const restoring =
    checkSettlement(tables, before, change) ??
    checkHeld(tables, before, change, plan) ??
    checkTracking(tables, before, plan) ??
    checkRequested(tables, before, change, plan) ??
    checkStorable(tables, before, change, plan) ??
    checkRestocking(tables, before, change, () => withEntry(before, toEntry(change, plan))) ??
    planRestoring(tables, before, change, plan)
  if ('problem' in restoring) return reject(restoring, before)
  const { repriced, follows } = restoring
  const voiding = follows && ({ order: follows.order.id, to: 'voided', by: change.by } as const)
  const unstorable = follows && checkStorable(tables, follows.order, voiding!, follows.plan)
  if (unstorable) return reject(unstorable, before)
  const current = reopened === null ? before : reopenToShip(tables, reopened, reopening, position)
  const stored = commitTransition(tables, current, change, plan, repriced, position)
  if (follows) commitTransition(tables, follows.order, voiding!, follows.plan, repriced, position)
  // Update the offsets only after both transitions are stored. In between, the money freed by an undone
  // exchange would briefly count as payment for another exchange.
  settle(tables, stored, position)
  const voided = listEvents(before)[plan.voids ?? -1]
  // If the order was to ship a gift and has ended instead, a related order that gave up that gift gets it back.
  if (
    !follows &&
    before.lines.some(({ isGift }) => isGift) &&
    !countOutcomes(stored).some(({ sold }) => sold)
  )
    for (const credit of listGiftCredits(before, listRelated(tables.orders.read, stored)))
      if (applyTransition(tables, { ...credit, to: 'voided', by: change.by }, position).result.ok) break
  if (voided?.kind === 'exchanged' || follows || to === 'reopened' || reopened)
    creditSurplusGifts(tables, change, position)
  if (voided?.kind === 'exchanged') billExchange(tables, voided.exchange.order, position)
  return toOutcome(tables.orders.read(id), stored)
}
