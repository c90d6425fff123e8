import { z } from 'zod'
import { defineModule, query } from '#node/core/module.ts'
import { ordersModule } from '#node/shop/orders/module.ts'
import { bestSellersReport } from './best-sellers.ts'
import {
  earlierCostQuerySchema,
  earlierCostSchema,
  type EarlierCost,
  type EarlierCostQuery,
} from './earlier-cost.ts'
import { correctEarlierCosts, EarlierCostTable } from './earlier-costs.ts'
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
const earlierCostsQuery = query('earlier-costs', {
  level: 4,
  request: earlierCostQuerySchema,
  response: z.object({ items: z.array(earlierCostSchema), hasMore: z.boolean() }),
})

/** Sales reports. The module has no table of sales, so a report can't disagree with the orders. */
export const reportsModule = defineModule({
  name: 'reports',
  needs: [ordersModule],
  tables: { earlier_costs: 'voters' },
  migrations: {
    shop: [
      {
        level: 4,
        additive: `CREATE TABLE earlier_costs (
          id INTEGER PRIMARY KEY, variant TEXT NOT NULL, until_version INTEGER NOT NULL, until TEXT NOT NULL,
          cost INTEGER NOT NULL
        );
        CREATE INDEX earlier_costs_by_variant ON earlier_costs (variant, until_version);`,
      },
    ],
  },
  rows: (database, rows) => ({ earlierCosts: new EarlierCostTable(database, rows) }),
  commands: [correctEarlierCosts],
  create: ({ log, reports, stores }) => {
    log.handleQuery(earlierCostsQuery, (request) => stores.shop.earlierCosts.page(request))
    log.handleQuery(salesQuery, (request) => reports.run(salesReport, request))
    log.handleQuery(bestSellersQuery, (request) => reports.run(bestSellersReport, request))
    return {
      /**
       * Returns a page of earlier costs, newest first.
       * @throws `no-primary`
       */
      listEarlierCosts: (request: EarlierCostQuery) => log.query(earlierCostsQuery, request),
      /**
       * Corrects earlier costs, which changes the margin of their orders.
       * @throws `not-found`, `no-primary`, `outcome-unknown`
       */
      correctEarlierCosts: (items: Pick<EarlierCost, 'id' | 'cost'>[]) =>
        log.submit(correctEarlierCosts, { items }),
      /**
       * Returns a page of a sales report from a voter.
       * @throws `invalid-request` for too many orders, `no-primary`, `overloaded`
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
