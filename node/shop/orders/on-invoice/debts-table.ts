import { Table } from '#node/core/state/table.ts'
import { toBookAmount } from '#node/shop/currency/conversion.ts'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderId } from '#util/ids.ts'

const ofOrder = 'log_index = (SELECT log_index FROM orders WHERE id = ?)'

/**
 * The table `order_debts`, with a row for each order on invoice. `amount` is what is due, in the shop's currency,
 * and null if nothing is. `debtor` is the result of `hashAddress` for the address against which that counts.
 */
export class DebtTable extends Table {
  /** Follows an order that was just stored, and that is on invoice or was until now. */
  put(order: OrderRecord): void {
    if (!order.isOnInvoice)
      return void this.connection.run(`DELETE FROM order_debts WHERE ${ofOrder}`, order.id)
    const { balance } = getLedger(order)
    const sql = `INSERT INTO order_debts (log_index, amount) SELECT log_index, ? FROM orders WHERE id = ?
      ON CONFLICT (log_index) DO UPDATE SET amount = excluded.amount`
    this.connection.run(sql, balance > 0 ? toBookAmount(balance, order.conversion) : null, order.id)
  }

  getDebtor(order: OrderId): string | null {
    return this.connection.oneValue(`SELECT debtor FROM order_debts WHERE ${ofOrder}`, order)
  }

  /** Sets the debtor of a stored order. It does nothing unless the order is on invoice. */
  setDebtor(order: OrderId, debtor: string | null): void {
    this.connection.run(`UPDATE order_debts SET debtor = ? WHERE ${ofOrder}`, debtor, order)
  }

  /** Returns what a debtor owes, in minor units of the shop's currency. */
  sum(debtor: string): number {
    const sql = `SELECT total(amount) FROM order_debts INDEXED BY open_debts
      WHERE debtor = ? AND amount IS NOT NULL`
    return this.connection.number(sql, debtor)
  }

  /** Returns the latest orders for which a debtor owes something. */
  listOrders(debtor: string, limit: number): OrderId[] {
    const sql = `SELECT id FROM order_debts INDEXED BY open_debts CROSS JOIN orders USING (log_index)
      WHERE debtor = ? AND amount IS NOT NULL ORDER BY log_index DESC LIMIT ?`
    return this.connection.all<{ id: OrderId }>(sql, debtor, limit).map(({ id }) => id)
  }
}
