/** Applies the commands that change a placed order. */

import { getTrustedMs } from '#node/core/log/calendar.ts'
import { unsupported, type EntryPosition } from '#node/core/log/commands.ts'
import { formatInstant, type ApplyOutcome } from '#node/core/log/outcome.ts'
import { failed, succeeded } from '#node/core/module.ts'
import {
  listExchanges,
  listRelated,
  planOffsets,
  sumHeld,
  withVersions,
} from '#node/shop/orders/ledger/exchanges.ts'
import { isInReview, withHold } from '#node/shop/orders/ledger/holds.ts'
import { issueDocuments, listDueDocuments, withInvoicedRevision } from '#node/shop/orders/ledger/invoicing.ts'
import {
  countRestocked,
  findImpliedStatus,
  canReopen,
  isAborted,
  isOpenStatus,
  isPaidOrShipped,
  isSale,
} from '#node/shop/orders/ledger/ledger.ts'
import { findByReference } from '#node/shop/orders/ledger/references.ts'
import { repriceRestored } from '#node/shop/orders/ledger/repricing.ts'
import {
  getOrderAtRevision,
  isRetryOf,
  planTransition,
  toErrorData,
  withHistory,
  type Rejection,
  pickItems,
  withItems,
} from '#node/shop/orders/ledger/state-machine.ts'
import { omitPersonalData, type HistoryEntry, type OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { findAccess } from '#node/shop/orders/owner.ts'
import { insert, isErased, reportChange } from '#node/shop/orders/placing/apply.ts'
import { isReadyToComplete, needsConsentToCancel } from '#node/shop/orders/shipments/fulfillment.ts'
import { isShipmentUnchanged, withTracking } from '#node/shop/orders/shipments/shipment-rules.ts'
import { countOvershipped, hasShipment, isShipment } from '#node/shop/orders/shipments/shipments.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { LogIndex, OrderId, UserId } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import { billExchange, restoreCredited, planRestoring, voidsCredit } from './credit-voids.ts'
import type { Plan, TransitionBody } from './order-change.ts'
import { completeErasure } from './pending-erasure.ts'
import { reissueIfPaid, findReissueProblem, reissueInvoice } from './reissue.ts'
import { checkCustomer, reopen, restartDeadline } from './reopening.ts'

/** The result of a command that changes an order. */
export type Changed = ApplyOutcome<OrderRecord>

/**
 * The error message for a shopper who tries to cancel an order that staff must still review after a restore.
 */
export const inReviewProblem = 'the shop is checking whether this order has shipped; contact it to cancel'

/** Returns the order, without personal data, as a command's result. */
export function toOutcome(order: OrderRecord, changed: OrderRecord | null): Changed {
  return succeeded(omitPersonalData(order), changed === null ? undefined : reportChange(changed))
}

/** Returns a rejection as a command's result. */
export function reject(rejection: Rejection, { status }: OrderRecord): Changed {
  return failed('conflict', rejection.problem, toErrorData(rejection, status))
}

/**
 * Applies the side effects of an order's change. It restocks units, and releases the use of the discount code
 * if the order ends unshipped. It also removes the payment deadline and the order's share of the limits on
 * unpaid orders, once they no longer apply.
 */
function release(tables: OrderRows, before: OrderRecord, after: OrderRecord, index: LogIndex): void {
  const earlier = countRestocked(before)
  for (const [line, units] of countRestocked(after).entries())
    if (units !== earlier[line]) tables.stock.add(after.lines[line]!.variant, units - earlier[line]!, index)
  const code = after.quote?.discountCode ?? null
  if (code !== null && isAborted(before.status, after.status) && !hasShipment(after))
    tables.discounts.release(code, after.id)
  const isShipping = isShipment(after.history.at(-1)!)
  // Stop counting the order as unpaid once it ships, or changes to any status other than `placed`. Don't
  // require the old status to be `placed`: a reopened order can go straight from `cancelled` to `paid`.
  if (isShipping || (before.status !== after.status && after.status !== 'placed')) {
    tables.unpaid.delete(after.id)
    if (code !== null) tables.discounts.confirm(after.id)
  }
  if (isShipping || after.status !== 'placed' || after.payment !== undefined)
    tables.deadlines.delete(after.id)
}

/**
 * Publishes the event of an order's latest history entry, and a second event if that entry implies a new
 * status. `before` is the order's status before the entry.
 */
export function publishEntry(tables: OrderRows, before: OrderRecord['status'], order: OrderRecord): void {
  tables.orders.appendEvent(order, order.history.at(-1)!.status)
  const implied = order.status === before ? null : findImpliedStatus(order)
  if (implied !== null) tables.orders.appendEvent(order, implied)
}

/**
 * Returns the order with `packedAt` and its holds updated for its latest history entry:
 * - A shipment clears `packedAt`.
 * - The hold `cancellation-requested` ends with a shipment, or when the order is no longer open.
 * - The hold `overshipped` starts when too many units ship, and ends when those shipments are canceled.
 */
function withMarks(order: OrderRecord): OrderRecord {
  const entry = order.history.at(-1)!
  const { packedAt: _packedAt, ...unpacked } = order
  const marked = isShipment(entry) ? unpacked : order
  const isOvershipped = isShipment(entry) && entry.overshipped !== undefined
  const isDecided = isShipment(entry) || !isOpenStatus(order.status)
  const decided = isDecided ? withHold(marked, 'cancellation-requested', false) : marked
  const isBack = entry.status === 'shipment-cancelled' && !countOvershipped(order).some((units) => units > 0)
  return isOvershipped || isBack ? withHold(decided, 'overshipped', isOvershipped) : decided
}

/** Stores an order with a new history entry, publishes the entry's events, and updates the stock. */
function recordEntry(tables: OrderRows, before: OrderRecord, after: OrderRecord, index: LogIndex): void {
  tables.orders.rewrite(after, index)
  publishEntry(tables, before.status, after)
  release(tables, before, after, index)
}

/**
 * Stores a changed order like `recordEntry`, and issues the documents that are due. Returns the stored order.
 * Unlike `storeChange`, it never appends a further history entry.
 * @param before The order before the whole change, including any offsets that `settleAhead` has recorded.
 */
function recordChange(
  tables: OrderRows,
  before: OrderRecord,
  given: OrderRecord,
  { index, atMs }: EntryPosition,
): OrderRecord {
  const changed = withInvoicedRevision(tables, withMarks(given))
  const { status, withheldDocuments: withheld = [] } = changed
  const { seller } = tables.pricing.settings().value
  const isRevived = isSale(status) && !isSale(before.status)
  const isSettled = status === 'paid' || (status === 'shipped' && isPaidOrShipped(changed))
  // A free order without a parcel is closed without an invoice. It needs an invoice if it later gets a price,
  // for example because an exchange takes a share of its discount code.
  const isNoLongerFree = status === 'shipped' && before.total === 0 && changed.total > 0
  const isBillable =
    isNoLongerFree ||
    ((isShipment(changed.history.at(-1)!) || isRevived) && hasShipment(changed)) ||
    (isSettled && status !== before.status)
  const due = listDueDocuments(tables, changed, isBillable && seller !== null)
  // After a restore, the lost data may already have had this order's documents. So issue none while the order
  // is in review. If its invoice is already withheld (listed as 0), withhold its credit notes too, because
  // they must print the invoice's number.
  const isWithheld = due.length > 0 && (isInReview(changed) || withheld.includes(0))
  const after = isWithheld ? { ...changed, withheldDocuments: [...withheld, ...due] } : changed
  recordEntry(tables, before, after, index)
  if (!isWithheld) issueDocuments(tables, after, due, seller, formatInstant(atMs))
  return after
}

/**
 * Stores a changed order like `recordChange`. Then it completes a pending erasure if the order is now closed,
 * and marks the order as `shipped` if it needs no further parcel.
 */
export function storeChange(
  tables: OrderRows,
  before: OrderRecord,
  changed: OrderRecord,
  position: EntryPosition,
): OrderRecord {
  const kept = completeErasure(tables, recordChange(tables, before, changed, position), position.index)
  completeIfReady(tables, kept, position)
  return kept
}

/**
 * Updates the offsets between an order and its exchanges. An offset is the money that moves from the original
 * order to an exchange: returning a paid $30 shirt for a $40 shirt moves $30. Each correction adds one
 * history entry to both orders.
 * @param expected New versions of orders that the caller is about to store. They are used instead of the
 * stored versions. If one of these orders gets an offset, no document is issued for that order yet, because
 * the offset is only the first history entry of its change. The order gets its documents when the caller
 * stores the last entry, so that an invoice shows the result of the whole change.
 */
export function settleExchanges(
  tables: OrderRows,
  order: OrderRecord,
  position: EntryPosition,
  expected: readonly OrderRecord[] = [],
): void {
  if (order.exchangeFor === undefined && listExchanges(order).length === 0) return
  const { read } = tables.orders
  const append = (id: OrderId, amount: number, other: OrderId): void => {
    const before = read(id)
    const entry: HistoryEntry = {
      status: amount > 0 ? 'paid' : 'refunded',
      at: formatInstant(position.atMs),
      by: 'system',
      amount: Math.abs(amount),
      exchange: { order: other, number: read(other).number! },
    }
    const after = withHistory(before, [...before.history, entry])
    if (expected.some((one) => one.id === id)) recordEntry(tables, before, after, position.index)
    else storeChange(tables, before, after, position)
  }
  const readExpected = withVersions(read, expected)
  for (const { exchange, amount } of planOffsets(readExpected, readExpected(order.id))) {
    const first = tables.orders.get(exchange)?.exchangeFor!.order
    // Skip an exchange that is not stored yet. The command that creates the exchange records its offset
    // itself, in the history entry for the returned items.
    if (first === undefined) continue
    append(first, -amount, exchange)
    append(exchange, amount, first)
  }
}

/**
 * If `repriced` contains the order, returns the order with those new prices, and with an `edited` entry by
 * `system` in its history. Otherwise returns the order unchanged.
 */
export function withRepricing(
  order: OrderRecord,
  repriced: readonly OrderRecord[],
  atMs: number,
): OrderRecord {
  const priced = repriced.find(({ id }) => id === order.id)
  if (priced === undefined) return order
  const entry = { status: 'edited', at: formatInstant(atMs), by: 'system', keepsLines: true } as const
  const history = [...order.history, { ...entry, previous: pickItems(order) }]
  return withHistory(withItems(order, pickItems(priced)), history)
}

/**
 * Prepares for a change to an order that the caller is about to store. It updates the money moved between the
 * order and its exchanges (the offsets), and stores the related orders whose prices change. Doing this first
 * lets the change's invoice and e-mail show the correct amount due.
 * @param expected The new versions of the orders that the caller is about to store.
 */
export function settleAhead(
  tables: OrderRows,
  expected: readonly OrderRecord[],
  repriced: readonly OrderRecord[],
  position: EntryPosition,
): void {
  const { read } = tables.orders
  const others = repriced.flatMap(({ id }) => (expected.some((order) => order.id === id) ? [] : read(id)))
  const reprice = ({ id }: OrderRecord): OrderRecord => withRepricing(read(id), repriced, position.atMs)
  settleExchanges(tables, expected[0]!, position, [...expected, ...others.map(reprice)])
  for (const order of others)
    storeChange(tables, order, reissueInvoice(tables, reprice(order), position), position)
}

/**
 * Stores a changed order with its events, stock and documents, and updates the offsets between it and its
 * exchanges. Returns the command's result.
 */
export function update(
  tables: OrderRows,
  before: OrderRecord,
  changed: OrderRecord,
  position: EntryPosition,
): Changed {
  const stored = storeChange(tables, before, changed, position)
  settleExchanges(tables, stored, position)
  return toOutcome(tables.orders.get(stored.id)!, stored)
}

/** Records an order as `shipped` if it needs no further parcel, which closes it. */
export function completeIfReady(tables: OrderRows, order: OrderRecord, position: EntryPosition): void {
  if (!isReadyToComplete(order)) return
  const entry = { status: 'shipped', at: formatInstant(position.atMs), by: 'system' } as const
  storeChange(tables, order, withHistory(order, [...order.history, entry]), position)
}

/**
 * Appends an entry to an order's history, and stores the order like `update`. The caller must have checked
 * that the entry is allowed.
 */
export function appendEntry(
  tables: OrderRows,
  order: OrderRecord,
  entry: HistoryEntry,
  position: EntryPosition,
): Changed {
  return update(tables, order, withHistory(order, [...order.history, entry]), position)
}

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
  const order: OrderRecord = {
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
    history: [{ status: 'cancelled', at, by: 'user' }],
  }
  insert(tables, order, position.index, [])
  return toOutcome(order, order)
}

