/**
 * Captures the rows that a piece of work writes as a changeset, and writes a changeset into another copy of
 * the database. It is a simplified version of SQLite's session extension, which better-sqlite3 does not
 * include.
 */

import { z } from 'zod'
import { SoukError, assert, conflict } from '#util/errors.ts'
import { text } from '#util/id-schemas.ts'
import type { Connection, RowKey, Value } from './connection.ts'
import type { TableSchema, TableSchemas } from './migrations.ts'

/**
 * Returns whether a value may appear in a row. Any string is accepted, even one that input validation would
 * reject, because a row must be stored exactly as the primary's SQLite returned it.
 */
function isValue(value: unknown): boolean {
  return typeof value === 'string' || value === null || Number.isFinite(value)
}

const rowsSchema = z.array(z.custom<RowKey>((row) => Array.isArray(row) && row.every(isValue)))

/** Validates a changeset. It names its tables and columns, so that a later release can read it. */
export const changesetSchema = z.array(
  z.object({
    table: text(),
    /** The names of the values of each row in `put`, joined by commas. The primary key comes first. */
    columns: text(),
    /** The rows that were inserted or updated, as they are afterward. */
    put: rowsSchema,
    /** The primary keys of the rows that are gone. */
    deleted: rowsSchema.optional(),
  }),
)
/** The net effect of some writes, with one item for each table. */
export type Changeset = z.infer<typeof changesetSchema>
type TableChanges = Changeset[number]

/**
 * An SQL trigger, such as `{ after: 'DELETE ON pages', run: 'DELETE FROM notes WHERE id = old.id' }`.
 * Triggers are business logic, so each release creates its own when it opens the database, and they are not
 * stored in the file. They do not fire while a changeset is being stored, because the changeset already
 * contains their effects.
 */
export type Trigger = { readonly after: string; readonly when?: string; readonly run: string }

/**
 * The maximum number of characters in the rows of one changeset. It bounds the memory and the time that
 * storing a changeset takes.
 */
export const changesetLengthMax = 24 * 1024 * 1024
/** The number of characters that each value adds to a changeset's measured size, in addition to its text. */
const valueOverheadLength = 8

/** Returns the error for a change whose rows exceed a limit. */
export function changeTooLarge(): SoukError {
  return new SoukError('too-large', 'the change is too large; make it in smaller parts')
}

function quote(names: readonly string[], prefix = ''): string {
  return names.map((name) => `${prefix}"${name}"`).join()
}

/** Returns the SQL condition that selects a row by the values of its primary key. */
export function matchKey({ key }: TableSchema): string {
  return key.map((name) => `"${name}" = ?`).join(' AND ')
}

function identify(key: RowKey): Value {
  return key.length === 1 ? (key[0] as Value) : JSON.stringify(key)
}

function measure(row: readonly Value[]): number {
  let length = row.length * valueOverheadLength
  for (const value of row) {
    if (typeof value === 'string') length += value.length
    else assert(isValue(value), 'a replicated value is text, a number or null')
  }
  return length
}

/** Captures and stores the changesets of one database. */
export class Changesets {
  readonly #connection: Connection
  readonly #tables: TableSchemas
  readonly #names: readonly string[]
  /**
   * Whether the triggers that record writes for `capture` exist in the current database. They are created on
   * first use, because only a primary needs them.
   */
  #canCapture = false
  #isStoring = false
  /**
   * During `capture`, the primary keys of the rows that were written, by table and then by `identify(key)`.
   * Otherwise null.
   */
  #written: Map<string, Map<Value, RowKey>> | null = null
  /** During `tentatively`, the changes that the rollback will undo. */
  #tentative: TableChanges[] | null = null
  /**
   * The tables in which the last call of `tentatively` updated or deleted a row. Tables in which it only
   * inserted rows are not included.
   */
  readonly overwrittenTables = new Set<string>()
  /** The cached queries that read a written row, by feature level and then by table. */
  readonly #readers = new Map<number, Map<string, { readonly sql: string; readonly columns: string }>>()
  readonly #putSql = new Map<string, string>()

