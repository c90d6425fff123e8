/** Opens one database: checks, settings, migrations. A file that is refused stays as it is. */
import { closeSync, fsyncSync, openSync, statSync } from 'node:fs'
import Database from 'better-sqlite3'
import { DamagedDatabase, StoreFailure } from '../kit/faults.ts'
import { translateError } from './connection.ts'

export type Schema = {
  /** The name of the file, for messages. */
  readonly title: string
  /** SQLite's application_id: tells our files from others' and from each other. */
  readonly applicationId: number
  /** Step `i` brings version `i` to `i + 1`. Never edited once released. */
  readonly migrations: readonly Step[]
}

/**
 * Programs from before an `additive` step can still use the file, so there is a way back: it adds tables, or columns that may be
 * empty, and leaves the meaning of all others.
 */
export type Step = string | { readonly additive: string }

/** `readableSince`: the oldest version whose programs can use the file. */
type Format = { readonly version: number; readonly readableSince: number }

/** Both numbers are in SQLite's user_version. Files from before 0.2.0 have the version alone. */
const formatBase = 0x10000

export function formatOf(database: Database.Database): Format {
  const number = Number(pragma(database, 'user_version'))
  const version = number % formatBase
  return { version, readableSince: Math.floor(number / formatBase) || version }
}

function setFormat(database: Database.Database, { version, readableSince }: Format): void {
  pragma(database, `user_version = ${readableSince * formatBase + version}`)
}

/** The wait for a lock. Only a tool in which an operator reads the file holds one for longer than a moment. */
const busyTimeoutMs = 5_000
/** Checking reads every page; above this size a restart would take seconds, so a thread does it later. */
const checkedSizeBytesMax = 64 * 1024 * 1024
/** Covers the tables that a start reads whole. */
const parsedRowsMax = 200
/** The WAL file is cut back to this after a checkpoint, so that one burst does not keep the disk. */
const journalSizeBytesMax = 64 * 1024 * 1024
/** Page cache per database. */
const cacheSizeKibibytes = 32 * 1024
/** Pages in the WAL before SQLite itself moves them into the file: only when the thread of checkpoints.ts did not keep up. */
const checkpointPages = 16_000
const ownerOnly = 0o600

function pragma(database: Database.Database, text: string): unknown {
  return database.pragma(text, { simple: true })
}

/** How much of an existing file is checked: all of it, all of it if it is small, or nothing because it was just checked. */
export type Check = 'whole' | 'small' | 'none'

/** A start parses the rows of the small tables, and would crash on one that is no longer JSON. */
function hasMalformedJson(database: Database.Database, table: string): boolean {
  const column = table === 'meta' ? 'value' : 'json'
  const columns = database.pragma(`table_info("${table}")`) as { name: string }[]
  if (!columns.some(({ name }) => name === column)) return false
  const rows = `SELECT ${column} AS text FROM "${table}" LIMIT ${parsedRowsMax}`
  const sql = `SELECT 1 FROM (${rows}) WHERE typeof(text) = 'text' AND NOT json_valid(text)`
  return database.prepare(sql).get() !== undefined
}

/** The name of the first table that is not well formed, or null. */
function damagedTable(database: Database.Database, check: 'whole' | 'small'): string | null {
  const tables = database
    .prepare("SELECT name FROM sqlite_schema WHERE type = 'table' AND sql NOT LIKE 'CREATE VIRTUAL%'")
    .pluck()
    .all() as string[]
  const size = Number(pragma(database, 'page_count')) * Number(pragma(database, 'page_size'))
  for (const table of tables) {
    const name = `"${table}"`
    if (check === 'small' && size > checkedSizeBytesMax)
      database.prepare(`SELECT 1 FROM ${name} LIMIT 1`).get()
    else if (pragma(database, `quick_check(${name})`) !== 'ok') return table
    if (hasMalformedJson(database, table)) return table
  }
  return null
}

