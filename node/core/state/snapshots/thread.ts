import { SoukError } from '#util/errors.ts'
import { Thread } from '#util/thread.ts'
import { overloaded } from '#util/timing.ts'
import type { ShopState } from './copy.ts'
import type { CreatedSnapshot, MakeJob, PrepareJob } from './jobs.ts'

/** The input of a snapshot worker thread. */
export type Job = MakeJob | PrepareJob

/**
 * Most concurrent snapshot threads: enough to create a full and a catalog snapshot while validating a
 * received one.
 */
const threadsMax = 3

/** Runs snapshot jobs in worker threads, and tracks who has `shop.db` open. */
export class SnapshotThreads {
  readonly #running = new Set<Thread<Job, unknown>>()
  readonly #reading = new Set<Promise<unknown>>()
  #closed = false

  get isClosed(): boolean {
    return this.#closed
  }

  /**
   * Creates a snapshot file.
   * @throws The job's error, `overloaded`, or `internal` if the database is closed meanwhile.
   */
  make(job: MakeJob): Promise<CreatedSnapshot> {
    return this.whileReading(this.#run<CreatedSnapshot>(job))
  }

  /** Makes `waitForReaders` wait until `reading` settles. */
  whileReading<T>(reading: Promise<T>): Promise<T> {
    const ended = Promise.allSettled([reading])
    this.#reading.add(ended)
    return reading.finally(() => this.#reading.delete(ended))
  }

  /** Resolves when no thread is reading `shop.db`. */
  async waitForReaders(): Promise<void> {
    while (this.#reading.size > 0) await Promise.all(this.#reading)
  }

  /** Decompresses and validates a received snapshot. Throws like `make`. */
  prepare(job: PrepareJob): Promise<ShopState> {
    return this.#run<ShopState>(job)
  }

  /** Terminates all jobs. The next start removes their files. */
  close(): void {
    this.#closed = true
    for (const thread of this.#running) void thread.terminate()
  }

  async #run<Result>(job: Job): Promise<Result> {
    if (this.#closed) throw new SoukError('internal', 'this node is stopping')
    if (this.#running.size >= threadsMax) throw overloaded('too many snapshot jobs are running')
    const thread = new Thread<Job, Result>(new URL('./worker.ts', import.meta.url))
    this.#running.add(thread)
    return await thread.call(job).finally(() => this.#running.delete(thread))
  }
}