/**
 * Returns the common fields of a history entry: its status, its time, and who made it. The caller adds any
 * amounts and items.
 */
export function createEntry(
  status: HistoryEntry['status'],
  { user, by }: Pick<TransitionBody, 'user' | 'by'>,
  atMs: number,
) {
  const actor = user === undefined ? 'admin' : 'user'
  return { status, at: formatInstant(atMs), by: actor, ...omitUndefined({ name: by }) } as const
}

/**
 * Detects a repeated request. Returns the original result for a retry, a rejection if the reference was used
 * for something else, or null if the change is new.
 */
function findRepeat(change: TransitionBody, order: OrderRecord): Changed | null {
  const { to, user, revision } = change
  const { history, status } = order
  const { index, isUndone } = findByReference(order, change)
  // The entry with this reference was undone, for example a voided payment. Record it again only if the
  // request has the order's current revision. Otherwise the request could be a late retry of the original.
  if (isUndone && revision !== history.length)
    return reject(
      {
        problem:
          'this reference was voided, or recorded again, since it was first used; to repeat the change, send the order’s current revision',
        path: 'reference',
      },
      order,
    )
  if (index >= 0 && !isUndone) {
    const problem = 'this reference is already recorded with another amount or other items'
    return isRetryOf(change, order, index)
      ? toOutcome(getOrderAtRevision(order, index + 1), null)
      : reject({ problem, path: 'reference' }, order)
  }
  const isDone =
    (user !== undefined && status === 'cancelled') ||
    isShipmentUnchanged(change, order) ||
    (to === 'reopened' && isSale(status) && history.some((entry) => entry.status === to)) ||
    (to === 'written-off' && order.payment === to) ||
    (to === 'voided' && history.some(({ voids }) => voids === (change.entry ?? 0)))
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
  if (related.length === 1 || amount <= max) return null
  return {
    problem: withValues('at most {max} minor units can be refunded: what was paid and not yet refunded', {
      max,
    }),
    path: 'amount',
    max,
  }
}