/** Throws when an existing file is foreign, damaged or newer than this program. Reads only. */
function checkExisting(
  database: Database.Database,
  file: string,
  schema: Schema,
  check: 'whole' | 'small',
): void {
  if (pragma(database, 'application_id') !== schema.applicationId)
    throw new DamagedDatabase(file, `damaged, or not Souk's ${schema.title}`)
  const { version, readableSince } = formatOf(database)
  if (readableSince > schema.migrations.length)
    throw new StoreFailure(
      file,
      `format ${version} is newer than this program knows (${schema.migrations.length}); start a newer Souk`,
    )
  if (version < 1) throw new DamagedDatabase(file, 'damaged: it has no format version')
  const table = damagedTable(database, check)
  if (table !== null) throw new DamagedDatabase(file, `damaged: table ${table} is not well formed`)
}

function migrate(database: Database.Database, schema: Schema): void {
  for (const [place, step] of schema.migrations.entries()) {
    const { version, readableSince } = formatOf(database)
    if (place < version) continue
    const isAdditive = typeof step !== 'string'
    database
      .transaction(() => {
        database.exec(isAdditive ? step.additive : step)
        pragma(database, `application_id = ${schema.applicationId}`)
        setFormat(database, { version: place + 1, readableSince: isAdditive ? readableSince : place + 1 })
      })
      .immediate()
  }
}

/** Sets synchronous=FULL at every open, because a WAL database that is opened again runs at NORMAL. */
function configure(database: Database.Database, file: string): void {
  // With secure_delete = FAST a freed page keeps its bytes, and may take them into the unused end of another row.
  database.exec(`PRAGMA busy_timeout = ${busyTimeoutMs}; PRAGMA foreign_keys = ON; PRAGMA temp_store = MEMORY;
    PRAGMA cache_size = -${cacheSizeKibibytes}; PRAGMA secure_delete = ON`)
  if (database.memory) return
  if (pragma(database, 'journal_mode = WAL') !== 'wal')
    throw new StoreFailure(file, "can't be switched to WAL")
  pragma(database, 'synchronous = FULL')
  pragma(database, `wal_autocheckpoint = ${checkpointPages}`)
  pragma(database, `journal_size_limit = ${journalSizeBytesMax}`)
}

/** Checks, configures and migrates; closes the database again when it is refused. */
export function prepareDatabase(
  database: Database.Database,
  file: string,
  schema: Schema,
  check: Check,
): Database.Database {
  try {
    if (check !== 'none') checkExisting(database, file, schema, check)
    configure(database, file)
    migrate(database, schema)
    return database
  } catch (error) {
    database.close()
    throw translateError(file, error)
  }
}

/** Opens `path`, or makes it (for the owner only) when `isNew`. Throws StoreFailure or DamagedDatabase. */
export function openFile(path: string, schema: Schema, isNew: boolean): Database.Database {
  try {
    // SQLite gives -wal and -shm the mode of the database file.
    if (isNew) closeSync(openSync(path, 'ax', ownerOnly))
    else if (statSync(path).size === 0) throw new DamagedDatabase(path, 'damaged: the file is empty')
    const database = new Database(path, { timeout: busyTimeoutMs })
    return prepareDatabase(database, path, schema, isNew ? 'none' : 'small')
  } catch (error) {
    throw translateError(path, error)
  }
}

/** Opens a file of ours that was checked a moment ago. */
export function reopenFile(path: string, schema: Schema): Database.Database {
  const database = new Database(path, { timeout: busyTimeoutMs, fileMustExist: true })
  return prepareDatabase(database, path, schema, 'none')
}

/** A database in memory: new, or from the bytes of an earlier one. */
export function openMemory(name: string, schema: Schema, image: Uint8Array | undefined): Database.Database {
  try {
    const database = image === undefined ? new Database(':memory:') : new Database(Buffer.from(image))
    return prepareDatabase(database, name, schema, image === undefined ? 'none' : 'small')
  } catch (error) {
    throw translateError(name, error)
  }
}

/** Makes renames and removals in the directory durable. */
export function syncDirectory(path: string): void {
  const descriptor = openSync(path, 'r')
  fsyncSync(descriptor)
  closeSync(descriptor)
}
