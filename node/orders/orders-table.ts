/** Tables `orders`, `order_contacts` and `sold`; triggers keep `order_hours`. */
import { countedMax, personalOf, withoutPersonal } from './order.ts'
import type { AccountRows } from '../accounts/accounts-table.ts'
import type { TimelineTable } from '../cluster/timelines/timelines-table.ts'
import { emptyDigest } from '../kit/digest.ts'
import type { Digest, LogIndex, OrderId, Tag, UserId } from '../kit/ids.ts'
import type { Connection } from '../sqlite/connection.ts'
import type { Meta } from '../sqlite/meta.ts'
import { countOrders, readPage, toOrder } from './order-pages.ts'
import type { OrderRow } from './order-pages.ts'
import type { OrderPageQuery, OrderPayment, OrderRecord, OrderSummary, SoldNotice } from './order.ts'

/** The tables of `shop.db` that this room and those above it use. */
export type OrderRows = AccountRows & { readonly orders: OrderTable }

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

/** An order number has at least this many digits. */
const numberDigits = 6

type NoticeRow = { json: string; changed_index: number; tags: string }

const selectOrder = `SELECT o.json, c.contact, c.note, c.shipment, c.is_erasure_pending FROM orders o
  LEFT JOIN order_contacts c USING (decided_index)`

/** A user, and the guests who have this account now. */
const usersOf = '(SELECT ? UNION ALL SELECT guest FROM adopted_guests WHERE account = ?)'

/** Formats an order number, like `S-000123`. */
export function numberText(count: number): string {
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

  /** Reads one page with bounded work; see `readPage`. */
  page(query: OrderPageQuery): { items: OrderRecord[]; next: string | null } {
    return readPage(this.#connection, { ...query, timeline: this.#timelines.current() })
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
    const newest = this.#connection
      .all<{ json: string }>('SELECT json FROM orders ORDER BY decided_index DESC LIMIT ?', ordersForBestMax)
      .map(({ json }) => JSON.parse(json) as OrderRecord)
      .filter(({ status, createdAt: at }) => ['placed', 'paid', 'shipped'].includes(status) && at >= from)
    return {
      toShip: countOrders(this.#connection, { open: 'unpaid' }, countedMax),
      paid: countOrders(this.#connection, { open: 'paid' }, countedMax),
      refundDue: countOrders(this.#connection, { payment: 'refund-due' }, countedMax),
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
