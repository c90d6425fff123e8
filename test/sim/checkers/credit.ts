import { sumBy } from 'es-toolkit/math'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import type { SimIncarnation } from '#test/sim/machines/host.ts'
import type { UserId } from '#util/ids.ts'
import { allOrders } from './convergence.ts'

/**
 * Returns a sentence for each violation of a member's credit limit (P33). It adds up the orders themselves, and
 * reads neither their balances nor the table of debts.
 */
export function* checkCredit(incarnation: SimIncarnation, user: UserId, limit: number): Generator<string> {
  const orders = [...allOrders(incarnation).values()].filter(
    (order) => order.user === user && order.number !== null,
  )
  const owed = sumBy(orders, (order) => {
    const paid = sumBy(publishHistory(order), ({ status, amount = 0 }) => (status === 'paid' ? amount : 0))
    return order.status === 'cancelled' ? 0 : Math.max(0, order.total - paid)
  })
  if (owed > limit) yield `a member owes ${owed}, with a limit of ${limit}`
  for (const { number, isOnInvoice, payBy } of orders)
    if (!isOnInvoice || payBy !== undefined)
      yield `${number} was ordered on invoice, and waits for its payment`
}
