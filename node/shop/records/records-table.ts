import type { ClusterRows } from '#node/core/cluster/members-table.ts'
import type { Database } from '#node/core/module.ts'
import { CachedMax } from '#node/core/sqlite/cached-max.ts'
import { readPages } from '#node/core/sqlite/cursor.ts'
import { Table } from '#node/core/state/table.ts'
import type { LogIndex } from '#util/ids.ts'
import type { RecordRow } from './messages.ts'
import { PersonalTable } from './personal-table.ts'
import { findPositionBetween } from './positions.ts'

/**
 * Limits on a page of changed rows for non-voters. A page always has all rows of a log entry, so it ends with
 * the entry that reaches one of these limits.
 */
const pageLimits = { rows: 100, sizeBytes: 256 * 1024 }
/** The rows that `texts` reads at a time. */
const textsPageSize = 10

/** The tables that commands on records need. */
export type RecordRows = ClusterRows & { readonly records: RecordsTable }

/** Where a record is stored, and when it last changed. */
type Head = Pick<RecordRow, 'slot' | 'revision' | 'position'>
/** A record that refers to a product. */
export type NamingRecord = Omit<Head, 'slot'> & { readonly id: string }

/**
 * The input of `RecordsTable.set`. `previousId` is the old id of a renamed record. `position` counts from 1.
 */
type Write = Pick<RecordRow, 'kind' | 'json'> & {
  readonly id: string
  readonly previousId?: string | undefined
  readonly details?: string | undefined
  readonly products?: string[] | undefined
  readonly position?: number | undefined
}

/**
 * The tables `records` and `record_products`. Each row occupies a numbered slot within its kind, and
 * non-voters copy rows by kind and slot. A deletion leaves a tombstone in its slot, and the kind's next new
 * record reuses that slot. So tombstones don't pile up, and need no expiry.
 */
