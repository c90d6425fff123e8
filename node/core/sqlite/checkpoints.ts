import { Worker } from 'node:worker_threads'
import { Emitter } from '#util/emitter.ts'

/** A request to the checkpoint thread, which reports through the shared `state`. */
export type CheckpointJob = { readonly file: string; readonly state: Int32Array }
/**
 * The values of `CheckpointJob.state`. The thread runs a job only if it is still `waiting`. A job is
 * `dropped` if the thread failed before it finished the job.
 */
export const checkpointStates = { idle: 0, waiting: 1, running: 2, failed: 3, dropped: 4 } as const
const { idle, waiting, running, failed, dropped } = checkpointStates

/**
 * Emitted when the checkpoint thread can't start, or throws. It does not mean that a database file is
 * damaged.
 */
export const checkpointThreadFailed = new Emitter<[error: unknown]>()

/**
 * The longest wait for the checkpoint thread. Copying a WAL of 64 MiB takes a second or two, so a thread that
 * takes this long is stuck.
 */
const waitMsMax = 30_000

/**
 * The one thread that serves all databases. `queued` counts the jobs that it has yet to take. The thread sets
 * it to -1 when it exits for lack of work.
 */
let thread: { readonly worker: Worker; readonly queued: Int32Array } | null = null
/** The shared states of the jobs that may still be waiting or running. */
const pending = new Set<Int32Array>()

function createSharedInteger(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
}

function isPending(state: Int32Array): boolean {
  const value = Atomics.load(state, 0)
  return value === waiting || value === running
}

function dropJobs(error: unknown): void {
  thread = null
  for (const state of pending) if (isPending(state)) Atomics.store(state, 0, dropped)
  checkpointThreadFailed.emit(error)
}

function enqueue(job: CheckpointJob): void {
  if (thread === null) {
    const queued = createSharedInteger()
    const worker = new Worker(new URL('./checkpoint-thread.ts', import.meta.url), { workerData: queued })
    worker.on('error', dropJobs).unref()
    thread = { worker, queued }
  }
  thread.worker.postMessage(job)
  if (Atomics.add(thread.queued, 0, 1) >= 0) return void Atomics.notify(thread.queued, 0)
  thread = null
  enqueue(job)
}

/**
 * Runs WAL checkpoints, which copy pages from the write-ahead log into the database file, on a worker thread.
 * On the main thread, copying 4,000 pages would block the event loop for 170 ms.
 */
export class Checkpointer {
  readonly #file: string
  readonly #checkpointNow: () => void
  /** Shared memory, so that the main thread can wait for the worker synchronously. */
  readonly #state = createSharedInteger()

  /**
   * `checkpointNow` runs a checkpoint synchronously on the main thread. It is the fallback if the worker
   * thread fails.
   */
  constructor(file: string, checkpointNow: () => void) {
    this.#file = file
    this.#checkpointNow = checkpointNow
  }

  get isIdle(): boolean {
    return !isPending(this.#state) && !this.hasFailed
  }

  /** Whether a checkpoint failed with an I/O error, which leaves the state of the file unknown. */
  get hasFailed(): boolean {
    return Atomics.load(this.#state, 0) === failed
  }

  /**
   * Begins a checkpoint on the worker thread. If the thread failed during the previous checkpoint, this one
   * runs synchronously instead, so that the WAL stays bounded and the erasure of deleted rows can continue.
   */
  begin(): void {
    if (Atomics.compareExchange(this.#state, 0, dropped, idle) === dropped) return this.#checkpointNow()
    for (const state of pending) if (!isPending(state)) pending.delete(state)
    Atomics.store(this.#state, 0, waiting)
    pending.add(this.#state)
    try {
      enqueue({ file: this.#file, state: this.#state })
    } catch (error) {
      dropJobs(error)
    }
  }

  /**
   * Blocks until the worker has closed the file, so that the file can be replaced. It cancels a job that has
   * not begun.
   */
  wait(): void {
    Atomics.compareExchange(this.#state, 0, waiting, idle)
    Atomics.wait(this.#state, 0, running, waitMsMax)
  }
}
