import { Table } from '#node/core/state/table.ts'
import type { VariantId } from '#util/ids.ts'
import type { StockEdit } from './stock.ts'

/** How many rounds of a variant are remembered. The edit of an older export is applied again. */
const roundsMax = 10

/** The `stock_edits` table, with the last applied edit in each round of a variant's exports. */
export class StockEditsTable extends Table {
  /** Returns a variant's edits, oldest round first. */
  list(variant: VariantId): StockEdit[] {
    const sql = 'SELECT round, quantity FROM stock_edits WHERE variant = ? ORDER BY round'
    return this.connection.all<StockEdit>(sql, variant)
  }

  record(variant: VariantId, { round, quantity }: StockEdit): void {
    const sql = `INSERT INTO stock_edits (variant, round, quantity) VALUES (?, ?, ?)
      ON CONFLICT (variant, round) DO UPDATE SET quantity = excluded.quantity`
    this.connection.run(sql, variant, round, quantity)
    this.connection.run(
      'DELETE FROM stock_edits WHERE variant = ? AND round <= ?',
      variant,
      round - roundsMax,
    )
  }
}
