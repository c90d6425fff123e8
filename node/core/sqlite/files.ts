/**
 * Detects that another process deleted, replaced, or overwrote the files of an open database. SQLite does
 * not: it keeps writing through its descriptors, and every commit succeeds. File formats:
 * https://www.sqlite.org/walformat.html
 */

import { closeSync, fstatSync, openSync, readSync, statSync, type BigIntStats } from 'node:fs'
import { endianness } from 'node:os'
import { CorruptDatabaseError, UnlinkedFileError } from '#util/errors.ts'

/** A file or directory that is held open, so that its inode can be compared with the one at its path. */
export class OpenFile {
  readonly path: string
  readonly #descriptor: number
  /** The device and inode, which stay the same while the file is open. */
  readonly #own: BigIntStats

  constructor(path: string) {
    this.path = path
    this.#descriptor = openSync(path, 'r')
    this.#own = fstatSync(this.#descriptor, { bigint: true })
  }

  /** Returns an error if the path no longer refers to this file, otherwise null. */
  findLoss(): UnlinkedFileError | null {
    try {
      const found = statSync(this.path, { bigint: true, throwIfNoEntry: false })
      if (found === undefined)
        return new UnlinkedFileError(this.path, 'was deleted or moved while the node ran')
      const isSame = found.dev === this.#own.dev && found.ino === this.#own.ino
      return isSame ? null : new UnlinkedFileError(this.path, 'was replaced while the node ran')
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException
      return new UnlinkedFileError(this.path, `can't be reached (${code})`, error)
    }
  }

