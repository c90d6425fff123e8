import Database from 'better-sqlite3'
import { getErrorCode, CliError } from '#cli/errors.ts'
import { waitUntil } from '#cli/wait.ts'
import { getCaller, progress } from './caller.ts'
import { getClusterFiles } from './directory.ts'
import { waitMaxMs } from './patience.ts'

/**
 * Runs `task` under an exclusive lock on the data directory. It uses SQLite's file lock, which the kernel
 * releases if the holder crashes.
 * @throws CliError if another launcher holds the lock for as long as it may wait for its nodes.
 */
export async function withLock<T>(directory: string, task: () => Promise<T>): Promise<T> {
  const database = new Database(getClusterFiles(directory).lock, { timeout: 0 })
  let isWaitReported = false
  try {
    const locked = await waitUntil(() => {
      if (tryLock(database)) return true
      if (!isWaitReported) progress(`waiting for another ${getCaller().name} that is busy in ${directory}`)
      isWaitReported = true
      return false
    }, waitMaxMs)
    if (!locked) throw new CliError(`another ${getCaller().name} is still busy in ${directory}; try again`)
    return await task()
  } finally {
    database.close()
  }
}

function tryLock(database: Database.Database): boolean {
  try {
    // Avoid creating a journal file, because this database serves only as a lock and is never written.
    database.pragma('journal_mode = MEMORY')
    database.exec('BEGIN EXCLUSIVE')
    return true
  } catch (error) {
    if (getErrorCode(error) === 'SQLITE_BUSY') return false
    throw error
  }
}
