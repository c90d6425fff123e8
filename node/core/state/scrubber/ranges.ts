/**
 * Hashes the replicated tables of `shop.db` in bounded ranges. Tables are discovered from the schema, so new ones are
 * covered automatically.
 */

import { hash } from 'node:crypto'
import { SoukError } from '../../../util/errors.ts'
import type { Digest } from '../../../util/ids.ts'
import type { Connection } from '../../sqlite/connection.ts'
import { readFormat } from '../../sqlite/open.ts'
import { select, type Declaration, type Layout } from '../layout.ts'

/** The values of a primary key. */
export type RowKey = (string | number)[]
/** A range's digest. `next` is the key after which the next range starts, or null at the end of the table. */
export type RowRange = { readonly digest: Digest; readonly next: RowKey | null }

/** Most rows and bytes in one hashed range, about 2 ms of work. A larger row forms a range by itself. */
const rowsMax = 256
const sizeBytesMax = 256 * 1024

type Row = { [column: string]: string | number }
type Column = { name: string; pk: number }
type Table = { readonly columns: readonly string[]; readonly keys: readonly string[] }

/** Computes digests of ranges of rows, which are equal at all nodes that have applied the same log entries. */
export class RowRanges {
  readonly #connection: Connection
  readonly #skippedTables: readonly string[]
  readonly #metaFilter: string
  #tables: ReadonlyMap<string, Table> | null = null

  constructor(connection: Connection, { tables, meta }: Layout) {
    const isSkipped = ({ scrub }: Declaration): boolean => scrub === false
    this.#skippedTables = select(tables, isSkipped)
    this.#metaFilter = `key NOT IN ('${select(meta, isSkipped).join("', '")}')`
    this.#connection = connection
    connection.onReset(() => (this.#tables = null))
  }

  /** Returns the names of the tables that can be compared, in alphabetical order. */
  tables(): string[] {
    return [...this.#readSchema().keys()]
  }

  /** Returns the file's format version. After a downgrade it exceeds this release's, and rows have extra columns. */
  format(): number {
    return readFormat(this.#connection.database).version
  }

  /** Empties SQLite's page cache, so that the next reads show what is in the file. */
  dropCache(): void {
    this.#connection.run('PRAGMA shrink_memory')
  }

  /**
   * Reads the range that begins after the key `after`, or at the first row if that is null.
   *
   * @throws `invalid-request` for an unknown table, or a key of another length.
   */
  read(name: string, after: RowKey | null): RowRange {
    const table = this.#readSchema().get(name)
    if (table === undefined || (after !== null && after.length !== table.keys.length))
      throw new SoukError('invalid-request', 'there is no such range of rows')
    const keys = table.keys.map(quote).join(', ')
    const start = after === null ? 'true' : `(${keys}) > (${after.map(() => '?').join(', ')})`
    const from = `FROM ${quote(name)} WHERE ${start} AND ${name === 'meta' ? this.#metaFilter : 'true'} ORDER BY ${keys} LIMIT ?`
    // octet_length does not load the value.
    const size = table.columns.map((column) => `ifnull(octet_length(${quote(column)}), 0)`).join(' + ')
    const sizes = this.#connection.numbers(`SELECT ${size} ${from}`, ...(after ?? []), rowsMax)
    let sizeBytes = 0
    const count =
      sizes.findIndex((rowSizeBytes) => (sizeBytes += rowSizeBytes) >= sizeBytesMax) + 1 || rowsMax
    const rows = this.#connection.all<Row>(`SELECT * ${from}`, ...(after ?? []), count)
    const last = rows[count - 1]
    return {
      digest: hash('sha256', JSON.stringify(rows), 'hex') as Digest,
      next: last === undefined ? null : (table.keys.map((key) => last[key]) as RowKey),
    }
  }

  #readSchema(): ReadonlyMap<string, Table> {
    this.#tables ??= new Map(
      this.#connection
        .all<{ name: string; type: string }>('PRAGMA main.table_list')
        .filter(
          ({ name, type }) =>
            type === 'table' && !name.startsWith('sqlite_') && !this.#skippedTables.includes(name),
        )
        .map(({ name }) => name)
        .sort()
        .map((name) => [name, this.#describe(name)]),
    )
    return this.#tables
  }

  #describe(name: string): Table {
    const columns = this.#connection.all<Column>(`PRAGMA table_info(${quote(name)})`)
    const keys = columns.filter(({ pk }) => pk > 0).sort((one, other) => one.pk - other.pk)
    return { columns: columns.map((column) => column.name), keys: keys.map((column) => column.name) }
  }
}

function quote(name: string): string {
  return `"${name}"`
}
