/** The state machine of orders. It is deterministic, and each order id gets one final result: placed or refused. */

import type { OrderIntent } from '../../../crdt/cart.ts'
import type { EntryPosition } from '../../core/log/commands.ts'
import { formatInstant, type ApplyOutcome } from '../../core/log/outcome.ts'
import { effect, failed, succeeded } from '../../core/module.ts'
import { RunningDigest } from '../../util/digest.ts'
import { omitUndefined } from '../../util/id-schemas.ts'
import type { LogIndex, OrderId, Tag, UserId, VariantId } from '../../util/ids.ts'
import { fullTitle } from '../catalog/product.ts'
import { inferSku, toVariantReference, type VariantReference } from '../catalog/variant.ts'
import { orderText } from './digest.ts'
import {
  isClosed,
  pickPersonalData,
  omitPersonalData,
  type ChangeBody,
  type OrderRecord,
  type ShipBody,
  type StatusBody,
} from './order.ts'
import type { OrderRows } from './orders-table.ts'
import { checkTransition, computeStatus } from './state-machine.ts'

/** Reports the order that a command created or changed. */
export const orderChanged = effect<OrderRecord>()

/** An order without personal data, with the tags of the cart entries that it bought. */
type PlaceResult = OrderRecord & { readonly tags: readonly Tag[] }
type Created = ApplyOutcome<PlaceResult>
type Changed = ApplyOutcome<OrderRecord>
type PriceChange = NonNullable<OrderRecord['changes']>[number]
type Refusal = Required<Pick<OrderRecord, 'reason'>> & Pick<OrderRecord, 'changes' | 'soldTo' | 'soldTags'>

/** Returns the order, without personal data, as a command's result. */
function toOutcome(order: OrderRecord, changed: OrderRecord | null): Changed {
  return succeeded(omitPersonalData(order), changed === null ? undefined : orderChanged(changed))
}

/** Refuses an intent with cart entries that another order has bought. */
function checkAlreadySold(tables: OrderRows, intent: OrderIntent): Refusal | null {
  const sold = new Map<string, OrderId>()
  for (const tag of intent.tags) {
    const order = tables.orders.soldTo(tag)
    if (order !== null) sold.set(tag, order)
  }
  const soldTo = sold.values().next().value
  if (soldTo === undefined) return null
  return { reason: 'already-sold', soldTo, soldTags: Object.fromEntries(sold) }
}

/** Returns the fields that name a variant in an order, with the SKU that it has at this point of the log. */
function toReference(tables: OrderRows, id: VariantId): VariantReference {
  return toVariantReference(tables.variants.get(id) ?? { id, sku: inferSku(id) })
}

/** Refuses an intent with lines that are no longer for sale or whose price has changed. */
function checkPrices(tables: OrderRows, intent: OrderIntent): Refusal | null {
  const sameCurrency = tables.currency.code() === intent.currency
  const changes: PriceChange[] = []
  for (const line of intent.lines) {
    const info = tables.variants.get(line.sku)
    const price = info?.status === 'active' ? info.price : null
    if (price !== line.unitPrice || !sameCurrency)
      changes.push({ ...toReference(tables, line.sku), old: line.unitPrice, new: price })
  }
  if (changes.length === 0) return null
  const gone = changes.some((change) => change.new === null)
  return { reason: gone ? 'not-for-sale' : 'price-changed', changes }
}

function computeTotal(intent: OrderIntent): number {
  return intent.lines.reduce((total, line) => total + line.quantity * line.unitPrice, 0)
}

/** Returns why the intent must be refused, or null if it can be placed. */
function findRefusal(tables: OrderRows, intent: OrderIntent): Refusal | null {
  if (intent.verdict !== 'agreed') return { reason: intent.verdict }
  if (intent.lines.length === 0 || intent.tags.length === 0) return { reason: 'empty-cart' }
  const refusal = checkAlreadySold(tables, intent) ?? checkPrices(tables, intent)
  if (refusal !== null) return refusal
  // Defensive: checkout never creates an intent whose total is not an exact integer.
  return Number.isSafeInteger(computeTotal(intent)) ? null : { reason: 'cart-changed' }
}

function updateDigest(tables: OrderRows, before: OrderRecord | null, after: OrderRecord): void {
  const own = tables.orders.state()
  const digest = new RunningDigest(own.digest)
  if (before !== null) digest.remove(orderText(before))
  digest.add(orderText(after))
  tables.orders.setState({ count: own.count + (before === null ? 1 : 0), digest: digest.toDigest() })
}

/** Stores a new order. The result is the order, without personal data, and the tags that it bought. */
function insert(tables: OrderRows, order: OrderRecord, index: LogIndex, tags: readonly Tag[]): Created {
  tables.orders.insert(order, index, tags)
  updateDigest(tables, null, order)
  return succeeded({ ...omitPersonalData(order), tags }, orderChanged(order))
}

