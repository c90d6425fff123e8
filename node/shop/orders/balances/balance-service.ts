import { query } from '#node/core/module.ts'
import type { OrderContext } from '#node/shop/orders/orders-table.ts'
import { balancePageReport } from './balance-page-report.ts'
import { balanceReport } from './balance-report.ts'
import {
  balancePageQuerySchema,
  balancePageSchema,
  balancesSchema,
  periodSchema,
  type BalancePage,
  type BalancePageQuery,
  type BalancePeriod,
  type Balances,
} from './balances.ts'

const balancesQuery = query('order-balances', { level: 1, request: periodSchema, response: balancesSchema })
const pageQuery = query('order-balance-page', {
  level: 1,
  request: balancePageQuerySchema,
  response: balancePageSchema,
})

/** Reads the open balances from the voters. */
export function createBalanceService({ log, reports }: OrderContext) {
  log.handleQuery(balancesQuery, (period) => reports.run(balanceReport, period))
  log.handleQuery(pageQuery, (request) => reports.run(balancePageReport, request))

  return {
    /**
     * Returns the sums of the open balances of all orders, and the orders of the period that lack an invoice.
     * @throws `no-primary`, `overloaded`
     */
    get: (period: BalancePeriod): Promise<Balances> => log.query(balancesQuery, period, { isReport: true }),

    /**
     * Returns a page of the orders that had an open balance.
     * @throws `no-primary`, `overloaded`
     */
    list: (request: BalancePageQuery): Promise<BalancePage> =>
      log.query(pageQuery, request, { isReport: true }),
  }
}
