import { collectEffects } from '#node/core/module.ts'
import { orderChanged } from '#node/shop/orders/placing/insert.ts'
import { orderReleased } from '#node/shop/orders/review/apply-review.ts'
import { hourMs, minuteMs } from '#util/durations.ts'
import { isSoukError } from '#util/errors.ts'
import type { OrderId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'
import { every } from '#util/timing.ts'
import type { GatewayClient } from './client.ts'
import { isActive, isCurrent, listUnsettled } from './payment.ts'
import type { PaymentContext } from './payments-table.ts'
import type { Reconciler } from './reconciler.ts'

const tickMs = 1_000
/**
 * The maximum number of orders that are checked at once, and of checks that one tick starts. That stays well
 * below providers' rate limits.
 */
const ordersMax = 5
/** The open orders that one tick looks at. */
const pageSize = 200
/** The maximum number of orders in each of `#checks` and `#changed`. */
const rememberedMax = 20_000
/**
 * The bounds of the polling interval. `listedMax` applies to an order whose outcome will be in the provider's
 * events. Stripe allows 500 reads for each payment, and none for an abandoned session. A direct debit that is
 * pending for a week takes about 120, and a session that stays open for a day about 90.
 */
const intervalMs = { min: 5_000, max: 5 * minuteMs, listedMax: 6 * hourMs }
/**
 * The polling interval, as a fraction of the time since the last change. For example, an order that changed
 * ten minutes ago is checked again after one minute.
 */
const intervalShare = 0.1

/** Returns how long to wait before asking again about something that last changed `ageMs` ago. */
export function computeWaitMs(ageMs: number, minMs = intervalMs.min, maxMs = intervalMs.max): number {
  return Math.min(Math.max(ageMs * intervalShare, minMs), maxMs)
}

/** The primary's reader of a provider's events. */
export type EventFeed = {
  /** Returns whether the outcome of a session or of a pending refund would arrive as an event. */
  readonly reportsOutcomes: () => boolean
}

/**
 * While this node is the primary, makes requested refunds, and asks a provider about open sessions and
 * refunds. Each gateway has a poller with limits of its own, so a slow one delays no other.
 */
export class Poller {
  readonly #context: PaymentContext
  readonly #client: GatewayClient
  readonly #reconciler: Reconciler
  readonly #events: EventFeed
  /** The last check of each order, and whether the order then only waited for the provider. */
  readonly #checks = new LruMap<OrderId, { atMs: number; isWaiting: boolean }>(rememberedMax)
  /**
   * Open orders that have just changed. They are checked at once, without waiting for their polling interval.
   */
  readonly #changed = new Set<OrderId>()
  readonly #running = new Set<OrderId>()
  #after = ''
  #startsLeft = ordersMax

  constructor(context: PaymentContext, reconciler: Reconciler, events: EventFeed) {
    this.#events = events
    this.#context = context
    this.#client = reconciler.client
    this.#reconciler = reconciler
  }

  start(): void {
    const { clock, log, raftDriver, shop } = this.#context
    raftDriver.applied.on((batch) => {
      if (log.primaryTerm() === null) return
      for (const { id } of [...collectEffects(batch, orderChanged), ...collectEffects(batch, orderReleased)])
        if (this.#changed.size < rememberedMax && shop.payments.isOpen(this.#client.id, id))
          this.#changed.add(id)
      if (this.#changed.size > 0) clock.defer(() => this.#startChanged())
    })
    every(clock, tickMs, () => this.#tick())
  }

  #canStart(): boolean {
    return this.#startsLeft > 0 && this.#running.size < ordersMax && this.#client.mayPoll()
  }

  #startChanged(): void {
    for (const order of this.#changed) {
      if (!this.#canStart()) return
      if (!this.#running.has(order)) void this.#check(order)
    }
  }

  #tick(): void {
    if (this.#context.log.primaryTerm() === null) return this.#changed.clear()
    const { clock, clusterTime, shop } = this.#context
    this.#startsLeft = ordersMax
    this.#startChanged()
    const page = shop.payments.listOpen(this.#client.id, this.#after, pageSize)
    for (const { order, changedMs } of page) {
      if (!this.#canStart()) return
      this.#after = order
      const { atMs = -Infinity, isWaiting = false } = this.#checks.peek(order) ?? {}
      const isListed = isWaiting && this.#events.reportsOutcomes() && !this.#mustEndSession(order)
      const maxMs = isListed ? intervalMs.listedMax : intervalMs.max
      const waitMs = computeWaitMs(clusterTime.nowMs() - changedMs, intervalMs.min, maxMs)
      if (clock.monotonicMs() - atMs >= waitMs && !this.#running.has(order)) void this.#check(order)
    }
    if (page.length < pageSize) this.#after = ''
  }

  /** Returns whether an order has an open session after its deadline, which keeps the order from expiring. */
  #mustEndSession(order: OrderId): boolean {
    const { shop, clusterTime } = this.#context
    return (
      shop.deadlines.hasPassed(order, clusterTime.calendarMs()) &&
      shop.payments.get(order).sessions.some(({ status }) => status === 'open')
    )
  }

  /** Returns whether an order only waits for the outcomes of its sessions, and of refunds that were sent. */
  #isWaiting(order: OrderId): boolean {
    const record = this.#context.shop.payments.get(order)
    return (
      record.sessions.filter(isActive).every(isCurrent) &&
      listUnsettled(record).every(({ hasListedRefunds }) => hasListedRefunds) &&
      record.refunds.every(({ status }) => status !== 'requested')
    )
  }

  async #check(order: OrderId): Promise<void> {
    const { clock, logger } = this.#context
    this.#startsLeft -= 1
    this.#changed.delete(order)
    this.#running.add(order)
    let isWaiting = false
    try {
      await this.#reconciler.reconcile(order)
      isWaiting = this.#isWaiting(order)
    } catch (error) {
      // Log an expected failure only at debug level, because `GatewayClient` has already reported it. The
      // order stays open, so it is tried again later.
      const level = isSoukError(error) || clock.isStopped ? 'debug' : 'error'
      logger[level](
        { order, reason: String(error) },
        'failed to reconcile an order with its provider; retrying',
      )
    } finally {
      this.#running.delete(order)
      this.#checks.set(order, { atMs: clock.monotonicMs(), isWaiting })
    }
  }
}
