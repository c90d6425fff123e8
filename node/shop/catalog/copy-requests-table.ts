import { Table } from '#node/core/state/table.ts'
import type { Handle } from '#util/ids.ts'

/** The products of one import batch whose remote images are to be copied. `atMs` is cluster time. */
export type CopyRequest = { readonly id: number; readonly atMs: number; readonly handles: readonly Handle[] }

/**
 * The `image_copy_requests` table: a queue of products whose remote images are to be copied into the cluster.
 * Each import batch adds one row, and the remote images module works through the rows.
 */
export class CopyRequestTable extends Table {
  append(handles: readonly Handle[], atMs: number): void {
    const sql = 'INSERT INTO image_copy_requests (at_ms, handles) VALUES (?, ?)'
    this.connection.run(sql, atMs, JSON.stringify(handles))
  }

  oldest(): CopyRequest | null {
    const sql = 'SELECT id, at_ms AS atMs, handles FROM image_copy_requests ORDER BY id LIMIT 1'
    const row = this.connection.one<{ id: number; atMs: number; handles: string }>(sql)
    return row === undefined ? null : { ...row, handles: JSON.parse(row.handles) as Handle[] }
  }

  /** Returns the cluster time of the newest queued request to copy images, or 0 if there is none. */
  newestAtMs(): number {
    return this.connection.number('SELECT at_ms FROM image_copy_requests ORDER BY id DESC LIMIT 1')
  }

  /** Removes the first `count` products from a request, and deletes it if none is left. */
  advance({ id, handles }: CopyRequest, count: number): void {
    const rest = JSON.stringify(handles.slice(count))
    if (count >= handles.length) this.connection.run('DELETE FROM image_copy_requests WHERE id = ?', id)
    else this.connection.run('UPDATE image_copy_requests SET handles = ? WHERE id = ?', rest, id)
  }
}
