/**
 * The slow snapshot work, run in worker threads on their own connections. A snapshot is read in one pass,
 * because the WAL can't be truncated while a reader is open.
 */

import { readSync, statSync, statfsSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { dirname } from 'node:path'
import Database from 'better-sqlite3'
import { translateError } from '#node/core/sqlite/connection.ts'
import { prepareDatabase, ownerOnly, syncFile } from '#node/core/sqlite/open.ts'
import { removeInSteps } from '#node/core/state/large-files.ts'
import type { Layout } from '#node/core/state/layout.ts'
import { closing } from '#util/closing.ts'
import { SoukError, StorageError } from '#util/errors.ts'
import { compressFile, decompressFile, toSecondHalfPath } from './compression.ts'
import {
  validateSnapshot,
  stripSnapshot,
  type CopyKind,
  type SnapshotMetadata,
  type ShopState,
  type SnapshotKind,
} from './copy.ts'
import { snapshotRejected } from './format.ts'
import { copyPublicRows } from './public-rows.ts'

/**
 * The files of a snapshot job: `shopFile` is the node's live database, and `path` is the compressed snapshot.
 */
type JobFiles = { readonly shopFile: string; readonly path: string; readonly layout: Layout }
/** Creates a snapshot of `shopFile`. */
export type MakeJob = JobFiles & { readonly kind: 'make'; readonly snapshot: CopyKind }
/** The result of a `MakeJob`. */
export type CreatedSnapshot = { readonly state: SnapshotMetadata; readonly sizeBytes: number }
/** Decompresses and validates a received snapshot. */
export type PrepareJob = JobFiles & {
  readonly kind: 'prepare'
  readonly snapshot: SnapshotKind
  readonly own: ShopState
  /**
   * A flag in shared memory that is 1 while `path` is still being written. The writer calls `Atomics.notify`
   * on it after each write.
   */
  readonly isGrowing: Int32Array
}

/**
 * How long a snapshot thread waits for a SQLite lock on `shop.db`. The main thread holds locks only briefly.
 */
const busyTimeoutMs = 10_000
/**
 * SQLite's page cache for copying and checking a snapshot. Both read pages in order, so they are fastest with
 * a small cache that fits in the CPU's cache.
 */
const cacheSizeKibibytes = 512

/** Returns the path of the uncompressed database that belongs to the snapshot at `path`. */
export function toDatabasePath(path: string): string {
  return `${path}.db`
}

/** Deletes a compressed snapshot and all of its temporary files. The jobs leave that to the main thread. */
export async function removeSnapshotFiles(path: string): Promise<void> {
  await removeInSteps(path)
  await removeWorkFiles(path)
}

/** Deletes the temporary files of the snapshot at `path`, but not the snapshot. */
export async function removeWorkFiles(path: string): Promise<void> {
  await removeInSteps(toSecondHalfPath(path))
  for (const sidecar of ['', '-journal', '-wal', '-shm']) await removeInSteps(toDatabasePath(path) + sidecar)
}

/**
 * Returns a function that reads a file sequentially, and returns fewer bytes than requested only at the end
 * of the file. While the flag `isGrowing` is set, it waits at the end for more bytes instead.
 */
export function createFileReader(
  descriptor: number,
  isGrowing?: Int32Array,
): (sizeBytes: number) => Uint8Array {
  return (sizeBytes) => {
    const bytes = Buffer.allocUnsafe(sizeBytes)
    let filled = 0
    while (filled < sizeBytes) {
      // Load the flag before reading. In the other order, the writer could append its last bytes and clear
      // the flag in between, and those bytes would be missed.
      const mayGrow = isGrowing !== undefined && Atomics.load(isGrowing, 0) === 1
      const count = readSync(descriptor, bytes, filled, sizeBytes - filled, null)
      filled += count
      if (count > 0) continue
      if (!mayGrow) break
      Atomics.wait(isGrowing, 0, 1)
    }
    return bytes.subarray(0, filled)
  }
}

/** A snapshot and its compressed form together take at most this multiple of the database's size. */
const diskSpaceFactor = 2

function freeBytesAt(path: string): number {
  const { bavail, bsize } = statfsSync(path)
  return bavail * bsize
}

/**
 * Writes a consistent, compressed snapshot to `job.path`. The caller deletes the temporary files.
 * @throws `disk-full` if a backup would use up the space that the log needs.
 */
export async function createSnapshotFile(job: MakeJob, freeBytes = freeBytesAt): Promise<CreatedSnapshot> {
  const file = toDatabasePath(job.path)
  try {
    const neededBytes = statSync(job.shopFile).size * diskSpaceFactor
    if (job.snapshot === 'backup' && freeBytes(dirname(file)) < neededBytes)
      throw new SoukError('disk-full', `a backup temporarily needs ${neededBytes} free bytes under --data`)
    // VACUUM INTO accepts an empty file and keeps its mode, so create it owner-only first.
    writeFileSync(file, '', { flag: 'ax', mode: ownerOnly })
    copyDatabase(job, file)
    const state = stripFile(job, file)
    await compressFile(file, job.path)
    return { state, sizeBytes: statSync(job.path).size }
  } catch (error) {
    throw translateError(job.path, error)
  }
}

function copyDatabase(job: MakeJob, file: string): void {
  // Open `shop.db` read-only, so that this connection never checkpoints, even if it is the last one to close.
  using shop = closing(new Database(job.shopFile, { timeout: busyTimeoutMs, readonly: true }))
  // Turn off SQLite's fsync, which would flush the whole temporary file at once at the end. The main thread
  // flushes the file in steps while it grows (`flushWhile`).
  shop.pragma('synchronous = OFF')
  // Zero deleted bytes in the snapshot file, which inherits this setting. Otherwise its free pages could keep
  // personal data that a later erasure would miss.
  shop.pragma('secure_delete = ON')
  shop.pragma(`cache_size = -${cacheSizeKibibytes}`)
  if (job.snapshot === 'catalog') copyPublicRows(shop, job.layout, file).close()
  else shop.prepare('VACUUM INTO ?').run(file)
}

function stripFile(job: MakeJob, file: string): SnapshotMetadata {
  using copy = closing(new Database(file))
  return stripSnapshot(copy, job.layout, job.snapshot)
}

/** Decompresses, validates and fsyncs a received snapshot, so that installing it is only a rename. */
export async function prepareSnapshotFile(job: PrepareJob): Promise<ShopState> {
  const file = toDatabasePath(job.path)
  try {
    await using compressed = await open(job.path, 'r')
    await decompressFile(createFileReader(compressed.fd, job.isGrowing), file)
    const state = validateFile(file, job)
    syncFile(file)
    checkpoint(job.shopFile)
    return state
  } catch (error) {
    throw translateError(file, error)
  }
}

function validateFile(file: string, job: PrepareJob): ShopState {
  // Reject an empty file explicitly, because SQLite would accept it as an empty database.
  if (statSync(file).size === 0) throw snapshotRejected('it is empty')
  try {
    // Closing the last connection checkpoints the WAL, so that a single rename moves all data.
    using copy = closing(new Database(file))
    copy.pragma(`cache_size = -${cacheSizeKibibytes}`)
    prepareDatabase(copy, file, job.layout.schemas.shop, 'whole')
    return validateSnapshot(copy, job.layout, job.own, job.snapshot)
  } catch (error) {
    const translated = translateError(file, error)
    // Reject a corrupt snapshot without a `StorageError`, which would mean that this node's own storage has
    // failed.
    throw translated instanceof StorageError ? snapshotRejected(translated.message) : translated
  }
}

/**
 * Checkpoints `shop.db` in the worker thread, so that replacing it with a snapshot blocks the main thread
 * less.
 */
function checkpoint(shopFile: string): void {
  using shop = closing(new Database(shopFile, { timeout: busyTimeoutMs, fileMustExist: true }))
  shop.pragma('wal_checkpoint(PASSIVE)')
}
