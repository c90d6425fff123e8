/** Places for the three databases: a directory of files, or memory. */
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
import { DamagedDatabase, LostFile, StoreFailure } from '../kit/faults.ts'
import type { ClusterId } from '../kit/ids.ts'
import { Connection, translateError } from '../sqlite/connection.ts'
import { OpenFile } from '../sqlite/files.ts'
import { logSchema } from '../log/store.ts'
import { localSchema } from './local-schema.ts'
import { openFile, openMemory, syncDirectory } from '../sqlite/open.ts'
import type { Schema } from '../sqlite/open.ts'
import { shopSchema } from './shop-schema.ts'
import { incomingFilePrefix, snapshotFilePrefix } from './shop.ts'

export type StoreName = 'log' | 'shop' | 'local'
export const storeNames: readonly StoreName[] = ['log', 'shop', 'local']
export type StoreImages = { readonly [N in StoreName]: Buffer | undefined }

const schemas: { readonly [N in StoreName]: Schema } = {
  log: logSchema,
  shop: shopSchema,
  local: localSchema,
}

export interface Place {
  /** For messages. */
  readonly title: string
  /** Of the files; null in memory. */
  readonly directory: string | null
  /** Databases whose rescued copies were put in place when this was opened. */
  readonly rescued: readonly StoreName[]
  has(name: StoreName): boolean
  open(name: StoreName): Connection
  create(name: StoreName): Connection
  /** Renames a damaged database, so that an operator can still look into it. */
  setAside(name: StoreName): void
  /** Makes `open` throw DamagedDatabase from now on, also after a restart, until the database is set aside. */
  markUnusable(name: StoreName, failure: StoreFailure): void
  /** Copies an open database if its files are lost and no copy exists. The next start uses it. Returns true if it copied. */
  rescue(name: StoreName, connection: Connection): Promise<boolean>
  /** Returns why the lock no longer keeps other processes out, or null. */
  findLockLoss(): StoreFailure | null
  /** Makes a database of the bytes of one. */
  fill(name: StoreName, bytes: Iterable<Uint8Array>): Connection
  /** The three databases are created together. After a crash in between they are created again. */
  beginCreation(): void
  endCreation(): void
  release(): void
}

export class MemoryPlace implements Place {
  readonly title = 'memory'
  readonly directory = null
  readonly rescued = []
  readonly #images: StoreImages

  constructor(images: StoreImages) {
    this.#images = images
  }

  has(name: StoreName): boolean {
    return this.#images[name] !== undefined
  }

