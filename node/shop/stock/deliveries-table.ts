import { Table } from '#node/core/state/table.ts'

/** What is stored of a delivery: the shop's day on which it was received, and a hash of its stocks and rows. */
type StoredDelivery = { readonly day: string; readonly hash: string }

/** The table `stock_deliveries`. The letter case of a reference doesn't matter. */
export class DeliveryTable extends Table {
  get(reference: string): StoredDelivery | undefined {
    return this.connection.one('SELECT day, hash FROM stock_deliveries WHERE reference = ?', reference)
  }

  insert(reference: string, { day, hash }: StoredDelivery): void {
    const sql = 'INSERT INTO stock_deliveries (reference, day, hash) VALUES (?, ?, ?)'
    this.connection.run(sql, reference, day, hash)
  }
}
