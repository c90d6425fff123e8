import { RevocationTable } from '../../shop/accounts/revocations-table.ts'
import { CartTable } from '../../shop/carts/carts-table.ts'
import { AssignmentTable } from '../homes/assignments-table.ts'
import type { ClusterId, LogIndex, UserId } from '../../util/ids.ts'
import { OutboxTable } from '../../shop/orders/outbox-table.ts'
import type { Connection, Durability } from '../sqlite/connection.ts'
import { Meta } from '../sqlite/meta.ts'

/** `local.db`: the node's data that is not derived from the log. */
export class LocalDatabase {
  readonly #connection: Connection
  readonly #meta: Meta
  readonly records: AssignmentTable
  readonly carts: CartTable
  readonly revocations: RevocationTable
  readonly outbox: OutboxTable

  constructor(connection: Connection) {
    this.#connection = connection
    this.#meta = new Meta(connection)
    this.records = new AssignmentTable(connection)
    this.carts = new CartTable(connection, this.#meta)
    this.revocations = new RevocationTable(connection, this.#meta)
    this.outbox = new OutboxTable(connection)
  }

  /** Runs `work` in one transaction. Used to group-commit the writes of many shoppers. */
  transaction<T>(work: () => T, durability?: Durability): T {
    return this.#connection.transaction(work, durability)
  }

  /** Resolves when all previously committed transactions are durable. */
  async flushed(): Promise<void> {
    await this.#connection.flushed()
  }

  clusterId(): ClusterId | null {
    return this.#meta.clusterId()
  }

  setClusterId(clusterId: ClusterId): void {
    this.#meta.setClusterId(clusterId)
  }

  /** Deletes an erased user's cart and home assignment and writes a tombstone. Pending orders stay in the outbox. */
  eraseUser(user: UserId): void {
    this.transaction(() => {
      this.carts.delete(user)
      this.records.delete(user)
      this.revocations.erase(user)
    })
  }

  /** Checks that `sizeBytes` can be written. @throws `disk-full` */
  reserve(sizeBytes: number): void {
    // Two transactions, because SQLite never writes pages that are allocated and freed within one.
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

  /** Overwrites the bytes of deleted rows in the files. See `Connection.wipe`. */
  async wipe(pause: () => Promise<void>): Promise<void> {
    await this.#connection.wipe(pause)
  }

  /** Returns the log index through which erased data has been purged from all of this node's files. */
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
