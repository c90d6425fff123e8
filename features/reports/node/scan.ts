/** Adds up the orders of a period. */

import type { Reader, Steps } from '#node/core/state/reports/report.ts'
import { getQuote, listStoredCredits } from '#node/shop/orders/ledger/credits.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'
import { countSentBack } from '#node/shop/orders/ledger/units.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { parsePercent, scale, wholePercent } from '#node/shop/quotes/rounding.ts'
import { sumGross, type Totals } from '#node/shop/quotes/totals.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { sumBy } from '#util/lists.ts'
import { withValues } from '#util/message.ts'

/** The most orders in a period. Scanning more, and the period before them, could exceed a report's timeout. */
export const periodOrdersMax = 500_000
const ordersPerStep = 1_000

const indexesSql = `SELECT log_index FROM orders INDEXED BY orders_by_created
  WHERE json_extract(json, '$.createdAt') >= ? AND json_extract(json, '$.createdAt') < ?
  ORDER BY json_extract(json, '$.createdAt') LIMIT ?`
/**
 * Selects a whole order only if it is refunded or has a credit, or if the caller asks for the orders that may
 * have a discount. The other orders yield a list of the `Parts`, because parsing every order in full would
 * double the cost.
 */
const ordersSql = `SELECT iif(status = 'refunded' OR instr(json, '"credit":')
      OR ? AND (instr(json, '"discountCode":{') OR instr(json, '"promotions":')
        OR instr(json, '"exchangeFor":')), json,
    json_extract(json, '$.lines', '$.quote.lines', '$.quote.taxes', '$.quote.pricesIncludeTax')) AS json
  FROM orders NOT INDEXED WHERE log_index IN (SELECT value FROM json_each(?))
    AND status IN ('placed', 'paid', 'shipped', 'refunded')`

type Lines = OrderRecord['lines']
/** An order's lines and their prices. The prices are null if the order stores no quote. */
type Parts = [Lines, Totals['lines'] | null, Totals['taxes'], boolean]

/** The sales of a variant. `title` and `sku` are those of its last order. */
export type VariantSales = Pick<Lines[number], 'title' | 'sku'> &
  Record<'units' | 'returned' | 'netSales', number>

/** The sums of a period's orders. Amounts are in minor units. */
export class Sales {
  orders = 0
  netSales = 0
  grossSales = 0
  /** The net sales between each two bounds of the period. */
  readonly series: number[] = []
  readonly variants = new Map<string, VariantSales>()

  #getVariant({ variant, title, sku }: Lines[number]): VariantSales {
    const sales = this.variants.getOrInsert(variant, { title, sku, units: 0, returned: 0, netSales: 0 })
    sales.title = title
    sales.sku = sku
    return sales
  }

  /** Adds an order's current items, and returns its net total. */
  addItems(lines: Lines, quote: Pick<Totals, 'lines' | 'taxes' | 'pricesIncludeTax'>): number {
    for (const [index, line] of lines.entries()) {
      const { amount, discount, rate } = quote.lines[index]!
      // Compute each line's own tax. A share of the order's tax would be wrong after goodwill, which lowers
      // that tax although no line's value changes.
      const included = quote.pricesIncludeTax ? parsePercent(rate) : 0
      const sales = this.#getVariant(line)
      sales.units += line.quantity
      sales.netSales += amount - discount - scale(amount - discount, included, wholePercent + included)
    }
    const netSales = sumBy(quote.taxes, ({ net }) => net)
    this.orders += 1
    this.netSales += netSales
    this.grossSales += sumGross(quote.taxes)
    return netSales
  }

  /** Adds an order that may have credits, and returns its net total. A refunded order adds only returns. */
  addOrder(order: OrderRecord): number {
    // Counting returns replays the order's history, so skip that for an order that can have none.
    const returned =
      order.status === 'refunded' || listStoredCredits(order).length > 0 ? countSentBack(order) : []
    for (const [line, units] of returned.entries())
      if (units > 0) this.#getVariant(order.lines[line]!).returned += units
    if (!isSale(order.status)) return 0
    const { lines, quote } = getCurrent(order)
    return this.addItems(lines, quote)
  }
}

/**
 * Adds up the orders that were placed between the first and the last of the `bounds`, oldest first. If
 * `onOrder` is given, it gets at least each exchange and each order with a discount, with the order's net
 * total.
 * @throws `invalid-request` if the period has too many orders
 */
export function* scanOrders(
  reader: Reader,
  bounds: readonly string[],
  onOrder?: (order: OrderRecord, netSales: number) => void,
): Steps<Sales> {
  // List all orders first, which reads only an index. A period that is too long is then refused at once.
  const parts: number[][] = []
  let left = periodOrdersMax
  for (const [index, to] of bounds.slice(1).entries()) {
    const indexes = reader.numbers(indexesSql, bounds[index]!, to, left + 1)
    parts.push(indexes)
    left -= indexes.length
    if (left < 0)
      throw invalidRequest(
        withValues('a report covers at most {count} orders; choose a shorter period', {
          count: periodOrdersMax,
        }),
      )
    yield
  }
  const sales = new Sales()
  for (const indexes of parts) {
    const before = sales.netSales
    for (let at = 0; at < indexes.length; at += ordersPerStep) {
      const step = JSON.stringify(indexes.slice(at, at + ordersPerStep))
      for (const { json } of reader.all<{ json: string }>(ordersSql, onOrder ? 1 : 0, step)) {
        const order = JSON.parse(json) as OrderRecord | Parts
        if (Array.isArray(order)) {
          const [lines, priced, taxes, pricesIncludeTax] = order
          sales.addItems(lines, priced ? { lines: priced, taxes, pricesIncludeTax } : getQuote({ lines }))
        } else {
          const netSales = sales.addOrder(order)
          onOrder?.(order, netSales)
        }
      }
      yield
    }
    sales.series.push(sales.netSales - before)
  }
  return sales
}
