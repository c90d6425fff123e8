import { Table } from '#node/core/state/table.ts'
import type { UserId } from '#util/ids.ts'
import type { Address } from '#util/postal-address.ts'
import type { SavedAddress } from './account.ts'

/** Tables `addresses` and `linked_guests`: the saved addresses and linked guests of accounts. */
export class AddressTable extends Table {
  /** Returns the account's addresses in insertion order. */
  addresses(account: UserId): SavedAddress[] {
    const sql = 'SELECT id, json FROM addresses WHERE account = ? ORDER BY number'
    return this.connection
      .all<{ id: string; json: string }>(sql, account)
      .map(({ id, json }) => ({ ...(JSON.parse(json) as Address), id }))
  }

  putAddress(account: UserId, { id, ...address }: SavedAddress): void {
    this.connection.run(
      `INSERT INTO addresses (account, id, json) VALUES (?, ?, ?)
       ON CONFLICT (account, id) DO UPDATE SET json = excluded.json`,
      account,
      id,
      JSON.stringify(address),
    )
  }

  deleteAddress(account: UserId, id: string): void {
    this.connection.run('DELETE FROM addresses WHERE account = ? AND id = ?', account, id)
  }

  linkGuest(guest: UserId, account: UserId): void {
    this.connection.run('INSERT INTO linked_guests (guest, account) VALUES (?, ?)', guest, account)
  }

  /** Returns the guests linked to the account, newest first. */
  listGuests(account: UserId, limit: number): UserId[] {
    const sql = 'SELECT guest FROM linked_guests WHERE account = ? ORDER BY guest DESC LIMIT ?'
    return this.connection.column(sql, account, limit)
  }

  /** Returns the linked guest with the next higher id, the first one for null, or null after the last. */
  guestAfter(account: UserId, after: UserId | null): UserId | null {
    const sql = 'SELECT guest FROM linked_guests WHERE account = ? AND guest > ? ORDER BY guest LIMIT 1'
    return this.connection.oneValue(sql, account, after ?? '')
  }

  /** Returns the account that a guest is linked to, or else the user itself. */
  findOwner(user: UserId): UserId {
    return this.connection.oneValue<UserId>('SELECT account FROM linked_guests WHERE guest = ?', user) ?? user
  }
}
