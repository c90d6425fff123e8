/** Decides each order once, for ever: every voter runs this with one result. A refusal is a decision too. */
import { isClosed, personalOf, withoutPersonal } from './order.ts'
import { withoutAbsent } from '../kit/id-schemas.ts'
import { fullTitle } from '../catalog/product.ts'
import { RunningDigest } from '../kit/digest.ts'
import type { LogIndex, OrderId, Tag, UserId } from '../kit/ids.ts'
import type { Commands } from '../log/commands.ts'
import { done, instantText, refused } from '../log/outcome.ts'
import type { ApplyOutcome } from '../log/outcome.ts'
import { orderText } from './digest.ts'
import { obstacleTo, standingAfter } from './standing-rules.ts'
import type { OrderRecord, RefusalReason } from './order.ts'
import type { OrderIntent } from '../../crdt/cart.ts'
import type { OrderRows } from './orders-table.ts'

declare module '../log/outcome.ts' {
  interface CommandFacts {
    /** The order that the command decided or changed. */
    readonly decided: OrderRecord
  }
}

type StatusChange = Commands['order.status']
type Shipping = Commands['order.ship']
type Change = Commands['order.change']
type PriceChange = NonNullable<OrderRecord['changes']>[number]
type Refusal = { readonly reason: RefusalReason } & Pick<OrderRecord, 'changes' | 'soldTo' | 'soldTags'>

/** Value of `order.status`: the OrderRecord without contact and note. */
function answer(order: OrderRecord, decided: OrderRecord | null): ApplyOutcome {
  return done(withoutPersonal(order), decided === null ? {} : { decided })
}

/** Refuses entries that another order took: each is sold once. */
function alreadySold(tables: OrderRows, intent: OrderIntent): Refusal | null {
  const sold = new Map<string, OrderId>()
  for (const tag of intent.tags) {
    const order = tables.orders.soldTo(tag)
    if (order !== null) sold.set(tag, order)
  }
  const soldTo = sold.values().next().value
  if (soldTo === undefined) return null
  return { reason: 'already-sold', soldTo, soldTags: Object.fromEntries(sold) }
}

/** Refuses lines that are not for sale now, or have another price than the shopper saw. */
function priceChanges(tables: OrderRows, intent: OrderIntent): Refusal | null {
  const sameCurrency = tables.members.currency() === intent.currency
  const changes: PriceChange[] = []
  for (const line of intent.lines) {
    const sku = tables.products.sku(line.sku)
    const price = sku !== null && sku.status === 'active' ? sku.price : null
    if (price !== line.unitPrice || !sameCurrency)
      changes.push({ sku: line.sku, old: line.unitPrice, new: price })
  }
  if (changes.length === 0) return null
  const gone = changes.some((change) => change.new === null)
  return { reason: gone ? 'not-for-sale' : 'price-changed', changes }
}

function totalOf(intent: OrderIntent): number {
  return intent.lines.reduce((total, line) => total + line.quantity * line.unitPrice, 0)
}

/** Null: the order is placed. */
function refusalOf(tables: OrderRows, intent: OrderIntent): Refusal | null {
  if (intent.verdict !== 'agreed') return { reason: intent.verdict }
  if (intent.lines.length === 0 || intent.tags.length === 0) return { reason: 'empty-cart' }
  const refusal = alreadySold(tables, intent) ?? priceChanges(tables, intent)
  if (refusal !== null) return refusal
  // A sum that is not exact can't be what the shopper agreed to; home never freezes such a cart.
  return Number.isSafeInteger(totalOf(intent)) ? null : { reason: 'cart-changed' }
}

function countInDigest(tables: OrderRows, before: OrderRecord | null, after: OrderRecord): void {
  const own = tables.orders.state()
  const digest = new RunningDigest(own.digest)
  if (before !== null) digest.remove(orderText(before))
  digest.add(orderText(after))
  tables.orders.setState({ count: own.count + (before === null ? 1 : 0), digest: digest.toDigest() })
}

/** The outcome of `order.place`: the order, with the tags that it took. They may be those of another home's intent. */
function insert(tables: OrderRows, order: OrderRecord, index: LogIndex, tags: readonly Tag[]): ApplyOutcome {
  tables.orders.insert(order, index, tags)
  countInDigest(tables, null, order)
  return done({ ...withoutPersonal(order), tags }, { decided: order })
}

/** Adds the intent's personal data to a new order. That of an erased account stays only while the order is open. */
function withPersonal(
  tables: OrderRows,
  order: OrderRecord,
  intent: OrderIntent,
  index: LogIndex,
): OrderRecord {
  const personal = personalOf(intent)
  if (!isErased(tables, intent.user)) return { ...order, ...personal }
  const isKept = tables.erasures.keepsOpenOrders(tables.belongings.ownerOf(intent.user))
  if (!isKept || Object.keys(personal).length === 0) return order
  // This very entry holds the data, so the log has to be compacted past it.
  tables.erasures.append({ index, guests: [], orders: [] })
  return isClosed(order) ? order : { ...order, ...personal, erasure: 'pending' }
}

