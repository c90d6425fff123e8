import { Worker } from 'node:worker_threads'
import { SoukError, InvariantError, StorageError } from '../../../util/errors.ts'
import { overloaded } from '../../../util/timing.ts'
import { errorFromWire, type WireError } from '../../network/frames.ts'
import type { ShopState } from './copy.ts'
import type { CreatedSnapshot, MakeJob, PrepareJob } from './jobs.ts'

/** The input of a snapshot worker thread. */
export type Job = MakeJob | PrepareJob
/** An error in a form that can cross the thread boundary. */
export type SerializedError =
  | { readonly kind: 'expected'; readonly error: WireError }
  | { readonly kind: 'store'; readonly file: string; readonly message: string }
  | { readonly kind: 'bug'; readonly message: string }
/** The result message of a snapshot worker thread. */
export type JobResult =
  | { readonly ok: true; readonly value: CreatedSnapshot | ShopState }
  | { readonly ok: false; readonly failure: SerializedError }

/** Most concurrent snapshot threads: enough to create a full and a catalog snapshot while validating a received one. */
const threadsMax = 3

function deserializeError(failure: SerializedError): Error {
  if (failure.kind === 'expected') return errorFromWire(failure.error)
  if (failure.kind === 'store') return new StorageError(failure.file, failure.message)
  return new InvariantError(`a snapshot job failed: ${failure.message}`)
}

/** Runs snapshot jobs in worker threads, and tracks who has `shop.db` open. */
export class SnapshotThreads {
  readonly #running = new Set<Worker>()
  readonly #reading = new Set<Promise<unknown>>()
  #closed = false

  get isClosed(): boolean {
    return this.#closed
  }

  /** Creates a snapshot file. @throws The job's error, `overloaded`, or `internal` if the database is closed meanwhile. */
  make(job: MakeJob): Promise<CreatedSnapshot> {
    return this.whileReading(this.#run(job) as Promise<CreatedSnapshot>)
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
    return this.#run(job) as Promise<ShopState>
  }

  /** Terminates all jobs. The next start removes their files. */
  close(): void {
    this.#closed = true
    for (const worker of this.#running) void worker.terminate()
  }

  async #run(job: Job): Promise<CreatedSnapshot | ShopState> {
    if (this.#closed) throw new SoukError('internal', 'this node is stopping')
    if (this.#running.size >= threadsMax) throw overloaded('too many snapshot jobs are running')
    const worker = new Worker(new URL('./worker.ts', import.meta.url), { workerData: job })
    this.#running.add(worker)
    try {
      const outcome = await awaitResult(worker)
      if (outcome.ok) return outcome.value
      throw deserializeError(outcome.failure)
    } finally {
      this.#running.delete(worker)
    }
  }
}

function awaitResult(worker: Worker): Promise<JobResult> {
  return new Promise((resolve, reject) => {
    worker.once('message', resolve)
    worker.once('error', reject)
    // Has no effect if a message has already settled the promise.
    worker.once('exit', () => reject(new SoukError('internal', 'a snapshot job was terminated')))
  })
}
