import { defineModule, query } from '#node/core/module.ts'
import { ordersModule } from '#node/shop/orders/module.ts'
import { bestSellersReport } from './best-sellers.ts'
import { requestSchema, resultSchema, type SalesRequest } from './report.ts'
import { salesReport } from './sales-report.ts'

/** How long the dashboard tries to reach a voter, before it leaves out the best sellers. */
const bestSellersTimeoutMs = 2_000

const salesQuery = query('sales-report', { level: 3, request: requestSchema, response: resultSchema })
const bestSellersQuery = query('best-sellers', {
  level: 3,
  request: requestSchema.pick({ bounds: true, limit: true }),
  response: resultSchema.shape.items,
})

/** Sales reports. The module has no tables, so a report can't disagree with the orders. */
export const reportsModule = defineModule({
  name: 'reports',
  needs: [ordersModule],
  create: ({ log, reports }) => {
    log.handleQuery(salesQuery, (request) => reports.run(salesReport, request))
    log.handleQuery(bestSellersQuery, (request) => reports.run(bestSellersReport, request))
    return {
      /**
       * Returns a page of a sales report from a voter.
       * @throws `invalid-request` for too many orders, `no-primary`, `overloaded`, `conflict` below level 3
       */
      readSales: (request: SalesRequest) => log.query(salesQuery, request, { isReport: true }),
      /** Returns the variants with the highest net sales, by a stale read. It throws what `readSales` throws. */
      listBestSellers: (bounds: string[], limit: number) =>
        log.query(
          bestSellersQuery,
          { bounds, limit },
          { isReport: true, isLinearizable: false, timeoutMs: bestSellersTimeoutMs },
        ),
    }
  },
})
