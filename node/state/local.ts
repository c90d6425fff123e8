import { EndedSessionTable } from '../accounts/ended-sessions-table.ts'
import { CartTable } from '../carts/carts-table.ts'
import { RecordTable } from '../homes/records-table.ts'
import type { ClusterId, LogIndex, UserId } from '../kit/ids.ts'
import { OutboxTable } from '../orders/outbox-table.ts'
import type { Connection, Durability } from '../sqlite/connection.ts'
import { Meta } from '../sqlite/meta.ts'

/** `local.db`, with the tables of each room. */
export class LocalDatabase {
  readonly #connection: Connection
  readonly #meta: Meta
  readonly records: RecordTable
  readonly carts: CartTable
  readonly endedSessions: EndedSessionTable
  readonly outbox: OutboxTable

  constructor(connection: Connection) {
    this.#connection = connection
    this.#meta = new Meta(connection)
    this.records = new RecordTable(connection)
    this.carts = new CartTable(connection, this.#meta)
    this.endedSessions = new EndedSessionTable(connection, this.#meta)
    this.outbox = new OutboxTable(connection)
  }

  /** One transaction: the group commit of many shoppers' writes. */
  transaction<T>(work: () => T, durability?: Durability): T {
    return this.#connection.transaction(work, durability)
  }

  /** Resolves once everything that was committed before is on disk. */
  async flushed(): Promise<void> {
    await this.#connection.flushed()
  }

  clusterId(): ClusterId | null {
    return this.#meta.clusterId()
  }

  setClusterId(clusterId: ClusterId): void {
    this.#meta.setClusterId(clusterId)
  }

  /** Deletes cart and record of an erased user, and remembers that it is gone. Its orders stay in the outbox until they are decided. */
  eraseUser(user: UserId): void {
    this.transaction(() => {
      this.carts.delete(user)
      this.records.delete(user)
      this.endedSessions.erase(user)
    })
  }

  /** Tests whether this much space is there. Fault `disk-full` if not. */
  reserve(sizeBytes: number): void {
    // Two transactions: SQLite does not write pages that one transaction takes and frees.
    this.#connection.run(
      `INSERT OR REPLACE INTO meta (key, value) VALUES ('reserve', zeroblob(?))`,
      sizeBytes,
    )
    this.#connection.run(`DELETE FROM meta WHERE key = 'reserve'`)
  }

  /** Rows written since the database was opened. */
  writtenRows(): number {
    return this.#connection.writtenRows()
  }

  /** Removes the bytes of deleted rows from the files, as `Connection.wipe`. */
  async wipe(pause: () => Promise<void>): Promise<void> {
    await this.#connection.wipe(pause)
  }

  /** The log index through which erased data is gone from all files of this node. */
  purgedIndex(): LogIndex {
    return this.#meta.get('purged_index', 0)
  }

  setPurgedIndex(index: LogIndex): void {
    this.#meta.set('purged_index', index)
  }

  close(): void {
    this.#connection.close()
  }
}
