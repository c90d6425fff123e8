import type { UserId } from '../kit/ids.ts'
import type { Connection } from '../sqlite/connection.ts'
import type { Address, SavedAddress } from './account.ts'

/** Tables `addresses` and `adopted_guests`: what belongs to an account beside the account itself. */
export class BelongingsTable {
  readonly #connection: Connection

  constructor(connection: Connection) {
    this.#connection = connection
  }

  /** In the order in which they were added. */
  addresses(account: UserId): SavedAddress[] {
    const sql = 'SELECT id, json FROM addresses WHERE account = ? ORDER BY number'
    return this.#connection
      .all<{ id: string; json: string }>(sql, account)
      .map(({ id, json }) => ({ ...(JSON.parse(json) as Address), id }))
  }

  putAddress(account: UserId, { id, ...address }: SavedAddress): void {
    this.#connection.run(
      `INSERT INTO addresses (account, id, json) VALUES (?, ?, ?)
       ON CONFLICT (account, id) DO UPDATE SET json = excluded.json`,
      account,
      id,
      JSON.stringify(address),
    )
  }

  deleteAddress(account: UserId, id: string): void {
    this.#connection.run('DELETE FROM addresses WHERE account = ? AND id = ?', account, id)
  }

  adopt(guest: UserId, account: UserId): void {
    this.#connection.run('INSERT INTO adopted_guests (guest, account) VALUES (?, ?)', guest, account)
  }

  /** Guests who have this account now, the newest first. */
  guestsOf(account: UserId, limit: number): UserId[] {
    const sql = 'SELECT guest FROM adopted_guests WHERE account = ? ORDER BY guest DESC LIMIT ?'
    return this.#connection.all<{ guest: UserId }>(sql, account, limit).map(({ guest }) => guest)
  }

  /** Returns the linked guest with the next higher id, the first one for null, or null after the last. */
  guestAfter(account: UserId, after: UserId | null): UserId | null {
    const sql = 'SELECT guest FROM adopted_guests WHERE account = ? AND guest > ? ORDER BY guest LIMIT 1'
    return this.#connection.one<{ guest: UserId }>(sql, account, after ?? '')?.guest ?? null
  }

  /** The account to which a guest's orders belong; otherwise the user. */
  ownerOf(user: UserId): UserId {
    const sql = 'SELECT account FROM adopted_guests WHERE guest = ?'
    return this.#connection.one<{ account: UserId }>(sql, user)?.account ?? user
  }
}
