import { hash } from 'node:crypto'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { Database } from '#node/core/module.ts'
import type { SellingCurrency } from '#node/shop/currency/conversion.ts'
import { PublishingTable, type AppendEvent } from '#node/shop/events/events-table.ts'
import type { GroupId } from '#node/shop/groups/group.ts'
import type { GroupRows } from '#node/shop/groups/groups-table.ts'
import { ascending } from '#util/comparators.ts'
import { foldEmail } from '#util/email.ts'
import type { LogIndex, OrderId, UserId } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import {
  allPromotionsMax,
  checkConditions,
  convertDiscount,
  getDiscountStatus,
  isCode,
  pickApplied,
  type AppliedDiscount,
  type AppliedPromotion,
  type Discount,
  type DiscountFields,
  type DiscountRefusal,
} from './discount.ts'
import type { ScopeRows } from './scope.ts'

/** The events about a discount. Their subject is its code. */
export const discountEventTypes = ['discount.created', 'discount.updated', 'discount.deleted'] as const

/** The `shop.db` tables that discount commands use. */
export type DiscountRows = GroupRows & ScopeRows & { readonly discounts: DiscountTable }

/** The customer who uses a discount code. For a guest who has since logged in, `user` is the account. */
export type Customer = { readonly user: UserId; readonly email?: string | undefined }

/**
 * The name of the `settings` row that tells every node whether the shop has any code that shoppers can enter.
 * The generic command `records.write` accepts no name with a dot, so it can't overwrite this row.
 */
const hasAnySetting = 'discounts.exist'

/** The row of `settings` with the promotions, so that every node can price a cart with them. */
export const automaticSetting = 'discounts.automatic'

type Row = { id: number; revision: LogIndex; uses: number; json: string }
type Rows = Pick<GroupRows, 'settings' | 'calendarMs' | 'groups'>
type Key = Pick<Discount, 'id' | 'code'>

function toDiscount({ json, ...row }: Row): Discount {
  return { ...(JSON.parse(json) as DiscountFields), ...row }
}

function hashEmail(email: string): string {
  return hash('sha256', foldEmail(email), 'base64url')
}

/** The `discounts` table, and `discount_uses`, which records who has used each once-per-customer code. */
export class DiscountTable extends PublishingTable<typeof discountEventTypes> {
  readonly #rows: Rows
  #automatic: { readonly newestIndex: LogIndex; readonly discounts: readonly Discount[] } | null = null
  /** The results of `listOffered`, for the current result of `listAutomatic`. */
  readonly #offered = new WeakMap<object, Map<GroupId | undefined, readonly Discount[]>>()

