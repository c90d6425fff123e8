/**
 * Threads that do nothing but the fsyncs on which acknowledgements wait. `fs.fdatasync` would queue them in
 * libuv's pool of four, behind password hashes, name lookups, compression, native add-ons and all other file
 * operations of the process.
 */

import { fdatasync } from 'node:fs'
import { promisify } from 'node:util'
import { Worker } from 'node:worker_threads'

/** A thread takes 6 MB, so all but the first end after this long without work. */
const spareIdleMs = 30_000
/** The values of a thread's shared slot, other than the descriptor that it is flushing. */
const idle = -1
const ended = -2

/**
 * A script instead of a module, because loading a file would need libuv's pool, and a TypeScript compiler per
 * thread. It waits on shared memory, so an fsync needs no messages. A failed fsync ends the thread with its
 * error.
 */
const script = `
  const { fdatasyncSync } = require('node:fs')
  const { slot, idleMs } = require('node:worker_threads').workerData
  for (;;) {
    const isOver = Atomics.wait(slot, 0, ${idle}, idleMs) === 'timed-out'
    const descriptor = Atomics.compareExchange(slot, 0, ${idle}, isOver ? ${ended} : ${idle})
    if (descriptor !== ${idle}) {
      fdatasyncSync(descriptor)
      Atomics.store(slot, 0, ${idle})
      Atomics.notify(slot, 0)
    } else if (isOver) break
  }`

/** The running threads, oldest first. Work goes to the first idle one, so that the later ones can end. */
const threads = new Set<FsyncThread>()

class FsyncThread {
  readonly #slot = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
  readonly #worker: Worker
  #isBusy = false
  #failure: unknown = null

  /** Starts a thread that has claimed `descriptor`. */
  constructor(descriptor: number, idleMs: number) {
    Atomics.store(this.#slot, 0, descriptor)
    this.#worker = new Worker(script, { eval: true, execArgv: [], workerData: { slot: this.#slot, idleMs } })
    this.#worker.on('error', (error) => (this.#failure = error))
    this.#worker.on('exit', () => {
      threads.delete(this)
      this.#failure ??= new Error('the fsync thread has stopped')
      Atomics.notify(this.#slot, 0)
    })
    threads.add(this)
  }

  /** Hands the descriptor to the thread. Returns false if it is busy or has ended. */
  claim(descriptor: number): boolean {
    if (this.#isBusy || Atomics.compareExchange(this.#slot, 0, idle, descriptor) !== idle) return false
    Atomics.notify(this.#slot, 0)
    return true
  }

  /** Resolves when the claimed descriptor is flushed. */
  async flushed(descriptor: number): Promise<void> {
    this.#isBusy = true
    // A pending `waitAsync` does not keep the process alive.
    this.#worker.ref()
    // The notification for the previous fsync may arrive late, so only the slot tells that this one has
    // ended.
    while (Atomics.load(this.#slot, 0) === descriptor) {
      if (this.#failure !== null) throw this.#failure
      await Atomics.waitAsync(this.#slot, 0, descriptor).value
    }
    this.#worker.unref()
    this.#isBusy = false
  }
}

/**
 * Runs `fdatasync(2)` without waiting for any other work. It starts a thread if all are busy, so callers must
 * bound their concurrent calls. Rejects with the system's error. A thread that it starts as a spare ends
 * after `idleMs` without work.
 */
export async function fsyncOnOwnThread(descriptor: number, idleMs = spareIdleMs): Promise<void> {
  for (const thread of threads) if (thread.claim(descriptor)) return await thread.flushed(descriptor)
  try {
    await new FsyncThread(descriptor, threads.size === 0 ? Infinity : idleMs).flushed(descriptor)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_WORKER_INIT_FAILED') throw error
    // The process is out of descriptors or threads. No fsync has run, and a rejection would stop the node.
    await promisify(fdatasync)(descriptor)
  }
}