export class RecordsTable extends Table {
  readonly personal: PersonalTable
  readonly #newest = new CachedMax(this.connection, 'SELECT max(revision) FROM records')
  readonly #newestBuiltIn = new CachedMax(
    this.connection,
    `SELECT revision FROM records INDEXED BY records_by_revision
        WHERE revision > 0 AND instr(kind, ':') = 0 ORDER BY revision DESC LIMIT 1`,
  )
  readonly #kindRevisions = new Map<string, LogIndex>()

  constructor(database: Database) {
    super(database)
    this.personal = new PersonalTable(database)
    this.connection.onReset('records', () => this.#kindRevisions.clear())
  }

  getHead(kind: string, id: string): Head | null {
    const sql = 'SELECT slot, revision, position FROM records WHERE kind = ? AND id = ?'
    return this.connection.one<Head>(sql, kind, id) ?? null
  }

  get(kind: string, id: string): Pick<RecordRow, 'revision' | 'json' | 'details'> | null {
    const sql = 'SELECT revision, json, details FROM records WHERE kind = ? AND id = ?'
    return this.connection.one<RecordRow>(sql, kind, id) ?? null
  }

  /** Returns a record's JSON without its details. */
  getJson(kind: string, id: string): string | null {
    return this.connection.oneValue('SELECT json FROM records WHERE kind = ? AND id = ?', kind, id)
  }

  /** Returns the ids and revisions of a kind, in order. It reads only an index. */
  list(kind: string, limit = -1): { id: string; revision: LogIndex }[] {
    const sql = 'SELECT id, revision FROM records WHERE kind = ? AND id IS NOT NULL ORDER BY position LIMIT ?'
    return this.connection.all(sql, kind, limit)
  }

  /** Iterates over the JSON of a kind's records without their details, in order. It reads in pages. */
  scan(kind: string): Iterable<string> {
    const sql = `SELECT position, json FROM records
      WHERE kind = ? AND id IS NOT NULL AND position > ? ORDER BY position LIMIT 100`
    const rows = readPages<RecordRow>((last) => this.connection.all(sql, kind, last?.position ?? ''))
    return rows.map(({ json }) => json)
  }

  count(kind: string): number {
    return this.connection.number('SELECT count(*) FROM records WHERE kind = ? AND id IS NOT NULL', kind)
  }

  /** Returns the place of a record in its list, from 1, or null. */
  findPosition(kind: string, id: string): number | null {
    const head = this.getHead(kind, id)
    const sql = 'SELECT count(*) FROM records WHERE kind = ? AND id IS NOT NULL AND position <= ?'
    return head && this.connection.number(sql, kind, head.position)
  }

  /** Returns the records of a kind that refer to a product, in the order of their slots. */
  listNaming(kind: string, productId: string): NamingRecord[] {
    const sql = `SELECT id, revision, position FROM record_products CROSS JOIN records USING (kind, slot)
      WHERE product = ? AND kind = ? AND id IS NOT NULL ORDER BY record_products.slot`
    return this.connection.all(sql, productId, kind)
  }

  /** Returns whether a record of any kind refers to a product. */
  isNamed(productId: string): boolean {
    return this.connection.exists('SELECT 1 FROM record_products WHERE product = ? LIMIT 1', productId)
  }

  /** Returns the log index of a kind's last change, which may be a deletion, or 0. */
  kindRevision(kind: string): LogIndex {
    const sql = 'SELECT max(revision) FROM records WHERE kind = ?'
    return this.#kindRevisions.getOrInsertComputed(kind, () => this.connection.number(sql, kind))
  }

  /**
   * Creates or replaces a record. Call it only in a command. Without a `position`, an existing record keeps
   * its position, and a new record goes last.
   */
  set({ kind, id, previousId = id, json, details = '', products = [], position }: Write, revision: LogIndex) {
    const head = this.getHead(kind, previousId)
    const slot = head?.slot ?? this.#findFreeSlot(kind)
    const placed = head !== null && position === undefined ? head.position : this.#place(kind, slot, position)
    this.put({ kind, slot, id, revision, position: placed, json, details, products })
    return { kind, slot }
  }

  /** Replaces a record with a tombstone. Call it only in a command. */
  delete(kind: string, id: string, revision: LogIndex): void {
    const slot = this.getHead(kind, id)?.slot
    if (slot === undefined) return
    this.personal.release({ kind, slot })
    // Store the JSON `null` in the tombstone, not an empty string. The integrity check treats a `json` column
    // that holds invalid JSON as corruption.
    this.put({ kind, slot, id: null, revision, position: '', json: 'null', details: '', products: [] })
  }

  /** Deletes the personal record with this erasure id, if there is one. Call it only in a command. */
  erase(erasureId: string, revision: LogIndex): void {
    const found = this.personal.get(erasureId)
    if (found !== null) this.delete(found.kind, found.recordId, revision)
  }

  #findFreeSlot(kind: string): number {
    const sql = `SELECT coalesce(
      (SELECT slot FROM records INDEXED BY record_tombstones
        WHERE kind = ? AND id IS NULL ORDER BY slot LIMIT 1),
      (SELECT max(slot) + 1 FROM records WHERE kind = ?), 0)`
    return this.connection.number(sql, kind, kind)
  }

  #place(kind: string, slot: number, position: number | undefined): string {
    const others = 'SELECT position FROM records WHERE kind = ? AND id IS NOT NULL AND slot != ?'
    const read = (sql: string, ...values: number[]): string[] =>
      this.connection.column(sql, kind, slot, ...values)
    const readTwo = (offset: number) => read(`${others} ORDER BY position LIMIT 2 OFFSET ?`, offset)
    if (position === 1) return findPositionBetween(undefined, readTwo(0)[0])
    const [before, after] = position === undefined ? [] : readTwo(position - 2)
    return findPositionBetween(before ?? read(`${others} ORDER BY position DESC LIMIT 1`)[0], after)
  }

  /**
   * Stores a row unchanged. On a non-voter, an outdated row with the same id may still exist in another slot,
   * and is then removed.
   */
  put({ kind, slot, id, revision, position, json, details, products }: RecordRow): void {
    const sql = `INSERT OR REPLACE INTO records (kind, slot, id, revision, position, json, details)
      VALUES (?, ?, ?, ?, ?, ?, ?)`
    this.connection.run(sql, kind, slot, id, revision, position, json, details)
    for (const statement of [
      `DELETE FROM record_products
        WHERE kind = ? AND slot = ? AND product NOT IN (SELECT value FROM json_each(?))`,
      'INSERT OR IGNORE INTO record_products (kind, slot, product) SELECT ?, ?, value FROM json_each(?)',
    ])
      this.connection.run(statement, kind, slot, JSON.stringify(products))
    this.#newest.invalidate()
    if (!kind.includes(':')) this.#newestBuiltIn.invalidate()
    this.#kindRevisions.delete(kind)
  }

  newestIndex(): LogIndex {
    return this.#newest.get()
  }

  /** Like `newestIndex`, without the kinds of extensions. */
  newestBuiltInIndex(): LogIndex {
    return this.#newestBuiltIn.get()
  }

  /** Returns the rows that were changed by the next log entries after `afterIndex`, in log order. */
  since(afterIndex: LogIndex, limit: number): RecordRow[] {
    const sizes = this.connection.all<{ revision: LogIndex; sizeBytes: number }>(
      `SELECT revision, octet_length(json) + octet_length(details) AS sizeBytes FROM records
        WHERE revision > ? ORDER BY revision LIMIT ?`,
      afterIndex,
      pageLimits.rows,
    )
    let sumBytes = 0
    const last =
      sizes.find(({ sizeBytes }) => (sumBytes += sizeBytes) >= pageLimits.sizeBytes) ?? sizes.at(-1)
    const rows = this.connection.all<Omit<RecordRow, 'products'> & { products: string }>(
      `SELECT *, (SELECT json_group_array(product) FROM record_products AS named
          WHERE named.kind = records.kind AND named.slot = records.slot) AS products
        FROM records WHERE revision > ? AND revision <= ? ORDER BY revision, kind, slot LIMIT ?`,
      afterIndex,
      last?.revision ?? 0,
      limit,
    )
    return rows.map((row) => ({ ...row, products: JSON.parse(row.products) as string[] }))
  }

  /** Iterates over the JSON of all records. It reads in pages, because an open cursor would block writes. */
  texts(): Iterable<Readonly<Record<'kind' | 'id' | 'text', string> & { slot: number }>> {
    const sql = `SELECT kind, slot, id, json || details AS text FROM records
      WHERE (kind, slot) > (?, ?) AND id IS NOT NULL ORDER BY kind, slot LIMIT ?`
    return readPages((last) => this.connection.all(sql, last?.kind ?? '', last?.slot ?? 0, textsPageSize))
  }
}
