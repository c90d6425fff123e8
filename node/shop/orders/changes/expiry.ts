import { getTrustedMs } from '#node/core/log/calendar.ts'
import { expireOrder, issueHeldInvoice } from '#node/shop/orders/commands.ts'
import type { OrderContext } from '#node/shop/orders/orders-table.ts'
import { hourMs } from '#util/durations.ts'
import { repeatingTask } from '#util/timing.ts'

const pollIntervalMs = 10_000
/**
 * How many orders are proposed at once. They share one commit, and are few enough not to delay shoppers'
 * orders.
 */
const batchMax = 20

/** While this node is the primary, cancels the orders that are unpaid after their deadline. */
export function expireUnpaidOrders(context: OrderContext): void {
  const { clusterTime, hold, log, shop } = context
  const expireDue = async (): Promise<void> => {
    // After a start, expire nothing until the backup storage has been checked, or an hour has passed. If this
    // host was reset to an old snapshot, the backup may contain the payment of an order that looks unpaid
    // here.
    while (log.mayRunJobs() && !hold.isCheckDue(hourMs)) {
      const due = shop.deadlines.listDue(getTrustedMs(clusterTime), batchMax)
      const expired = await Promise.all(due.map((order) => log.submit(expireOrder, { order })))
      if (!expired.includes(true)) return
    }
  }
  repeatingTask(context, pollIntervalMs, expireDue, 'failed to cancel unpaid orders; retrying')
}

/**
 * While this node is the primary, issues the invoices that were held back after a jump of the servers'
 * clocks, once the date can be trusted again.
 */
export function issueHeldInvoices(context: OrderContext): void {
  const { clusterTime, log, shop } = context
  const issueHeld = async (): Promise<void> => {
    while (log.mayRunJobs() && !clusterTime.calendar().isDoubted) {
      const held = shop.invoices.listHeld(batchMax)
      const issued = await Promise.all(held.map((order) => log.submit(issueHeldInvoice, { order })))
      if (!issued.includes(true)) return
    }
  }
  repeatingTask(context, pollIntervalMs, issueHeld, 'failed to issue held invoices; retrying')
}
