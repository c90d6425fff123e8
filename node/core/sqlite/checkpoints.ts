import { Worker } from 'node:worker_threads'

/** A request to the checkpoint thread, which reports through the shared `state`. */
export type CheckpointJob = { readonly file: string; readonly state: Int32Array }
/** The values of `CheckpointJob.state`. */
export const checkpointStates = { idle: 0, running: 1, failed: 2 } as const

/** The longest wait for the checkpoint thread. 64 MiB take a second or two, so a thread this slow is stuck. */
const waitMsMax = 30_000

/** One thread serves all databases of the process. */
let thread: Worker | null = null

/** Runs WAL checkpoints on a worker thread. On the event loop, 4,000 pages would block it for 170 ms. */
export class Checkpointer {
  readonly #file: string
  /** Shared memory, so that the main thread can wait for the worker synchronously. */
  readonly #state = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))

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
    if (thread === null) {
      thread = new Worker(new URL('./checkpoint-thread.ts', import.meta.url))
      thread.unref()
    }
    Atomics.store(this.#state, 0, checkpointStates.running)
    thread.postMessage({ file: this.#file, state: this.#state } satisfies CheckpointJob)
  }

  /** Blocks until the worker has closed the file, so that the file can be replaced. */
  wait(): void {
    Atomics.wait(this.#state, 0, checkpointStates.running, waitMsMax)
  }
}
