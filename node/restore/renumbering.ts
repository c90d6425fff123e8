/**
 * `souk recover` keeps the surviving node's last log entries even if they may not have been committed. If
 * they weren't, the other voters may have given the same order, invoice and event numbers to something else.
 * So this file moves the numbers in those entries into the new cluster's ranges (guarantees P13 and P20).
 * Nothing else changes, and no command runs again.
 */

import type { Connection } from '#node/core/sqlite/connection.ts'
import type { ShopStores } from '#node/modules.ts'
import { skipOrderNumbers } from '#node/ops/backup/fork.ts'
import type { ShopTimeline } from '#node/shop/events/timeline.ts'
import { formatOrderNumber } from '#node/shop/orders/order-number.ts'
import { parseOrder } from '#node/shop/orders/stored-order.ts'

/**
 * Calls `apply`, which applies the old cluster's possibly uncommitted log entries. Then gives new numbers to
 * the orders, invoices and events that those entries have added. Both steps happen in one transaction.
 */
export function applyRenumbered(shop: ShopStores['shop'], connection: Connection, apply: () => void): void {
  const { id, forkOrder, forkEvent, firstEvent } = shop.timelines.current<ShopTimeline>()!
  const readLast = (table: string) => connection.number(`SELECT ifnull(max(rowid), 0) FROM ${table}`)
  const { index } = shop.applied()
  const lastInvoice = readLast('invoices')
  const lastAuditEntry = readLast('audit_log')
  shop.transaction(() => {
    apply()
    const numbers = shop.invoices.moveToTimeline(lastInvoice)
    const distance = skipOrderNumbers(forkOrder, id) - forkOrder
    // If the applied entries placed orders, they have set the order counter back into the old cluster's
    // range. Shift those order numbers, and the counter, into the new range.
    const lastOrder = shop.orders.numberCount()
    if (lastOrder < forkOrder + distance) {
      for (let count = forkOrder + 1; count <= lastOrder; count += 1)
        numbers.set(formatOrderNumber(count), formatOrderNumber(count + distance))
      shop.orders.skipTo(lastOrder + distance)
    }
    const eventsSql = 'UPDATE shop_events SET number = number + ? WHERE number > ? AND number < ?'
    connection.run(eventsSql, firstEvent - forkEvent, forkEvent, firstEvent)

    for (const [from, to] of numbers) {
      const subjectsSql = 'UPDATE shop_events SET subject = ? WHERE subject = ? AND number > ?'
      connection.run(subjectsSql, to, from, firstEvent)
      for (const module of shop.application.modules) module.renumber?.(connection, from, to)
    }
    const renumber = (json: string): string =>
      json.replaceAll(/(?<=")[A-Z\d-]+(?=")/g, (text) => numbers.get(text) ?? text)
    for (const [table, last] of Object.entries({ invoices: lastInvoice, audit_log: lastAuditEntry })) {
      const sql = `SELECT id, json FROM ${table} WHERE id > ?`
      for (const row of connection.all<{ id: number; json: string }>(sql, last))
        connection.run(`UPDATE ${table} SET json = ? WHERE id = ?`, renumber(row.json), row.id)
    }
    const ordersSql = 'SELECT json FROM orders WHERE changed_index > ?'
    for (const { json } of connection.all<{ json: string }>(ordersSql, index))
      shop.orders.rewrite(parseOrder(renumber(json)), null)
  })
}
