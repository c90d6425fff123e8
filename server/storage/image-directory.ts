import { randomUUID } from 'node:crypto'
import { close, fstat, open, read, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { opendir, rm, stat, utimes } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { ownerOnly } from '#node/core/sqlite/open.ts'
import { makeDirectory } from '#node/core/state/storage.ts'
import type { StoredImage, ImageStorage } from '#node/shop/images/storage.ts'
import { SoukError } from '#util/errors.ts'
import { imageNameSchema, type ImageName } from '#util/image.ts'
import { writeAtomically } from './atomic-write.ts'

const tempSuffix = '.part'
/** Directory entries handled per event loop tick. */
const entriesPerRead = 1_000
const smallReadSizeBytesMax = 256 * 1024
/**
 * File functions that use plain descriptors, because creating a `FileHandle` costs more than reading a photo.
 */
const files = {
  open: promisify(open),
  stat: promisify(fstat),
  read: promisify(read),
  close: promisify(close),
}

function isCode(error: unknown, ...codes: readonly string[]): boolean {
  return error instanceof Error && 'code' in error && codes.includes(String(error.code))
}

/** Maps ENOENT to null, because an image may be deleted concurrently. */
export async function unlessMissing<T>(work: Promise<T>): Promise<T | null> {
  try {
    return await work
  } catch (error) {
    if (isCode(error, 'ENOENT')) return null
    throw error
  }
}

/** Returns the image directory inside a data directory. */
export function getImageDirectory(dataDirectory: string): string {
  return join(dataDirectory, 'images')
}

/** Returns a function that writes and fsyncs image files during an offline restore. */
export function createImageWriter(path: string): (name: ImageName, file: Uint8Array) => void {
  return (name, file) => {
    makeDirectory(path)
    writeFileSync(join(path, name), file, { mode: ownerOnly, flush: true })
  }
}

/** Stores a node's images, one file each, in a directory next to its databases. */
export class ImageDirectory implements ImageStorage {
  readonly #path: string

  constructor(path: string) {
    this.#path = path
    makeDirectory(path)
    // Delete partial files that a crash may have left.
    for (const name of readdirSync(path)) if (name.endsWith(tempSuffix)) rmSync(join(path, name))
  }

  async read(name: ImageName, start: number, sizeBytes: number): Promise<Uint8Array | null> {
    const descriptor = await unlessMissing(files.open(join(this.#path, name), 'r'))
    if (descriptor === null) return null
    try {
      // Look up the file's size only for a large read, to avoid an oversized buffer. For a small read, the
      // extra trip through the thread pool would cost more.
      const restBytes =
        sizeBytes > smallReadSizeBytesMax ? (await files.stat(descriptor)).size - start : sizeBytes
      const buffer = Buffer.allocUnsafeSlow(Math.max(0, Math.min(sizeBytes, restBytes)))
      const { bytesRead } = await files.read(descriptor, buffer, 0, buffer.length, start)
      return buffer.subarray(0, bytesRead)
    } finally {
      await files.close(descriptor)
    }
  }

  async write(name: ImageName, file: Uint8Array, neededAtMs: number): Promise<void> {
    const path = join(this.#path, name)
    try {
      await writeAtomically(path, `${path}.${randomUUID()}${tempSuffix}`, async (handle) => {
        await handle.writeFile(file)
        await handle.utimes(neededAtMs / 1_000, neededAtMs / 1_000)
      })
    } catch (error) {
      if (!isCode(error, 'ENOSPC', 'EDQUOT')) throw error
      throw new SoukError('disk-full', 'this server’s disk has no space for the image', {}, { cause: error })
    }
  }

  /** Lists the images. A file's mtime is the last time that its image was marked as in use. */
  async *list(): AsyncGenerator<StoredImage> {
    for await (const entry of this.names()) {
      const { success, data: name } = imageNameSchema.safeParse(entry)
      const stats = success ? await unlessMissing(stat(join(this.#path, entry))) : null
      if (name !== undefined && stats !== null) yield { name, neededAtMs: stats.mtimeMs }
    }
  }

  async *names(): AsyncGenerator<string> {
    for await (const { name } of await opendir(this.#path, { bufferSize: entriesPerRead })) yield name
  }

  async markNeeded(name: ImageName, atMs: number): Promise<void> {
    await unlessMissing(utimes(join(this.#path, name), atMs / 1_000, atMs / 1_000))
  }

  async delete(name: ImageName): Promise<void> {
    await rm(join(this.#path, name), { force: true })
  }
}
