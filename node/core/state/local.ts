import type { ClusterId, LogIndex, UserId } from '../../util/ids.ts'
import type { Application } from '../application.ts'
import { AssignmentTable } from '../homes/assignments-table.ts'
import type { Connection, Durability } from '../sqlite/connection.ts'
import { Meta } from '../sqlite/meta.ts'
import { addRows } from './rows.ts'

/** Says that the process was about to apply the log from entry `index` on, either in a batch or alone. */
export type ApplyAttempt = { readonly index: LogIndex; readonly isAlone: boolean }

/**
 * Says that entry `index` failed in the node's run number `starts`, and that no run until then had applied
 * it.
 */
type UnappliedEntry = { readonly index: LogIndex; readonly starts: number }

/** `local.db`: the node's data that is not derived from the log. */
export class LocalDatabase {
  readonly #connection: Connection
  readonly #meta: Meta
  readonly assignments: AssignmentTable
  readonly #modules: Application['modules']

  constructor({ modules, layout }: Application, connection: Connection) {
    this.#connection = connection
    this.#meta = new Meta(connection, layout.localMeta)
    this.#modules = modules
    this.assignments = new AssignmentTable(connection)
    for (const module of modules) addRows(this, module.localRows?.({ connection, meta: this.#meta }))
  }

  /** Runs `work` in one transaction, so that the writes of many users can share one commit. */
  transaction<T>(work: () => T, durability?: Durability): T {
    return this.#connection.transaction(work, durability)
  }

  /** Resolves when all previously committed transactions are durable. */
  async flushed(): Promise<void> {
    await this.#connection.flushed()
  }

  /** See `Connection.pendingRestart`. */
  pendingRestart(): Promise<void> | null {
    return this.#connection.pendingRestart()
  }

  clusterId(): ClusterId | null {
    return this.#meta.clusterId()
  }

  setClusterId(clusterId: ClusterId): void {
    this.#meta.setClusterId(clusterId)
  }

  /** Returns the attempt during which the previous process ended, or null. */
  applyAttempt(): ApplyAttempt | null {
    return this.#meta.get<ApplyAttempt | null>('apply_attempt', null)
  }

  /** Records an attempt, or its end. It needs no fsync, because it has to outlast only the process. */
  setApplyAttempt(attempt: ApplyAttempt | null): void {
    this.transaction(() => this.#meta.set('apply_attempt', attempt), { isFlushed: false })
  }

  /** Returns the last entry that failed without ever having been applied, or null. */
  unappliedEntry(): UnappliedEntry | null {
    return this.#meta.get<UnappliedEntry | null>('unapplied_entry', null)
  }

  /**
   * Records such an entry. It needs no fsync, because without the record the entry only waits for an
   * operator.
   */
  setUnappliedEntry(entry: UnappliedEntry): void {
    this.transaction(() => this.#meta.set('unapplied_entry', entry), { isFlushed: false })
  }

  /**
   * Deletes a user's home assignment and the user's data in all modules, and writes a permanent tombstone.
   */
  eraseUser(user: UserId): void {
    this.transaction(() => {
      this.assignments.delete(user)
      this.#connection.run('INSERT OR IGNORE INTO erased_users (user) VALUES (?)', user)
      for (const module of this.#modules) module.eraseLocalUser?.(this, user)
    })
  }

  isErased(user: UserId): boolean {
    return this.#connection.one('SELECT 1 FROM erased_users WHERE user = ?', user) !== undefined
  }

  /**
   * Checks that `sizeBytes` can be written.
   * @throws `disk-full`
   */
  reserve(sizeBytes: number): void {
    // Write and delete a filler row in separate transactions. Within one, SQLite would never write its pages
    // to disk.
    const sql = `INSERT OR REPLACE INTO meta (key, value) VALUES ('reserve', zeroblob(?))`
    this.#connection.run(sql, sizeBytes)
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

  close(): void {
    this.#connection.close()
  }
}
