import { closeSync, fdatasyncSync, openSync } from 'node:fs'
import { StorageError } from '#util/errors.ts'
import { fsyncOnOwnThread } from './fsync-threads.ts'

/**
 * Fsyncs one file of a database. After any failure, even ENOSPC, all later flushes fail too, because the
 * kernel may have dropped the unwritten pages.
 */
export class FileFlusher {
  readonly #databaseFile: string
  /**
   * Separate file descriptors for asynchronous and synchronous fsyncs. The kernel reports a write error only
   * once per descriptor, so two overlapping fsyncs on one descriptor could miss it.
   */
  readonly #descriptors: { readonly async: number; readonly sync: number }
  #last: Promise<void> = Promise.resolve()
  /** The fsync that is queued but has not begun yet. New callers share it. */
  #next: Promise<void> | null = null
  #failure: StorageError | null = null

  constructor(databaseFile: string, suffix: '' | '-wal') {
    this.#databaseFile = databaseFile
    const path = databaseFile + suffix
    this.#descriptors = { async: openSync(path, 'r'), sync: openSync(path, 'r') }
  }

  /** Resolves once earlier writes are durable. Callers share fsyncs, so a file takes at most one thread. */
  flushed(): Promise<void> {
    this.#next ??= this.#last.then(async () => {
      this.#next = null
      await fsyncOnOwnThread(this.#descriptors.async).catch((error: unknown) => this.#fail(error))
    })
    this.#last = this.#next
    return this.#next
  }

  /** Like `flushed`, but blocks. */
  flush(): void {
    if (this.#failure !== null) throw this.#failure
    try {
      fdatasyncSync(this.#descriptors.sync)
    } catch (error) {
      this.#fail(error)
    }
  }

  /**
   * Closes the descriptors, which releases all POSIX locks of this process on the file, including SQLite's.
   */
  close(): void {
    for (const descriptor of Object.values(this.#descriptors)) closeSync(descriptor)
  }

  /** Like `close`, but lets the pending fsyncs finish first. */
  closeLater(): void {
    const close = (): void => this.close()
    this.#last.then(close, close)
  }

  #fail(error: unknown): never {
    this.#failure = new StorageError(this.#databaseFile, "can't be flushed", error)
    throw this.#failure
  }
}
