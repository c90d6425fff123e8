/**
 * Detects a write-ahead log (WAL) that is older than its database file. SQLite does not: it applies any WAL
 * that lies beside a database, and so replaces new pages with old ones. See "Stale WALs" in the README.
 */

import { existsSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import Database from 'better-sqlite3'
import { closing } from '#util/closing.ts'
import { readHeader } from './format.ts'
import { syncDirectory } from './open.ts'

/** The offset of the header byte that is 2 in WAL mode, and otherwise 1. */
const readVersionOffset = 19

/**
 * Takes a closed database out of WAL mode, so that the file's own header says that no WAL belongs to the
 * file. The next start switches the database back before it writes to a WAL.
 *
 * It never throws. A database that can't be marked, for example on a full disk, stays in WAL mode.
 */
export function markCleanlyClosed(path: string): void {
  // Don't mark the database if its WAL still exists. That happens if another connection has the database
  // open, or if the last checkpoint failed.
  if (existsSync(`${path}-wal`)) return
  try {
    // Make the deletion of the WAL durable before marking the database as cleanly closed. Otherwise a power
    // failure could bring the WAL back next to the marked database, and the next start would report the WAL
    // as stale.
    syncDirectory(dirname(path))
    using database = closing(new Database(path, { fileMustExist: true, timeout: 0 }))
    // Leave WAL mode by switching to `MEMORY`. That mode changes the header without creating a journal file,
    // which a crash or a copy could leave behind.
    database.pragma('journal_mode = MEMORY')
  } catch {
    // Ignore the error, and shut down without marking the database as cleanly closed. That is harmless: the
    // mark only helps to detect a database file that was copied next to an older WAL.
  }
}

/**
 * Returns whether a WAL with content lies beside a database that `markCleanlyClosed` has marked. It changes
 * nothing. Call it only while this process has not opened the database.
 */
export function hasStaleWal(path: string): boolean {
  return (
    readHeader(path)?.bytes[readVersionOffset] === 1 &&
    Boolean(statSync(`${path}-wal`, { throwIfNoEntry: false })?.size)
  )
}