  constructor(connection: Connection, tables: TableSchemas, triggers: readonly Trigger[]) {
    this.#connection = connection
    this.#tables = tables
    this.#names = Object.keys(tables)
    connection.onOpen((database) => {
      this.#canCapture = false
      database.function('runs_rules', () => Number(!this.#isStoring))
      // Make delete triggers fire for the row that an `INSERT OR REPLACE` deletes. By default, SQLite skips
      // them.
      database.exec('PRAGMA recursive_triggers = ON')
      for (const [number, { after, when = 'true', run }] of triggers.entries())
        database.exec(`CREATE TEMP TRIGGER IF NOT EXISTS rule_${number} AFTER ${after}
          WHEN runs_rules() AND (${when}) BEGIN ${run}; END`)
    })
  }

  /**
   * Runs `work` in a transaction, and then rolls the transaction back. `work` may write only through
   * `capture` and `store`.
   */
  tentatively(work: () => void): void {
    this.#prepareCapture()
    this.#tentative = []
    this.overwrittenTables.clear()
    try {
      this.#connection.rolledBack(work)
      for (const changes of this.#tentative) this.#resetCaches(changes)
    } finally {
      this.#tentative = null
    }
  }

  /**
   * Runs `work`, and returns the rows that it has written, with the columns that exist at feature level
   * `level`. Call it within `tentatively`. The rows are read afterward, so a row that is written twice
   * appears once.
   *
   * @throws `too-large`; `conflict` if `work` has used a table or column of a higher level, which an older
   * release could not store. Let the error propagate out of `tentatively`, which undoes the writes.
   */
  capture(level: number, work: () => void): Changeset {
    assert(this.#tentative !== null, 'captured rows are rolled back')
    const written = new Map<string, Map<Value, RowKey>>()
    this.#written = written
    try {
      work()
    } finally {
      this.#written = null
    }
    const changeset: Changeset = []
    let length = 0
    for (const [table, keys] of written) {
      const { sql, columns } = this.#getReader(table, level)
      const changes: TableChanges = { table, columns, put: [] }
      for (const key of keys.values()) {
        const row = this.#connection.values(sql, ...key) as RowKey | undefined
        if (row === undefined) (changes.deleted ??= []).push(key)
        else if (row.pop() === 0) changes.put.push(row)
        else throw notAtLevel(table)
        length += measure(row ?? key)
        if (length > changesetLengthMax) throw changeTooLarge()
      }
      changeset.push(changes)
    }
    this.#tentative.push(...changeset)
    return changeset
  }

  /**
   * Writes the net effect of consecutive changesets, inside the caller's transaction. A column that the
   * changesets do not name gets its default value.
   *
   * @throws InvariantError if they name a table or column that this release lacks.
   */
  store(...changesets: Changeset[]): void {
    const byTable = Map.groupBy(changesets.flat(), ({ table }) => table)
    const changeset = [...byTable.values()].flatMap((all) => this.#merge(all))
    this.#isStoring = true
    try {
      for (const changes of changeset) this.#storeTable(changes)
    } finally {
      this.#isStoring = false
    }
    this.#tentative?.push(...changeset)
  }

  /**
   * Merges several changes of one table, keeping only the last change of each row. That saves writes, because
   * most commands of a batch update the same counter rows.
   */
  #merge(all: TableChanges[]): TableChanges[] {
    const { table, columns } = all[0]!
    if (all.length === 1 || all.some((changes) => changes.columns !== columns)) return all
    const keyLength = this.#getSchema(table).key.length
    const put = new Map<Value, RowKey>()
    const deleted: RowKey[] = []
    for (const changes of all) {
      for (const key of changes.deleted ?? []) {
        put.delete(identify(key))
        deleted.push(key)
      }
      for (const row of changes.put) put.set(identify(row.slice(0, keyLength)), row)
    }
    return [{ table, columns, put: [...put.values()], deleted }]
  }

  #getSchema(table: string): TableSchema {
    assert(Object.hasOwn(this.#tables, table), `this release has table ${table}`)
    return this.#tables[table]!
  }

  #storeTable(changes: TableChanges): void {
    const { table, columns, put, deleted = [] } = changes
    const connection = this.#connection
    const putSql = this.#getPutSql(table, columns)
    connection.announceRows(table, columns, deleted, put)
    connection.runEach(`DELETE FROM "${table}" WHERE ${matchKey(this.#tables[table]!)}`, deleted)
    // Write the rows with `INSERT OR REPLACE`. Unlike an upsert, it also works when two rows have swapped the
    // values of a unique column.
    connection.runEach(putSql, put)
    this.#resetCaches(changes)
  }

  #resetCaches({ table, put, deleted }: TableChanges): void {
    this.#connection.invalidateRows(table, deleted === undefined ? put : [...put, ...deleted])
  }

  #getPutSql(table: string, columns: string): string {
    return this.#putSql.getOrInsertComputed(`${table} ${columns}`, () => {
      const known = this.#getSchema(table).columns.map((column) => column.name)
      const names = columns.split(',')
      for (const name of names) assert(known.includes(name), `this release has column ${table}.${name}`)
      return `INSERT OR REPLACE INTO "${table}" (${quote(names)}) VALUES (${names.map(() => '?').join()})`
    })
  }

  /**
   * Returns the query that reads one row with the columns that exist at feature level `level`. The query
   * returns one extra value at the end, which is 1 if any column of a higher feature level differs from its
   * default.
   */
  #getReader(table: string, level: number) {
    const readers = this.#readers.getOrInsertComputed(level, () => new Map())
    return readers.getOrInsertComputed(table, () => {
      const schema = this.#tables[table]!
      const names = schema.columns.filter((column) => column.level <= level).map(({ name }) => name)
      if (names.length === 0) throw notAtLevel(table)
      const usesNewer = schema.columns
        .filter((column) => column.level > level)
        .map(({ name, defaultSql }) => ` OR "${name}" IS NOT (${defaultSql})`)
      const sql = `SELECT ${quote(names)}, 0${usesNewer.join('')} FROM "${table}" WHERE ${matchKey(schema)}`
      return { sql, columns: names.join() }
    })
  }

  #prepareCapture(): void {
    if (this.#canCapture) return
    const { database } = this.#connection
    database.function('note_key', { varargs: true }, (number, isOld, ...key) => {
      if (this.#written === null) return null
      const table = this.#names[number as number]!
      this.#written.getOrInsertComputed(table, () => new Map()).set(identify(key as RowKey), key as RowKey)
      if (isOld === 1) this.overwrittenTables.add(table)
      return null
    })
    const rowsByEvent = { INSERT: ['new.'], UPDATE: ['old.', 'new.'], DELETE: ['old.'] }
    const statements = this.#names.flatMap((table, number) =>
      Object.entries(rowsByEvent).map(([event, rows]) => {
        const { key } = this.#tables[table]!
        const notes = rows.map((row) => `note_key(${number}, ${row === 'old.'}, ${quote(key, row)})`)
        return `CREATE TEMP TRIGGER IF NOT EXISTS capture_${event}_${number} AFTER ${event} ON "${table}"
          BEGIN SELECT ${notes.join()}; END;`
      }),
    )
    database.exec(statements.join(''))
    this.#canCapture = true
  }
}

function notAtLevel(table: string): SoukError {
  return conflict(`this change of ${table} is not available until the upgrade is finalized`)
}
