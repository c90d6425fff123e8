/** Tables `orders`, `order_contacts` and `sold`; triggers keep `order_hours`. */
import { countedMax, personalOf, withoutPersonal } from './order.ts'
import type { AccountRows } from '../accounts/accounts-table.ts'
import type { Timeline } from '../cluster/timelines/timeline-rules.ts'
import type { TimelineTable } from '../cluster/timelines/timelines-table.ts'
import { emptyDigest } from '../kit/digest.ts'
import type { Digest, LogIndex, OrderId, Tag, UserId } from '../kit/ids.ts'
import type { Connection, Value } from '../sqlite/connection.ts'
import type { Meta } from '../sqlite/meta.ts'
import { decodeCursor, encodeCursor } from '../sqlite/cursor.ts'
import type {
  OpenOrders,
  OrderPageQuery,
  OrderPayment,
  OrderRecord,
  OrderSummary,
  SoldNotice,
} from './order.ts'

/** The tables of `shop.db` that this room and those above it use. */
export type OrderRows = AccountRows & { readonly orders: OrderTable }

type OrderRow = {
  json: string
  contact: string | null
  note: string | null
  shipment: string | null
  is_erasure_pending: number | null
  decided_index: number
}

/** Where an order stands, without its lines. `index`: of the log entry that decided it. */
export type OrderStanding = Pick<OrderRecord, 'id' | 'number' | 'user' | 'status'> & {
  readonly index: LogIndex
  readonly payment: OrderPayment | null
}
/** An order that has personal data. `owner`: its user, or the account that this guest is linked to. */
type ContactRow = { index: LogIndex; id: OrderId; owner: UserId; email: string | null }

const selectStanding = `SELECT decided_index AS "index", id, user, status, json ->> '$.number' AS number,
  json ->> '$.payment' AS payment FROM orders`
const ofOrder = 'decided_index = (SELECT decided_index FROM orders WHERE id = ?)'

/** Orders that one page of a search reads, in some 20 ms. */
const ordersSearchedMax = 5_000
/** Of one page. A character has up to three bytes, so a message has room for it. An order of 500 lines has some 100,000. */
const pageLengthMax = 2_000_000
/** An order number has at least this many digits. */
const numberDigits = 6
/** As indexed (shop-schema.ts). */
const createdAt = `json_extract(o.json, '$.createdAt')`

/** As indexed. The second says what `isUnpaid` does of an open order. */
const isOpen = `status IN ('placed', 'paid')`
const isUnpaid = `(status = 'placed' AND json_extract(json, '$.total') > 0)`
const openOrders: { readonly [which in OpenOrders]: string } = {
  any: isOpen,
  unpaid: `${isOpen} AND ${isUnpaid} = 1`,
  paid: `${isOpen} AND ${isUnpaid} = 0`,
}

type NoticeRow = { json: string; changed_index: number; tags: string }

const selectOrder = `SELECT o.json, o.decided_index, c.contact, c.note, c.shipment, c.is_erasure_pending
  FROM orders o LEFT JOIN order_contacts c USING (decided_index)`

function toOrder(row: OrderRow): OrderRecord {
  const order = JSON.parse(row.json) as OrderRecord
  if (row.contact !== null) order.contact = JSON.parse(row.contact) as NonNullable<OrderRecord['contact']>
  if (row.note !== null) order.note = row.note
  if (row.shipment !== null) order.shipment = JSON.parse(row.shipment) as NonNullable<OrderRecord['shipment']>
  if (row.is_erasure_pending !== null) order.erasure = 'pending'
  return order
}

/** A user, and the guests who have this account now. */
const usersOf = '(SELECT ? UNION ALL SELECT guest FROM adopted_guests WHERE account = ?)'

type Conditions = { readonly sql: string; readonly values: readonly Value[] }

