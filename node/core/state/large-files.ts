/**
 * Writes and deletes large files in steps, like RocksDB's `bytes_per_sync` and `DeleteScheduler`. Flushing or
 * freeing gigabytes at once occupies the file system's journal for seconds, and the event loop's own writes
 * then wait for it.
 */

import {
  close,
  closeSync,
  fdatasync,
  fstat,
  ftruncate,
  lstatSync,
  open,
  openSync,
  rmSync,
  unwatchFile,
  watchFile,
  type Stats,
} from 'node:fs'
import { lstat, rm } from 'node:fs/promises'
import { promisify } from 'node:util'
import { Semaphore } from '#util/concurrency.ts'

/** The bytes that one step flushes or frees. */
export const stepSizeBytes = 8 * 1024 * 1024
/** How often `flushWhile` checks the file. SQLite writes about `stepSizeBytes` in this time. */
const watchIntervalMs = 25

/**
 * Frees one file at a time, because other files and password hashes need the rest of libuv's four threads.
 */
const freeing = new Semaphore(1)

/**
 * Returns a function that counts the bytes of each write to a file, and returns whether to flush the file
 * after it.
 */
export function createFlushCounter(): (sizeBytes: number) => boolean {
  let unflushedBytes = 0
  return (sizeBytes) => {
    unflushedBytes += sizeBytes
    if (unflushedBytes < stepSizeBytes) return false
    unflushedBytes = 0
    return true
  }
}

/**
 * Flushes a large file whenever it has changed, until `writing` settles. It is for a writer on another thread
 * that can't flush in steps itself, and does not slow that writer down. The file need not exist yet.
 * @throws The error of `writing`, or else that of a flush.
 */
export async function flushWhile<T>(path: string, writing: Promise<T>): Promise<T> {
  let descriptor: number | undefined
  let flushing = Promise.resolve()
  let isFlushing = false
  const flush = async (): Promise<void> => {
    descriptor ??= await promisify(open)(path, 'r')
    await promisify(fdatasync)(descriptor)
    isFlushing = false
  }
  const onChange = ({ size }: Stats): void => {
    if (isFlushing || size < stepSizeBytes) return
    isFlushing = true
    flushing = flush()
    // Prevent an unhandled rejection. A failed flush stops further flushes, and is rethrown by the `await`
    // below.
    flushing.catch(() => undefined)
  }
  watchFile(path, { interval: watchIntervalMs, persistent: false }, onChange)
  await Promise.allSettled([writing])
  unwatchFile(path, onChange)
  await Promise.allSettled([flushing])
  // Close the descriptor only after the writer has finished. Closing any descriptor of a file releases all of
  // the process's POSIX locks on it, including the writer's.
  if (descriptor !== undefined) await promisify(close)(descriptor)
  const result = await writing
  await flushing
  return result
}

/**
 * Deletes a file if it exists, and frees its blocks in the background by truncating it in steps. Nobody may
 * have the file open. A file that has another hard link keeps its content.
 */
export async function removeInSteps(path: string): Promise<void> {
  const stats = await lstat(path).catch(() => undefined)
  // If the file can't be opened, skip the steps: `rm` then frees it all at once, or throws the underlying
  // error.
  const descriptor = needsSteps(stats) ? await promisify(open)(path, 'r+').catch(() => null) : null
  try {
    await rm(path, { force: true })
  } finally {
    if (descriptor !== null) freeLater(descriptor)
  }
}

/** Like `removeInSteps`, but blocks until the file is unlinked. Use it only at startup. */
export function removeInStepsSync(path: string): void {
  const descriptor = needsSteps(lstatSync(path, { throwIfNoEntry: false })) ? openSync(path, 'r+') : null
  try {
    rmSync(path, { force: true })
  } catch (error) {
    if (descriptor !== null) closeSync(descriptor)
    throw error
  }
  if (descriptor !== null) freeLater(descriptor)
}

/**
 * Returns whether a file is large and has no other hard link. Another link may be a database in use, and
 * opening and closing the file would release this process's POSIX locks on it.
 */
function needsSteps(stats: Stats | undefined): boolean {
  return stats !== undefined && stats.isFile() && stats.nlink === 1 && stats.size > stepSizeBytes
}

function freeLater(descriptor: number): void {
  const free = async (): Promise<void> => {
    const { nlink, size } = await promisify(fstat)(descriptor)
    if (nlink > 0) return
    for (let leftBytes = size - stepSizeBytes; leftBytes > 0; leftBytes -= stepSizeBytes) {
      await promisify(ftruncate)(descriptor, leftBytes)
      // The file system frees and discards the blocks when it commits, so give each step a commit of its own.
      await promisify(fdatasync)(descriptor)
    }
  }
  // Ignore errors. Even after a failure or a crash, the kernel frees the rest of a deleted file when it is
  // closed.
  freeing
    .run(free)
    .finally(() => promisify(close)(descriptor))
    .catch(() => undefined)
}
