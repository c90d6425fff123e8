import { CorruptDatabaseError, StorageError } from '#util/errors.ts'
import { storeNames, type StorageBackend, type StoreName, type Connections } from './storage.ts'

/**
 * Thrown when only `shop.db` is corrupt. The corruption is recorded on disk, and the next start rebuilds the
 * file.
 */
export class CorruptShopError extends CorruptDatabaseError {}

type FailureListener = (failure: StorageError) => void

/**
 * Watches a node's three databases. After the first failure all of them reject writes, and corruption is
 * recorded on disk for the next start.
 */
export function createStorageMonitor(
  storage: StorageBackend,
  connections: Connections,
  onFailure?: FailureListener,
) {
  let hasFailed = false
  for (const name of storeNames) connections[name].onFailure(fail)

  /**
   * Rejects all later writes, marks corrupt databases, and calls `onFailure`. Only the first call has an
   * effect.
   */
  function fail(first: StorageError): void {
    if (hasFailed) return
    hasFailed = true
    for (const name of storeNames) connections[name].refuseWrites(first)
    // Check all three databases, because an I/O error on one may mean that the files of all three were
    // deleted.
    const failures = findFailures(first)
    const marked = [...failures].map(([name, failure]) => mark(name, failure))
    const others = marked.filter((failure) => !(failure instanceof CorruptShopError))
    onFailure?.(others[0] ?? marked[0] ?? first)
  }

  function findFailures(known?: StorageError): Map<StoreName, StorageError> {
    const failures = new Map<StoreName, StorageError>()
    for (const name of storeNames) {
      const connection = connections[name]
      const failure = connection.findFileFailure() ?? (known?.file === connection.file ? known : null)
      if (failure !== null) failures.set(name, failure)
    }
    return failures
  }

  /**
   * Records on disk that a database is corrupt. Startup checks only part of a large file, and could otherwise
   * miss it.
   */
  function mark(name: StoreName, failure: StorageError): StorageError {
    if (!(failure instanceof CorruptDatabaseError)) return failure
    try {
      storage.markUnusable?.(name, failure)
    } catch (error) {
      return new StorageError(failure.file, `${failure.reason}, and that can't be recorded`, error)
    }
    return name === 'shop' ? new CorruptShopError(failure.file, failure.reason, failure) : failure
  }

  return {
    fail,

    /**
     * Checks that all files are still in place. Call it periodically, because otherwise a deleted file is
     * detected only at the next write.
     */
    verify(): void {
      const [failure = storage.findLockLoss?.() ?? null] = findFailures().values()
      if (failure !== null) fail(failure)
    },

    /**
     * Copies each open database whose files were deleted or replaced back into the data directory, for the next
     * start. Call this only after a storage failure. Returns the databases that this call copied.
     * @throws when a copy can't be written. The call can be repeated.
     */
    async rescue(): Promise<StoreName[]> {
      const copied: StoreName[] = []
      for (const name of storeNames) if (await storage.rescue?.(name, connections[name])) copied.push(name)
      return copied
    },
  }
}

/** The service that `createStorageMonitor` returns. */
export type StorageMonitor = ReturnType<typeof createStorageMonitor>
