import { parseInstant, formatInstant } from '#node/core/log/outcome.ts'
import type { Value } from '#node/core/sqlite/connection.ts'
import { PublishingTable } from '#node/shop/events/events-table.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { takePage } from '#util/batches.ts'
import { invalidRequest } from '#util/field-errors.ts'
import type { OrderId, UserId } from '#util/ids.ts'
import type {
  Statement,
  Withdrawal,
  WithdrawalKind,
  WithdrawalPage,
  WithdrawalQuery,
  withdrawalEventTypes,
} from './withdrawal.ts'

/** The tables of `shop.db` that withdrawal commands read and write. */
export type WithdrawalRows = OrderRows & { readonly withdrawals: WithdrawalTable }

/** The columns of `withdrawals` that make up a `Withdrawal`. `statement` is null once it was erased. */
type WithdrawalRow = {
  readonly id: string
  readonly receivedAtMs: number
  readonly statement: string | null
  readonly order: OrderId | null
  readonly orderNumber: string | null
  readonly isLate: number
  readonly receipt: Withdrawal['receipt']
  readonly resolvedAtMs: number | null
  /** The JSON of `Withdrawal.return`. */
  readonly request: string | null
}

const select = `SELECT id, received_at_ms AS receivedAtMs, statement, "order", order_number AS orderNumber,
  is_late AS isLate, receipt, resolved_at_ms AS resolvedAtMs, request FROM withdrawals`
const numbersSql = {
  any: 'SELECT number FROM withdrawals WHERE number < ? ORDER BY number DESC LIMIT ?',
  open: `SELECT number FROM withdrawals INDEXED BY open_withdrawals
    WHERE resolved_at_ms IS NULL AND number < ? ORDER BY number DESC LIMIT ?`,
  resolved: `SELECT number FROM withdrawals INDEXED BY resolved_withdrawals
    WHERE resolved_at_ms IS NOT NULL AND number < ? ORDER BY number DESC LIMIT ?`,
  ofKind: `SELECT number FROM withdrawals INDEXED BY withdrawals_by_kind
    WHERE (request IS NULL) = ? AND number < ? ORDER BY number DESC LIMIT ?`,
  ofKindAndStatus: `SELECT number FROM withdrawals INDEXED BY withdrawals_by_kind_and_status
    WHERE (request IS NULL) = ? AND (resolved_at_ms IS NULL) = ? AND number < ? ORDER BY number DESC LIMIT ?`,
  // A null parameter matches every row. An order has at most `linkedMax` rows.
  ofOrder: `SELECT number FROM withdrawals INDEXED BY withdrawals_by_order
    WHERE "order" = ? AND ifnull((request IS NULL) = ?, 1) AND ifnull((resolved_at_ms IS NULL) = ?, 1)
    AND number < ? ORDER BY number DESC LIMIT ?`,
}
const erase = 'UPDATE withdrawals SET statement = NULL, email_key = NULL, account = NULL'

function toWithdrawal(row: WithdrawalRow): Withdrawal {
  return {
    id: row.id,
    receivedAt: formatInstant(row.receivedAtMs),
    ...(row.statement !== null && { statement: JSON.parse(row.statement) as Statement }),
    order: row.order === null ? null : { id: row.order, number: row.orderNumber ?? '' },
    isLate: row.isLate === 1,
    receipt: row.receipt,
    resolvedAt: row.resolvedAtMs === null ? null : formatInstant(row.resolvedAtMs),
    ...(row.request !== null && { return: JSON.parse(row.request) as Withdrawal['return'] }),
  }
}

/** Returns the values of the columns that can change: the order, the resolution, the statement and the return. */
function listChangeable({ order, isLate, resolvedAt, statement, return: request }: Withdrawal): Value[] {
  return [
    order?.id ?? null,
    order?.number ?? null,
    Number(isLate),
    resolvedAt === null ? null : parseInstant(resolvedAt),
    statement ? JSON.stringify(statement) : null,
    request ? JSON.stringify(request) : null,
  ]
}

/**
 * The `withdrawals` table. When an order's contact is erased, a SQL trigger erases the statements of its
 * withdrawals too.
 */
export class WithdrawalTable extends PublishingTable<typeof withdrawalEventTypes> {
  /** Called with the order of each withdrawal that changes, because it may have had its last open request. */
  touchOrder?: (order: OrderId) => void

  get(id: string): Withdrawal | null {
    const row = this.connection.one<WithdrawalRow>(`${select} WHERE id = ?`, id)
    return row === undefined ? null : toWithdrawal(row)
  }

  /**
   * Stores a new withdrawal, and publishes `withdrawal.received`. An erasure finds it by the other parameters.
   * @param emailKey The statement's address, from `toComparableEmail`.
   * @param account The account that submitted it, if it matched no order.
   */
  insert(withdrawal: Withdrawal, emailKey: string, account: UserId | null): void {
    const { id, receivedAt, receipt } = withdrawal
    const sql = `INSERT INTO withdrawals (id, received_at_ms, receipt, email_key, account,
      "order", order_number, is_late, resolved_at_ms, statement, request) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`
    this.connection.run(
      sql,
      id,
      parseInstant(receivedAt),
      receipt,
      emailKey,
      account,
      ...listChangeable(withdrawal),
    )
    this.appendEvent('withdrawal.received', id)
  }

