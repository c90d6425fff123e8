/**
 * Reads the refund form, and computes the credit (the amount taken off the order's total) and the refund (the
 * money sent back) that it asks for.
 */

import { sum } from 'es-toolkit/math'
import type { AppContext } from '#http/core/context.ts'
import type { Errors, FormValues } from '#http/core/ui/forms/fields.ts'
import { readTrimmed } from '#http/core/ui/forms/form-input.ts'
import { readTypedUnits } from '#http/core/ui/forms/numbers.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { isGatewayRefund } from '#http/shop/orders/payment/refunds.ts'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { getQuote, getRemainder } from '#node/shop/orders/ledger/credits.ts'
import { sumOffset } from '#node/shop/orders/ledger/exchanges.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { hasHold } from '#node/shop/orders/ledger/holds.ts'
import { getExpectedLedger, isSale } from '#node/shop/orders/ledger/ledger.ts'
import { countPlaces, countReturnable } from '#node/shop/orders/ledger/places.ts'
import { planTransition, withEntry, toEntry } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import {
  countUnshipped,
  isPartiallyShipped,
  listUnshippedLines,
  pickLines,
} from '#node/shop/orders/shipments/fulfillment.ts'
import { listUnsentGifts } from '#node/shop/orders/shipments/gifts.ts'
import { toLineUnits } from '#node/shop/orders/shipments/shipments.ts'
import { roundRefund } from '#node/shop/payments/rounding.ts'
import { computeCredit, valueKept, type Credit } from '#node/shop/quotes/credits.ts'
import { sumGross } from '#node/shop/quotes/totals.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { readMoney } from './payment.ts'
import { readRestock, readStock } from './returns.ts'

/** What the refund form asks for. Amounts are in minor units. */
export type RefundDraft = {
  readonly errors: Errors
  /** The credit for the chosen units and shipping, less the restocking fee. */
  readonly goods: Credit
  /** An additional amount to credit as goodwill, which belongs to no item. */
  readonly extra: number
  /** What is added so that the provider can move the refund. */
  readonly rounding: number
  /** The money to send back to the customer. It is 0 if the customer still owes money after the credit. */
  readonly refund: number
  /** The order change to submit, or null if the form selects nothing. */
  readonly change: OrderChange | null
}

/** Returns whether an order has units, shipping or an amount that can still be credited. */
export function isCreditable(order: OrderRecord): boolean {
  if (!isSale(order.status) && order.status !== 'refunded') return false
  const { quantities, taxes } = getRemainder(order)
  return quantities.some((quantity) => quantity > 0) || sumGross(taxes) > 0
}

/** Returns the total of the order's credits that are assigned to neither a line nor the shipping. */
export function sumUnassigned(order: OrderRecord): number {
  return sumGross(getRemainder(order).unassigned)
}

/**
 * Returns the refund form's initial values from the URL's query parameters:
 * - `all` preselects everything that is left of the order.
 * - `unshipped` preselects the items that have not shipped.
 * - `assign` checks the box which says that an amount credited earlier, without naming items, was for the
 *   selected items.
 */
export function createRefundValues(order: OrderRecord, { all, unshipped, assign }: FormValues): FormValues {
  const isAll = all === 'true'
  const isAssigning = assign === 'true'
  const chosen = unshipped === 'true' ? countUnshipped(order) : []
  const lines = getRemainder(order).quantities.map(
    (left, line) => [`quantity-${line}`, String(isAll ? left : (chosen[line] ?? 0))] as const,
  )
  return {
    ...Object.fromEntries(lines),
    // The form has no box for free shipping, so its first summary must not include that either.
    shipping: String(isAll && sum(getRemainder(order).shipping) > 0),
    alreadyCredited: String(isAssigning),
  }
}

/** Returns the titles of the unshipped gifts that will not ship after a change. */
export function listDroppedGifts(order: OrderRecord, change: OrderChange): string[] {
  const plan = planTransition({ ...change, reference: '' }, order)
  if ('problem' in plan) return []
  const after = withEntry(order, toEntry(change, plan))
  // An order whose whole total is credited is on hold, and ends as soon as its refund is sent.
  const unsent = hasHold(after, 'credited')
    ? listUnshippedLines(order)
    : pickLines(order, listUnsentGifts(after, getRevision(order)))
  return unsent.flatMap(({ isGift, title }) => (isGift ? title : []))
}

function readQuantities(
  maxima: readonly number[],
  typed: FormValues,
  errors: Record<string, string>,
): number[] {
  return maxima.map((max, line) => {
    const quantity = readTypedUnits(readTrimmed(typed, `quantity-${line}`), max)
    if (quantity !== null) return quantity
    errors[`quantity-${line}`] = t('Enter a quantity from 0 to {max}.', { max })
    return 0
  })
}

