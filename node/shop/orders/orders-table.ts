import type { TimelineTable } from '#node/core/cluster/timelines/timelines-table.ts'
import type { Core } from '#node/core/core.ts'
import type { Feature } from '#node/core/log/feature-level.ts'
import type { Database } from '#node/core/module.ts'
import { CachedMax } from '#node/core/sqlite/cached-max.ts'
import { Table } from '#node/core/state/table.ts'
import type { AccountRows } from '#node/shop/accounts/accounts-table.ts'
import type { SalesTable } from '#node/shop/carts/sales-table.ts'
import type { DiscountRows } from '#node/shop/discounts/discounts-table.ts'
import type { AppendEvent } from '#node/shop/events/events-table.ts'
import type { InvoiceRows } from '#node/shop/invoices/invoices-table.ts'
import type { StockRows } from '#node/shop/stock/stock-table.ts'
import { emptyDigest, RunningDigest } from '#util/digest.ts'
import { assert } from '#util/errors.ts'
import type { Digest, LogIndex, OrderId, Tag, UserId } from '#util/ids.ts'
import { putBalance } from './balances/order-balances.ts'
import type { DeadlineTable } from './changes/deadlines-table.ts'
import { FactTable } from './facts/facts-table.ts'
import type { GiftCardHooks } from './gift-card-hooks.ts'
import { findBroken, hasHappened } from './ledger/assertions.ts'
import { getLatest } from './ledger/events.ts'
import { getRevision } from './ledger/history.ts'
import { isInReview, putInReview, withHold } from './ledger/holds.ts'
import { encodeOrder } from './ledger/old-shape/encoder.ts'
import type { PublishedName } from './ledger/published.ts'
import { hasOffer, omitOfferedTexts } from './offered-texts.ts'
import { DebtTable } from './on-invoice/debts-table.ts'
import { withInvoiceDue } from './on-invoice/invoice-due.ts'
import { formatOrderNumber } from './order-number.ts'
import type { OrderPayment, OrderRecord, OrderUpdate } from './order.ts'
import { pickPersonalData, omitPersonalData } from './personal-data.ts'
import type { OutboxTable } from './placing/outbox-table.ts'
import type { UnpaidTable } from './placing/unpaid-table.ts'
import { readBriefs } from './reads/briefs.ts'
import { hasNoAccount } from './reads/order-filters.ts'
import { addToHour } from './reads/order-hours.ts'
import { readFirstSlice, readOrders } from './reads/order-pages.ts'
import type { CommittedPage, OrderBrief, OrderPageQuery } from './requests.ts'
import type { ReturnHooks } from './return-hooks.ts'
import { ReviewTable } from './review/review-table.ts'
import { OrderIndex } from './search/order-index.ts'
import { CommitmentTable } from './stock/commitments-table.ts'
import { contactEmail, formerLocale, parseOrder, toOrder, valueOf, type OrderRow } from './stored-order.ts'

/**
 * The events about an order. Their subject is its id, and their subject version is its revision: the length
 * of its history.
 */
export const orderEventTypes = [
  'order.placed',
  'order.refused',
  'order.paid',
  'order.partially-shipped',
  'order.shipped',
  'order.shipment-cancelled',
  'order.cancelled',
  'order.refunded',
  'order.refund-requested',
  'order.refund-failed',
  'order.credited',
  'order.changed',
  'order.reopened',
  'order.edited',
  'order.payment-requested',
  'order.held',
  'order.released',
  'order.cancellation-requested',
  'order.overshipped',
  'order.payment-voided',
  'order.written-off',
  'order.voided',
  'order.return-received',
  'order.return-waived',
  'order.payment-failed',
  'order.collected',
] as const

/** The name of an order's event, without the prefix `order.`. */
type Step =
  | PublishedName
  | 'held'
  | 'released'
  | 'payment-requested'
  | 'payment-failed'
  | 'collected'
  | 'cancellation-requested'

/** What this module's services depend on. */
export type OrderContext = Core<OrderRows, { readonly sales: SalesTable; readonly outbox: OutboxTable }>

/** The tables of `shop.db` that order commands read and write. */
export type OrderRows = AccountRows &
  StockRows &
  DiscountRows &
  InvoiceRows & {
    readonly orders: OrderTable
    readonly deadlines: DeadlineTable
    readonly unpaid: UnpaidTable
  }

