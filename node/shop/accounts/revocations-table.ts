import type { Database } from '#node/core/module.ts'
import { Table } from '#node/core/state/table.ts'
import type { LogIndex, UserId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'
import type { RevokedToken } from './account.ts'

/** Most sessions whose revocation status is cached, which takes about one megabyte. */
const cacheEntriesMax = 10_000

/** This node's list of revoked sessions: tables `revoked_tokens` and `sessions_since`. */
export class RevocationTable extends Table {
  /** Caches `has`, which every request calls, by session id. Cleared on every write. */
  readonly #cache = new LruMap<string, { user: UserId; since: LogIndex; isRevoked: boolean }>(cacheEntriesMax)

  constructor(database: Database) {
    super(database)
    this.connection.onReset('revoked_tokens', () => this.#cache.clear())
  }

  #write(sql: string, ...values: readonly (string | number)[]): number {
    this.#cache.clear()
    return this.connection.run(sql, ...values)
  }

  /**
   * Returns whether the session was revoked, alone or with all of its account's, or the account was erased.
   */
  has({ id, user, since }: { id: string; user: UserId; since: LogIndex }): boolean {
    const cached = this.#cache.get(id)
    if (cached?.user === user && cached.since === since) return cached.isRevoked
    const sql = `SELECT EXISTS (SELECT 1 FROM revoked_tokens WHERE id = ?)
      OR EXISTS (SELECT 1 FROM sessions_since WHERE user = ? AND "index" > ?)
      OR EXISTS (SELECT 1 FROM erased_users WHERE user = ?)`
    const isRevoked = this.connection.number(sql, id, user, since, user) === 1
    this.#cache.set(id, { user, since, isRevoked })
    return isRevoked
  }

  /** Revokes the account's sessions that began before log index `index`. The stored index never decreases. */
  revokeBefore(user: UserId, index: LogIndex): void {
    const sql = `INSERT INTO sessions_since (user, "index") VALUES (?, ?)
      ON CONFLICT (user) DO UPDATE SET "index" = max("index", excluded."index")`
    this.#write(sql, user, index)
  }

  /**
   * Deletes an erased user's row in `sessions_since`. The row is no longer needed, because `has` rejects
   * every session of a user in `erased_users`.
   */
  erase(user: UserId): void {
    this.#write('DELETE FROM sessions_since WHERE user = ?', user)
  }

  /**
   * Stores revoked tokens, keeping the later expiry of a duplicate. `isInLog` is false until they are
   * committed.
   */
  revoke(tokens: readonly RevokedToken[], { isInLog }: { isInLog: boolean }): void {
    // The WHERE clause skips writes that would change nothing.
    const sql = `INSERT INTO revoked_tokens (id, expires_at_ms, is_in_log) VALUES (?, ?, ?)
      ON CONFLICT (id) DO UPDATE SET expires_at_ms = max(expires_at_ms, excluded.expires_at_ms),
        is_in_log = max(is_in_log, excluded.is_in_log)
      WHERE expires_at_ms < excluded.expires_at_ms OR is_in_log < excluded.is_in_log`
    this.connection.transaction(() => {
      for (const { id, expiresAtMs } of tokens) this.#write(sql, id, expiresAtMs, isInLog ? 1 : 0)
    })
  }

  /** Returns a page of the tokens that are not in the log yet, ordered by id. */
  listUncommitted(afterId: string, limit: number): RevokedToken[] {
    const sql = `SELECT id, expires_at_ms AS expiresAtMs FROM revoked_tokens WHERE is_in_log = 0 AND id > ?
      ORDER BY id LIMIT ?`
    return this.connection.all(sql, afterId, limit)
  }

  /** Deletes up to `limit` tokens that expired before `timeMs`, and returns their number. */
  dropRevokedBefore(timeMs: number, limit: number): number {
    const sql = `DELETE FROM revoked_tokens WHERE id IN
      (SELECT id FROM revoked_tokens WHERE expires_at_ms < ? LIMIT ?)`
    return this.#write(sql, timeMs, limit)
  }

  /** Returns the log index of the latest erasure that this node has applied. */
  erasedIndex(): LogIndex {
    return this.meta.get('erased_index', 0)
  }

  setErasedIndex(index: LogIndex): void {
    this.meta.set('erased_index', index)
  }

  /** Returns the log index through which erased data has been purged from all of this node's files. */
  purgedIndex(): LogIndex {
    return this.meta.get('purged_index', 0)
  }

  setPurgedIndex(index: LogIndex): void {
    this.meta.set('purged_index', index)
  }

  /** Returns the log index through which this node has pulled revocations and erasures. */
  watermark(): LogIndex {
    return this.meta.get('revocations_watermark', 0)
  }

  setWatermark(index: LogIndex): void {
    this.meta.set('revocations_watermark', index)
  }
}
