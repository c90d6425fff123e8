import { Worker } from 'node:worker_threads'

/** A request to the checkpoint thread, which reports through the shared `state`. */
export type CheckpointJob = { readonly file: string; readonly state: Int32Array }
/** The values of `CheckpointJob.state`. */
export const checkpointStates = { idle: 0, running: 1, failed: 2 } as const

/** The longest wait for the checkpoint thread. 64 MiB take a second or two, so a thread this slow is stuck. */
const waitMsMax = 30_000

/** One thread serves all databases. `queued` counts its waiting jobs, and is negative once it has ended for lack of any. */
let thread: { readonly worker: Worker; readonly queued: Int32Array } | null = null

function createSharedInteger(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
}

function enqueue(job: CheckpointJob): void {
  if (thread === null) {
    const queued = createSharedInteger()
    const worker = new Worker(new URL('./checkpoint-thread.ts', import.meta.url), { workerData: queued })
    worker.unref()
    thread = { worker, queued }
  }
  thread.worker.postMessage(job)
  if (Atomics.add(thread.queued, 0, 1) >= 0) return void Atomics.notify(thread.queued, 0)
  thread = null
  enqueue(job)
}

/** Runs WAL checkpoints on a worker thread. On the event loop, 4,000 pages would block it for 170 ms. */
export class Checkpointer {
  readonly #file: string
  /** Shared memory, so that the main thread can wait for the worker synchronously. */
  readonly #state = createSharedInteger()

  constructor(file: string) {
    this.#file = file
  }

  get isIdle(): boolean {
    return Atomics.load(this.#state, 0) === checkpointStates.idle
  }

  /** Whether a checkpoint failed with an I/O error, which leaves the state of the file unknown. */
  get hasFailed(): boolean {
    return Atomics.load(this.#state, 0) === checkpointStates.failed
  }

  begin(): void {
    Atomics.store(this.#state, 0, checkpointStates.running)
    enqueue({ file: this.#file, state: this.#state })
  }

  /** Blocks until the worker has closed the file, so that the file can be replaced. */
  wait(): void {
    Atomics.wait(this.#state, 0, checkpointStates.running, waitMsMax)
  }
}
