/**
 * Takes over the data directory of 1.0.0-rc.2, whose log holds commands that only its own rules can apply.
 */

import type Database from 'better-sqlite3'
import { seePage } from '../../util/pages.ts'
import type { LogRows } from '../log/rows.ts'
import type { LogStore } from '../log/store.ts'
import type { Connection } from '../sqlite/connection.ts'

/** The applied index of a voter's `shop.db` that no later release has migrated yet. */
const appliedSql = `SELECT ifnull((SELECT value ->> 'index' FROM meta WHERE key = 'applied'), 0)
  FROM migrations WHERE module = 'core' AND version = 1
  AND (SELECT value ->> '$' FROM meta WHERE key = 'replication_mode') = 'log'`

/** Returns why the directory still needs 1.0.0-rc.2, or null. Call it before `shop` is migrated. */
export function findOldEntryRefusal(shop: Database.Database, log: Connection): string | null {
  const appliedIndex = shop.prepare<[], number>(appliedSql).pluck().get()
  if (appliedIndex === undefined) return null
  const sql = `SELECT "index" FROM entries WHERE "index" > ? AND kind = 'command' ORDER BY "index" LIMIT 1`
  const [index] = log.numbers(sql, appliedIndex)
  if (index === undefined) return null
  return (
    `1.0.0-rc.2 has not applied log entry ${index} yet, and no other release can; nothing was changed. ` +
    'Start the nodes with 1.0.0-rc.2, stop them while the shop is idle, and upgrade again. If most voters ' +
    `already run this release, replace this node instead. ${seePage('upgrade-from-rc2')}`
  )
}

/** Compacts the entries that 1.0.0-rc.2 has applied, so that a member that lacks them gets a snapshot. */
export function compactOldEntries({ log, shop }: { log: LogStore; shop: LogRows }): void {
  const { index, term, config } = shop.applied()
  if (log.snapshotIndex() < shop.replayBarrier() && log.termAt(index) === term)
    log.compact(index, term, config)
}
