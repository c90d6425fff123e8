import { z } from 'zod'
import { query } from '#node/core/module.ts'
import { hashAddress } from '#node/shop/accounts/address-hash.ts'
import type { OrderContext } from '#node/shop/orders/orders-table.ts'
import { text } from '#util/id-schemas.ts'
import { findTermDays, onInvoiceLevel } from './credit-limit.ts'

const debtQuery = query('order-debt', {
  level: onInvoiceLevel,
  request: z.object({ emailKey: text().max(254) }),
  response: z.number(),
})

/** Says whether the shop can take orders on invoice, and what its customers owe for them. */
export class DebtService {
  readonly #context: OrderContext

  constructor(context: OrderContext) {
    this.#context = context
    const { log, shop } = context
    log.handleQuery(debtQuery, ({ emailKey }) => shop.orders.debts.sum(hashAddress(shop, emailKey)))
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
}
