import { existsSync, linkSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { appendFile, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import Database from 'better-sqlite3'
import { translateError, type Connection } from '#node/core/sqlite/connection.ts'
import { openMemory, reopenFile, syncDirectory, ownerOnly } from '#node/core/sqlite/open.ts'
import { truncateWriteAheadLog } from '#node/core/sqlite/write-ahead-log.ts'
import { createFlushCounter, removeInSteps } from '#node/core/state/large-files.ts'
import type { CoreRows } from '#node/core/state/rows.ts'
import { closing } from '#util/closing.ts'
import type { Semaphore } from '#util/concurrency.ts'
import { SoukError, StorageError, assert, isSoukError } from '#util/errors.ts'
import { overloaded } from '#util/timing.ts'
import {
  validateSnapshot,
  copyNewerMembers,
  checkNotOlder,
  type ShopState,
  type SnapshotKind,
} from './copy.ts'
import { snapshotRejected, createChunkReader, decompressBlocks } from './format.ts'
import { toDatabasePath, removeSnapshotFiles } from './jobs.ts'
import type { SnapshotThreads } from './thread.ts'

/**
 * Receives a snapshot's chunks in order and installs it atomically: a crash leaves either the old rows or the
 * new.
 */
export interface SnapshotSink {
  write(bytes: Uint8Array): Promise<void>
  /**
   * Validates the snapshot in the background. Then, synchronously, rechecks that it is not older than the
   * node's state, swaps it in and calls `swapped`.
   * @throws A `SoukError` if it is rejected (nothing changes), `StorageError` if the node can't continue.
   */
  install(swapped?: () => void): Promise<void>
  abandon(): Promise<void>
}

/** The destination of a `SnapshotSink`. */
export type SinkOptions = {
  readonly kind: SnapshotKind
  readonly connection: Connection
  readonly rows: CoreRows
  /** Returns the node's current state, which the snapshot is compared with before and after validation. */
  readonly own: () => ShopState
}

/**
 * Converts an error from before the snapshot replaced `shop.db` into a nonfatal "snapshot rejected" error.
 */
function toRejection(error: unknown): SoukError {
  if (isSoukError(error)) return error
  return snapshotRejected(error instanceof Error ? error.message : String(error))
}

/** Returns a sink that installs a snapshot into an in-memory database. */
export function createMemorySink({ kind, connection, rows, own }: SinkOptions): SnapshotSink {
  const chunks: Uint8Array[] = []
  return {
    write: async (bytes) => void chunks.push(bytes.slice()),
    install: async (swapped) => {
      const bytes = Buffer.concat([...decompressBlocks(createChunkReader(chunks.splice(0)))])
      let database: Database.Database | undefined
      try {
        database = openMemory('snapshot', rows.layout.schemas.shop, bytes)
        validateSnapshot(database, rows.layout, own(), kind)
        if (kind === 'catalog') copyNewerMembers(database, rows)
      } catch (error) {
        database?.close()
        throw toRejection(error)
      }
      connection.database.close()
      connection.replace(database)
      swapped?.()
    },
    abandon: async () => void chunks.splice(0),
  }
}

/** Installs a snapshot by renaming it over `shop.db`. */
export class FileSink implements SnapshotSink {
  readonly #options: SinkOptions
  readonly #path: string
  readonly #threads: SnapshotThreads
  readonly #fileLock: Semaphore
  readonly #isFlushDue = createFlushCounter()
  readonly #isGrowing = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)).fill(1)
  #preparing: Promise<ShopState> | null = null
  #ended = false

  /**
   * `path` is a temporary file in the database's directory. The report thread has `shop.db` open only under
   * `fileLock`.
   */
  constructor(options: SinkOptions, path: string, threads: SnapshotThreads, fileLock: Semaphore) {
    this.#fileLock = fileLock
    this.#options = options
    this.#path = path
    this.#threads = threads
    try {
      writeFileSync(path, '', { flag: 'wx', mode: ownerOnly })
    } catch (error) {
      throw translateError(path, error)
    }
  }

  async write(bytes: Uint8Array): Promise<void> {
    assert(!this.#ended, 'a finished snapshot accepts no more bytes')
    const flush = this.#isFlushDue(bytes.byteLength)
    try {
      await appendFile(this.#path, bytes, { mode: ownerOnly, flush })
    } catch (error) {
      // If the data directory was deleted, only reject the snapshot. A `StorageError` would end the process
      // before it has copied its deleted but still open databases back to disk.
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') throw toRejection(error)
      throw translateError(this.#path, error)
    }
    Atomics.notify(this.#isGrowing, 0)
    // Once the snapshot is large enough to need a flush, start decompressing it while the rest arrives.
    // Ignore an error here, because `install` awaits the same promise and throws it.
    if (flush) this.#prepare().catch(() => undefined)
  }

  async install(swapped?: () => void): Promise<void> {
    assert(!this.#ended, 'a snapshot is installed once')
    const { kind, own } = this.#options
    const reject = async (error: unknown): Promise<never> => {
      await this.abandon()
      throw toRejection(error)
    }
    this.#endWriting()
    const copy = await this.#prepare().catch(reject)
    await removeInSteps(this.#path).catch(reject)
    const old = `${this.#path}.old`
    // Wait for readers before taking the file lock. A backup or an integrity check may read `shop.db` for
    // minutes, and holding the lock that long would block all reports.
    await this.#threads.waitForReaders()
    const isInUse = await this.#fileLock.run(async () => {
      try {
        // Another reader may have begun during the wait for the lock.
        await this.#threads.waitForReaders()
        // Check the snapshot's age again, because this node's state may have advanced during validation.
        checkNotOlder(copy, own(), kind)
        this.#addNewerMembers(copy)
        this.#truncateWal()
      } catch (error) {
        await reject(error)
      }
      this.#ended = true
      const isOpenElsewhere = this.#swap(old)
      swapped?.()
      return isOpenElsewhere
    })
    await (isInUse ? rm(old, { force: true }) : removeInSteps(old))
  }

  async abandon(): Promise<void> {
    if (this.#ended) return
    this.#ended = true
    this.#endWriting()
    await this.#preparing?.catch(() => undefined)
    await removeSnapshotFiles(this.#path)
  }

  async #prepare(): Promise<ShopState> {
    const { kind, connection, rows, own } = this.#options
    this.#preparing ??= this.#threads.prepare({
      kind: 'prepare',
      snapshot: kind,
      own: own(),
      shopFile: connection.file,
      path: this.#path,
      layout: rows.layout,
      isGrowing: this.#isGrowing,
    })
    return await this.#preparing
  }

  #endWriting(): void {
    Atomics.store(this.#isGrowing, 0, 0)
    Atomics.notify(this.#isGrowing, 0)
  }

  #addNewerMembers(copy: ShopState): void {
    if (this.#options.kind === 'full' || this.#options.own().membersVersion <= copy.membersVersion) return
    const { rows } = this.#options
    using database = closing(reopenFile(toDatabasePath(this.#path), rows.layout.schemas.shop))
    copyNewerMembers(database, rows)
  }

  /**
   * Empties the WAL of the `shop.db` being replaced.
   * @throws `overloaded` if another process is reading it.
   */
  #truncateWal(): void {
    const { connection } = this.#options
    connection.endCheckpoint()
    if (!truncateWriteAheadLog(connection.database))
      throw overloaded('another process is reading the database')
  }

  /**
   * Replaces the database file. The old WAL must be durably deleted before the rename, or SQLite would replay
   * it over the new rows. Returns whether another connection, such as an operator's `sqlite3`, still has the
   * old file open.
   * @throws StorageError, because a failure leaves the node without a database.
   */
  #swap(old: string): boolean {
    const { connection, rows } = this.#options
    const file = connection.file
    try {
      connection.close()
      // If the WAL still exists, another connection has the file open, because the last connection to close
      // deletes the WAL.
      const isOpenElsewhere = existsSync(`${file}-wal`)
      rmSync(`${file}-wal`, { force: true })
      rmSync(`${file}-shm`, { force: true })
      syncDirectory(dirname(file))
      // Keep a hard link to the replaced database, so that the rename does not block on freeing its disk
      // space.
      linkSync(file, old)
      renameSync(toDatabasePath(this.#path), file)
      syncDirectory(dirname(file))
      assert(!existsSync(`${file}-wal`), 'the old write-ahead log must be gone before the new file is opened')
      connection.replace(reopenFile(file, rows.layout.schemas.shop))
      connection.watchFiles()
      return isOpenElsewhere
    } catch (error) {
      const translated = translateError(file, error)
      throw translated instanceof StorageError
        ? translated
        : new StorageError(file, "a snapshot can't be swapped in", error)
    }
  }
}
