/**
 * Reopens an order that was canceled or had otherwise ended. The order takes its stock and its discount code
 * again, and gets a new payment deadline.
 */

import { findErasureProblem } from '#node/shop/orders/erased-customer.ts'
import { findLatest } from '#node/shop/orders/ledger/events.ts'
import { isInReview } from '#node/shop/orders/ledger/holds.ts'
import { countDocuments, listDueDocuments } from '#node/shop/orders/ledger/invoicing.ts'
import { isOpenStatus, isSale } from '#node/shop/orders/ledger/ledger.ts'
import { canExpire, isByStaff } from '#node/shop/orders/ledger/lifecycle.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { startConfirmation, startDeadline } from '#node/shop/orders/placing/deadlines.ts'
import { isErased } from '#node/shop/orders/placing/insert.ts'
import { toCustomer } from '#node/shop/orders/placing/pricing.ts'
import { withBackorders } from '#node/shop/orders/shipments/fulfillment.ts'
import { hasShipment } from '#node/shop/orders/shipments/shipments.ts'
import { listStockChanges } from '#node/shop/orders/stock/order-units.ts'
import { toExistingStock, withExistingStore } from '#node/shop/orders/stock/restocking.ts'
import { getStore } from '#node/shop/quotes/shipping.ts'
import { canSell } from '#node/shop/stock/stock.ts'
import { sumUnits, type StockUnits } from '#node/shop/stock/units.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { withValues } from '#util/message.ts'
import type { Rejection } from './order-change.ts'

/**
 * Returns the stored discount that an order used, or null if there is none or it was deleted. The order keeps
 * its discounted price either way.
 */
function findDiscount({ discounts }: OrderRows, { quote }: OrderRecord) {
  const used = quote?.discountCode ?? null
  const discount = used === null ? null : discounts.get(used.code)
  return discount?.id === used?.id ? discount : null
}

/**
 * Rejects a change that would bill an order's customer, if that customer was erased. Returns null otherwise.
 * An order that keeps its contact for an open request can still change, because the customer has asked for that.
 */
export function checkCustomer(tables: OrderRows, order: OrderRecord): Rejection | null {
  const problem = findErasureProblem(order, isErased(tables, order.user))
  if (problem === null) return null
  return order.erasure !== undefined && tables.orders.hasOpenRequest?.(order.id) ? null : { problem }
}

/**
 * Returns why a canceled order can't be reopened, or null. `after` is the order as it would be when reopened.
 */
export function checkReopening(
  tables: OrderRows,
  before: OrderRecord,
  after: OrderRecord,
  ignoreLimits = false,
): Rejection | null {
  return checkCustomer(tables, before) ?? (ignoreLimits ? null : checkLimits(tables, before, after))
}

/**
 * Rejects restoring an order's items if there is too little stock for them, or if other orders have used up
 * its discount code. Returns null otherwise.
 * @param released The units that the same change puts back into stock from another order.
 */
export function checkLimits(
  tables: OrderRows,
  before: OrderRecord,
  after: OrderRecord,
  released: readonly StockUnits[] = [],
): Rejection | null {
  const path = 'ignoreLimits'
  const { returned, other } = listStockChanges(before, after)
  const changes = sumUnits([...returned, ...other, ...released].map((one) => toExistingStock(tables, one)))
  for (const { variant, store, units: added } of changes) {
    if (
      added < 0 &&
      (tables.variants.get(variant) === null || !canSell(tables.stock.get(variant, store), -added))
    )
      return {
        problem: withValues('the order needs {count} × {title}, and fewer are in stock', {
          count: -added,
          title: before.lines.find((line) => line.variant === variant)!.title,
        }),
        path,
      }
  }
  const discount = findDiscount(tables, before)
  if (discount === null || isSale(before.status) || !isOpenStatus(after.status) || hasShipment(before))
    return null
  const { discounts } = tables
  const customer = toCustomer(tables, before)
  const isUsedUp =
    (discount.usesMax !== null && discount.uses >= discount.usesMax) ||
    (discount.isOncePerCustomer &&
      (discounts.hasUsed(discount, customer.user) || discounts.hasEmailUsed(discount, customer)))
  return isUsedUp
    ? { problem: withValues('the code {code} was used up by other orders', { code: discount.code }), path }
    : null
}

/**
 * Gives an order that awaits its first payment a full new period in which to be paid or confirmed, and
 * returns the order. While the order is in review after a restore, its deadline stays suspended.
 */
export function restartDeadline(
  tables: OrderRows,
  { payBy: _payBy, confirmBy, ...order }: OrderRecord,
  atMs: number,
): OrderRecord {
  const { id, paymentMethod, total, isPaymentProcessing } = order
  // An exchange never expires. Only staff may cancel it, because only they know whether the returned items
  // have arrived. An order on invoice never expires either.
  if (!canExpire(order) || order.exchangeFor !== undefined || order.isOnInvoice) return order
  // If the customer gets the payment link by email, allow as much time as for a bank transfer. That is the
  // case if staff created the order or changed its payment method, or if a delayed payment has failed.
  const isMailed = isByStaff(order) || findLatest(order, 'method-changed', 'payment-failed')
  const method = paymentMethod === 'online' && isMailed ? 'bank-transfer' : paymentMethod
  const deadline =
    confirmBy === undefined
      ? startDeadline(tables, { id, terms: omitUndefined({ paymentMethod: method }) }, total, atMs)
      : startConfirmation(tables, order, atMs)
  if (isPaymentProcessing) tables.deadlines.hold(id, true)
  if (!isInReview(order)) return { ...order, ...deadline }
  tables.deadlines.suspend(id)
  return { ...order, ...omitUndefined({ confirmBy }) }
}

/**
 * Returns a reopened order with its earlier documents marked as voided, so that it gets a new invoice. But if
 * the credit note for its cancellation was never issued, the old invoice simply stays valid.
 */
function restartDocuments(
  tables: OrderRows,
  before: OrderRecord,
  { withheldDocuments = [], ...order }: OrderRecord,
): OrderRecord {
  const lacking = [...withheldDocuments, ...listDueDocuments(tables, before, false)]
  if (!lacking.includes(countDocuments(before) - 1))
    return { ...order, voidedDocuments: tables.invoices.listNumbers(order.id).length }
  const withheld = withheldDocuments.filter((position) => position < countDocuments(order))
  return withheld.length === 0 ? order : { ...order, withheldDocuments: withheld }
}

/**
 * Reopens an order: counts its discount code as used again, updates its backordered units, and returns it
 * without a deadline. The stock is adjusted when the order is stored. The order does not count toward its
 * shopper's limits on unpaid orders, because staff chose to reopen it.
 */
export function reopen(
  tables: OrderRows,
  before: OrderRecord,
  { payBy: _payBy, confirmBy: _confirmBy, ...after }: OrderRecord,
): OrderRecord {
  const order = restartDocuments(tables, before, after)
  // Don't count the code again for an order with a shipment. Such an order did not release its use of the
  // code when it ended.
  if (!isOpenStatus(order.status) || hasShipment(order)) return order
  if (!order.exchangeFor) tables.discounts.addUses(order.quote?.promotions, 1)
  const discount = findDiscount(tables, order)
  if (discount !== null)
    tables.discounts.use(discount, order.id, discount.isOncePerCustomer ? toCustomer(tables, order) : null)
  return { ...order, lines: withBackorders(tables, order.lines, getStore(withExistingStore(tables, order))) }
}
