/** What the modules declare about their storage, combined into the layout of `shop.db` and `local.db`. */

import { mapValues } from 'es-toolkit/object'
import type { Migration, TableSchemas } from '#node/core/sqlite/migrations.ts'
import { openMemory, type Schema } from '#node/core/sqlite/open.ts'
import { assert } from '#util/errors.ts'
import { readTableSchemas } from './table-schemas.ts'

/**
 * Which nodes store the rows: all nodes, or only the voters. Rows of scope `every-node` are copied to
 * non-voters, so they must not contain personal data.
 */
type Scope = 'every-node' | 'voters'

/** How a table of `shop.db`, or a key of its `meta` table, is replicated. */
export type Declaration = {
  readonly scope: Scope
  /** False if backups omit the rows, because they describe this cluster and a restore starts a new one. */
  readonly backup?: false
  /**
   * False if the scrubber must not compare the rows, because they may differ between nodes. A list names the
   * only columns to compare. Its first column must be unique, because the rows are read in that order.
   */
  readonly scrub?: false | readonly string[]
  /**
   * Set for rows that change only with the catalog version. The catalog digest is computed from the `json`
   * column of the one table marked `source`; other catalog rows are marked `derived`.
   */
  readonly catalog?: 'source' | 'derived'
}

type Declarations<Value = Declaration> = Readonly<Record<string, Value>>
type PerDatabase<Value> = { readonly shop: Value; readonly local: Value }

/** Tells the integrity check how to recompute a running digest (a hash of rows that every write updates). */
export type RunningDigestSpec = {
  /** The SQL query that returns the stored digest. */
  readonly stored: string
  /** For each table, the text that a row adds to the digest. */
  readonly tables: Declarations<(row: never) => string>
}

/** The storage of one module. */
export type StorageDefinition = {
  /** The module's tables in `shop.db`. */
  readonly tables?: Declarations<Scope | Declaration>
  /** The module's keys in the `meta` table of `shop.db`. */
  readonly meta?: Declarations<Scope | Declaration>
  /** The module's tables and `meta` keys in `local.db`, which the core does not replicate. */
  readonly local?: { readonly tables: readonly string[]; readonly meta?: readonly string[] }
  /**
   * The module's migrations of each database. The first creates its tables. Never edit or remove a released
   * one.
   */
  readonly migrations?: Partial<PerDatabase<readonly Migration[]>>
  /**
   * A file that exports `runningDigest: RunningDigestSpec`. A worker thread loads it, so it should import
   * little.
   */
  readonly runningDigest?: URL
  /** Queries for one number each, which are run on a snapshot and reported as its `stats`. */
  readonly snapshotStats?: Declarations<string>
}

/** The storage of an application. Plain data, so that worker threads get it without loading the modules. */
export type Layout = {
  readonly schemas: PerDatabase<Schema>
  readonly tables: Declarations
  /** The columns of the tables that log entries can write, which include `meta`. */
  readonly columns: TableSchemas
  readonly meta: Declarations
  readonly localMeta: readonly string[]
  /** Module name → URL of the file that exports the module's `RunningDigestSpec`. */
  readonly runningDigests: Declarations<string>
  readonly snapshotStats: Declarations<string>
}

/** The core or a module, with the storage that it declares. */
export type Owner = StorageDefinition & { readonly name: string }

/** SQLite's `application_id` of each file: "Soup" and "Soul" in ASCII. */
const applicationIds = { shop: 0x536f7570, local: 0x536f756c }

/** Returns the names of the tables or keys whose declaration matches. */
export function select(declarations: Declarations, matches: (each: Declaration) => boolean): string[] {
  return Object.entries(declarations).flatMap(([name, each]) => (matches(each) ? [name] : []))
}

function merge<Value>(
  owners: readonly Owner[],
  what: string,
  read: (owner: Owner) => Declarations<Value> | undefined,
): Declarations<Value> {
  const merged: Record<string, Value> = {}
  for (const owner of owners)
    for (const [name, value] of Object.entries(read(owner) ?? {})) {
      assert(!Object.hasOwn(merged, name), `module ${owner.name} declares ${what} ${name} a second time`)
      merged[name] = value
    }
  return merged
}

function toSet(names: readonly string[] = []): Declarations<true> {
  return Object.fromEntries(names.map((key) => [key, true]))
}

function normalize(declarations: Declarations<Scope | Declaration>): Declarations {
  const expand = (each: Scope | Declaration) => (typeof each === 'string' ? { scope: each } : each)
  return mapValues(declarations, expand)
}

function createSchema(owners: readonly Owner[], database: 'shop' | 'local'): Schema {
  const migrations = merge(owners, 'the name', (owner) => ({
    [owner.name]: owner.migrations?.[database] ?? [],
  }))
  return { title: `${database}.db`, applicationId: applicationIds[database], migrations }
}

/**
 * Asserts that a module declares every table of the schema. It inspects a new in-memory database, because
 * after a downgrade the node's own file may have extra tables.
 */
function checkOwners(schema: Schema, declared: readonly string[]): void {
  const database = openMemory(schema.title, schema, undefined)
  const sql = `SELECT name FROM pragma_table_list
    WHERE name NOT GLOB 'sqlite_*' AND name NOT IN ('meta', 'migrations')`
  const tables = database.prepare<[], string>(sql).pluck().all()
  database.close()
  for (const table of tables)
    assert(declared.includes(table), `no module declares table ${table} of ${schema.title}`)
  for (const table of declared)
    assert(tables.includes(table), `no migration creates table ${table} of ${schema.title}`)
}

/**
 * Combines the storage of its owners: the core (`coreStorage`), followed by the modules.
 *
 * @throws InvariantError if a table has no owner, a table or key has two, or two modules have the same name.
 */
export function createLayout(owners: readonly Owner[]): Layout {
  const schemas = { shop: createSchema(owners, 'shop'), local: createSchema(owners, 'local') }
  const tables = normalize(merge(owners, 'table', (owner) => owner.tables))
  checkOwners(schemas.shop, Object.keys(tables))
  checkOwners(schemas.local, Object.keys(merge(owners, 'local table', ({ local }) => toSet(local?.tables))))
  return {
    schemas: { ...schemas, shop: { ...schemas.shop, knownTables: Object.keys(tables) } },
    tables,
    columns: readTableSchemas(schemas.shop),
    meta: normalize(merge(owners, 'meta key', (owner) => owner.meta)),
    localMeta: Object.keys(merge(owners, 'local meta key', ({ local }) => toSet(local?.meta))),
    runningDigests: merge(
      owners,
      'digest',
      ({ name, runningDigest }) => runningDigest && { [name]: runningDigest.href },
    ),
    snapshotStats: merge(owners, 'statistic', (owner) => owner.snapshotStats),
  }
}
