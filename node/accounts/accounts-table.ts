import type { CatalogRows } from '../catalog/rows.ts'
import { emptyDigest } from '../kit/digest.ts'
import { emailKey } from '../kit/ids.ts'
import type { Digest, LogIndex, UserId } from '../kit/ids.ts'
import type { Connection } from '../sqlite/connection.ts'
import type { Meta } from '../sqlite/meta.ts'
import type { AccountRecord, RevokedToken } from './account.ts'
import type { BelongingsTable } from './belongings-table.ts'
import type { ErasureTable } from './erasures-table.ts'

/** The tables of `shop.db` that this room and those above it use. */
export type AccountRows = CatalogRows & {
  readonly accounts: AccountTable
  readonly belongings: BelongingsTable
  readonly erasures: ErasureTable
  readonly orders: { eraseContacts(user: UserId): void }
}

/** An account that was erased, or whose sessions ended. */
type AccountNotice = { index: LogIndex; user: UserId }
/** Sessions that one log entry ended. */
type RevokedNotice = { readonly index: LogIndex; readonly tokens: readonly RevokedToken[] }

/** As indexed (shop-schema.ts). */
const sessionsSince = `json_extract(json, '$.sessionsSince')`

/** Expired notices that one entry deletes. It adds only one, so the table shrinks again. */
const droppedAtOnceMax = 4

/** Tables `accounts`, `erased_accounts` and `revoked_tokens`. */
export class AccountTable {
  readonly #connection: Connection
  readonly #meta: Meta

  constructor(connection: Connection, meta: Meta) {
    this.#connection = connection
    this.#meta = meta
  }

  digest(): Digest {
    return this.#meta.get('accounts_digest', emptyDigest)
  }

  setDigest(digest: Digest): void {
    this.#meta.set('accounts_digest', digest)
  }

  get(id: UserId): AccountRecord | null {
    return this.#parsed('SELECT json FROM accounts WHERE id = ?', id)
  }

  byEmail(email: string): AccountRecord | null {
    return this.#parsed('SELECT json FROM accounts WHERE email_key = ?', emailKey(email))
  }

  /** In the order of their ids; null: from the first one on. */
  after(id: UserId | null, limit: number): AccountRecord[] {
    const sql = 'SELECT json FROM accounts WHERE id > ? ORDER BY id LIMIT ?'
    return this.#connection
      .all<{ json: string }>(sql, id ?? '', limit)
      .map(({ json }) => JSON.parse(json) as AccountRecord)
  }

  count(): number {
    return this.#connection.one<{ count: number }>('SELECT count(*) AS count FROM accounts')?.count ?? 0
  }

  put(account: AccountRecord): void {
    this.#connection.run(
      `INSERT INTO accounts (id, email_key, json) VALUES (?, ?, ?)
       ON CONFLICT (id) DO UPDATE SET email_key = excluded.email_key, json = excluded.json`,
      account.id,
      emailKey(account.email),
      JSON.stringify(account),
    )
  }

  /** Log times, the oldest first. Empty without such an account. */
  forgottenAt(id: UserId): readonly number[] {
    const row = this.#connection.one<{ forgotten: string | null }>(
      'SELECT forgotten FROM accounts WHERE id = ?',
      id,
    )
    return JSON.parse(row?.forgotten ?? '[]') as number[]
  }

  /** A trigger writes the event (shop-schema.ts). Nothing happens without such an account. */
  setForgottenAt(id: UserId, timesMs: readonly number[]): void {
    this.#connection.run('UPDATE accounts SET forgotten = ? WHERE id = ?', JSON.stringify(timesMs), id)
  }

  /** Remembers for ever that the account was erased, because any node may still have something of it. */
  delete(id: UserId, index: LogIndex): void {
    this.#connection.run('DELETE FROM accounts WHERE id = ?', id)
    this.#connection.run('INSERT INTO erased_accounts (user, erased_index) VALUES (?, ?)', id, index)
  }

  isErased(id: UserId): boolean {
    return this.#connection.one('SELECT 1 FROM erased_accounts WHERE user = ?', id) !== undefined
  }

  erasedSince(afterIndex: LogIndex, limit: number): AccountNotice[] {
    const sql = `SELECT erased_index AS "index", user FROM erased_accounts WHERE erased_index > ?
      ORDER BY erased_index LIMIT ?`
    return this.#connection.all<AccountNotice>(sql, afterIndex, limit)
  }

  /** Log index of the newest news. */
  newestIndex(): LogIndex {
    return Math.max(this.erasedIndex(), this.#loggedOffIndex(), this.#revokedIndex())
  }

  /** Log index of the newest entry that erased personal data. */
  erasedIndex(): LogIndex {
    const sql = `SELECT max(
      ifnull((SELECT max(erased_index) FROM erased_accounts), 0), ifnull((SELECT max("index") FROM erasures), 0)
    ) AS newest`
    return this.#connection.one<{ newest: number | null }>(sql)?.newest ?? 0
  }

  loggedOffSince(afterIndex: LogIndex, limit: number): AccountNotice[] {
    const sql = `SELECT ${sessionsSince} AS "index", id AS user FROM accounts WHERE ${sessionsSince} > ?
      ORDER BY ${sessionsSince} LIMIT ?`
    return this.#connection.all<AccountNotice>(sql, afterIndex, limit)
  }

  #loggedOffIndex(): LogIndex {
    const sql = `SELECT max(${sessionsSince}) AS newest FROM accounts WHERE ${sessionsSince} IS NOT NULL`
    return this.#connection.one<{ newest: number | null }>(sql)?.newest ?? 0
  }

  appendRevoked({ index, tokens }: RevokedNotice): void {
    const endsAtMs = Math.max(...tokens.map(({ expiresAtMs }) => expiresAtMs))
    const sql = 'INSERT INTO revoked_tokens ("index", ends_at_ms, tokens) VALUES (?, ?, ?)'
    this.#connection.run(sql, index, endsAtMs, JSON.stringify(tokens))
  }

  /** Deletes some of the oldest notices whose tokens all expired before `timeMs`. */
  dropRevokedBefore(timeMs: number): void {
    const sql = `DELETE FROM revoked_tokens WHERE "index" IN
      (SELECT "index" FROM revoked_tokens WHERE ends_at_ms < ? ORDER BY ends_at_ms, "index" LIMIT ?)`
    this.#connection.run(sql, timeMs, droppedAtOnceMax)
  }

  revokedSince(afterIndex: LogIndex, limit: number): RevokedNotice[] {
    const sql = 'SELECT "index", tokens FROM revoked_tokens WHERE "index" > ? ORDER BY "index" LIMIT ?'
    return this.#connection
      .all<{ index: LogIndex; tokens: string }>(sql, afterIndex, limit)
      .map(({ index, tokens }) => ({ index, tokens: JSON.parse(tokens) as RevokedToken[] }))
  }

  #revokedIndex(): LogIndex {
    const sql = 'SELECT max("index") AS newest FROM revoked_tokens'
    return this.#connection.one<{ newest: number | null }>(sql)?.newest ?? 0
  }

  #parsed(sql: string, value: string): AccountRecord | null {
    const row = this.#connection.one<{ json: string }>(sql, value)
    return row === undefined ? null : (JSON.parse(row.json) as AccountRecord)
  }
}
