/** An erased customer's order keeps its personal data for as long as the shop needs it. */

import { omitOfferedTexts } from '#node/shop/orders/offered-texts.ts'
import { isClosed, omitPersonalData, type OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderHead, OrderRows } from '#node/shop/orders/orders-table.ts'
import type { LogIndex } from '#util/ids.ts'

/**
 * Returns whether the shop is done with an order's personal data. An invoice that is still to come must name
 * the buyer.
 */
export function isErasable(order: OrderHead): boolean {
  return isClosed(order) && order.awaitsInvoice === 0
}

/**
 * Erases a stored order's personal data if that is pending and now possible. Returns the order as it is then.
 */
export function completeErasure(tables: OrderRows, order: OrderRecord, index: LogIndex): OrderRecord {
  if (order.erasure === undefined || !isErasable(tables.orders.getHead(order.id)!)) return order
  tables.orders.erasePersonalData(order.id)
  tables.invoices.eraseBuyers(order.id)
  tables.erasures.append({ index, guests: [], orders: [] })
  return omitOfferedTexts(omitPersonalData(order))
}
