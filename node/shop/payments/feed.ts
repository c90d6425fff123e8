/**
 * Polls a provider's lists of events and of changes, so that the shop works without webhooks. Each item is a
 * **notice**, which only says which session or payment to ask the provider about.
 */

import { dayMs, minuteMs } from '#util/durations.ts'
import { isSoukError, rethrowUnexpected } from '#util/errors.ts'
import { orderIdSchema } from '#util/id-schemas.ts'
import { LruMap } from '#util/lru.ts'
import { repeatingTask } from '#util/timing.ts'
import type { GatewayClient } from './client.ts'
import { endCatchUp } from './commands.ts'
import type { GuardedGateway, Notice } from './guard.ts'
import { isActive, listedMax, type UnmatchedPayment } from './payment.ts'
import type { PaymentContext } from './payments-table.ts'
import { computeWaitMs, type EventFeed } from './poller.ts'
import { getFailure } from './port.ts'
import { isNews, type Reconciler } from './reconciler.ts'

const tickMs = 1_000
/** The maximum number of list items (notices) that the provider is asked about in one tick. */
const noticesMax = 5
const intervalMinMs = minuteMs
/**
 * A list that has all changes is read only this often after a day without news, unless an order is open.
 * Stripe allows an account without sales 10,000 reads a month, and each idle shop on that account takes
 * 2,160.
 */
const idleIntervalMs = 20 * minuteMs
const retryMinMs = 10_000
/**
 * Each pass through a list starts this long before the newest item that it has seen, because a provider may
 * add items late. PayPal usually lists a dispute after four minutes, and sometimes much later.
 */
const overlapsMs = { events: 5 * minuteMs, changes: 3 * dayMs }
/**
 * A provider may list an event before its API shows the change. So an event with a version or a status is
 * handled a second time after this delay.
 */
const secondLookMs = 4 * minuteMs
const rememberedMax = 20_000

type List = keyof typeof overlapsMs

/** A pass through a list. `queue` is the rest of the current page. After a failure, the pass is repeated. */
type Pass = { cursor: string | null; newestMs: number; queue: Notice[]; hasFailed: boolean }

/** The primary's progress through one list of one provider account. */
type Position = {
  readonly secrets: GuardedGateway['secrets']
  /** The time from which the next pass reads, by the provider's clock. */
  sinceMs: number
  /** When the list last had something new, in cluster time. The times below are monotonic. */
  changedMs: number
  dueMs: number
  failingSinceMs: number | null
  pass: Pass | null
  /**
   * For each event (notice) that was already handled, the time of its second check, or
   * Infinity after that check. Passes overlap, so they return the same events repeatedly.
   */
  readonly looksMs: LruMap<string, number>
}

class Feed implements EventFeed {
  readonly #context: PaymentContext
  readonly #client: GatewayClient
  readonly #reconciler: Reconciler
  readonly #list: List
  #position: Position | null = null

  constructor(context: PaymentContext, reconciler: Reconciler, list: List) {
    this.#context = context
    this.#client = reconciler.client
    this.#reconciler = reconciler
    this.#list = list
  }

