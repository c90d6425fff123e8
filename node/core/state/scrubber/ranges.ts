/**
 * Hashes the replicated tables of `shop.db` in bounded ranges. Tables are discovered from the schema, so new
 * ones are covered automatically.
 */

import { hash } from 'node:crypto'
import type { Connection } from '#node/core/sqlite/connection.ts'
import { countMigrations } from '#node/core/sqlite/migrations.ts'
import { select, type Declaration, type Layout } from '#node/core/state/layout.ts'
import type { Clock } from '#util/clock.ts'
import { invalidRequest } from '#util/field-errors.ts'
import type { Digest } from '#util/ids.ts'
import { TimeSlice } from '#util/timing.ts'

/** The values of a primary key. */
export type RowKey = (string | number)[]
/** A range's digest. `next` is the key after which the next range starts, or null at the end of the table. */
export type RowRange = { readonly digest: Digest; readonly next: RowKey | null }

/**
 * Most rows and bytes in one hashed range, about 2 ms of work if they are cached. A larger row forms a range
 * by itself.
 */
const rowsMax = 256
const sizeBytesMax = 256 * 1024
/** Rows that one step of a prefetch reads. */
const prefetchRowsMax = 8

type Row = { [column: string]: string | number }
type Column = { name: string; pk: number }
type Table = { readonly columns: readonly string[]; readonly keys: readonly string[] }

/**
 * Computes digests of ranges of rows, which are equal at all nodes that have applied the same log entries.
 */
export class RowRanges {
  readonly #connection: Connection
  readonly #declarations: Layout['tables']
  readonly #metaFilter: string
  #tables: ReadonlyMap<string, Table> | null = null

  constructor(connection: Connection, { tables, meta }: Layout) {
    const isSkipped = ({ scrub }: Declaration): boolean => scrub === false
    this.#declarations = tables
    this.#metaFilter = `key NOT IN ('${select(meta, isSkipped).join("', '")}')`
    this.#connection = connection
    connection.onReset('migrations', () => (this.#tables = null))
  }

  /** Returns the names of the tables that can be compared, in alphabetical order. */
  tables(): string[] {
    return [...this.#readSchema().keys()]
  }

  /**
   * Returns the number of the file's migrations. After a downgrade it exceeds this release's, and rows have
   * extra columns.
   */
  format(): number {
    return countMigrations(this.#connection)
  }

  /** Empties SQLite's page cache, so that the next reads show what is in the file. */
  dropCache(): void {
    this.#connection.run('PRAGMA shrink_memory')
  }

  /**
   * Loads a range of rows into SQLite's page cache in short time slices. `read` is synchronous, and would
   * block the event loop on a cold cache. Throws the same errors as `read`.
   */
  async prefetch(clock: Clock, name: string, after: RowKey | null): Promise<void> {
    const slice = new TimeSlice(clock)
    for (let start = after, count = 0, sizeBytes = 0; count < rowsMax && sizeBytes < sizeBytesMax;) {
      await slice.step()
      const { table, size, keys, from } = this.#buildQuery(name, start)
      const sql = `SELECT ${size} AS "size of row", ${keys} ${from}`
      const rows = this.#connection.all<Row>(sql, ...(start ?? []), prefetchRowsMax)
      start = findNext(table, rows, prefetchRowsMax)
      if (start === null) return
      count += rows.length
      for (const row of rows) sizeBytes += Number(row['size of row'])
    }
  }

  /**
   * Reads the range that begins after the key `after`, or at the first row if that is null.
   *
   * @throws `invalid-request` for an unknown table, or a key of another length.
   */
  read(name: string, after: RowKey | null): RowRange {
    const { table, size, from } = this.#buildQuery(name, after)
    const sizes = this.#connection.numbers(`SELECT ${size} ${from}`, ...(after ?? []), rowsMax)
    let sizeBytes = 0
    const count =
      sizes.findIndex((rowSizeBytes) => (sizeBytes += rowSizeBytes) >= sizeBytesMax) + 1 || rowsMax
    const rows = this.#connection.all<Row>(
      `SELECT ${table.columns.map(quote).join(', ')} ${from}`,
      ...(after ?? []),
      count,
    )
    return {
      digest: hash('sha256', JSON.stringify(rows), 'hex') as Digest,
      next: findNext(table, rows, count),
    }
  }

  /**
   * Returns the SQL for a row's size, for its key, and for the rows after a key. `from` takes that key and a
   * limit.
   */
  #buildQuery(
    name: string,
    after: RowKey | null,
  ): { table: Table; size: string; keys: string; from: string } {
    const table = this.#readSchema().get(name)
    if (table === undefined || (after !== null && after.length !== table.keys.length))
      throw invalidRequest('there is no such range of rows')
    const keys = table.keys.map(quote).join(', ')
    const start = after === null ? 'true' : `(${keys}) > (${after.map(() => '?').join(', ')})`
    const filter = name === 'meta' ? this.#metaFilter : 'true'
    const from = `FROM ${quote(name)} WHERE ${start} AND ${filter} ORDER BY ${keys} LIMIT ?`
    // Measure rows with `octet_length`, which doesn't load the value.
    const size = table.columns.map((column) => `ifnull(octet_length(${quote(column)}), 0)`).join(' + ')
    return { table, size, keys, from }
  }

  #readSchema(): ReadonlyMap<string, Table> {
    this.#tables ??= new Map(
      this.#connection
        .all<{ name: string; type: string }>('PRAGMA main.table_list')
        .filter(
          ({ name, type }) =>
            type === 'table' && !name.startsWith('sqlite_') && this.#declarations[name]?.scrub !== false,
        )
        .map(({ name }) => name)
        .sort()
        .map((name) => [name, this.#describe(name)]),
    )
    return this.#tables
  }

  #describe(name: string): Table {
    const listed = this.#declarations[name]?.scrub
    if (listed) return { columns: listed, keys: listed.slice(0, 1) }
    const columns = this.#connection.all<Column>(`PRAGMA table_info(${quote(name)})`)
    const keys = columns.filter(({ pk }) => pk > 0).sort((one, other) => one.pk - other.pk)
    return { columns: columns.map((column) => column.name), keys: keys.map((column) => column.name) }
  }
}

/**
 * Returns the primary key of the last of `limit` rows. The next range starts after that key. Returns null if
 * there are fewer than `limit` rows, because the table has ended.
 */
function findNext({ keys }: Table, rows: readonly Row[], limit: number): RowKey | null {
  const last = rows[limit - 1]
  return last === undefined ? null : (keys.map((key) => last[key]) as RowKey)
}

function quote(name: string): string {
  return `"${name}"`
}
