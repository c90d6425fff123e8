import { closeSync, fdatasync, openSync, read } from 'node:fs'
import { promisify } from 'node:util'
import type Database from 'better-sqlite3'
import { StorageError, assert } from '#util/errors.ts'
import { readPragma } from './pragma.ts'
import { zeroUnusedBytes } from './unused-bytes.ts'
import { WriteAheadLogReader } from './wal-reader.ts'

const fdatasyncAsync = promisify(fdatasync)
const readAsync = promisify(read)

/**
 * Database pages whose unused bytes are zeroed in one step: 4 MiB, which takes a few milliseconds if they are
 * cached.
 */
const pagesPerStep = 1_024
/**
 * The limit of pages in a file that can be wiped (128 GiB). An overflow page starts with a page number, and
 * the first byte of a larger number could be mistaken for a b-tree page type.
 */
const pagesMax = 2 ** 25

/** Erases the remnants of deleted rows from a database file and its WAL while the database is in use. */
export class Wiper {
  readonly #file: string
  /**
   * Stays open as long as the database: closing any descriptor of a file releases all locks that the process
   * has on it.
   */
  #descriptor: number | null = null
  /** Reads the WAL to find the pages that are written while the file is being wiped. Null at other times. */
  #log: WriteAheadLogReader | null = null
  #wipedThrough = 0
  /**
   * A scratch buffer for `prefetch`, as large as the pages of one step. Null until the first step of a pass
   * over the file.
   */
  #buffer: Buffer | null = null
  /**
   * Pages that were written after they were wiped, and must be wiped again. When SQLite balances a b-tree, it
   * can move a page that was not wiped yet to one of these page numbers.
   */
  readonly #rewritten = new Set<number>()

  constructor(file: string) {
    this.#file = file
  }

  /**
   * Records which already wiped pages were written again. Call it after every commit, because the next one
   * may overwrite the write-ahead log from its start.
   */
  noteCommit(): void {
    for (const page of this.#log?.readNewPageNumbers() ?? [])
      if (page <= this.#wipedThrough) this.#rewritten.add(page)
  }

  /**
   * Brings the next step's pages into the operating system's cache, so that the event loop does not wait for
   * the disk.
   */
  async prefetch(): Promise<void> {
    const descriptor = this.#descriptor
    const buffer = this.#buffer
    if (descriptor === null || buffer === null) return
    const position = this.#wipedThrough * (buffer.length / pagesPerStep)
    // Ignore read errors here. `step` reads the same bytes next, and reports any error.
    await readAsync(descriptor, buffer, 0, buffer.length, position).catch(() => undefined)
  }

  /**
   * Wipes the next pages of a pass over the file. Call it only while the WAL is empty.
   *
   * @returns whether the pass is complete.
   */
  step(database: Database.Database): boolean {
    const pageCount = readPragma(database, 'page_count')
    assert(pageCount < pagesMax, 'overflow pages are distinguishable from b-tree pages')
    const pageSizeBytes = readPragma(database, 'page_size')
    const descriptor = (this.#descriptor ??= openSync(this.#file, 'r+'))
    this.#log ??= new WriteAheadLogReader(`${this.#file}-wal`)
    this.#buffer ??= Buffer.alloc(pagesPerStep * pageSizeBytes)
    const pages = this.#rewritten.values().take(pagesPerStep).toArray()
    for (const page of pages) this.#rewritten.delete(page)
    const last = Math.min(this.#wipedThrough + pagesPerStep, pageCount)
    for (let page = this.#wipedThrough + 1; page <= last; page += 1) pages.push(page)
    this.#wipedThrough = last
    // Drop SQLite's page cache after zeroing. Otherwise it would write a cached page's old bytes back on its
    // next change.
    if (zeroUnusedBytes({ descriptor, pageSizeBytes }, pages)) database.pragma('shrink_memory')
    return last === pageCount && this.#rewritten.size === 0
  }

  /** Makes the next step begin at the first page. */
  endPass(): void {
    this.#log?.close()
    this.#log = null
    this.#buffer = null
    this.#wipedThrough = 0
    this.#rewritten.clear()
  }

  /** Resolves once the zeros that overwrote the remnants of deleted rows are on disk. */
  async flushed(): Promise<void> {
    if (this.#descriptor === null) return
    await fdatasyncAsync(this.#descriptor).catch((error: unknown) => {
      // Treat a failed fsync as fatal. The kernel may have dropped unwritten pages of this file, including
      // pages that a checkpoint wrote.
      throw new StorageError(this.#file, "can't be flushed", error)
    })
  }

  /**
   * Releases the file descriptors. Call it only after the database was closed, because it drops SQLite's file
   * locks.
   */
  close(): void {
    this.endPass()
    if (this.#descriptor !== null) closeSync(this.#descriptor)
    this.#descriptor = null
  }
}
