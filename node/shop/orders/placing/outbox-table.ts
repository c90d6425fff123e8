import type { OrderIntent } from '#crdt/types.ts'
import { Table } from '#node/core/state/table.ts'
import type { OrderId, UserId } from '#util/ids.ts'

/** A durable order intent that is not known to be committed. */
export type OutboxRow = { order: OrderId; user: UserId; intent: OrderIntent; createdAtMs: number }

type Row = Omit<OutboxRow, 'intent'> & { intent: string }

const select = 'SELECT "order", user, intent, created_at_ms AS createdAtMs FROM outbox'

function toOutboxRow(row: Row): OutboxRow {
  return { ...row, intent: JSON.parse(row.intent) as OrderIntent }
}

/** Table `outbox`: order intents that are waiting to be committed. */
export class OutboxTable extends Table {
  all(): OutboxRow[] {
    return this.connection.all<Row>(`${select} ORDER BY created_at_ms, "order"`).map(toOutboxRow)
  }

  /** Returns the number of rows and the creation time of the oldest (null if there are none). */
  summary(): { count: number; oldestAtMs: number | null } {
    return this.connection.one('SELECT count(*) AS count, min(created_at_ms) AS oldestAtMs FROM outbox')!
  }

  get(order: OrderId): OutboxRow | null {
    const row = this.connection.one<Row>(`${select} WHERE "order" = ?`, order)
    return row === undefined ? null : toOutboxRow(row)
  }

  put(row: OutboxRow): void {
    const sql = 'INSERT OR REPLACE INTO outbox ("order", user, intent, created_at_ms) VALUES (?, ?, ?, ?)'
    this.connection.run(sql, row.order, row.user, JSON.stringify(row.intent), row.createdAtMs)
  }

  delete(order: OrderId): void {
    this.connection.run('DELETE FROM outbox WHERE "order" = ?', order)
  }
}