/**
 * Returns whether a change should reopen a canceled order: the change reports that the order's parcel has
 * left anyway, and nothing prevents reopening.
 */
function reopensToShip(tables: OrderRows, { to, hasLeft }: TransitionBody, order: OrderRecord): boolean {
  if (to !== 'shipped' || hasLeft !== true || !canReopen(order)) return false
  const plan = planTransition({ to: 'reopened', hasLeft }, order)
  return !('problem' in plan) && checkCustomer(tables, order) === null
}

/**
 * Prepares to append `entry` to an order: first updates the offsets and prices of its related orders. Returns
 * the order `before` and `after` the entry. The caller stores `after`.
 */
function prepareEntry(
  tables: OrderRows,
  id: OrderId,
  entry: HistoryEntry,
  repriced: readonly OrderRecord[],
  position: EntryPosition,
) {
  const append = (): OrderRecord => {
    const order = withRepricing(tables.orders.read(id), repriced, position.atMs)
    return withHistory(order, [...order.history, entry])
  }
  const before = tables.orders.read(id)
  settleAhead(tables, [append()], repriced, position)
  return { before, after: append() }
}

/**
 * Reopens a canceled order because its parcel has left. Recording such a parcel must never be refused, so a
 * related order whose invoice can't be reissued keeps its price.
 */
