import {
  chmodSync,
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import Database from 'better-sqlite3'
import { logSchema } from '#node/core/log/schema.ts'
import { hasStaleWal } from '#node/core/sqlite/clean-close.ts'
import { Connection, translateError } from '#node/core/sqlite/connection.ts'
import { OpenFile } from '#node/core/sqlite/files.ts'
import {
  describeOldRelease,
  findFormatRefusal,
  readFormatVersion,
  readHeader,
} from '#node/core/sqlite/format.ts'
import { predatesBaseline } from '#node/core/sqlite/migrations.ts'
import { openFile, openMemory, syncDirectory, ownerOnly, type Schema } from '#node/core/sqlite/open.ts'
import { closing } from '#util/closing.ts'
import { CorruptDatabaseError, UnlinkedFileError, StorageError } from '#util/errors.ts'
import { seePage } from '#util/pages.ts'
import { coreStorage } from './core-schema.ts'
import { removeInStepsSync } from './large-files.ts'
import type { Layout } from './layout.ts'
import { incomingFilePrefix, snapshotFilePrefix } from './shop.ts'

/** The name of one of a node's three databases. */
export type StoreName = 'log' | 'shop' | 'local'
/** All three database names. */
export const storeNames: readonly StoreName[] = ['log', 'shop', 'local']
/** The connections to all three databases. */
export type Connections = { readonly [N in StoreName]: Connection }
/** Serialized databases, for in-memory nodes. `undefined` stands for a missing file. */
export type SerializedStores = { readonly [N in StoreName]: Buffer | undefined }

/**
 * A marker file that exists while a new node (`creating`), `souk restore` or `souk recover` writes the
 * databases. After a crash, a creation or restore starts over, and a recovery resumes. A node refuses to
 * start while a restore or recovery is unfinished.
 */
type Marker = 'creating' | 'restoring' | 'recovering'
type Schemas = { readonly [N in StoreName]: Schema }

/**
 * Where a node's three databases are stored: a directory, or memory in tests. The optional methods concern
 * files.
 */
export interface StorageBackend {
  /** The name to use in error messages. */
  readonly title: string
  /** The data directory, or null for memory. */
  readonly directory: string | null
  /**
   * Databases whose files were deleted or replaced during the last run, and were restored on opening from the
   * copies that the node saved before it stopped.
   */
  readonly rescued: readonly StoreName[]
  has(name: StoreName): boolean
  open(name: StoreName): Connection
  create(name: StoreName): Connection
  /** Renames a corrupt database, so that an operator can still inspect it. */
  setAside?(name: StoreName): void
  /** Makes `open` throw `CorruptDatabaseError`, even after a restart, until the database is set aside. */
  markUnusable?(name: StoreName, failure: StorageError): void
  /**
   * If an open database's files were deleted or replaced, saves a copy for the next start. Returns whether it
   * did.
   */
  rescue?(name: StoreName, connection: Connection): Promise<boolean>
  /** Returns an error if the directory's lock file was deleted or replaced, otherwise null. */
  findLockLoss?(): StorageError | null
  /** Creates a database from its serialized bytes. */
  createFromBytes(name: StoreName, bytes: Iterable<Uint8Array>): Connection
  /** Durably writes an empty marker file. */
  mark?(marker: Marker): void
  unmark?(marker: Marker): void
  release?(): void
}

/** In-memory databases, for tests and the simulator. */
export class MemoryStorage implements StorageBackend {
  readonly title = 'memory'
  readonly directory = null
  readonly rescued = []
  readonly #schemas: Schemas
  readonly #files: Partial<SerializedStores>

  constructor({ schemas }: Layout, files: Partial<SerializedStores> = {}) {
    this.#schemas = { ...schemas, log: logSchema }
    this.#files = files
  }

  has(name: StoreName): boolean {
    return this.#files[name] !== undefined
  }

  open(name: StoreName): Connection {
    return this.#open(name, this.#files[name])
  }

  create(name: StoreName): Connection {
    return this.#open(name, undefined)
  }

  createFromBytes(name: StoreName, bytes: Iterable<Uint8Array>): Connection {
    return this.#open(name, Buffer.concat([...bytes]))
  }

  #open(name: StoreName, bytes: Buffer | undefined): Connection {
    return new Connection(`${name}.db`, openMemory(`${name}.db`, this.#schemas[name], bytes))
  }
}

/** The mode of all directories that may contain personal data. */
export const ownerOnlyDirectory = 0o700
/** Suffix of the marker file that records why a database must not be opened. */
const unusableSuffix = '.unusable'
/** Suffix of the copy that a running node saves of an open database whose files were deleted or replaced. */
const rescuedSuffix = '.rescued'

const sidecars = ['', '-wal', '-shm', '-journal'] as const

const isDirectory = (path: string): boolean =>
  statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false

/**
 * Like `mkdir -p`, with owner-only permissions. Node's `recursive` option hangs on paths such as `/proc/x`.
 */
export function makeDirectory(path: string): void {
  if (isDirectory(path)) return
  if (dirname(path) !== path) makeDirectory(dirname(path))
  try {
    mkdirSync(path, { mode: ownerOnlyDirectory })
  } catch (error) {
    // Ignore the error if another process has just created the directory.
    if (!isDirectory(path)) throw error
  }
}

/**
 * Returns why SQLite must not open the databases of a data directory, or null if it may: the directory mixes
 * the files of two copies, or has a format that this release can't use. It changes no data in the directory.
 */
export function findDirectoryRefusal(directory: string): string | null {
  // Skip the checks after an interrupted creation or restore. Its files are incomplete, and the next attempt
  // deletes them. But a shop's directory may have been copied over a new node's, and must not be deleted.
  if (existsSync(join(directory, 'restoring'))) return null
  if (existsSync(join(directory, 'creating')))
    return storeNames.some((name) => isFromCluster(directory, name))
      ? 'it has a shop’s databases, mixed with the files of a new node; nothing was changed. ' +
          `Copy the stopped original again, into an empty directory. ${seePage('troubles/does-not-start')}`
      : null
  // Find databases whose WAL was left by an earlier copy of the directory. Skip those marked unusable, which
  // are never opened: they are either set aside together with their WAL, or the node doesn't start.
  const stale = storeNames.filter((name) => {
    const path = join(directory, `${name}.db`)
    return hasStaleWal(path) && !existsSync(path + unusableSuffix)
  })
  if (stale.length > 0)
    return (
      'it has files of an earlier copy, which would undo newer changes; nothing was changed. ' +
      'Copy the stopped original again, into an empty directory. ' +
      `If it is gone, delete ${stale.map((name) => `${name}.db-wal`).join(', ')}. ` +
      seePage('troubles/does-not-start')
    )
  const version = readFormatVersion(join(directory, 'log.db'), logSchema.applicationId)
  const refusal = version === null ? null : findFormatRefusal(version)
  return refusal ?? (isFromOldRelease(join(directory, 'shop.db')) ? describeOldRelease() : null)
}

/** Returns whether a database has been used in a cluster, unlike those of a node that is being created. */
function isFromCluster(directory: string, name: StoreName): boolean {
  const path = join(directory, `${name}.db`)
  // Don't open a database whose WAL comes from the new node, because that WAL would hide its content.
  if (hasStaleWal(path)) return true
  const sql =
    name === 'log'
      ? 'SELECT 1 FROM node WHERE cluster_id NOT NULL'
      : "SELECT 1 FROM meta WHERE key = 'cluster_id'"
  return peekDatabase(path, (database) => database.prepare(sql).get() !== undefined)
}

/**
 * Returns whether `shop.db` is older than the `baseline`, so that an earlier release must migrate it first.
 * The latest migrations may exist only in the WAL, so this opens the file with SQLite instead of reading its
 * header.
 */
function isFromOldRelease(path: string): boolean {
  return peekDatabase(path, (shop) => predatesBaseline(shop, { core: coreStorage.migrations!.shop! }))
}

/**
 * Returns whether `test` holds for a database, or false if the file is missing or damaged. Opening the file may
 * rebuild the WAL index in its `-shm` file, which holds no data.
 */
function peekDatabase(path: string, test: (database: Database.Database) => boolean): boolean {
  if (readHeader(path) === null) return false
  try {
    // Open the file read-only if it has a WAL, and writable if it has none, so that closing it changes no
    // file. A writable connection would checkpoint an existing WAL into the database, and a read-only
    // connection would leave a newly created WAL behind.
    using database = closing(new Database(path, { readonly: existsSync(`${path}-wal`) }))
    return test(database)
  } catch {
    // Ignore a damaged file here. The damage is reported when the node opens the database.
    return false
  }
}

/**
 * Returns the id of the cluster that a data directory belongs to, or null if it has none yet. It does not
 * lock the directory, so a node may be running.
 * @throws StorageError if the directory is damaged, or `findDirectoryRefusal` refuses it.
 */
export function peekClusterId(directory: string): string | null {
  return peekNode(directory, 'cluster_id')
}

/**
 * Returns why no node may start in a data directory again, or null. It reads and throws like `peekClusterId`.
 */
export function peekStaleReason(directory: string): string | null {
  return peekNode(directory, 'stale_reason')
}

function peekNode(directory: string, column: 'cluster_id' | 'stale_reason'): string | null {
  const has = (name: string): boolean => existsSync(join(directory, name))
  if (has('creating') || has('restoring') || !storeNames.some((name) => has(`${name}.db`))) return null
  const refusal = findDirectoryRefusal(directory)
  if (refusal !== null) throw new StorageError(directory, refusal)
  try {
    using log = closing(new Database(join(directory, 'log.db'), { readonly: true }))
    const row = log.prepare('SELECT cluster_id, stale_reason FROM node').get()
    return (row as Record<typeof column, string | null>)[column]
  } catch (error) {
    throw new StorageError(directory, "log.db can't be read; move the directory aside", error)
  }
}

type Lock = { readonly file: OpenFile; release(): void }

/**
 * Locks the directory through an exclusive SQLite lock on `lock.db`, which the OS releases when the process
 * dies.
 */
function lockDirectory(directory: string): Lock {
  const file = join(directory, 'lock.db')
  const lock = new Database(file, { timeout: 0 })
  try {
    chmodSync(file, ownerOnly)
    lock.exec('BEGIN EXCLUSIVE')
    const opened = new OpenFile(file)
    const release = (): void => {
      if (!lock.open) return
      lock.close()
      opened.close()
    }
    return { file: opened, release }
  } catch (error) {
    lock.close()
    const code = (error as { code?: unknown }).code
    if (typeof code === 'string' && code.startsWith('SQLITE_BUSY'))
      throw new StorageError(directory, 'another node is running in this directory', error)
    throw translateError(file, error)
  }
}

/** Databases in a locked data directory. */
export class DirectoryStorage implements StorageBackend {
  readonly title: string
  readonly directory: string
  readonly rescued: readonly StoreName[]
  readonly #schemas: Schemas
  #lock: Lock

  /**
   * Creates the directory (except for `recover`), locks it, and cleans up after a crash.
   * @throws StorageError if it is locked, if `findDirectoryRefusal` refuses it, or if a recovery or restore
   * is unfinished and `purpose` is not to resume it.
   */
  constructor({ schemas }: Layout, directory: string, purpose: 'run' | 'recover' | 'restore' = 'run') {
    this.#schemas = { ...schemas, log: logSchema }
    this.title = directory
    this.directory = directory
    if (purpose === 'recover' && !existsSync(directory)) throw new StorageError(directory, 'there is no node')
    const refusal = findDirectoryRefusal(directory)
    if (refusal !== null) throw new StorageError(directory, refusal)
    try {
      makeDirectory(directory)
      this.#lock = lockDirectory(directory)
    } catch (error) {
      throw translateError(directory, error)
    }
    const isRestoring = existsSync(join(directory, 'restoring'))
    const unfinished =
      purpose !== 'recover' && this.recoveryMarker() !== null
        ? 'a recovery of this directory is unfinished; repeat `souk recover`'
        : purpose !== 'restore' && isRestoring
          ? 'a restore into this directory is unfinished; repeat `souk restore`'
          : null
    if (unfinished !== null) {
      this.release()
      throw new StorageError(directory, unfinished)
    }
    for (const name of readdirSync(directory))
      if (name.startsWith(snapshotFilePrefix) || name.startsWith(incomingFilePrefix))
        removeInStepsSync(join(directory, name))
    if (isRestoring || existsSync(join(directory, 'creating'))) {
      for (const name of storeNames)
        for (const sidecar of sidecars) rmSync(this.#path(name) + sidecar, { force: true })
      this.unmark('creating')
    }
    this.rescued = storeNames.filter((name) => existsSync(this.#path(name) + rescuedSuffix))
    for (const name of this.rescued) {
      // This database's file was deleted or replaced while the node was last running, and the node saved a
      // copy before it stopped. Install that copy, because it has the acknowledged writes. Set aside any file
      // that has taken the original's place.
      this.setAside(name, 'replaced')
      renameSync(this.#path(name) + rescuedSuffix, this.#path(name))
      syncDirectory(directory)
    }
  }

  has(name: StoreName): boolean {
    return existsSync(this.#path(name)) || existsSync(this.#path(name) + unusableSuffix)
  }

  open(name: StoreName): Connection {
    const path = this.#path(name)
    if (existsSync(path + unusableSuffix))
      throw new CorruptDatabaseError(path, `unusable (${readFileSync(path + unusableSuffix, 'utf8')})`)
    return new Connection(path, openFile(path, this.#schemas[name], false)).watchFiles()
  }

  create(name: StoreName): Connection {
    const path = this.#path(name)
    return new Connection(path, openFile(path, this.#schemas[name], true)).watchFiles()
  }

  setAside(name: StoreName, label: 'damaged' | 'replaced' = 'damaged'): void {
    const path = this.#path(name)
    let number = 1
    while (existsSync(`${path}.${label}-${number}`)) number += 1
    for (const sidecar of sidecars)
      if (existsSync(path + sidecar)) renameSync(path + sidecar, `${path}.${label}-${number}${sidecar}`)
    syncDirectory(this.directory)
    this.unmark(`${name}.db${unusableSuffix}`)
  }

  markUnusable(name: StoreName, { file, reason }: StorageError): void {
    makeDirectory(this.directory)
    const text = `${basename(file)}: ${reason}`
    writeFileSync(this.#path(name) + unusableSuffix, text, { mode: ownerOnly, flush: true })
    syncDirectory(this.directory)
  }

  async rescue(name: StoreName, connection: Connection): Promise<boolean> {
    const path = this.#path(name) + rescuedSuffix
    const loss = connection.findFileFailure()
    if (!(loss instanceof UnlinkedFileError) || existsSync(path)) return false
    makeDirectory(this.directory)
    if (this.findLockLoss() !== null) {
      // Lock the directory again, since the lock file is gone. This throws if another process has locked it
      // meanwhile.
      const lost = this.#lock
      this.#lock = lockDirectory(this.directory)
      lost.release()
    }
    // Mark the database as unusable before copying it. Otherwise, after a crash during the copy, the next
    // start would find no database and start as a new node.
    this.markUnusable(name, loss)
    const part = `${path}-new`
    for (const sidecar of sidecars) rmSync(part + sidecar, { force: true })
    writeFileSync(part, '', { mode: ownerOnly })
    // SQLite's backup API copies and fsyncs the database even though its file is deleted, because it is still
    // open.
    await connection.database.backup(part)
    renameSync(part, path)
    syncDirectory(this.directory)
    return true
  }

  findLockLoss(): StorageError | null {
    return this.#lock.file.findLoss()
  }

  createFromBytes(name: StoreName, bytes: Iterable<Uint8Array>): Connection {
    const path = this.#path(name)
    try {
      const descriptor = openSync(path, 'ax', ownerOnly)
      for (const block of bytes) writeFileSync(descriptor, block)
      fsyncSync(descriptor)
      closeSync(descriptor)
    } catch (error) {
      throw translateError(path, error)
    }
    return this.open(name)
  }

  mark(name: Marker): void {
    closeSync(openSync(join(this.directory, name), 'w', ownerOnly))
    syncDirectory(this.directory)
  }

  unmark(name: Marker | `${StoreName}.db${typeof unusableSuffix}`): void {
    rmSync(join(this.directory, name), { force: true })
    syncDirectory(this.directory)
  }

  /** Returns the marker that `beginRecovery` wrote, or null if no recovery is unfinished. */
  recoveryMarker(): unknown {
    const path = join(this.directory, 'recovering')
    return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : null
  }

  /** Writes the recovery marker atomically. */
  beginRecovery(marker: object): void {
    const path = join(this.directory, 'recovering')
    try {
      writeFileSync(`${path}-new`, JSON.stringify(marker), { mode: ownerOnly, flush: true })
      renameSync(`${path}-new`, path)
      syncDirectory(this.directory)
    } catch (error) {
      throw translateError(path, error)
    }
  }

  release(): void {
    this.#lock.release()
  }

  #path(name: StoreName): string {
    return join(this.directory, `${name}.db`)
  }
}
