/** Reads the replicated tables of `shop.db` in bounded ranges. Tables and keys come from the schema, so a new table is covered. */
import { hash } from 'node:crypto'
import { Fault } from '../../kit/faults.ts'
import type { Digest } from '../../kit/ids.ts'
import type { Connection } from '../../sqlite/connection.ts'
import { formatOf } from '../../sqlite/open.ts'

/** The values of a primary key. */
export type RowKey = (string | number)[]
/** `next`: the key after which the next range begins; null at the end of the table. */
export type RowRange = { readonly digest: Digest; readonly next: RowKey | null }

/** A range takes about two milliseconds to read and hash. A single larger row is a range of its own. */
const rowsMax = 256
const sizeBytesMax = 256 * 1024

const skippedTables = [
  // Each node decides how many versions it keeps.
  'catalog_versions',
  // Voters of two releases may word the same result differently.
  'command_results',
  'day_results',
  // State checks (checks.ts) and the catalog audit (catalog/audit.ts) read these rows.
  'members',
  'products',
]
/** Leaves out keys that are about the node itself, change with every log entry, or are compared by state checks (checks.ts). */
const rowFilters: { readonly [table: string]: string } = {
  meta: `key NOT IN ('feed', 'diverged', 'applied', 'log_time_ms', 'state_marks', 'orders_digest', 'accounts_digest')`,
}

type Column = { name: string; pk: number }
type Table = { readonly columns: readonly string[]; readonly keys: readonly string[] }

/** Computes digests of ranges of rows, which are equal at all nodes that have applied the same log entries. */
export class RowRanges {
  readonly #connection: Connection
  #tables: ReadonlyMap<string, Table> | null = null

  constructor(connection: Connection) {
    this.#connection = connection
    connection.onReset(() => (this.#tables = null))
  }

  /** Returns the names of the tables that can be compared, in alphabetical order. */
  tables(): string[] {
    return [...this.#readSchema().keys()]
  }

  /** Returns the format version of the file. After a downgrade it is newer than this program's, and rows have more columns. */
  format(): number {
    return formatOf(this.#connection.database).version
  }

  /** Empties SQLite's page cache, so that the next reads show what is in the file. */
  dropCache(): void {
    this.#connection.run('PRAGMA shrink_memory')
  }

  /**
   * Reads the range that begins after the key `after`, or at the first row if that is null.
   *
   * @throws Fault `invalid-request` for an unknown table, or a key of another length.
   */
  read(name: string, after: RowKey | null): RowRange {
    const table = this.#readSchema().get(name)
    if (table === undefined || (after !== null && after.length !== table.keys.length))
      throw new Fault('invalid-request', 'there is no such range of rows')
    const keys = table.keys.map(quote).join(', ')
    const start = after === null ? 'true' : `(${keys}) > (${after.map(() => '?').join(', ')})`
    const from = `FROM ${quote(name)} WHERE ${start} AND ${rowFilters[name] ?? 'true'} ORDER BY ${keys} LIMIT ?`
    // octet_length does not load the value.
    const size = table.columns.map((column) => `ifnull(octet_length(${quote(column)}), 0)`).join(' + ')
    const sizes = this.#connection.numbers(`SELECT ${size} ${from}`, ...(after ?? []), rowsMax)
    let sizeBytes = 0
    const count =
      sizes.findIndex((rowSizeBytes) => (sizeBytes += rowSizeBytes) >= sizeBytesMax) + 1 || rowsMax
    const rows = this.#connection.all<{ [column: string]: string | number }>(
      `SELECT * ${from}`,
      ...(after ?? []),
      count,
    )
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
            type === 'table' && !name.startsWith('sqlite_') && !skippedTables.includes(name),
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
