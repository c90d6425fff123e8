import type { Core } from '#node/core/core.ts'
import type { Database } from '#node/core/module.ts'
import { CachedMax } from '#node/core/sqlite/cached-max.ts'
import type { CatalogRows } from '#node/shop/catalog/rows.ts'
import { PublishingTable, type AppendEvent } from '#node/shop/events/events-table.ts'
import { emptyDigest } from '#util/digest.ts'
import { normalizeEmail } from '#util/email.ts'
import type { Digest, LogIndex, UserId } from '#util/ids.ts'
import type { accountEventTypes, AccountRecord, RevokedToken } from './account.ts'
import type { AddressTable } from './addresses-table.ts'
import type { EmailChangeTable } from './email-changes-table.ts'
import type { ErasedAddressTable } from './erased-addresses-table.ts'
import type { ErasureTable } from './erasures-table.ts'
import type { RevocationTable } from './revocations-table.ts'

/** What this module's services depend on. */
export type AccountContext = Core<AccountRows, { readonly revocations: RevocationTable }>

/** The tables of `shop.db` that account commands read and write. */
export type AccountRows = CatalogRows & {
  readonly accounts: AccountTable
  readonly addresses: AddressTable
  readonly emailChanges: EmailChangeTable
  readonly erasures: ErasureTable
  readonly erasedAddresses: ErasedAddressTable
  eraseUser(user: UserId): void
}

/** An account that was erased, or whose sessions were all revoked, at log index `index`. */
type AccountChange = { index: LogIndex; user: UserId }
/** The session tokens that one log entry revoked. */
type RevokedTokens = { readonly index: LogIndex; readonly tokens: readonly RevokedToken[] }

/**
 * SQL that reads an account's `sessionsSince`. SQLite uses the index on it only if both expressions match.
 */
const sessionsSince = `json_extract(json, '$.sessionsSince')`

/**
 * Most expired rows of `revoked_tokens` that one `tokens.revoke` command deletes. Each command adds only one
 * row, so expired rows can't pile up.
 */
const purgeBatchSize = 4

/** Tables `accounts`, `erased_accounts`, `replaced_accounts` and `revoked_tokens`. */
export class AccountTable extends PublishingTable<typeof accountEventTypes> {
  readonly #erasures: ErasureTable
  readonly #newestErased = new CachedMax(this.connection, 'SELECT max(erased_index) FROM erased_accounts')
  readonly #newestLoggedOut: CachedMax
  readonly #newestRevoked = new CachedMax(this.connection, 'SELECT max("index") FROM revoked_tokens')

  constructor(
    database: Database,
    erasures: ErasureTable,
    appendEvent: AppendEvent<typeof accountEventTypes>,
  ) {
    super(database, appendEvent)
    this.#erasures = erasures
    const loggedOut = `SELECT max(
      ifnull((SELECT max(${sessionsSince}) FROM accounts WHERE ${sessionsSince} IS NOT NULL), 0),
      ifnull((SELECT max(replaced_index) FROM replaced_accounts), 0))`
    this.#newestLoggedOut = new CachedMax(this.connection, loggedOut)
  }

  digest(): Digest {
    return this.meta.get('accounts_digest', emptyDigest)
  }

  setDigest(digest: Digest): void {
    this.meta.set('accounts_digest', digest)
  }

  get(id: UserId): AccountRecord | null {
    return this.connection.oneJson('SELECT json FROM accounts WHERE id = ?', id)
  }

  byEmail(email: string): AccountRecord | null {
    return this.connection.oneJson('SELECT json FROM accounts WHERE email_key = ?', normalizeEmail(email))
  }

  /** Returns a page of accounts ordered by id, starting after `id` (null: at the beginning). */
  after(id: UserId | null, limit: number): AccountRecord[] {
    const sql = 'SELECT json FROM accounts WHERE id > ? ORDER BY id LIMIT ?'
    return this.connection.allJson(sql, id ?? '', limit)
  }

  put(account: AccountRecord): void {
    const before = this.get(account.id)
    this.connection.run(
      `INSERT INTO accounts (id, email_key, json) VALUES (?, ?, ?)
       ON CONFLICT (id) DO UPDATE SET email_key = excluded.email_key, json = excluded.json`,
      account.id,
      normalizeEmail(account.email),
      JSON.stringify(account),
    )
    this.#newestLoggedOut.invalidate()
    // Append no event for an imported account, which has no password yet. Its `account.created` event follows
    // when its first password is set. Otherwise an import would make integrations send a welcome message to
    // every customer in the file.
    if (account.passwordHash === '') return
    if (!before?.passwordHash) this.appendEvent('account.created', account.id)
    else if (before.passwordHash !== account.passwordHash)
      this.appendEvent('account.password-changed', account.id)
  }

  /** Returns the cluster times of the account's recent password reset requests, oldest first. */
  getResetRequestTimes(id: UserId): readonly number[] {
    const times = this.connection.oneValue<string>(
      'SELECT reset_request_times AS times FROM accounts WHERE id = ?',
      id,
    )
    return JSON.parse(times ?? '[]') as number[]
  }

  /** Returns the client that last requested a password reset for the account, if it is known. */
  getResetClient(id: UserId): string | null {
    return this.connection.oneValue('SELECT reset_client AS client FROM accounts WHERE id = ?', id)
  }