  constructor(database: Database, rows: Rows, appendEvent: AppendEvent<typeof discountEventTypes>) {
    super(database, appendEvent)
    this.#rows = rows
    this.connection.onReset('records', () => (this.#automatic = null))
    rows.groups.guardDeletion(({ id }) => {
      const code = this.listAutomatic().find(({ group }) => group === id)?.code
      return code === undefined
        ? null
        : withValues('the promotion {code} is only for this group; delete that promotion first', { code })
    })
  }

  /** Returns whether the shop has a code that shoppers enter. It also works on a non-voter. */
  hasAny(): boolean {
    return this.#rows.settings.get(hasAnySetting)?.json === 'true'
  }

  /** Returns all promotions, sorted by code, with `uses` set to 0. It also works on a non-voter. */
  listAutomatic(): readonly Discount[] {
    const newestIndex = this.#rows.settings.newestIndex()
    if (this.#automatic?.newestIndex !== newestIndex) {
      const json = this.#rows.settings.get(automaticSetting)?.json ?? '[]'
      this.#automatic = { newestIndex, discounts: JSON.parse(json) as Discount[] }
    }
    return this.#automatic.discounts
  }

  /** Returns those of `listAutomatic` that a member of a group gets, or that everybody gets. */
  listOffered(group?: GroupId): readonly Discount[] {
    const all = this.listAutomatic()
    return this.#offered
      .getOrInsertComputed(all, () => new Map())
      .getOrInsertComputed(group, () => all.filter((one) => one.group === undefined || one.group === group))
  }

  /** Returns the codes of the promotions that except a collection. It also works on a non-voter. */
  listExcepting(collection: string): string[] {
    return this.listAutomatic().flatMap((one) =>
      one.exceptCollections?.includes(collection) ? one.code : [],
    )
  }

  /**
   * Updates the two `settings` rows after a discount has changed. Settings reach every node, whereas only
   * voters store the `discounts` table.
   */
  #publish(code: string, index: LogIndex): void {
    const before = this.listAutomatic()
    const discount = this.get(code)
    const after = before.filter((other) => other.code !== code)
    const changedAt = formatInstant(this.#rows.calendarMs())
    if (discount?.isAutomatic) after.push({ ...discount, uses: 0, changedAt })
    after.sort(ascending(({ code }) => code))
    if (JSON.stringify(after) !== JSON.stringify(before))
      this.#rows.settings.put(automaticSetting, after, index)
    // Clear the cache explicitly. It is keyed by log index, which stays the same if one log entry changes
    // several codes.
    this.#automatic = null
    const hasAny = this.list('', allPromotionsMax + 1).some(({ isAutomatic }) => !isAutomatic)
    if (hasAny !== this.hasAny()) this.#rows.settings.put(hasAnySetting, hasAny, index)
  }

  get(code: string): Discount | null {
    const row = this.connection.one<Row>(
      'SELECT id, revision, uses, json FROM discounts WHERE code = ?',
      code,
    )
    return row === undefined ? null : toDiscount(row)
  }

  /**
   * Returns the discount that a shopper or staff mean by entering a code at the instant `at`, or why there is
   * none. Its amounts are in `currency`.
   */
  findCode(
    code: string,
    at: string,
    currency?: SellingCurrency,
  ): (Discount & AppliedDiscount) | DiscountRefusal {
    const discount = this.get(code)
    // Only members may learn of a group's promotions, and they need no code.
    if (discount === null || discount.group !== undefined) return { reason: 'unknown' }
    if (!discount.isAutomatic && isCode(discount)) return convertDiscount(discount, currency)
    // Treat a promotion that has not started as unknown, so that nobody can find a campaign by guessing codes.
    const status = getDiscountStatus(discount, at)
    return { reason: status === 'active' ? 'automatic' : status === 'scheduled' ? 'unknown' : 'expired' }
  }

  /** Returns the discounts whose codes sort after `after`. */
  list(after: string, limit: number): Discount[] {
    const sql = 'SELECT id, revision, uses, json FROM discounts WHERE code > ? ORDER BY code LIMIT ?'
    return this.connection.all<Row>(sql, after, limit).map(toDiscount)
  }

  /** Creates a discount, or replaces its fields. Its count of uses is preserved. */
  put(fields: DiscountFields, index: LogIndex): void {
    const type = this.get(fields.code) === null ? 'discount.created' : 'discount.updated'
    const sql = `INSERT INTO discounts (code, id, revision, uses, json) VALUES (?, ?, ?, 0, ?)
      ON CONFLICT (code) DO UPDATE SET revision = excluded.revision, json = excluded.json`
    this.connection.run(sql, fields.code, index, index, JSON.stringify(fields))
    this.#publish(fields.code, index)
    this.appendEvent(type, fields.code)
  }

  /** Returns the codes that are limited to collections. There are at most `discountsWithCollectionsMax`. */
  listWithCollections(): string[] {
    const sql = `SELECT code FROM discounts INDEXED BY discounts_with_collections
      WHERE json ->> 'collections' IS NOT NULL ORDER BY code`
    return this.connection.column(sql)
  }

  /** Returns the codes of the discounts that name a collection. */
  listNaming(collection: string): string[] {
    const sql = `SELECT code FROM discounts INDEXED BY discounts_with_collections
      WHERE json ->> 'collections' IS NOT NULL
      AND ? IN (SELECT value FROM json_each(discounts.json, '$.collections')) ORDER BY code`
    return this.connection.column(sql, collection)
  }

  /** Changes a collection's handle in the discounts that name it. */
  renameCollection(from: string, to: string, index: LogIndex): void {
    const rename = (handles: string[] | undefined) =>
      handles && [...new Set(handles.map((handle) => (handle === from ? to : handle)))]
    for (const code of new Set([...this.listNaming(from), ...this.listExcepting(from)])) {
      const { id: _id, revision: _revision, uses: _uses, ...fields } = this.get(code)!
      const [collections, exceptCollections] = [fields.collections, fields.exceptCollections].map(rename)
      this.put({ ...fields, collections, exceptCollections }, index)
    }
  }

  /** Changes a product's handle in the promotions that name it. */
  renameProduct(from: string, to: string, index: LogIndex): void {
    for (const { code } of this.listAutomatic().filter(({ products }) => products?.includes(from))) {
      const { id: _id, revision: _revision, uses: _uses, ...fields } = this.get(code)!
      const products = new Set(fields.products!.map((handle) => (handle === from ? to : handle)))
      this.put({ ...fields, products: [...products] }, index)
    }
  }

  delete(code: string, index: LogIndex): void {
    this.connection.run('DELETE FROM discounts WHERE code = ?', code)
    this.#publish(code, index)
    this.appendEvent('discount.deleted', code)
  }

  /**
   * Returns the discount if `user` can use it for a subtotal at the instant `at`, and otherwise the reason.
   */
  check(
    code: string,
    subtotal: number,
    at: string,
    user: UserId,
    currency?: SellingCurrency,
  ): AppliedDiscount | DiscountRefusal {
    const discount = this.findCode(code, at, currency)
    if ('reason' in discount) return discount
    const refusal = checkConditions(discount, subtotal, at)
    if (refusal !== null) return refusal
    return discount.isOncePerCustomer && this.hasUsed(discount, user)
      ? { reason: 'already-used' }
      : pickApplied(discount)
  }

  /**
   * Returns whether the user has already used a once-per-customer discount. For an account, the orders of its
   * earlier guest sessions count too.
   */
  hasUsed({ id }: Key, user: UserId): boolean {
    const sql = `SELECT 1 FROM discount_uses WHERE discount = ? AND customer IN (
      SELECT ? UNION ALL SELECT guest FROM linked_guests WHERE account = ?)`
    return this.connection.exists(sql, id, user, user)
  }

  /**
   * Returns whether a paid or shipped order has used a once-per-customer discount with the customer's email
   * address. Three things are looked up: the address in `email`, the address of the account `user`, and the
   * account that is registered with `email`.
   *
   * Unpaid orders don't count, because anybody could otherwise use up a stranger's discount by entering the
   * stranger's address.
   */
  hasEmailUsed({ id }: Key, { user, email }: Customer): boolean {
    const own = this.connection.oneValue<string>('SELECT email_key FROM accounts WHERE id = ?', user)
    const [given = null, registered = null] = [email, own].map((one) => one && hashEmail(one))
    const sql = `SELECT 1 FROM discount_uses WHERE discount = ? AND is_confirmed = 1 AND customer IN (
      SELECT ? UNION ALL SELECT ? UNION ALL SELECT id FROM accounts WHERE email_key = ?)`
    return this.connection.exists(sql, id, given, registered, foldEmail(email ?? ''))
  }

  /**
   * Counts an order's use of a discount. For a once-per-customer discount, it also records the `customer`,
   * which is otherwise null.
   */
  use({ id, code }: Key, order: OrderId, customer: Customer | null): void {
    this.connection.run('UPDATE discounts SET uses = uses + 1 WHERE code = ?', code)
    if (customer === null) return
    const sql = 'INSERT INTO discount_uses (discount, customer, "order") VALUES (?, ?, ?)'
    const { user, email } = customer
    for (const key of email === undefined ? [user] : [user, hashEmail(email)])
      this.connection.run(sql, id, key, order)
  }

  /** Adds `count` to the uses of each promotion. A new promotion with the same code is not affected. */
  addUses(promotions: readonly AppliedPromotion[] | undefined, count: number): void {
    for (const { code, id } of promotions ?? [])
      this.connection.run('UPDATE discounts SET uses = uses + ? WHERE code = ? AND id = ?', count, code, id)
  }

  /**
   * Marks an order's use of a discount as confirmed. From then on, `hasEmailUsed` counts it against the
   * order's email address.
   */
  confirm(order: OrderId): void {
    this.connection.run('UPDATE discount_uses SET is_confirmed = 1 WHERE "order" = ?', order)
  }

  /**
   * Reverses `use`, so that the code can be used again. If the discount was deleted, a new discount with the
   * same code is not affected.
   */
  release({ id, code }: Key, order: OrderId): void {
    this.connection.run('UPDATE discounts SET uses = uses - 1 WHERE code = ? AND id = ?', code, id)
    this.connection.run('DELETE FROM discount_uses WHERE "order" = ?', order)
  }
}
