/**
 * Dedicated threads for the fsyncs that acknowledgments wait for. `fs.fdatasync` would queue them in libuv's
 * pool of four threads, behind password hashes, name lookups, compression, native add-ons and all other file
 * operations of the process.
 */

import { fdatasync } from 'node:fs'
import { promisify } from 'node:util'
import { Worker } from 'node:worker_threads'

/** All threads but the first exit after this long without work, because each takes 6 MB of memory. */
const spareIdleMs = 30_000
/**
 * Each thread shares one integer, its slot, with the main thread. The slot holds the file descriptor that is
 * being flushed, or one of these two values.
 */
const idle = -1
const ended = -2

/**
 * The code of an fsync thread. It is an inline script because loading a module would need libuv's pool, and a
 * TypeScript compiler per thread. It waits on shared memory, so an fsync needs no messages. A failed fsync
 * ends the thread with its error.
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

/**
 * The running threads, oldest first. Work goes to the first idle thread, so that the later threads stay idle
 * and can exit.
 */
const threads = new Set<FsyncThread>()

class FsyncThread {
  readonly #slot = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
  readonly #worker: Worker
  #isBusy = false
  #failure: unknown = null

  /** Starts a thread, which immediately flushes `descriptor`. */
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
    // Keep the process alive during the fsync. A pending `Atomics.waitAsync` alone does not.
    this.#worker.ref()
    // Check the slot after every wake-up. The notification for the previous fsync may arrive late, so only
    // the slot's value shows that this fsync has ended.
    while (Atomics.load(this.#slot, 0) === descriptor) {
      if (this.#failure !== null) throw this.#failure
      await Atomics.waitAsync(this.#slot, 0, descriptor).value
    }
    this.#worker.unref()
    this.#isBusy = false
  }
}

/**
 * Runs `fdatasync(2)` on a dedicated thread, without waiting for any other work. If all threads are busy it
 * starts another, so callers must bound their concurrent calls. Every thread but the first exits after
 * `idleMs` without work. Rejects with the operating system's error.
 */
export async function fsyncOnOwnThread(descriptor: number, idleMs = spareIdleMs): Promise<void> {
  for (const thread of threads) if (thread.claim(descriptor)) return await thread.flushed(descriptor)
  try {
    await new FsyncThread(descriptor, threads.size === 0 ? Infinity : idleMs).flushed(descriptor)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_WORKER_INIT_FAILED') throw error
    // No thread could be started, because the process is out of descriptors or threads. Fall back to libuv's
    // pool. No fsync has failed, and throwing would needlessly stop the node.
    await promisify(fdatasync)(descriptor)
  }
}