function reopenToShip(tables: OrderRows, reopened: OrderRecord, position: EntryPosition): OrderRecord {
  const repriced = repriceRestored(tables.orders.read, [reopened]).filter(
    (order) => order.id === reopened.id || findReissueProblem(tables, order) === null,
  )
  const { before, after } = prepareEntry(tables, reopened.id, reopened.history.at(-1)!, repriced, position)
  const { isDeleted: _isDeleted, ...listed } = after
  return recordChange(tables, before, reopen(tables, before, listed), position)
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
  const { to, reference, restock } = change
  // The entry's status is normally the requested target, `to`. Where the two differ, the plan has the status.
  const status = plan.status ?? (to as HistoryEntry['status'])
  const entry = {
    ...createEntry(status, change, position.atMs),
    ...omitUndefined({ reference, restock }),
    ...plan,
  }
  let { before, after } =
    to === 'reopened' || plan.voids !== undefined
      ? prepareEntry(tables, order.id, entry, repriced, position)
      : { before: order, after: withHistory(order, [...order.history, entry]) }
  // Tracking is personal data, so don't store it if the customer was erased. A canceled or refunded order
  // without a contact counts as erased too.
  const isGone = isErased(tables, before.user) || (!isSale(before.status) && before.contact === undefined)
  if (to === 'shipped' && !isGone) {
    after = withTracking(after, entry, change.shipment)
    tables.orders.setTracking(after)
  }
  if (to === 'reopened') after = restartDeadline(tables, reopen(tables, before, after), position.atMs)
  if (voidsCredit(before, plan)) after = restoreCredited(tables, before, after, position)
  if (to === 'payment-voided')
    after = reissueIfPaid(tables, restartDeadline(tables, after, position.atMs), position)
  return storeChange(tables, before, after, position)
}

