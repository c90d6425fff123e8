import { clamp } from 'es-toolkit/math'
import { isOpenStatus } from '#node/shop/orders/ledger/ledger.ts'
import { dayMs, hourMs, minuteMs } from '#util/durations.ts'
import { isSoukError } from '#util/errors.ts'
import type { OrderId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'
import { repeatingTask } from '#util/timing.ts'
import { endCatchUp } from './commands.ts'
import { findSession, isUnresolved, listedMax } from './payment.ts'
import type { ListedPayment, PaymentContext } from './payments-table.ts'
import { getFailure } from './port.ts'
import type { Reconciler } from './reconciler.ts'

const stepMs = 5_000
/** The scan pauses after about this many requests, so its cost does not depend on the number of payments. */
const batch = { size: 20, pauseMs: hourMs }
/**
 * The number of requests to the provider that checking one payment takes: for its refunds only, and for its
 * refunds and disputes.
 */
const costs = { refunds: 1, all: 4 }
const catchUpRetryMs = 5 * minuteMs
/** The scan covers payments up to this age, which is as long as a shopper can dispute a payment. */
const paymentAgeMsMax = 180 * dayMs
const openOrdersMax = 20_000
const newestPayment: ListedPayment = { id: '', createdMs: Number.MAX_SAFE_INTEGER }

/**
 * While this node is the primary, polls a provider for changes that its event lists may miss: those of
 * unresolved disputes, and refunds of completed payments. Each step checks one dispute and one payment.
 */
export function startScanner(context: PaymentContext, reconciler: Reconciler): void {
  const { clusterTime, failedItems, log, shop } = context
  /** When the disputes of each order were last checked, in cluster time. */
  const lastChecksMs = new LruMap<OrderId, number>(2 * listedMax)
  let scan = { last: newestPayment, count: 0, dueMs: 0, hasFailed: false }
  const { client } = reconciler

  function isActive(): boolean {
    return client.mayPoll() && log.mayRunJobs()
  }

  async function attempt(work: Promise<unknown>): Promise<void> {
    try {
      await work
    } catch (error) {
      // Ignore an expected failure. `GatewayClient` has reported it, and the next round tries again.
      if (!isSoukError(error)) failedItems.report(`${client.id}: payments`, error)
      if (getFailure(error) !== 'missing') scan.hasFailed = true
    }
  }

  /**
   * Checks the next order whose unresolved dispute is due for a check. The interval doubles after each check
   * without a change, up to a day, because a dispute can stay open for months.
   */
  async function checkDispute(): Promise<void> {
    if (!isActive()) return
    const nowMs = clusterTime.nowMs()
    for (const { order, changedMs } of shop.payments.listDisputed(listedMax)) {
      const checkedMs = Math.max(lastChecksMs.peek(order) ?? 0, changedMs)
      if (nowMs - checkedMs < clamp(checkedMs - changedMs, stepMs, dayMs)) continue
      lastChecksMs.set(order, nowMs)
      const record = shop.payments.get(order)
      const payments = record.disputes
        .filter((one) => isUnresolved(one) && findSession(record, one.payment)?.gateway === client.id)
        .map(({ payment }) => payment)
      for (const payment of new Set(payments)) await attempt(reconciler.handle({ kind: 'payment', payment }))
      if (payments.length > 0) return
    }
  }

  /** Asks about the next recent payment, newest first. */
  async function scanPayment(): Promise<void> {
    if (!isActive()) return
    const { id, gateway } = client
    const nowMs = clusterTime.nowMs()
    if (gateway.traits.listsAllChanges || nowMs < scan.dueMs) return
    // After a restore, the shop must catch up on the changes at the provider that the restore lost. It
    // normally reads the provider's event list for that. If the gateway has none, the catch-up ends once this
    // scan has checked all known recent payments and open orders.
    const isCatchingUp = !gateway.traits.listsNotices && shop.payments.catchUpIndex(id) !== null
    const payment = shop.payments.findPaymentBefore(id, scan.last)
    if (payment !== null && nowMs - payment.createdMs < paymentAgeMsMax) {
      scan.last = payment
      // Check the disputes too if the order has not shipped yet, or if the gateway has no list of changes. A
      // provider may list a dispute late, and a disputed order must be put on hold before it ships.
      const { status } = shop.orders.getHead(shop.payments.findOrder(id, payment.id)!)!
      const needsAll = isOpenStatus(status) || !gateway.traits.listsChanges
      scan.count += needsAll ? costs.all : costs.refunds
      if (scan.count >= batch.size && !isCatchingUp) {
        scan.count -= batch.size
        scan.dueMs = nowMs + batch.pauseMs
      }
      const notice = { kind: 'payment', payment: payment.id } as const
      return await attempt(needsAll ? reconciler.handle(notice) : reconciler.checkRefunds(payment.id))
    }
    if (isCatchingUp) {
      for (const { order } of shop.payments.listOpen(id, '', openOrdersMax))
        if (!scan.hasFailed) await attempt(reconciler.reconcile(order))
      if (!scan.hasFailed) await attempt(log.submit(endCatchUp, { gateway: id }))
    }
    const pauseMs = isCatchingUp && scan.hasFailed ? catchUpRetryMs : batch.pauseMs
    scan = { last: newestPayment, count: 0, dueMs: nowMs + pauseMs, hasFailed: false }
  }

  repeatingTask(context, stepMs, checkDispute, 'failed to check a dispute')
  repeatingTask(context, stepMs, scanPayment, 'failed to check recent payments')
}
