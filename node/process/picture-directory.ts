/** The pictures of a node, one file each, in a directory beside its databases. */
import { randomUUID } from 'node:crypto'
import { readdirSync, rmSync, writeFileSync } from 'node:fs'
import { open, opendir, rm, stat, utimes } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault } from '../kit/faults.ts'
import type { KeptPicture, PictureDisk } from '../pictures/disk.ts'
import { pictureNameSchema } from '../pictures/picture.ts'
import type { PictureName } from '../pictures/picture.ts'
import { makeDirectory } from '../state/places.ts'
import { ownerOnly, writeWhole } from './whole-file.ts'

/** Of files that are being written. */
const partEnding = '.part'
/** Directory entries that one turn of the event loop handles. */
const entriesPerRead = 1_000

function isCode(error: unknown, ...codes: readonly string[]): boolean {
  return error instanceof Error && 'code' in error && codes.includes(String(error.code))
}

/** A picture may be deleted while it is read. */
async function unlessMissing<T>(work: Promise<T>): Promise<T | null> {
  try {
    return await work
  } catch (error) {
    if (isCode(error, 'ENOENT')) return null
    throw error
  }
}

/** Where a node with this data directory has them. */
export function picturesOf(dataDirectory: string): string {
  return join(dataDirectory, 'pictures')
}

/** Writes pictures for a node that does not run yet. */
export function restoringInto(path: string): (name: PictureName, file: Uint8Array) => void {
  return (name, file) => {
    makeDirectory(path)
    writeFileSync(join(path, name), file, { mode: ownerOnly, flush: true })
  }
}

export class PictureDirectory implements PictureDisk {
  readonly #path: string

  constructor(path: string) {
    this.#path = path
    makeDirectory(path)
    // A crash may have left partial files.
    for (const name of readdirSync(path)) if (name.endsWith(partEnding)) rmSync(join(path, name))
  }

  async read(name: PictureName, start: number, sizeBytes: number): Promise<Uint8Array | null> {
    const file = await unlessMissing(open(join(this.#path, name), 'r'))
    if (file === null) return null
    try {
      const { size } = await file.stat()
      const wanted = Math.max(0, Math.min(sizeBytes, size - start))
      const { bytesRead, buffer } = await file.read(Buffer.alloc(wanted), 0, wanted, start)
      return buffer.subarray(0, bytesRead)
    } finally {
      await file.close()
    }
  }

  async write(name: PictureName, file: Uint8Array, neededAtMs: number): Promise<void> {
    const path = join(this.#path, name)
    try {
      await writeWhole(path, `${path}.${randomUUID()}${partEnding}`, async (handle) => {
        await handle.writeFile(file)
        await handle.utimes(neededAtMs / 1_000, neededAtMs / 1_000)
      })
    } catch (error) {
      if (!isCode(error, 'ENOSPC', 'EDQUOT')) throw error
      throw new Fault('disk-full', 'this server’s disk has no room for the picture', {}, { cause: error })
    }
  }

  /** The time of a file is when it was needed last. */
  async *list(): AsyncGenerator<KeptPicture> {
    for await (const entry of this.names()) {
      const { success, data: name } = pictureNameSchema.safeParse(entry)
      const stats = success ? await unlessMissing(stat(join(this.#path, entry))) : null
      if (name !== undefined && stats !== null) yield { name, neededAtMs: stats.mtimeMs }
    }
  }

  async *names(): AsyncGenerator<string> {
    for await (const { name } of await opendir(this.#path, { bufferSize: entriesPerRead })) yield name
  }

  async markNeeded(name: PictureName, atMs: number): Promise<void> {
    await unlessMissing(utimes(join(this.#path, name), atMs / 1_000, atMs / 1_000))
  }

  async delete(name: PictureName): Promise<void> {
    await rm(join(this.#path, name), { force: true })
  }
}
