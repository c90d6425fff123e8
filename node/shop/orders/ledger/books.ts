/** Converts an order's amounts to the shop's currency, at the book rate of its placement. */

import { toBookAmount } from '#node/shop/currency/conversion.ts'
import { toBookTaxes } from '#node/shop/invoices/books.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { sumGross } from '#node/shop/quotes/totals.ts'
import { getRemainder } from './credits.ts'

/**
 * Converts an amount of an order, for a sum over several orders. If the amount is all that the order costs
 * after its credits, each tax rate's net amount and tax are rounded by themselves, as in a sales report.
 */
export function bookOrderAmount(order: OrderRecord, amount: number): number {
  const { conversion } = order
  if (conversion === undefined || amount === 0) return amount
  const { taxes } = getRemainder(order)
  return amount === sumGross(taxes)
    ? sumGross(toBookTaxes(taxes, conversion))
    : toBookAmount(amount, conversion)
}
