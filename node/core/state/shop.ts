import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { memberRecordSchema } from '#node/core/cluster/member.ts'
import { Changesets } from '#node/core/sqlite/changesets.ts'
import type { Connection } from '#node/core/sqlite/connection.ts'
import { Semaphore } from '#util/concurrency.ts'
import type { LogIndex, UserId } from '#util/ids.ts'
import type { StateDefinition } from './definition.ts'
import { DroppedFields } from './dropped-fields.ts'
import { createInlineExecutor, type StepExecutor } from './reports/report.ts'
import { createReportThread } from './reports/thread.ts'
import { addRows, CoreRows } from './rows.ts'
import { RowRanges } from './scrubber/ranges.ts'
import { readShopState, type CopyKind, type ShopState, type SnapshotKind } from './snapshots/copy.ts'
import { FileSink, createMemorySink, type SnapshotSink } from './snapshots/sink.ts'
import { fileSnapshot, memorySnapshot, type SnapshotSource } from './snapshots/source.ts'
import { SnapshotThreads } from './snapshots/thread.ts'

/** The prefix of a snapshot that is being created, next to `shop.db`. Leftovers are deleted at startup. */
export const snapshotFilePrefix = 'shop.db.snapshot-'
/** The prefix of a snapshot that is being received. */
export const incomingFilePrefix = 'shop.db.incoming-'
const setAsidePattern = /\.db\.(damaged-\d+|replaced-\d+|rescued-new)/

/** `shop.db` with the tables of all modules, and the creation and installation of snapshots. */
export class ShopDatabase extends CoreRows {
  readonly application: StateDefinition
  readonly changesets: Changesets
  readonly droppedFields: DroppedFields
  readonly ranges: RowRanges
  /** Runs the steps of reports. Call its `step` method only within `exclusively`. */
  readonly reportSteps: StepExecutor
  readonly #fileLock = new Semaphore(1)
  readonly #directory: string | null
  readonly #threads = new SnapshotThreads()
  #temporaryFiles = 0

  /** `directory` contains `shop.db`, or is null for an in-memory database. */
  constructor(application: StateDefinition, connection: Connection, directory: string | null) {
    super(connection, application.layout)
    this.application = application
    this.#directory = directory
    const triggers = application.modules.flatMap((module) => module.triggers ?? [])
    this.changesets = new Changesets(connection, this.layout.columns, triggers)
    this.droppedFields = new DroppedFields(connection, this.layout.columns, [
      { table: 'members', column: 'json', schema: memberRecordSchema },
      ...application.modules.flatMap((module) => module.jsonColumns ?? []),
    ])
    this.ranges = new RowRanges(connection, this.layout)
    this.reportSteps = directory === null ? createInlineExecutor(connection) : createReportThread(connection)
    const database = { connection, meta: this.meta }
    for (const module of application.modules) addRows(this, module.rows?.(database, this))
  }

  /** Returns the log index of the latest erasure of personal data, or 0. */
  erasedIndex(): LogIndex {
    return Math.max(0, ...this.application.modules.map((module) => module.erasedIndex?.(this) ?? 0))
  }

  /** Deletes a user's rows in every module that has an `eraseUser` hook. Call it from a command. */
  eraseUser(user: UserId): void {
    for (const module of this.application.modules) module.eraseUser?.(this, user)
  }

  /**
   * Creates a consistent snapshot without blocking the node. `full` has everything, for voters and learners.
   * `catalog` has only the rows with scope `every-node`. `backup` omits the cluster-specific rows.
   */
  async snapshot(kind: CopyKind): Promise<SnapshotSource> {
    if (this.#directory === null) return memorySnapshot(this.connection, this.layout, kind)
    const path = this.#temporaryFile(snapshotFilePrefix)
    const files = { shopFile: this.connection.file, path, layout: this.layout }
    return fileSnapshot({ kind: 'make', snapshot: kind, ...files }, this.#threads)
  }

  /**
   * Returns a sink that receives a snapshot and installs it in place of this database. With `isRewind`, the
   * sink also accepts a snapshot that is older than the current rows.
   */
  receive(kind: SnapshotKind, isRewind = false): SnapshotSink {
    const options = { kind, connection: this.connection, rows: this, own: () => this.#minimumState(isRewind) }
    return this.#directory === null
      ? createMemorySink(options)
      : new FileSink(options, this.#temporaryFile(incomingFilePrefix), this.#threads, this.#fileLock)
  }

  /**
   * Prevents a snapshot from replacing `shop.db` until `reading` settles. `reading` is work that has opened
   * the file by its path.
   */
  async whileReading<T>(reading: Promise<T>): Promise<T> {
    return await this.#threads.whileReading(reading)
  }

  /**
   * Runs `work` under the file lock. Report steps, wipe steps and the swap of a snapshot hold the same lock,
   * so they never overlap.
   */
  async exclusively<T>(work: () => Promise<T>): Promise<T> {
    return await this.#fileLock.run(work)
  }

  get isClosed(): boolean {
    return !this.connection.database.open
  }

  sizeBytes(): number {
    return this.connection.sizeBytes()
  }

  /** Overwrites the bytes of deleted rows in the files. See `Connection.wipe`. */
  async wipe(pause: () => Promise<void>): Promise<void> {
    await this.connection.wipe(pause, (step) => this.exclusively(step))
  }

  /**
   * Deletes leftover database files (corrupt, replaced or partly copied), because personal data can't be
   * erased inside them.
   */
  async removeSetAsideFiles(): Promise<void> {
    if (this.#directory === null) return
    for (const name of await readdir(this.#directory))
      if (setAsidePattern.test(name)) await rm(join(this.#directory, name), { force: true })
  }

  close(): void {
    this.#threads.close()
    this.reportSteps.release()
    this.connection.close()
  }

  /**
   * Returns the state that an incoming snapshot must not be older than. If this node's rows have diverged
   * from the other voters', a snapshot with any catalog version is accepted.
   */
  #minimumState(isRewind: boolean): ShopState {
    const state = readShopState(this)
    const catalog = { ...state.catalog, version: 0 }
    if (isRewind) return { ...state, catalog, applied: { ...state.applied, index: 0 } }
    return this.diverged() === null ? state : { ...state, catalog }
  }

  #temporaryFile(prefix: string): string {
    this.#temporaryFiles += 1
    return `${this.#directory ?? '.'}/${prefix}${this.#temporaryFiles}`
  }
}
