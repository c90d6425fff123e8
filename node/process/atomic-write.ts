import { open, rename, rm, type FileHandle } from 'node:fs/promises'
import { dirname } from 'node:path'
import { ownerOnly } from '../core/sqlite/open.ts'

async function syncAndClose<T>(file: FileHandle, work: (file: FileHandle) => Promise<T>): Promise<T> {
  try {
    const result = await work(file)
    await file.sync()
    return result
  } finally {
    await file.close()
  }
}

/**
 * Writes a file atomically: fills and fsyncs `part`, renames it to `path`, and fsyncs the directory. On failure it removes
 * `part` and rethrows.
 */
export async function writeAtomically<T>(
  path: string,
  part: string,
  fill: (file: FileHandle) => Promise<T>,
): Promise<T> {
  try {
    const result = await syncAndClose(await open(part, 'wx', ownerOnly), fill)
    await rename(part, path)
    // Fsync the directory to make the rename durable.
    await syncAndClose(await open(dirname(path), 'r'), async () => undefined)
    return result
  } catch (error) {
    await rm(part, { force: true }).catch(() => undefined)
    throw error
  }
}
