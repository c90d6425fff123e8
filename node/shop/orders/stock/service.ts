import { z } from 'zod'
import { query } from '#node/core/module.ts'
import type { OrderContext } from '#node/shop/orders/orders-table.ts'
import { stocksLevel } from '#node/shop/stock/stores.ts'
import { startFillingCommitted } from './filling.ts'
import { shortOrdersReport } from './short-orders-report.ts'
import {
  shortOrderSchema,
  shortOrdersQuerySchema,
  type ShortOrder,
  type ShortOrdersQuery,
} from './short-orders.ts'

const shortOrdersQuery = query('orders-by-committed-variant', {
  level: stocksLevel,
  request: shortOrdersQuerySchema,
  response: z.array(z.array(shortOrderSchema)),
})

/** Finds the orders behind the stock's committed units. */
export class CommitmentService {
  readonly #context: OrderContext

  constructor(context: OrderContext) {
    this.#context = context
    context.log.handleQuery(shortOrdersQuery, (request) => context.reports.run(shortOrdersReport, request))
  }

  start(): void {
    startFillingCommitted(this.#context)
  }

  /**
   * Returns up to 20 of the newest open orders of each variant, in the order of the variants.
   * @throws `no-primary`, `overloaded`
   */
  listOrders(request: ShortOrdersQuery): Promise<ShortOrder[][]> {
    return this.#context.log.query(shortOrdersQuery, request, { isReport: true })
  }
}
