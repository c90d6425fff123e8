import { emptyHoldNote, type HoldNote } from '#node/core/cluster/timelines/hold-note.ts'
import { AssignmentTable } from '#node/core/homes/assignments-table.ts'
import type { Connection, Durability } from '#node/core/sqlite/connection.ts'
import { Meta } from '#node/core/sqlite/meta.ts'
import { rewriteFirstPage } from '#node/core/sqlite/write-ahead-log.ts'
import type { ClusterId, UserId } from '#util/ids.ts'
import type { StateDefinition, StateModules } from './definition.ts'
import { addRows } from './rows.ts'
import { createRunningNote, type RunningNote } from './running-note.ts'

/**
 * The fingerprint of the request that was running when this node crashed, and the wall-clock time of the
 * restart.
 */
type Crash = { readonly fingerprint: number; readonly atMs: number }

/** `local.db`: the node's data that is not derived from the log. */
export class LocalDatabase {
  readonly #connection: Connection
  readonly #meta: Meta
  readonly assignments: AssignmentTable
  readonly running: RunningNote
  readonly #modules: StateModules

  constructor({ modules, layout }: StateDefinition, connection: Connection, directory: string | null = null) {
    this.running = createRunningNote(directory)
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

  /** Returns the latest crashes, oldest first. */
  crashes(): readonly Crash[] {
    return this.#meta.get<readonly Crash[]>('crashes', [])
  }

  setCrashes(crashes: readonly Crash[]): void {
    this.#meta.set('crashes', crashes)
  }

  holdNote(): HoldNote {
    return this.#meta.get('hold', emptyHoldNote)
  }

  /**
   * Durably stores this node's information about the hold. A hold is a state in which the cluster elects no
   * primary until an operator runs `souk recover`.
   */
  setHoldNote(note: HoldNote): void {
    this.transaction(() => this.#meta.set('hold', note))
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
    return this.#connection.exists('SELECT 1 FROM erased_users WHERE user = ?', user)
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

  /**
   * Rewrites one page without changing any row, so that the next fsync has something to write. Call it within
   * a transaction.
   */
  rewritePage(): void {
    rewriteFirstPage(this.#connection.database)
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
    this.running.close()
    this.#connection.close()
  }
}
