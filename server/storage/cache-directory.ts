import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { createFlushCounter, removeInSteps, stepSizeBytes } from '#node/core/state/large-files.ts'
import type { CacheStorage } from '#node/shop/search/cache/file.ts'
import { writeAtomically } from './atomic-write.ts'
import { unlessMissing } from './image-directory.ts'
import { sourceHash } from './source-hash.ts'

/** Returns the buffers without their first `sizeBytes` bytes, and without empty ones. */
function skipBytes(buffers: readonly Uint8Array[], sizeBytes: number): Uint8Array[] {
  let leftBytes = sizeBytes
  return buffers.flatMap((buffer) => {
    const rest = buffer.subarray(leftBytes)
    leftBytes -= buffer.length - rest.length
    return rest.length === 0 ? [] : [rest]
  })
}

/** Stores a node's cache files in its data directory, as `NAME.cache`. */
export class CacheDirectory implements CacheStorage {
  readonly sourceHash = sourceHash
  readonly #directory: string

  constructor(directory: string) {
    this.#directory = directory
  }

  async read(name: string, start: number, buffers: readonly Uint8Array[]): Promise<boolean> {
    await using file = await unlessMissing(open(this.#getPath(name), 'r'))
    if (file === null) return false
    for (let rest = skipBytes(buffers, 0), position = start; rest.length > 0;) {
      const { bytesRead } = await file.readv(rest, position)
      if (bytesRead === 0) return false
      rest = skipBytes(rest, bytesRead)
      position += bytesRead
    }
    return true
  }

  async write(name: string, buffers: readonly Uint8Array[]): Promise<void> {
    const path = this.#getPath(name)
    // Delete a partial file that a crash may have left.
    await removeInSteps(`${path}.part`)
    await writeAtomically(path, `${path}.part`, async (file) => {
      const needsFlush = createFlushCounter()
      for (const buffer of buffers)
        for (let start = 0; start < buffer.length; start += stepSizeBytes) {
          const step = buffer.subarray(start, start + stepSizeBytes)
          await file.writeFile(step)
          if (needsFlush(step.length)) await file.datasync()
        }
    })
  }

  #getPath(name: string): string {
    return join(this.#directory, `${name}.cache`)
  }
}
