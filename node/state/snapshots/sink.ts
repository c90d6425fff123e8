/** Installs a snapshot: collects its chunks, checks them, and swaps them in. After a crash the old rows are there, or the new. */
import { close, existsSync, linkSync, openSync, renameSync, rmSync, write } from 'node:fs'
import { rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import Database from 'better-sqlite3'
import { Fault, StoreFailure, assert, isFault } from '../../kit/faults.ts'
import { translateError } from '../../sqlite/connection.ts'
import type { Connection } from '../../sqlite/connection.ts'
import { openMemory, reopenFile, syncDirectory } from '../../sqlite/open.ts'
import { truncateWriteAheadLog } from '../../sqlite/wiper.ts'
import { adopt, keepNewerMembers, refuseOlder } from './copy.ts'
import type { ShopState, SnapshotKind } from './copy.ts'
import { notTaken, readerOf, unpack } from './format.ts'
import { databaseFileOf, filesOfCopy } from './jobs.ts'
import type { SnapshotThreads } from './thread.ts'
import { shopSchema } from '../shop-schema.ts'
import { ShopTables } from '../shop-tables.ts'

/** Collects chunks in order. Nothing is visible before `install`, which is all or nothing. */
export interface SnapshotSink {
  write(bytes: Uint8Array): Promise<void>
  /**
   * Checks the copy (integrity, cluster id, digest) while the node works on, then, in one turn, that it is not older
   * than what the node has by then, swaps it in, and calls `swapped` before anything else can look at the new rows.
   * Rejects with Fault when it is refused (nothing is changed then), with StoreFailure when the node can't go on.
   */
  install(swapped?: () => void): Promise<void>
  abandon(): Promise<void>
}

export type SinkOptions = {
  readonly kind: SnapshotKind
  readonly connection: Connection
  /** The state of the node's rows now. The copy is compared with it before and after the long checks. */
  readonly own: () => ShopState
}

const ownerOnly = 0o600
const writeAsync = promisify(write)
const closeAsync = promisify(close)

function ownTables({ connection }: SinkOptions): ShopTables {
  return new ShopTables(connection)
}

/** Before the swap nothing of this node was changed, so every error is about the copy, and no reason to end. */
function asFault(error: unknown): Fault {
  if (isFault(error)) return error
  return notTaken(error instanceof Error ? error.message : String(error))
}

export class MemorySink implements SnapshotSink {
  readonly #options: SinkOptions
  #chunks: Uint8Array[] | null = []

  constructor(options: SinkOptions) {
    this.#options = options
  }

  async write(bytes: Uint8Array): Promise<void> {
    assert(this.#chunks !== null, 'a snapshot that ended takes no more bytes')
    this.#chunks.push(bytes.slice())
  }

  async install(swapped?: () => void): Promise<void> {
    assert(this.#chunks !== null, 'a snapshot is installed once')
    const chunks = this.#chunks
    this.#chunks = null
    const bytes = Buffer.concat([...unpack(readerOf(chunks))])
    let database: Database.Database
    try {
      database = openMemory('snapshot', shopSchema, bytes)
    } catch (error) {
      throw asFault(error)
    }
    try {
      adopt(database, this.#options.own(), this.#options.kind)
      if (this.#options.kind === 'catalog') keepNewerMembers(database, ownTables(this.#options))
    } catch (error) {
      database.close()
      throw error
    }
    const { connection } = this.#options
    connection.database.close()
    connection.replace(database)
    swapped?.()
  }

  async abandon(): Promise<void> {
    this.#chunks = null
  }
}

export class FileSink implements SnapshotSink {
  readonly #options: SinkOptions
  readonly #path: string
  readonly #threads: SnapshotThreads
  #descriptor: number | null
  #ended = false

  /** `path` is for the incoming copy, in the directory of the database. */
  constructor(options: SinkOptions, path: string, threads: SnapshotThreads) {
    this.#options = options
    this.#path = path
    this.#threads = threads
    try {
      this.#descriptor = openSync(path, 'ax', ownerOnly)
    } catch (error) {
      throw translateError(path, error)
    }
  }

  async write(bytes: Uint8Array): Promise<void> {
    const descriptor = this.#descriptor
    assert(descriptor !== null, 'a snapshot that ended takes no more bytes')
    try {
      for (let written = 0; written < bytes.length;) {
        const { bytesWritten } = await writeAsync(descriptor, bytes, written)
        written += bytesWritten
      }
    } catch (error) {
      throw translateError(this.#path, error)
    }
  }

  async install(swapped?: () => void): Promise<void> {
    assert(this.#descriptor !== null && !this.#ended, 'a snapshot is installed once')
    const { kind, connection, own } = this.#options
    try {
      await this.#closeDescriptor()
      const job = {
        kind: 'prepare',
        snapshot: kind,
        shopFile: connection.file,
        path: this.#path,
        own: own(),
      } as const
      const copy = await this.#threads.prepare(job)
      // A copy that is being made reads the old file: it could not be closed for good.
      await this.#threads.whenNobodyReads()
      // The node worked on meanwhile.
      refuseOlder(copy, own(), kind)
      this.#addNewerMembers(copy)
      this.#emptyLog()
    } catch (error) {
      await this.abandon()
      throw asFault(error)
    }
    this.#ended = true
    const old = `${this.#path}.old`
    this.#swap(old)
    swapped?.()
    await rm(old, { force: true })
  }

  async abandon(): Promise<void> {
    if (this.#ended) return
    this.#ended = true
    await this.#closeDescriptor()
    await Promise.all(filesOfCopy(this.#path).map((file) => rm(file, { force: true })))
  }

  #addNewerMembers(copy: ShopState): void {
    if (this.#options.kind === 'full' || this.#options.own().membersVersion <= copy.membersVersion) return
    const database = reopenFile(databaseFileOf(this.#path), shopSchema)
    try {
      keepNewerMembers(database, ownTables(this.#options))
    } finally {
      database.close()
    }
  }

  /** Moves all committed rows into the old file. Refuses when another program reads it. */
  #emptyLog(): void {
    const { connection } = this.#options
    connection.endCheckpoint()
    if (!truncateWriteAheadLog(connection.database))
      throw new Fault('overloaded', 'another program reads the database', {}, { retryAfterSeconds: 1 })
  }

  /**
   * The old write-ahead log must be gone before the new file gets its name, or SQLite would replay it over the new rows.
   * Closing the last connection removes it, and the directory is synced before the rename. A failure here leaves this node
   * without a database: StoreFailure.
   */
  #swap(old: string): void {
    const { connection } = this.#options
    const file = connection.file
    try {
      connection.close()
      rmSync(`${file}-wal`, { force: true })
      rmSync(`${file}-shm`, { force: true })
      syncDirectory(dirname(file))
      // With a second name the old file outlives the rename, and is deleted later without holding up this turn.
      linkSync(file, old)
      renameSync(databaseFileOf(this.#path), file)
      syncDirectory(dirname(file))
      assert(!existsSync(`${file}-wal`), 'the new file must not meet the old write-ahead log')
      connection.replace(reopenFile(file, shopSchema))
      connection.watchFiles()
    } catch (error) {
      const translated = translateError(file, error)
      throw translated instanceof StoreFailure
        ? translated
        : new StoreFailure(file, "a snapshot can't be swapped in", error)
    }
  }

  async #closeDescriptor(): Promise<void> {
    const descriptor = this.#descriptor
    if (descriptor === null) return
    this.#descriptor = null
    await closeAsync(descriptor)
  }
}