  /**
   * Stores the times of an account's recent password reset requests and the client that made the latest
   * request, and appends an event of `type` for that request. Does nothing if the account doesn't exist.
   */
  setResetRequestTimes(
    id: UserId,
    timesMs: readonly number[],
    client: string | null,
    type: (typeof accountEventTypes)[number],
  ): void {
    const account = this.get(id)
    if (account === null) return
    this.connection.run(
      'UPDATE accounts SET reset_request_times = ?, reset_client = ? WHERE id = ?',
      JSON.stringify(timesMs),
      client,
      id,
    )
    this.appendEvent(type, id, account.sessionsSince ?? 0)
  }

  /** Deletes the account and leaves a permanent tombstone, because any node may still hold data of it. */
  delete(id: UserId, index: LogIndex): void {
    this.connection.run('DELETE FROM accounts WHERE id = ?', id)
    this.connection.run('INSERT INTO erased_accounts (user, erased_index) VALUES (?, ?)', id, index)
    this.#newestLoggedOut.invalidate()
    this.#newestErased.invalidate()
    this.appendEvent('account.deleted', id)
  }

  /**
   * Deletes the account, records `successor` as its replacement, and revokes its sessions. Unlike `delete`,
   * this does not cause the personal data in the account's orders to be erased.
   */
  replace(id: UserId, successor: UserId, index: LogIndex): void {
    const sql = 'INSERT INTO replaced_accounts (user, successor, replaced_index) VALUES (?, ?, ?)'
    this.connection.run(sql, id, successor, index)
    this.connection.run('DELETE FROM accounts WHERE id = ?', id)
    this.#newestLoggedOut.invalidate()
    this.appendEvent('account.deleted', id)
  }

  /** Returns the account that replaced the account `id`, or null if there is none or it was deleted too. */
  getSuccessor(id: UserId): AccountRecord | null {
    const sql = 'SELECT json FROM replaced_accounts CROSS JOIN accounts ON id = successor WHERE user = ?'
    return this.connection.oneJson(sql, id)
  }

  /** Returns the id of the account that the account `id` replaced, or null. */
  findPredecessor(id: UserId): UserId | null {
    return this.connection.oneValue('SELECT user FROM replaced_accounts WHERE successor = ?', id)
  }

  isErased(id: UserId): boolean {
    return this.connection.exists('SELECT 1 FROM erased_accounts WHERE user = ?', id)
  }

  /**
   * Returns the accounts that were erased at a log index. An ordinary log entry erases at most one account,
   * but a restore can record many at the same index.
   */
  listErasedAt(index: LogIndex): UserId[] {
    return this.connection.column('SELECT user FROM erased_accounts WHERE erased_index = ?', index)
  }

  erasedSince(afterIndex: LogIndex, limit: number): AccountChange[] {
    const sql = `SELECT erased_index AS "index", user FROM erased_accounts WHERE erased_index > ?
      ORDER BY erased_index LIMIT ?`
    return this.connection.all(sql, afterIndex, limit)
  }

  /** Returns the log index of the latest erasure or session revocation. */
  newestIndex(): LogIndex {
    return Math.max(this.erasedIndex(), this.#newestLoggedOut.get(), this.#newestRevoked.get())
  }

  /** Returns the log index of the latest erasure of personal data. */
  erasedIndex(): LogIndex {
    return Math.max(this.#newestErased.get(), this.#erasures.newestIndex())
  }

  loggedOutSince(afterIndex: LogIndex, limit: number): AccountChange[] {
    const sql = `SELECT ${sessionsSince} AS "index", id AS user FROM accounts WHERE ${sessionsSince} > ?
      UNION ALL SELECT replaced_index, user FROM replaced_accounts WHERE replaced_index > ?
      ORDER BY 1 LIMIT ?`
    return this.connection.all(sql, afterIndex, afterIndex, limit)
  }

  appendRevoked({ index, tokens }: RevokedTokens): void {
    const expiresAtMs = Math.max(...tokens.map((token) => token.expiresAtMs))
    const sql = 'INSERT INTO revoked_tokens ("index", expires_at_ms, tokens) VALUES (?, ?, ?)'
    this.connection.run(sql, index, expiresAtMs, JSON.stringify(tokens))
    this.#newestRevoked.invalidate()
  }

  /** Deletes a few of the oldest rows whose tokens all expired before `timeMs`. */
  dropRevokedBefore(timeMs: number): void {
    const sql = `DELETE FROM revoked_tokens WHERE "index" IN
      (SELECT "index" FROM revoked_tokens WHERE expires_at_ms < ? ORDER BY expires_at_ms, "index" LIMIT ?)`
    this.connection.run(sql, timeMs, purgeBatchSize)
    this.#newestRevoked.invalidate()
  }

  revokedSince(afterIndex: LogIndex, limit: number): RevokedTokens[] {
    const sql = 'SELECT "index", tokens FROM revoked_tokens WHERE "index" > ? ORDER BY "index" LIMIT ?'
    return this.connection
      .all<{ index: LogIndex; tokens: string }>(sql, afterIndex, limit)
      .map(({ index, tokens }) => ({ index, tokens: JSON.parse(tokens) as RevokedToken[] }))
  }
}
