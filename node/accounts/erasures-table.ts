import type { LogIndex, OrderId, UserId } from '../kit/ids.ts'
import type { Connection } from '../sqlite/connection.ts'

/** What one log entry erased besides an account. The ids are random, and say nothing about a person. */
export type Erasure = { index: LogIndex; guests: UserId[]; orders: OrderId[] }

/** How far the orders of an erased account are done: those of `user`, the account or a linked guest, through `afterIndex`. */
export type ErasureJob = { readonly account: UserId; readonly user: UserId; readonly afterIndex: LogIndex }

/** Tables `erasures` and `erasure_jobs`. */
export class ErasureTable {
  readonly #connection: Connection

  constructor(connection: Connection) {
    this.#connection = connection
  }

  /** Records an erasure for ever, so that a member hears of it however long it was away. */
  append({ index, guests, orders }: Erasure): void {
    const sql = 'INSERT INTO erasures ("index", guests, orders) VALUES (?, ?, ?)'
    this.#connection.run(sql, index, JSON.stringify(guests), JSON.stringify(orders))
  }

  since(afterIndex: LogIndex, limit: number): Erasure[] {
    const sql = 'SELECT "index", guests, orders FROM erasures WHERE "index" > ? ORDER BY "index" LIMIT ?'
    return this.#connection
      .all<{ index: LogIndex; guests: string; orders: string }>(sql, afterIndex, limit)
      .map(({ index, guests, orders }) => ({
        index,
        guests: JSON.parse(guests) as UserId[],
        orders: JSON.parse(orders) as OrderId[],
      }))
  }

  /** Whether the account was erased so that its open orders keep their personal data. `account.delete` keeps none. */
  keepsOpenOrders(account: UserId): boolean {
    const sql = 'SELECT 1 FROM erased_accounts JOIN erasures ON "index" = erased_index WHERE user = ?'
    return this.#connection.one(sql, account) !== undefined
  }

  /** Returns an unfinished job, the same one at every voter, or null. */
  nextJob(): ErasureJob | null {
    const sql = 'SELECT account, user, after_index AS afterIndex FROM erasure_jobs ORDER BY account LIMIT 1'
    return this.#connection.one<ErasureJob>(sql) ?? null
  }

  putJob({ account, user, afterIndex }: ErasureJob): void {
    const sql = 'INSERT OR REPLACE INTO erasure_jobs (account, user, after_index) VALUES (?, ?, ?)'
    this.#connection.run(sql, account, user, afterIndex)
  }

  deleteJob(account: UserId): void {
    this.#connection.run('DELETE FROM erasure_jobs WHERE account = ?', account)
  }
}
