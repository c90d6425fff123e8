/**
 * The slow snapshot work, run in worker threads on their own connections. A snapshot is read in one pass,
 * because the WAL can't be truncated while a reader is open.
 */

import {
  closeSync,
  fdatasyncSync,
  fsyncSync,
  openSync,
  readSync,
  statSync,
  statfsSync,
  writeFileSync,
} from 'node:fs'
import { dirname } from 'node:path'
import Database from 'better-sqlite3'
import { closing } from '../../../util/closing.ts'
import { SoukError, StorageError } from '../../../util/errors.ts'
import { translateError } from '../../sqlite/connection.ts'
import { limitPageCache, prepareDatabase, ownerOnly } from '../../sqlite/open.ts'
import { createFlushCounter, removeInSteps } from '../large-files.ts'
import type { Layout } from '../layout.ts'
import {
  validateSnapshot,
  stripSnapshot,
  type CopyKind,
  type SnapshotMetadata,
  type ShopState,
  type SnapshotKind,
} from './copy.ts'
import { blockSizeBytes, snapshotRejected, compressBlocks, decompressBlocks } from './format.ts'
import { copyPublicRows } from './public-rows.ts'

/** `path` is the compressed snapshot. */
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
  /** Shared memory, which is 1 while `path` is still being written, and is notified after each write. */
  readonly isGrowing: Int32Array
}

/**
 * How long a snapshot thread waits for a SQLite lock on `shop.db`. The main thread holds locks only briefly.
 */
const busyTimeoutMs = 10_000
/** An integrity check reads pages in order, so it is fastest with a cache that fits in the processor's. */
const checkCacheSizeKibibytes = 512

/** Returns the path of the uncompressed database that belongs to the snapshot at `path`. */
export function toDatabasePath(path: string): string {
  return `${path}.db`
}

/** Deletes a compressed snapshot and all of its temporary files. The jobs leave that to the main thread. */
export async function removeSnapshotFiles(path: string): Promise<void> {
  await removeInSteps(path)
  for (const sidecar of ['', '-journal', '-wal', '-shm']) await removeInSteps(toDatabasePath(path) + sidecar)
}

function withFile<T>(path: string, flags: string, work: (descriptor: number) => T): T {
  const descriptor = openSync(path, flags, ownerOnly)
  try {
    return work(descriptor)
  } finally {
    closeSync(descriptor)
  }
}

/**
 * Returns a sequential reader, which returns fewer bytes than requested only at the end of the file. It waits
 * there for as long as `isGrowing` says that more may follow.
 */
export function createFileReader(
  descriptor: number,
  isGrowing?: Int32Array,
): (sizeBytes: number) => Uint8Array {
  return (sizeBytes) => {
    const bytes = Buffer.allocUnsafe(sizeBytes)
    let filled = 0
    while (filled < sizeBytes) {
      // Check before the read, because the last bytes may arrive right after it.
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

/**
 * Yields every block in the same buffer, because V8 lets 64 MiB of dead buffers pile up before it frees them.
 */
function* readBlocks(descriptor: number): Generator<Uint8Array> {
  const block = Buffer.allocUnsafe(blockSizeBytes)
  for (let count = readSync(descriptor, block); count > 0; count = readSync(descriptor, block))
    yield block.subarray(0, count)
}

function writeAll(descriptor: number, parts: Iterable<Uint8Array>): void {
  const isFlushDue = createFlushCounter()
  for (const bytes of parts) {
    writeFileSync(descriptor, bytes)
    if (isFlushDue(bytes.byteLength)) fdatasyncSync(descriptor)
  }
}

/** A snapshot and its compressed form together take at most this multiple of the database's size. */
const diskSpaceFactor = 2

function freeBytesAt(path: string): number {
  const { bavail, bsize } = statfsSync(path)
  return bavail * bsize
}

/**
 * Writes a consistent, compressed snapshot to `job.path`. The caller deletes the uncompressed database.
 * @throws `disk-full` if a backup would use up the space that the log needs.
 */
export function createSnapshotFile(job: MakeJob, freeBytes = freeBytesAt): CreatedSnapshot {
  const file = toDatabasePath(job.path)
  try {
    const neededBytes = statSync(job.shopFile).size * diskSpaceFactor
    if (job.snapshot === 'backup' && freeBytes(dirname(file)) < neededBytes)
      throw new SoukError('disk-full', `a backup temporarily needs ${neededBytes} free bytes under --data`)
    // VACUUM INTO accepts an empty file and keeps its mode, so create it owner-only first.
    withFile(file, 'ax', () => undefined)
    copyDatabase(job, file)
    const state = stripFile(job, file)
    withFile(file, 'r', (from) =>
      withFile(job.path, 'ax', (to) => writeAll(to, compressBlocks(readBlocks(from)))),
    )
    return { state, sizeBytes: statSync(job.path).size }
  } catch (error) {
    throw translateError(job.path, error)
  }
}

function copyDatabase(job: MakeJob, file: string): void {
  // Open `shop.db` read-only, so that this connection never checkpoints, even if it is the last one to close.
  using shop = closing(new Database(job.shopFile, { timeout: busyTimeoutMs, readonly: true }))
  // SQLite would fsync the whole temporary file at the end. The main thread flushes it while it grows.
  shop.pragma('synchronous = OFF')
  // Zero deleted bytes in the snapshot file, which inherits this setting. Otherwise its free pages could keep
  // personal data that a later erasure would miss.
  shop.pragma('secure_delete = ON')
  limitPageCache(shop)
  if (job.snapshot === 'catalog') copyPublicRows(shop, job.layout, file).close()
  else shop.prepare('VACUUM INTO ?').run(file)
}

function stripFile(job: MakeJob, file: string): SnapshotMetadata {
  using copy = closing(new Database(file))
  return stripSnapshot(copy, job.layout, job.snapshot)
}

/** Decompresses, validates and fsyncs a received snapshot, so that installing it is only a rename. */
export function prepareSnapshotFile(job: PrepareJob): ShopState {
  const file = toDatabasePath(job.path)
  try {
    withFile(job.path, 'r', (from) =>
      withFile(file, 'ax', (to) => writeAll(to, decompressBlocks(createFileReader(from, job.isGrowing)))),
    )
    const state = validateFile(file, job)
    withFile(file, 'r+', fsyncSync)
    checkpoint(job.shopFile)
    return state
  } catch (error) {
    throw translateError(file, error)
  }
}

function validateFile(file: string, job: PrepareJob): ShopState {
  // SQLite would accept an empty file as an empty database.
  if (statSync(file).size === 0) throw snapshotRejected('it is empty')
  try {
    // Closing the last connection checkpoints the WAL, so that a single rename moves all data.
    using copy = closing(new Database(file))
    copy.pragma(`cache_size = -${checkCacheSizeKibibytes}`)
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