  /** Reads up to `sizeBytes` bytes at `offset`; fewer at the end of the file. */
  read(offset: number, sizeBytes: number): Buffer {
    const bytes = Buffer.allocUnsafe(sizeBytes)
    return bytes.subarray(0, readSync(this.#descriptor, bytes, 0, sizeBytes, offset))
  }

  sizeBytes(): number {
    return fstatSync(this.#descriptor).size
  }

  /**
   * Closes the descriptor, which releases all POSIX locks of this process on the file, including SQLite's.
   */
  close(): void {
    closeSync(this.#descriptor)
  }
}

const magic = Buffer.from('SQLite format 3\0')
const walIndexSizeBytes = 136
const walIndexCopySizeBytes = 48
const walHeaderSizeBytes = 32
const frameHeaderSizeBytes = 24
const walSaltOffset = 16
const frameSaltOffset = 8
const saltSizeBytes = 8
/**
 * How much of the start of the database file is compared to detect an overwrite. It covers the header and the
 * root pages of the first tables, which nearly every checkpoint changes.
 */
const sampleSizeBytes = 16 * 1024

/** The header of the `-shm` file. */
type WalIndex = {
  readonly pageSizeBytes: number
  /** Committed frames in the write-ahead log. */
  readonly frames: number
  /** A random value that changes whenever the write-ahead log restarts. Every frame header holds a copy. */
  readonly salt: Buffer
  /** The number of WAL frames that checkpoints have copied into the database file. */
  readonly backfilled: number
  /**
   * The WAL frame up to which a checkpoint has begun to copy. SQLite raises it before writing, and in crash
   * recovery.
   */
  readonly backfillAttempted: number
}

/**
 * Parses the header of the `-shm` file. Returns null if its two copies differ, which means a writer is
 * updating it.
 */
function parseWalIndex(bytes: Buffer): WalIndex | null {
  const copy = bytes.subarray(walIndexCopySizeBytes, 2 * walIndexCopySizeBytes)
  if (!bytes.subarray(0, walIndexCopySizeBytes).equals(copy)) return null
  const read = (offset: number, sizeBytes: number): number =>
    endianness() === 'LE' ? bytes.readUIntLE(offset, sizeBytes) : bytes.readUIntBE(offset, sizeBytes)
  return {
    pageSizeBytes: read(14, 2),
    frames: read(16, 4),
    salt: bytes.subarray(32, 32 + saltSizeBytes),
    backfilled: read(96, 4),
    backfillAttempted: read(128, 4),
  }
}

type Observation = { readonly index: WalIndex; readonly sample: Buffer; readonly sizeBytes: number }

/**
 * Returns whether the database file has changed between two observations although this process did not write
 * it. Every legitimate write shows in the `-shm` header. A checkpoint raises `backfillAttempted` before it
 * writes, and `backfilled` after. Erasing deleted rows (`Wiper`) first restarts the WAL, which changes
 * `salt`.
 */
function isOverwritten(last: Observation, now: Observation): boolean {
  if (!now.sample.subarray(0, magic.length).equals(magic)) return true
  const { salt, backfilled } = last.index
  const isAtRest = [last.index, now.index].every(
    (index) =>
      index.salt.equals(salt) && index.backfilled === backfilled && index.backfillAttempted === backfilled,
  )
  return isAtRest && (now.sizeBytes < last.sizeBytes || !now.sample.equals(last.sample))
}

/**
 * Watches the three files of a database in WAL mode (the database, `-wal` and `-shm`). Create it after SQLite
 * has opened the files, and close it after SQLite has closed them.
 */
export class DatabaseFiles {
  readonly #database: OpenFile
  readonly #wal: OpenFile
  readonly #walIndex: OpenFile
  #last: Observation | null = null

  constructor(path: string) {
    this.#database = new OpenFile(path)
    this.#wal = new OpenFile(`${path}-wal`)
    this.#walIndex = new OpenFile(`${path}-shm`)
    this.#findOverwrite()
  }

  /**
   * Returns an error if a restart would lose committed data, otherwise null. It makes a constant number of
   * system calls.
   */
  findFailure(): UnlinkedFileError | CorruptDatabaseError | null {
    const loss = this.#database.findLoss() ?? this.#wal.findLoss() ?? this.#walIndex.findLoss()
    if (loss !== null) return loss
    const file = this.#findOverwrite()
    return file && new CorruptDatabaseError(file.path, 'was truncated or overwritten while the node ran')
  }

  close(): void {
    for (const file of [this.#database, this.#wal, this.#walIndex]) file.close()
  }

  /**
   * Returns the file that another process overwrote, or null. It compares contents, so a `touch` is harmless.
   */
  #findOverwrite(): OpenFile | null {
    const header = this.#walIndex.read(0, walIndexSizeBytes)
    if (header.length < walIndexSizeBytes) return this.#walIndex
    const index = parseWalIndex(header)
    if (index === null) return null
    const now = {
      index,
      sample: this.#database.read(0, sampleSizeBytes),
      sizeBytes: this.#database.sizeBytes(),
    }
    const file = this.#compare(this.#last ?? now, now)
    // If the `-shm` header changed, the reads above may be inconsistent. Report nothing until the next call.
    if (!header.equals(this.#walIndex.read(0, walIndexSizeBytes))) return null
    if (file === null) this.#last = now
    return file
  }

  #compare(last: Observation, now: Observation): OpenFile | null {
    const { index } = now
    // Check an old frame as well as the newest. If another process truncated the WAL, SQLite keeps writing at
    // its old offset, so new frames look intact while the earlier ones read as zeros.
    const lastFrames = last.index.salt.equals(index.salt) ? last.index.frames : 0
    if (!this.#hasFrames(index, [lastFrames || 1, index.frames])) return this.#wal
    return isOverwritten(last, now) ? this.#database : null
  }

  /**
   * Checks that the header of the write-ahead log and the given frames, counted from 1, have the current
   * salt.
   */
  #hasFrames({ frames, pageSizeBytes, salt }: WalIndex, numbers: readonly number[]): boolean {
    const frameSizeBytes = frameHeaderSizeBytes + pageSizeBytes
    const offsets = numbers.map(
      (number) => walHeaderSizeBytes + (number - 1) * frameSizeBytes + frameSaltOffset,
    )
    const hasSalt = (offset: number): boolean => this.#wal.read(offset, saltSizeBytes).equals(salt)
    return frames === 0 || [walSaltOffset, ...offsets].every(hasSalt)
  }
}
