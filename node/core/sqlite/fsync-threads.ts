/**
 * Threads that do nothing but the fsyncs on which acknowledgements wait. `fs.fdatasync` would queue them in libuv's pool of
 * four, behind password hashes, name lookups, compression, native add-ons and all other file operations of the process.
 */

import { Worker } from 'node:worker_threads'

/** A script instead of a module, because loading a file would need libuv's pool, and a TypeScript compiler per thread. */
const script = `
  const { fdatasyncSync } = require('node:fs')
  const { parentPort } = require('node:worker_threads')
  parentPort.on('message', (descriptor) => {
    try {
      fdatasyncSync(descriptor)
      parentPort.postMessage(null)
    } catch (error) {
      parentPort.postMessage(error.message)
    }
  })`

class FsyncThread {
  readonly #worker = new Worker(script, { eval: true, execArgv: [] })
  #settle: (failure: string | null) => void = () => undefined

  constructor() {
    this.#worker.on('message', (failure: string | null) => this.#settle(failure))
    this.#worker.on('error', (error) => this.#settle(String(error)))
  }

  run(descriptor: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#settle = (failure) => {
        this.#worker.unref()
        if (failure === null) resolve()
        else reject(new Error(failure))
      }
      this.#worker.ref()
      this.#worker.postMessage(descriptor, [])
    })
  }
}

const idleThreads: FsyncThread[] = []

/**
 * Runs `fdatasync(2)` without waiting for any other work. It starts a thread if all are busy, so callers must bound their
 * concurrent calls. Rejects with the system's error message.
 */
export async function fsyncOnOwnThread(descriptor: number): Promise<void> {
  const thread = idleThreads.pop() ?? new FsyncThread()
  await thread.run(descriptor)
  idleThreads.push(thread)
}
