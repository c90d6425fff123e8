/**
 * Power cuts for real processes. Killing a process loses none of its writes, because the kernel still has
 * them in its page cache. So a preloaded library (`undo-log.c`) records how to undo each write until the file
 * is synced, and a power cut applies those records after the kill.
 *
 * Only the contents of files are lost. Creating, renaming and deleting a file count as durable at once.
 */

import { execFile } from 'node:child_process'
import {
  closeSync,
  existsSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  realpathSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'

/** The sizes of `struct header` and `struct record` in `undo-log.c`. */
const headerSizeBytes = 16
const recordSizeBytes = 24

/** What a file was like before one change: its size, and the bytes that the change replaced. */
type UndoRecord = { readonly fileSizeBytes: number; readonly offset: number; readonly bytes: Buffer }

/**
 * Compiles `undo-log.c` into a directory, and returns the path of the library.
 *
 * @throws If there is no C compiler, or the compiler fails.
 */
export async function buildUndoLibrary(directory: string): Promise<string> {
  const library = join(directory, 'undo-log.so')
  const source = join(import.meta.dirname, 'undo-log.c')
  await promisify(execFile)('cc', ['-O2', '-shared', '-fPIC', '-pthread', '-o', library, source])
  return library
}

/** The writes to the files of a data directory that no fsync has made durable yet. */
export class UnsyncedWrites {
  readonly #library: string
  readonly #dataDirectory: string
  readonly #logDirectory: string

  /** `library` comes from {@link buildUndoLibrary}. The undo logs are kept beside the data directory. */
  constructor(library: string, dataDirectory: string) {
    this.#library = library
    this.#dataDirectory = dataDirectory
    this.#logDirectory = `${dataDirectory}.undo`
  }

  /** Returns `environment` with the variables that make a new process record its writes. */
  track(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
    mkdirSync(this.#logDirectory, { recursive: true })
    return {
      ...environment,
      LD_PRELOAD: `${this.#library} ${environment['LD_PRELOAD'] ?? ''}`.trim(),
      UNDO_DATA_DIRECTORY: realpathSync(this.#dataDirectory),
      UNDO_LOG_DIRECTORY: this.#logDirectory,
    }
  }

  /**
   * Undoes the unsynced writes, and returns how many it undid. The process must have ended.
   *
   * @param countKept Is given the number of a file's unsynced writes, and returns how many of the earliest
   * ones reached the disk anyway. By default, none did.
   */
  lose(countKept: (count: number) => number = () => 0): number {
    let lostCount = 0
    for (const name of readdirSync(this.#dataDirectory, { recursive: true, encoding: 'utf8' })) {
      const path = join(this.#dataDirectory, name)
      const status = statSync(path, { bigint: true })
      const log = join(this.#logDirectory, String(status.ino))
      // Skip an empty file, because its log may belong to a deleted file that had the same inode.
      if (!status.isFile() || status.size === 0n || !existsSync(log)) continue
      const records = readRecords(log)
      const lost = records.slice(countKept(records.length))
      undo(path, lost)
      lostCount += lost.length
      // Remove the log now, so that a second hard link to the file does not apply the records again.
      rmSync(log)
    }
    this.forget()
    return lostCount
  }

  /** Deletes the undo logs, so that the files count as durable as they are. The process must have ended. */
  forget(): void {
    rmSync(this.#logDirectory, { recursive: true, force: true })
  }
}

/** Returns the records of the unsynced changes in an undo log, oldest first. */
function readRecords(log: string): UndoRecord[] {
  using stack = new DisposableStack()
  const descriptor = stack.adopt(openSync(log, 'r'), closeSync)
  const read = (position: number, length: number): Buffer => {
    const bytes = Buffer.alloc(length)
    readSync(descriptor, bytes, 0, length, position)
    return bytes
  }
  const readNumbers = (position: number, length: number): number[] =>
    Array.from(new BigUint64Array(read(position, length).buffer), Number)

  // A log that has no header yet reads as zeros, and so has no records.
  const [start = 0, end = 0] = readNumbers(0, headerSizeBytes)
  const records: UndoRecord[] = []
  for (let position = start; position < end;) {
    const [fileSizeBytes = 0, offset = 0, length = 0] = readNumbers(position, recordSizeBytes)
    records.push({ fileSizeBytes, offset, bytes: read(position + recordSizeBytes, length) })
    position += recordSizeBytes + length
  }
  return records
}

/** Undoes the changes of a file, newest first. */
function undo(path: string, records: readonly UndoRecord[]): void {
  using stack = new DisposableStack()
  const descriptor = stack.adopt(openSync(path, 'r+'), closeSync)
  for (const { fileSizeBytes, offset, bytes } of records.toReversed()) {
    writeSync(descriptor, bytes, 0, bytes.length, offset)
    ftruncateSync(descriptor, fileSizeBytes)
  }
}
