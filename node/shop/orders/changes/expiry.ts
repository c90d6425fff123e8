import { getTrustedMs } from '#node/core/log/calendar.ts'
import { expireOrder, issueHeldInvoice } from '#node/shop/orders/commands.ts'
import type { OrderContext } from '#node/shop/orders/orders-table.ts'
import type { RecordService } from '#node/shop/records/records.ts'
import type { ApiKey } from '#node/shop/staff/api-key.ts'
import type { ApiKeys } from '#node/shop/staff/api-keys.ts'
import type { People } from '#node/shop/staff/people.ts'
import { hourMs } from '#util/durations.ts'
import type { OrderId } from '#util/ids.ts'
import { repeatingTask } from '#util/timing.ts'

const pollIntervalMs = 10_000
/**
 * How many orders are proposed at once. They share one commit, and are few enough not to delay shoppers'
 * orders.
 */
const batchMax = 20

/** How long an integration has to record the payments that it could not record while its API key was refused. */
const keyGraceMs = hourMs

type StaffServices = {
  readonly records: RecordService
  readonly people: People
  readonly apiKeys: ApiKeys
}

/** Submits a command for each order of the next batch. Returns whether the job should go on at once. */
function submitDue(
  { failedItems, log }: OrderContext,
  command: typeof expireOrder | typeof issueHeldInvoice,
  listDue: (skipped: string[]) => OrderId[],
): Promise<boolean> {
  return failedItems.runDue(command.kind, listDue, async (orders) => {
    const results = await Promise.all(orders.map((order) => log.submit(command, { order })))
    return results.includes(true)
  })
}

/** While this node is the primary, cancels the orders that are unpaid after their deadline. */
export function expireUnpaidOrders(context: OrderContext, { records, people, apiKeys }: StaffServices): void {
  const { clock, clusterTime, hold, log, primaryTracker, shop } = context
  /** The last monotonic time at which the shop may have refused one of its API keys. */
  let keyRefusedAtMs = -Infinity

  function recordRefusal(keys: readonly ApiKey[]): void {
    if (keys.some((key) => !apiKeys.isExpired(key))) keyRefusedAtMs = clock.monotonicMs()
  }

  async function run(): Promise<void> {
    // Expire nothing while an API key is refused, and for an hour afterward. The key may belong to an
    // integration that records payments, so an order that looks unpaid may have been paid. Every node tracks
    // the refusals, because any voter can become the primary. All keys are refused during a hold or another
    // long time without a primary.
    const isOutage = primaryTracker.primary() === null && !records.isCurrent()
    recordRefusal(isOutage ? apiKeys.list() : people.listSuspendedKeys())
    if (clock.monotonicMs() - keyRefusedAtMs < keyGraceMs) return
    // After a start, expire nothing until the backup storage has been checked, or an hour has passed. If this
    // host was reset to an old snapshot, the backup may contain the payment of an order that looks unpaid
    // here.
    while (log.mayRunJobs() && !hold.isCheckDue(hourMs)) {
      const listDue = (skipped: string[]) =>
        shop.deadlines.listDue(getTrustedMs(clusterTime), batchMax, skipped)
      if (!(await submitDue(context, expireOrder, listDue))) return
    }
  }

  // Count the time before this start as a refusal. This node can't know whether the shop was down or on
  // hold then.
  recordRefusal(apiKeys.list())
  repeatingTask(context, pollIntervalMs, run, 'failed to cancel unpaid orders; retrying')
}

/**
 * While this node is the primary, issues the invoices that were held back after a jump of the servers'
 * clocks, once the date can be trusted again.
 */
export function issueHeldInvoices(context: OrderContext): void {
  const { clusterTime, log, shop } = context
  const issueHeld = async (): Promise<void> => {
    while (log.mayRunJobs() && !clusterTime.calendar().isDoubted) {
      const listHeld = (skipped: string[]) => shop.invoices.listHeld(batchMax, skipped)
      if (!(await submitDue(context, issueHeldInvoice, listHeld))) return
    }
  }
  repeatingTask(context, pollIntervalMs, issueHeld, 'failed to issue held invoices; retrying')
}