/** Adds an intent's personal data to a new order. An erased account's data is kept only while the order is open. */
function withPersonal(
  tables: OrderRows,
  order: OrderRecord,
  intent: OrderIntent,
  index: LogIndex,
): OrderRecord {
  const personal = pickPersonalData(intent)
  if (!isErased(tables, intent.user)) return { ...order, ...personal }
  const isDeferred = tables.erasures.keepsOpenOrders(tables.addresses.findOwner(intent.user))
  if (!isDeferred || Object.keys(personal).length === 0) return order
  // The Raft log entry of this order contains the erased user's data. Recording an erasure makes the voters compact it
  // away.
  tables.erasures.append({ index, guests: [], orders: [] })
  return isClosed(order) ? order : { ...order, ...personal, erasure: 'pending' }
}

/** Stores a changed order, and completes a pending erasure if the change closes it. */
function update(tables: OrderRows, before: OrderRecord, after: OrderRecord, index: LogIndex): Changed {
  tables.orders.update(after, index)
  updateDigest(tables, before, after)
  if (after.erasure === undefined || !isClosed(after)) return toOutcome(after, after)
  tables.orders.erasePersonalData(after.id)
  tables.erasures.append({ index, guests: [], orders: [] })
  return toOutcome(after, omitPersonalData(after))
}

function lineTitle(tables: OrderRows, line: OrderIntent['lines'][number]): string {
  const info = tables.variants.get(line.sku)
  return info === null ? (line.title ?? line.sku) : fullTitle(info)
}

/** Returns whether the user's account was erased. A guest counts as the account that they later logged in to. */
function isErased(tables: OrderRows, user: UserId): boolean {
  return tables.accounts.isErased(tables.addresses.findOwner(user))
}

/** Returns the fields that a placed and a refused order take from their intent. */
function baseRecord(tables: OrderRows, intent: OrderIntent) {
  return {
    id: intent.id,
    user: intent.user,
    bodyHash: intent.bodyHash,
    currency: intent.currency,
    lines: intent.lines.map((line) => ({
      ...toReference(tables, line.sku),
      title: lineTitle(tables, line),
      quantity: line.quantity,
      unitPrice: line.unitPrice,
    })),
    catalogVersion: tables.versions.current().version,
    createdAt: formatInstant(intent.createdAtMs),
  }
}

/** Rebuilds the original result of `order.place`, ignoring later changes. Returns null for an unknown order. */
export function findPlaceResult(tables: OrderRows, id: OrderId): PlaceResult | null {
  const order = tables.orders.get(id)
  if (order === null) return null
  const statuses = order.history.findIndex(({ status }) => status !== 'pending') + 1
  return { ...getOrderAtRevision(order, statuses), tags: tables.orders.getSoldTags(id) }
}

/** Returns the order as of its first `statuses` history entries, without personal data. */
export function getOrderAtRevision(order: OrderRecord, statuses: number): OrderRecord {
  const history = order.history.slice(0, statuses)
  const { payment: _payment, ...core } = omitPersonalData(order)
  return { ...core, history, ...computeStatus(history) }
}

function toRefusedOrder(tables: OrderRows, intent: OrderIntent, refusal: Refusal, atMs: number): OrderRecord {
  const base = baseRecord(tables, intent)
  const total = computeTotal(intent)
  return {
    ...base,
    number: null,
    status: 'refused',
    total: Number.isSafeInteger(total) ? total : 0,
    ...refusal,
    history: [
      { status: 'pending', at: base.createdAt, by: 'user' },
      { status: 'refused', at: formatInstant(atMs), by: 'system' },
    ],
  }
}

/**
 * Applies `order.refuse`. If `evidence` (an excerpt of the order intent) has a sold cart entry or a line that is
 * unavailable or repriced, stores the order as refused, without lines. Otherwise changes nothing and returns a null result.
 */
export function applyOrderRefuse(
  tables: OrderRows,
  evidence: OrderIntent,
  { atMs, index }: EntryPosition,
): ApplyOutcome<PlaceResult | null> {
  const refusal = checkAlreadySold(tables, evidence) ?? checkPrices(tables, evidence)
  if (refusal === null) return succeeded(null)
  return insert(tables, toRefusedOrder(tables, { ...evidence, lines: [] }, refusal, atMs), index, [])
}