  /**
   * Returns the position in the list, and starts over if the secrets have changed, because they may belong to
   * another account.
   */
  #getPosition(): Position {
    const { secrets } = this.#client.gateway
    if (secrets === this.#position?.secrets) return this.#position
    return (this.#position = {
      secrets,
      sinceMs: 0,
      changedMs: this.#context.clusterTime.nowMs(),
      dueMs: 0,
      failingSinceMs: null,
      pass: null,
      looksMs: new LruMap(rememberedMax),
    })
  }

  reportsOutcomes(): boolean {
    const { listsAllChanges, listsAllPayments } = this.#client.gateway.traits
    return listsAllChanges && listsAllPayments && this.#getPosition().failingSinceMs === null
  }

  /** Returns the pause between two passes, if the list last had something new `ageMs` ago. */
  #computePauseMs(ageMs: number): number {
    const { id, gateway } = this.#client
    const isIdle =
      gateway.traits.listsAllChanges &&
      ageMs > dayMs &&
      this.#context.shop.payments.listOpen(id, '', 1).length === 0
    return isIdle ? idleIntervalMs : computeWaitMs(ageMs, intervalMinMs)
  }

  /** Takes one step of a pass, if one is due. */
  async advance(): Promise<void> {
    if (!this.#client.mayPoll()) return
    const { clock, clusterTime } = this.#context
    const position = this.#getPosition()
    if (clock.monotonicMs() < position.dueMs) return
    try {
      const pass = (position.pass = await this.#fill(position))
      position.failingSinceMs = null
      await this.#handleSome(pass, position)
      if (pass.queue.length > 0 || pass.cursor !== null) return
      if (!pass.hasFailed) await this.#endCatchUp()
      const nowMs = clusterTime.nowMs()
      const sinceMs = pass.newestMs - overlapsMs[this.#list]
      if (!pass.hasFailed && sinceMs > position.sinceMs) {
        position.sinceMs = sinceMs
        position.changedMs = nowMs
      }
      position.pass = null
      position.dueMs = clock.monotonicMs() + this.#computePauseMs(nowMs - position.changedMs)
    } catch (error) {
      rethrowUnexpected(error)
      // Restart the pass if the provider rejects the request, because its cursor may have expired.
      if (getFailure(error) === 'rejected') position.pass = null
      const nowMs = clock.monotonicMs()
      position.failingSinceMs ??= nowMs
      position.dueMs = nowMs + computeWaitMs(nowMs - position.failingSinceMs, retryMinMs)
    }
  }

  async #endCatchUp(): Promise<void> {
    const { id, gateway } = this.#client
    if (this.#list === 'events' && gateway.traits.listsNotices && this.#isCatchingUp())
      await this.#context.log.submit(endCatchUp, { gateway: id })
  }

  #isCatchingUp(): boolean {
    return this.#context.shop.payments.catchUpIndex(this.#client.id) !== null
  }

  async #fill({ pass, sinceMs }: Position): Promise<Pass> {
    if (pass !== null && pass.queue.length > 0) return pass
    const { notices, newestMs, next } = await this.#readPage(sinceMs, pass?.cursor ?? null)
    return {
      cursor: next,
      newestMs: Math.max(newestMs, pass?.newestMs ?? 0),
      queue: [...(pass === null && this.#list === 'events' ? this.#listUnmatched() : []), ...notices],
      hasFailed: pass?.hasFailed ?? false,
    }
  }

  async #readPage(sinceMs: number, cursor: string | null) {
    const { listsNotices, listsChanges } = this.#client.gateway.traits
    if (this.#list === 'events' && listsNotices)
      return await this.#client.request('events', (gateway) => gateway.listNotices(sinceMs, cursor))
    if (this.#list === 'changes' && listsChanges)
      return await this.#client.request('changes', (gateway) => gateway.listChanges(sinceMs, cursor))
    return { notices: [], newestMs: 0, next: null }
  }

  /**
   * Returns a made-up event (notice) for each payment whose order the shop doesn't have, so that the payment
   * is checked again. A restored cart or a retry may have placed the order since, or a removed gateway may be
   * back.
   */
  #listUnmatched(): Notice[] {
    const { shopId: shop } = this.#reconciler
    const { orders, unmatched } = this.#context.shop
    const mayMatch = ({ order, currency }: UnmatchedPayment): boolean => {
      const placed = orders.get(order)
      return placed === null || placed.conversion?.code === currency
    }
    return unmatched
      .list(listedMax)
      .filter((payment) => payment.gateway === this.#client.id && mayMatch(payment))
      .map(({ session: id, order }) => ({ kind: 'session', id, shop, order }))
  }

  async #handleSome(pass: Pass, { looksMs }: Position): Promise<void> {
    const { queue } = pass
    const nowMs = this.#context.clock.monotonicMs()
    for (let asked = 0; asked < noticesMax && queue.length > 0 && this.#client.mayPoll(); queue.shift()) {
      const notice = queue[0]!
      const key = JSON.stringify(notice)
      const dueMs = looksMs.peek(key)
      try {
        if (nowMs < (dueMs ?? 0) || !this.#isNews(notice)) continue
        asked += 1
        await this.#reconciler.handle(notice)
        if ('version' in notice || 'status' in notice)
          looksMs.set(key, dueMs === undefined ? nowMs + secondLookMs : Infinity)
      } catch (error) {
        // If one event (notice) fails, go on, so that it does not block the events behind it. Mark the pass
        // as failed, so that the next pass retries the event. Don't retry if the provider no longer has the
        // session or payment.
        if (!isSoukError(error)) this.#context.failedItems.report(`${this.#client.id}: ${this.#list}`, error)
        if (getFailure(error) !== 'missing') pass.hasFailed = true
      }
    }
  }

  #isNews(notice: Notice): boolean {
    const { payments, orders, unmatched } = this.#context.shop
    if (notice.kind !== 'session') {
      const order = payments.findOrder(this.#client.id, notice.payment)
      return order !== null && isNews(payments.get(order), notice)
    }
    if (notice.shop === undefined || notice.order === undefined) return true
    const order = orderIdSchema.safeParse(notice.order).data
    if (notice.shop !== this.#reconciler.shopId || order === undefined) return false
    if ((orders.getHead(order)?.number ?? null) === null) return !unmatched.hasSession(notice.id)
    const session = payments.get(order).sessions.find((session) => session.id === notice.id)
    // Skip a session that is already paid. Also skip an active session, which the poller checks anyway,
    // unless the event has a version. The poller may check that session only rarely.
    //
    // The exception is the catch-up after a restore, when the shop reads the provider's events again. An
    // active session must then be handled now, because the poller might reach it only after the catch-up has
    // ended.
    const isPolled = session !== undefined && isActive(session) && notice.version === undefined
    return session?.status !== 'paid' && (!isPolled || this.#isCatchingUp())
  }
}

/**
 * While this node is the primary, polls a provider for disputes, for refunds that were made or have failed
 * there, and for payments that a restore lost. The two lists are read independently, because an API key may
 * have permission for only one. Returns the reader of the events.
 */
export function startFeeds(context: PaymentContext, reconciler: Reconciler): EventFeed {
  const events = new Feed(context, reconciler, 'events')
  for (const feed of [events, new Feed(context, reconciler, 'changes')])
    repeatingTask(context, tickMs, () => feed.advance(), 'failed to read the events of a provider')
  return events
}