/** Stores a changed order, and completes a pending erasure if the change closes it. */
function update(tables: OrderRows, before: OrderRecord, after: OrderRecord, index: LogIndex): ApplyOutcome {
  tables.orders.update(after, index)
  countInDigest(tables, before, after)
  if (after.erasure === undefined || !isClosed(after)) return answer(after, after)
  tables.orders.erasePersonalData(after.id)
  tables.erasures.append({ index, guests: [], orders: [] })
  return answer(after, withoutPersonal(after))
}

function lineTitle(tables: OrderRows, line: OrderIntent['lines'][number]): string {
  const info = tables.products.sku(line.sku)
  return info === null ? (line.title ?? line.sku) : fullTitle(info)
}

/** The account of the user, or the one that a guest has become, may have been erased while its order was on the way. */
function isErased(tables: OrderRows, user: UserId): boolean {
  return tables.accounts.isErased(tables.belongings.ownerOf(user))
}

function baseRecord(
  tables: OrderRows,
  intent: OrderIntent,
): Omit<OrderRecord, 'status' | 'number' | 'history' | 'total'> {
  return {
    id: intent.id,
    user: intent.user,
    bodyHash: intent.bodyHash,
    currency: intent.currency,
    lines: intent.lines.map((line) => ({
      sku: line.sku,
      title: lineTitle(tables, line),
      quantity: line.quantity,
      unitPrice: line.unitPrice,
    })),
    catalogVersion: tables.versions.current().version,
    createdAt: instantText(intent.createdAtMs),
  }
}

/** The first answer to `order.place`, whatever became of the order since; null for one that the log has not seen. */
export function placedBefore(tables: OrderRows, id: OrderId): object | null {
  const order = tables.orders.get(id)
  if (order === null) return null
  const statuses = order.history.findIndex(({ status }) => status !== 'pending') + 1
  return { ...asOf(order, statuses), tags: tables.orders.tagsOf(id) }
}

/** The order with its first so many changes of status, without personal data. */
export function asOf(order: OrderRecord, statuses: number): OrderRecord {
  const history = order.history.slice(0, statuses)
  const { payment: _payment, ...core } = withoutPersonal(order)
  return { ...core, history, ...standingAfter(history) }
}

function toRefusedOrder(tables: OrderRows, intent: OrderIntent, refusal: Refusal, atMs: number): OrderRecord {
  const base = baseRecord(tables, intent)
  const total = totalOf(intent)
  return {
    ...base,
    number: null,
    status: 'refused',
    total: Number.isSafeInteger(total) ? total : 0,
    ...refusal,
    history: [
      { status: 'pending', at: base.createdAt, by: 'user' },
      { status: 'refused', at: instantText(atMs), by: 'system' },
    ],
  }
}

/**
 * Refuses an order that has no decision yet, if the evidence names a sold cart entry or a wrong price, and stores it without
 * lines. Otherwise it changes nothing, and its value is null. It never places an order.
 */
export function applyOrderRefuse(
  tables: OrderRows,
  evidence: OrderIntent,
  atMs: number,
  index: LogIndex,
): ApplyOutcome {
  const refusal = alreadySold(tables, evidence) ?? priceChanges(tables, evidence)
  if (refusal === null) return done(null)
  return insert(tables, toRefusedOrder(tables, { ...evidence, lines: [] }, refusal, atMs), index, [])
}

/** Places or refuses an order that has no decision yet. */
export function applyOrderPlace(
  tables: OrderRows,
  intent: OrderIntent,
  atMs: number,
  index: LogIndex,
): ApplyOutcome {
  const refusal = refusalOf(tables, intent)
  if (refusal !== null) {
    const order = toRefusedOrder(tables, intent, refusal, atMs)
    return insert(tables, withPersonal(tables, order, intent, index), index, [])
  }
  const at = instantText(atMs)
  const base = baseRecord(tables, intent)
  const pending = { status: 'pending', at: base.createdAt, by: 'user' } as const
  const order: OrderRecord = {
    ...base,
    number: tables.orders.nextNumber(),
    status: 'placed',
    total: totalOf(intent),
    placedAt: at,
    history: [pending, { status: 'placed', at, by: 'system' }],
  }
  const tags = [...new Set(intent.tags)]
  for (const tag of tags) tables.orders.insertSold(tag, index)
  return insert(tables, withPersonal(tables, order, intent, index), index, tags)
}

