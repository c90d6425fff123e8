/**
 * Schema migrations. Each module numbers its own, and the table `migrations` records how many of them a
 * database file has had.
 */

import type Database from 'better-sqlite3'
import type { Connection } from './connection.ts'

/**
 * The SQL of a migration. The `additive` form is for a migration that only adds tables, optional columns or
 * indexes, so that older releases can still use the file. A module's first migration always counts as
 * additive.
 *
 * `level` is a feature level, 1 by default. Commands may write to the new tables and columns of `shop.db`
 * only once the cluster has that level.
 */
export type Migration = string | { readonly additive: string; readonly level?: number }

/**
 * A table's primary key and columns. The key's columns come first. A column's `level` is the feature level
 * that added the column.
 */
export type TableSchema = {
  readonly key: readonly string[]
  readonly columns: readonly { readonly name: string; readonly level: number; readonly defaultSql: string }[]
}
/** The tables of a database, by name. */
export type TableSchemas = Readonly<Record<string, TableSchema>>

/**
 * The migrations of each module, in the order of the modules. Migration `i` upgrades version `i` to `i + 1`.
 */
export type Migrations = { readonly [module: string]: readonly Migration[] }

/**
 * A row of the table `migrations`: how many migrations of a module the file has had (`version`). A release
 * can use the file if it knows at least `readable_since` migrations of that module.
 */
type Row = { readonly module: string; readonly version: number; readonly readable_since: number }

/** Creates table `migrations`. */
export const createMigrationsTable = `CREATE TABLE migrations (
  module TEXT PRIMARY KEY, version INTEGER NOT NULL, readable_since INTEGER NOT NULL
) WITHOUT ROWID`

/**
 * Returns a module's initial migrations, which create the oldest schema that this release reads. Append new
 * migrations after these.
 *
 * `sql` creates the tables in one step. Stored files count that schema as `version` steps, so empty
 * migrations fill up the list. A new file thus gets the same row in the table `migrations` as an upgraded
 * one.
 */
export function baseline(
  { version, readableSince }: { readonly version: number; readonly readableSince: number },
  sql: string,
): Migration[] {
  const skipped = Array.from({ length: version - 1 }, (_, index) =>
    index + 2 <= readableSince ? '' : { additive: '' },
  )
  return [sql, ...skipped]
}

function readRows(database: Database.Database): Row[] {
  return database.prepare<[], Row>('SELECT * FROM migrations').all()
}

/** Returns how many migrations a file has had. Every release that changes the schema increases the number. */
export function countMigrations(connection: Connection): number {
  return connection.number('SELECT sum(version) FROM migrations')
}

/**
 * Returns whether a file's schema is older than the `baseline`. Such a file needs a migration that this
 * release lacks.
 */
export function predatesBaseline(database: Database.Database, migrations: Migrations): boolean {
  return readRows(database).some(({ module, version }) => migrations[module]?.[version] === '')
}

/** Returns why a release with these migrations can't use the file, or null if it can. */
export function findNewerSchema(database: Database.Database, migrations: Migrations): string | null {
  for (const { module, version, readable_since: readableSince } of readRows(database)) {
    const known = migrations[module]?.length ?? 0
    if (readableSince > known)
      return (
        `schema ${version} of module ${module} is newer than this release supports (${known}); ` +
        `start a newer Souk${known === 0 ? ', or a build that has this module' : ''}`
      )
  }
  return null
}

/**
 * Returns an error text if the file has rows of a module that this program lacks, and otherwise null. The
 * program could not erase the personal data in those rows, or keep them consistent with its own rows. Empty
 * tables are accepted, so that a node can go back to the previous release before an upgrade is finalized.
 *
 * @param knownTables The tables that the program's modules declare.
 */
export function findUnknownRows(
  database: Database.Database,
  migrations: Migrations,
  knownTables: readonly string[],
): string | null {
  const missing = readRows(database).flatMap(({ module }) => (module in migrations ? [] : module))
  if (missing.length === 0) return null
  const sql = `SELECT name FROM sqlite_schema
    WHERE type = 'table' AND name NOT GLOB 'sqlite_*' AND name NOT IN ('meta', 'migrations')`
  const hasRows = (table: string) => database.prepare(`SELECT 1 FROM "${table}" LIMIT 1`).get() !== undefined
  const tables = database.prepare<[], string>(sql).pluck().all()
  const filled = tables.find((table) => !knownTables.includes(table) && hasRows(table))
  return filled === undefined
    ? null
    : `table ${filled} has rows, but this program lacks the modules ${missing.join(', ')}; ` +
        'use a release or a build of Souk that has them'
}

/**
 * Runs the migrations that the file lacks. They all run in one transaction, so after a failure the file is
 * unchanged and the previous release can still use it.
 */
export function migrate(database: Database.Database, migrations: Migrations): void {
  const rows = new Map(readRows(database).map((row) => [row.module, row]))
  const pending = Object.entries(migrations).filter(
    ([module, { length }]) => length > (rows.get(module)?.version ?? 0),
  )
  if (pending.length === 0) return
  const record = database.prepare('INSERT OR REPLACE INTO migrations VALUES (?, ?, ?)')
  database
    .transaction(() => {
      for (const [module, steps] of pending) {
        for (const step of steps.slice(rows.get(module)?.version ?? 0))
          database.exec(typeof step === 'string' ? step : step.additive)
        const readableSince = steps.findLastIndex((step, index) => index > 0 && typeof step === 'string') + 1
        record.run(module, steps.length, readableSince)
      }
    })
    .immediate()
}