/** Places or refuses a new order. Placing assigns the order number and marks its cart entries as sold. */
export function applyOrderPlace(tables: OrderRows, intent: OrderIntent, position: EntryPosition): Created {
  const { atMs, index } = position
  const refusal = findRefusal(tables, intent)
  if (refusal !== null) {
    const order = toRefusedOrder(tables, intent, refusal, atMs)
    return insert(tables, withPersonal(tables, order, intent, index), index, [])
  }
  const at = formatInstant(atMs)
  const base = baseRecord(tables, intent)
  const pending = { status: 'pending', at: base.createdAt, by: 'user' } as const
  const order: OrderRecord = {
    ...base,
    number: tables.orders.nextNumber(),
    status: 'placed',
    total: computeTotal(intent),
    placedAt: at,
    history: [pending, { status: 'placed', at, by: 'system' }],
  }
  const tags = [...new Set(intent.tags)]
  for (const tag of tags) tables.orders.insertSold(tag, index)
  return insert(tables, withPersonal(tables, order, intent, index), index, tags)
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

/** Legacy command of release 0.3: ships (staff only) or cancels a placed order. Other transitions are a `conflict`. */
export function applyOrderStatus(tables: OrderRows, change: StatusBody, position: EntryPosition): Changed {
  const before = tables.orders.get(change.order)
  const { user } = change
  if (before === null) {
    const isEarlyCancel = change.by === 'user' && user !== undefined && change.status === 'cancelled'
    if (!isEarlyCancel) return failed('not-found', 'no such order')
    return cancelBeforePlacement(tables, change.order, user, position)
  }
  if (change.by === 'user') {
    if (!isOwner(tables, before, user)) return failed('not-found', 'no such order')
    if (change.status !== 'cancelled') return failed('forbidden', 'only an administrator ships orders')
    if (before.status === 'cancelled') return toOutcome(before, null)
  }
  if (before.status !== 'placed')
    return failed('conflict', `an order that is ${before.status} can't become ${change.status}`, {
      status: before.status,
    })
  const entry = { status: change.status, at: formatInstant(position.atMs), by: change.by }
  const after: OrderRecord = { ...before, status: change.status, history: [...before.history, entry] }
  return update(tables, before, after, position.index)
}

/**
 * Legacy command of release 0.3: ships a placed order, or replaces the shipment of a shipped one. The order's status must
 * equal `seen`, the status that the caller last read, so that no shipment is overwritten by accident.
 */
export function applyOrderShip(tables: OrderRows, change: ShipBody, position: EntryPosition): Changed {
  const { seen, shipment } = change
  const before = tables.orders.get(change.order)
  if (before === null) return failed('not-found', 'no such order')
  if (before.status !== seen)
    return failed('conflict', `the order is ${before.status}, not ${seen}`, { status: before.status })
  const entry = { status: 'shipped', at: formatInstant(position.atMs), by: 'admin' } as const
  const history = seen === 'shipped' ? before.history : [...before.history, entry]
  const sent = withShipment(tables, before, { to: 'shipped', shipment })
  const after: OrderRecord = { ...sent, status: 'shipped', history }
  tables.orders.setShipment(after)
  return update(tables, before, after, position.index)
}

/** Applies a transition (paid, shipped, cancelled, refunded) to an order. Idempotent per target status and `reference`. */
export function applyOrderChange(tables: OrderRows, change: ChangeBody, position: EntryPosition): Changed {
  const { order: id, to, user, reference, revision } = change
  const before = tables.orders.get(id)
  if (user !== undefined && to !== 'cancelled') return failed('forbidden', 'a shopper may only cancel')
  if (before === null && user !== undefined) return cancelBeforePlacement(tables, id, user, position)
  if (before === null || (user !== undefined && !isOwner(tables, before, user)))
    return failed('not-found', 'no such order')
  const { history, status } = before
  const known = history.findIndex(
    (entry) => entry.status === to && reference !== undefined && entry.reference === reference,
  )
  if (known >= 0) return toOutcome(getOrderAtRevision(before, known + 1), null)
  if (user !== undefined && status === 'cancelled') return toOutcome(before, null)
  if (revision !== undefined && revision !== history.length)
    return failed('precondition-failed', 'the order has changed since', { status })
  const problem = checkTransition(change, before)
  if (problem !== null) return failed('conflict', problem, { status })
  const entry = {
    status: to,
    at: formatInstant(position.atMs),
    by: user === undefined ? 'admin' : 'user',
    ...omitUndefined({ name: change.by, reference }),
  } as const
  const newHistory = [...history, entry]
  const after = { ...withShipment(tables, before, change), ...computeStatus(newHistory), history: newHistory }
  if (to === 'shipped') tables.orders.setShipment(after)
  return update(tables, before, after, position.index)
}

/** Sets the order's shipment if the transition is `shipped`. No shipment is stored for an erased account. */
function withShipment(
  tables: OrderRows,
  before: OrderRecord,
  { to, shipment = {} }: Pick<ChangeBody, 'to' | 'shipment'>,
): OrderRecord {
  if (to !== 'shipped') return before
  const { shipment: _before, ...rest } = before
  return isErased(tables, before.user) || Object.keys(shipment).length === 0 ? rest : { ...rest, shipment }
}
