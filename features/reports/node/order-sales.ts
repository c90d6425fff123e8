/**
 * Computes what one order adds to a report. Amounts are in minor units of the shop's currency, at the order's
 * book rate. Each line and each tax rate is rounded by itself, and the difference is in no row of a report.
 */

import { sum, sumBy } from 'es-toolkit/math'
import { toBookAmount, type BookAmount } from '#node/shop/currency/conversion.ts'
import { toBookTaxes } from '#node/shop/invoices/books.ts'
import { getQuote, listStoredCredits } from '#node/shop/orders/ledger/credits.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'
import { countOutcomes } from '#node/shop/orders/ledger/places.ts'
import type { OrderRecord, OrderLine } from '#node/shop/orders/order.ts'
import type { PlainOrder } from '#node/shop/orders/stored-order.ts'
import { allocate, parsePercent, scale, wholePercent } from '#node/shop/quotes/rounding.ts'
import { sumGross, type Totals } from '#node/shop/quotes/totals.ts'

/**
 * What a margin is computed from: the units that are `gone` from stock, their sales, and their share of what
 * was `refunded` as plain amounts.
 */
export type MarginBasis = Record<'gone' | 'netSales' | 'refunded', number>

/** The sales of an order's line. */
export type LineSales = Pick<OrderLine, 'variant' | 'title' | 'sku'> &
  Record<'netSales' | 'refunded', BookAmount> &
  Record<'units' | 'returned' | 'gone', number>

/** The sales of an order. They depend on nothing but that order, so costs are not among them. */
export type OrderSales = Record<'catalogVersion' | 'netSales' | 'grossSales', number> & {
  readonly lines: readonly LineSales[]
}

/**
 * Returns the net value of each line, by the line's own tax rate. A share of the order's tax would be wrong
 * after goodwill, which lowers that tax although no line's value changes.
 */
function listNetValues({ lines, pricesIncludeTax }: Pick<Totals, 'lines' | 'pricesIncludeTax'>): number[] {
  return lines.map(({ amount, discount, rate }) => {
    const included = pricesIncludeTax ? parsePercent(rate) : 0
    return amount - discount - scale(amount - discount, included, wholePercent + included)
  })
}

/**
 * Divides an order's credits of plain amounts among its lines, by their net `values`. What exceeds those
 * values was for the shipping, which has no margin.
 */
function divideRefunded(order: OrderRecord, values: number[]): number[] {
  const plain = listStoredCredits(order).flatMap(({ unassigned = [] }) => unassigned)
  const refunded = Math.min(
    sum(values),
    sumBy(plain, ({ net }) => net),
  )
  return refunded > 0 ? allocate(refunded, values) : []
}

function toOrderSales(
  { catalogVersion, conversion }: Omit<PlainOrder, 'quote'>,
  lines: LineSales[],
  charged: Totals['taxes'],
): OrderSales {
  const taxes = toBookTaxes(charged, conversion)
  return { catalogVersion, lines, netSales: sumBy(taxes, (tax) => tax.net), grossSales: sumGross(taxes) }
}

/** Returns the sales of a sale that still has all its units. */
export function getPlainSales(order: PlainOrder): OrderSales {
  const { lines, quote = getQuote({ lines }), conversion } = order
  const refunded = toBookAmount(0, undefined)
  const values = listNetValues(quote)
  const sales = lines.map(({ variant, title, sku, quantity: units }, index) => {
    const netSales = toBookAmount(values[index]!, conversion)
    return { variant, title, sku, units, returned: 0, gone: units, netSales, refunded }
  })
  return toOrderSales(order, sales, quote.taxes)
}

/** Returns the sales of any order. An order that is no sale has only units, which still have their costs. */
export function getOrderSales(order: OrderRecord): OrderSales {
  const current = isSale(order.status) ? getCurrent(order) : null
  const values = order.lines.map(() => 0)
  for (const [index, value] of (current ? listNetValues(current.quote) : []).entries())
    values[current!.lines[index]!.line] = value
  const shares = divideRefunded(order, values)
  const sales = countOutcomes(order).flatMap(({ sold: units, returned, gone }, line) => {
    if (units + returned + gone === 0) return []
    const { variant, title, sku } = order.lines[line]!
    return {
      variant,
      title,
      sku,
      units,
      returned,
      gone,
      netSales: toBookAmount(values[line]!, order.conversion),
      refunded: toBookAmount(shares[line] ?? 0, order.conversion),
    }
  })
  return toOrderSales(order, sales, current?.quote.taxes ?? [])
}
