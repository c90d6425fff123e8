/** Reads the refund form, and computes the credit and the refund that it asks for. */

import {
  getExpectedLedger,
  getQuote,
  getRemainder,
  isOpenStatus,
} from '../../../../node/shop/orders/ledger.ts'
import type { OrderChange } from '../../../../node/shop/orders/order-change.ts'
import type { OrderRecord } from '../../../../node/shop/orders/order.ts'
import { computeCredit, sumGross, type Credit } from '../../../../node/shop/quotes/totals.ts'
import { omitUndefined } from '../../../../node/util/id-schemas.ts'
import type { AppContext } from '../../../core/context.ts'
import type { Errors, FormValues } from '../../../core/ui/forms/fields.ts'
import { readMoney } from './payment.ts'

/** What the refund form asks for. Amounts are in minor units. */
export type RefundDraft = {
  readonly errors: Errors
  /** The credit for the chosen units and shipping, less the restocking fee. */
  readonly goods: Credit
  /** The further amount to credit. */
  readonly extra: number
  /** The money to send back. It is 0 while the customer still owes some. */
  readonly refund: number
  /** Null if nothing is chosen. */
  readonly change: OrderChange | null
}

/** Returns whether an order has units, shipping or an amount that can still be credited. */
export function isCreditable(order: OrderRecord): boolean {
  if (!isOpenStatus(order.status) && order.status !== 'shipped') return false
  const { quantities, taxes } = getRemainder(order)
  return quantities.some((quantity) => quantity > 0) || sumGross(taxes) > 0
}

/** Returns the form's first values. `isAll` chooses all that is left of the order. */
export function createRefundValues(order: OrderRecord, isAll: boolean): FormValues {
  const lines = getRemainder(order).quantities.map(
    (left, line) => [`quantity-${line}`, String(isAll ? left : 0)] as const,
  )
  return { ...Object.fromEntries(lines), shipping: String(isAll), restock: 'true' }
}

/** Computes the draft from the form's fields. An invalid field counts as empty, and gets an error. */
export function readRefundDraft(shop: AppContext, order: OrderRecord, typed: FormValues): RefundDraft {
  const remainder = getRemainder(order)
  const errors: Record<string, string> = {}
  const quantities = remainder.quantities.map((left, line) => {
    const text = (typed[`quantity-${line}`] ?? '').trim()
    if (/^\d*$/.test(text) && Number(text) <= left) return Number(text)
    errors[`quantity-${line}`] = `Enter a quantity from 0 to ${left}.`
    return 0
  })
  const shipping = remainder.hasShipping && typed['shipping'] === 'true'
  const readOptional = (name: string): number => {
    const amount = readMoney(shop, typed[name]?.trim() || '0', 0)
    if (typeof amount === 'number') return amount
    errors[name] = amount
    return 0
  }
  const atMost = (max: number): string => `Enter at most ${shop.i18n.money(max, order.currency)}`
  const fee = readOptional('fee')
  const chosen = { quantities, includesShipping: shipping, amount: 0, fee }
  const goods = computeCredit(getQuote(order), remainder, chosen)
  const keptFee = goods.fee ?? 0
  if (fee !== keptFee) errors['fee'] = `${atMost(keptFee)}, the value of the selected items.`
  const extraMax = sumGross(remainder.taxes) - goods.total
  const entered = readOptional('amount')
  const extra = entered <= extraMax ? entered : 0
  if (extra !== entered) errors['amount'] = `${atMost(extraMax)}, the rest of the order.`
  const due = goods.total - getExpectedLedger(order).balance
  const refund = due < 0 ? 0 : due + extra
  const lines = goods.lines.map(({ line, quantity }) => ({ line, quantity }))
  const change: OrderChange = {
    to: refund > 0 ? 'refunded' : 'credited',
    lines,
    shipping,
    ...omitUndefined({
      amount: refund || extra || undefined,
      fee: goods.fee,
      // A refund of everything ends an open order, and then returns its units even if none was chosen.
      restock: lines.length > 0 || typed['restock'] !== 'true' ? typed['restock'] === 'true' : undefined,
    }),
  }
  return { errors, goods, extra, refund, change: lines.length > 0 || shipping || extra > 0 ? change : null }
}
