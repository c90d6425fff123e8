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
import { movementReport } from './movement-report.ts'
import { movementSumReport } from './movement-sum-report.ts'
import {
  movementPageQuerySchema,
  movementPageSchema,
  movementSumPageSchema,
  type MovementPage,
  type MovementPageQuery,
  type MovementSumPage,
} from './movements.ts'

const balancesQuery = query('order-balances', { level: 1, request: periodSchema, response: balancesSchema })
const pageQuery = query('order-balance-page', {
  level: 1,
  request: balancePageQuerySchema,
  response: balancePageSchema,
})

const movementsQuery = query('order-movements', {
  level: 5,
  request: movementPageQuerySchema,
  response: movementPageSchema,
})
const sumsQuery = query('order-movement-sums', {
  level: 5,
  request: movementPageQuerySchema,
  response: movementSumPageSchema,
})

/** Reads the open balances, and the money that has moved, from the voters. */
export function createBalanceService({ log, reports }: OrderContext) {
  log.handleQuery(balancesQuery, (period) => reports.run(balanceReport, period))
  log.handleQuery(pageQuery, (request) => reports.run(balancePageReport, request))
  log.handleQuery(movementsQuery, (request) => reports.run(movementReport, request))
  log.handleQuery(sumsQuery, (request) => reports.run(movementSumReport, request))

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

    /** Returns whether the cluster has the feature level of `listMovements`. */
    canListMovements: (): boolean => log.supports(movementsQuery),

    /**
     * Returns a page of the payments, refunds and chargebacks of a period.
     * @throws `no-primary`, `overloaded`, and `conflict` until an upgrade is finalized
     */
    listMovements: (request: MovementPageQuery): Promise<MovementPage> =>
      log.query(movementsQuery, request, { isReport: true }),

    /**
     * Returns the sums of the payments, refunds and chargebacks of a period.
     * @throws As `listMovements` does.
     */
    sumMovements: (request: MovementPageQuery): Promise<MovementSumPage> =>
      log.query(sumsQuery, request, { isReport: true }),
  }
}