function conditionsOf(
  { user, status, payment, open, number, from, to, cursor, oldest }: OrderPageQuery,
  { name, byTime }: List,
): Conditions {
  const where: string[] = []
  const values: Value[] = []
  const add = (condition: string, ...given: Value[]): void => {
    where.push(condition)
    values.push(...given)
  }
  if (user !== undefined) add(`o.user IN ${usersOf}`, user, user)
  if (status !== undefined) add('o.status = ?', status)
  if (payment !== undefined) add(`json_extract(o.json, '$.payment') = ?`, payment)
  if (open !== undefined) add(openOrders[open])
  if (number !== undefined) add(`json_extract(o.json, '$.number') = ?`, number)
  if (from !== undefined) add(`${createdAt} >= ?`, from)
  if (to !== undefined) add(`${createdAt} < ?`, to)
  const after = oldest === true ? '>' : '<'
  if (cursor !== undefined && byTime) {
    const { key, id } = decodeCursor(name, 'string', cursor)
    add(`(${createdAt}, o.id) ${after} (?, ?)`, key, id)
  } else if (cursor !== undefined) add(`o.decided_index ${after} ?`, decodeCursor(name, 'number', cursor).key)
  return { sql: where.length === 0 ? '' : ` WHERE ${where.join(' AND ')}`, values }
}

/** A cursor belongs to the list and the timeline that it was made for. */
type List = { readonly name: string; readonly byTime: boolean }

function listOf({ from, to, oldest }: OrderPageQuery, timeline: Timeline | null): List {
  const byTime = from !== undefined || to !== undefined
  const name = `orders${byTime ? '-by-time' : ''}${oldest === true ? '-oldest' : ''}`
  return { name: timeline === null ? name : `${name}@${timeline.id}`, byTime }
}

function mentions(order: OrderRecord, words: string): boolean {
  const { number, contact, note, lines } = order
  const texts = [
    number,
    ...Object.values(contact ?? {}),
    note,
    ...lines.flatMap(({ title, sku }) => [title, sku]),
  ]
  return texts.some((text) => text?.toLowerCase().includes(words) ?? false)
}

function numberText(count: number): string {
  return `S-${String(count).padStart(numberDigits, '0')}`
}

/** Hours of two months. */
const hoursMax = 1_500
const ordersForBestMax = 300
const bestMax = 8

function bestOf(orders: readonly OrderRecord[]): OrderSummary['best'] {
  const sold = new Map<string, OrderSummary['best'][number]>()
  for (const { sku, title, quantity, unitPrice } of orders.flatMap(({ lines }) => lines)) {
    const before = sold.get(sku) ?? { sku, title, quantity: 0, total: 0 }
    const total = before.total + quantity * unitPrice
    sold.set(sku, { ...before, quantity: before.quantity + quantity, total })
  }
  return [...sold.values()].toSorted((one, other) => other.total - one.total).slice(0, bestMax)
}

type OrdersState = { readonly count: number; readonly digest: Digest }
const noOrders: OrdersState = { count: 0, digest: emptyDigest }

export class OrderTable {
  readonly #connection: Connection
  readonly #meta: Meta
  readonly #timelines: TimelineTable
  /** Of the newest change, for those who look again. */
  #summary: { readonly key: string; readonly value: OrderSummary } | null = null

  constructor(connection: Connection, meta: Meta, timelines: TimelineTable) {
    this.#connection = connection
    this.#meta = meta
    this.#timelines = timelines
  }

  state(): OrdersState {
    return this.#meta.get('orders_digest', noOrders)
  }

  setState({ count, digest }: OrdersState): void {
    this.#meta.set('orders_digest', { count, digest })
  }

  nextNumber(): string {
    const count = this.numberCount() + 1
    this.skipTo(count)
    return numberText(count)
  }

  /** Null when no order was placed. */
  newestNumber(): string | null {
    const count = this.numberCount()
    return count === 0 ? null : numberText(count)
  }

  /** How many order numbers were given or skipped. */
  numberCount(): number {
    return this.#meta.get('order_number', 0)
  }

  /** The next order gets the number after `count`. */
  skipTo(count: number): void {
    this.#meta.set('order_number', count)
  }

  get(id: OrderId): OrderRecord | null {
    const row = this.#connection.one<OrderRow>(`${selectOrder} WHERE o.id = ?`, id)
    return row === undefined ? null : toOrder(row)
  }

