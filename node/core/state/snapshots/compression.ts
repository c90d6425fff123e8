/** Compresses and decompresses the files of snapshots. It blocks, so it runs in worker threads. */

import { readSync, statSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { ownerOnly } from '#node/core/sqlite/open.ts'
import { createFlushCounter } from '#node/core/state/large-files.ts'
import { Thread } from '#util/thread.ts'
import { blockSizeBytes, compressBlocks, decompressBlocks } from './format.ts'

/**
 * Files of at least this size are compressed by two threads. For smaller files, starting the second thread
 * takes longer than it saves.
 */
export const splitSizeBytesMin = 64 * 1024 * 1024

/**
 * A byte range of the file `from`, to be compressed into the new file `to`. By default, the range is the
 * whole file.
 */
export type Part = {
  readonly from: string
  readonly to: string
  readonly start?: number
  readonly end?: number
}

/** Returns the path of the temporary file in which `compressFile` collects the second half of `path`. */
export function toSecondHalfPath(path: string): string {
  return `${path}.half`
}

/** Compresses a file into a new one. A second thread compresses the second half of a large file. */
export async function compressFile(from: string, to: string): Promise<void> {
  const { size } = statSync(from)
  if (size < splitSizeBytesMin) return await compressPart({ from, to })
  const middle = Math.floor(size / 2)
  const secondHalf = toSecondHalfPath(to)
  // The second thread inherits this thread's priority, and ends when this thread does.
  const thread = new Thread<Part, null>(new URL('./compression-worker.ts', import.meta.url))
  const halves = [
    thread.call({ from, to: secondHalf, start: middle }),
    compressPart({ from, to, end: middle }),
  ]
  // Wait for both halves even if one fails. The caller deletes the files after a failure, so nothing may
  // still be writing to them.
  await Promise.allSettled(halves)
  await Promise.all(halves)
  await using file = await open(secondHalf, 'r')
  await writeAll(to, 'a', readBlocks(file.fd))
}

/** Compresses a part of a file. */
export async function compressPart({ from, to, start, end }: Part): Promise<void> {
  await using file = await open(from, 'r')
  const position = { isFirst: start === undefined, isLast: end === undefined }
  await writeAll(to, 'ax', freeAfterUse(compressBlocks(readBlocks(file.fd, start, end), position)))
}

/** Decompresses a snapshot into a new file. See `decompressBlocks` for `read` and for the errors. */
export async function decompressFile(read: (sizeBytes: number) => Uint8Array, to: string): Promise<void> {
  await writeAll(to, 'ax', freeAfterUse(decompressBlocks(read)))
}

/**
 * Reads a file in blocks, reusing one buffer for all of them, because V8 lets 64 MiB of dead buffers pile up
 * before it frees them.
 */
function* readBlocks(descriptor: number, start = 0, end = Infinity): Generator<Uint8Array> {
  const block = Buffer.allocUnsafe(blockSizeBytes)
  for (let offset = start; offset < end;) {
    const count = readSync(descriptor, block, 0, Math.min(blockSizeBytes, end - offset), offset)
    if (count === 0) return
    yield block.subarray(0, count)
    offset += count
  }
}

/**
 * Yields each block and then frees its buffer immediately, so that the next block reuses the memory. Small
 * buffers are not freed, because they may belong to a shared pool.
 */
function* freeAfterUse(blocks: Iterable<Uint8Array>): Generator<Uint8Array> {
  for (const block of blocks) {
    yield block
    if (block.buffer.byteLength >= blockSizeBytes) (block.buffer as ArrayBuffer).transfer(0)
  }
}

/**
 * Appends to a file that only its owner can read. It flushes after every `stepSizeBytes`, and keeps writing
 * while the flush runs.
 */
async function writeAll(path: string, flags: 'a' | 'ax', parts: Iterable<Uint8Array>): Promise<void> {
  await using file = await open(path, flags, ownerOnly)
  const isFlushDue = createFlushCounter()
  let flushing = Promise.resolve()
  try {
    for (const bytes of parts) {
      writeFileSync(file.fd, bytes)
      if (!isFlushDue(bytes.byteLength)) continue
      await flushing
      flushing = file.datasync()
    }
  } finally {
    await flushing
  }
}