  open(name: StoreName): Connection {
    return new Connection(`${name}.db`, openMemory(`${name}.db`, schemas[name], this.#images[name]))
  }

  create(name: StoreName): Connection {
    return new Connection(`${name}.db`, openMemory(`${name}.db`, schemas[name], undefined))
  }

  fill(name: StoreName, bytes: Iterable<Uint8Array>): Connection {
    const image = Buffer.concat([...bytes])
    return new Connection(`${name}.db`, openMemory(`${name}.db`, schemas[name], image))
  }

  setAside(): void {
    // The image stays with its owner.
  }

  markUnusable(): void {
    // The image stays with its owner.
  }

  async rescue(): Promise<boolean> {
    return false
  }

  findLockLoss(): null {
    return null
  }

  beginCreation(): void {
    // Nothing outlives a crash in between.
  }

  endCreation(): void {
    // As above.
  }

  release(): void {
    // No lock to release.
  }
}

const ownerOnlyDirectory = 0o700
/** Exists from before the first database of a new node until after the last one is made. */
const creationMarker = 'creating'
/** Exists from before the first database of a survivor becomes another cluster's until after the last one has. */
const recoveryMarker = 'recovering'
/** Exists from before the first database of a back-up is written until after the last one is. */
const restoreMarker = 'restoring'
/** A recovery that was cut off goes on with this. */
export type RecoveryMarker = {
  readonly from: ClusterId
  readonly to: ClusterId
  /** The survivor held the orders. This can't be read from shop.db once that belongs to the new cluster. */
  readonly hasOrders: boolean
  /** Addresses of the other members of `from`. shop.db forgets them. */
  readonly addresses: readonly string[]
}

/** Suffix of the marker that says why a database must not be opened again. */
const unusableSuffix = '.unusable'
/** Suffix of the complete copy of a database whose files were lost while the node ran. */
const rescuedSuffix = '.rescued'

const sidecars = ['', '-wal', '-shm', '-journal'] as const

const isDirectory = (path: string): boolean =>
  statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false

/** As `mkdir -p`, for the owner only. Node's own `recursive` never returns for a directory such as `/proc/x`. */
export function makeDirectory(path: string): void {
  if (isDirectory(path)) return
  if (dirname(path) !== path) makeDirectory(dirname(path))
  try {
    mkdirSync(path, { mode: ownerOnlyDirectory })
  } catch (error) {
    // Another process may have made it a moment ago.
    if (!isDirectory(path)) throw error
  }
}

type Lock = { readonly file: OpenFile; release(): void }

/** Keeps other processes out: SQLite's lock on a small file. The system releases it however the process ends. */
function lockDirectory(directory: string): Lock {
  const file = join(directory, 'lock.db')
  const lock = new Database(file, { timeout: 0 })
  try {
    chmodSync(file, 0o600)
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
      throw new StoreFailure(directory, 'another node is running in this directory', error)
    throw translateError(file, error)
  }
}

export class DirectoryPlace implements Place {
  readonly title: string
  readonly directory: string
  readonly rescued: readonly StoreName[]
  #lock: Lock

  /**
   * Makes the directory if need be (not to recover it), locks it, and clears what a crash left over. Throws StoreFailure,
   * also while a recovery or a restore is not finished.
   */
  constructor(directory: string, purpose: 'run' | 'recover' | 'restore' = 'run') {
    this.title = directory
    this.directory = directory
    if (purpose === 'recover' && !existsSync(directory)) throw new StoreFailure(directory, 'there is no node')
    try {
      makeDirectory(directory)
      this.#lock = lockDirectory(directory)
    } catch (error) {
      throw translateError(directory, error)
    }
    const isRestoring = existsSync(join(directory, restoreMarker))
    const unfinished =
      purpose !== 'recover' && this.recoveryMarker() !== null
        ? 'a recovery was begun here and not finished; repeat `souk recover`'
        : purpose !== 'restore' && isRestoring
          ? 'a back-up was being restored here, and that was not finished; repeat `souk restore`'
          : null
    if (unfinished !== null) {
      this.release()
      throw new StoreFailure(directory, unfinished)
    }
    for (const name of readdirSync(directory))
      if (name.startsWith(snapshotFilePrefix) || name.startsWith(incomingFilePrefix))
        rmSync(join(directory, name))
    if (isRestoring || existsSync(join(directory, creationMarker))) {
      for (const name of storeNames)
        for (const sidecar of sidecars) rmSync(this.#path(name) + sidecar, { force: true })
      this.endCreation()
    }
    this.rescued = storeNames.filter((name) => existsSync(this.#path(name) + rescuedSuffix))
    for (const name of this.rescued) {
      // The node has made promises from exactly these rows, so whatever took their place can't be used.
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
      throw new DamagedDatabase(path, `unusable (${readFileSync(path + unusableSuffix, 'utf8')})`)
    return new Connection(path, openFile(path, schemas[name], false)).watchFiles()
  }

  create(name: StoreName): Connection {
    const connection = new Connection(this.#path(name), openFile(this.#path(name), schemas[name], true))
    syncDirectory(this.directory)
    return connection.watchFiles()
  }

  setAside(name: StoreName, label: 'damaged' | 'replaced' = 'damaged'): void {
    const path = this.#path(name)
    let number = 1
    while (existsSync(`${path}.${label}-${number}`)) number += 1
    for (const sidecar of sidecars)
      if (existsSync(path + sidecar)) renameSync(path + sidecar, `${path}.${label}-${number}${sidecar}`)
    syncDirectory(this.directory)
    this.#unmark(`${name}.db${unusableSuffix}`)
  }

  markUnusable(name: StoreName, { file, reason }: StoreFailure): void {
    makeDirectory(this.directory)
    const text = `${basename(file)}: ${reason}`
    writeFileSync(this.#path(name) + unusableSuffix, text, { mode: 0o600, flush: true })
    syncDirectory(this.directory)
  }

  async rescue(name: StoreName, connection: Connection): Promise<boolean> {
    const path = this.#path(name) + rescuedSuffix
    const loss = connection.findFileFailure()
    if (!(loss instanceof LostFile) || existsSync(path)) return false
    makeDirectory(this.directory)
    if (this.findLockLoss() !== null) {
      // Throws if another process has taken the directory over.
      const lost = this.#lock
      this.#lock = lockDirectory(this.directory)
      lost.release()
    }
    // If the process ends before the copy is complete, the next start must not take the directory for a new one.
    this.markUnusable(name, loss)
    const part = `${path}-new`
    for (const sidecar of sidecars) rmSync(part + sidecar, { force: true })
    writeFileSync(part, '', { mode: 0o600 })
    // SQLite reads through the descriptors that it still has, and flushes the copy.
    await connection.database.backup(part)
    renameSync(part, path)
    syncDirectory(this.directory)
    return true
  }

  findLockLoss(): StoreFailure | null {
    return this.#lock.file.findLoss()
  }

  fill(name: StoreName, bytes: Iterable<Uint8Array>): Connection {
    const path = this.#path(name)
    try {
      const descriptor = openSync(path, 'ax', 0o600)
      for (const block of bytes) writeFileSync(descriptor, block)
      fsyncSync(descriptor)
      closeSync(descriptor)
    } catch (error) {
      throw translateError(path, error)
    }
    return this.open(name)
  }

  beginCreation(): void {
    this.#mark(creationMarker)
  }

  endCreation(): void {
    this.#unmark(creationMarker)
  }

  /** From here on no node starts in this directory until `endRestore`. */
  beginRestore(): void {
    this.#mark(restoreMarker)
  }

  endRestore(): void {
    this.#unmark(restoreMarker)
  }

  #mark(name: string): void {
    closeSync(openSync(join(this.directory, name), 'w', 0o600))
    syncDirectory(this.directory)
  }

  #unmark(name: string): void {
    rmSync(join(this.directory, name), { force: true })
    syncDirectory(this.directory)
  }

  recoveryMarker(): RecoveryMarker | null {
    const path = join(this.directory, recoveryMarker)
    return existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as RecoveryMarker) : null
  }

  /** Writes the marker beside its place and renames it, so that it is there whole or not at all. */
  beginRecovery(marker: RecoveryMarker): void {
    const path = join(this.directory, recoveryMarker)
    try {
      const descriptor = openSync(`${path}-new`, 'w', 0o600)
      writeFileSync(descriptor, JSON.stringify(marker))
      fsyncSync(descriptor)
      closeSync(descriptor)
      renameSync(`${path}-new`, path)
      syncDirectory(this.directory)
    } catch (error) {
      throw translateError(path, error)
    }
  }

  endRecovery(): void {
    this.#unmark(recoveryMarker)
  }

  release(): void {
    this.#lock.release()
  }

  #path(name: StoreName): string {
    return join(this.directory, `${name}.db`)
  }
}
