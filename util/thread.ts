/** Calls to a worker thread: `Thread` sends them, and `serve` responds in the thread's file. */

import { on, once } from 'node:events'
import { constants, getPriority, setPriority } from 'node:os'
import { Worker, parentPort, type WorkerOptions } from 'node:worker_threads'
import { Semaphore } from './concurrency.ts'
import { SoukError, StorageError, assert } from './errors.ts'

/**
 * A thread's response. Errors are sent as plain objects, because structured cloning would drop their class
 * and fields.
 */
type Reply<Value> =
  | { readonly value: Value }
  | { readonly expected: Pick<SoukError, 'code' | 'source'> & { retryAfterSeconds?: number } }
  | { readonly storage: Pick<StorageError, 'file' | 'reason'> }
  | { readonly unexpected: string }

/** A worker that is running. `ended` aborts, with the reason, when it has failed or exited. */
type Running = { readonly worker: Worker; readonly ended: AbortSignal }

/** The number of calls and `acquire`s in progress, over all threads of this process. */
let usesInProcess = 0

/** A worker thread that starts when it is used, also after a failure, and ends after `idleMs` without use. */
export class Thread<Request, Response = never> {
  readonly #url: URL
  readonly #options: WorkerOptions
  readonly #calls = new Semaphore(1)
  #idleMs: number
  #idleTimer: NodeJS.Timeout | undefined
  #running: Running | null = null
  #users = 0

  /** Write `url` as a literal relative to the caller's file, so that the bundler finds it. */
  constructor(url: URL, { idleMs = 0, ...options }: WorkerOptions & { idleMs?: number } = {}) {
    this.#url = url
    this.#options = options
    this.#idleMs = idleMs
  }

  get isRunning(): boolean {
    return this.#running?.ended.aborted === false
  }

  /**
   * Returns the handler's response. Calls run one at a time. `signal` ends the call and the thread.
   * @throws The handler's error, the error that ended the thread, or `internal` if it was terminated.
   */
  call(request: Request, signal?: AbortSignal): Promise<Response> {
    return this.#calls.run(async () => {
      using running = this.acquire()
      const { worker, ended } = running
      worker.postMessage(request)
      const aborted = signal === undefined ? ended : AbortSignal.any([ended, signal])
      const [reply] = await once(worker, 'message', { signal: aborted }).catch(async (error: unknown) => {
        // Terminate the thread when a call is aborted. Otherwise its late response would be mistaken for the
        // response to the next call.
        await this.terminate()
        throw aborted.reason ?? error
      })
      return fromReply(reply as Reply<Response>)
    })
  }

  /** Sends a request that has no response, unless the thread is not running. */
  notify(request: Request): void {
    this.#running?.worker.postMessage(request)
  }

  /**
   * Starts the thread if necessary, and keeps it and the process running until the result is disposed. Use it
   * for work that outlasts a call, such as reading a stream that the thread has returned.
   */
  acquire(): Running & Disposable {
    clearTimeout(this.#idleTimer)
    const running = this.isRunning ? this.#running! : (this.#running = this.#start())
    running.worker.ref()
    this.#users += 1
    usesInProcess += 1
    const release = (): void => {
      this.#users -= 1
      usesInProcess -= 1
      if (this.#users === 0) this.#onIdle()
    }
    return { ...running, [Symbol.dispose]: release }
  }

  /** Ends the thread as soon as it is not in use. */
  close(): void {
    this.#idleMs = 0
    if (this.#users === 0) this.#onIdle()
  }

  /** Ends the thread now, which fails the running call. */
  async terminate(): Promise<void> {
    const running = this.#running
    this.#running = null
    clearTimeout(this.#idleTimer)
    await running?.worker.terminate()
  }

  #start(): Running {
    const end = new AbortController()
    const worker = new Worker(this.#url, this.#options)
      .on('error', (error) => end.abort(error))
      .on('exit', () => end.abort(new SoukError('internal', 'a worker thread has stopped')))
    return { worker, ended: end.signal }
  }

  #onIdle(): void {
    this.#running?.worker.unref()
    if (this.#idleMs === 0) void this.terminate()
    else if (this.#idleMs < Infinity)
      this.#idleTimer = setTimeout(() => void this.terminate(), this.#idleMs).unref()
  }
}

/**
 * Exits the process without waiting for its worker threads. `process.exit` would wait for a thread that is in
 * native code, and SQLite can take minutes to check or copy a large database. So if a thread is busy, the
 * process replaces itself (`execve`) with a shell that exits. That ends all threads and, unlike a signal,
 * preserves the exit code.
 */
export function exitProcess(code: number): never {
  // Replace the process in the last `exit` listener, so that the earlier listeners have flushed the log by
  // then.
  if (usesInProcess > 0)
    process.on('exit', () => process.execve?.('/bin/sh', ['sh', '-c', `exit ${code}`], {}))
  process.exit(code)
}

/** Handles the requests to this thread, one at a time. A result of `undefined` sends no response. */
export async function serve<Request>(handle: (request: Request) => unknown): Promise<void> {
  assert(parentPort !== null, 'this file is started as a thread')
  for await (const [request] of on(parentPort, 'message') as AsyncIterable<[Request]>) {
    try {
      const value = await handle(request)
      if (value !== undefined) parentPort.postMessage({ value })
    } catch (error) {
      parentPort.postMessage(toReply(error))
    }
  }
}

/** Makes this thread yield the CPU to requests and Raft. Only Linux has per-thread priorities. */
export function lowerThreadPriority(): void {
  const lowered = constants.priority.PRIORITY_BELOW_NORMAL
  // Change the priority only if that lowers it. Under `nice` it may be lower already, and raising it throws
  // without privileges.
  if (process.platform === 'linux' && getPriority() < lowered) setPriority(lowered)
}

function toReply(error: unknown): Reply<never> {
  if (error instanceof SoukError) {
    const { code, source, retryAfterSeconds } = error
    return { expected: { code, source, ...(retryAfterSeconds !== undefined && { retryAfterSeconds }) } }
  }
  if (error instanceof StorageError) return { storage: { file: error.file, reason: error.reason } }
  return { unexpected: error instanceof Error ? (error.stack ?? error.message) : String(error) }
}

function fromReply<Value>(reply: Reply<Value>): Value {
  if ('value' in reply) return reply.value
  if ('storage' in reply) throw new StorageError(reply.storage.file, reply.storage.reason)
  if ('unexpected' in reply) throw new Error(reply.unexpected)
  const { code, source, ...options } = reply.expected
  throw new SoukError(code, source.message, source.data, options)
}
