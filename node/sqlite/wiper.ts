import { closeSync, fdatasync, openSync } from 'node:fs'
import { promisify } from 'node:util'
import type Database from 'better-sqlite3'
import type { Checkpoints } from './checkpoints.ts'
import { zeroUnusedBytes } from './unused-bytes.ts'

const synchronize = promisify(fdatasync)

/** 4 MiB, which take a few milliseconds. */
const pagesPerStep = 1_024

/** Moves the write-ahead log into the file and truncates it. Returns false, without waiting, if somebody reads from it. */
export function truncateWriteAheadLog(database: Database.Database): boolean {
  const timeoutMs = database.pragma('busy_timeout', { simple: true }) as number
  database.pragma('busy_timeout = 0')
  try {
    const [result] = database.pragma('wal_checkpoint(TRUNCATE)') as { busy: number }[]
    return result?.busy === 0
  } finally {
    database.pragma(`busy_timeout = ${timeoutMs}`)
  }
}

/** Removes what is left of deleted rows from a database file and its write-ahead log, while the database is in use. */
export class Wiper {
  readonly #file: string
  readonly #checkpoints: Checkpoints
  /** Stays open as long as the database: closing any descriptor of a file releases all locks that the process has on it. */
  #descriptor: number | null = null

  constructor(file: string, checkpoints: Checkpoints) {
    this.#file = file
    this.#checkpoints = checkpoints
  }

  /**
   * Wipes some pages from page `first` on. Call it between transactions.
   *
   * @returns the page to go on with, which is `first` if the file is busy; null after the last page.
   */
  step(database: Database.Database, first: number): number | null {
    if (!this.#checkpoints.isIdle) return first
    const [log] = database.pragma('wal_checkpoint(NOOP)') as { log: number; checkpointed: number }[]
    if (log !== undefined && log.log - log.checkpointed > pagesPerStep) {
      this.#checkpoints.begin()
      return first
    }
    if (!truncateWriteAheadLog(database)) return first
    const file = {
      descriptor: (this.#descriptor ??= openSync(this.#file, 'r+')),
      pageSizeBytes: Number(database.pragma('page_size', { simple: true })),
      pageCount: Number(database.pragma('page_count', { simple: true })),
    }
    const last = Math.min(first + pagesPerStep - 1, file.pageCount)
    // SQLite would write the old bytes of a cached page back with its next change.
    if (first <= last && zeroUnusedBytes(file, first, last)) database.pragma('shrink_memory')
    return last < file.pageCount ? last + 1 : null
  }

  /** Resolves once the zeros are on disk. */
  async flushed(): Promise<void> {
    if (this.#descriptor !== null) await synchronize(this.#descriptor)
  }

  /** Call it after the database was closed. */
  close(): void {
    if (this.#descriptor !== null) closeSync(this.#descriptor)
    this.#descriptor = null
  }
}
