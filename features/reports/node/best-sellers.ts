import type { Report } from '#node/core/state/reports/report.ts'
import { descending } from '#util/comparators.ts'
import type { Row, SalesRequest } from './report.ts'
import { scanOrders } from './scan.ts'

/**
 * Returns the first rows of the report by variant, without margins and stock. It does not read the catalog, so
 * the dashboard costs the same in a shop with any number of products.
 */
export const bestSellersReport: Report<Pick<SalesRequest, 'bounds' | 'limit'>, Row[]> = {
  url: import.meta.url,
  *read(reader, { bounds, limit }) {
    const { variants } = yield* scanOrders(reader, bounds)
    const sold = [...variants].filter(([, { units }]) => units > 0)
    sold.sort(descending(([, { netSales }]) => netSales))
    return sold.slice(0, limit).map(([id, { current: _current, ...sales }]) => ({ id, ...sales }))
  },
}
