/** Adds up the orders of each discount code and each promotion. */

import type { Reader } from '#node/core/state/reports/report.ts'
import { listEventsOf } from '#node/shop/orders/ledger/events.ts'
import { findFirst, listWithExchanges, type ReadOrder } from '#node/shop/orders/ledger/exchanges.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { sumBy } from '#util/lists.ts'

type DiscountRow = Record<'id' | 'title', string> & Record<'orders' | 'discount' | 'netSales', number>

/**
 * Returns an order's promotions and its code, each with what it took off when the order was placed. For a
 * code that an edit added, that is the amount right after the edit.
 */
function listDiscounts(order: OrderRecord): { code: string; title: string; amount: number }[] {
  // An exchange repeats the promotions of its original order, with the amounts of that order.
  const promotions = (!order.exchangeFor && order.quote?.promotions) || []
  const discountCode = order.quote?.discountCode
  if (!discountCode) return promotions
  const { code } = discountCode
  const earlier = listEventsOf(order, 'edited', 'repriced').map(({ previous }) => previous.quote)
  const { lines } = earlier.find((quote) => quote?.discountCode?.code === code) ?? order.quote!
  const amount = sumBy(lines, ({ discount, reduction = 0 }) => discount - reduction)
  return [...promotions, { code, title: code, amount }]
}

/** The rows of a report by discount. */
export class DiscountSales {
  readonly rows = new Map<string, DiscountRow>()
  readonly #read: ReadOrder

  constructor(reader: Reader) {
    const sql = 'SELECT json FROM orders WHERE id = ?'
    this.#read = (id) => JSON.parse(reader.one<{ json: string }>(sql, id)!.json) as OrderRecord
  }

  /** Adds an order, whose net total is `netSales`, to the row of each of its discounts. */
  readonly add = (order: OrderRecord, netSales: number): void => {
    // An order whose items were all exchanged has the status `refunded`. It still counts as a use of its
    // discounts while the customer keeps the replacements.
    if (!listWithExchanges(this.#read, order).some(({ status }) => isSale(status))) return
    const first = findFirst(this.#read, order)
    // An exchange adds its sales to the rows of the original order, whose amounts are already counted.
    const inherited = first === order ? [] : listDiscounts(first).map((one) => ({ ...one, amount: 0 }))
    for (const [id, same] of Map.groupBy([...inherited, ...listDiscounts(order)], ({ code }) => code)) {
      const row = this.rows.getOrInsert(id, { id, title: id, orders: 0, discount: 0, netSales: 0 })
      row.title = same[0]!.title
      row.orders += first === order ? 1 : 0
      row.discount += sumBy(same, ({ amount }) => amount)
      row.netSales += netSales
    }
  }
}