/** An order's status without its lines. `index` is that of the log entry that created it. */
export type OrderHead = Pick<OrderRecord, 'id' | 'number' | 'user' | 'status' | 'holds'> & {
  readonly index: LogIndex
  readonly payment: OrderPayment | null
}

const selectHead = `SELECT log_index AS "index", id, user, status, ${valueOf('number')} AS number,
  ${valueOf('payment')} AS payment, ${valueOf('holds')} AS holds FROM orders`
type HeadRow = Omit<OrderHead, 'holds'> & { readonly holds: string | null }

function toHead({ holds, ...head }: HeadRow): OrderHead {
  return holds === null ? head : { ...head, holds: JSON.parse(holds) as OrderRecord['holds'] }
}

const ofOrder = 'log_index = (SELECT log_index FROM orders WHERE id = ?)'

type UpdateRow = Omit<OrderUpdate, 'tags'> & { tags: string }

const selectOrder = `SELECT o.json, o.changed_index, c.contact, c.note, c.metadata, c.tracking,
  c.is_erasure_pending, ${formerLocale} AS former_locale
  FROM orders o LEFT JOIN order_contacts c USING (log_index)`

/** Selects what a change needs to know of an order. `has_facts` saves an order without facts a statement. */
const selectStored = `SELECT json, log_index,
  EXISTS (SELECT 1 FROM order_facts WHERE order_facts.log_index = orders.log_index) AS has_facts
  FROM orders WHERE id = ?`
type StoredRow = { readonly json: string; readonly log_index: LogIndex; readonly has_facts: 0 | 1 }

/** Returns the column `json` of `orders`. */
function toJson(order: OrderRecord): string {
  return JSON.stringify(omitPersonalData(order.invoiceDue ? { ...order, invoiceDue: undefined } : order))
}

/** Returns the column `metadata` of `order_contacts`. */
function encodeMetadata({ metadata, lineMetadata, editedMetadata }: OrderRecord): string | null {
  return (metadata ?? lineMetadata ?? editedMetadata)
    ? JSON.stringify({ metadata, lineMetadata, editedMetadata })
    : null
}

type OrdersState = { readonly count: number; readonly digest: Digest }
const noOrders: OrdersState = { count: 0, digest: emptyDigest }

/** Tables `orders`, `order_contacts`, `sold`, `order_hours` and `order_balances`. */
export class OrderTable extends Table {
  readonly review: ReviewTable
  readonly index: OrderIndex
  readonly facts: FactTable
  readonly debts: DebtTable
  readonly commitments: CommitmentTable
  /** The module of gift cards sets this. A program without that module has no order that needs it. */
  giftCards: GiftCardHooks | undefined
  /** The module of withdrawals sets this. A program without that module has no order that needs it. */
  returns: ReturnHooks | undefined
  /**
   * The module of withdrawals sets this. It returns whether an order has an open return or withdrawal, and
   * that module calls `touch` whenever the answer may change.
   */
  hasOpenRequest?: (id: OrderId) => boolean
  readonly #touched = new Set<OrderId>()
  readonly #appendEvent: AppendEvent<typeof orderEventTypes>
  readonly #timelines: TimelineTable
  readonly #supports: (feature: Feature) => boolean
  readonly #newest = new CachedMax(this.connection, 'SELECT max(changed_index) FROM orders')

  constructor(
    database: Database,
    { timelines, stock }: { readonly timelines: TimelineTable } & Pick<StockRows, 'stock'>,
    appendEvent: AppendEvent<typeof orderEventTypes>,
    supports: (feature: Feature) => boolean,
  ) {
    super(database)
    this.review = new ReviewTable(database)
    this.index = new OrderIndex(database)
    this.facts = new FactTable(database)
    this.debts = new DebtTable(database)
    this.commitments = new CommitmentTable(database, stock.committed)
    stock.causes.findOrderNumber = (id) => this.getHead(id)?.number ?? undefined
    this.#appendEvent = appendEvent
    this.#timelines = timelines
    this.#supports = supports
  }

  state(): OrdersState {
    return this.meta.get('orders_digest', noOrders)
  }