/** A shopper cancels before the log saw the order: recorded, so that a later `order.place` of the id finds it. */
function cancelUnseen(
  tables: OrderRows,
  { order: id, user }: { readonly order: OrderId; readonly user: UserId },
  atMs: number,
  index: LogIndex,
): ApplyOutcome {
  const at = instantText(atMs)
  const order: OrderRecord = {
    id,
    number: null,
    user,
    status: 'cancelled',
    bodyHash: '',
    currency: tables.members.currency() ?? 'USD',
    lines: [],
    total: 0,
    catalogVersion: tables.versions.current().version,
    createdAt: at,
    history: [{ status: 'cancelled', at, by: 'user' }],
  }
  insert(tables, order, index, [])
  return answer(order, order)
}

function isOwner(tables: OrderRows, { user }: OrderRecord, asking: UserId | undefined): boolean {
  return asking !== undefined && [user, tables.belongings.ownerOf(user)].includes(asking)
}

/** For clusters with programs of 0.3: placed → shipped (administrators) or cancelled; anything else is a conflict. Value: the order without contact and note. */
export function applyOrderStatus(
  tables: OrderRows,
  change: StatusChange,
  atMs: number,
  index: LogIndex,
): ApplyOutcome {
  const before = tables.orders.get(change.order)
  const { user } = change
  if (before === null) {
    const isUnseen = change.by === 'user' && user !== undefined && change.status === 'cancelled'
    if (!isUnseen) return refused('not-found', 'no such order')
    return cancelUnseen(tables, { order: change.order, user }, atMs, index)
  }
  if (change.by === 'user') {
    if (!isOwner(tables, before, user)) return refused('not-found', 'no such order')
    if (change.status !== 'cancelled') return refused('forbidden', 'only an administrator ships orders')
    if (before.status === 'cancelled') return answer(before, null)
  }
  if (before.status !== 'placed')
    return refused('conflict', `an order that is ${before.status} can't become ${change.status}`, {
      status: before.status,
    })
  const entry = { status: change.status, at: instantText(atMs), by: change.by }
  const after: OrderRecord = { ...before, status: change.status, history: [...before.history, entry] }
  return update(tables, before, after, index)
}

/**
 * For clusters with programs of 0.3: a placed order is shipped, or the shipment of a shipped one is changed. Anything else is a
 * conflict, so that nobody replaces a shipment unseen.
 */
export function applyOrderShip(
  tables: OrderRows,
  { order: id, seen, shipment }: Shipping,
  atMs: number,
  index: LogIndex,
): ApplyOutcome {
  const before = tables.orders.get(id)
  if (before === null) return refused('not-found', 'no such order')
  if (before.status !== seen)
    return refused('conflict', `the order is ${before.status}, not ${seen}`, { status: before.status })
  const entry = { status: 'shipped', at: instantText(atMs), by: 'admin' } as const
  const history = seen === 'shipped' ? before.history : [...before.history, entry]
  const sent = withShipment(tables, before, { to: 'shipped', shipment })
  const after: OrderRecord = { ...sent, status: 'shipped', history }
  tables.orders.setShipment(after)
  return update(tables, before, after, index)
}

/** Anything that happens after an order was placed. A repeated change gets the first answer. */
export function applyOrderChange(
  tables: OrderRows,
  change: Change,
  atMs: number,
  index: LogIndex,
): ApplyOutcome {
  const { order: id, to, user, reference, revision } = change
  const before = tables.orders.get(id)
  if (user !== undefined && to !== 'cancelled') return refused('forbidden', 'a shopper may only cancel')
  if (before === null && user !== undefined) return cancelUnseen(tables, { order: id, user }, atMs, index)
  if (before === null || (user !== undefined && !isOwner(tables, before, user)))
    return refused('not-found', 'no such order')
  const { history, status } = before
  const known = history.findIndex(
    (entry) => entry.status === to && reference !== undefined && entry.reference === reference,
  )
  if (known >= 0) return answer(asOf(before, known + 1), null)
  if (user !== undefined && status === 'cancelled') return answer(before, null)
  if (revision !== undefined && revision !== history.length)
    return refused('precondition-failed', 'the order has changed since', { status })
  const obstacle = obstacleTo(change, before)
  if (obstacle !== null) return refused('conflict', obstacle, { status })
  const entry = {
    status: to,
    at: instantText(atMs),
    by: user === undefined ? 'admin' : 'user',
    ...withoutAbsent({ name: change.by, reference }),
  } as const
  const grown = [...history, entry]
  const after = { ...withShipment(tables, before, change), ...standingAfter(grown), history: grown }
  if (to === 'shipped') tables.orders.setShipment(after)
  return update(tables, before, after, index)
}

/** Only `shipped` changes it. */
function withShipment(
  tables: OrderRows,
  before: OrderRecord,
  { to, shipment = {} }: Pick<Change, 'to' | 'shipment'>,
): OrderRecord {
  if (to !== 'shipped') return before
  const { shipment: _before, ...rest } = before
  return isErased(tables, before.user) || Object.keys(shipment).length === 0 ? rest : { ...rest, shipment }
}