  /** Stores a changed withdrawal, and publishes `event`. */
  update(withdrawal: Withdrawal, event: (typeof withdrawalEventTypes)[number] = 'withdrawal.updated'): void {
    const { order } = this.get(withdrawal.id)!
    if (order !== null) this.touchOrder?.(order.id)
    const sql = `UPDATE withdrawals SET "order" = ?, order_number = ?, is_late = ?, resolved_at_ms = ?,
      statement = ?, request = ? WHERE id = ?`
    this.connection.run(sql, ...listChangeable(withdrawal), withdrawal.id)
    this.appendEvent(event, withdrawal.id)
  }

  hasOpen(order: OrderId): boolean {
    const sql = `SELECT 1 FROM withdrawals INDEXED BY withdrawals_by_order
      WHERE "order" = ? AND resolved_at_ms IS NULL`
    return this.connection.exists(sql, order)
  }

  /** Publishes that staff have closed a return with unsettled units. It needs feature level 5. */
  publishClosing(id: string): void {
    this.appendEvent('withdrawal.closed', id)
  }

  /** Returns those of some orders that have an open return. */
  listOrdersWithOpenReturn(orders: readonly OrderId[]): OrderId[] {
    const sql = `SELECT 1 FROM withdrawals INDEXED BY withdrawals_by_order
      WHERE "order" = ? AND request IS NOT NULL AND resolved_at_ms IS NULL`
    return orders.filter((order) => this.connection.exists(sql, order))
  }

  /** Returns all withdrawals of an order, newest first. */
  listOfOrder(order: OrderId): Withdrawal[] {
    const sql = `${select} WHERE "order" = ? ORDER BY number DESC`
    return this.connection.all<WithdrawalRow>(sql, order).map(toWithdrawal)
  }

  /** Returns the row numbers of the matching withdrawals that precede `before`, newest first. */
  #listNumbers({ status, kind, order, limit }: WithdrawalQuery, before = Number.MAX_SAFE_INTEGER): number[] {
    const { connection } = this
    const isStatement = kind === undefined ? null : Number(kind === 'statement')
    const isOpen = status === undefined ? null : Number(status === 'open')
    if (order !== undefined)
      return connection.numbers(numbersSql.ofOrder, order, isStatement, isOpen, before, limit)
    if (isStatement === null) return connection.numbers(numbersSql[status ?? 'any'], before, limit)
    return isOpen === null
      ? connection.numbers(numbersSql.ofKind, isStatement, before, limit)
      : connection.numbers(numbersSql.ofKindAndStatus, isStatement, isOpen, before, limit)
  }

  /**
   * Returns a page of withdrawals, newest first. It ends early at `pageLengthMax`, and the rows after that are
   * not read, because each return holds the titles of up to 500 lines.
   * @throws `invalid-request` for an unknown cursor
   */
  page({ cursor, ...query }: WithdrawalQuery): WithdrawalPage {
    const { connection } = this
    const [before] =
      cursor === undefined ? [] : connection.numbers('SELECT number FROM withdrawals WHERE id = ?', cursor)
    if (cursor !== undefined && before === undefined)
      throw invalidRequest('cursor: there is no such withdrawal')
    const numbers = this.#listNumbers({ ...query, limit: query.limit + 1 }, before)
    const items = takePage(
      numbers
        .values()
        .take(query.limit)
        .map((number) => toWithdrawal(connection.one<WithdrawalRow>(`${select} WHERE number = ?`, number)!)),
    )
    return { items, next: numbers.length > items.length ? items.at(-1)!.id : null }
  }

  /**
   * Returns a sorted page of the ids of the withdrawals with this email address. The ids are typed as
   * `OrderId`, because an erasure adds them to the list of erased orders.
   */
  listIdsByEmail(emailKey: string, afterId: string, limit: number): OrderId[] {
    const sql = 'SELECT id FROM withdrawals WHERE email_key = ? AND id > ? ORDER BY id LIMIT ?'
    return this.connection.column(sql, emailKey, afterId, limit)
  }

  countOpen(max: number, kind?: WithdrawalKind): number {
    return this.#listNumbers({ status: 'open', kind, limit: max }).length
  }

  countOfAccount(account: UserId): number {
    return this.connection.numbers('SELECT 1 FROM withdrawals WHERE account = ?', account).length
  }

  /** Counts the receipts of one kind since a time: those to one address, or all if `emailKey` is null. */
  countReceipts(receipt: 'full' | 'short', emailKey: string | null, sinceMs: number): number {
    const sql = "SELECT 1 FROM withdrawals WHERE receipt != 'none' AND receipt = ? AND received_at_ms > ?"
    return emailKey === null
      ? this.connection.numbers(sql, receipt, sinceMs).length
      : this.connection.numbers(`${sql} AND email_key = ?`, receipt, sinceMs, emailKey).length
  }

  /**
   * Erases a withdrawal's statement, and ignores an unknown id. If the linked order is waiting to be erased
   * once it closes, the statement stays, and is erased together with that order.
   */
  erase(id: string): void {
    const sql = `${erase} WHERE id = ? AND NOT EXISTS (SELECT 1
      FROM orders JOIN order_contacts USING (log_index)
      WHERE orders.id = withdrawals."order" AND is_erasure_pending = 1)`
    this.connection.run(sql, id)
  }

  /** Erases the statements that an account submitted, and that matched no order. */
  eraseOfAccount(account: UserId): void {
    this.connection.run(`${erase} WHERE account = ?`, account)
  }
}
