import { z } from 'zod'
import { query } from '#node/core/module.ts'
import { hashAddress } from '#node/shop/accounts/address-hash.ts'
import type { OrderContext } from '#node/shop/orders/orders-table.ts'
import { orderIdSchema, text } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { findTermDays, onInvoiceLevel } from './credit-limit.ts'

const debtQuery = query('order-debt', {
  level: onInvoiceLevel,
  request: z.object({ emailKey: text().max(254) }),
  response: z.number(),
})

const owedOrdersQuery = query('order-debt-orders', {
  level: onInvoiceLevel,
  request: z.object({ emailKey: text().max(254) }),
  response: z.array(orderIdSchema),
})
const owedOrdersMax = 100

/** Says whether the shop can take orders on invoice, and what its customers owe for them. */
export class DebtService {
  readonly #context: OrderContext

  constructor(context: OrderContext) {
    this.#context = context
    const { log, shop } = context
    log.handleQuery(debtQuery, ({ emailKey }) => shop.orders.debts.sum(hashAddress(shop, emailKey)))
    log.handleQuery(owedOrdersQuery, ({ emailKey }) =>
      shop.orders.debts.listOrders(hashAddress(shop, emailKey), owedOrdersMax),
    )
  }

  /** Returns the seller's payment term in days, or null if the shop can take no order on invoice in a currency. */
  findTermDays(currency: string): number | null {
    const { log, shop } = this.#context
    return log.supports(debtQuery) ? findTermDays(shop, currency) : null
  }

  /**
   * Returns what is due on all orders on invoice of an address, in minor units of the shop's currency.
   * @param emailKey from `toComparableEmail`
   * @throws `no-primary`
   */
  async sum(emailKey: string): Promise<number> {
    const { log } = this.#context
    return log.supports(debtQuery) ? await log.query(debtQuery, { emailKey }) : 0
  }

  /**
   * Returns the latest 100 of the orders that make up `sum`. Their contact may have another address.
   * @throws `no-primary`
   */
  async listOrders(emailKey: string): Promise<OrderId[]> {
    const { log } = this.#context
    return log.supports(owedOrdersQuery) ? await log.query(owedOrdersQuery, { emailKey }) : []
  }
}