  insert(order: OrderRecord, index: LogIndex, tags: readonly Tag[]): void {
    this.#connection.run(
      'INSERT INTO orders (decided_index, id, user, status, changed_index, tags, json) VALUES (?, ?, ?, ?, ?, ?, ?)',
      index,
      order.id,
      order.user,
      order.status,
      index,
      JSON.stringify(tags),
      JSON.stringify(withoutPersonal(order)),
    )
    if (Object.keys(personalOf(order)).length === 0) return
    this.#connection.run(
      'INSERT INTO order_contacts (decided_index, contact, note, is_erasure_pending) VALUES (?, ?, ?, ?)',
      index,
      order.contact === undefined ? null : JSON.stringify(order.contact),
      order.note ?? null,
      order.erasure === undefined ? null : 1,
    )
  }

  setShipment({ id, shipment }: OrderRecord): void {
    const sql = `INSERT INTO order_contacts (decided_index, shipment)
      SELECT decided_index, ? FROM orders WHERE id = ?
      ON CONFLICT (decided_index) DO UPDATE SET shipment = excluded.shipment`
    this.#connection.run(sql, shipment === undefined ? null : JSON.stringify(shipment), id)
  }

  update(order: OrderRecord, index: LogIndex): void {
    const sql = 'UPDATE orders SET status = ?, changed_index = ?, json = ? WHERE id = ?'
    this.#connection.run(sql, order.status, index, JSON.stringify(withoutPersonal(order)), order.id)
  }

  eraseContacts(user: UserId): void {
    const sql = `DELETE FROM order_contacts WHERE decided_index IN
      (SELECT decided_index FROM orders WHERE user IN ${usersOf})`
    this.#connection.run(sql, user, user)
  }

  erasePersonalData(id: OrderId): void {
    this.#connection.run(`DELETE FROM order_contacts WHERE ${ofOrder}`, id)
  }

  /** Marks an open order, so that it loses its personal data when it is closed. */
  markErasurePending(id: OrderId): void {
    this.#connection.run(`UPDATE order_contacts SET is_erasure_pending = 1 WHERE ${ofOrder}`, id)
  }

  standing(id: OrderId): OrderStanding | null {
    return this.#connection.one<OrderStanding>(`${selectStanding} WHERE id = ?`, id) ?? null
  }

  /** Returns the next orders that this very user placed, in log order. */
  standingsAfter(user: UserId, afterIndex: LogIndex, limit: number): OrderStanding[] {
    const sql = `${selectStanding} INDEXED BY orders_by_user WHERE user = ? AND decided_index > ?
      ORDER BY decided_index LIMIT ?`
    return this.#connection.all<OrderStanding>(sql, user, afterIndex, limit)
  }

  /** Returns the next orders that have personal data, in log order. */
  contactsAfter(afterIndex: LogIndex, limit: number): ContactRow[] {
    const sql = `SELECT c.decided_index AS "index", o.id, ifnull(g.account, o.user) AS owner,
        c.contact ->> '$.email' AS email
      FROM order_contacts c CROSS JOIN orders o USING (decided_index)
      LEFT JOIN adopted_guests g ON g.guest = o.user
      WHERE c.decided_index > ? ORDER BY c.decided_index LIMIT ?`
    return this.#connection.all<ContactRow>(sql, afterIndex, limit)
  }

  /** The order that took an entry. Tags are unique across users: a guest's entry keeps its tag in the account's cart. */
  soldTo(tag: Tag): OrderId | null {
    const sql = 'SELECT o.id FROM sold JOIN orders o USING (decided_index) WHERE tag = ?'
    return this.#connection.one<{ id: OrderId }>(sql, tag)?.id ?? null
  }

  /** The entries that an order took as it was placed. */
  tagsOf(id: OrderId): Tag[] {
    const row = this.#connection.one<{ tags: string }>('SELECT tags FROM orders WHERE id = ?', id)
    return row === undefined ? [] : (JSON.parse(row.tags) as Tag[])
  }

  /** `index`: of the order that takes the entry. */
  insertSold(tag: Tag, index: LogIndex): void {
    this.#connection.run('INSERT INTO sold (tag, decided_index) VALUES (?, ?)', tag, index)
  }

  /** As `OrderPageQuery` says. Fault `invalid-request` for a cursor of another list. */
  page(query: OrderPageQuery): { items: OrderRecord[]; next: string | null } {
    const { limit, q } = query
    const list = listOf(query, this.#timelines.current())
    const { sql: conditions, values } = conditionsOf(query, list)
    const way = query.oldest === true ? 'ASC' : 'DESC'
    const order = list.byTime ? `${createdAt} ${way}, o.id ${way}` : `o.decided_index ${way}`
    const looked = q === undefined ? limit : Math.max(limit, ordersSearchedMax)
    const rows = this.#connection.all<OrderRow>(
      `${selectOrder}${conditions} ORDER BY ${order} LIMIT ?`,
      ...values,
      looked + 1,
    )
    const items: OrderRecord[] = []
    const words = q?.toLowerCase()
    let last: { order: OrderRecord; index: LogIndex } | null = null
    let isMore = false
    let length = 0
    for (const [position, row] of rows.entries()) {
      isMore = items.length >= limit || position >= looked || length > pageLengthMax
      if (isMore) break
      const found = toOrder(row)
      last = { order: found, index: row.decided_index }
      if (words !== undefined && !mentions(found, words)) continue
      items.push(found)
      length += row.json.length
    }
    if (last === null || !isMore) return { items, next: null }
    const next = list.byTime
      ? encodeCursor(list.name, { key: last.order.createdAt, id: last.order.id })
      : encodeCursor(list.name, { key: last.index, id: '' })
    return { items, next }
  }

  /** Reads a bounded number of rows, however many orders there are. `from`: the first hour. */
  summary(from: string): OrderSummary {
    const key = `${from} ${this.newestIndex()}`
    if (this.#summary?.key !== key) this.#summary = { key, value: this.#summarize(from) }
    return this.#summary.value
  }

  #summarize(from: string): OrderSummary {
    const hours = this.#connection.all<OrderSummary['hours'][number]>(
      'SELECT hour, placed, refused, total FROM order_hours WHERE hour >= ? ORDER BY hour LIMIT ?',
      from,
      hoursMax,
    )
    const count = (condition: string): number => {
      const sql = `SELECT count(*) AS count FROM (SELECT 1 FROM orders WHERE ${condition} LIMIT ?)`
      return this.#connection.one<{ count: number }>(sql, countedMax)?.count ?? 0
    }
    const newest = this.#connection
      .all<{ json: string }>('SELECT json FROM orders ORDER BY decided_index DESC LIMIT ?', ordersForBestMax)
      .map(({ json }) => JSON.parse(json) as OrderRecord)
      .filter(({ status, createdAt: at }) => ['placed', 'paid', 'shipped'].includes(status) && at >= from)
    return {
      toShip: count(openOrders.unpaid),
      paid: count(openOrders.paid),
      refundDue: count(`json_extract(json, '$.payment') = 'refund-due'`),
      hours,
      best: bestOf(newest),
      lookedAt: newest.length,
    }
  }

  soldSince(afterIndex: LogIndex, limit: number): SoldNotice[] {
    const sql =
      'SELECT json, changed_index, tags FROM orders WHERE changed_index > ? ORDER BY changed_index LIMIT ?'
    return this.#connection.all<NoticeRow>(sql, afterIndex, limit).map((row) => {
      const order = JSON.parse(row.json) as OrderRecord
      return {
        index: row.changed_index,
        user: order.user,
        order: order.id,
        status: order.status as SoldNotice['status'],
        reason: order.reason ?? null,
        tags: JSON.parse(row.tags) as Tag[],
      }
    })
  }

  /** Log index of the newest decision. */
  newestIndex(): LogIndex {
    return (
      this.#connection.one<{ newest: number | null }>('SELECT max(changed_index) AS newest FROM orders')
        ?.newest ?? 0
    )
  }
}
