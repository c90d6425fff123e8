/** Applies the commands that change a placed order. */

import { isSameContact, type Contact } from '../../../crdt/order-details.ts'
import { getTrustedMs } from '../../core/log/calendar.ts'
import type { EntryPosition } from '../../core/log/commands.ts'
import { formatInstant, type ApplyOutcome } from '../../core/log/outcome.ts'
import { failed, succeeded } from '../../core/module.ts'
import { normalizeEmail } from '../../util/email.ts'
import { omitUndefined } from '../../util/id-schemas.ts'
import type { LogIndex, OrderId, UserId } from '../../util/ids.ts'
import { insert, isErased, orderChanged } from './apply.ts'
import { isDelivered, isReadyToComplete } from './fulfillment.ts'
import { isInReview, withHold } from './holds.ts'
import { issueDocuments, listDocuments, listDueDocuments } from './invoicing.ts'
import {
  countRestocked,
  findImpliedStatus,
  getExpectedLedger,
  isAborted,
  isOpenStatus,
  isPaidOrShipped,
  isSale,
  sumTransferred,
} from './ledger.ts'
import type { CorrectionBody, TransitionBody } from './order-change.ts'
import { omitPersonalData, type HistoryEntry, type Hold, type OrderRecord } from './order.ts'
import type { OrderRows } from './orders-table.ts'
import { findAccess } from './owner.ts'
import { completeErasure } from './pending-erasure.ts'
import { checkReopening, reopen } from './reopening.ts'
import { isShipmentUnchanged, withTracking } from './shipment-rules.ts'
import { hasShipment, isShipment } from './shipments.ts'
import {
  changesMax,
  getOrderAtRevision,
  isRetryOf,
  planTransition,
  toErrorData,
  withHistory,
  type Rejection,
} from './state-machine.ts'

type Changed = ApplyOutcome<OrderRecord>

/** Why a shopper can't cancel an order in review. */
export const inReviewProblem = 'the shop is checking whether this order has shipped; contact it to cancel'

/** Returns the order, without personal data, as a command's result. */
function toOutcome(order: OrderRecord, changed: OrderRecord | null): Changed {
  return succeeded(omitPersonalData(order), changed === null ? undefined : orderChanged(changed))
}

function reject(rejection: Rejection, { status }: OrderRecord): Changed {
  return failed('conflict', rejection.problem, toErrorData(rejection, status))
}

/** Gives back the stock and the code that a change releases, and ends what applies only to an unpaid order. */
function release(tables: OrderRows, before: OrderRecord, after: OrderRecord, index: LogIndex): void {
  const earlier = countRestocked(before)
  for (const [line, units] of countRestocked(after).entries())
    if (units !== earlier[line]) tables.stock.add(after.lines[line]!.variant, units - earlier[line]!, index)
  const code = after.quote?.discountCode ?? null
  if (code !== null && isAborted(before.status, after.status) && !hasShipment(after))
    tables.discounts.release(code, after.id)
  const isShipping = isShipment(after.history.at(-1)!)
  // A reopened order can go from canceled to paid.
  if (isShipping || (before.status !== after.status && after.status !== 'placed')) {
    tables.unpaid.delete(after.id)
    if (code !== null) tables.discounts.confirm(after.id)
  }
  if (isShipping || after.status !== 'placed' || after.payment !== undefined)
    tables.deadlines.delete(after.id)
}

/** Appends the events of an order's latest history entry. `before` is the status until then. */
export function publishEntry(tables: OrderRows, before: OrderRecord['status'], order: OrderRecord): void {
  tables.orders.appendEvent(order, order.history.at(-1)!.status)
  const implied = order.status === before ? null : findImpliedStatus(order)
  if (implied !== null) tables.orders.appendEvent(order, implied)
}

/** Adds a hold to an order or ends it, unless it is that way already. */
export function setHold(tables: OrderRows, id: OrderId, hold: Hold, isHeld: boolean, index: LogIndex): void {
  const before = tables.orders.get(id)!
  const after = withHold(before, hold, isHeld)
  if (after !== before) tables.orders.update(after, index, isHeld ? 'held' : 'released')
}

