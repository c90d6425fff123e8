import { Worker } from 'node:worker_threads'

export type CheckpointJob = { readonly file: string; readonly state: Int32Array }
export const checkpointStates = { idle: 0, running: 1, failed: 2 } as const

/** A thread stops at the end of a checkpoint, and writing 64 MiB takes a second or two. After this it is stuck. */
const waitMsMax = 30_000

/** One for all databases of the process. It has nothing to do most of the time, and ends with the process. */
let thread: Worker | null = null

/**
 * Moves pages from the write-ahead log into the database, in a thread. On the event loop all would wait until they are on disk:
 * 170 ms for 4,000 pages.
 */
export class Checkpoints {
  readonly #file: string
  /** Shared with the thread, so that this one can wait for it within a turn. */
  readonly #state = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))

  constructor(file: string) {
    this.#file = file
  }

  get isIdle(): boolean {
    return Atomics.load(this.#state, 0) === checkpointStates.idle
  }

  /** After a failure, the state of the disk is unknown. */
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

  /** Returns when the thread has closed the file, so that another one may take its place. */
  wait(): void {
    Atomics.wait(this.#state, 0, checkpointStates.running, waitMsMax)
  }
}
