/** Adds up the orders of each discount code and each promotion. */

import { sumBy } from 'es-toolkit/math'
import { toBookAmount } from '#node/shop/currency/conversion.ts'
import { listEventsOf } from '#node/shop/orders/ledger/events.ts'
import { findFirst, type ReadOrder } from '#node/shop/orders/ledger/exchanges.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'

const figures = ['orders', 'discount', 'ordersWithoutAmount', 'netSales'] as const

/** The figures of a discount, for one order or for a period. */
export type DiscountRow = Record<'id' | 'title', string> & Record<(typeof figures)[number], number>

/**
 * Returns an order's promotions and its code, each with what it took off when the order was placed. For a
 * code that an edit added, that is the amount right after the edit. The amount of free shipping is undefined
 * if the order was placed below feature level 4.
 */
function listDiscounts(order: OrderRecord): { code: string; title: string; amount: number | undefined }[] {
  const versions = [
    ...listEventsOf(order, 'edited', 'repriced').map(({ previous }) => previous.quote),
    order.quote,
  ]
  // An exchange repeats the promotions of its original order, with the amounts of that order.
  const promotions = ((!order.exchangeFor && order.quote?.promotions) || []).map((one) =>
    one.type === 'free-shipping' ? { ...one, amount: versions[0]?.waivedShipping } : one,
  )
  const discountCode = order.quote?.discountCode
  if (!discountCode) return promotions
  const { code, value } = discountCode
  const { lines, waivedShipping } = versions.find((quote) => quote?.discountCode?.code === code)!
  const amount =
    value.type === 'free-shipping'
      ? waivedShipping
      : sumBy(lines, ({ discount, reduction = 0 }) => discount - reduction)
  return [...promotions, { code, title: code, amount }]
}

/** Returns a row for each discount of an order that stands, and whose net total is `netSales`. */
export function listDiscountRows(read: ReadOrder, order: OrderRecord, netSales: number): DiscountRow[] {
  const first = findFirst(read, order)
  // An exchange adds its sales to the rows of the original order, whose amounts are already counted.
  const inherited = first === order ? [] : listDiscounts(first).map((one) => ({ ...one, amount: 0 }))
  const byCode = Map.groupBy([...inherited, ...listDiscounts(order)], ({ code }) => code)
  return Array.from(byCode, ([id, same]) => ({
    id,
    title: same[0]!.title,
    orders: first === order ? 1 : 0,
    discount: sumBy(same, ({ amount = 0 }) => toBookAmount(amount, order.conversion)),
    ordersWithoutAmount: same.some(({ amount }) => amount === undefined) ? 1 : 0,
    netSales,
  }))
}

/** Adds the row of a later order to the `sums` of its discount. */
export function addDiscountRow(sums: Map<string, DiscountRow>, row: DiscountRow): void {
  const earlier = sums.get(row.id)
  const added = { ...row }
  for (const figure of figures) added[figure] += earlier?.[figure] ?? 0
  sums.set(row.id, added)
}