  /**
   * Adds a stored order to the digest of all orders and to the sales of its hour. With a `sign` of -1, it
   * subtracts the order from both.
   */
  #tally(order: OrderRecord, json: string, sign: 1 | -1): void {
    const before = this.state()
    const digest = new RunningDigest(before.digest)
    digest[sign === 1 ? 'add' : 'remove'](json)
    this.meta.set('orders_digest', { count: before.count + sign, digest: digest.toDigest() })
    addToHour(this.connection, order, sign)
    if (sign === 1) putBalance(this.connection, order)
  }

  nextNumber(): string {
    const count = this.numberCount() + 1
    this.skipTo(count)
    return formatOrderNumber(count)
  }

  /**
   * Records that the shop's own language was `locale` until the log entry `endIndex`, if an order needs that.
   */
  endLocale(locale: string, endIndex: LogIndex): void {
    const earlier = this.meta.get<{ locale: string; endIndex: LogIndex }[]>('former_locales', [])
    const sql = 'SELECT 1 FROM orders WHERE log_index > ? LIMIT 1'
    if (this.connection.exists(sql, earlier.at(-1)?.endIndex ?? 0))
      this.meta.set('former_locales', [...earlier, { locale, endIndex }])
  }

  /** Returns the latest order number, or null if no order was placed. */
  newestNumber(): string | null {
    const count = this.numberCount()
    return count === 0 ? null : formatOrderNumber(count)
  }

  /** Returns how many order numbers were assigned or skipped. */
  numberCount(): number {
    return this.meta.get('order_number', 0)
  }

  /** Sets the counter, so that the next order gets number `count + 1`. */
  skipTo(count: number): void {
    this.meta.set('order_number', count)
  }

  /**
   * Returns an order, or null. While the review after a restore is open, every order that has not changed
   * since the restore is returned with the hold `restored`, even if it is not on the review's list.
   */
  get(id: OrderId): OrderRecord | null {
    const row = this.connection.one<OrderRow & { changed_index: LogIndex }>(
      `${selectOrder} WHERE o.id = ?`,
      id,
    )
    if (row === undefined) return null
    const order = withInvoiceDue(this.connection, toOrder(row))
    const isOld = order.number !== null && row.changed_index <= (this.review.throughIndex() ?? -1)
    return isOld ? putInReview(order) : order
  }

  /**
   * Returns an order in a shape that every member can read. Only such an order may be stored or sent.
   * @param stored The order as it is stored, if it is.
   */
  toStored(order: OrderRecord, stored?: OrderRecord): OrderRecord {
    return this.#supports({ level: 5 }) ? order : encodeOrder(order, stored)
  }

  /**
   * Returns a changed order as it is to be stored. If its new entries break an assertion, that fails the command,
   * unless the latest has already happened. The order then goes to staff.
   */
  #check(order: OrderRecord, stored?: OrderRecord): OrderRecord {
    // A new order is stored before its cards are booked.
    const broken = findBroken(order, stored, stored && this.giftCards?.assertions)
    assert(broken === undefined || (stored && hasHappened(getLatest(order))), broken!)
    const isHeld = broken !== undefined && this.#supports({ level: 5 })
    return this.toStored(isHeld ? withHold(order, 'inconsistent', true) : order, stored)
  }

  /** Stores a new order, and returns it as it is stored. */
  insert(given: OrderRecord, index: LogIndex, tags: readonly Tag[]): OrderRecord {
    const order = this.#check(given)
    const json = toJson(order)
    this.connection.run(
      `INSERT INTO orders (log_index, id, user, status, changed_index, tags, json)
        VALUES (?, ?, ?, ?, ?, ?, ?)`,
      index,
      order.id,
      order.user,
      order.status,
      index,
      JSON.stringify(tags),
      json,
    )
    this.#tally(order, json, 1)
    if (this.state().count === 1) {
      this.facts.begin(index)
      this.commitments.begin()
    }
    this.facts.put(order, index, false)
    this.commitments.put(given, undefined, index)
    if (order.isOnInvoice) this.debts.put(order)
    this.#newest.invalidate()
    this.appendEvent(order, order.number === null ? order.status : 'placed')
    if (Object.keys(pickPersonalData(order)).length === 0 && !hasOffer(order)) return order
    this.connection.run(
      `INSERT INTO order_contacts (log_index, contact, note, metadata, is_erasure_pending)
        VALUES (?, ?, ?, ?, ?)`,
      index,
      order.contact === undefined ? null : JSON.stringify(order.contact),
      order.note ?? null,
      encodeMetadata(order),
      order.erasure === undefined ? null : 1,
    )
    return order
  }

  setTracking({ id, tracking }: OrderRecord): void {
    const sql = `INSERT INTO order_contacts (log_index, tracking)
      SELECT log_index, ? FROM orders WHERE id = ?
      ON CONFLICT (log_index) DO UPDATE SET tracking = excluded.tracking`
    this.connection.run(sql, tracking === undefined ? null : JSON.stringify(tracking), id)
    this.index.refresh(id)
  }

  setContact({ id, contact }: OrderRecord): void {
    const sql = `INSERT INTO order_contacts (log_index, contact)
      SELECT log_index, ? FROM orders WHERE id = ?
      ON CONFLICT (log_index) DO UPDATE SET contact = excluded.contact`
    this.connection.run(sql, JSON.stringify(contact), id)
    this.index.refresh(id)
  }

  /**
   * Creates an order's row in `order_contacts` if it has none. An erasure finds the orders with personal data
   * through that table.
   */
  addContactRow(id: OrderId): void {
    const sql = 'INSERT OR IGNORE INTO order_contacts (log_index) SELECT log_index FROM orders WHERE id = ?'
    this.connection.run(sql, id)
  }

  /**
   * Stores only an order's metadata. The order's `changed_index` stays as it is, and the order is not added
   * to the list of the review after a restore.
   */
  setMetadata(order: OrderRecord): void {
    const { id, staffMetadata } = order
    const metadata = encodeMetadata(order)
    if (metadata !== null) this.addContactRow(id)
    this.connection.run(`UPDATE order_contacts SET metadata = ? WHERE ${ofOrder}`, metadata, id)
    this.rewrite({ ...this.#readStored(id)!, staffMetadata }, null)
  }

  /** Returns an order without its personal data. */
  #readStored(id: OrderId): OrderRecord | null {
    const json = this.connection.oneValue<string>('SELECT json FROM orders WHERE id = ?', id)
    return json === null ? null : parseOrder(json)
  }

  /** Stores a changed order, and appends its event. */
  update(order: OrderRecord, index: LogIndex, step: Step): void {
    this.rewrite(order, index)
    this.appendEvent(order, step)
  }

  /**
   * Stores an existing order without publishing an event, and returns it as it is stored. With a null
   * `index`, its `changed_index` stays, so other nodes don't see the order as changed.
   */
  rewrite(given: OrderRecord, index: LogIndex | null): OrderRecord {
    const row = this.connection.one<StoredRow>(selectStored, given.id)
    assert(row !== undefined, 'only a stored order changes')
    const stored = row.json
    const before = parseOrder(stored)
    const order = this.#check(given, before)
    // An "offer" is a shipping rate or a tax exemption that an extension has supplied. Its texts may be
    // personal, so omit them if the order's contact has been erased. A command may have read the order,
    // erased its personal data, and now be storing the version that it read first.
    const isErased = hasOffer(order) && !this.hasContactRow(order.id)
    const json = toJson(isErased ? omitOfferedTexts(order) : order)
    this.#tally(before, stored, -1)
    this.#tally(order, json, 1)
    const sql =
      'UPDATE orders SET status = ?, changed_index = ifnull(?, changed_index), json = ? WHERE id = ?'
    this.connection.run(sql, order.status, index, json, order.id)
    this.facts.put(order, row.log_index, row.has_facts === 1)
    this.commitments.put(given, before, row.log_index)
    if (order.isOnInvoice ?? before.isOnInvoice) this.debts.put(order)
    this.index.refresh(order.id)
    this.#newest.invalidate()
    this.touch(order.id)
    return order
  }

  /**
   * Notes that the running command may have ended an order's unfinished business. Storing an order does that,
   * so call it only for business that another table holds.
   */
  touch(id: OrderId): void {
    this.#touched.add(id)
  }

  /** Returns the orders that were touched since the last call. */
  takeTouched(): OrderId[] {
    const ids = [...this.#touched]
    this.#touched.clear()
    return ids
  }

  /**
   * Publishes an event about the order's current revision. While the order is in review after a restore, the
   * event is `order.held` instead, which sends no email and triggers no other action.
   */
  appendEvent(order: OrderRecord, step: Step): void {
    assert(step !== 'pending', 'a stored order is not pending')
    this.#appendEvent(isInReview(order) ? 'order.held' : `order.${step}`, order.id, getRevision(order))
  }

  erasePersonalData(id: OrderId): void {
    this.connection.run(`DELETE FROM order_contacts WHERE ${ofOrder}`, id)
    const stored = this.#readStored(id)
    if (stored?.isOnInvoice) this.debts.setDebtor(id, null)
    if (stored && hasOffer(stored)) this.rewrite(stored, null)
    else this.index.refresh(id)
  }

  /** Returns whether an order has a row in `order_contacts`. An erasure deletes that row. */
  hasContactRow(id: OrderId): boolean {
    return this.connection.exists(`SELECT 1 FROM order_contacts WHERE ${ofOrder}`, id)
  }

  isErasurePending(id: OrderId): boolean {
    return this.connection.exists(`SELECT 1 FROM order_contacts WHERE ${ofOrder} AND is_erasure_pending`, id)
  }

  /** Marks an order for erasure of its personal data when it closes. */
  markErasurePending(id: OrderId): void {
    this.connection.run(`UPDATE order_contacts SET is_erasure_pending = 1 WHERE ${ofOrder}`, id)
    this.index.refresh(id)
  }

  /** Returns up to `limit` orders that have this email address, belong to no account, and are not erased. */
  findGuestOrders(email: string, limit: number): OrderId[] {
    const sql = `SELECT id FROM order_contacts INDEXED BY order_contacts_by_email
      CROSS JOIN orders USING (log_index)
      WHERE ${contactEmail} = lower(?) AND ${hasNoAccount} LIMIT ?`
    return this.connection.column<OrderId>(sql, email, limit)
  }

  /** Returns an order that is known to exist, such as the original order of an exchange. */
  readonly read = (id: OrderId): OrderRecord => this.get(id)!

  getHead(id: OrderId): OrderHead | null {
    const row = this.connection.one<HeadRow>(`${selectHead} WHERE id = ?`, id)
    return row === undefined ? null : toHead(row)
  }

  /**
   * Returns a page of the orders placed under exactly this user id (not as a guest before login), in log
   * order.
   */
  headsAfter(user: UserId, afterIndex: LogIndex, limit: number): OrderHead[] {
    const sql = `${selectHead} INDEXED BY orders_by_user WHERE user = ? AND log_index > ?
      ORDER BY log_index LIMIT ?`
    return this.connection.all<HeadRow>(sql, user, afterIndex, limit).map(toHead)
  }

  /**
   * Returns the order that bought a cart entry, or null. No user is needed: an entry's id (`tag`) is unique
   * across users, and stays the same when a guest's cart is merged into an account's.
   */
  soldTo(tag: Tag): OrderId | null {
    const sql = 'SELECT o.id FROM sold JOIN orders o USING (log_index) WHERE tag = ?'
    return this.connection.oneValue<OrderId>(sql, tag)
  }

  /** Returns the tags of the cart entries that an order bought. */
  getSoldTags(id: OrderId): Tag[] {
    return this.connection.oneJson<Tag[]>('SELECT tags AS json FROM orders WHERE id = ?', id) ?? []
  }

  /** Marks the cart entry with id `tag` as sold to the order created at log index `index`. */
  insertSold(tag: Tag, index: LogIndex): void {
    this.connection.run('INSERT INTO sold (tag, log_index) VALUES (?, ?)', tag, index)
  }

  /** Returns the matches among the next 1,000 orders, so the page may be short and still have a `next`. */
  page(query: OrderPageQuery): CommittedPage {
    return readFirstSlice(this.connection, { ...query, timeline: this.#timelines.current() }, readOrders)
  }

  /** Like `page`, with briefs. */
  briefsPage(query: OrderPageQuery): CommittedPage<OrderBrief> {
    return readFirstSlice(this.connection, { ...query, timeline: this.#timelines.current() }, readBriefs)
  }

  updatesSince(afterIndex: LogIndex, limit: number): OrderUpdate[] {
    const sql = `SELECT changed_index AS "index", user, id AS "order", status, tags,
      iif(status = 'refused', ${valueOf('reason')}, NULL) AS reason
      FROM orders WHERE changed_index > ? ORDER BY changed_index LIMIT ?`
    const rows = this.connection.all<UpdateRow>(sql, afterIndex, limit)
    return rows.map((row) => ({ ...row, tags: JSON.parse(row.tags) as Tag[] }))
  }

  /** Returns the log index of the latest change to any order. */
  newestIndex(): LogIndex {
    return this.#newest.get()
  }
}
