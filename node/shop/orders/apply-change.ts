/** Applies the commands that change a placed order. */

import { contactSchema } from '../../../crdt/order-details.ts'
import type { EntryPosition } from '../../core/log/commands.ts'
import { formatInstant, type ApplyOutcome } from '../../core/log/outcome.ts'
import { failed, succeeded } from '../../core/module.ts'
import { omitUndefined } from '../../util/id-schemas.ts'
import { normalizeEmail, type LogIndex, type OrderId, type UserId } from '../../util/ids.ts'
import { insert, isErased, orderChanged } from './apply.ts'
import { issueDocuments } from './invoicing.ts'
import { countRestocked, findImpliedStatus, isAborted, isSale } from './ledger.ts'
import type { CorrectionBody, TransitionBody } from './order-change.ts'
import { isClosed, omitPersonalData, type HistoryEntry, type OrderRecord } from './order.ts'
import type { OrderRows } from './orders-table.ts'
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
    if (units > earlier[line]!) tables.stock.add(after.lines[line]!.variant, units - earlier[line]!, index)
  const code = after.quote?.discountCode ?? null
  if (code !== null && isAborted(before.status, after.status)) tables.discounts.release(code, after.id)
  if (before.status === 'placed' && after.status !== 'placed') {
    tables.unpaid.delete(after.id)
    if (code !== null) tables.discounts.confirm(after.id)
  }
  if (after.status !== 'placed' || after.payment !== undefined) tables.deadlines.delete(after.id)
}

/** Stores a changed order with all that follows from the change, and completes a pending erasure if it closes the order. */
function update(
  tables: OrderRows,
  before: OrderRecord,
  after: OrderRecord,
  { index, atMs }: EntryPosition,
): Changed {
  tables.orders.update(after, index)
  const implied = after.status === before.status ? null : findImpliedStatus(after)
  if (implied !== null) tables.orders.appendEvent(after, implied)
  release(tables, before, after, index)
  const isBillable = after.status !== before.status && (after.status === 'paid' || after.status === 'shipped')
  issueDocuments(
    tables,
    after,
    isBillable ? tables.pricing.settings().value.seller : null,
    formatInstant(atMs),
  )
  if (after.erasure === undefined || !isClosed(after)) return toOutcome(after, after)
  tables.orders.erasePersonalData(after.id)
  tables.invoices.eraseBuyers(after.id)
  tables.erasures.append({ index, guests: [], orders: [] })
  return toOutcome(after, omitPersonalData(after))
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

function isOwner(tables: OrderRows, { user }: OrderRecord, requester: UserId | undefined): boolean {
  return requester !== undefined && [user, tables.addresses.findOwner(user)].includes(requester)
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
  const target = entry.status === 'refund-requested' && entry.by === 'admin' ? 'refunded' : entry.status
  return target === to && reference !== undefined && entry.reference === reference
}

/** Applies a transition to an order. Idempotent per target and `reference`. */
export function applyTransition(tables: OrderRows, change: TransitionBody, position: EntryPosition): Changed {
  const { order: id, to, user, reference, revision, restock } = change
  const before = tables.orders.get(id)
  if (user !== undefined && to !== 'cancelled') return failed('forbidden', 'a shopper may only cancel')
  if (before === null && user !== undefined) return cancelBeforePlacement(tables, id, user, position)
  if (before === null || (user !== undefined && !isOwner(tables, before, user)))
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
  if (revision !== undefined && revision !== history.length)
    return failed('precondition-failed', 'the order has changed since', { status })
  const plan = planTransition(change, before)
  if ('problem' in plan) return reject(plan, before)
  const entry = {
    ...createEntry(to, change, position.atMs),
    ...omitUndefined({ reference, restock }),
    ...plan,
  }
  const after = withHistory(withShipment(tables, before, change), [...history, entry])
  if (to === 'shipped') tables.orders.setShipment(after)
  return update(tables, before, after, position)
}

/** Replaces an order's contact, unless it is the same. An order that was priced by destination keeps its quote and country. */
export function applyCorrection(
  tables: OrderRows,
  correction: CorrectionBody,
  position: EntryPosition,
): Changed {
  const { contact, revision } = correction
  const before = tables.orders.get(correction.order)
  if (before === null) return failed('not-found', 'no such order')
  const { status, history, quote } = before
  const fields = contactSchema.keyof().options
  if (before.contact !== undefined && fields.every((field) => before.contact?.[field] === contact[field]))
    return toOutcome(before, null)
  if (revision !== undefined && revision !== history.length)
    return failed('precondition-failed', 'the order has changed since', { status })
  if (!isSale(status)) return reject({ problem: `an order that is ${status} can't be corrected` }, before)
  if (before.contact === undefined) return reject({ problem: 'the order has no contact to correct' }, before)
  if (history.length >= changesMax)
    return reject({ problem: `an order has at most ${changesMax} changes` }, before)
  if (quote !== undefined && contact.country !== (before.contact.country ?? contact.country))
    return reject(
      {
        problem: 'shipping and tax depend on the country; cancel the order, and place a new one',
        path: 'country',
      },
      before,
    )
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
  if (before === null || !tables.deadlines.isDue(id, tables.clusterTimeMs())) return succeeded(false)
  const entry = { status: 'cancelled', at: formatInstant(position.atMs), by: 'system' } as const
  const { effect } = appendEntry(tables, before, entry, position)
  return succeeded(true, effect)
}

/** Issues an order's invoice unless it has one. `shopName` stands in for a missing seller. Returns all document numbers. */
export function applyInvoice(
  tables: OrderRows,
  id: OrderId,
  shopName: string,
  atMs: number,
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
  return succeeded(issueDocuments(tables, order, seller, formatInstant(atMs)))
}

/** Sets the order's shipment if the transition is `shipped`. No shipment is stored for an erased account. */
function withShipment(
  tables: OrderRows,
  before: OrderRecord,
  { to, shipment = {} }: TransitionBody,
): OrderRecord {
  if (to !== 'shipped') return before
  const { shipment: _before, ...rest } = before
  return isErased(tables, before.user) || Object.keys(shipment).length === 0 ? rest : { ...rest, shipment }
}
