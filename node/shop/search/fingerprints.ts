import type { Connection } from '#node/core/sqlite/connection.ts'
import { hashProductRow, type ProductRow } from '#node/shop/catalog/products-table.ts'
import { ensureLength } from './arrays.ts'

/** The columns of a product's row that its fingerprint is computed from. */
export type FingerprintedRow = ProductRow & { readonly id: number; readonly created: number }
const rowSql = `SELECT id, status, category, vendor, price, created_version AS created, title_key AS title,
  handle, tags, json FROM products`
/** Selects the `FingerprintedRow`s after an id, up to a limit. */
export const rowsAfterSql = `${rowSql} WHERE id > ? ORDER BY id LIMIT ?`
/**
 * Selects the `FingerprintedRow`s whose ids are in a JSON array. That is twice as fast as one statement per
 * row.
 */
export const rowsByIdSql = `${rowSql} WHERE id IN (SELECT value FROM json_each(?))`

const inRange = 'FROM products INDEXED BY products_hashes WHERE id >= ? AND id < ? ORDER BY id'

/** Returns one more than the highest row id of a product, or 0 if there is none. */
export function findRowsEnd(connection: Connection): number {
  return connection.number('SELECT max(id) + 1 FROM products')
}

/**
 * A hash of each product row that an in-memory structure was built from. Comparing these hashes with the
 * database finds exactly the rows that must be reloaded, whatever has happened to the database in the
 * meantime.
 */
export class Fingerprints {
  /** The fingerprints by row id. 0 means that there is no row. */
  values: Float64Array<ArrayBuffer>

  constructor(values = new Float64Array(0)) {
    this.values = values
  }

  /**
   * Records the fingerprint of a row that was just read. It hashes the row's content instead of copying the
   * stored `row_hash`. If the content is corrupt, the two hashes differ, so the row is reloaded once it has
   * been repaired.
   */
  set(row: FingerprintedRow): void {
    this.values = ensureLength(this.values, row.id + 1)
    this.values[row.id] = hashProductRow(row) + row.created
  }

  delete(id: number): void {
    if (id < this.values.length) this.values[id] = 0
  }

  /**
   * Examines the `count` row ids starting at `first`, and returns those whose rows were added, changed or
   * deleted. It reads only an index.
   */
  findChanged(connection: Connection, first: number, count: number): number[] {
    const ids = connection.numbers(`SELECT id ${inRange}`, first, first + count)
    const stored = connection.numbers(`SELECT row_hash + created_version ${inRange}`, first, first + count)
    const changed: number[] = []
    for (let id = first, at = 0; id < first + count; id += 1)
      if ((ids[at] === id ? stored[at++] : 0) !== (this.values[id] ?? 0)) changed.push(id)
    return changed
  }
}
