import { closeSync, constants, openSync, readFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { translateError } from '#node/core/sqlite/connection.ts'
import { ownerOnly } from '#node/core/sqlite/open.ts'

/**
 * The file `running` in the data directory, which holds the fingerprint of the request that is currently
 * running, or 0. `CrashGuard` reads it after a crash. The file only has to survive the process, so it needs
 * no fsync. Writing a row of `local.db` instead would cost as much as the request itself.
 */
export function createRunningNote(directory: string | null) {
  let opened: number | null = null
  const path = directory === null ? null : join(directory, 'running')

  function use<T>(work: (descriptor: number) => T): T | null {
    if (path === null) return null
    try {
      opened ??= openSync(path, constants.O_RDWR | constants.O_CREAT, ownerOnly)
      return work(opened)
    } catch (error) {
      throw translateError(path, error)
    }
  }

  return {
    /**
     * Returns the fingerprint that the previous process left in the file, or 0. Call it once, before `write`.
     */
    read(): number {
      const bytes = use((descriptor) => readFileSync(descriptor))
      return bytes?.length === 4 ? bytes.readUInt32BE() : 0
    },

    /**
     * Records the fingerprint of the running request, or 0 for none.
     * @throws `disk-full`, StorageError
     */
    write(fingerprint: number): void {
      const bytes = Buffer.allocUnsafe(4)
      bytes.writeUInt32BE(fingerprint)
      use((descriptor) => writeSync(descriptor, bytes, 0, bytes.length, 0))
    },

    close(): void {
      if (opened !== null) closeSync(opened)
      opened = null
    },
  }
}

/** The service that `createRunningNote` returns. */
export type RunningNote = ReturnType<typeof createRunningNote>
