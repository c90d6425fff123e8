/** Reads the lists in which a provider says what has changed, so that no webhook is needed. */

import { dayMs, minuteMs } from '#util/durations.ts'
import { isSoukError } from '#util/errors.ts'
import { orderIdSchema } from '#util/id-schemas.ts'
import { LruMap } from '#util/lru.ts'
import { repeatingTask } from '#util/timing.ts'
import type { GatewayClient } from './client.ts'
import { endCatchUp } from './commands.ts'
import type { GuardedGateway, Notice } from './guard.ts'
import { isActive, listedMax } from './payment.ts'
import type { PaymentContext } from './payments-table.ts'
import { computeWaitMs } from './poller.ts'
import { getFailure } from './port.ts'
import { isNews, type Reconciler } from './reconciler.ts'

const tickMs = 1_000
/** The most notices that one tick asks about. */
const noticesMax = 5
const intervalMinMs = minuteMs
const retryMinMs = 10_000
/**
 * A provider may list something late, so each pass starts this long before the newest known notice. PayPal
 * usually lists a dispute after four minutes, and sometimes much later.
 */
const overlapsMs = { events: 5 * minuteMs, changes: 3 * dayMs }
/** A notice may be ahead of the object that it names, so it is followed once more after this time. */
const secondLookMs = 4 * minuteMs
const rememberedMax = 20_000

type List = keyof typeof overlapsMs

/** A pass through a list. `queue` is the rest of the current page. After a failure, the pass is repeated. */
type Pass = { cursor: string | null; newestMs: number; queue: Notice[]; hasFailed: boolean }

/** Where the primary is in the list of one account. */
type Position = {
  readonly secrets: GuardedGateway['secrets']
  /** By the provider's clock. */
  sinceMs: number
  /** In cluster time. The times below are monotonic. */
  changedMs: number
  dueMs: number
  failingSinceMs: number | null
  pass: Pass | null
  /** When each notice of a payment is next followed. Passes overlap, so they have the same ones again. */
  readonly looksMs: LruMap<string, number>
}

class Feed {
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

  /** Other secrets may belong to another account. */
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
      position.dueMs = clock.monotonicMs() + computeWaitMs(nowMs - position.changedMs, intervalMinMs)
    } catch (error) {
      if (!isSoukError(error)) throw error
      // The provider may no longer know the cursor.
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
   * Returns a notice for each unmatched payment. A restored cart or a retry may have placed its order since,
   * or its gateway may be back.
   */
  #listUnmatched(): Notice[] {
    const { shopId: shop } = this.#reconciler
    const payments = this.#context.shop.unmatched.list(listedMax)
    return payments
      .filter(({ gateway }) => gateway === this.#client.id)
      .map(({ session: id, order }) => ({ kind: 'session', id, shop, order }))
  }

  async #handleSome(pass: Pass, { looksMs }: Position): Promise<void> {
    const { queue } = pass
    const nowMs = this.#context.clock.monotonicMs()
    for (let asked = 0; asked < noticesMax && queue.length > 0 && this.#client.mayPoll(); queue.shift()) {
      const notice = queue[0]!
      const key = JSON.stringify(notice)
      const dueMs = looksMs.peek(key)
      if (nowMs < (dueMs ?? 0) || !this.#isNews(notice)) continue
      asked += 1
      try {
        await this.#reconciler.handle(notice)
        if ('version' in notice || 'status' in notice)
          looksMs.set(key, dueMs === undefined ? nowMs + secondLookMs : Infinity)
      } catch (error) {
        // A notice that fails must not block those behind it. The next pass finds it again, unless the
        // provider has lost its object.
        if (!isSoukError(error)) throw error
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
    const session = payments.get(order).sessions.find(({ id }) => id === notice.id)
    // An active session is polled anyway, but maybe only after the pass that ends the catch-up.
    return session?.status !== 'paid' && (session === undefined || !isActive(session) || this.#isCatchingUp())
  }
}

/**
 * While this node is the primary, finds disputes, refunds that were made or failed at a provider, and the
 * payments that a restore lost. The two lists are read apart, because a key may be allowed only one.
 */
export function startFeeds(context: PaymentContext, reconciler: Reconciler): void {
  for (const list of ['events', 'changes'] as const) {
    const feed = new Feed(context, reconciler, list)
    repeatingTask(context, tickMs, () => feed.advance(), 'failed to read the events of a provider')
  }
}
