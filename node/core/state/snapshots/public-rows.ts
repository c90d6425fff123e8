/**
 * Builds the database of a catalog snapshot from an allow-list, so that no other row of `shop.db` is ever
 * read or written.
 */

import Database from 'better-sqlite3'
import { readPragma } from '#node/core/sqlite/pragma.ts'
import { select, type Declaration, type Layout } from '#node/core/state/layout.ts'

type SchemaObject = { readonly type: string; readonly name: string; readonly sql: string }

/**
 * Creates a database with the schema of `shop` and the rows of scope `every-node`, read in one transaction.
 * @param file An empty file, or `:memory:`. It is not fsynced.
 * @returns The new database, which the caller must close.
 */
export function copyPublicRows(shop: Database.Database, layout: Layout, file: string): Database.Database {
  const copy = new Database(file)
  try {
    // SQLite turns the journal off only in unsafe mode (test/findings/better-sqlite3-journal-off-ignored.sh).
    copy.unsafeMode()
    copy.exec('PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF')
    shop.transaction(() => fill(copy, shop, layout))()
    return copy.unsafeMode(false)
  } catch (error) {
    copy.close()
    throw error
  }
}

function fill(copy: Database.Database, shop: Database.Database, layout: Layout): void {
  const isPublic = ({ scope }: Declaration): boolean => scope === 'every-node'
  for (const name of ['application_id', 'user_version']) copy.pragma(`${name} = ${readPragma(shop, name)}`)
  const objects = shop
    .prepare<[], SchemaObject>(`SELECT type, name, sql FROM sqlite_schema WHERE name NOT GLOB 'sqlite_*'`)
    .all()
  for (const { type, sql } of objects) if (type === 'table') copy.exec(sql)
  copy.transaction(() => {
    for (const table of ['migrations', ...select(layout.tables, isPublic)]) copyRows(copy, shop, table)
    copyRows(copy, shop, 'meta', `key IN ('${select(layout.meta, isPublic).join("', '")}')`)
    // Create indexes and triggers after the rows are copied, so that the copying fires no trigger.
    for (const { type, sql } of objects) if (type !== 'table') copy.exec(sql)
  })()
}

function copyRows(copy: Database.Database, shop: Database.Database, table: string, where = 'true'): void {
  const query = shop.prepare<[], unknown[]>(`SELECT * FROM "${table}" WHERE ${where}`).raw().safeIntegers()
  const parameters = query.columns().map(() => '?')
  const insert = copy.prepare(`INSERT INTO "${table}" VALUES (${parameters.join(', ')})`)
  for (const row of query.iterate()) insert.run(row)
}
