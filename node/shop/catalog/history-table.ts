import { decodeCursor, encodeCursor } from '#node/core/sqlite/cursor.ts'
import { PublishingTable } from '#node/shop/events/events-table.ts'
import type { CatalogHistoryEntry } from './product.ts'
import type { CatalogHistoryPage, CatalogHistoryQuery } from './queries.ts'

/** The events about a product. Their subject is its handle. */
export const productEventTypes = ['product.created', 'product.updated', 'product.deleted'] as const

/** Maximum entries kept in the catalog's change history (about 40 MB). Every voter keeps the same entries. */
export const historyEntriesMax = 200_000

/** A page ends once its entries have this size, so that it fits into one RPC response. */
const pageSizeBytesMax = 1_000_000
const cursorList = 'catalog-history'

type Row = { id: number; json: string }

/**
 * The `catalog_history` table: every product change with its time and author. Only the state machine writes
 * it.
 */
export class HistoryTable extends PublishingTable<typeof productEventTypes> {
  #listAppended: () => readonly CatalogHistoryEntry[] = () => []

  /**
   * Appends the history entries of one command, and an event for each. The stored `entries` may list only
   * some of the changed fields. `listComplete` returns the same entries with all changed fields, and is what
   * `watch` reports.
   */
  append(entries: readonly CatalogHistoryEntry[], listComplete = () => entries): void {
    this.#listAppended = listComplete
    const sql = 'INSERT INTO catalog_history (handle, json) VALUES (?, ?)'
    for (const entry of entries) {
      this.connection.run(sql, entry.handle, JSON.stringify(entry))
      this.appendEvent(`product.${entry.change}`, entry.handle)
    }
    const trimSql = 'DELETE FROM catalog_history WHERE id <= (SELECT max(id) FROM catalog_history) - ?'
    this.connection.run(trimSql, historyEntriesMax)
  }

  /**
   * Starts watching for history entries. Call it before a command is applied. The returned function then
   * lists the entries that the command appended, with all their changed fields.
   */
  watch(): () => readonly CatalogHistoryEntry[] {
    this.#listAppended = () => []
    return () => this.#listAppended()
  }

  /**
   * Returns a page of entries, newest first.
   * @throws SoukError `invalid-request` for a cursor from another list.
   */
  page({ handle, limit, cursor }: CatalogHistoryQuery): CatalogHistoryPage {
    const before =
      cursor === undefined ? Number.MAX_SAFE_INTEGER : decodeCursor(cursorList, 'number', cursor).key
    const where = handle === undefined ? '' : 'handle = ? AND '
    const rows = this.connection.all<Row>(
      `SELECT id, json FROM catalog_history WHERE ${where}id < ? ORDER BY id DESC LIMIT ?`,
      ...(handle === undefined ? [] : [handle]),
      before,
      limit + 1,
    )
    const items: CatalogHistoryEntry[] = []
    let sizeBytes = 0
    for (const { json } of rows) {
      sizeBytes += Buffer.byteLength(json)
      if (items.push(JSON.parse(json) as CatalogHistoryEntry) === limit || sizeBytes > pageSizeBytesMax) break
    }
    const last = rows[items.length - 1]
    const next =
      rows.length > items.length && last !== undefined
        ? encodeCursor(cursorList, { key: last.id, id: '' })
        : null
    return { items, next }
  }
}