/** Stores a changed order with its events, its stock and its documents, and returns it. It appends no further entry. */
export function recordChange(
  tables: OrderRows,
  before: OrderRecord,
  changed: OrderRecord,
  { index, atMs }: EntryPosition,
): OrderRecord {
  const { status, withheldDocuments: withheld = [] } = changed
  const { seller } = tables.pricing.settings().value
  const isBillable =
    isShipment(changed.history.at(-1)!) ||
    (status !== before.status && (status === 'paid' || (status === 'shipped' && isPaidOrShipped(changed))))
  const due = listDueDocuments(tables, changed, isBillable && seller !== null)
  // A credit note needs the number of its invoice.
  const isWithheld = due.length > 0 && (isInReview(changed) || withheld.includes(0))
  const after = isWithheld ? { ...changed, withheldDocuments: [...withheld, ...due] } : changed
  tables.orders.rewrite(after, index)
  publishEntry(tables, before.status, after)
  release(tables, before, after, index)
  if (!isWithheld) issueDocuments(tables, after, due, seller, formatInstant(atMs))
  return after
}

/** Stores a changed order with all that follows from the change, and completes a pending erasure if it closes the order. */
export function update(
  tables: OrderRows,
  before: OrderRecord,
  changed: OrderRecord,
  position: EntryPosition,
): Changed {
  const after = recordChange(tables, before, changed, position)
  const kept = completeErasure(tables, after, position.index)
  const settled = returnTransfer(tables, kept, position) ?? completeIfReady(tables, kept, position)
  return toOutcome(settled ?? after, kept)
}

/**
 * Moves what the shop owes for an exchange back to the order that paid for it, where it can be refunded the way it came.
 * Returns the exchange then, and otherwise null.
 */
function returnTransfer(tables: OrderRows, order: OrderRecord, position: EntryPosition): OrderRecord | null {
  const { id, number, exchangeFor } = order
  if (exchangeFor === undefined) return null
  const amount = Math.min(-getExpectedLedger(order).balance, sumTransferred(order))
  if (amount <= 0) return null
  const entry = { at: formatInstant(position.atMs), by: 'system', amount } as const
  appendEntry(tables, order, { ...entry, status: 'refunded', exchange: exchangeFor }, position)
  const exchange = { order: id, number: number! }
  appendEntry(tables, tables.orders.get(exchangeFor.order)!, { ...entry, status: 'paid', exchange }, position)
  return tables.orders.get(id)
}

/** Records an order as `shipped` if it needs no further parcel, which closes it. Returns it then, and otherwise null. */
export function completeIfReady(
  tables: OrderRows,
  order: OrderRecord,
  position: EntryPosition,
): OrderRecord | null {
  if (!isReadyToComplete(order)) return null
  const entry = { status: 'shipped', at: formatInstant(position.atMs), by: 'system' } as const
  const completed = withHistory(order, [...order.history, entry])
  update(tables, order, completed, position)
  return completed
}

/** Appends an entry that the caller has planned to an order's history, and stores all that follows from it. */
export function appendEntry(
  tables: OrderRows,
  order: OrderRecord,
  entry: HistoryEntry,
  position: EntryPosition,
): Changed {
  return update(tables, order, withHistory(order, [...order.history, entry]), position)
}

/** Records a cancellation that arrived before its order, so that a later `order.place` of that id is a duplicate. */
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

function createEntry(
  status: HistoryEntry['status'],
  { user, by }: Pick<TransitionBody, 'user' | 'by'>,
  atMs: number,
) {
  const actor = user === undefined ? 'admin' : 'user'
  return { status, at: formatInstant(atMs), by: actor, ...omitUndefined({ name: by }) } as const
}

