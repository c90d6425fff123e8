import { CachedMax } from '#node/core/sqlite/cached-max.ts'
import { Table } from '#node/core/state/table.ts'
import type { LogIndex, OrderId, UserId } from '#util/ids.ts'

/**
 * The guests and orders that one log entry erased, by their random ids. `orders` also has the ids of other rows,
 * and the results of `hashAddress`.
 */
type Erasure = { index: LogIndex; guests: UserId[]; orders: OrderId[] }

/**
 * An account's erasure in progress. The orders of `user` (the account or a guest linked to it) have been
 * processed through log index `afterIndex`.
 */
export type ErasureJob = { readonly account: UserId; readonly user: UserId; readonly afterIndex: LogIndex }

/** Tables `erasures` and `erasure_jobs`. */
export class ErasureTable extends Table {
  readonly #newest = new CachedMax(this.connection, 'SELECT max("index") FROM erasures')

  /**
   * Stores which guests and orders a log entry erased. The row is never deleted, so that a member still
   * learns of the erasure however long it was offline.
   */
  append({ index, guests = [], orders = [] }: { index: LogIndex } & Partial<Erasure>): void {
    const sql = 'INSERT INTO erasures ("index", guests, orders) VALUES (?, ?, ?)'
    this.connection.run(sql, index, JSON.stringify(guests), JSON.stringify(orders))
    this.#newest.invalidate()
  }

  /** Returns the log index of the latest recorded erasure, or 0. */
  newestIndex(): LogIndex {
    return this.#newest.get()
  }

  since(afterIndex: LogIndex, limit: number): Erasure[] {
    const sql = 'SELECT "index", guests, orders FROM erasures WHERE "index" > ? ORDER BY "index" LIMIT ?'
    return this.connection
      .all<{ index: LogIndex; guests: string; orders: string }>(sql, afterIndex, limit)
      .map(({ index, guests, orders }) => ({
        index,
        guests: JSON.parse(guests) as UserId[],
        orders: JSON.parse(orders) as OrderId[],
      }))
  }

  /** Returns the next unfinished job in the order of account ids, or null. */
  nextJob(afterAccount = ''): ErasureJob | null {
    const sql = `SELECT account, user, after_index AS afterIndex FROM erasure_jobs WHERE account > ?
      ORDER BY account LIMIT 1`
    return this.connection.one<ErasureJob>(sql, afterAccount) ?? null
  }

  putJob({ account, user, afterIndex }: ErasureJob): void {
    const sql = 'INSERT OR REPLACE INTO erasure_jobs (account, user, after_index) VALUES (?, ?, ?)'
    this.connection.run(sql, account, user, afterIndex)
  }

  deleteJob(account: UserId): void {
    this.connection.run('DELETE FROM erasure_jobs WHERE account = ?', account)
  }
}
