import type { Report } from '#node/core/state/reports/report.ts'
import { parseOrder } from '#node/shop/orders/stored-order.ts'
import { sumUnits } from '#node/shop/stock/units.ts'
import { newestOpenSql } from './open-orders.ts'
import { listCommitted } from './order-units.ts'
import { shortOrdersMax, type ShortOrder, type ShortOrdersQuery } from './short-orders.ts'

/** How many orders one step parses (about 20 ms). */
const ordersPerStep = 500

/** Lists the newest open orders of each variant. A report that is overdue returns those that it has found. */
export const shortOrdersReport: Report<ShortOrdersQuery, ShortOrder[][]> = {
  url: import.meta.url,
  *read(reader, { store, variants }) {
    const searches = variants.map(({ variant, committed }) => ({
      variant,
      committed,
      orders: [] as ShortOrder[],
    }))
    const open = new Map(searches.map((search) => [search.variant, search]))
    for (let before = Number.MAX_SAFE_INTEGER; open.size > 0;) {
      const indexes = reader.numbers(newestOpenSql, before, before, ordersPerStep)
      for (const index of indexes) {
        const order = parseOrder(reader.oneValue('SELECT json FROM orders WHERE log_index = ?', index)!)
        for (const { variant, store: own, units } of sumUnits(listCommitted(order))) {
          const search = own === store ? open.get(variant) : undefined
          if (search === undefined) continue
          search.orders.push({ id: order.id, number: order.number!, units })
          search.committed -= units
          if (search.committed <= 0 || search.orders.length === shortOrdersMax) open.delete(variant)
        }
      }
      if (indexes.length < ordersPerStep || (yield)) break
      before = indexes.at(-1)!
    }
    return searches.map(({ orders }) => orders)
  },
}