/** Returns whether an entry has a change's target and reference. Another attempt of a refund may have requested it at Stripe. */
function hasSameReference(entry: HistoryEntry, { to, reference }: TransitionBody): boolean {
  const isShipping = entry.status === 'partially-shipped' || entry.status === 'changed'
  const isRefund = entry.status === 'refund-requested' && entry.by === 'admin'
  const target = isShipping ? 'shipped' : isRefund ? 'refunded' : entry.status
  return target === to && reference !== undefined && entry.reference === reference
}

/** Applies a transition to an order. Idempotent per target and `reference`. */
export function applyTransition(tables: OrderRows, change: TransitionBody, position: EntryPosition): Changed {
  const { order: id, to, user, reference, revision, restock } = change
  const before = tables.orders.get(id)
  if (user !== undefined && to !== 'cancelled') return failed('forbidden', 'a shopper may only cancel')
  if (before === null && user !== undefined) return cancelBeforePlacement(tables, id, user, position)
  if (before === null || (user !== undefined && findAccess(tables, before, user) === null))
    return failed('not-found', 'no such order')
  const { history, status } = before
  const known = history.findIndex((entry) => hasSameReference(entry, change))
  if (known >= 0 && !isRetryOf(change, before, known))
    return reject(
      { problem: 'this reference is already recorded with another amount or other items', path: 'reference' },
      before,
    )
  if (known >= 0) return toOutcome(getOrderAtRevision(before, known + 1), null)
  if (user !== undefined && status === 'cancelled') return toOutcome(before, null)
  if (isShipmentUnchanged(change, before)) return toOutcome(before, null)
  if (user !== undefined && isInReview(before)) return reject({ problem: inReviewProblem }, before)
  if (to === 'reopened' && isSale(status) && history.some((entry) => entry.status === to))
    return toOutcome(before, null)
  if (revision !== undefined && revision !== history.length)
    return failed('precondition-failed', 'the order has changed since', { status })
  const plan = planTransition(change, before)
  if ('problem' in plan) return reject(plan, before)
  const entry = {
    ...createEntry(to, change, position.atMs),
    ...omitUndefined({ reference, restock }),
    ...plan,
  }
  let after = withHistory(before, [...history, entry])
  // No tracking is stored for an erased account.
  if (to === 'shipped' && !isErased(tables, before.user)) {
    after = withTracking(after, entry, change.shipment)
    tables.orders.setTracking(after)
  }
  if (to !== 'reopened') return update(tables, before, after, position)
  const rejection = checkReopening(tables, before, after)
  if (rejection !== null) return reject(rejection, before)
  return update(tables, before, reopen(tables, after, position.atMs), position)
}

/** Returns why an order that was priced by its destination can't go to another address, or null. */
function checkDestination({ pricing }: OrderRows, order: OrderRecord, contact: Contact): Rejection | null {
  const { quote, lines, contact: before = {} } = order
  const path = (['country', 'region', 'postalCode', 'city'] as const).find(
    (name) => before[name] !== contact[name],
  )
  if (quote === undefined || path === undefined || quote.shippingMethod?.pickup !== undefined) return null
  const advice = 'cancel the order, and place a new one'
  if (path === 'country' && before.country !== undefined)
    return { problem: `shipping and tax depend on the country; ${advice}`, path }
  return pricing.isTaxedAlike(lines, quote, before, contact)
    ? null
    : { problem: `this address has another tax than the order was charged; ${advice}`, path }
}

/** Returns why the shipping method of a parcel that has yet to ship does not fit another address, or null. */
function checkShipping({ pricing }: OrderRows, order: OrderRecord, contact: Contact): Rejection | null {
  const { quote, lines, contact: before = {} } = order
  if (!quote?.shippingMethod || !isOpenStatus(order.status) || !isDelivered(order)) return null
  // The rates may have changed since the order, so the old address is priced again too.
  const [was, price] = [before, contact].map((place) => pricing.findShippingPrice(lines, quote, place))
  if (price === was || price === quote.shippingMethod.price) return null
  const difference = price === null ? 'is not offered' : 'has another price'
  return {
    problem: `the shipping method “${quote.shippingMethod.name}” ${difference} for this address`,
    path: 'ignoreShippingRates',
  }
}

