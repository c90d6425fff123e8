/**
 * The long work on snapshot files, done in a thread on connections of its own. The write-ahead log can't be emptied while one
 * of them reads, so the copy is made in one go.
 */
import { closeSync, fsyncSync, openSync, readSync, rmSync, statSync, statfsSync, writeSync } from 'node:fs'
import { dirname } from 'node:path'
import Database from 'better-sqlite3'
import { Fault, StoreFailure } from '../../kit/faults.ts'
import { translateError } from '../../sqlite/connection.ts'
import { prepareDatabase } from '../../sqlite/open.ts'
import { adopt, strip } from './copy.ts'
import type { CopyKind, CopyState, ShopState, SnapshotKind } from './copy.ts'
import { blockSizeBytes, notTaken, pack, unpack } from './format.ts'
import { copyPublicRows } from './public-rows.ts'
import { shopSchema } from '../shop-schema.ts'

/** `path`: of the packed copy. */
export type MakeJob = {
  readonly kind: 'make'
  readonly snapshot: CopyKind
  readonly shopFile: string
  readonly path: string
}
export type MadeCopy = { readonly state: CopyState; readonly sizeBytes: number }
/** `path`: of the packed copy that came; the database is made beside it. */
export type PrepareJob = {
  readonly kind: 'prepare'
  readonly snapshot: SnapshotKind
  readonly shopFile: string
  readonly path: string
  readonly own: ShopState
}

const ownerOnly = 0o600
/** The main thread never holds a lock for more than a moment. */
const busyTimeoutMs = 10_000

/** The database of a packed copy, before it is packed and after it is unpacked. */
export function databaseFileOf(path: string): string {
  return `${path}.db`
}

/** A packed copy, and all files that may have been made for it. */
export function filesOfCopy(path: string): string[] {
  const file = databaseFileOf(path)
  return [path, ...['', '-journal', '-wal', '-shm'].map((sidecar) => file + sidecar)]
}

function removeCopy(path: string): void {
  for (const file of filesOfCopy(path)) rmSync(file, { force: true })
}

function withFile<T>(path: string, flags: string, work: (descriptor: number) => T): T {
  const descriptor = openSync(path, flags, ownerOnly)
  try {
    return work(descriptor)
  } finally {
    closeSync(descriptor)
  }
}

/** Fewer bytes than asked for only at the end of the file. */
export function reading(descriptor: number): (sizeBytes: number) => Uint8Array {
  return (sizeBytes) => {
    const bytes = Buffer.allocUnsafe(sizeBytes)
    let filled = 0
    for (;;) {
      const count = readSync(descriptor, bytes, filled, sizeBytes - filled, null)
      filled += count
      if (count === 0 || filled === sizeBytes) return bytes.subarray(0, filled)
    }
  }
}

function* blocksIn(descriptor: number): Generator<Uint8Array> {
  const read = reading(descriptor)
  for (let block = read(blockSizeBytes); block.byteLength > 0; block = read(blockSizeBytes)) yield block
}

function writeAll(descriptor: number, parts: Iterable<Uint8Array>): void {
  for (const bytes of parts)
    for (let written = 0; written < bytes.byteLength;) written += writeSync(descriptor, bytes, written)
}

/** A copy and its packed form take at most so many times the size of the database. */
const copyShare = 2

function freeBytesAt(path: string): number {
  const { bavail, bsize } = statfsSync(path)
  return bavail * bsize
}

/**
 * Copies what is committed now, as one moment, and packs it at `path`. Leaves nothing behind when it fails. A back-up does not
 * take the last space from the log: Fault `disk-full`.
 */
export function makeCopy(job: MakeJob, freeBytes = freeBytesAt): MadeCopy {
  const file = databaseFileOf(job.path)
  try {
    const neededBytes = statSync(job.shopFile).size * copyShare
    if (job.snapshot === 'backup' && freeBytes(dirname(file)) < neededBytes)
      throw new Fault('disk-full', `a back-up needs ${neededBytes} free bytes under --data for a while`)
    // VACUUM INTO takes an empty file and keeps its mode: nobody else may read accounts while they lie there.
    withFile(file, 'ax', () => undefined)
    // Read-only: should the node close its own connection meanwhile, this one must not be the one that checkpoints.
    const shop = new Database(job.shopFile, { timeout: busyTimeoutMs, readonly: true })
    try {
      // The temporary file needs no fsync, whose writes the log's own would have to wait for.
      shop.pragma('synchronous = OFF')
      // The copy inherits this. A page that it frees would otherwise keep rows that a later erasure does not reach.
      shop.pragma('secure_delete = ON')
      if (job.snapshot === 'catalog') copyPublicRows(shop, file).close()
      else shop.prepare('VACUUM INTO ?').run(file)
    } finally {
      shop.close()
    }
    const copy = new Database(file)
    let state: CopyState
    try {
      state = strip(copy, job.snapshot)
    } finally {
      copy.close()
    }
    withFile(file, 'r', (from) => withFile(job.path, 'ax', (to) => writeAll(to, pack(blocksIn(from)))))
    rmSync(file)
    return { state, sizeBytes: statSync(job.path).size }
  } catch (error) {
    removeCopy(job.path)
    throw translateError(job.path, error)
  }
}

/** Unpacks, checks and adopts a received copy, and makes it durable. Then it only needs to be renamed. */
export function prepareCopy(job: PrepareJob): ShopState {
  const file = databaseFileOf(job.path)
  try {
    withFile(job.path, 'r', (from) => withFile(file, 'ax', (to) => writeAll(to, unpack(reading(from)))))
    rmSync(job.path)
    const state = adoptFile(file, job)
    withFile(file, 'r+', fsyncSync)
    moveLogIntoFile(job.shopFile)
    return state
  } catch (error) {
    removeCopy(job.path)
    throw translateError(file, error)
  }
}

function adoptFile(file: string, job: PrepareJob): ShopState {
  // SQLite takes an empty file for an empty database.
  if (statSync(file).size === 0) throw notTaken('it is empty')
  let copy: Database.Database
  try {
    copy = prepareDatabase(new Database(file), file, shopSchema, 'whole')
  } catch (error) {
    const translated = translateError(file, error)
    // A copy that can't be opened is no failure of this node's disk.
    throw translated instanceof StoreFailure ? notTaken(translated.message) : translated
  }
  try {
    return adopt(copy, job.own, job.snapshot)
  } finally {
    // Closing the only connection moves the write-ahead log into the file: one rename brings all of it.
    copy.close()
  }
}

/** Empties most of the old file's write-ahead log here. The swap empties the rest, on the event loop. */
function moveLogIntoFile(shopFile: string): void {
  const shop = new Database(shopFile, { timeout: busyTimeoutMs, fileMustExist: true })
  try {
    shop.pragma('wal_checkpoint(PASSIVE)')
  } finally {
    shop.close()
  }
}
