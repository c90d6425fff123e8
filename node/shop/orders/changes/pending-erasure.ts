/**
 * When a customer is erased, an order with unfinished business keeps its personal data. Its erasure is then
 * pending, and is completed by the command that ends that business.
 */

import type { Observer } from '#node/core/log/commands.ts'
import { findErasure } from '#node/shop/orders/erased-customer.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { isErased } from '#node/shop/orders/placing/insert.ts'
import { listUnfinishedBusiness } from '#node/shop/orders/unfinished-business.ts'
import type { LogIndex, OrderId } from '#util/ids.ts'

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
 * Erases a stored order's personal data, or marks the erasure as pending if the order has unfinished business.
 * Returns whether the data is erased.
 */
export function eraseOrder(tables: OrderRows, id: OrderId): boolean {
  const { orders, invoices } = tables
  if (listUnfinishedBusiness(tables, orders.read(id)).length > 0) {
    orders.markErasurePending(id)
    return false
  }
  orders.erasePersonalData(id)
  invoices.eraseBuyers(id)
  return true
}

/** Erases a stored order's personal data if that is pending and now possible. */
export function completeErasure(tables: OrderRows, id: OrderId, index: LogIndex): void {
  if (tables.orders.isErasurePending(id) && eraseOrder(tables, id)) tables.erasures.append({ index })
}

/**
 * Completes the pending erasures of the orders that a command has touched, as its last step. So no command
 * has to know that it may end an order's business, and none loses the contact halfway.
 */
export function observePendingErasures(tables: OrderRows): ReturnType<Observer<OrderRows>> {
  tables.orders.takeTouched()
  return (_result, index) => {
    for (const id of tables.orders.takeTouched()) completeErasure(tables, id, index)
  }
}
