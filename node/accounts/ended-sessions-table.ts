import type { LogIndex, UserId } from '../kit/ids.ts'
import { LruMap } from '../kit/lru.ts'
import type { Connection } from '../sqlite/connection.ts'
import type { Meta } from '../sqlite/meta.ts'
import type { RevokedToken } from './account.ts'

/** Sessions in memory: a megabyte. */
const askedMax = 10_000

/** The sessions that this node refuses: tables `revoked_tokens`, `sessions_since` and `erased_users`. */
export class EndedSessionTable {
  readonly #connection: Connection
  readonly #meta: Meta
  /** Whether sessions are over, because each request asks. Empty after every write. */
  readonly #asked = new LruMap<string, boolean>(askedMax)

  constructor(connection: Connection, meta: Meta) {
    this.#connection = connection
    this.#meta = meta
    connection.onReset(() => this.#asked.clear())
  }

  #write(sql: string, ...values: readonly (string | number)[]): number {
    this.#asked.clear()
    return this.#connection.run(sql, ...values)
  }

  /** True when this session was logged off, alone or with all others of its account, or the account was erased. */
  has({ id, user, since }: { id: string; user: UserId; since: LogIndex }): boolean {
    const session = `${id} ${user} ${since}`
    const known = this.#asked.get(session)
    if (known !== undefined) return known
    const sql = `SELECT EXISTS (SELECT 1 FROM revoked_tokens WHERE id = ?)
      OR EXISTS (SELECT 1 FROM sessions_since WHERE user = ? AND "index" > ?)
      OR EXISTS (SELECT 1 FROM erased_users WHERE user = ?) AS over`
    const isOver = this.#connection.one<{ over: number }>(sql, id, user, since, user)?.over === 1
    this.#asked.set(session, isOver)
    return isOver
  }

  /** Ends the account's sessions that began before this log index. A later known index stays. */
  endBefore(user: UserId, index: LogIndex): void {
    const sql = `INSERT INTO sessions_since (user, "index") VALUES (?, ?)
      ON CONFLICT (user) DO UPDATE SET "index" = max("index", excluded."index")`
    this.#write(sql, user, index)
  }

  isErased(user: UserId): boolean {
    return this.#connection.one('SELECT 1 FROM erased_users WHERE user = ?', user) !== undefined
  }

  /** Remembers for ever that the account is gone. */
  erase(user: UserId): void {
    this.#write('DELETE FROM sessions_since WHERE user = ?', user)
    this.#write('INSERT OR IGNORE INTO erased_users (user) VALUES (?)', user)
  }

  /** A known token keeps its later expiry. `isInLog`: false when this node still has to tell the log. */
  revoke(tokens: readonly RevokedToken[], { isInLog }: { isInLog: boolean }): void {
    // A row that says as much already is not written again.
    const sql = `INSERT INTO revoked_tokens (id, expires_at_ms, is_in_log) VALUES (?, ?, ?)
      ON CONFLICT (id) DO UPDATE SET expires_at_ms = max(expires_at_ms, excluded.expires_at_ms),
        is_in_log = max(is_in_log, excluded.is_in_log)
      WHERE expires_at_ms < excluded.expires_at_ms OR is_in_log < excluded.is_in_log`
    this.#connection.transaction(() => {
      for (const { id, expiresAtMs } of tokens) this.#write(sql, id, expiresAtMs, isInLog ? 1 : 0)
    })
  }

  /** Tokens that the log does not have yet, in the order of their ids. */
  revokedToTell(afterId: string, limit: number): RevokedToken[] {
    const sql = `SELECT id, expires_at_ms AS expiresAtMs FROM revoked_tokens WHERE is_in_log = 0 AND id > ?
      ORDER BY id LIMIT ?`
    return this.#connection.all<RevokedToken>(sql, afterId, limit)
  }

  /** Drops up to `limit` tokens that ended before `timeMs`; returns how many. */
  dropRevokedBefore(timeMs: number, limit: number): number {
    const sql = `DELETE FROM revoked_tokens WHERE id IN
      (SELECT id FROM revoked_tokens WHERE expires_at_ms < ? LIMIT ?)`
    return this.#write(sql, timeMs, limit)
  }

  /** Log index of the newest erasure that this node has heard of. */
  erasedIndex(): LogIndex {
    return this.#meta.get('erased_index', 0)
  }

  setErasedIndex(index: LogIndex): void {
    this.#meta.set('erased_index', index)
  }

  /** Log index through which the news of accounts was taken in. */
  watermark(): LogIndex {
    return this.#meta.get('accounts_watermark', 0)
  }

  setWatermark(index: LogIndex): void {
    this.#meta.set('accounts_watermark', index)
  }
}
