/** Gives an order whose end is undone its stock, its code and a time to pay again. */

import { sumByVariant } from '#crdt/lines.ts'
import { isInReview } from '#node/shop/orders/ledger/holds.ts'
import { countDocuments, listDueDocuments } from '#node/shop/orders/ledger/invoicing.ts'
import {
  canExpire,
  countRestocked,
  getLedger,
  isByStaff,
  isOpenStatus,
  isSale,
} from '#node/shop/orders/ledger/ledger.ts'
import type { Rejection } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { isErased, startConfirmation, startDeadline, toCustomer } from '#node/shop/orders/placing/apply.ts'
import { withBackorders } from '#node/shop/orders/shipments/fulfillment.ts'
import { hasShipment } from '#node/shop/orders/shipments/shipments.ts'
import { canSell } from '#node/shop/stock/stock.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { withValues } from '#util/message.ts'

/**
 * Returns an order's discount, unless it was deleted. The order keeps its price then, as it does after the
 * code's end.
 */
function findDiscount({ discounts }: OrderRows, { quote }: OrderRecord) {
  const used = quote?.discountCode ?? null
  const discount = used === null ? null : discounts.get(used.code)
  return discount?.id === used?.id ? discount : null
}

/** Returns why an order can't be open again for lack of a customer, or null. */
export function checkCustomer(tables: OrderRows, order: OrderRecord): Rejection | null {
  if (isErased(tables, order.user) || order.erasure !== undefined)
    return { problem: 'the customer was erased' }
  // Nothing else is left of the erasure of a guest.
  return order.contact === undefined ? { problem: 'the order has no contact, or it was erased' } : null
}

/**
 * Returns why an order can't take back what its cancellation gave away, or null. `after` is the reopened
 * order.
 */
export function checkReopening(
  tables: OrderRows,
  before: OrderRecord,
  after: OrderRecord,
  ignoreLimits = false,
): Rejection | null {
  const rejection = checkCustomer(tables, before)
  if (rejection !== null) return rejection
  // Its customer would be asked for the full price.
  if (before.history.findLast(({ status }) => status === 'cancelled')?.voidsReturn)
    return { problem: 'the exchange was undone; exchange the items of the first order again' }
  // The order would count as paid, and ship, while its money is on the way back.
  if (getLedger(before).refunding > 0) return { problem: 'a refund of the order is still in progress' }
  return ignoreLimits ? null : checkLimits(tables, before, after)
}

/** Returns why too little stock, or of its code, is left for what an order takes back, or null. */
export function checkLimits(tables: OrderRows, before: OrderRecord, after: OrderRecord): Rejection | null {
  const path = 'ignoreLimits'
  const earlier = countRestocked(before)
  const later = countRestocked(after)
  const needed = before.lines.map((line, index) => ({ ...line, quantity: earlier[index]! - later[index]! }))
  for (const { variant, title, quantity: units } of sumByVariant(needed)) {
    if (units > 0 && (tables.variants.get(variant) === null || !canSell(tables.stock.get(variant), units)))
      return {
        problem: withValues('the order needs {count} × {title}, and fewer are in stock', {
          count: units,
          title,
        }),
        path,
      }
  }
  const discount = findDiscount(tables, before)
  if (discount === null || isSale(before.status) || hasShipment(before)) return null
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
 * Gives an order that awaits its first payment a whole new time to pay or be confirmed, unless it is in
 * review.
 */
export function restartDeadline(
  tables: OrderRows,
  { payBy: _payBy, confirmBy, ...order }: OrderRecord,
  atMs: number,
): OrderRecord {
  const { id, paymentMethod, total, isPaymentProcessing } = order
  // Only staff can end an exchange, because they know whether its items have come back.
  if (!canExpire(order) || order.exchangeFor !== undefined) return order
  // A link to pay that arrives by e-mail needs as much time as a transfer.
  const isMailed = isByStaff(order) || order.history.some((entry) => entry.paymentMethod !== undefined)
  const method = paymentMethod === 'online' && isMailed ? 'bank-transfer' : paymentMethod
  const deadline =
    confirmBy === undefined
      ? startDeadline(tables, { id, terms: omitUndefined({ paymentMethod: method }) }, total, atMs)
      : startConfirmation(tables, id, atMs)
  if (isPaymentProcessing === true) tables.deadlines.hold(id, true)
  if (!isInReview(order)) return { ...order, ...deadline }
  tables.deadlines.suspend(id)
  return { ...order, ...omitUndefined({ confirmBy }) }
}

/**
 * Returns a reopened order whose documents start anew, unless the credit note for its end was never issued.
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
 * Counts the code of an order whose end is undone again, and returns the order without a deadline. Its stock
 * follows from its history. Staff decided this, so it does not count toward its client's limits on unpaid
 * orders.
 */
export function reopen(
  tables: OrderRows,
  before: OrderRecord,
  { payBy: _payBy, confirmBy: _confirmBy, ...after }: OrderRecord,
): OrderRecord {
  const order = restartDocuments(tables, before, after)
  // An order that has shipped keeps its code when it ends.
  if (!isOpenStatus(order.status) || hasShipment(order)) return order
  const discount = findDiscount(tables, order)
  if (discount !== null)
    tables.discounts.use(discount, order.id, discount.isOncePerCustomer ? toCustomer(tables, order) : null)
  return { ...order, lines: withBackorders(tables, order.lines) }
}