/** Applies a transition to an order. Idempotent per target and `reference`. */
export function applyTransition(tables: OrderRows, change: TransitionBody, position: EntryPosition): Changed {
  const { order: id, to, user, revision } = change
  const before = tables.orders.get(id)
  if (user !== undefined && to !== 'cancelled') return failed('forbidden', 'a shopper may only cancel')
  if (before === null && user !== undefined) return cancelBeforePlacement(tables, id, user, position)
  if (before === null || (user !== undefined && findAccess(tables, before, user) === null))
    return failed('not-found', 'no such order')
  const repeat = findRepeat(change, before)
  if (repeat !== null) return repeat
  if (user !== undefined && isInReview(before)) return reject({ problem: inReviewProblem }, before)
  if (revision !== undefined && revision !== before.history.length)
    return failed('precondition-failed', 'the order has changed since', { status: before.status })
  const reopened = reopensToShip(tables, change, before)
    ? withHistory(before, [...before.history, createEntry('reopened', change, position.atMs)])
    : null
  const plan = planTransition(change, reopened ?? before)
  if ('problem' in plan) return reject(plan, before)
  if (plan.returned && !tables.supports({ level: 2 }))
    return reject({ problem: unsupported({ kind: to }).message }, before)
  if (user !== undefined && needsConsentToCancel(before))
    return requestCancellation(tables, before, position.index)
  const restoring = checkHeld(tables, before, change, plan) ?? planRestoring(tables, before, change, plan)
  if ('problem' in restoring) return reject(restoring, before)
  const { repriced, follows } = restoring
  const current = reopened === null ? before : reopenToShip(tables, reopened, position)
  const stored = commitTransition(tables, current, change, plan, repriced, position)
  if (follows !== undefined) {
    const voiding = { order: follows.order.id, to: 'voided', by: change.by } as const
    commitTransition(tables, follows.order, voiding, follows.plan, repriced, position)
  }
  // Update the offsets only after both transitions are stored. In between, the money freed by an undone
  // exchange would briefly count as payment for another exchange.
  settleExchanges(tables, stored, position)
  const { exchange } = before.history[plan.voids ?? -1] ?? {}
  if (exchange !== undefined) billExchange(tables, exchange.order, position)
  return toOutcome(tables.orders.read(id), stored)
}

/** Cancels an order whose payment deadline has passed. Returns whether it did. */
export function applyExpiry(tables: OrderRows, id: OrderId, position: EntryPosition): ApplyOutcome<boolean> {
  const before = tables.orders.get(id)
  if (before === null || !tables.deadlines.isDue(id, getTrustedMs(tables))) return succeeded(false)
  const entry = { status: 'cancelled', at: formatInstant(position.atMs), by: 'system' } as const
  const { effect } = appendEntry(tables, before, entry, position)
  return succeeded(true, effect)
}
