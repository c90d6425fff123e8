/**
 * Computes an order's current items and totals, after all credits. The stored `lines` and `total` include
 * everything that was ever charged, because shipments and credits refer to lines by index. For example, after
 * one of three $10 mugs is returned, the stored total is still $30, and the current total is $20. Pages,
 * emails and invoices must use the current values.
 */

import { sum } from 'es-toolkit/math'
import { withMetadata } from '#crdt/lines.ts'
import type { OrderRecord, OrderLine } from '#node/shop/orders/order.ts'
import { computeRemainder, type Credit } from '#node/shop/quotes/credits.ts'
import type { Quote } from '#node/shop/quotes/quote.ts'
import { scale } from '#node/shop/quotes/rounding.ts'
import { sumByRate, withSums, type Totals } from '#node/shop/quotes/totals.ts'
import type { Metadata } from '#util/metadata.ts'
import { getQuote, listStoredCredits } from './credits.ts'
import { withPlanned } from './decide.ts'
import type { HasHistory } from './history.ts'

type Items = Pick<OrderRecord, 'lines' | 'quote' | 'total' | 'lineMetadata'>

/** A line with the units that are left of it. `line` is its index in the stored order. */
type CurrentLine = OrderLine & { readonly line: number; readonly metadata?: Metadata }

/** The items that an order has, and what they cost. `quote.lines` has the amounts of `lines`. */
export type CurrentItems = { readonly lines: CurrentLine[]; readonly quote: Quote; readonly total: number }

/**
 * Returns, for each line, the price reductions by staff on its remaining units. The discount code's share is
 * not included.
 */
function sumReductions({ lines, amountStep }: Totals, credits: readonly Credit[]): number[] {
  const left = lines.map(({ quantity, reduction = 0 }) => ({ units: quantity, reduction }))
  for (const credit of credits)
    for (const { line, quantity, amount } of credit.lines) {
      const { units, reduction } = left[line]!
      const added = quantity === 0 ? amount : 0
      left[line] = {
        units: units - quantity,
        reduction: scale(reduction, units - quantity, units, amountStep) + added,
      }
    }
  return left.map(({ reduction }) => reduction)
}

/** Returns what is left of an order's items after some credits. */
export function deductCredits(order: Items, credits: readonly Credit[]): CurrentItems {
  const charged = { ...getQuote(order), total: order.total }
  const all = order.lines.map((one, line) =>
    withMetadata({ ...one, line }, order.lineMetadata?.[line] ?? undefined),
  )
  if (credits.length === 0) return { lines: all, quote: charged, total: order.total }
  const left = computeRemainder(charged, credits)
  const reductions = sumReductions(charged, credits)
  const lines = all.flatMap((one) => {
    const quantity = left.quantities[one.line]!
    const backordered = one.backordered && Math.min(one.backordered, quantity)
    return quantity === 0 ? [] : { ...one, quantity, backordered }
  })
  const priced = lines.map(({ line, quantity, unitPrice }) => {
    const amount = quantity * unitPrice
    const discount = amount - left.values[line]!
    const { rate, promotion } = charged.lines[line]!
    // No code applies to a line with a promotion, so the rounding of credits must not leave a cent for a code.
    if (promotion !== undefined) return { quantity, amount, discount, reduction: discount, rate, promotion }
    return { quantity, amount, discount, reduction: Math.max(0, Math.min(discount, reductions[line]!)), rate }
  })
  const shares = charged.shipping.map(({ rate }, index) => ({ rate, amount: left.shipping[index]! }))
  const shipping = sumByRate(shares).filter(({ amount }) => amount !== 0)
  const used = new Map([...priced, ...shipping].map((item) => [item.rate, item]))
  const taxes = left.taxes.filter(({ rate, net, tax }) => net !== 0 || tax !== 0 || used.has(rate))
  const price = sum(left.shipping)
  const method = lines.length + price === 0 ? null : charged.shippingMethod
  const totals = withSums(charged, { lines: priced, shipping, taxes })
  const quote = { ...charged, ...totals, shippingMethod: method && { ...method, price } }
  return { lines, quote, total: quote.total }
}

/**
 * Returns an order's items after its edits, returns and other credits. For a canceled order, these are the
 * items that it had when it was canceled.
 */
export function getCurrent(order: Items & HasHistory): CurrentItems {
  return deductCredits(order, listStoredCredits(order))
}

/**
 * Returns the order with a hypothetical credit appended, to compute what the credit would leave. Never store
 * the result.
 */
export function withCredit(order: OrderRecord, credit: Credit | undefined, isReturn?: true): OrderRecord {
  return credit ? withPlanned(order, { kind: 'credited', credit, isReturn }) : order
}
