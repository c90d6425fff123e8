import { Table } from '#node/core/state/table.ts'
import type { LogIndex, OrderId, Tag, UserId } from '#util/ids.ts'

/** An order, and the tags (ids) of the cart entries that it bought. */
export type Sale = { readonly order: OrderId; readonly tags: Tag[] }

/**
 * Table `cart_sales`: the sold entries of the carts that a non-voter stores. Its rows are deleted with their
 * cart.
 */
export class SalesTable extends Table {
  /** Returns the log index through which this node has stored the sales. */
  watermark(): LogIndex {
    return this.meta.get('sales_watermark', 0)
  }

  setWatermark(index: LogIndex): void {
    this.meta.set('sales_watermark', index)
  }

  /** Returns the order that bought an entry of the user's cart, or null. */
  soldTo(user: UserId, tag: Tag): OrderId | null {
    return this.connection.oneValue('SELECT "order" FROM cart_sales WHERE user = ? AND tag = ?', user, tag)
  }

  put(user: UserId, sales: readonly Sale[]): void {
    const sql = 'INSERT OR IGNORE INTO cart_sales (user, tag, "order") VALUES (?, ?, ?)'
    for (const { order, tags } of sales) for (const tag of tags) this.connection.run(sql, user, tag, order)
  }

  delete(user: UserId): void {
    this.connection.run('DELETE FROM cart_sales WHERE user = ?', user)
  }
}
