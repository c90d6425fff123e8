/** Adds up the orders of a period. */

import type { Reader, Steps } from '#node/core/state/reports/report.ts'
import { mayHaveFact } from '#node/shop/orders/facts/fact-sql.ts'
import { hasFact } from '#node/shop/orders/facts/facts.ts'
import { listExchanges, listWithExchanges, type ReadOrder } from '#node/shop/orders/ledger/exchanges.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { readOrderBlock } from '#node/shop/orders/reads/order-blocks.ts'
import {
  createdAt,
  parseOrder,
  parsePlainOrder,
  periodSql,
  plainOrder,
  type PlainOrder,
} from '#node/shop/orders/stored-order.ts'
import { invalidRequest } from '#util/field-errors.ts'
import type { OrderId } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import type { CostFinder } from './cost-finder.ts'
import { addDiscountRow, listDiscountRows, type DiscountRow } from './discounts.ts'
import { getOrderSales, getPlainSales, type OrderSales } from './order-sales.ts'
import { Sales } from './sales.ts'

/**
 * The most orders in a period. Scanning more, and the period before them, could exceed a report's timeout.
 */
export const periodOrdersMax = 500_000
/** A block of orders is read in one step, and is cached until one of them changes. */
const ordersPerBlock = 250

const indexesSql = `${periodSql} ORDER BY ${createdAt} LIMIT ?`
/**
 * Selects a whole order only if its history may matter, if it may buy gift cards, or if the caller asks for
 * the orders with a discount. Parsing every order in full would double the cost. A canceled order matters only
 * if a parcel has left anyway.
 */
const ordersSql = `SELECT iif(${mayHaveFact('orders', 'adjusted', 'card-purchase')}
    OR ? AND ${mayHaveFact('orders', 'discount')}, json, ${plainOrder}) AS json
  FROM orders NOT INDEXED WHERE log_index IN (SELECT value FROM json_each(?))
    AND (status IN ('placed', 'paid', 'shipped', 'refunded')
      OR status = 'cancelled' AND ${mayHaveFact('orders', 'adjusted')})`

/** What an order adds to a report. Neither an exchange nor an order that has ended counts as an order. */
type Entry = {
  readonly sales: OrderSales
  readonly isCounted: boolean
  readonly discounts?: readonly DiscountRow[]
}

function readOrder(reader: Reader, id: OrderId): OrderRecord {
  return parseOrder(reader.oneValue<string>('SELECT json FROM orders WHERE id = ?', id)!)
}

function toEntry(reader: Reader, order: OrderRecord, hasDiscounts: boolean): Entry {
  const read: ReadOrder = (id) => readOrder(reader, id)
  const sales = getOrderSales(order)
  // An order whose items were all exchanged is `refunded`, but stands while the customer keeps the new ones.
  const isStanding = isSale(order.status) || listWithExchanges(read, order).some((one) => isSale(one.status))
  const isCounted = isStanding && order.exchangeFor === undefined
  if (!isStanding || !hasDiscounts) return { sales, isCounted }
  return { sales, isCounted, discounts: listDiscountRows(read, order, sales.netSales) }
}

function toPlainEntry(order: PlainOrder): Entry {
  return { sales: getPlainSales(order), isCounted: true }
}

/** Returns the entry of a value of `ordersSql`, or the order's id if that entry must not be cached. */
function parseEntry(reader: Reader, json: string, hasDiscounts: boolean): Entry | OrderId | null {
  if (json.startsWith('[')) return toPlainEntry(parsePlainOrder(json))
  const order = parseOrder(json)
  // The purchase of a gift card is no sale.
  if (hasFact(order, 'card-purchase')) return null
  if (!hasFact(order, 'adjusted')) {
    if (!isSale(order.status)) return null
    if (!hasDiscounts || !hasFact(order, 'discount')) return toPlainEntry(order)
  }
  // An exchange and its original order depend on each other, and the stamp may cover only one of them.
  const isLinked = order.exchangeFor !== undefined || listExchanges(order).length > 0
  return isLinked ? order.id : toEntry(reader, order, hasDiscounts)
}

/** Returns the entries of the orders with these log indexes. */
function readBlock(reader: Reader, indexes: number[], hasDiscounts: boolean): Entry[] {
  const block = readOrderBlock(reader, `sales ${hasDiscounts}`, indexes, (list) =>
    reader
      .all<{ json: string }>(ordersSql, hasDiscounts ? 1 : 0, list)
      .flatMap(({ json }) => parseEntry(reader, json, hasDiscounts) ?? []),
  )
  return block.map((one) =>
    typeof one === 'string' ? toEntry(reader, readOrder(reader, one), hasDiscounts) : one,
  )
}

/**
 * Adds up the orders that were placed between the first and the last of the `bounds`, oldest first. If
 * `discounts` is given, it gets a row for each discount of those orders.
 * @throws `invalid-request` if the period has too many orders
 */
export function* scanOrders(
  reader: Reader,
  bounds: readonly string[],
  costs?: CostFinder,
  discounts?: Map<string, DiscountRow>,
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
  const sales = new Sales(costs)
  for (const indexes of parts) {
    const before = sales.netSales
    for (let at = 0; at < indexes.length; at += ordersPerBlock) {
      for (const entry of readBlock(
        reader,
        indexes.slice(at, at + ordersPerBlock),
        discounts !== undefined,
      )) {
        sales.add(entry.sales)
        if (entry.isCounted) sales.orders += 1
        for (const row of entry.discounts ?? []) addDiscountRow(discounts!, row)
      }
      yield
    }
    sales.series.push(sales.netSales - before)
  }
  return sales
}