function toChangeLine({ line, quantity, amount }: Credit['lines'][number]) {
  return { line, quantity, ...(quantity === 0 && { amount }) }
}

/**
 * Computes the credit and the refund from the refund form's fields. An invalid field counts as empty, and
 * gets an error.
 */
export function readRefundDraft(shop: AppContext, order: OrderRecord, typed: FormValues): RefundDraft {
  const remainder = getRemainder(order)
  const errors: Record<string, string> = {}
  const isUncollected = typed['restock'] === 'uncollected'
  const isReturn = typed['isReturn'] === 'true' && isPartiallyShipped(order) && !isUncollected
  const maxima = isReturn ? countReturnable(order) : remainder.quantities
  const quantities = readQuantities(isUncollected ? countPlaces(order).atCounter : maxima, typed, errors)
  const atMost = (text: string, max: number) => t(text, { amount: shop.i18n.money(max, order.currency) })
  const readOptional = (name: string, max = Infinity, tooMuch = ''): number => {
    const amount = readMoney(shop, order, typed[name]?.trim() || '0', 0)
    if (typeof amount === 'number' && amount <= max) return amount
    errors[name] = typeof amount === 'number' ? atMost(tooMuch, max) : amount
    return 0
  }
  const reductions = valueKept(getQuote(order), remainder, quantities).map((value, line) =>
    readOptional(
      `reduction-${line}`,
      value,
      msg('Enter at most {amount}, the value of what the customer keeps.'),
    ),
  )
  const shippingLeft = sum(remainder.shipping)
  // Ignore a preselection of free shipping. The form has no checkbox for it, and so would submit another draft.
  const shipping = remainder.hasShipping && shippingLeft > 0 && typed['shipping'] === 'true'
  const shippingAmount = shipping
    ? 0
    : readOptional('shippingAmount', shippingLeft, msg('Enter at most {amount}, the rest of the shipping.'))
  const namesGoods = shipping || shippingAmount + sum(quantities) + sum(reductions) > 0
  const alreadyCredited = typed['alreadyCredited'] === 'true' && namesGoods && sumUnassigned(order) > 0
  const fee = readOptional('fee')
  const chosen = { quantities, reductions, amount: 0, fee, alreadyCredited }
  const goods = computeCredit(getQuote(order), remainder, {
    ...chosen,
    shipping: shipping ? shippingLeft : shippingAmount || null,
  })
  const keptFee = goods.fee ?? 0
  if (fee !== keptFee)
    errors['fee'] = atMost(msg('Enter at most {amount}, the value of the selected items.'), keptFee)
  const extra = readOptional(
    'amount',
    sumGross(remainder.taxes) - goods.total,
    msg('Enter at most {amount}, the rest of the order.'),
  )
  const due = goods.total - getExpectedLedger(order).balance
  // Compute the money to send back. It is 0 if the customer still owes money after the credit. It is also 0
  // for an exchange order that was paid with the value of items returned from an earlier order: that value
  // moves back to the earlier order, and is refunded there.
  const exact = due < 0 || sumOffset(order) > 0 ? 0 : due + extra
  const refund = isGatewayRefund(order, typed)
    ? roundRefund(order, shop.node.currency.resolve(order.currency), exact)
    : exact
  const restock = readRestock(typed, order, toLineUnits(quantities))
  const change: OrderChange = {
    to: refund > 0 ? 'refunded' : 'credited',
    lines: goods.lines.map(toChangeLine),
    shipping,
    ...readStock(shop, order, { typed, errors }, restock && !isUncollected ? toLineUnits(quantities) : []),
    ...omitUndefined({
      amount: refund || extra || undefined,
      shippingAmount: shippingAmount || undefined,
      alreadyCredited: alreadyCredited || undefined,
      isReturn: isReturn || undefined,
      isUncollected: (isUncollected && sum(quantities) > 0) || undefined,
      settles: typed['settles'] || undefined,
      fee: goods.fee,
      isStoreCredit: (refund > 0 && typed['isStoreCredit'] === 'true') || undefined,
      // Pass `restock: false` even if no units are selected. Refunding the full amount cancels an open order,
      // which would restock all of its items by default.
      restock: sum(quantities) > 0 || !restock ? restock : undefined,
      awaitsReturn: (restock === undefined && sum(quantities) > 0) || undefined,
    }),
  }
  const isEmpty = !namesGoods && extra === 0
  return { errors, goods, extra, rounding: refund - exact, refund, change: isEmpty ? null : change }
}