/** Replaces an order's contact, unless it is the same. The order keeps its quote, so the new address must have the same tax. */
export function applyCorrection(
  tables: OrderRows,
  correction: CorrectionBody,
  position: EntryPosition,
): Changed {
  const { contact, revision, ignoreShippingRates = false } = correction
  const before = tables.orders.get(correction.order)
  if (before === null) return failed('not-found', 'no such order')
  const { status, history } = before
  if (before.contact !== undefined && isSameContact(before.contact, contact)) return toOutcome(before, null)
  if (revision !== undefined && revision !== history.length)
    return failed('precondition-failed', 'the order has changed since', { status })
  if (!isSale(status)) return reject({ problem: `an order that is ${status} can't be corrected` }, before)
  if (before.contact === undefined) return reject({ problem: 'the order has no contact to correct' }, before)
  if (history.length >= changesMax)
    return reject({ problem: `an order has at most ${changesMax} changes` }, before)
  const rejection =
    checkDestination(tables, before, contact) ??
    (ignoreShippingRates ? null : checkShipping(tables, before, contact))
  if (rejection !== null) return reject(rejection, before)
  const isSameEmail = normalizeEmail(contact.email ?? '') === normalizeEmail(before.contact.email ?? '')
  const emailChange = isSameEmail ? {} : { emailChangeIndex: position.index }
  const after = withHistory({ ...before, contact, ...emailChange }, [
    ...history,
    createEntry('changed', correction, position.atMs),
  ])
  tables.orders.setContact(after)
  return update(tables, before, after, position)
}

/** Cancels an order whose payment deadline has passed. Returns whether it did. */
export function applyExpiry(tables: OrderRows, id: OrderId, position: EntryPosition): ApplyOutcome<boolean> {
  const before = tables.orders.get(id)
  if (before === null || !tables.deadlines.isDue(id, getTrustedMs(tables))) return succeeded(false)
  const entry = { status: 'cancelled', at: formatInstant(position.atMs), by: 'system' } as const
  const { effect } = appendEntry(tables, before, entry, position)
  return succeeded(true, effect)
}

/** Issues an order's invoice unless it has one. `shopName` stands in for a missing seller. Returns the numbers of it and its credit notes. */
export function applyInvoice(
  tables: OrderRows,
  id: OrderId,
  shopName: string,
  { index, atMs }: EntryPosition,
): ApplyOutcome<string[]> {
  const order = tables.orders.get(id)
  if (order === null) return failed('not-found', 'no such order')
  if (order.number === null) return failed('conflict', 'the order was never placed', { status: order.status })
  const seller = tables.pricing.settings().value.seller ?? {
    name: shopName,
    address: '',
    taxId: '',
    note: tables.invoices.letterhead().footer,
  }
  if (listDocuments(tables, order).length === 0) {
    if (tables.calendar().isDoubted)
      return failed('conflict', 'invoices are on hold, because the servers’ clocks have jumped')
    const { withheldDocuments, ...rest } = order
    if (withheldDocuments !== undefined) tables.orders.rewrite(rest, index)
    issueDocuments(tables, rest, listDueDocuments(tables, rest, true), seller, formatInstant(atMs))
    completeErasure(tables, rest, index)
  }
  return succeeded(listDocuments(tables, order))
}

/** Issues the documents that were held while the calendar was doubted. Returns false if they are not held, or must still wait. */
export function applyHeldInvoice(
  tables: OrderRows,
  id: OrderId,
  { index, atMs }: EntryPosition,
): ApplyOutcome<boolean> {
  if (tables.calendar().isDoubted || !tables.invoices.release(id)) return succeeded(false)
  const order = tables.orders.get(id)!
  const { seller } = tables.pricing.settings().value
  issueDocuments(tables, order, listDueDocuments(tables, order, true), seller, formatInstant(atMs))
  completeErasure(tables, order, index)
  return succeeded(true)
}
