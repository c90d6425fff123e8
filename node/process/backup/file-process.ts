/**
 * File operations in a child process, for a file system that may stop responding, such as a network mount. A
 * system call that hangs can't be canceled. In the node's process it would take one of libuv's threads, and
 * keep the process from exiting.
 */

import { spawn, type ChildProcess } from 'node:child_process'

/**
 * The child's program: `node:fs/promises` over IPC. It kills itself when the node ends, because exiting waits
 * for hung calls.
 */
const script = `
  const fs = require('node:fs/promises')
  const fsync = async (path) => {
    await using file = await fs.open(path, 'r')
    await file.sync()
  }
  const read = async (path, position, length) => {
    await using file = await fs.open(path, 'r')
    const { buffer, bytesRead } = await file.read(Buffer.alloc(length), { position })
    return buffer.subarray(0, bytesRead)
  }
  process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'))
  for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM']) process.on(signal, () => undefined)
  process.on('message', ({ id, method, args }) =>
    ({ fsync, read }[method] ?? fs[method])(...args).then(
      (value) => process.send({ id, value }),
      ({ message, code }) => process.send({ id, error: { message, code } }),
    ))`

type WriteOptions = { readonly mode: number; readonly flag?: 'a' | 'wx'; readonly flush?: boolean }

/**
 * The operations of the child: those of `node:fs/promises` that take paths, and `fsync` and `read` by path.
 */
type Operations = {
  fsync(path: string): void
  mkdir(path: string, options: { readonly recursive: true; readonly mode: number }): unknown
  read(path: string, position: number, sizeBytes: number): Uint8Array
  readFile(path: string, encoding: 'utf8'): string
  readdir(path: string): string[]
  rename(from: string, to: string): void
  rm(path: string, options: { readonly force: true }): void
  stat(path: string): { readonly size: number }
  writeFile(path: string, data: string | Uint8Array, options: WriteOptions): void
}

type Response = { readonly id: number; readonly value?: unknown; readonly error?: Error }

/**
 * Runs file operations in a child process, which it starts on demand and kills if an operation takes too
 * long.
 */
export class FileProcess {
  readonly #timeoutMs: number
  readonly #pending = new Map<number, PromiseWithResolvers<unknown>>()
  #child: ChildProcess | null = null
  #lastId = 0

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs
  }

  /**
   * Runs one operation.
   * @throws The system's error with its `code`, or an error without one if the file system hangs.
   */
  async run<Method extends keyof Operations>(
    method: Method,
    ...args: Parameters<Operations[Method]>
  ): Promise<ReturnType<Operations[Method]>> {
    const child = (this.#child ??= this.#start())
    // The kernel may be unable to end a process in a hung call. Don't pile up more of them.
    if (child.killed) throw new Error('the file system does not respond')
    const id = (this.#lastId += 1)
    const response = Promise.withResolvers<unknown>()
    this.#pending.set(id, response)
    const timer = setTimeout(() => {
      child.kill('SIGKILL')
      this.#rejectAll(new Error(`the file system did not respond within ${this.#timeoutMs / 1_000} seconds`))
    }, this.#timeoutMs)
    try {
      child.send({ id, method, args })
      return (await response.promise) as ReturnType<Operations[Method]>
    } finally {
      clearTimeout(timer)
      this.#pending.delete(id)
    }
  }

  /** Ends the child, which also ends by itself with this process. Pending operations fail. */
  close(): void {
    this.#child?.kill('SIGKILL')
  }

  #start(): ChildProcess {
    const child = spawn(process.execPath, ['--input-type=commonjs', '--eval', script], {
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      serialization: 'advanced',
    })
    const onEnd = (error: Error): void => {
      if (this.#child !== child) return
      this.#child = null
      child.kill('SIGKILL')
      this.#rejectAll(error)
    }
    child.on('error', onEnd)
    child.on('exit', () => onEnd(new Error('the process for file operations has ended')))
    child.on('message', ({ id, value, error }: Response) => {
      if (error === undefined) this.#pending.get(id)?.resolve(value)
      else this.#pending.get(id)?.reject(Object.assign(new Error(error.message), error))
    })
    child.unref()
    child.channel?.unref()
    return child
  }

  #rejectAll(error: Error): void {
    for (const { reject } of this.#pending.values()) reject(error)
  }
}
