import { open, rename, type FileHandle } from 'node:fs/promises'
import { dirname } from 'node:path'
import { ownerOnly } from '#node/core/sqlite/open.ts'
import { removeInSteps } from '#node/core/state/large-files.ts'

/**
 * Writes a file atomically: fills and fsyncs `part`, renames it to `path`, and fsyncs the directory. On
 * failure it removes `part` and rethrows.
 */
export async function writeAtomically<T>(
  path: string,
  part: string,
  fill: (file: FileHandle) => Promise<T>,
): Promise<T> {
  try {
    await using file = await open(part, 'wx', ownerOnly)
    const result = await fill(file)
    await file.sync()
    await file.close()
    await rename(part, path)
    // Fsync the directory to make the rename durable.
    await using directory = await open(dirname(path), 'r')
    await directory.sync()
    return result
  } catch (error) {
    await removeInSteps(part).catch(() => undefined)
    throw error
  }
}
