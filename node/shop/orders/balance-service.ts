import { query } from '../../core/module.ts'
import { balanceReport } from './balance-report.ts'
import { balancesSchema, periodSchema, type BalancePeriod, type Balances } from './balances.ts'
import type { OrderContext } from './orders-table.ts'

const balancesQuery = query('order-balances', { level: 1, request: periodSchema, response: balancesSchema })

/** Reads the open balances from the voters. */
export class BalanceService {
  readonly #context: OrderContext

  constructor(context: OrderContext) {
    this.#context = context
    context.log.handleQuery(balancesQuery, (period) => context.reports.run(balanceReport, period))
  }

  /** Returns the balances of all orders, and those of the period that lack an invoice. @throws `no-primary`, `overloaded` */
  async get(period: BalancePeriod): Promise<Balances> {
    return await this.#context.log.query(balancesQuery, period, { isReport: true })
  }
}
