import { Table } from '#node/core/state/table.ts'
import { hashPrefix } from './address-hash.ts'

/** Table `erased_addresses`: the hashes of the email addresses that no import may bring back. */
export class ErasedAddressTable extends Table {
  has(hash: string): boolean {
    return this.connection.exists('SELECT 1 FROM erased_addresses WHERE hash = ?', hash)
  }

  /** Stores those of the ids that are results of `hashAddress`. */
  add(ids: readonly string[]): void {
    for (const hash of ids.filter((id) => id.startsWith(hashPrefix)))
      this.connection.run('INSERT OR IGNORE INTO erased_addresses (hash) VALUES (?)', hash)
  }
}
