/** Writes the table `order_hours`: running sums of the orders by the UTC hour of their creation. */

import type { Connection } from '#node/core/sqlite/connection.ts'
import { bookOrderAmount } from '#node/shop/orders/ledger/books.ts'
import { sumCredits } from '#node/shop/orders/ledger/credits.ts'
import { isCardPurchase } from '#node/shop/orders/ledger/gift-cards.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'

/** The length of the prefix of a timestamp that identifies its hour, such as `2026-12-24T08`. */
export const hourLength = 13

const upsert = `INSERT INTO order_hours (hour, placed, total, refused, withheld) VALUES (?, ?, ?, ?, ?)
  ON CONFLICT (hour) DO UPDATE SET placed = placed + excluded.placed, total = total + excluded.total,
    refused = refused + excluded.refused, withheld = withheld + excluded.withheld`

/** Returns what an order adds to the sums of its hour. `total` is in the shop's currency. */
export function toHourSums(order: OrderRecord): Record<'placed' | 'total' | 'refused', number> {
  const { status } = order
  return isSale(status) && !isCardPurchase(order)
    ? { placed: 1, total: bookOrderAmount(order, order.total - sumCredits(order)), refused: 0 }
    : { placed: 0, total: 0, refused: status === 'refused' ? 1 : 0 }
}

/** Adds an order to the sales of its hour, or with a `sign` of -1 takes it out. */
export function addToHour(connection: Connection, order: OrderRecord, sign: 1 | -1): void {
  const { placed, total, refused } = toHourSums(order)
  const withheld = order.withheldDocuments === undefined ? 0 : 1
  const sums = [placed, total, refused, withheld].map((sum) => sign * sum)
  connection.run(upsert, order.createdAt.slice(0, hourLength), ...sums)
}
