/**
 * When a customer is erased, an order that the shop still has to work on keeps its personal data. Its erasure
 * is then pending, and is completed when the order closes.
 */

import { findErasure } from '#node/shop/orders/erased-customer.ts'
import { omitOfferedTexts } from '#node/shop/orders/offered-texts.ts'
import { isClosed, type OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderHead, OrderRows } from '#node/shop/orders/orders-table.ts'
import { omitPersonalData } from '#node/shop/orders/personal-data.ts'
import { isErased } from '#node/shop/orders/placing/insert.ts'
import type { LogIndex } from '#util/ids.ts'

/**
 * Returns whether an order's personal data can be erased now: the order is closed, and awaits no invoice,
 * which would need the buyer's name.
 */
export function isErasable(order: OrderHead): boolean {
  return isClosed(order) && order.awaitsInvoice === 0
}

/**
 * Like `findErasure(order) === 'done'`, but false for an order that has shipped without ever having a
 * contact. Every shipment gives its order a row in `order_contacts`, which only an erasure deletes.
 */
export function hasLostContact(tables: OrderRows, order: OrderRecord): boolean {
  const isAccountErased = isErased(tables, order.user)
  if (findErasure(order, isAccountErased) !== 'done') return false
  return isAccountErased || order.erasure !== undefined || !tables.orders.hasContactRow(order.id)
}

/**
 * Erases a stored order's personal data if that is pending and now possible. Returns the order as it is then.
 */
export function completeErasure(tables: OrderRows, order: OrderRecord, index: LogIndex): OrderRecord {
  if (order.erasure === undefined || !isErasable(tables.orders.getHead(order.id)!)) return order
  tables.orders.erasePersonalData(order.id)
  tables.invoices.eraseBuyers(order.id)
  tables.erasures.append({ index })
  return omitOfferedTexts(omitPersonalData(order))
}
